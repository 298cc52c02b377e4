#!/usr/bin/env python3
"""Upgrades a secured cluster of $PROCONSUL_EARLIER agent by agent, under writes."""
import itertools
import os
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor

import acls
from acls import MASTER, expect, manage, outcome, soon, with_token
from agents import ROOT, wait_for
from federation import same


def settings(f, certificate):
    return {**acls.settings(), "encrypt": "cg8StVXbQJ0gPvMd9o7yrg==", "connect": {"enabled": True},
            "ca_file": f.folder + "/ca.pem", "cert_file": f"{f.folder}/{certificate}.pem",
            "key_file": f"{f.folder}/{certificate}-key.pem", "verify_incoming": True,
            "verify_outgoing": True, "verify_server_hostname": True,
            "raft_snapshot_threshold": 200, "raft_snapshot_interval": "1s",
            "raft_trailing_logs": 50, "autopilot": {"cleanup_dead_servers": False}}


def write(agent, secret, acknowledged, stop):
    for number in itertools.count():
        key = f"w/{agent.name}/{number}"
        if agent.put("/v1/" + with_token("kv/" + key, secret), key):
            acknowledged.append(key)
        if stop.wait(0.002):
            return


def replace(agent, kind, acknowledged):
    """Restart an agent as another release, and wait until it has caught up."""
    def more_writes():
        wanted = len(acknowledged) + 500
        wait_for("writes", lambda: len(acknowledged) > wanted, 60)

    agent.kill()
    more_writes()
    agent.kind = kind
    agent.start()
    expect("ok", agent, MASTER, f"kv/{acknowledged[-1]}?stale")
    more_writes()


def log_ids(agent):
    return {m["Tags"].get("log_id") for m in manage(agent, "GET", "agent/members")
            if m["Tags"]["role"] == "consul"}


def lasting(client):
    return [manage(client, "GET", path) for path in
            ("connect/ca/roots", "connect/intentions", "agent/services", "kv/past?history")]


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
    before = lasting(client)
    acknowledged, stop = [], threading.Event()
    with ThreadPoolExecutor() as pool:
        for one in clients:
            pool.submit(write, one, secret, acknowledged, stop)
        try:
            for agent in (clients[0], *servers, clients[1]):
                replace(agent, "ours", acknowledged)
            wait_for("a log ID", lambda: None not in log_ids(client))
            (log_id,) = log_ids(client)
            same(lasting(client), before)
            for kind in ("earlier", "ours"):
                replace(servers[0], kind, acknowledged)
        finally:
            stop.set()
    for server in servers:
        soon(lambda s=server: set(acknowledged) - set(manage(s, "GET", "kv/w/?keys&stale")), set())
    soon(lambda: log_ids(client), {log_id})
    same(outcome(client, secret, "kv/other", "PUT"), acls.DENIED)
    manage(client, "GET", "agent/connect/ca/leaf/db")
    print(f"# figure: {len(acknowledged)} acknowledged writes, all on each server")


if __name__ == "__main__":
    acls.tell({"no write is lost, also when a server goes back and forth": (upgrade,)})
