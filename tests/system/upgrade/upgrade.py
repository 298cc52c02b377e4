#!/usr/bin/env python3
"""Upgrades a cluster of $PROCONSUL_EARLIER agent by agent, under writes, as secured as it can be."""
import base64
import http.client
import itertools
import json
import os
import re
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor
from urllib.request import urlopen

from harness import acls
from harness.acls import MASTER, expect, manage, outcome, with_token
from harness.cases import run_named_cases as tell
from harness.comparisons import contains, same
from harness.federation import without
from harness.programs import ROOT, binary
from harness.rolling_upgrades import OWN_LEVEL
from harness.waits import soon, wait_for

# Snapshots are frequent, so a server that was away needs one from a leader of either release.
BASIC = {"encrypt": "cg8StVXbQJ0gPvMd9o7yrg==", "raft_snapshot_threshold": 200,
         "raft_snapshot_interval": "1s", "raft_trailing_logs": 50,
         "autopilot": {"cleanup_dead_servers": False}}
LARGE = 300  # instances


def settings(f, certificate):
    return {**BASIC, **acls.settings(), "connect": {"enabled": True},
            "ca_file": f.folder + "/ca.pem", "cert_file": f"{f.folder}/{certificate}.pem",
            "key_file": f"{f.folder}/{certificate}-key.pem", "verify_incoming": True,
            "verify_outgoing": True, "verify_server_hostname": True}


def write(agent, secret, acknowledged, stop):
    for number in itertools.count():
        key = f"w/{agent.name}/{number}"
        if agent.put("/v1/" + with_token("kv/" + key, secret), key):
            acknowledged.append(key)
        if stop.wait(0.002):
            return


def follow(clients, index, told, stop):
    """Read the stream without `progress`, as for the earlier release, and resume it at the next client."""
    for client in itertools.cycle(clients):
        path = with_token(f"/v1/changes?prefix=w/&index={index}", MASTER)
        try:
            with urlopen(f"http://{client.host}:8500{path}", timeout=5) as stream:
                for line in stream:
                    change = json.loads(line) if line.endswith(b"}\n") else {"Kind": "none"}
                    assert change["Kind"] != "reset", change
                    if change["Kind"] == "kv":
                        assert change["Index"] > index, change
                        same(value_of(change["New"]), change["Key"])
                        index = change["Index"]
                        told.add(change["Key"])
        except (OSError, http.client.HTTPException):
            pass
        if stop.wait(0.1):
            return


def value_of(entry):
    return base64.b64decode(entry["Value"]).decode()


def seals(servers):
    """Returns the versions of an excluded key that each server has."""
    return [[value_of(version) for version in manage(server, "GET", "kv/vault/seal?history&stale")["Versions"]]
            for server in servers]


def forget_beside_earlier(servers):
    """The first server is of the earlier release. It is named, and the others erase."""
    answer = servers[1].ask("PUT", "/v1/" + with_token("forget/vault/?recurse", MASTER), timeout=60)
    contains(answer.body.decode(), "s0 runs Consul or an older proconsul")
    same(answer.status, 502)
    same(seals(servers[1:]), [["present"]] * 2)


def replace(agent, kind, acknowledged):
    """Restart an agent as another release, and wait until it has caught up."""
    def more_writes():
        wanted = len(acknowledged) + 500
        wait_for("writes", lambda: len(acknowledged) > wanted)

    agent.kill()
    more_writes()
    agent.kind = kind
    agent.start()
    expect("ok", agent, MASTER, f"kv/{acknowledged[-1]}?stale")
    more_writes()


def register_large(agent, numbers, port):
    manage(agent, "PUT", "catalog/register", {"Node": "far", "Address": "192.0.2.1"})
    for n in numbers:
        service = {"Service": "large", "ID": f"large{n}", "Port": port, "Meta": {"pad": "x" * 400}}
        manage(agent, "PUT", "catalog/register", {"Node": "far", "SkipNodeUpdate": True, "Service": service})


def views_follow(server, clients, ports):
    """Change a service that is large enough for deltas. Each client shows what a server does."""
    path = "health/service/large"
    for port in itertools.islice(ports, 3):
        register_large(server, [port * 37 % LARGE], port)
        wanted = manage(server, "GET", path)
        for client in clients:
            soon(lambda c=client, w=wanted: manage(c, "GET", path + "?stale") == w, True)
            assert manage(client, "GET", path) == wanted, f"{client.name} differs"


def all_have(servers, keys):
    for server in servers:
        soon(lambda s=server: set(keys) - set(manage(s, "GET", "kv/w/?keys&stale")), set())


def log_ids(agent):
    return {m["Tags"].get("log_id") for m in manage(agent, "GET", "agent/members")
            if m["Tags"]["role"] == "consul"}


def lasting(client):
    """Datacenter is a field that later releases add."""
    services = without(manage(client, "GET", "agent/services").values(), "Datacenter")
    return [services, *(manage(client, "GET", path) for path in
                        ("connect/ca/roots", "connect/intentions", "kv/past?history"))]


def back_and_forth_with_secrets(servers, client, acknowledged):
    """Releases before 1.8.7+5 kept the history of vault/, and cannot forget it."""
    same(seals(servers), [["present", "retired"]] * 3)
    for server in servers:
        server.wait_for_log("forget` erases them: prefix=vault/")
    replace(servers[0], "earlier", acknowledged)
    forget_beside_earlier(servers)
    replace(servers[0], "ours", acknowledged)
    manage(client, "PUT", "forget/vault/?recurse")
    same(seals(servers), [["present"]] * 3)


def upgrade(f):
    subprocess.run([os.path.join(ROOT, "tests/lib/certificates"), f.folder], check=True)
    servers = [f.server("earlier", f"s{n}", "dc1", 3, **settings(f, "server")) for n in range(3)]
    clients = [f.client("earlier", f"c{n}", "dc1", **settings(f, "client")) for n in range(2)]
    for client in clients:
        expect("ok", client, MASTER, "agent/connect/ca/leaf/web")
        manage(client, "PUT", "kv/past", client.name)
    client = clients[0]
    policy = acls.policy(client, "w", 'key_prefix "w/" { policy = "write" }')
    secret = acls.token(client, policy)["SecretID"]
    manage(client, "PUT", "agent/service/register", {"Name": "web", "Port": 80})
    manage(client, "POST", "connect/intentions",
           {"SourceName": "web", "DestinationName": "db", "Action": "allow"})
    for value in "retired", "present":
        manage(client, "PUT", "kv/vault/seal", value)
    register_large(client, range(LARGE), 1)
    ports = itertools.count(2)
    before, index = lasting(client), manage(client, "GET", "kv/vault/seal")[0]["ModifyIndex"]
    keeps_secrets = re.search(r"1\.8\.7\+[34]\b", client.cli("version").stdout)
    acknowledged, told, stop = [], set(), threading.Event()
    with ThreadPoolExecutor() as pool:
        reader = pool.submit(follow, clients, index, told, stop)
        writers = [pool.submit(write, one, secret, acknowledged, stop) for one in clients]
        try:
            for agent in (clients[0], *servers, clients[1]):
                replace(agent, "ours", acknowledged)
                views_follow(servers[0], clients, ports)
            wait_for("a log ID", lambda: None not in log_ids(client))
            (log_id,) = log_ids(client)
            same(lasting(client), before)
            if keeps_secrets:
                back_and_forth_with_secrets(servers, client, acknowledged)
            else:
                for kind in "earlier", "ours":
                    replace(servers[0], kind, acknowledged)
        finally:
            stop.set()
        for one in (*writers, reader):
            one.result()
    same(set(acknowledged) - told, set())
    all_have(servers, acknowledged)
    soon(lambda: log_ids(client), {log_id})
    same(outcome(client, secret, "kv/other", "PUT"), acls.DENIED)
    manage(client, "GET", "agent/connect/ca/leaf/db")
    print(f"# figure: {len(acknowledged)} acknowledged writes, all on each server and in the stream")


def namespaces(f):
    """Only the leader judges a namespace, so 18.0.0 applies what it would refuse as the leader."""
    leader = f.server("ours", "s0", "dc1", connect={"enabled": True})
    leader.wait_for_path("dc1")
    follower = f.server("earlier", "s1", "dc1", 0, connect={"enabled": True})
    leader.call("PUT", "kv/first", "a")
    expect("ok", follower, MASTER, "kv/first?stale")
    ends = {"SourceName": "web", "DestinationName": "db", "Action": "allow"}
    for agent, side in (leader, "SourceNS"), (follower, "DestinationNS"):
        agent.call("POST", "connect/intentions", {**ends, side: "eng"})
    stored = leader.call("GET", "connect/intentions")
    same(len(stored), 2)
    last = max(one["ModifyIndex"] for one in stored)
    soon(lambda: int(follower.call("GET", "agent/self")["Stats"]["raft"]["applied_index"]) >= last, True)
    leader.kill()  # so that the follower cannot pass the read on
    soon(lambda: follower.call("GET", "connect/intentions?stale"), stored)


def refused_check(f, kind="earlier"):
    """A leader of that kind would add any check whose status the agent token reports."""
    server = f.server(kind, "s0", "dc1", **acls.settings())
    expect("ok", server, MASTER, "kv/ready", "PUT", 1)
    check = {"name": "refused", "ttl": "1h", "token": acls.token(server)["SecretID"]}
    client = f.client("ours", "c0", "dc1", check=check, log_level="debug", **acls.settings())
    wait_for("the report", lambda: re.search("(Synced check|not synced) with the agent token", client.logged()))
    same([one["CheckID"] for one in manage(server, "GET", "health/node/c0") if one["Name"] == "refused"], [])


def levels(f):
    """18.0.0 reads no tag `level`. Both releases must allow a limit, which needs level 17."""
    ours = f.server("ours", "s0", "dc1")
    ours.wait_for_path("dc1")
    earlier = f.server("earlier", "s1", "dc1", 0)
    for agent in ours, earlier:
        soon(lambda a=agent: {m["Name"]: m["Tags"].get("level") for m in a.get("/v1/agent/members") or []},
             {"s0": OWN_LEVEL, "s1": None})
        agent.wait_for_path("dc1")
        same(agent.call("PUT", f"operator/limits/node/{agent.name}?read=100")["ReadRate"], 100)
    soon(lambda: len(earlier.call("GET", "operator/limits?stale")), 2)


def upgrade_open(f):
    """For the releases that had neither ACLs nor Connect. Agents without ACLs ignore tokens."""
    servers = [f.server("earlier", f"s{n}", "dc1", 3, **BASIC) for n in range(3)]
    clients = [f.client("earlier", f"c{n}", "dc1", **BASIC) for n in range(2)]
    client = clients[0]
    manage(client, "PUT", "agent/service/register", {"Name": "web", "Port": 80})
    acknowledged, stop = [], threading.Event()
    with ThreadPoolExecutor() as pool:
        writers = [pool.submit(write, one, MASTER, acknowledged, stop) for one in clients]
        try:
            for agent in (client, *servers, clients[1]):
                replace(agent, "ours", acknowledged)
            for kind in "earlier", "ours":
                replace(servers[0], kind, acknowledged)
        finally:
            stop.set()
        for one in writers:
            one.result()
    all_have(servers, acknowledged)
    soon(lambda: clients[1].dig("+short", "web.service.consul"), client.address)
    print(f"# figure: {len(acknowledged)} acknowledged writes, all on each server")


if __name__ == "__main__":
    # The first release does not print its name in `version`.
    version = subprocess.check_output([binary("earlier"), "version"], text=True)
    if re.search(r"^proconsul (?!1\.8\.7\+2$)", version, re.M):
        cases = {"no write, history or change is lost, also when a server goes back and forth": (upgrade,),
                 "a follower of that release stores intentions of other namespaces": (namespaces,),
                 "a check that ACLs refuse stays out of the catalog of that release": (refused_check,)}
        if "proconsul 18.0.0" in version:
            cases["neither release takes the other for a laggard"] = (levels,)
        tell(cases)
    else:
        tell({"no write or service is lost, also when a server goes back and forth": (upgrade_open,)})
