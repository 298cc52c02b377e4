"""A real Docker engine, on a machine of its own.

That machine is an overlay of this one's root folder, in new namespaces and child cgroups. It has
no network to the outside, /sys and /proc/sys are read-only but for its own network's settings,
and all that it writes is gone when the test ends.
"""

import contextlib
import email.utils
import hashlib
import json
import os
import re
import signal
import stat
import subprocess
import sys
import tempfile
from pathlib import Path

from harness import machines, network
from harness.comparisons import same
from harness.setups import OURS, need_namespaces, tool_or_skip, wait_for
from harness.tap import Skip
from harness.tool_script import tool_script
from harness.volumes import Volume

HERE = Path(__file__).resolve().parent

SOURCE = HERE.parent.parent
DOCKERFILE = SOURCE / "conf/docker/Dockerfile"
BASE = re.search(r"^FROM (\S+)", DOCKERFILE.read_text(), re.M)[1]
IMAGE = re.search(r"-t (proconsul:\S+)", DOCKERFILE.read_text())[1]
# The machine's own folder, and the variable that tells it the folders of its tools.
FOLDER, GIVEN = Path("/run/test"), "PROCONSUL_TEST_TOOLS"
# A killed machine could never end while a process waits for its frozen volume. So this shell
# stays outside. It reads the volume's path, and thaws the volume when its input ends.
THAWER = 'trap "" HUP INT TERM; read -r v && cd "/proc/$0/root$v" && ! read -r _ && fsfreeze -u .'


def run(*command, given="", **options):
    """Returns the output of a command that must succeed."""
    words = [str(word) for word in command]
    done = subprocess.run(words, input=given, capture_output=True, text=True, **options)
    assert done.returncode == 0, f"{' '.join(words[:6])}: {(done.stdout + done.stderr)[-6000:]}"
    return done.stdout


# --- The base image. ---


def packages_of_dockerfile():
    build = run(SOURCE / "conf/packages", "-list", "build", "dist")
    final = re.search(r"--no-install-recommends(.*?)\$EXTRA", DOCKERFILE.read_text(), re.S)[1]
    return sorted({*build.split(), *final.split()} - {"\\"})


def apt_of(release, lists):
    """Debian 12 has clang 22 only among its security updates, which conf/dist/apt includes."""
    if release != "bookworm":
        return tool_script.apt(release)
    apt = [SOURCE / "conf/dist/apt", lists, machines.ARCH]
    run(*apt, "update")
    return apt


def archive_unpack(release, packages, folder):
    """Makes an archive for apt with a minimal Debian and these packages."""
    flags = ["-oDir::State::status=/dev/null", f"-oDir::Cache::archives={folder}"]
    flags += ["--download-only", "--yes", "--no-install-recommends"]
    minimal = ["?priority(required)", "?essential", "apt"]
    minimal += ["usr-is-merged"] if release == "bookworm" else []
    with tempfile.TemporaryDirectory() as lists:
        run(*apt_of(release, lists), *flags, "install", *minimal, *packages)
    index = run("dpkg-scanpackages", ".", cwd=folder).encode()
    (folder / "Packages").write_bytes(index)
    lines = [f"Codename: {release}", f"Date: {email.utils.formatdate(usegmt=True)}", "SHA256:"]
    lines.append(f" {hashlib.sha256(index).hexdigest()} {len(index)} Packages\n")
    (folder / "Release").write_text("\n".join(lines))


def base_unpack(release, mmdebstrap, archive, folder):
    """Makes base.tar: a minimal Debian whose only source for apt is a copy of the archive."""
    source = "deb [trusted=yes] file:/packages ./"
    # In later releases, /usr is merged from the start.
    merging = f"--hook-dir={mmdebstrap}/usr/share/mmdebstrap/hooks/merged-usr"
    flags = [
        *([merging] if release == "bookworm" else []),
        f'--customize-hook=cp -r {archive} "$1/packages"',
        f'--customize-hook=echo "{source}" >"$1/etc/apt/sources.list"',
        "--dpkgopt=force-unsafe-io",
        "--variant=minbase",
        "--include=apt",
    ]
    command = ["unshare", "--net", "--mount", f"{mmdebstrap}/usr/bin/mmdebstrap", *flags]
    run(*command, release, folder / "base.tar", f"deb [trusted=yes] copy:{archive} ./")


# --- The machine. ---


def cgroups_find():
    """Returns the place and the options of each hierarchy, and the folder of our cgroup there."""
    own = [line.split(":", 2) for line in Path("/proc/self/cgroup").read_text().splitlines()]
    for line in Path("/proc/self/mounts").read_text().splitlines():
        _, place, kind, options = line.split()[:4]
        for _, names, path in own:
            has_names = kind == "cgroup" and set(names.split(",")) <= set(options.split(","))
            if has_names or (kind == "cgroup2" and not names):
                yield place, kind, names, Path(place + path)


def cgroup_make(parent):
    child = parent / f"proconsul-test-{os.getpid()}"
    child.mkdir()
    for name in ("cpuset.cpus", "cpuset.mems"):
        if (child / "tasks").exists() and (child / name).exists():
            (child / name).write_text((parent / name).read_text())
    # The scheduler weighs a cgroup as a whole, so it would ignore `nice`.
    if (child / "cpu.shares").exists():
        (child / "cpu.shares").write_text(str(round(1024 / 1.25 ** os.nice(0))))
    return child


def cgroup_remove(top):
    def is_gone():
        for folder, _, _ in os.walk(top, topdown=False):
            with contextlib.suppress(OSError):
                os.rmdir(folder)
        return not top.exists()

    wait_for(f"{top} is empty", is_gone)


def machine_run(tools):
    """Runs this program again, as process 1 of the machine. Returns its exit status."""
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # so that the cgroups are removed
    with contextlib.ExitStack() as stack:
        tools["empty"] = stack.enter_context(tempfile.TemporaryDirectory())
        tools["cgroups"], children = [], []
        for *mount, parent in cgroups_find():
            tools["cgroups"].append(mount)
            children.append(cgroup_make(parent))
            stack.callback(cgroup_remove, children[-1])

        def enter():
            for child in children:
                (child / "cgroup.procs").write_text("0")

        to_read, tools["thawer"] = os.pipe()
        kinds = "--net --mount --uts --ipc --pid --cgroup --fork --kill-child".split()
        # No proxy or other setting of the caller reaches the engine or the cluster.
        environment = {"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "HOME": str(FOLDER)}
        environment |= {GIVEN: json.dumps(tools), network.MARK: "1"}
        environment |= {"PROCONSUL_BUILD": str(OURS.parent)}
        command = ["unshare", *kinds, "dumb-init", sys.executable, *sys.argv]
        kept = [tools["thawer"]]
        machine = subprocess.Popen(command, env=environment, preexec_fn=enter, pass_fds=kept)
        os.close(tools["thawer"])
        quiet = {"stdout": subprocess.DEVNULL, "stderr": subprocess.DEVNULL}
        thawer = ["sh", "-c", THAWER, str(machine.pid)]
        subprocess.Popen(thawer, stdin=to_read, start_new_session=True, **quiet)
        stack.callback(machine.wait)
        stack.callback(machine.kill)
        return machine.wait()


def mount(kind, place, options="rw"):
    Path(place).mkdir(parents=True, exist_ok=True)
    run("mount", "-t", kind, "-o", options, kind, place)


def bind(source, place, options="rw"):
    run("mount", "--bind", source, place)
    run("mount", "-o", f"remount,bind,{options}", place)


def devices_make(dev):
    mount("tmpfs", dev, "mode=755")
    for name in ("null", "zero", "full", "random", "urandom", "tty"):
        run("cp", "-a", f"/dev/{name}", dev)
    os.mknod(dev / "loop-control", stat.S_IFCHR | 0o600, os.makedev(10, 237))
    for number in range(256):
        os.mknod(dev / f"loop{number}", stat.S_IFBLK | 0o600, os.makedev(7, number))
    mount("devpts", dev / "pts", "newinstance,ptmxmode=666")
    mount("tmpfs", dev / "shm")
    (dev / "ptmx").symlink_to("pts/ptmx")
    (dev / "fd").symlink_to("/proc/self/fd")


def root_enter(tools):
    top = Path(tools["empty"])
    root = top / "root"
    mount("tmpfs", top)
    for name in ("upper", "work"):
        (top / name).mkdir()
    mount("overlay", root, f"lowerdir=/,upperdir={top}/upper,workdir={top}/work")
    unpack = 'tar -C "$1" -c . | tar -C "$2" -x --keep-directory-symlink --skip-old-files'
    run("sh", "-c", unpack, "sh", tools["docker"], root)
    for name in ("iptables", "iptables-save", "iptables-restore"):
        (root / "usr/sbin" / name).unlink(missing_ok=True)
        (root / "usr/sbin" / name).symlink_to("xtables-nft-multi")
    # Overlays, which containers need, cannot be made on an overlay.
    for place in ("run", "tmp", "var/lib/docker", "var/lib/containerd", "var/lib/kubelet"):
        mount("tmpfs", root / place)
    for folder in (SOURCE, OURS.parent, tool_script.CACHE, tools["dist"]):
        Path(f"{root}{folder}").mkdir(parents=True, exist_ok=True)
        bind(folder, f"{root}{folder}")
    devices_make(root / "dev")
    mount("proc", root / "proc")
    bind(root / "proc/sys", root / "proc/sys", "ro")
    bind(root / "proc/sys/net", root / "proc/sys/net")
    mount("sysfs", root / "sys", "ro")
    if any(place != "/sys/fs/cgroup" for place, _, _ in tools["cgroups"]):
        mount("tmpfs", root / "sys/fs/cgroup")
    for place, kind, names in tools["cgroups"]:
        mount(kind, f"{root}{place}", f"none,{names}" if "name=" in names else names or "rw")
    os.chdir(root)
    run("pivot_root", ".", "mnt")
    run("umount", "--lazy", "/mnt")
    run("mount", "--make-rshared", "/")
    FOLDER.mkdir()
    os.chdir(FOLDER)
    for name, text in (("resolv.conf", "nameserver 127.0.0.1\n"), ("machine-id", "1" * 32)):
        Path("/etc", name).unlink(missing_ok=True)
        Path("/etc", name).write_text(text)
    run("hostname", "node")
    run("ip", "link", "set", "lo", "up")


def machine_enter(*names):
    """Goes on in the machine. Returns the folders of the base image, the single file and tools."""
    if GIVEN in os.environ:
        tools = json.loads(os.environ[GIVEN])
        root_enter(tools)
        return tools
    need_namespaces()
    tools = {name: str(tool_or_skip(name)) for name in ("docker", "busybox", *names)}
    archive = tool_script.cached(
        "docker-archive", archive_unpack, "bookworm", packages_of_dockerfile()
    )
    pins = "bookworm", str(tool_or_skip("mmdebstrap")), str(archive)
    tools["base"] = str(tool_script.cached("docker-base", base_unpack, *pins))
    tools["dist"] = str(machines.dist().resolve())
    sys.exit(machine_run(tools))


def volume_make(tools, folder, mib):
    """Returns the machine's one volume that may be frozen, or None without a loop device."""
    try:
        volume = Volume(folder, mib)
    except Skip:
        return None
    os.write(tools["thawer"], f"{folder}\n".encode())
    return volume


# --- The engine. ---


def launch(name, *command):
    with open(FOLDER / f"{name}.log", "w") as log:
        subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)


def tails():
    for log in sorted(FOLDER.glob("*.log")):
        lines = log.read_text(errors="replace").splitlines()[-15:]
        yield from (f"{log.stem}: {line[:400]}" for line in lines)


def succeeds(*command):
    return subprocess.run(command, capture_output=True).returncode == 0


def docker_start(tools, *flags):
    launch("dockerd", "dockerd", "--dns=127.0.0.1", *flags)
    wait_for("dockerd answers", lambda: succeeds("docker", "info"))
    path = "ENV PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
    run("docker", "import", "--change", path, f"{tools['base']}/base.tar", BASE)


def build(*arguments, given=""):
    command = ["docker", "build", "--network=none", "--progress=plain", *arguments]
    run(*command, given=given, cwd=SOURCE, env=os.environ | {"DOCKER_BUILDKIT": "1"})


def image_build(tools):
    """Builds the Dockerfile, but for the one step that fetches sources. Its result is copied in."""
    run("sh", "-ec", 'tar -C "$0/root" -c . | docker import - libraries', tools["dist"])
    copy = f"COPY --from=libraries / build/dist/{machines.ARCH}/root/"
    text, count = re.subn(r"(?m)^RUN .* conf/dist/libraries .*$", copy, DOCKERFILE.read_text())
    same(count, 1)
    build("-t", "proconsul", "-t", IMAGE, "-f", "-", ".", given=text)


def image_assemble(tools):
    """Builds the Dockerfile's last stage around the finished single file, to save the compiler."""
    context = FOLDER / "context"
    run("conf/docker/install", tools["dist"], context / "out", cwd=SOURCE)
    run("cp", "-r", "conf", context, cwd=SOURCE)
    last = DOCKERFILE.read_text().rpartition("\nFROM ")[2]
    (context / "Dockerfile").write_text(f"FROM scratch AS build\nCOPY out /out\nFROM {last}")
    build("-t", "proconsul", "-t", IMAGE, context)


def earlier_unpack(commit, folder):
    archive = folder / "conf.tar"
    run("git", "-C", SOURCE, "archive", "-o", archive, commit, "conf/kubernetes", "conf/docker")
    run("tar", "-C", folder, "-xf", archive)


def earlier_files(commit):
    """Returns a folder with conf/ of a release. Call it once before the machine is entered."""
    return tool_script.cached("chart", earlier_unpack, commit)


def earlier_build(image, commit, programs):
    """Builds an image with the programs and the entrypoint of an earlier release.

    They come from a build from source, and so need libraries that our image lacks."""
    context = FOLDER / "earlier"
    run("cp", "-r", programs, context)
    run("cp", f"{earlier_files(commit)}/conf/docker/entrypoint", context)
    packages = run(SOURCE / "conf/packages", "-list", "build").split()
    libraries = [name for name in packages if name.startswith("lib")]
    (context / "Dockerfile").write_text(f"""FROM proconsul
RUN apt-get update -q && apt-get install -y -q --no-install-recommends {" ".join(libraries)}
RUN rm /usr/bin/proconsul $(find /usr/libexec/proconsul -type l) && ln -sf proconsul /usr/bin/consul
COPY catalogd dnsd gossipd* healthd* httpd raftd proconsul-* /usr/libexec/proconsul/
COPY proconsul /usr/bin/
COPY entrypoint /usr/local/bin/docker-entrypoint.sh
""")
    build("-t", image, context)


def walk_build(tools):
    """Builds the image `walk`: ours with the walk, and with busybox to ask DNS."""
    context = FOLDER / "walk"
    context.mkdir()
    run("cp", HERE.parent / "lib/walk", f"{tools['busybox']}/bin/busybox", context)
    (context / "Dockerfile").write_text("FROM proconsul\nCOPY walk busybox /usr/local/bin/\n")
    build("-t", "walk:1", context)


def audit_check(*prefix, notes=()):
    """The audit must see everything and find no difference. `notes` are all that it may have to
    say of the suite and its folders, apart from the parts of Landlock that this kernel lacks."""
    run(*prefix, "proconsul", "audit", "-quiet")
    (suite,) = json.loads(run(*prefix, "proconsul", "audit", "-format=json"))["Suites"]
    blocks = [block for block in suite["Blocks"] if block["Kind"] in ("suite", "folder")]
    said = [line for block in blocks for line in block["Lines"] if line["Verdict"] == "note"]
    said = [line for line in said if line["What"] != "landlock" or "all of it" in line["Found"]]
    same([line["What"] for line in said], list(notes))
