#!/usr/bin/env python3
"""`proconsul top` and its endpoint, on three servers and a client with ACLs.

The cases run in order. Each makes its own load just before it looks, since the tables forget.
"""

import json
import subprocess
import uuid

from harness import acls, wire
from harness.acls import MASTER, manage, with_token
from harness.comparisons import contains, same
from harness.federation import Federation
from harness.network import Loopback
from harness.programs import OURS
from harness.tap import Tap
from harness.waits import wait_for

SETTINGS = {**acls.settings(), "autopilot": {"cleanup_dead_servers": False}}


def top(agent, secret=MASTER):
    return agent.call("GET", with_token("operator/top", secret))


def row(rows, name, method=None):
    found = [one for one in rows if (one["Name"], one.get("Method")) == (name, method)]
    assert len(found) == 1, (name, method, rows)
    return found[0]


class Story:
    def __init__(self, cluster):
        self.servers = [
            cluster.server("ours", f"s{n}", "dc1", expect=3, **SETTINGS) for n in (1, 2, 3)
        ]
        self.client = cluster.client("ours", "c1", "dc1", **SETTINGS)
        self.stranger = cluster.network.address(99)
        acls.expect("ok", self.client, MASTER, "acl/policies")
        rules = 'key_prefix "" { policy = "write" }\nservice_prefix "" { policy = "read" }'
        self.rights = acls.policy(self.client, "all-keys", rules)
        wait_for("all servers", lambda: self.errors(self.client) == ["", "", ""])

    def errors(self, agent):
        return [server["Error"] for server in top(agent)["Servers"]]

    def token(self, policy=None, **fields):
        """Return the accessor and the secret of a new token, which all servers have."""
        made = acls.token(self.client, policy or self.rights, **fields)
        for server in self.servers:
            acls.expect("ok", server, made["SecretID"], "agent/members")
        return made["AccessorID"], made["SecretID"]

    def roles(self):
        """Return the leader and the two followers."""
        leader = wait_for("a leader", lambda: self.client.call("GET", "status/leader"))
        return sorted(self.servers, key=lambda server: not leader.startswith(server.host + ":"))

    def heavy_token(self):
        accessor, secret = self.token(Description="the\nflood")
        for n, agent in enumerate([*self.servers, self.client] * 2):
            agent.call("PUT", with_token(f"kv/jobs/done/{n}/x", secret), b"x" * 100_000)
        for agent in self.client, self.servers[1]:
            seen = top(agent)
            mine = row(seen["Tokens"], accessor)
            same((mine["Calls"], mine["Refused"], mine["Description"]), (8, 0, "the\nflood"))
            assert 800_000 < mine["Bytes"] < 810_000 and mine["TimeMicros"] > 0, mine
            same(row(seen["Subjects"], "jobs/done/", "KVS.Apply")["Calls"], 8)
            sender = row(seen["Agents"], self.client.address)
            assert sender["Description"] == "c1" and sender["Bytes"] > 200_000, sender
            times = [one["TimeMicros"] for one in seen["Subjects"]]
            same(times, sorted(times, reverse=True))
        lines = self.client.cli("top", "-token=" + MASTER, "-sort=bytes", "-rows=1").stdout
        lines = lines.splitlines()
        contains(lines[0], "on 3 of 3 servers")
        same((len(lines), lines[3].split()[:3]), (21, [accessor, "8", "0"]))
        contains(lines[3], "the?flood")
        contains(lines[9], "jobs/done/")
        contains(lines[11], "CLAIMED ADDRESS")
        same(lines[17].split(), ["keys", "8", "0.76"])
        same(lines[20].split(), ["key", "8", "0.76", "jobs/done/"])

    def stale_reads_are_summed(self):
        accessor, secret = self.token()
        for server in self.servers:
            server.call("GET", with_token("health/service/web?stale", secret))
        seen = top(self.client)
        same(row(seen["Tokens"], accessor)["Calls"], 3)
        web = row(seen["Subjects"], "web", "Health.ServiceNodes")
        same((web["Calls"], web["Kind"]), (3, "service"))

    def forwarded_call(self):
        leader, follower, _ = self.roles()
        own = self.stranger
        for server in leader, follower:
            write = {"Op": "set", "DirEnt": {"Key": "direct", "Value": "x" * 1000}}
            claims = {"FirstAgent": "10.9.9.9", "FromAgent": "10.9.9.9:1234"}
            wire.call(server, "KVS.Apply", source=own, Token=MASTER, **write, **claims)
        seen = top(follower)
        same(row(seen["Agents"], own)["Calls"], 2)
        assert "10.9.9.9" not in json.dumps(seen), seen

    def waiting(self):
        accessor, secret = self.token()
        leader = self.roles()[0]
        index = manage(leader, "GET", "kv/direct")[0]["ModifyIndex"]
        leader.call("GET", with_token(f"kv/direct?consistent&index={index}&wait=2s", secret))
        mine = row(top(leader)["Tokens"], accessor)
        assert mine["TimeMicros"] < 2_000_000, mine

    def secrets(self):
        leader = self.roles()[0]
        stranger = str(uuid.uuid4())
        _, secret = self.token()
        session = manage(leader, "PUT", "session/create", {"Checks": []})["ID"]
        query = manage(leader, "POST", "query", {"Name": "q", "Service": {"Service": "web"}})["ID"]
        manage(leader, "PUT", "session/renew/" + session)
        manage(leader, "GET", f"query/{query}/execute")
        for key in session, f"locks/{session}", f"_rexec/{session}/job", f"a/{secret}/b":
            manage(leader, "PUT", "kv/" + key, b"")
        same(acls.outcome(leader, stranger, "kv/a"), acls.NOT_FOUND)
        seen = top(self.client)
        assert row(seen["Tokens"], "unknown")["Calls"] >= 1, seen
        row(seen["Subjects"], "_rexec/", "KVS.Apply")
        for hidden in stranger, secret, session, query, MASTER:
            assert hidden[:13] not in json.dumps(seen), (hidden, seen)

    def rights_of_reader(self):
        rules = 'operator = "read"\nkey_prefix "open/" { policy = "read" }'
        _, reader = self.token(acls.policy(self.client, "reader", rules))
        _, writer = self.token(Description="private")
        for key in "open/a", "private/a", "private2/a":
            self.client.call("PUT", with_token("kv/" + key, writer), b"")
        self.servers[0].call("GET", with_token("catalog/service/private", writer))
        for agent in self.client, self.servers[0]:
            seen = top(agent, reader)
            assert "private" not in json.dumps(seen) and "c1" not in str(
                [one.get("Description") for one in seen["Agents"]]
            ), seen
            row(seen["Subjects"], "open/", "KVS.Apply")
            hidden = [one["Method"] for one in seen["Subjects"] if one.get("Hidden")]
            same((hidden.count("KVS.Apply"), hidden.count("Catalog.ServiceNodes")), (1, 1))
            same(acls.outcome(agent, writer, "operator/top"), acls.DENIED)
        contains(str(wire.call(self.servers[0], "Status.Load", Token=writer)), acls.DENIED)

    def refused_calls(self):
        accessor, secret = self.token()
        leader = self.roles()[0]
        manage(leader, "PUT", f"operator/limits/token/{accessor}?write=0")
        same(leader.ask("PUT", "/v1/" + with_token("kv/a", secret), b"").status, 429)
        leader.call("GET", with_token("kv/direct", secret))
        mine = row(top(self.client)["Tokens"], accessor)
        same((mine["Calls"], mine["Refused"]), (2, 1))

    def wrong_arguments(self):
        for word, why in (
            ("-sort=size", "time, calls or bytes"),
            ("-format=xml", "pretty or json"),
            ("-rows=0", "at least 1"),
            ("tokens", "Too many arguments"),
            ("-follow", acls.DENIED),
        ):
            done = self.client.cli("top", word)
            same((done.returncode, done.stdout), (1, ""))
            contains(done.stderr, why)
        same(self.client.ask("GET", "/v1/" + with_token("operator/top?dc=dc2", MASTER)).status, 400)

    def own_pings(self):
        """raftd has pinged its catalogd during the cases before; clients ping once in minutes."""
        seen = top(self.client)
        pings = sum(one["Calls"] for one in seen["Subjects"] if one["Method"] == "Status.Ping")
        assert pings < 10, seen["Subjects"]

    def no_leader(self):
        _, reader = self.token(acls.policy(self.client, "operator", 'operator = "read"'))
        leader, other, last = self.roles()
        leader.kill()
        other.kill()
        wait_for("no leader", lambda: last.call("GET", "status/leader") == "")
        for agent in last, self.client:
            done = agent.cli("top", "-token=" + reader)
            same((done.returncode, len(done.stderr.splitlines())), (0, 2))
            contains(done.stdout, "on 1 of 3 servers")
            contains(done.stderr, f"Server {leader.name} is missing from these statistics: ")
        words = [OURS, "top", "-follow", "-format=json", f"-http-addr={last.host}:8500"]
        with subprocess.Popen(
            [*words, "-token=" + reader], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL
        ) as following:
            try:
                for _ in range(2):
                    same(len(json.loads(following.stdout.readline())["Servers"]), 3)
            finally:
                following.kill()


def without_acls(cluster):
    server = cluster.server("ours", "plain", "dc2")
    client = cluster.client("ours", "plain-client", "dc2")
    wait_for("a write", lambda: client.put("/v1/kv/a/b", b"x" * 50_000))
    seen = client.call("GET", "operator/top")
    same(seen["Servers"], [{"Name": server.name, "Error": ""}])
    same([one["Name"] for one in seen["Tokens"]], [""])
    assert row(seen["Agents"], client.address)["Bytes"] > 50_000, seen
    contains(client.cli("top").stdout, "(calls that need no token)")


with Tap() as tap, Federation(Loopback()) as federation:
    story = Story(federation)
    tap.test("a heavy token is named, with its agents and its prefix", story.heavy_token)
    tap.test("the reads of all servers are summed", story.stale_reads_are_summed)
    tap.test("a forwarded call counts once, for the agent that sent it", story.forwarded_call)
    tap.test("the wait of a blocking read is no load", story.waiting)
    tap.test("no secret is shown", story.secrets)
    tap.test("a reader sees only the names that it may read", story.rights_of_reader)
    tap.test("the calls that a limit refuses are shown", story.refused_calls)
    tap.test("wrong arguments are refused", story.wrong_arguments)
    tap.test("a server's pings of itself are no load", story.own_pings)
    tap.test("it answers without a leader, and names the missing servers", story.no_leader)
    tap.test("agents are told apart without ACLs", without_acls, federation)
    tap.test("no daemon has crashed", federation.check_no_crash)
