#!/usr/bin/env python3
"""A lack of descriptors, daemons that keep crashing, and watches that fail all show in status."""

import contextlib
import http.server
import json
import signal
import socket
import threading
import time
from pathlib import Path

from harness import acls, network
from harness.acls import MASTER, manage
from harness.agents import Http
from harness.cases import need_one_machine, run_cases
from harness.clusters import compare_now
from harness.comparisons import contains, same
from harness.conditions import (
    METRICS,
    command,
    found,
    gauges,
    is_content,
    kinds,
    until,
    wait_until_cleared,
)
from harness.http_handlers import QuietHandler
from harness.processes import TICKS, restart_daemon, stopped, table
from harness.sharing import wait_until_shared
from harness.waits import soon, wait_for

FILES = 64  # of each process of a cramped agent
LACK = f" has too many open files; its limit is {FILES}"
ACCEPT = "s1 has a failing task: accepting connections: "
QUERY = b"GET /v1/kv/none?index=99999&wait=10m HTTP/1.1\r\nHost: a\r\n\r\n"
CANNOT = "cannot accept a connection"


def connect(held, agent, port=8500):
    return held.enter_context(socket.create_connection((agent.address, port), 30))


def alone(f, **settings):
    server = f.server("ours", "s1", "dc1", **settings)
    server.wait_for_path("dc1")
    is_content(server)
    return server


def cramped(f, per_client=-1, **settings):
    """Returns a server whose processes may each open only FILES files."""

    def prepare(agent):
        agent.prefix += ["prlimit", f"--nofile={FILES}"]

    limits = {"http_max_conns_per_client": per_client, "rpc_handshake_timeout": "10m"}
    return alone(f, prepare=prepare, limits=limits, **settings)


def daemons_have_none(f):
    """raftd, gossipd and dnsd say that they cannot accept, do not spin, and recover"""
    server = cramped(f)
    client = f.client("ours", "c1", "dc1")
    client.settle()
    faults = [ACCEPT + name + LACK for name in ("dnsd", "gossipd", "raftd")]
    pids = [server.daemon(name) for name in ("dnsd", "gossipd", "raftd")]
    before, began = table(), time.monotonic()
    with contextlib.ExitStack() as held:

        def knock(port, count):
            for _ in range(count):
                caller = held.enter_context(socket.socket(network.family_of(server.address)))
                caller.setblocking(False)
                caller.connect_ex((server.address, port))

        def knock_and_look():
            knock(8600, 30)  # these two daemons close silent connections
            knock(8301, 10)
            return all(
                sorted(text.split(" (")[0] for text in found(agent, "duty-fails")) == faults
                for agent in (server, client)
            )

        for port in 8300, 8301, 8600:
            knock(port, FILES)
        wait_for("the faults", knock_and_look, every=1)
        seconds, after = time.monotonic() - began, table()
        for pid in pids:
            assert (after[pid][2] - before[pid][2]) / TICKS < seconds / 10, "a daemon spins"
        assert 3 <= server.logged().count(CANNOT) <= 3 * (seconds // 10 + 2)
    is_content(server, client)


def queries_take_all(f):
    """blocking queries that hold all descriptors of httpd are a fault"""
    server = cramped(f)
    with contextlib.ExitStack() as held:

        def ask(count):
            for _ in range(count):
                with contextlib.suppress(ConnectionError):
                    connect(held, server).sendall(QUERY)

        ask(FILES)
        fault = wait_for("the fault", lambda: ask(1) or found(server, "duty-fails"), every=0.5)
        contains(fault[0], ACCEPT + "httpd" + LACK)
        contains(server.logged(), CANNOT)
    is_content(server)


def newcomers_are_pushed_out(f):
    """httpd fails its callers if it closes new connections before their first request"""
    server = cramped(f)
    with contextlib.ExitStack() as held:

        def crowd_and_look():
            for _ in range(FILES):
                connect(held, server)
            return CANNOT in server.logged()

        wait_for("the failure", crowd_and_look, every=1)


def idle_ones_give_way(f):
    """closing idle connections is no failure"""
    server = cramped(f)
    question = b"\0\x18" + b"\0\1\0\0\0\1" + bytes(6) + b"\6consul\0\0\6\0\1"
    with contextlib.ExitStack() as held:
        for _ in range(FILES + 10):
            caller = held.enter_context(contextlib.closing(Http(server.address)))
            same(caller.ask("GET", "/v1/status/leader").status, 200)
            asker = connect(held, server, 8600)
            asker.sendall(question)
            assert asker.recv(512)
    contains(server.logged(), "closing idle connections")
    assert CANNOT not in server.logged()


def client_is_greedy(f):
    """closing connections beyond a client's own limit is no failure"""
    server = cramped(f, per_client=1)
    with contextlib.ExitStack() as held:

        def hold_and_ask():
            connect(held, server).sendall(QUERY)
            return server.ask("GET", "/v1/kv/a").status

        def crowd_and_look():
            callers = [connect(held, server) for _ in range(FILES)]
            with contextlib.suppress(ConnectionError):
                callers[-1].sendall(QUERY)
                callers[-1].recv(512)
            return "closing idle connections" in server.logged()

        soon(hold_and_ask, 429)
        wait_for("the shortage", crowd_and_look, every=1)
    assert CANNOT not in server.logged()


def register(server, checks, **more):
    for name, check in checks.items():
        body = {"Name": name, "Interval": "1s", "Status": "warning", **check, **more}
        server.call("PUT", "agent/check/register", body)


def statuses(server):
    return {name: one["Status"] for name, one in server.call("GET", "agent/checks").items()}


def starve(server, helper, hog, count, checks):
    """Let checks that never end take all descriptors of a helper, and then add other checks.

    Returns the names of the former."""
    hogs = {f"hog{number}": hog for number in range(count)}
    register(server, hogs, Timeout="10m")
    server.wait_for_log("Too many open files to run a check")
    register(server, checks)
    until(server, "duty-fails", f"s1 has a failing task: running checks: {helper}{LACK}")
    same(set(statuses(server).values()), {"warning"})
    return list(hogs)


def deregister(server, names):
    for name in names:
        server.call("PUT", "agent/check/deregister/" + name)


def prober_has_none(f):
    """without descriptors the prober blames no service at first, and recovers"""
    need_one_machine()
    server = cramped(f)
    good = {
        "tcp": {"TCP": f"{server.host}:8500"},
        "http": {"HTTP": f"http://{server.host}:8500/v1/status/leader"},
        "udp": {"UDP": f"{server.host}:8600", "Timeout": "1s"},
    }
    bad = {
        "grpc": {"GRPC": f"{server.host}:1"},
        "h2ping": {"H2PING": f"{server.host}:1"},
        "port": {"TCP": f"{server.host}:tcpmux"},
    }
    named = {"name": {"TCP": "nowhere.invalid:1"}}  # ends before a name server can be asked
    at, family = (server.address, 8999), network.family_of(server.address)
    with socket.create_server(at, family=family, backlog=2 * FILES):
        hog = {"HTTP": f"http://{server.host}:8999"}
        hogs = starve(server, "healthd-prober", hog, FILES, good | bad | named)
        deregister(server, [*named, *hogs])
    wanted = dict.fromkeys(good, "passing") | dict.fromkeys(bad, "critical")
    soon(lambda: statuses(server), wanted)
    is_content(server)


def runner_has_none(f):
    """without descriptors a script keeps its result for a while, then fails, and recovers"""
    server = cramped(f, enable_script_checks=True)
    hog, checks = {"Args": ["sleep", "600"]}, {"script": {"Args": ["true"]}}
    hogs = starve(server, "the process that runs scripts", hog, FILES // 2, checks)
    soon(lambda: statuses(server)["script"], "critical")
    contains(
        server.call("GET", "agent/checks")["script"]["Output"],
        "the process that runs scripts" + LACK,
    )
    deregister(server, hogs)
    soon(lambda: statuses(server), {"script": "passing"})
    is_content(server)


def restart(agent, name, how):
    """Have a daemon replaced, and wait until the new one runs its loop."""
    restart_daemon(agent, name, how)
    pid = wait_for("the daemon", lambda: agent.daemon(name))
    wait_for("its loop", lambda: daemons_of(agent)[name] == (pid, "running"))


def daemons_of(agent):
    seen = json.loads(command(agent, "-format=json").stdout)
    return {one["Name"]: (one["PID"], one["State"]) for one in seen["Daemons"]}


def daemons_keep_crashing(f):
    """three crashes of a daemon are a fault for a while, but two, or planned restarts, are not"""
    server = alone(f, **METRICS)
    client = f.client("ours", "c1", "dc1")
    client.settle()
    for how in [signal.SIGKILL, *[signal.SIGTERM] * 4, signal.SIGKILL, signal.SIGTERM]:
        restart(server, "httpd", how)
    is_content(server)
    assert "daemon-restarts" not in server.logged()
    crashes = {
        gauge["Labels"]["daemon"]: gauge["Value"]
        for gauge in server.call("GET", "agent/metrics")["Gauges"]
        if gauge["Name"].endswith(".recent_crashes")
    }
    same((crashes["httpd"], crashes["dnsd"]), (2, 0))

    restart(server, "httpd", signal.SIGKILL)
    fault = r"s1 keeps restarting: httpd has crashed or was killed 3 times within \d+ s"
    until(server, "daemon-restarts", fault)
    until(client, "daemon-restarts", fault)
    same(command(client).returncode, 1)
    soon(lambda: gauges(server), ["daemon-restarts"])
    for _ in range(3):
        restart(client, "dnsd", signal.SIGKILL)
    until(server, "node-in-trouble", "c1 reports faults: daemon-restarts")
    is_content(client, server)


class Handler(QuietHandler):
    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        self.send_response(self.server.status if self.path == "/moody" else 200)
        self.end_headers()


def watches_fail(f):
    """one watch that keeps failing is a warning, which names no key, while others work"""
    need_one_machine()
    server = f.server("ours", "s1", "dc1", **acls.settings())
    acls.expect("ok", server, MASTER, "kv/ready", "PUT", 1)
    secret = "5f0c1a52-7d0b-4c58-9b6e-3d1c8a7e2f40"
    hooks = network.server_at(http.server.HTTPServer, server.address, 8999, Handler)
    hooks.status = 500
    threading.Thread(target=hooks.serve_forever, daemon=True).start()

    def watch(key, path, token=MASTER):
        config = {"path": f"http://{server.host}:8999/{path}"}
        how = {"handler_type": "http", "http_handler_config": config}
        return {"type": "key", "key": key, "token": token, **how}

    def configure(*watches):
        client.settings["watches"] = [watch("ready", "good"), *watches, watch("ready", "good")]
        Path(client.file).write_text(json.dumps(client.settings))
        same(client.cli("reload", "-token=" + MASTER).returncode, 0)

    client = f.client("ours", "c1", "dc1", **acls.settings({"agent": MASTER}))
    is_content(client)
    warning = "c1 has problems with a task: running watches: a watch of type key is failing: "
    configure(watch("private", "moody"))
    until(client, "duty-falters", warning + "the watch's HTTP handler returns an error status")
    until(server, "node-in-trouble", "c1 reports faults: duty-falters")
    same((command(client).returncode, command(server).returncode), (0, 0))
    hooks.status = 200
    manage(server, "PUT", "kv/private", "1")
    wait_until_cleared(client, "duty-falters")

    configure(watch("private", "good", secret))
    until(client, "duty-falters", warning + "the watch's ACL token was rejected.*")
    configure({"type": "key", "key": "private", "token": MASTER, "args": ["/no/such/handler"]})
    soon(lambda: kinds(client), ["script-fails"])
    hooks.shutdown()
    hooks.server_close()


def shared_results_are_lost(f):
    """a leader that cannot store the results of shared checks says so"""
    server = alone(f, shared_services=True, **acls.settings({"default": MASTER}))
    wait_until_shared(server)
    # If a comparison with the catalog failed too, the fault would name it as the cause.
    compare_now(server)
    service = {"Name": "web", "Address": "192.0.2.1", "Check": {"TTL": "5s", "Status": "passing"}}
    server.call("PUT", "agent/service/register", service)
    server.call("PUT", "agent/check/pass/service:web")
    with stopped(server.process.pid, server.daemon("catalogd")):
        cause = (
            "syncing with the catalog: the check results of shared instances "
            "(which all servers manage) cannot be stored"
        )
        wait_for("the fault", lambda: cause in server.logged())
    is_content(server)


if __name__ == "__main__":
    run_cases(
        daemons_keep_crashing,
        watches_fail,
        shared_results_are_lost,
        prober_has_none,
        runner_has_none,
        daemons_have_none,
        queries_take_all,
        newcomers_are_pushed_out,
        idle_ones_give_way,
        client_is_greedy,
    )
