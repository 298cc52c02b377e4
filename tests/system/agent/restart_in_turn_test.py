#!/usr/bin/env python3
"""`restart -in-turn` spares the quorum also in a cluster without ACLs and enrollment."""

import os
import subprocess

from harness import acls
from harness.cases import run_cases
from harness.comparisons import contains, same
from harness.conditions import kinds
from harness.processes import stopped
from harness.programs import OURS
from harness.raft import cluster
from harness.settling import settle
from harness.waits import wait_for

STEADY = {"raft_multiplier": 5}


def restart(server, timeout, port=8500, token=""):
    command = [OURS, "restart", "-in-turn", f"-run-dir={server.find_run_dir()}"]
    variables = {"CONSUL_HTTP_ADDR": f"{server.host}:{port}", "CONSUL_HTTP_TOKEN": token}
    return subprocess.run(
        [*command, f"-timeout={timeout}", "raftd"],
        env={**os.environ, **variables},
        capture_output=True,
        text=True,
        check=False,
    )


def is_refused(server, text, **options):
    """A busy machine may give another reason at first. It gives a restart only if an election
    takes so long that the server rightly finds no leader."""

    def has_reason():
        before = wait_for("its raftd", lambda: server.daemon("raftd"))
        done = restart(server, "1s", **options)
        if "without waiting for the other servers" in done.stderr:
            return None
        return (done, before) if done.returncode != 1 or text in done.stderr else None

    done, before = wait_for(text, has_reason)
    same((done.returncode, server.daemon("raftd")), (1, before))
    return done.stderr


def healthy(f):
    """a server restarts while the others are healthy"""
    first = min(cluster(f, performance=STEADY), key=lambda server: server.address)
    done = restart(first, "2m")
    assert done.returncode == 0, done
    contains(done.stdout, "raftd: restarted")


def one_dead(f):
    """it does not while another is dead"""
    leader, _, dead = cluster(f, performance=STEADY)
    dead.kill()

    def is_noticed():
        servers = leader.ask("GET", "/v1/operator/autopilot/health").json()["Servers"] or []
        return any(one["Name"] == dead.name and not one["Healthy"] for one in servers)

    wait_for("an unhealthy server", is_noticed)
    is_refused(leader, "too few other servers are healthy")


def one_dropped(f):
    """nor after the dead one has lost its vote, which leaves two healthy voters"""
    leader, _, dead = cluster(f, performance=STEADY)
    dead.kill()

    def is_dropped():
        leader.ask("PUT", "/v1/agent/force-leave/" + dead.name)
        servers = leader.ask("GET", "/v1/operator/autopilot/health").json()["Servers"] or []
        return [one["Healthy"] for one in servers] == [True, True]

    wait_for("two healthy voters", is_dropped, every=1)
    is_refused(leader, "only 2 of 3 servers are voters")


def dead_leader(f):
    """nor in the election after the leader's death, when no server seems to lag"""
    leader, follower, _ = cluster(f, performance=STEADY)
    leader.kill()
    is_refused(follower, f'too few other servers are healthy; "{leader.name}" is not')


def no_quorum(f):
    """a server that itself finds no leader warns, and restarts"""
    leader, follower, last = cluster(f, performance=STEADY)
    leader.kill()
    follower.kill()
    # Otherwise the command may get the result of a survey that began before the kills.
    wait_for("a survey without a leader", lambda: "no-leader" in kinds(last))
    done = restart(last, "2m")
    assert done.returncode == 0, done
    contains(done.stderr, "this server finds no leader")


def no_answer(f):
    """silence of the API or of catalogd restarts nothing, nor does a denied token beside a fault"""
    servers = [
        f.server("ours", name, "dc1", expect=3, performance=STEADY, **acls.settings())
        for name in "abc"
    ]
    settle(*servers, token=acls.MASTER)
    first, _, last = servers
    contains(is_refused(first, "Check CONSUL_HTTP_ADDR", port=8499), "leave out -in-turn")
    with stopped(first.daemon("catalogd")):
        said = is_refused(first, "catalogd does not answer", token=acls.MASTER)
    contains(said, "Cannot tell whether the other servers are healthy")
    settle(*servers, token=acls.MASTER)
    last.kill()
    is_refused(first, "Gave up waiting for the other servers")


def alone(f):
    """a single server needs neither its API nor its catalogd"""
    server = f.server("ours", "s1", "dc1", **acls.settings())
    settle(server, token=acls.MASTER)
    same(restart(server, "2m", port=8499).returncode, 0)
    with stopped(server.daemon("catalogd")):
        done = restart(server, "2m", port=8499)
    assert done.returncode == 0, done


if __name__ == "__main__":
    run_cases(healthy, one_dead, one_dropped, dead_leader, no_quorum, no_answer, alone)
