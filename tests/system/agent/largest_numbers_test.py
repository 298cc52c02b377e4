#!/usr/bin/env python3
"""No sum overflows if a number or a duration is as large as it can be. UBSan would report it."""

from harness import sharing
from harness.cases import run_cases
from harness.clusters import lone_server
from harness.comparisons import same
from harness.lookups import lookup
from harness.waits import soon

LARGEST, LONGEST = 2**63 - 1, "2562047h47m16.854775807s"


def checks(f):
    """checks run with the largest thresholds and times, at an agent and as shared ones"""
    server = lone_server(f, shared_services=True)
    limits = ["FailuresBeforeCritical", "FailuresBeforeWarning", "SuccessBeforePassing"]
    common = dict.fromkeys([*limits, "OutputMaxSize"], LARGEST)
    common |= {"DeregisterCriticalServiceAfter": LONGEST}
    probe = common | {"TCP": server.host + ":8500", "Timeout": LONGEST}
    kinds = [probe | {"Interval": "1s"}, probe | {"Interval": LONGEST}, common | {"TTL": LONGEST}]
    soon(lambda: sharing.NODE in str(server.get("/v1/catalog/nodes")), True)
    for name in "false", "true":
        service = {"Name": name, "Address": sharing.ELSEWHERE, "Checks": kinds}
        server.call("PUT", "agent/service/register?shared=" + name, service)
        server.call("PUT", f"agent/check/pass/service:{name}:3")

    def passing():
        return {one["CheckID"] for one in server.call("GET", "health/state/passing")}

    wanted = {f"service:{name}:{number}" for name in ("false", "true") for number in (1, 3)}
    soon(lambda: wanted - passing(), set())


def waits(f):
    """a read blocks and is answered if the limits on its wait are the longest"""
    watches = [{"type": "key", "key": "a", "args": ["true"]}]
    server = lone_server(f, max_query_time=LONGEST, default_query_time=LONGEST, watches=watches)
    server.call("PUT", "kv/a", "1")
    index = server.call("GET", "kv/a")[0]["ModifyIndex"]
    for query in f"index={index}&wait=200ms", "index=1", "index=1&wait=" + LONGEST:
        same(server.call("GET", "kv/a?raw&" + query), b"1")
    for path in ["health/service/consul?cached", "catalog/services?cached"] * 2:
        server.call("GET", path)
    server.call("GET", "kv/a?stale&max_stale=" + LONGEST)


def others(f):
    """a session, a query and the answers of DNS take the largest numbers"""
    ttls = {"node_ttl": LONGEST, "max_stale": LONGEST, "service_ttl": {"*": LONGEST}}
    server = lone_server(f, dns_config=ttls | {"use_cache": True, "cache_max_age": LONGEST})
    session = server.call("PUT", "session/create", {"LockDelay": LONGEST})["ID"]
    same(server.call("PUT", f"kv/a?acquire={session}&flags={2**64 - 1}"), True)
    server.call("PUT", "session/destroy/" + session)
    service = {"Service": "consul", "Failover": {"NearestN": LARGEST}}
    server.call("POST", "query", {"Name": "q", "Service": service, "DNS": {"TTL": LONGEST}})
    same(len(server.call("GET", f"query/q/execute?limit={LARGEST}")["Nodes"]), 1)
    for _ in range(2):
        same(lookup(server, "consul")[0], 0)


run_cases(checks, waits, others)
