#!/usr/bin/env python3
"""deregister_critical_service_after waits while a floor holds. It takes some minutes."""

from harness import acls
from harness.acls import manage, outcome
from harness.cases import run_cases
from harness.clusters import secured
from harness.comparisons import same
from harness.waits import soon, wait_for

REMOVAL = {"TTL": "1h", "Status": "passing", "DeregisterCriticalServiceAfter": "1m"}


def held(f):
    """a failing instance stays while its floor holds, and goes afterwards"""
    stage, client = secured(f)
    # This token may read no node, and so sees no instance.
    secret = stage.token("all", 'service_prefix "" { policy = "write" }')[1]["SecretID"]
    sidecar = {"SidecarService": {"Check": {**REMOVAL, "CheckID": "proxy"}}}
    for body in (
        *({"Name": name, "Check": {**REMOVAL, "CheckID": name}} for name in ("plain", "web")),
        {"Name": "web", "ID": "web2", "Check": {**REMOVAL, "CheckID": "web2"}},
        {"Name": "mesh", "Port": 1, "Connect": sidecar},
    ):
        acls.expect("ok", client, secret, "agent/service/register", "PUT", body)
    for name in "web", "mesh":
        manage(client, "PUT", f"catalog/floors/{name}?percent=50")
    for check in "web", "web2", "proxy", "plain":
        same(outcome(client, secret, "agent/check/fail/" + check, "PUT"), "ok")

    def registered():
        return sorted(manage(client, "GET", "agent/services"))

    def holds():
        return client.logged().count("its failing instances stay registered")

    wait_for("the first removal", lambda: "plain" not in registered(), 180, 1)
    soon(holds, 3)
    same(registered(), ["mesh", "mesh-sidecar-proxy", "web", "web2"])
    same(len(manage(client, "GET", "health/service/web?passing")), 2)
    manage(client, "PUT", "agent/check/pass/web")
    manage(client, "DELETE", "catalog/floors/mesh")
    wait_for("the other removals", lambda: registered() == ["mesh", "web"], 120, 1)


def gone(f):
    """under a floor, a closed port removes an instance only if it is the instance's own"""
    agent = f.server("ours", "s1", "dc1")
    agent.settle()
    manage(agent, "PUT", "catalog/floors/web?percent=100")
    manage(agent, "PUT", "agent/service/register", {"Name": "web"})
    closed = f"{agent.host}:1"
    probes = {"GRPC": closed, "H2PING": closed, "HTTP": f"http://{closed}", "TCP": closed}
    for kind, target in probes.items():
        check = {**REMOVAL, "TTL": "0s", kind: target, "Interval": "1s"}
        for name, port in (kind, 2), ("dead-" + kind, 1):
            body = {"Name": "web", "ID": name, "Port": port, "Check": check}
            manage(agent, "PUT", "agent/service/register", body)
    wait_for("the verdicts", lambda: agent.logged().count("critical for too long") >= 8, 180, 1)
    soon(lambda: sorted(manage(agent, "GET", "agent/services")), [*probes, "web"])


if __name__ == "__main__":
    run_cases(gone, held)
