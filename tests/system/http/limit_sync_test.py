#!/usr/bin/env python3
"""A stored limit slows an agent's registrations and TTL updates, and the catalog stays true."""

import time

from harness import acls
from harness.cases import run_named_cases
from harness.waits import soon

FLOOD = 200
NEW_ROWS_BURST = 500
RULES = 'service_prefix "" { policy = "write" }'


class SyncingAgents:
    """A server and a client, at which the token `secret` registers services."""

    def __init__(self, f, kind):
        self.server = f.server("ours", f"s{f.first}", "dc1", **acls.settings())
        self.client = f.client("ours", f"c{f.first}", "dc1", **acls.settings())
        acls.expect("ok", self.client, acls.MASTER, "acl/policies")
        token = acls.token(self.server, acls.policy(self.server, "app", RULES))
        self.secret = token["SecretID"]
        self.register("web", 0)
        soon(lambda: self.stored("web"), ("0", ["passing"]))
        name = token["AccessorID"] if kind == "token" else self.client.name
        acls.manage(self.server, "PUT", f"operator/limits/{kind}/{name}?write=0")

    def put(self, path, body=None, secret=None):
        self.client.call("PUT", acls.with_token("agent/" + path, secret or self.secret), body)

    def register(self, name, number, secret=None):
        check = {"TTL": "1h", "Status": "passing"}
        body = {"Name": name, "Meta": {"n": str(number)}, "Check": check}
        self.put("service/register", body, secret)

    def stored(self, name):
        """Returns the number in the catalog's instance and the states of its checks, or None."""
        for row in acls.manage(self.server, "GET", "health/service/" + name):
            states = [check["Status"] for check in row["Checks"] if check["ServiceID"]]
            return row["Service"]["Meta"]["n"], states
        return None

    def entries(self):
        return int(acls.manage(self.server, "GET", "agent/self")["Stats"]["raft"]["last_log_index"])

    def flood(self, step):
        before, begun = self.entries(), time.monotonic()
        for number in range(1, FLOOD + 1):
            step(number)
        # A recovery a second from each of two allowances, a failure after each, the burst, and
        # the leader's own entries.
        written, allowed = self.entries() - before, 20 + 4 * (time.monotonic() - begun)
        assert written <= allowed, (written, allowed)


def floods_are_merged(f, kind):
    scene = SyncingAgents(f, kind)
    scene.flood(lambda n: scene.register("web", n))
    soon(lambda: scene.stored("web"), (str(FLOOD), ["passing"]))
    scene.flood(lambda n: scene.put(f"check/{'fail' if n % 2 else 'pass'}/service:web"))
    soon(lambda: scene.stored("web"), (str(FLOOD), ["passing"]))
    scene.flood(lambda n: scene.put(f"service/maintenance/web?enable={n % 2}"))
    soon(lambda: scene.stored("web"), (str(FLOOD), ["passing"]))


def ordinary_changes_do_not_wait(f):
    scene = SyncingAgents(f, "token")
    for name in (f"app{n}" for n in range(20)):
        scene.register(name, 1)
        scene.put(f"check/fail/service:{name}")
        scene.put(f"check/pass/service:{name}")
        scene.register(name, 2)
        soon(lambda n=name: scene.stored(n), ("2", ["passing"]))
        assert "limit-refuses" not in scene.server.logged(), name


def urgent_changes_overtake(f):
    scene = SyncingAgents(f, "token")

    def backlog():
        stored = acls.manage(scene.server, "GET", "catalog/services")
        return sum(f"a{n}" not in stored for n in range(1, FLOOD + 1))

    # The allowance of new rows fills again while it is used up, so go on until one waits.
    for number in range(2 * NEW_ROWS_BURST):
        scene.put("service/register", {"Name": f"b{number}", "Meta": {"n": "0"}})
        if number >= NEW_ROWS_BURST and not scene.stored(f"b{number}"):
            break
    scene.flood(lambda n: scene.register(f"a{n}", n))
    for state, action in ("critical", "fail"), ("passing", "pass"):
        scene.put(f"check/{action}/service:web")
        soon(lambda: scene.stored("web"), ("0", [state]), 20)
    for action, states in ("maintenance/web?enable=1", 2), ("maintenance/web?enable=0", 1):
        scene.put("service/" + action)
        soon(lambda: len(scene.stored("web")[1]), states, 20)
    scene.register("web", 1)
    scene.put("check/fail/service:web")
    soon(lambda: scene.stored("web"), ("1", ["critical"]), 20)
    scene.put("service/deregister/web")
    soon(lambda: scene.stored("web"), None, 20)
    for number in range(20):
        scene.register("other", number, acls.MASTER)
        soon(lambda: scene.stored("other"), (str(number), ["passing"]), 20)
    assert backlog() > FLOOD / 10, backlog()
    stored = acls.manage(scene.server, "GET", "catalog/services")
    name = next(f"a{n}" for n in range(FLOOD, 0, -1) if f"a{n}" not in stored)
    why = scene.client.cli("why", "-token=" + acls.MASTER, name)
    assert "is limited" in why.stdout or scene.stored(name), why
    path = acls.manage(scene.server, "GET", "operator/limits")[0]["Name"]
    acls.manage(scene.server, "DELETE", "operator/limits/token/" + path)
    soon(backlog, 0, 20)


run_named_cases(
    {
        "the floods of a token are merged": (floods_are_merged, "token"),
        "the floods of a node are merged": (floods_are_merged, "node"),
        "a deployment and its recoveries do not wait": (ordinary_changes_do_not_wait,),
        "results, removals and other tokens overtake a backlog": (urgent_changes_overtake,),
    }
)
