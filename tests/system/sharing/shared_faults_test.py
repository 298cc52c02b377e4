#!/usr/bin/env python3
"""The loss of a server takes no healthy shared instance out, and hides no dead one.

The checks go to one machine. The addresses that the instances announce serve only to tell them
apart in answers of DNS, and nobody connects to them."""

import contextlib
import ctypes
import functools
import http.server
import itertools
import signal
import sys
import threading
from concurrent.futures import ThreadPoolExecutor

from harness import network
from harness.cases import CasePool, logs_on_failure
from harness.comparisons import same
from harness.federation import QUICK_ELECTIONS, Federation
from harness.http_handlers import QuietHandler
from harness.lookups import NOERROR, NXDOMAIN, lookup
from harness.sampling import AnswerSampler
from harness.settling import settle
from harness.sharing import NODE, wait_until_shared
from harness.tap import Tap
from harness.waits import NotYet, soon, wait_for

HEALTHY = {"http": "192.0.2.1", "tcp": "192.0.2.2", "ttl": "192.0.2.3"}
# A healthy instance gets time for a very busy machine. The others need not wait so long.
PATIENT, HASTY = {"Timeout": "10s", "TTL": "30s"}, {"Timeout": "1s", "TTL": "3s"}
LASTING = {"TTL": "10m"}
MACHINES = 5  # of each case: the instances, three servers, and a new one
CLONE_NEWNET = 0x40000000


class Page(QuietHandler):
    def do_GET(self):
        self.server.callers.append(self.client_address[0])
        self.server.may_answer.wait(3)
        self.send_response(200)
        self.end_headers()


class Program:
    """A web server on the machine with this number."""

    def __init__(self, net, number):
        def listen():
            with open(f"/proc/{net.holders[number].pid}/ns/net") as space:
                same(ctypes.CDLL(None).setns(space.fileno(), CLONE_NEWNET), 0)
            return network.server_at(http.server.ThreadingHTTPServer, net.address(number), 0, Page)

        # Only that thread enters the namespace, and its socket stays there.
        with ThreadPoolExecutor(1) as pool:
            self.server = pool.submit(listen).result()
        self.server.callers, self.server.may_answer = [], threading.Event()
        self.server.may_answer.set()
        self.server.handle_error = lambda *_: None  # a killed prober resets its connections
        self.target = f"{network.host(net.address(number))}:{self.server.server_port}"
        threading.Thread(target=self.server.serve_forever, args=(0.2,), daemon=True).start()

    def check(self, kind, times):
        if kind == "ttl":
            return {"TTL": times["TTL"]}
        target = {"HTTP": f"http://{self.target}/"} if kind == "http" else {"TCP": self.target}
        return target | {"Interval": "1s", "Timeout": times["Timeout"]}

    @contextlib.contextmanager
    def amid_request(self):
        """Wait for a request, and delay its answer until the end of the block."""
        self.server.may_answer.clear()
        self.server.callers.clear()
        wait_for("a check", lambda: self.server.callers)
        yield
        self.server.may_answer.set()

    def close(self):
        self.server.shutdown()
        self.server.server_close()


class WatchedCluster(Federation):
    """Three servers, a healthy instance of each kind, a lock, and a watcher at each server."""

    def __init__(self, net, machine):
        super().__init__(net, machine + 1)
        self.machine, self.numbers = machine, itertools.count()
        self.watcher = AnswerSampler(0.3)
        self.program = Program(net, machine)

    def end(self):
        self.watcher.close()
        super().end()

    def server_add(self):
        return self.server(
            "ours",
            f"s{len(self.agents) + 1}",
            "dc1",
            3,
            shared_services=True,
            performance=QUICK_ELECTIONS,
            autopilot={"server_stabilization_time": "1s"},
        )

    def living(self):
        return [one for one in self.agents if one.running() and not one.paused]

    def settle(self):
        return settle(*self.living())

    def call(self, method, path, body=None):
        """Repeat a request at the living servers until one carries it out."""

        def attempt():
            servers = self.living()
            return [servers[next(self.numbers) % len(servers)].call(method, path, body)]

        return wait_for(path, attempt)[0]

    def open(self):
        for _ in range(3):
            self.server_add()
        self.settle()
        wait_for("sharing", lambda: wait_until_shared(*self.agents) is None)
        for kind, address in HEALTHY.items():
            self.register("web", kind, self.program.check(kind, PATIENT), address)
        self.session = self.call("PUT", "session/create", {"TTL": "60s"})["ID"]
        same(self.call("PUT", f"kv/lock?acquire={self.session}"), True)
        self.watcher.accompany(1, self.beat)
        self.beat()
        for server in self.agents:
            for read in reads_of(server).values():
                soon(lambda read=read: sorted(read()), sorted(HEALTHY.values()))
            self.watch(server)
        self.indexes = self.check_indexes()

    def register(self, service, kind, check, address="192.0.2.9"):
        body = {"Name": service, "ID": f"{service}-{kind}", "Address": address, "Check": check}
        self.call("PUT", "agent/service/register", body)

    def beat(self):
        servers = self.living()
        server = servers[next(self.numbers) % len(servers)]
        server.put("/v1/agent/check/pass/service:web-ttl", timeout=2)
        server.put("/v1/session/renew/" + self.session, timeout=2)

    def watch(self, server):
        for name, read in reads_of(server).items():
            self.watcher.watch(name, read, HEALTHY.values())

    def check_indexes(self):
        checks = self.call("GET", "health/checks/web?consistent")
        return {one["CheckID"]: one["ModifyIndex"] for one in checks}

    def wait_for_status(self, service, status):
        def statuses():
            return {one["Status"] for one in self.call("GET", "health/checks/" + service)}

        soon(statuses, {status})

    @contextlib.contextmanager
    def dying(self):
        """Yields a function that ends instances of all kinds. Afterwards they must be critical."""
        name, program = f"doomed{next(self.numbers)}", Program(self.network, self.machine)
        for kind in HEALTHY:
            self.register(name, kind, program.check(kind, HASTY) | {"Status": "passing"})
        yield program.close
        self.wait_for_status(name, "critical")
        for kind in HEALTHY:
            self.call("PUT", f"agent/service/deregister/{name}-{kind}")

    def check_unharmed(self):
        """The indexes would also show a failure that was too short for the watcher."""
        self.call("PUT", "agent/check/pass/service:web-ttl")
        self.watcher.check([name for one in self.living() for name in reads_of(one)])
        same(self.check_indexes(), self.indexes)
        same(self.call("PUT", "session/renew/" + self.session)[0]["Node"], NODE)
        same(self.call("GET", "kv/lock")[0].get("Session"), self.session)


def reads_of(server):
    def by_http(mode):
        rows = server.get("/v1/health/service/web?passing" + mode)
        return [row["Service"]["Address"] for row in rows]

    def by_dns():
        code, addresses = lookup(server, "web")
        if code not in (NOERROR, NXDOMAIN):
            raise NotYet(f"{server.name}: DNS answers with {code}")
        return addresses

    return {
        f"HTTP at {server.name}": functools.partial(by_http, ""),
        f"stale HTTP at {server.name}": functools.partial(by_http, "&stale"),
        f"DNS at {server.name}": by_dns,
    }


def leader_is_killed(site):
    """the leader is killed and restarted, and the next one is replaced"""
    with site.dying() as die:
        leader = site.settle()
        leader.kill()
        die()
    site.check_unharmed()
    leader.start()
    site.settle()
    site.check_unharmed()

    with site.dying() as die:
        leader = site.settle()
        session = wait_for("a session", lambda: leader.call("PUT", "session/create", LASTING))
        leader.kill()
        die()
        site.watch(site.server_add())
    site.call("PUT", f"agent/force-leave/{leader.name}")
    soon(lambda: site.call("GET", "health/node/" + leader.name), [])
    same(site.call("PUT", "session/renew/" + session["ID"])[0]["Node"], NODE)
    site.check_unharmed()


def daemons_are_killed(site):
    """the leader's prober, healthd and catalogd are killed, and then it is paused"""
    for name in "healthd-prober", "healthd", "catalogd":
        with site.dying() as die:
            leader = site.settle()
            with site.program.amid_request():
                pid = wait_for(name, functools.partial(leader.daemon, name))
                leader.send_signal(signal.SIGKILL, [pid])
            die()
        site.check_unharmed()

    with site.dying() as die:
        leader = site.settle()
        with site.program.amid_request():
            leader.pause()
        die()
    site.check_unharmed()
    leader.resume()
    site.settle()
    site.check_unharmed()


def check_without_leader(site, leader, name):
    """Check a site whose leader cannot reach the instances."""
    program = Program(site.network, site.machine)
    for kind in "http", "tcp":
        site.register(name, kind, program.check(kind, HASTY))
    site.wait_for_status(name, "passing")
    assert leader.address not in program.server.callers
    with site.dying() as die:
        die()
    program.close()
    site.wait_for_status(name, "critical")

    # A server repeats a check only after the leader's run has failed.
    callers = site.program.server.callers
    callers.clear()
    wait_for("a repeated check", lambda: set(callers) - {leader.address})
    site.check_unharmed()


def leader_is_cut_off(site):
    """only the leader's connections to the instances are refused, and then dropped"""
    net, leader = site.network, site.settle()
    number, address = network.NUMBERS[leader.address], net.address(site.machine)
    # Nothing listens at the leader's own copy of the address.
    network.address_add(address, "lo", net.prefix(number))
    check_without_leader(site, leader, "refused")
    network.run(*net.prefix(number), *network.ip(address), "addr", "flush", "lo", "to", address)
    net.cut(number, site.machine)
    check_without_leader(site, leader, "dropped")


def run(case, net, machine):
    with WatchedCluster(net, machine) as site:
        with logs_on_failure(site, 15):
            site.open()
            case(site)
        print(f"# {case.__name__}: {site.watcher.summary()}")


def main():
    cases = leader_is_killed, daemons_are_killed, leader_is_cut_off
    cases = [case for case in cases if " ".join(sys.argv[1:]) in case.__doc__]
    network.private()
    with Tap() as tap, CasePool(len(cases)) as pool:
        if not network.is_private():
            tap.skip("shared instances under faults", network.can_unshare())
            return
        net = network.Routed(MACHINES * len(cases))
        runs = [pool.submit(run, case, net, 1 + MACHINES * n) for n, case in enumerate(cases)]
        for case, one in zip(cases, runs, strict=True):
            tap.test(case.__doc__, one.result)


if __name__ == "__main__":
    main()
