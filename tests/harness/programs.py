"""Finds and runs the programs that tests use: ours, earlier releases, Consul and other tools."""

import functools
import os
import resource
import subprocess
import threading
from pathlib import Path

from harness.tap import Skip
from runner.cache import CACHE
from runner.sources import previous_commit as previous_commit

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
OURS = os.path.join(os.environ.get("PROCONSUL_BUILD", os.path.join(ROOT, "build")), "proconsul")
REAL = os.environ.get("CONSUL_REAL", "")
NO_REAL = "needs the real Consul"
GO_CACHE = CACHE / "go-compiled"
BUILD = Path(OURS).resolve().parent
PROGRAM = os.path.abspath(OURS)

# Users' shells allow 1,024 open files until a program asks for more.
FILES = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
resource.setrlimit(resource.RLIMIT_NOFILE, (FILES, FILES))


@functools.cache
def compiler():
    """Returns the words with which make compiles C23. Debian's `cc` is too old for it."""
    rule = "name: ; @echo $(CC) $(STANDARD) $(WARNINGS_$(FAMILY))"
    words = ["-sf", "conf/make/compiler.mk", "--eval", rule, "name"]
    path = {"PATH": os.environ["PATH"]}
    return subprocess.check_output(["make", *words], cwd=ROOT, env=path, text=True).split()


def serialize_starts() -> None:
    """Let only one thread at a time start a program.

    Until its exec, a child holds the files that other threads are writing. If such a file is a
    program, a start of it in that moment would fail with "Text file busy"."""
    start, lock = subprocess.Popen.__init__, threading.RLock()

    def start_alone(*arguments, **options):
        with lock:
            start(*arguments, **options)

    subprocess.Popen.__init__ = start_alone


serialize_starts()


def binary(kind):
    """The path of the program: "ours", an "earlier" one of ours, the "real" or a "newer" Consul.

    A test that needs several earlier releases gives the absolute path of each as its kind."""
    if os.path.isabs(kind):
        return kind
    return {
        "ours": OURS,
        "real": REAL,
        "earlier": os.environ.get("PROCONSUL_EARLIER"),
        "newer": os.environ.get("CONSUL_NEWER", ""),
    }[kind]


def have(kind):
    return os.access(binary(kind), os.X_OK)


def fetch_newer():
    """Build Consul 1.14.3 unless CONSUL_NEWER names it. If that cannot be done, skip the file.

    Call it before network.private(), since the build needs the network."""
    if os.environ.get("CONSUL_NEWER"):
        return
    folder = subprocess.check_output([ROOT + "/tests/lib/tool", "consul-1.14"], text=True).strip()
    if folder.startswith("needs "):
        print("1..0 # skip " + folder)
        raise SystemExit
    os.environ["CONSUL_NEWER"] = folder + "/consul"


def need_real():
    if not have("real"):
        raise Skip(NO_REAL)


def kinds(tap, name):
    """Yield "ours", then "real". Without the real Consul, a case of this name is skipped."""
    yield "ours"
    if have("real"):
        yield "real"
    else:
        tap.skip(name, NO_REAL)


def tool(name: str) -> Path:
    """Returns the folder of a program of tests/lib/tool. Call it before network.private()."""
    return Path(subprocess.check_output([f"{ROOT}/tests/lib/tool", name], text=True).strip())


def fetch_real() -> None:
    """Fetch Consul 1.8.7 for the agents of the kind "real", unless CONSUL_REAL names it."""
    global REAL
    REAL = REAL or str(tool("consul") / "usr/bin/consul")


def newer_consul() -> str:
    """Returns the path of Consul 1.14.3, which is built unless CONSUL_NEWER names one."""
    return os.environ.get("CONSUL_NEWER") or str(tool("consul-1.14") / "consul")


def go_environment(modules: str | Path) -> dict[str, str]:
    """Returns all variables for the go of the PATH, given a folder of modules from tool().

    Go then downloads nothing, not even another toolchain. Without a home, it keeps no telemetry."""
    kept = {name: os.environ[name] for name in ("PATH", "TMPDIR") if name in os.environ}
    folders = {"GOCACHE": str(GO_CACHE), "GOMODCACHE": str(modules)}
    offline = {"GOPROXY": "off", "GOTOOLCHAIN": "local"}
    return kept | folders | offline | {"GOFLAGS": "-buildvcs=false", "CGO_ENABLED": "0"}


def consul_template(modules: str) -> Path:
    """Compiles consul-template from tool("consul-template"), and returns the program.

    It uses the cache and the flags of tests/today/go_test.py, so that both share their work."""
    program = Path(PROGRAM).parent / "today/consul-template"
    flags = ["-gcflags=all=-N -l -dwarf=false", "-ldflags=-s"]
    subprocess.run(
        ["go", "build", *flags, "-o", program, "tool"],
        cwd=Path(ROOT, "tests/today/consul-template"),
        env=go_environment(modules),
        check=True,
    )
    return program


def run(*words, status=0, **options):
    words = [str(word) for word in words]
    done = subprocess.run(words, capture_output=True, text=True, timeout=150, **options)
    said = done.stdout + done.stderr
    assert status in (None, done.returncode), f"{words}: {done.returncode}: {said}"
    return said


def release(commit):
    """Returns the program of a release, which serves as the kind of an agent."""
    folder = str(tool("commit:" + commit))
    if not os.path.isdir(folder):
        raise Skip(folder)
    return folder + "/proconsul"
