"""Finds and runs the programs that tests use: ours, earlier releases, Consul and other tools."""

import os
import subprocess
from pathlib import Path

import agents
from agents import NO_REAL, OURS, ROOT, binary, fetch_newer, have, kinds, need_real

from harness.tap import Skip
from runner.cache import CACHE

__all__ = [
    "BUILD",
    "GO_CACHE",
    "NO_REAL",
    "OURS",
    "PROGRAM",
    "ROOT",
    "binary",
    "consul_template",
    "fetch_newer",
    "fetch_real",
    "have",
    "kinds",
    "need_real",
    "newer_consul",
    "release",
    "run",
    "tool",
]

GO_CACHE = CACHE / "go-compiled"
BUILD = Path(OURS).resolve().parent
PROGRAM = os.path.abspath(OURS)


def tool(name: str) -> Path:
    """Returns the folder of a program of tests/lib/tool. Call it before network.private()."""
    return Path(subprocess.check_output([f"{ROOT}/tests/lib/tool", name], text=True).strip())


def fetch_real() -> None:
    """Fetch Consul 1.8.7 for the agents of the kind "real", unless CONSUL_REAL names it."""
    agents.REAL = agents.REAL or str(tool("consul") / "usr/bin/consul")


def newer_consul() -> str:
    """Returns the path of Consul 1.14.3, which is built unless CONSUL_NEWER names one."""
    return os.environ.get("CONSUL_NEWER") or str(tool("consul-1.14") / "consul")


def consul_template(modules: str) -> Path:
    """Compiles consul-template from tool("consul-template"), and returns the program.

    It uses the cache and the flags of tests/today/go_test.py, so that both share their work."""
    program = Path(PROGRAM).parent / "today/consul-template"
    variables = {"GOCACHE": GO_CACHE, "GOMODCACHE": modules, "GOPROXY": "off"}
    flags = ["-buildvcs=false", "-gcflags=all=-N -l -dwarf=false", "-ldflags=-s"]
    subprocess.run(
        ["go", "build", *flags, "-o", program, "tool"],
        cwd=Path(ROOT, "tests/today/consul-template"),
        env=os.environ | variables | {"CGO_ENABLED": "0"},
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
