#!/usr/bin/env python3
"""The leader's raftd confirms default reads without its catalogd, and never wrongly."""

import contextlib
import glob
import re
import signal
import socket
from concurrent.futures import ThreadPoolExecutor

from harness import api, network, wire
from harness.agents import Http
from harness.api import index_of, metric, put, value
from harness.cases import run_in_order
from harness.clusters import MEASURED
from harness.comparisons import same
from harness.federation import Federation
from harness.processes import restart_daemon
from harness.tap import Tap
from harness.waits import soon, wait_for

READS = 500
BUCKETS = list(range(15))


class Caller:
    """A connection to port 8300, on which a call can be sent before its reply is read."""

    def __init__(self, server):
        self.peer = socket.create_connection((server.address, 8300), 60)
        self.stream = self.peer.makefile("rb")
        self.peer.sendall(b"\0")

    def close(self):
        self.stream.close()
        self.peer.close()

    def send(self, **options):
        request = {"Buckets": BUCKETS, **options}
        self.peer.sendall(wire.pack({"ServiceMethod": "Views.Check"}) + wire.pack(request))

    def receive(self):
        """Return the vector, or the text of the error."""
        error, vector = wire.unpack(self.stream)["Error"], wire.unpack(self.stream)
        return error or vector

    def check(self, **options):
        self.send(**options)
        return self.receive()


def text_of(path):
    with open(path, encoding="ascii") as file:
        return file.read()


def sleeps(pid):
    text = "".join(map(text_of, glob.glob(f"/proc/{pid}/task/*/status")))
    return sum(map(int, re.findall(r"(?m)^voluntary_ctxt_switches:\s*(\d+)", text)))


@contextlib.contextmanager
def stopped(name, *agents):
    pids = [agent.daemon(name) for agent in agents]
    agents[0].send_signal(signal.SIGSTOP, pids)
    try:
        for pid in pids:
            wait_for(f"{name} stops", lambda p=pid: ") T " in text_of(f"/proc/{p}/stat"))
        yield
    finally:
        agents[0].send_signal(signal.SIGCONT, pids)


def last_index(server):
    """Ask raftd, which has then also seen the calls that were sent before."""
    return wire.call(server, "Status.RaftStats")["LastIndex"]


def spares_catalogd(server, agent):
    """Return whether most default reads at the agent leave the server's catalogd asleep."""
    pid, link = server.daemon("catalogd"), Http(agent.address, 60)
    before = sleeps(pid)
    with contextlib.closing(link):
        for _ in range(READS):
            same(link.ask("GET", "/v1/kv/key").status, 200)
    return sleeps(pid) - before < READS / 2


def has_same_vectors(server):
    """Only catalogd answers a consistent check."""
    with contextlib.closing(Caller(server)) as caller:
        vectors = caller.check(), caller.check(RequireConsistent=True)
    has_times = all(isinstance(one, dict) and one.pop("Now") > 0 for one in vectors)
    return has_times and vectors[0] == vectors[1]


def alone(f):
    """default reads at a client do not wake the server's catalogd, and stay fresh"""
    server = f.server("ours", "s", "dc1", **MEASURED)
    client = f.client("ours", "c", "dc1")
    client.settle()

    def writes_show():
        for text in "abc":
            put(server, "key", text)
            same([value(client, "key", "") for _ in range(3)], [text] * 3)
        wait_for("the same vectors", lambda: has_same_vectors(server))
        wait_for("catalogd sleeps", lambda: spares_catalogd(server, client))

    writes_show()
    wait_for("the checks are counted", lambda: metric(server, "views_checks") >= READS / 2)
    snapshot = api.get(server, "snapshot").body
    put(server, "key", "later")
    same([value(client, "key", "") for _ in range(3)], ["later"] * 3)
    same(server.ask("PUT", "/v1/snapshot", snapshot, 60).status, 200)
    same(value(client, "key", ""), "c")
    writes_show()
    restart_daemon(server, "catalogd", signal.SIGKILL)
    server.wait_for_path("dc1")
    writes_show()


def leader_of(servers):
    def leading():
        for server in servers:
            said = server.get("/v1/agent/self")
            if said and said["Stats"]["consul"]["leader"] == "true" and server.put("/v1/kv/ready"):
                return server
        return None

    leader = wait_for("a leader", leading)
    return leader, [server for server in servers if server is not leader]


def is_fresh(reply, index):
    assert isinstance(reply, str) or reply["Applied"] >= index, (reply, index)


def raftd_leaves_it(leader, **options):
    with contextlib.closing(Caller(leader)) as caller, stopped("catalogd", leader):
        caller.send(**options)
        last_index(leader)
        last_index(leader)
        caller.peer.setblocking(False)
        with contextlib.suppress(BlockingIOError):
            assert b"Applied" not in caller.peer.recv(4096)


def under_lease(servers):
    """a leader of three answers under its lease, but not a consistent check"""
    leader, followers = leader_of(servers)
    put(leader, "key", "old")
    wait_for("catalogd sleeps", lambda: spares_catalogd(leader_of(servers)[0], followers[0]))
    wait_for("the same vectors", lambda: has_same_vectors(leader_of(servers)[0]))
    raftd_leaves_it(leader_of(servers)[0], RequireConsistent=True)


def behind(servers):
    """a stopped catalogd that lacks a committed entry confirms nothing"""
    leader, followers = leader_of(servers)
    with contextlib.ExitStack() as stack:
        caller = stack.enter_context(contextlib.closing(Caller(leader)))
        pool = stack.enter_context(ThreadPoolExecutor())
        stopping = stack.enter_context(contextlib.ExitStack())
        with stopped("raftd", *followers):
            before = last_index(leader)
            writing = pool.submit(leader.put, "/v1/kv/key", b"new", 60)
            wait_for("the entry", lambda: last_index(leader) > before or writing.done(), every=0.01)
            stopping.enter_context(stopped("catalogd", leader))
        # On a starved machine the entry may be another, or the lead may be lost with it.
        with contextlib.suppress(AssertionError):
            wait_for("the write", lambda: value(followers[0], "key") == "new", 5, 0.01)
        index = index_of(api.get(followers[0], "kv/key?stale"))
        caller.send()
        last_index(leader)
        last_index(leader)
        stopping.close()
        is_fresh(caller.receive(), index)


def deposed(servers):
    """a leader that was deposed while it stood still confirms nothing"""
    leader, followers = leader_of(servers)
    with contextlib.closing(Caller(leader)) as caller:
        caller.check()
        with stopped("catalogd", leader):
            with stopped("raftd", leader):
                heir, _ = leader_of(followers)
                put(heir, "key", "newest")
                index = index_of(api.get(heir, "kv/key"))
                caller.send()
            last_index(leader)
        is_fresh(caller.receive(), index)
    soon(lambda: value(leader, "key", ""), "newest")


def without_lease(servers):
    """a leader that has lost its followers confirms nothing, before it steps down"""
    leader, followers = leader_of(servers)
    for follower in followers:
        follower.kill()
    for _ in range(3):
        last_index(leader)
    raftd_leaves_it(leader)


def main():
    network.private()
    net = network.Loopback()
    with Tap() as tap:
        with Federation(net) as f:
            run_in_order(tap, f, [alone], f)
        with Federation(net, 11) as f:
            settings = {"performance": {"raft_multiplier": 3}}
            servers = [f.server("ours", f"s{n}", "dc1", 3, **settings) for n in (1, 2, 3)]
            run_in_order(tap, f, [under_lease, behind, deposed, without_lease], servers)
            tap.test("no daemon has crashed", f.check_no_crash)


if __name__ == "__main__":
    main()
