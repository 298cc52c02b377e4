"""The programs of others that each row of bench.py needs, and how `make bench` gets them."""

import os
import subprocess

from harness import programs

HTTP_LOAD = "put get health filter near query cached c3-put c3-get via via-secure via-busy leaf"
# The parts of conf/packages, and the rows that need them.
PACKAGES = {
    "bench-wrk": HTTP_LOAD + " acl expiring",
    "bench-dnsperf": "dns acl expiring",
    "bench-h2load": "https-get",
    "bench-browser": "ui",
    "bench-emulator": "counts",
}
# The programs of tests/lib/tool: the folder that joins the PATH, and the rows that need it.
TOOLS = {"nginx": ("usr/sbin", "https-handshake shared"), "etcd": ("usr/bin", "wake quiet")}
WITHOUT_CONSUL = "api-gateway counts crowd crowd-secure flood shared ui"
# The rows that a kind of system does not run.
NOT_RUN = {"real": WITHOUT_CONSUL, "newer": WITHOUT_CONSUL + " xds"}


def systems(rows: list[str], named: list[str] | None, large_rows: list[str]) -> list[str]:
    """Returns the kinds of systems that run some row. `named` are those of --systems, without
    which `large_rows` leave out Consul 1.8.7."""

    def runs(kind: str, row: str) -> bool:
        is_left_out = kind == "real" and not named and row in large_rows
        return not is_left_out and row not in NOT_RUN.get(kind, "").split()

    kinds = named or ["real", "newer", "ours"]
    return [kind for kind in kinds if any(runs(kind, row) for row in rows)]


def packages(rows: list[str]) -> list[str]:
    return [part for part, users in PACKAGES.items() if set(users.split()) & set(rows)]


def tools(rows: list[str]) -> list[str]:
    return [name for name, (_, users) in TOOLS.items() if set(users.split()) & set(rows)]


def fetch(rows: list[str], kinds: list[str]) -> None:
    """Installs or unpacks what is missing, and lets this process find it."""
    if parts := packages(rows):
        subprocess.run([f"{programs.ROOT}/conf/packages", *parts], check=True)
    for name in tools(rows):
        folder = programs.tool(name) / TOOLS[name][0]
        os.environ["PATH"] = f"{folder}:{os.environ['PATH']}"
    if "real" in kinds:
        programs.fetch_real()
    if "newer" in kinds:
        os.environ["CONSUL_NEWER"] = programs.newer_consul()
