#!/usr/bin/env python3
"""Stored limits refuse the calls of one token or node, at all servers and through clients."""

import re
import time

from harness import acls, wire
from harness.agents import Clock
from harness.comparisons import contains, same
from harness.federation import Federation
from harness.limits import LimitedCluster, ask, passes, refusals, services_are_synced
from harness.network import FAMILY, Loopback
from harness.tap import Tap
from harness.waits import soon, wait_for

REFUSAL = re.compile(
    r"RPC rate limit exceeded: (.*) per second until (\S+Z); seconds to wait: (\d+)$"
)


def refused(*request):
    """Returns the limit, its end and the wait that the refusal of a request names."""
    answer = ask(*request)
    found = REFUSAL.match(answer.body.decode())
    assert answer.status == 429 and found, f"{request[0].name}: {answer.status} {answer.body}"
    same(answer.headers["Retry-After"], found[3])
    return found[1], found[2], int(found[3])


def warnings(agent):
    rows = acls.manage(agent, "GET", "agent/status")["Warnings"]
    return [row["Cause"] for row in rows if row["Kind"] == "limit-refuses"]


def writes_are_refused(scene):
    secret, path = scene.token()
    row = scene.limit(path, "write=0&for=1h")
    for agent in scene.agents:
        name, end, wait = refused(agent, secret, "PUT", "kv/data/a", 2)
        same((name, end), (f"token {row['Name']} is limited to 0 writes", row["Expires"]))
        assert 3000 < wait <= 3602, wait
        same(passes(agent, secret, "GET", "kv/data/a?raw").body, b"1")
        passes(agent, acls.MASTER, "PUT", "kv/other", 1)
    # No agent has sent a call again, and no server has counted one that it forwarded.
    soon(lambda: refusals(scene, "token"), len(scene.agents))

    def is_named():
        refused(scene.client, secret, "PUT", "kv/data/a", 2)
        return f"token {row['Name']}" in warnings(scene.client)

    wait_for("the warning", is_named)
    scene.remove(path)
    passes(scene.client, secret, "PUT", "kv/other", 2)
    for server in scene.servers:
        soon(lambda s=server: warnings(s), [])


def accessor_may_be_cut(scene):
    def limit(accessor, *words):
        return scene.client.cli("limit", "-token=" + acls.MASTER, "-accessor=" + accessor, *words)

    whole, twin = (f"abcdef12-{n}000-4000-8000-000000000000" for n in (1, 2))
    secret = acls.token(scene.client, scene.policy, AccessorID=whole)["SecretID"]
    acls.token(scene.client, AccessorID=twin)
    for vague in whole[:7], whole[:8], secret[:8], secret:
        done = limit(vague, "-write=0")
        same(done.returncode, 1)
        contains(done.stderr, "a unique prefix of it with at least 8 characters")
        assert "rpc error" not in done.stderr, done
    acls.manage(scene.client, "DELETE", "acl/token/" + twin)
    same(limit(whole[:7], "-write=0").returncode, 1)
    contains(limit(whole[:8], "-write=0").stdout, whole)
    contains(refused(scene.client, secret, "PUT", "kv/other", 1)[0], whole)
    acls.manage(scene.client, "DELETE", "acl/token/" + whole)
    same(limit(whole[:8], "-remove").returncode, 0)
    same(acls.manage(scene.client, "GET", "operator/limits"), [])


def rate_is_for_all_servers(scene):
    secret, path = scene.token()
    scene.limit(path, "write=0.001")
    passes(scene.client, secret, "PUT", "kv/other", 1)
    for agent in scene.agents:
        assert 500 < refused(agent, secret, "PUT", "kv/other", 1)[2] <= 1000
    scene.limit(path, "write=5")
    begun = time.monotonic()
    taken = sum(ask(a, secret, "PUT", "kv/other", 1).status == 200 for a in scene.agents * 4)
    assert 5 <= taken <= 5 + 5 * (time.monotonic() - begun), taken
    scene.remove(path)


def caches_do_not_help(scene):
    secret, path = scene.token()
    reads = [(s, "kv/data/?recurse" + mode) for s in scene.servers for mode in ("", "&stale")]
    for server, read in reads * 2:
        passes(server, secret, "GET", read)
    scene.limit(path, "read=0")
    for server, read in reads:
        passes(server, acls.MASTER, "GET", read)  # an answer that tokens share
        contains(refused(server, secret, "GET", read)[0], "0 reads")
    refused(scene.client, secret, "GET", "kv/data/?keys")  # would be a new view
    refused(scene.client, secret, "GET", "changes?prefix=data/")
    for server, read in reads[::2]:
        scene.limit(path, "read=0.001")
        passes(server, secret, "GET", read)
        refused(server, secret, "GET", read)
    scene.remove(path)


def locks_and_limits_pass(scene):
    secret, path = scene.token()
    user = scene.client, secret
    session = passes(*user, "PUT", "session/create", {"TTL": "1h", "Checks": []}).json()["ID"]
    assert passes(*user, "PUT", f"kv/lock?acquire={session}").json()
    scene.limit(path, "read=0&write=0")
    refused(*user, "PUT", "session/create", {})
    refused(*user, "PUT", f"kv/second?acquire={session}")
    refused(*user, "GET", "kv/data/a?consistent")
    passes(*user, "PUT", f"session/renew/{session}")
    same(passes(*user, "GET", "kv/lock?consistent").json()[0]["Session"], session)
    assert passes(*user, "PUT", f"kv/lock?release={session}").json()
    passes(*user, "PUT", f"session/destroy/{session}")
    for read in "status/leader", "acl/token/self", "operator/limits", "operator/top":
        passes(*user, "GET", read)
    passes(*user, "DELETE", "operator/limits/" + path)
    passes(*user, "PUT", "kv/other", 1)


def token_keeps_services(scene):
    secret, path = scene.token()
    scene.limit(path, "read=0&write=0")
    services_are_synced(scene, scene.client, secret)
    own = {"Node": "c1", "Address": scene.client.address, "Service": {"Service": "web"}}
    refused(scene.client, secret, "PUT", "catalog/register", own)
    scene.remove(path)


def node_is_refused(scene):
    for node in scene.client, scene.servers[1]:
        passes(node, acls.MASTER, "GET", "kv/other")
        scene.limit("node/" + node.name, "read=0&write=0")
        name = refused(node, acls.MASTER, "PUT", "kv/other", 1)[0]
        same(name, f"node {node.name} is limited to 0 writes")
        refused(node, "unknown", "PUT", "kv/other", 1)
        refused(node, acls.MASTER, "GET", "kv/other" if node in scene.servers else "kv/new")
        for other in set(scene.agents) - {node}:
            passes(other, acls.MASTER, "PUT", "kv/other", 1)
        services_are_synced(scene, node, acls.MASTER)
        scene.remove("node/" + node.name)
    assert refusals(scene, "node") >= 6


def peer_counts_not_claim(scene):
    scene.limit("node/c1", "write=0")
    request = {"Op": "set", "DirEnt": {"Key": "other"}, "Token": acls.MASTER}
    request["FromAgent"] = scene.client.host + ":1"
    if not FAMILY:  # otherwise the test calls from the server's own address
        request["FirstAgent"] = scene.client.address
    for server in scene.servers:
        answer = wire.call(server, "KVS.Apply", **request)
        assert not isinstance(answer, str), answer
    scene.remove("node/c1")


def limit_lasts_until_its_end(scene):
    secret, path = scene.token()
    row = scene.limit(path, "read=0&for=1h")
    server, *others = scene.servers
    server.kill()
    clock = Clock(server, scene.folder)
    server.start()
    limits = "/v1/" + acls.with_token("operator/limits?stale", acls.MASTER)
    wait_for("the limit in its own state", lambda: server.get_own(limits) == [row])
    for other in others:
        other.kill()
    soon(lambda: server.get("/v1/status/leader"), "")
    refused(server, secret, "GET", "kv/other?stale")
    clock.set(3700)
    passes(server, secret, "GET", "kv/other?stale")
    same(scene.limits(server), [row])


def main():
    with Tap() as tap, Federation(Loopback()) as federation:
        scene = LimitedCluster(federation)
        tap.test("writes get 429 at each agent, and status warns", writes_are_refused, scene)
        tap.test("the start of an accessor names its token", accessor_may_be_cut, scene)
        tap.test("a rate holds for all servers together", rate_is_for_all_servers, scene)
        tap.test("cached answers do not escape a limit", caches_do_not_help, scene)
        tap.test("locks are kept and released, and limits changed", locks_and_limits_pass, scene)
        tap.test("the services of a limited token are synced", token_keeps_services, scene)
        tap.test("a limited node is refused, but keeps its services", node_is_refused, scene)
        tap.test("a node is known by its connection", peer_counts_not_claim, scene)
        tap.test("a limit outlasts kill -9, and ends leaderless", limit_lasts_until_its_end, scene)
        tap.test("no daemon has crashed", federation.check_no_crash)


if __name__ == "__main__":
    main()
