#!/usr/bin/env python3
"""What `status` and `why` say of instances that remote callers register, but that stay local."""

import json

from harness import acls, conditions, sharing
from harness.acls import MASTER, manage
from harness.cases import run_cases
from harness.comparisons import contains, same
from harness.settling import settle
from harness.sharing import beating, places, put, register
from harness.waits import soon

KIND = "instance-unshared"
LOCALHOST = {"HTTP": "http://localhost:1/health", "Interval": "1h"}


def remarks(agent, name, token=MASTER):
    """Returns the texts and the advice of the findings `not-shared`."""
    report = json.loads(agent.cli("why", "-token=" + token, "-format=json", name).stdout)
    found = [f for f in report["Findings"] if f["Cause"] == "not-shared"]
    return sorted(f["Text"] + ". " + f["Advice"] for f in found)


def listed(agent, token=MASTER):
    found = sharing.get(agent, "internal/why/sharing", token=token)
    return sorted((row["Node"], row["ServiceID"], row["Reason"]) for row in found["Unshared"])


def reasons(f):
    """every agent tells why an instance is not shared, and only to those who may read it"""
    of_file = {"service": {"name": "file", "token": MASTER}}
    s1, s2 = servers = sharing.start(f, 2, **of_file, **acls.settings())
    client = f.client("ours", "c1", "dc1", **acls.settings())
    settle(s1, s2, client, token=MASTER)
    manage(s2, "PUT", "agent/service/register", {"Name": "own", "Check": LOCALHOST})
    put(s2, "agent/service/register?shared=false", beating("kept", "kept", Check=LOCALHOST))
    register(s2, beating("pay-1", "payroll", Check=LOCALHOST))
    register(s2, beating("web-1", Connect={"SidecarService": {"Check": {"TTL": "1h"}}}))
    register(s2, beating("web-2"))
    wanted = [("s2", "pay-1", "loopback-check"), ("s2", "web-1", "sidecar")]
    for agent in s1, s2, client:
        soon(lambda agent=agent: listed(agent), wanted)
        soon(lambda agent=agent: len(remarks(agent, "payroll")), 1)
        contains(remarks(agent, "payroll")[0], "pay-1 on s2: this instance is registered only")
        contains(remarks(agent, "payroll")[0], "probes the server itself")
    soon(lambda: len(remarks(s1, "web")), 1)
    for name in "own", "kept", "file":
        soon(lambda name=name: (name, "s2") in places(s1, name), True)
        same(remarks(s1, name), [])

    cause = "s2 has service instances .*: 1 with a check that targets localhost, 1 with a sidecar"
    rules = 'operator = "read" agent_prefix "" { policy = "read" }'
    operator = sharing.token_with(servers, "operator", rules)["SecretID"]
    for agent in s1, s2, client:
        conditions.until(agent, KIND, cause, token=operator)
        assert "pay" not in conditions.command(agent, token=operator).stdout
    s2.wait_for_log('service=pay-1 name=payroll reason="it has a check that targets localhost"')
    rules = 'service "web" { policy = "read" }'
    blind = sharing.token_with(servers, "blind", rules)["SecretID"]
    web = sharing.token_with(servers, "web", rules + ' node "s2" { policy = "read" }')["SecretID"]
    same(listed(s1, web), wanted[1:])
    same(listed(s1, blind), [])

    s2.stop()
    s2.start()
    settle(s1, s2, token=MASTER)
    soon(lambda: listed(s1), wanted)
    register(s2, beating("pay-1", "payroll"))
    soon(lambda: places(s1, "payroll"), [("pay-1", sharing.OWN_NODE)])
    put(s2, "agent/service/deregister/web-1-sidecar-proxy")
    soon(lambda: places(s1), [("web-1", sharing.OWN_NODE), ("web-2", sharing.OWN_NODE)])
    conditions.wait_until_cleared(s1, KIND)
    same(remarks(s1, "payroll"), [])


run_cases(reasons)
