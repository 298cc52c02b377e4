#!/usr/bin/env python3
"""The files of `make dist` take the walk in emulated machines.

One is arm64, one has no Landlock, and one has Landlock's rights for UDP and Unix sockets. Only a
whole machine has the seccomp and Landlock of its kernel. Arguments select machines by name.
"""

import os
import re
import shutil
import subprocess
import sys
import tempfile
import time
import zipfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "cluster"))

from tap import Tap  # noqa: E402

BUILD = Path(os.environ.get("PROCONSUL_BUILD") or HERE.parent.parent / "build")
DIST = BUILD / "dist"
NEWEST = "debian14-amd64"  # also runs the test of Landlock's rights
# The name in tests/lib/tool, the emulator, its console, and what the kernel must say of itself.
MACHINES = {
    "debian12-arm64": (
        "qemu-system-aarch64 -M virt -cpu cortex-a72",
        "ttyAMA0",
        r"Linux 6\.1\.\S+ aarch64 with Landlock",
    ),
    "debian11-amd64": (
        "qemu-system-x86_64 -cpu qemu64",
        "ttyS0",
        r"Linux 5\.10\.\S+ x86_64 without Landlock",
    ),
    NEWEST: ("qemu-system-x86_64 -cpu qemu64", "ttyS0", r"Linux \S+ x86_64 with Landlock"),
}
QEMU_FLAGS = "-accel tcg -m 1024 -nic none -display none -monitor none -serial stdio -no-reboot"
# The machine's clock counts its instructions and skips idle time. On a busy host its
# daemons would otherwise miss their own deadlines.
CLOCK_FLAGS = "-icount shift=1,sleep=off -rtc clock=vm"
INIT = """#!/bin/busybox sh
/bin/busybox mkdir -p /dev /proc /run /sbin /sys /tmp /usr/sbin
/bin/busybox --install -s
export PATH=/usr/local/bin:/usr/bin:/bin:/usr/sbin:/sbin
chmod 755 /
mount -t devtmpfs dev /dev
mount -t proc proc /proc
mount -t sysfs sys /sys
mount -t securityfs security /sys/kernel/security
mount -t tmpfs -o mode=755 run /run
mount -t tmpfs tmp /tmp
insmod /unix_diag.ko
ip link set lo up
date -s @{now} >/dev/null
grep -qw landlock /sys/kernel/security/lsm && has=with || has=without
echo "kernel: $(uname -srm) $has Landlock"
[ ! -d /rights ] || LD_LIBRARY_PATH=/rights /rights/privsep_landlock_test
WALK_PATIENCE=90 /walk consul
echo "the walk has ended with $?"
reboot -f
"""


def rights_test_copy(folder):
    """Copies the test of Landlock's rights, with those of its libraries that are not glibc's."""
    program = BUILD / "tests/common/privsep_landlock_test"
    folder.mkdir()
    shutil.copy(program, folder)
    for library in re.findall(r"=> (\S+)", subprocess.check_output(["ldd", program], text=True)):
        if not re.search(r"/lib[cm]\.so", library):
            shutil.copy(library, folder)


def initramfs(name, machine, archive, folder):
    """Returns the path of the machine's root as a cpio archive, with the program and the walk."""
    root = Path(shutil.copytree(machine / "root", folder / "root", symlinks=True))
    # The packages of later releases have files only below /usr.
    for link in (root / part for part in ("bin", "lib", "lib64")):
        if not link.exists():
            link.symlink_to(f"usr/{link.name}")
    with zipfile.ZipFile(archive) as files:
        os.chmod(files.extract("consul", root / "usr/local/bin"), 0o755)
    shutil.copy(HERE / "walk", root)
    if name == NEWEST:
        rights_test_copy(root / "rights")
    (root / "init").write_text(INIT.format(now=int(time.time())))
    (root / "init").chmod(0o755)
    pack = "find . | cpio --quiet --create --format=newc --owner=0:0 >../root.cpio"
    subprocess.run(pack, shell=True, cwd=root, check=True)
    return folder / "root.cpio"


def console_lines(name):
    """Starts the machine, and yields what it prints."""
    architecture = name.partition("-")[2]
    archives = sorted(DIST.glob(f"consul_*_linux_{architecture}.zip"), key=os.path.getmtime)
    assert archives, f"{DIST} has no zip for {architecture}; run `make dist`"
    machine = Path(subprocess.check_output([HERE.parent / "lib/tool", name], text=True).strip())
    emulator, console, _ = MACHINES[name]
    with tempfile.TemporaryDirectory() as folder:
        command = f"{emulator} {QEMU_FLAGS} {CLOCK_FLAGS}".split()
        command += ["-kernel", machine / "vmlinuz"]
        command += ["-initrd", initramfs(name, machine, archives[-1], Path(folder))]
        command += ["-append", f"console={console} quiet panic=-1"]
        streams = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE}
        with subprocess.Popen(command, errors="replace", **streams) as qemu:
            try:
                yield from (line.rstrip() for line in qemu.stdout)
            finally:
                qemu.kill()


def walks(tap, name):
    """Passes on the cases of the walk. Nothing may be skipped in these machines."""
    others = ""
    for line in console_lines(name):
        if case := re.fullmatch(r"(ok|not ok) \d+ - (.*)", line):
            tap.case(case[1] == "ok" and "# skip" not in line, case[2].replace("#", "-"))
        else:
            tap.note(line.removeprefix("# "))
            others += line + "\n"
    assert re.search(f"kernel: {MACHINES[name][2]}\n", others), "this is another kernel"
    assert name != NEWEST or re.search(r"ABI is \d\d", others), "Landlock is older than ABI 10"
    assert "the walk has ended with 0\n" in others, "the walk has failed, or has not ended"


def main():
    os.umask(0o022)
    with Tap() as tap:
        for name in sys.argv[1:] or MACHINES:
            tap.prefix = f"{name}: "
            tap.test("the whole walk passes on this kernel", walks, tap, name)


if __name__ == "__main__":
    main()
