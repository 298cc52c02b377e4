#!/usr/bin/env python3
"""All limits spare the same calls: denials arrive, locks are kept, and services are synced."""

import http.client
import json
import uuid
from concurrent.futures import ThreadPoolExecutor

from harness import acls
from harness.cases import REAL, run_named_cases
from harness.comparisons import same
from harness.waits import soon, wait_for

RULES = """
key_prefix "" { policy = "write" }
session_prefix "" { policy = "write" }
service_prefix "" { policy = "write" }
node_prefix "" { policy = "read" }
"""
MESH = {"connect": {"enabled": True}}


class ProxiedApplication:
    """A server and a client, and an application that shares its token with its proxy."""

    def __init__(self, f, has_acls=True, kind="ours"):
        settings = {**MESH, **(acls.settings() if has_acls else {})}
        self.server = f.server("ours", f"s{f.first}", "dc1", **settings)
        self.client = f.client(kind, f"c{f.first}", "dc1", **settings)
        for agent in self.server, self.client:
            acls.expect("ok", agent, acls.MASTER, "kv/ready", "PUT", 1)
        self.token = {"SecretID": ""}
        if has_acls:
            acls.expect("ok", self.server, acls.MASTER, "acl/policies")
            self.token = acls.token(self.server, acls.policy(self.server, "app", RULES))
        self.domain = wait_for(
            "the CA", lambda: self.server.call("GET", "connect/ca/roots")["TrustDomain"]
        )

    def ask(self, method, path, body=None):
        path = "/v1/" + acls.with_token(path, self.token["SecretID"])
        return self.client.ask_once_up(method, path, body and json.dumps(body))

    def passes(self, *request):
        answer = self.ask(*request)
        assert answer.status == 200, (request, answer.status, answer.body)
        return answer.json() if answer.body else None

    def refused(self, *request):
        same((request, self.ask(*request).status), (request, 429))

    def authorize(self, target):
        uri = f"spiffe://{self.domain}/ns/default/dc/dc1/svc/web"
        return self.ask("POST", "agent/connect/authorize", {"Target": target, "ClientCertURI": uri})

    def reload(self, agent, limits):
        agent.settings["limits"] = limits
        with open(agent.file, "w") as file:
            json.dump(agent.settings, file)
        acls.manage(agent, "PUT", "agent/reload")

    def warnings(self, agent):
        rows = acls.manage(agent, "GET", "agent/status")["Warnings"]
        return " ".join(row["Cause"] for row in rows if row["Kind"] == "limit-refuses")


def limit_token(scene):
    accessor = scene.token["AccessorID"]
    acls.manage(scene.server, "PUT", f"operator/limits/token/{accessor}?read=0&write=0")
    return scene.server, "token " + accessor


def limit_node(scene):
    acls.manage(scene.server, "PUT", f"operator/limits/node/{scene.client.name}?read=0&write=0")
    return scene.server, "node " + scene.client.name


def limit_total(scene):
    scene.reload(scene.server, {"request_limits": {"mode": "enforcing", "read_rate": 0}})
    return scene.server, "limits.request_limits.read_rate"


def limit_client(scene):
    scene.reload(scene.client, {"rpc_rate": 0.0001, "rpc_max_burst": 1})
    return scene.client, "limits.rpc_rate"


def begin(scene, limit):
    """Set a limit, and wait until status says that it refuses."""
    agent, cause = limit(scene)

    def is_named():
        status = scene.ask("GET", f"kv/{uuid.uuid4()}").status
        return status == 429 and cause in scene.warnings(agent)

    wait_for(f"a warning of {cause}", is_named)


def denials_arrive(scene):
    intention = {"SourceName": "web", "DestinationName": "api", "Action": "allow"}
    path = (
        "connect/intentions/"
        + acls.manage(scene.server, "POST", "connect/intentions", intention)["ID"]
    )

    def verdict():
        answer = scene.authorize("api")
        return answer.json()["Authorized"] if answer.status == 200 else answer.status

    for action in "allow", "deny", "allow", "deny":
        acls.manage(scene.server, "PUT", path, {**intention, "Action": action})
        soon(verdict, action == "allow", 30)
    assert scene.passes("GET", "agent/connect/ca/leaf/api")["CertPEM"]


def services_are_synced(scene):
    def states():
        path = acls.with_token("health/checks/api", acls.MASTER)
        return [check["Status"] for check in scene.server.call("GET", path)]

    scene.passes("PUT", "agent/service/register", {"Name": "api", "Check": {"TTL": "1h"}})
    soon(states, ["critical"], 30)


def all_is_spared(f, limit, has_acls):
    scene = ProxiedApplication(f, has_acls)
    session = scene.passes("PUT", "session/create", {"TTL": "1h", "Checks": []})["ID"]
    assert scene.passes("PUT", f"kv/lock?acquire={session}")
    begin(scene, limit)
    if limit is not limit_total:  # under which the test itself could not read
        services_are_synced(scene)
    denials_arrive(scene)
    scene.refused("GET", "connect/intentions/match?by=destination&name=api&stale&wait=1s&index=1")
    scene.refused("GET", "catalog/gateway-services/gate?stale&wait=1s")
    scene.refused("GET", "config/mesh?stale&wait=1s")
    scene.refused("GET", "kv/ready?consistent")
    if limit is limit_total:
        scene.reload(scene.server, {"request_limits": {"mode": "enforcing", "write_rate": 0}})
        wait_for("a refusal", lambda: scene.ask("PUT", "kv/ready").status == 429)
        services_are_synced(scene)
    clean_up = scene.passes if limit in (limit_token, limit_node) else scene.refused
    clean_up("PUT", f"kv/lock?release={uuid.uuid4()}")
    clean_up("PUT", f"kv/ready?release={session}")
    clean_up("PUT", f"session/destroy/{uuid.uuid4()}")
    scene.refused("PUT", "catalog/register", {"Node": scene.client.name, "SkipNodeUpdate": True})
    scene.passes("PUT", f"session/renew/{session}")
    same(scene.passes("GET", "kv/lock?consistent")[0]["Session"], session)
    assert scene.passes("PUT", f"kv/lock?release={session}")
    scene.passes("PUT", f"session/destroy/{session}")


def endless_cleanups_count(f):
    scene = ProxiedApplication(f, has_acls=False)
    begin(scene, limit_node)

    def destroy(_):
        return scene.ask("PUT", f"session/destroy/{uuid.uuid4()}").status

    with ThreadPoolExecutor(20) as pool:
        wait_for("a refusal", lambda: 429 in list(pool.map(destroy, range(60))))


def invented_targets_count(f):
    scene = ProxiedApplication(f, has_acls=False)
    begin(scene, limit_node)
    services_are_synced(scene)
    wait_for(
        "a refusal",
        lambda: any(scene.authorize(f"x{uuid.uuid4()}").status == 429 for _ in range(50)),
    )
    denials_arrive(scene)


def client_of_consul(f, kind):
    scene = ProxiedApplication(f, kind=kind)
    begin(scene, limit_token)
    denials_arrive(scene)
    scene.refused("GET", "connect/intentions/match?by=destination&name=api")


def surplus_connections(f):
    scene = ProxiedApplication(f, has_acls=False)
    session = scene.passes("PUT", "session/create", {"TTL": "1h", "Checks": []})["ID"]
    assert scene.passes("PUT", f"kv/lock?acquire={session}")
    scene.reload(scene.client, {"http_max_conns_per_client": 2})
    idle = []

    def is_full():
        idle.append(http.client.HTTPConnection(scene.client.address, 8500))
        idle[-1].connect()
        return len(idle) > 4 and scene.ask("GET", "kv/ready").status == 429

    wait_for("a refusal", is_full)
    wait_for("a warning", lambda: "http_max_conns_per_client" in scene.warnings(scene.client))
    services_are_synced(scene)
    denials_arrive(scene)
    scene.passes("PUT", f"session/renew/{session}")
    assert scene.passes("PUT", f"kv/lock?release={session}")
    scene.passes("PUT", f"session/destroy/{session}")
    scene.refused("PUT", "kv/release")
    scene.refused("GET", "agent/connect/ca/roots?index=1")
    for connection in idle:
        connection.close()
    soon(lambda: scene.warnings(scene.client), "")


run_named_cases(
    {
        "the limit of a token": (all_is_spared, limit_token, True),
        "the limit of a node, without ACLs": (all_is_spared, limit_node, False),
        "a flood that destroys unknown sessions is limited": (endless_cleanups_count,),
        "limits.request_limits": (all_is_spared, limit_total, True),
        "limits.rpc_rate": (all_is_spared, limit_client, False),
        "limits.http_max_conns_per_client": (surplus_connections,),
        "a flood of invented targets is limited": (invented_targets_count,),
        "denials reach a client of Consul": (client_of_consul, REAL),
    }
)
