#!/usr/bin/env python3
"""A removed machine whose agent runs on is kept out; see proconsul-enrollment(7)."""

import os
import subprocess
from pathlib import Path

from harness import conditions
from harness.cases import need_one_machine, run_cases
from harness.comparisons import contains, same
from harness.enrollment import (
    GOSSIP_KEY,
    MACHINES,
    MASTER,
    TOKENS,
    EnrolledCluster,
    manage,
    managed,
    new_secret,
    node_id,
    refused,
    secondary,
    status_of,
)
from harness.federation import ALIVE, FAILED
from harness.programs import OURS
from harness.settling import settle
from harness.waits import wait_for

NEW_KEY = "HS5lJ+XuTlYKWaeGYyG+/A=="


def command(agent, *words):
    environment = os.environ | {
        "CONSUL_HTTP_ADDR": agent.host + ":8500",
        "CONSUL_HTTP_TOKEN": MASTER,
    }
    done = subprocess.run(
        [OURS, *words], capture_output=True, text=True, env=environment, check=False
    )
    assert done.returncode == 0, done
    return done.stdout


def nodes(server, dc="dc1"):
    return [node["Node"] for node in managed(server, "GET", f"catalog/nodes?consistent&dc={dc}")]


def keyring(agent):
    return Path(agent.data, "serf", "local.keyring").read_text(encoding="utf-8")


def running(f):
    "a removed client that runs stays out of the catalog under any leader, and gets no new key"
    site = EnrolledCluster(f, 3)
    # With its own token, the service could bring the node back.
    gone = site.client("c1", services=[{"name": "web", "port": 80, "token": MASTER}])
    other = site.client("c2")
    settle(*site.servers, gone, other, token=MASTER)
    wait_for("the service", lambda: managed(other, "GET", "catalog/service/web"))
    own = {"Node": "c1", "ID": node_id(gone), "Address": gone.address}
    said = command(other, "enroll", "remove", "c1")
    contains(said, "block this machine")
    contains(said, "The machine was removed from the catalog")
    same(managed(other, "GET", "catalog/service/web?consistent"), [])
    same(list(site.machines()), ["c2"])
    gone.wait_for_log("an operator has removed it")
    contains(manage(other, "PUT", "catalog/register", own).body.decode(), "c1 was removed")

    old = site.leader()
    wait_for("a handover", lambda: managed(old, "POST", "operator/raft/transfer-leader"))
    wait_for("another leader", lambda: site.leader() is not old)
    site.wait_for_write(other)
    gone.kill()
    gone.start()
    conditions.until(gone, "duty-fails", ".*an operator has removed it.*")
    same((status_of(site, "c1"), nodes(other)), (ALIVE, ["c2", "s1", "s2", "s3"]))

    # Gossip would also carry the key through the other client, or through a relay.
    for step in f"-install={NEW_KEY}", f"-use={NEW_KEY}", "-list", f"-remove={GOSSIP_KEY}":
        command(old, "keyring", "-relay-factor=3", step)
    assert NEW_KEY in keyring(other) and GOSSIP_KEY not in keyring(other)
    assert NEW_KEY not in keyring(gone) and "key query" not in gone.logged()
    wait_for("the pruning", lambda: status_of(site, "c1") is None)
    assert site.join(site.token(), "c1")["AgentToken"]


def again(f):
    "a valid line gives a removed client its name back, and its old secret does not"
    need_one_machine()
    site = EnrolledCluster(f)
    server, client, token = site.alive(), site.client("c1"), site.token()
    own = {"NodeID": node_id(client), "source": client.address}
    settle(server, client, token=MASTER)
    managed(server, "DELETE", MACHINES + "/c1")
    same(nodes(server), ["s1"])
    refused(site.join("", "c1", client.settings["enroll"]["secret"], **own), "the join token is")
    refused(site.join(token, "c1"), "a node with this name exists")
    client.settings["enroll"]["secret"] = secret = new_secret()
    client.settings["acl"]["tokens"]["agent"] = site.join(token, "c1", secret, **own)["AgentToken"]
    client.stop()
    client.start()
    settle(server, client, token=MASTER)


def record(f):
    "the record of a removed client ends after its agent has"
    site = EnrolledCluster(f)
    server, client = site.alive(), site.client("c1", site.token(ForgetAfter="1s"))
    secret = client.settings["enroll"]["secret"]
    settle(server, client, token=MASTER)
    managed(server, "DELETE", MACHINES + "/c1")
    refused(site.certify("c1", secret), "this machine is not enrolled: an operator")
    client.stop()
    wait_for("the pruning", lambda: status_of(site, "c1") is None)
    wait_for("the end", lambda: "the data was restored" in site.certify("c1", secret), every=1)
    same(server.logged().count("removed a machine"), 1)
    assert "removing it from the member list failed" not in server.logged()


def remote(f):
    "the primary datacenter lists and removes the machines of another, whose leader prunes them"
    site = EnrolledCluster(f)
    first, second = site.alive(), secondary(site)
    there, secret = TOKENS + "?dc=dc2", new_secret()
    token = wait_for("a token", lambda: managed(first, "PUT", there, {"Role": "server"}))
    site.join(token["JoinToken"], "b2", secret, "server", server=second)
    site.count = 0
    slow = {"ServerStabilizationTime": "1h", "LastContactThreshold": "1s", "MaxTrailingLogs": 250}
    managed(second, "PUT", "operator/autopilot/configuration", slow)
    settings = {key: second.settings[key] for key in ("acl", "primary_datacenter")}
    third = site.server("b2", secret, "dc2", **settings)

    def status():
        return {m["Name"]: m["Status"] for m in managed(second, "GET", "agent/members")}.get("b2")

    def peers():
        return managed(second, "GET", "operator/raft/configuration")["Servers"]

    wait_for("a second server", lambda: len(peers()) == 2 and "b2" in nodes(first, "dc2"))
    contains(command(first, "enroll", "list", "-datacenter=dc2"), "b2")
    third.kill()
    wait_for("the failure", lambda: status() == FAILED)
    contains(command(first, "enroll", "remove", "-datacenter=dc2", "b2"), "enroll replace all")
    wait_for("the pruning", lambda: (status(), len(peers())) == (None, 1))
    same(nodes(first, "dc2"), ["b1"])


if __name__ == "__main__":
    run_cases(running, again, record, remote)
