#!/usr/bin/env python3
"""Under a limit on memory, files that do not fit are refused by name."""

import contextlib
import os
import sys
from pathlib import Path

from harness import conditions
from harness.cases import run_cases
from harness.clusters import lone_server
from harness.comparisons import contains, same
from harness.processes import DAEMONS
from harness.programs import PROGRAM, run
from harness.tap import Skip
from harness.waits import soon

MIB = 1 << 20
LIMIT = "prlimit", f"--data={128 * MIB}"
TOO_LARGE = "the configuration files are too large for this agent's memory"


def fill(folder, count, text):
    """Leaves `count` files with this text in the folder. They are links, to spare the disk."""
    folder.mkdir(exist_ok=True)
    for old in folder.glob("large*"):
        old.unlink()
    (folder / "large0.hcl").write_text(text)
    for number in range(1, count):
        os.link(folder / "large0.hcl", folder / f"large{number}.hcl")


def comments(folder, mib):
    fill(folder, mib, ("#" * 1023 + "\n") * 1024)


def limited_server(f, folder, *prefix, **settings):
    def prepare(agent):
        agent.prefix += prefix
        agent.flags.append(f"-config-dir={folder}")

    folder.mkdir(exist_ok=True)
    return lone_server(f, prepare=prepare, **settings)


def pids(agent):
    return [agent.process.pid, *map(agent.daemon, DAEMONS)]


def check_reloads(agent, folder):
    (folder / "web.hcl").write_text('service { name = "web" }')
    agent.call("PUT", "agent/reload")
    soon(lambda: list(agent.call("GET", "agent/services")), ["web"])


def reloads(f):
    """a huge configuration is refused, and the agent goes on"""
    folder = Path(f.folder, "conf")
    agent = limited_server(f, folder, *LIMIT)
    before = pids(agent)
    comments(folder, 300)
    # Both commands have the parent look at the files.
    conditions.command(agent)
    run(PROGRAM, "restart", f"-run-dir={agent.find_run_dir()}", "dnsd")
    before[1 + DAEMONS.index("dnsd")] = agent.daemon("dnsd")
    said = agent.error("PUT", "agent/reload")
    for part in TOO_LARGE, f"memory: {folder}/large", "the limit for 128 MiB (RLIMIT_DATA)":
        contains(said, part)
    soon(lambda: TOO_LARGE in conditions.command(agent).stdout, True)
    comments(folder, 7)
    check_reloads(agent, folder)
    same(pids(agent), before)


def starts(f):
    """a start refuses only what cannot fit, and large files that have started still reload"""
    folder = Path(f.folder, "conf")
    comments(folder, 300)
    contains(run(*LIMIT, PROGRAM, "agent", "-dev", f"-config-dir={folder}", status=1), TOO_LARGE)
    comments(folder, 9)
    check_reloads(limited_server(f, folder, *LIMIT), folder)


def check_import(f, *prefix):
    server, folder = lone_server(f), Path(f.folder, "keys")
    words = *prefix, PROGRAM, "kv", "import", f"-http-addr={server.host}:8500", f"-dir={folder}"
    fill(folder, 1200, "x" * (MIB // 4))
    said = run(*words, "-prefix=app", status=1)
    contains(said, f"Nothing was imported: {folder}/large")
    contains(said, "the folder does not fit into memory")
    same(server.get("/v1/kv/app?keys"), None)
    fill(folder, 16, "x" * (MIB // 4))
    run(*words, "-prefix=app")
    same(len(server.call("GET", "kv/app?keys")), 16)


def import_with_rlimit(f):
    """kv import refuses a folder beyond its address space"""
    check_import(f, "prlimit", f"--as={128 * MIB}")


def import_fits(f):
    """kv import takes a folder that fills more than half of its limit"""
    server, folder = lone_server(f), Path(f.folder, "keys")
    fill(folder, 4 * 34, "\0" * (MIB // 4))
    words = "kv", "import", f"-http-addr={server.host}:8500", f"-dir={folder}", "-prefix=app"
    contains(run("prlimit", f"--data={64 * MIB}", PROGRAM, *words, "-dry-run"), "app/large135.hcl")


@contextlib.contextmanager
def cgroup(f, mib):
    """Yields the words that start a command in a new cgroup, and ends the agents afterwards."""
    swaps = Path("/proc/swaps")
    if swaps.exists() and len(swaps.read_text().splitlines()) > 1:
        raise Skip("needs a memory cgroup without swap")
    own = dict(line.split(":")[1:3] for line in Path("/proc/self/cgroup").read_text().split())
    name, file = ("memory", "memory.limit_in_bytes") if "memory" in own else ("", "memory.max")
    group = Path(f"/sys/fs/cgroup/{name}{own.get(name)}/{Path(f.folder).name}")
    try:
        try:
            group.mkdir()
            (group / file).write_text(str(mib * MIB))
        except OSError:
            raise Skip("needs a memory cgroup without swap") from None
        yield "sh", "-c", f'echo 0 >{group}/cgroup.procs && exec "$@"', "sh"
    finally:
        for agent in f.agents:
            agent.kill()
        with contextlib.suppress(OSError):
            group.rmdir()


def import_in_cgroup(f):
    """kv import refuses a folder beyond its cgroup's limit"""
    with cgroup(f, 48) as prefix:
        check_import(f, *prefix)


def import_in_old_cgroup(f):
    """kv import takes a small folder although the kernel's cached names fill its cgroup"""
    server, folder = lone_server(f), Path(f.folder, "keys")
    fill(folder, 20, "x" * 100_000)
    words = "kv", "import", f"-http-addr={server.host}:8500", f"-dir={folder}", "-prefix=app"
    look = f"import os\nfor n in range(120_000): os.access(f'{f.folder}/{{n:0250}}', os.F_OK)"
    with cgroup(f, 48) as prefix:
        run(*prefix, sys.executable, "-c", look)
        run(*prefix, PROGRAM, *words)
        same(len(server.call("GET", "kv/app?keys")), 20)


def parsing_in_cgroup(f):
    """if files take too much memory once they are parsed, only the checker is killed"""
    folder = Path(f.folder, "conf")
    with cgroup(f, 128) as prefix:
        agent = limited_server(f, folder, *prefix)
        before = pids(agent)
        fill(folder, 7, 'services { name = "web" port = 80 tags = ["a", "b"] }\n' * 19_000)
        contains(agent.error("PUT", "agent/reload"), "probably because it ran out of memory")
        fill(folder, 1, "")
        check_reloads(agent, folder)
        same(pids(agent), before)


run_cases(
    reloads,
    starts,
    import_with_rlimit,
    import_fits,
    import_in_cgroup,
    import_in_old_cgroup,
    parsing_in_cgroup,
)
