#!/usr/bin/env python3
"""The quota of the state, in a cluster in which one follower has the least."""

import base64
import json
import signal
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from harness import api
from harness.agents import Cluster
from harness.network import Loopback
from harness.processes import restart_daemon
from harness.programs import OURS
from harness.tap import Tap
from harness.waits import wait_for

MIB = 1 << 20
QUOTA = 2 * MIB
VALUE = b"v" * 50_000
# ASan maps terabytes, and so does not start under a limit.
HAS_MEMORY_LIMIT = "asan" not in OURS
KEY = b"limits.state_max_bytes"
SERVICE = {"Name": "web", "Check": {"CheckID": "beat", "TTL": "1h", "Status": "passing"}}


def ask(agent, method, path, body=None, status=200):
    return api.request(agent, method, path, body, token=None, status=status, timeout=60)


def gauge(agent, name):
    rows = (agent.get("/v1/agent/metrics") or {"Gauges": []})["Gauges"]
    return next((row["Value"] for row in rows if row["Name"].endswith("state." + name)), None)


def kinds(agent):
    status = agent.get("/v1/agent/status") or {}
    return {row["Kind"] for row in status.get("Faults", []) + status.get("Warnings", [])}


def limit_file(agent):
    return Path(agent.data + "-limits.json")


def limit(agent, size):
    limit_file(agent).write_text(json.dumps({"limits": {"state_max_bytes": size}}))
    if agent.running():
        ask(agent, "PUT", "agent/reload")


def settle(cluster, size):
    """Wait until the leader keeps to this quota."""
    wait_for("the quota", lambda: gauge(cluster.wait_for_leader(), "quota_bytes") == size)


def default_follows_memory(cluster):
    for server in cluster.servers:
        wait_for("the gauge", lambda server=server: gauge(server, "quota_bytes"))
        assert gauge(server, "quota_bytes") <= (1024 - 64 - 2 * 16) * MIB // 4


def least_counts(cluster):
    leader = cluster.wait_for_leader()
    cluster.small = next(server for server in cluster.servers if server is not leader)
    limit(cluster.small, QUOTA)
    settle(cluster, QUOTA)
    small = cluster.small
    ask(small, "PUT", "agent/service/register", SERVICE)
    cluster.session = ask(small, "PUT", "session/create", {"TTL": "1h"}).json()["ID"]
    assert ask(small, "PUT", f"kv/lock?acquire={cluster.session}", b"x").json()
    for n in range(35):
        ask(small, "PUT", f"kv/app/{n}", VALUE)
    wait_for("the warning", lambda: "quota-near" in kinds(leader))
    assert "quota-reached" not in kinds(leader)


def writers_stop_at_the_quota(cluster):
    small = cluster.small
    with ThreadPoolExecutor(40) as pool:
        list(pool.map(lambda n: small.put(f"/v1/kv/app/crowd{n}", VALUE, 60), range(80)))
    for n in range(10):
        small.put(f"/v1/kv/app/last{n}", VALUE, 60)
    body = ask(small, "PUT", "kv/app/more", b"1", 507).body
    assert KEY in body and b"allows 2.0 MiB on " + small.name.encode() in body, body
    wait_for("the fault", lambda: "quota-reached" in kinds(small))
    assert QUOTA <= gauge(small, "size_bytes") <= QUOTA + 2 * len(VALUE)


def all_kinds_are_refused(cluster):
    text = base64.b64encode(b"1").decode()
    for method, path, body in (
        ("PUT", "txn", [{"KV": {"Verb": "set", "Key": "new", "Value": text}}]),
        ("PUT", "kv/app/0", VALUE + b"longer" * 10),
        ("PUT", "catalog/register", {"Node": "new", "Address": "127.0.0.9"}),
        ("POST", "query", {"Name": "q", "Service": {"Service": "web"}}),
        ("PUT", "config", {"Kind": "service-defaults", "Name": "web"}),
    ):
        assert KEY in ask(cluster.small, method, path, body, 507).body


def the_rest_goes_on(cluster):
    small = cluster.small

    def checks():
        rows = ask(small, "GET", "health/checks/web").json()
        return {row["CheckID"]: (row["Status"], row["Output"]) for row in rows}

    ask(small, "PUT", "kv/app/0", b"w" * len(VALUE))
    assert ask(small, "GET", "kv/app/0?raw").body == b"w" * len(VALUE)
    ask(small, "PUT", "session/renew/" + cluster.session)
    assert ask(small, "PUT", f"kv/lock?release={cluster.session}", b"x" * 1000).json()
    # The agent's service has outgrown the reserve, which must not hold its check back.
    ask(small, "PUT", "agent/service/register", {**SERVICE, "Tags": ["t" * 450_000]})
    ask(small, "PUT", "agent/check/fail/beat?note=" + "n" * 2000)
    wait_for("the check", lambda: checks()["beat"] == ("critical", "n" * 2000))
    assert not ask(small, "GET", "catalog/service/web").json()[0]["ServiceTags"]
    ask(small, "PUT", "agent/service/maintenance/web?enable=true")
    wait_for("maintenance", lambda: "_service_maintenance:web" in checks())
    cluster.backup = ask(small, "GET", "snapshot").body


def a_larger_state_opens_whole(cluster):
    small = cluster.small
    keys = ask(small, "GET", "kv/?keys").json()
    limit(small, 100_000)
    restart_daemon(small, "catalogd", signal.SIGKILL)
    wait_for("all keys", lambda: small.get_own("/v1/kv/?keys&stale") == keys)
    settle(cluster, 100_000)
    ask(small, "PUT", "agent/check/warn/beat?note=" + "n" * 3000)

    def is_cut():
        rows = ask(small, "GET", "health/state/warning").json()
        return any(KEY.decode() in row["Output"] for row in rows)

    wait_for("the check, with less output", is_cut)


def a_restore_must_fit(cluster):
    small = cluster.small
    body = ask(small, "PUT", "snapshot", cluster.backup, 500).body
    assert KEY in body and b"the snapshot contains more" in body, body
    limit(small, QUOTA)
    settle(cluster, QUOTA)
    ask(small, "PUT", "snapshot", cluster.backup)
    wait_for("the fault", lambda: "quota-reached" in kinds(small))


def a_deletion_frees_it(cluster):
    small = cluster.small
    wait_for("a deletion", lambda: small.ask("DELETE", "/v1/kv/app?recurse").status == 200)
    ask(small, "PUT", "kv/app/more", VALUE)
    wait_for("no condition", lambda: not {"quota-near", "quota-reached"} & kinds(small))
    limit(small, -1)
    wait_for("no quota", lambda: gauge(small, "size_bytes") and not gauge(small, "quota_bytes"))


def callers_choose_no_status(cluster):
    follower = next(s for s in cluster.servers if s is not cluster.wait_for_leader())
    for words in "Permission denied", "ACL not found", "RPC rate limit exceeded":
        ask(follower, "PUT", "session/create", {"TTL": words}, 500)
        ask(follower, "PUT", "agent/check/pass/" + words.replace(" ", "%20"), None, 500)
    ask(follower, "PUT", "catalog/maintenance/s1/Permission%20denied?enable=true", None, 404)


if __name__ == "__main__":
    cluster = Cluster("ours", Loopback())
    for server in cluster.servers:
        limit(server, 0)
        server.flags.append(f"-config-file={limit_file(server)}")
        server.prefix += ["prlimit", f"--data={1024 * MIB}"] * HAS_MEMORY_LIMIT
    with Tap() as tap:
        try:
            cluster.start()
            cluster.settle()
            tap.test("a caller's words choose no status", callers_choose_no_status, cluster)
            if HAS_MEMORY_LIMIT:
                tap.test("the default follows the memory", default_follows_memory, cluster)
            tap.test("a follower's quota counts, and warns first", least_counts, cluster)
            tap.test("40 writers stop at the quota", writers_stop_at_the_quota, cluster)
            tap.test("data of all kinds is refused", all_kinds_are_refused, cluster)
            tap.test("reads, locks and checks go on", the_rest_goes_on, cluster)
            tap.test("a state above the quota opens whole", a_larger_state_opens_whole, cluster)
            tap.test("a restore must fit", a_restore_must_fit, cluster)
            tap.test("a deletion frees the quota", a_deletion_frees_it, cluster)
            if tap.bad:
                tap.note("\n".join(cluster.tails(30)))
        finally:
            cluster.end()
