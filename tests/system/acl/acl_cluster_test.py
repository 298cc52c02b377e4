#!/usr/bin/env python3
"""ACLs within one datacenter: docs/consul/acl.md 7.1, 7.2 and 8.

Each story has a cluster of its own, and all run at the same time.
"""
import os
import signal
import socket
import uuid

from harness.acls import (
    DENIED,
    LEGACY,
    MASTER,
    NOT_FOUND,
    expect,
    links,
    manage,
    outcome,
    policy,
    settings,
    tags,
    token,
)
from harness.cases import REAL
from harness.cases import run_named_cases as tell
from harness.comparisons import contains, same
from harness.federation import without
from harness.waits import soon

OWN = "agent/metrics"  # judged by the agent that is asked
AGENTS = 'agent_prefix "" { policy = "read" }'
QUICK = {"autopilot": {"server_stabilization_time": "1ms"}}


def voters(server):
    raft = server.get("/v1/operator/raft/configuration?token=" + MASTER) or {"Servers": []}
    return {s["Node"]: s["Voter"] for s in raft["Servers"]}


def rights_follow(agents, name):
    """Every agent obeys a token while its role, its policy and the token itself change."""
    writer = agents[1]
    rules = policy(writer, name, AGENTS + ' key "k" { policy = "write" }')
    role = manage(writer, "PUT", "acl/role", {"Name": name, "Policies": links(rules)})
    made = token(writer, Roles=links(role))

    def everywhere(own, key):
        for agent in agents:
            expect(own, agent, made["SecretID"], OWN)
            expect(key, agent, made["SecretID"], "kv/k", "PUT")

    everywhere("ok", "ok")
    manage(writer, "PUT", "acl/policy/" + rules["ID"], {"Name": name, "Rules": AGENTS})
    everywhere("ok", DENIED)
    manage(writer, "DELETE", "acl/role/" + role["ID"])
    everywhere(DENIED, DENIED)
    manage(writer, "DELETE", "acl/token/" + made["AccessorID"])
    everywhere(NOT_FOUND, NOT_FOUND)


def mixed(f, first, second):
    """The leader is of one kind, and after its death of the other."""
    leader = f.server(first, "s1", "dc1", **settings(), **QUICK)
    expect("ok", leader, MASTER, "acl/tokens")
    heirs = [f.server(second, name, "dc1", 0, **settings(), **QUICK) for name in ("s2", "s3")]
    f.client(first, "c1", "dc1", **settings())
    soon(lambda: tags(leader), {agent.name: "1" for agent in f.agents})
    rights_follow(f.agents, "before")
    token(leader, policy(leader, "kept", AGENTS))
    tokens = manage(leader, "GET", "acl/tokens")
    soon(lambda: voters(leader), {"s1": True, "s2": True, "s3": True})
    expect("ok", leader, MASTER, "kv/k", "PUT")  # commits the last promotion
    leader.kill()
    for agent in f.agents[1:]:
        expect("ok", agent, MASTER, "kv/k", "PUT")
    same(without(manage(heirs[0], "GET", "acl/tokens"), "SecretID"), without(tokens, "SecretID"))
    rights_follow(f.agents[1:], "after")


def down_policies(f):
    server = f.server("ours", "s1", "dc1", **settings())
    wanted = {"extend-cache": ("ok", DENIED), "async-cache": ("ok", DENIED),
              "deny": (DENIED, DENIED), "allow": ("ok", "ok")}
    clients = [f.client("ours", word, "dc1", **settings({"agent_master": "own"}, down_policy=word))
               for word in wanted]
    patient = f.client("ours", "patient", "dc1", **settings(token_ttl="1h", policy_ttl="1h"))
    soon(lambda: tags(server), {agent.name: "1" for agent in f.agents})
    agents, early = policy(server, "agents", AGENTS), str(uuid.uuid4())
    same(outcome(patient, early, OWN), NOT_FOUND)
    seen, revoked = token(server, agents), token(server, agents, SecretID=early)
    for client in clients + [patient]:
        expect("ok", client, seen["SecretID"], OWN)
        expect("ok", client, early, OWN)
    manage(server, "DELETE", "acl/token/" + revoked["AccessorID"])
    for client in clients:
        expect(NOT_FOUND, client, early, OWN)
    same(outcome(patient, early, OWN), "ok")

    server.kill()
    expect(DENIED, clients[2], seen["SecretID"], OWN)
    for client in clients * 2:
        got = tuple(outcome(client, secret, OWN) for secret in (seen["SecretID"], "nonsense"))
        same((client.name, got), (client.name, wanted[client.name]))
        same(outcome(client, early, OWN), NOT_FOUND)
        same(outcome(client, "own", OWN), "ok")
    server.start()
    for client in clients:
        expect(NOT_FOUND, client, "nonsense", OWN)
        expect("ok", client, seen["SecretID"], OWN)


def switch_on(f):
    servers = [f.server("ours", name, "dc1", 3) for name in ("s1", "s2", "s3")]
    client = f.client("ours", "c1", "dc1")
    for agent in [client] + servers:
        for other in f.agents:
            other.wait_for_path("dc1")
            same((other.name, outcome(other, "", OWN)), (other.name, "ok"))
            assert outcome(other, MASTER, "acl/create", "PUT") in (LEGACY, "ACL support disabled")
        if agent is servers[-1]:
            soon(lambda: tags(servers[0]), {"c1": "2", "s1": "2", "s2": "2", "s3": "0"})
        agent.kill()
        agent.settings["retry_join"] = [server.address for server in servers]
        agent.settings.update(settings(default_policy="allow"))
        agent.start()
    soon(lambda: tags(client), {agent.name: "1" for agent in f.agents})
    same(client.call("GET", "kv/ready?raw"), b"1")
    for agent in f.agents:
        same(outcome(agent, "", OWN), "ok")
        assert DENIED not in agent.logged() and NOT_FOUND not in agent.logged(), agent.logged()
    expect("ok", client, MASTER, "acl/tokens")
    same(outcome(client, "", "acl/tokens"), DENIED)


def server_without_acls(f):
    first = f.server("ours", "s1", "dc1", **settings())
    expect("ok", first, MASTER, "acl/tokens")
    for daemon in ("gossipd", "catalogd"):
        pid = first.daemon(daemon)
        os.kill(pid, signal.SIGKILL)
        soon(lambda d=daemon, p=pid: first.daemon(d) in (p, None), False)
        soon(lambda: (tags(first), tags(first, "?wan=1")), ({"s1": "1"}, {"s1.dc1": "1"}))
    second = f.server("ours", "s2", "dc1", 0)
    first.wait_for_log("server has ACLs disabled")
    same(voters(first), {"s1": True})
    second.kill()
    second.settings.update(settings())
    second.start()
    soon(lambda: sorted(voters(first)), ["s1", "s2"])


def legacy_servers(f, kind, client_kind):
    """A server without ACLs keeps the leader in legacy mode, where ACL.GetPolicy is used."""
    leader = f.server(kind, "s1", "dc1", autopilot={"server_stabilization_time": "1h"})
    f.server("ours", "s2", "dc1", 0)
    soon(lambda: voters(leader), {"s1": True, "s2": False})
    leader.wait_for_path("dc1")
    leader.kill()
    leader.settings.update(settings())
    leader.start()
    soon(lambda: tags(leader), {"s1": "2", "s2": "0"})
    client = f.client(client_kind, "c1", "dc1", **settings())
    expect("ok", client, MASTER, OWN)
    expect(NOT_FOUND, client, "nonsense", OWN)
    same(outcome(client, "", OWN), DENIED)
    same(outcome(leader, MASTER, "acl/tokens"), LEGACY)
    if kind == "real":
        for prefix, wanted in (("c", "ok"), ("d", DENIED)):
            rules = f'agent "{prefix}" {{ policy = "read" }}'
            expect(wanted, client, manage(leader, "PUT", "acl/create", {"Rules": rules})["ID"], OWN)


def legacy_rules(f):
    server = f.server("ours", "s1", "dc1", **settings())
    expect("ok", server, MASTER, "acl/tokens")

    def reply(made):
        with socket.create_connection((server.address, 8300), 10) as peer:
            peer.sendall(b"\x00\x82\xa3Seq\x01\xadServiceMethod\xadACL.GetPolicy"
                         b"\x81\xa3ACL\xda\x00\x24" + made["SecretID"].encode())
            return peer.recv(4096)

    keys = policy(server, "keys", 'key_prefix "a" { policy = "read" } key "ab" { policy = "write" }'
                                  ' key "ac" { policy = "deny" }')
    got = reply(token(server, keys))
    for name, word in ((b"\xa1a", b"read"), (b"\xa2ab", b"read"), (b"\xa2ac", b"deny")):
        contains(got, b"Prefix" + name + b"\xa6Policy\xa4" + word)
    contains(reply(token(server, keys, Local=True)), NOT_FOUND.encode())
    here = policy(server, "here", AGENTS, Datacenters=["dc1"])
    contains(reply(token(server, here)), NOT_FOUND.encode())


STORIES = {
    "our leader dies, and ours follows": (mixed, "ours", "ours"),
    "our leader dies, and a real one follows": (mixed, "ours", REAL),
    "a real leader dies, and ours follows": (mixed, REAL, "ours"),
    "clients keep tokens for their TTL, then go by down_policy": (down_policies,),
    "a rolling restart switches ACLs on": (switch_on,),
    "a server without ACLs is kept out of Raft": (server_without_acls,),
    "our client under a real leader in legacy mode": (legacy_servers, "real", "ours"),
    "a real client under our leader in legacy mode": (legacy_servers, "ours", "real"),
    "legacy rules never grant more than the token has": (legacy_rules,),
}

if __name__ == "__main__":
    tell(STORIES)
