#!/usr/bin/env python3
"""A Python and a Spring application register through nginx, while every server is replaced.

The settings of the servers, of nginx and of Spring are those of docs/use/load-balancer.md. Each
server has a machine of its own. Arguments select by name: open, secured or without.
"""

import contextlib
import functools
import signal
import sys
import time

from harness import acls, network
from harness.balanced_cluster import (
    HOME,
    PORTS,
    BalancedCluster,
    by_dns,
    prepare,
    python_start,
    servers_start,
    spring_start,
)
from harness.comparisons import same
from harness.setups import wait_for
from harness.tap import Tap

MACHINES = 6
SPRING_TTL_S = 15


def reads_of(site):
    """Yields the name of each way to discover the applications, its function, and its result."""

    def by_http(name):
        rows = site.get(f"{site.url}/v1/health/service/{name}?passing")
        return [row["Service"]["Address"] for row in rows]

    def by_program(program, path):
        return site.get(f"http://{HOME}:{PORTS[program]}/{path}")

    def by_any_dns(name):
        servers = [one for one in site.servers() if not one.paused]
        return by_dns(servers[site.watcher.answers[f"{name} by DNS"] % len(servers)], name)

    for name, program in zip(PORTS, reversed(PORTS), strict=True):
        yield f"{name} by HTTP", functools.partial(by_http, name), [HOME]
        yield f"{name} by DNS", functools.partial(by_any_dns, name), [HOME]
        found = functools.partial(by_program, program, "instances/" + name)
        yield f"{name} by {program}", found, [f"http://{HOME}:{PORTS[name]}"]
    yield "agent/services", functools.partial(by_program, "myapp", "services"), list(PORTS)


def starts(site):
    servers_start(site)
    spring_start(site)
    python_start(site)

    def shows(read, wanted):
        assert all(one.poll() is None for one in site.programs.values()), "a program has ended"
        return sorted(read()) == wanted

    for name, read, wanted in reads_of(site):
        if site.is_shared or name != "agent/services":
            wait_for(name, functools.partial(shows, read, wanted))
            site.watcher.watch(name, read, wanted)


# --- The faults. ---


def check_unharmed(site):
    """Wait until each server has taken a heartbeat, and judge all answers so far."""
    count = len(site.heartbeats())
    wanted = {("200", f"{one.address}:{site.port}") for one in site.servers()}
    wait_for("heartbeats", lambda: site.watcher.gaps or wanted <= set(site.heartbeats()[count:]))
    site.watcher.check([name for name, _, _ in reads_of(site)])


def replace(site, old):
    """Autopilot removes the old server."""
    old.kill()
    site.server_add()
    leader = site.settle()
    site.nginx_configure()
    site.programs["nginx"].send_signal(signal.SIGHUP)
    wait_for("its removal", lambda: acls.manage(leader, "GET", "health/node/" + old.name) == [])


def replaces_all(site):
    """The leader goes first each time, as long as it is one of the old servers."""
    old = site.servers()
    while old:
        leader = site.settle()
        replace(site, old.pop(old.index(leader) if leader in old else 0))
        check_unharmed(site)


def hangs(site):
    leader = site.settle()
    follower = next(one for one in site.servers() if one is not leader)
    follower.pause()
    time.sleep(3 * SPRING_TTL_S)  # a TTL, the extra one for a lost server, and a margin
    follower.resume()
    site.settle()
    check_unharmed(site)


def stops(site, name, tap):
    def is_gone():
        nonlocal ended
        if not ended and program.poll() is not None:
            ended = time.monotonic()
        return not any(
            acls.manage(one, "GET", f"catalog/service/{name}?stale") or by_dns(one, name)
            for one in site.servers()
        )

    site.watcher.close()
    program, ended, begun = site.programs[name], None, time.monotonic()
    program.terminate()
    wait_for("it is gone", is_gone)
    gone = time.monotonic()
    tap.note(f"figure: {name} is gone from all servers {gone - begun:.2f} s after SIGTERM")
    assert gone - (ended or gone) < 1, f"it has stayed for {gone - ended:.2f} s after its end"
    same(program.wait(60), 0 if name == "myapp" else 128 + signal.SIGTERM)


def loses_them(site):
    for old in site.servers():
        replace(site, old)
    for name in PORTS:
        assert any(f" {name} by HTTP " in gap for gap in site.watcher.gaps), f"{name} has stayed"


def cases(tap, site):
    if not tap.test("both applications register through nginx", starts, site):
        return
    if site.is_shared:
        tap.test("they are in every answer while all servers are replaced", replaces_all, site)
        tap.test("they are in every answer while a server hangs", hangs, site)
        for name in PORTS:
            tap.test(f"{name} is gone within a second of a clean stop", stops, site, name, tap)
    else:
        tap.test("they are lost when all servers are replaced", loses_them, site)
    statuses = [status for status, _ in site.heartbeats()]
    tap.note(f"figure: {site.watcher.summary()}")
    tap.note(f"figure: {statuses.count('200')} of {len(statuses)} heartbeats have succeeded")


def main():
    setups = {"open": (False, True), "secured": (True, True), "without the key": (False, False)}
    net = network.Routed(MACHINES * len(setups))
    with Tap() as tap:
        for number, (name, choices) in enumerate(setups.items()):
            if " ".join(sys.argv[1:]) not in name:
                continue
            with contextlib.closing(BalancedCluster(net, 1 + MACHINES * number, *choices)) as site:
                tap.prefix, bad_before = f"{name}: ", tap.bad
                cases(tap, site)
                tap.test("no daemon has crashed", site.f.check_no_crash)
                if tap.bad > bad_before:
                    tap.note("\n".join(site.tails()))


if __name__ == "__main__":
    prepare()
    main()
