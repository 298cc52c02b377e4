#!/usr/bin/env python3
"""Servers that began as separate clusters are never merged."""
import re
import subprocess
from pathlib import Path

from harness.cases import run_named_cases as tell
from harness.comparisons import contains, same
from harness.programs import need_real
from harness.raft_logs import (
    QUICK,
    alone,
    empty,
    hello,
    log_ids,
    own_id,
    peers_write,
    restart,
    voters,
)
from harness.waits import soon, wait_for

REFUSAL = "began as separate clusters"


def first_looks(f):
    servers = [alone(f, name) for name in "abc"]
    for server in servers:
        restart(server, bootstrap_expect=3, retry_join=[s.address for s in servers])
    for server in servers:
        server.wait_for_log(REFUSAL)
        soon(lambda s=server: (list(log_ids(s)), hello(s), voters(s)),
             ([server.name], [server.name], 1))
    for server in servers[1:]:
        server.kill()
        subprocess.run(re.search("`(mv .*?)`", server.logged())[1], shell=True, check=True)
    for server in servers[1:]:
        server.start()
    for server in servers:
        soon(lambda s=server: (log_ids(s), hello(s), voters(s)),
             (dict.fromkeys("abc", own_id(servers[0])), ["a"], 3))


def by_mistake(f):
    production = alone(f, "production")
    client = f.client("ours", "client", "dc1", **QUICK)
    soon(lambda: hello(client), ["production"])
    test = alone(f, "test")
    for asker, asked in ((test, production), (test, client), (client, test)):
        contains(asker.error("PUT", "agent/join/" + asked.address), REFUSAL)
    same(list(log_ids(client)), ["production"])
    # A server cannot tell whether the other one has just died, and it is the replacement.
    advice = test.error("PUT", "agent/join/" + client.address)
    assert re.search("gone for good, try again.* Otherwise .*`mv ", advice), advice
    production.kill()
    wait_for("the join", lambda: client.put("/v1/agent/join/" + test.address), every=0.3)
    soon(lambda: hello(client), ["test"])


def emptied_but_bootstrapping(f):
    first = alone(f, "a")
    others = [f.server("ours", name, "dc1", expect=0, **QUICK) for name in "bc"]
    for other in others:
        soon(lambda o=other: voters(o), 3)
    empty(first)
    Path(first.data, "serf/local.snapshot").unlink()
    first.start()
    own_id(first)
    contains(first.error("PUT", "agent/join/" + others[0].address), REFUSAL)
    soon(lambda: sorted(log_ids(others[0])), ["b", "c"])
    others[0].wait_for_path("dc1")
    same((hello(others[0]), hello(first)), (["a"], None))


def rebuilt(f):
    servers = [f.server("ours", name, "dc1", expect=3, **QUICK) for name in "abc"]
    client = f.client("ours", "client", "dc1", **QUICK)
    old = own_id(servers[0])
    soon(lambda: log_ids(client), dict.fromkeys("abc", old))
    for server in servers:
        empty(server)
    for server in servers:
        server.settings["retry_join"].append(client.address)
        server.start()
    assert own_id(servers[0]) != old
    soon(lambda: log_ids(client), dict.fromkeys("abc", own_id(servers[0])))
    client.wait_for_path("dc1")


def forced_together(f):
    servers = [alone(f, name) for name in "ab"]
    for server in servers:
        peers_write(server, *servers)
        server.start()
    for server in servers:
        server.wait_for_log("refusing a server that belongs to another cluster")
        same(server.call("GET", "status/leader"), "")


def lasts(f):
    servers = [f.server("ours", name, "dc1", expect=3, **QUICK) for name in "abc"]
    first = servers[0]
    log_id = own_id(first)
    first.settle()
    first.call("PUT", "snapshot", alone(f, "other").call("GET", "snapshot"))
    for server in servers:
        soon(lambda s=server: (own_id(s), hello(s)), (log_id, ["other"]))
    for server in servers:
        server.kill()
    for server in servers[:2]:
        peers_write(server, *servers[:2])
        server.start()
    first.wait_for_path("dc1")
    same((own_id(first), hello(first)), (log_id, ["other"]))


def beside_consul(f):
    need_real()
    real, ours = alone(f, "real", "real"), alone(f, "ours")
    # At the second start, Consul has ours among its peers already.
    for _ in range(2):
        ours.kill()
        Path(ours.log).unlink()
        restart(ours, bootstrap_expect=3, retry_join=[real.address])
        ours.wait_for_log("not adding server to Raft")
        real.wait_for_log(REFUSAL)
    soon(lambda: (hello(real), hello(ours), voters(ours)), (["real"], ["ours"], 1))


def after_takeover(f):
    need_real()
    servers = [f.server(kind, name, "dc1", expect=3, **QUICK)
               for kind, name in zip(("real", "ours", "ours"), "abc")]
    for server in servers:
        server.settle()
    same(log_ids(servers[1]), dict.fromkeys("abc"))
    servers[0].kind = "ours"
    restart(servers[0])
    soon(lambda: log_ids(servers[1]), dict.fromkeys("abc", own_id(servers[0])))


if __name__ == "__main__":
    tell({
        "three single servers stay apart, until the logged command empties two": (first_looks,),
        "a server that has lost its log and its members is kept out": (emptied_but_bootstrapping,),
        "the ID outlasts a restore, kill -9 and peers.json": (lasts,),
        "a cluster gets its ID when Consul's last server is taken over": (after_takeover,),
        "a single server is not merged with a cluster of Consul": (beside_consul,),
        "clients refuse a foreign server as long as their own live": (by_mistake,),
        "a running client follows when all servers begin anew": (rebuilt,),
        "peers.json does not merge two logs": (forced_together,),
    })
