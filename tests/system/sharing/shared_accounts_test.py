#!/usr/bin/env python3
"""Behind a load balancer, operators can see who changes what, and can slow a flood."""

import contextlib
import http.client
import json
import select
import time

from harness import acls, conditions, sharing
from harness.acls import MASTER
from harness.cases import run_cases
from harness.comparisons import contains, same
from harness.sharing import OWN_NODE, ask, beating, get, places, put, register
from harness.waits import soon, wait_for

ONE, OTHER = "192.0.2.6", "2001:db8::7"
REGISTER = "agent/service/register"
# Five registrations of an instance pass at once, and five more use up the longest delay.
FLOOD = 16
DELAY_MAX = 5


def by_role(servers):
    """Returns the leader and a follower."""
    address = get(servers[0], "status/leader")
    leader, follower, _ = sorted(servers, key=lambda server: address != server.host + ":8300")
    return leader, follower


def audited(servers, accessor):
    """Returns the lines of all audit logs about a token, the oldest first."""
    lines = [line for server in servers for line in server.logged().splitlines()]
    rows = [json.loads(line) for line in lines if '"agent.audit"' in line and line.endswith("}")]
    return sorted((r for r in rows if r["accessor"] == accessor), key=lambda r: r["@timestamp"])


def the_audit_log_names_the_caller(servers, token):
    sender = {"token": token["SecretID"], "caller": ONE + ", 192.0.2.99"}
    leader, follower = by_role(servers)
    register(follower, beating("a1", "a", Address=ONE), **sender)
    put(follower, "agent/check/pass/service:a1", **sender)
    put(leader, "agent/service/deregister/a1", **sender)
    same(ask(follower, "PUT", REGISTER, beating("b1", "b"), **sender).status, 403)
    same(ask(follower, "GET", "kv/secret", **sender).status, 403)
    same(ask(follower, "GET", "kv/forged", token=token["SecretID"], caller='"x').status, 403)

    def seen():
        members = "@message", "method", "operation", "name", "claimed_from"
        return [tuple(map(row.get, members)) for row in audited(servers, token["AccessorID"])]

    wanted = [
        ("allowed", "Shared.Apply", "register", "a", ONE),
        ("allowed", "Shared.Update", None, "a", ONE),
        ("allowed", "Shared.Apply", "deregister", "a", ONE),
        ("denied", "Shared.Apply", "register", "b", ONE),
        ("denied", "KVS.Get", None, "secret", ONE),
        ("denied", "KVS.Get", None, "forged", None),
    ]
    soon(lambda: list(dict.fromkeys(seen())), wanted)
    rows = audited(servers, token["AccessorID"])
    same(rows[0]["from"], rows[-1]["from"])
    contains("".join(server.logged() for server in servers), f'name="b" claimed_from={ONE}')


class Flood(contextlib.ExitStack):
    """Registrations of one instance, which are all sent before any answer is read."""

    def __init__(self, server, name, service, token):
        super().__init__()
        self.links = []
        for number in range(FLOOD):
            link = http.client.HTTPConnection(server.address, 8500, timeout=60)
            self.links.append(self.enter_context(contextlib.closing(link)))
            body = json.dumps(beating(name, service, Port=number + 1))
            headers = {"X-Consul-Token": token, "X-Forwarded-For": sharing.ELSEWHERE}
            link.request("PUT", "/v1/" + REGISTER, body, headers)

    def is_waiting(self):
        """Returns whether some registration has no answer yet."""
        return len(select.select([link.sock for link in self.links], [], [], 0)[0]) < FLOOD

    def finish(self):
        same([link.getresponse().status for link in self.links], [200] * FLOOD)


def a_limit_delays_only_the_flood(server, limited, other):
    """Returns false if the machine was too slow to show that the other calls did not wait."""
    begun = time.monotonic()
    with Flood(server, "flood", "a", limited) as flood:
        register(server, beating("b1", "b"), token=other)
        register(server, beating(f"deployed-{begun}", "a"), token=limited)
        put(server, f"agent/check/pass/service:deployed-{begun}", token=limited)
        put(server, f"agent/service/deregister/deployed-{begun}", token=limited)
        was_waiting = flood.is_waiting()
        flood.finish()
    assert time.monotonic() - begun > DELAY_MAX - 1
    return was_waiting


def a_deregistration_takes_effect_last(server, limited):
    """Returns false if the machine was too slow, or delivered the calls in another order."""
    begun = time.monotonic()
    with Flood(server, "flood", "a", limited) as flood:
        ask(server, "PUT", "agent/check/pass/service:flood", token=limited)
        was_waiting = flood.is_waiting()
        put(server, "agent/service/deregister/flood", token=limited)
        flood.finish()
    return was_waiting and time.monotonic() - begun < DELAY_MAX - 1 and not places(server, "a")


def with_acls(f):
    """the audit log names the caller, and a limit delays the registrations of one token"""
    servers = sharing.start(f, **acls.settings(audit_log=True))
    a, b = (sharing.token_with(servers, n, f'service "{n}" {{ policy = "write" }}') for n in "ab")
    the_audit_log_names_the_caller(servers, a)

    _, follower = by_role(servers)
    limited, other = a["SecretID"], b["SecretID"]
    put(follower, f"operator/limits/token/{a['AccessorID']}?write=0&for=1h")
    wait_for("other calls", lambda: a_limit_delays_only_the_flood(follower, limited, other))
    same(places(follower, "a"), [("flood", OWN_NODE)])
    # At the second time, only delayed registrations have the instance.
    for _ in range(2):
        wait_for("the removal", lambda: a_deregistration_takes_effect_last(follower, limited))
    same(get(follower, "operator/top")["Total"]["Refused"], 0)


def the_history_has_the_claim(server):
    server.call("PUT", "kv/key", "direct")
    for caller in ONE, OTHER, "unknown":
        put(server, "kv/key", caller, caller=caller)
    versions = get(server, "kv/key?history")["Versions"]
    same([version.get("ClaimedAddress") for version in versions], [None, OTHER, ONE, None])
    (address,) = {version["Address"] for version in versions}
    contains(server.cli("kv", "history", "key").stdout, f"{address} (claims {ONE})")


def a_withdrawal_has_the_claim(server):
    register(server, beating("w1"))
    put(server, f"catalog/maintenance/{OWN_NODE}/w1?enable=true", caller=ONE)
    (mark,) = get(server, "catalog/maintenance")
    same(mark["ClaimedAddress"], ONE)
    for text in mark["Output"], server.cli("maint").stdout:
        contains(text, f"from {mark['Address']} (claims {ONE}) through")


def top_names_callers_and_services(server):
    """Returns false if a call was more than a minute ago."""
    register(server, beating("o1", "orders", Address=ONE), caller=ONE)
    put(server, "agent/check/pass/service:o1", caller=ONE)
    put(server, "agent/service/deregister/o1", caller=ONE)
    put(server, "kv/counted", "x", caller=OTHER)
    report, text = get(server, "operator/top"), server.cli("top", "-rows=99").stdout
    rows = [row for row in report["Subjects"] if row["Name"] == "orders"]
    subjects = {(row["Method"], row.get("Operation")) for row in rows}
    calls = {row.get("ClaimedAddress"): row["Calls"] for row in report["Callers"]}
    wanted = {("Shared.Apply", "register"), ("Shared.Apply", "deregister"), ("Shared.Update", None)}
    lines = [" ".join(line.split()[:2] + line.split()[-1:]) for line in text.splitlines()]
    return (
        subjects == wanted
        and calls.get(ONE, 0) >= 3
        and "Shared.Apply deregister orders" in lines
        and any(line.endswith(OTHER) for line in lines)
    )


def top_charges_definitions(server):
    check = {"HTTP": "http://192.0.2.1:1/", "Interval": "1h", "Header": {"X": ["x" * 200_000]}}
    register(server, beating("h1", "hoard", Check=check))
    first = get(server, "operator/top")["Stored"]["Holders"][0]
    assert first["Name"] == "hoard" and 200_000 < first["Bytes"] < 210_000, first


def status_names_the_limit(server):
    with Flood(server, "flood", "a", MASTER):
        return "node s1" in str(conditions.found(server, "limit-refuses"))


def without_acls(f):
    """the history, withdrawals and top name the caller, and a node's limit delays a flood"""
    (server,) = sharing.start(f, 1)
    wait_for("the rows of top", lambda: top_names_callers_and_services(server))
    the_history_has_the_claim(server)
    a_withdrawal_has_the_claim(server)
    top_charges_definitions(server)

    put(server, "operator/limits/node/s1?write=0&for=1h")
    wait_for("other calls", lambda: a_limit_delays_only_the_flood(server, MASTER, MASTER))
    wait_for("the warning", lambda: status_names_the_limit(server))


if __name__ == "__main__":
    run_cases(with_acls, without_acls)
