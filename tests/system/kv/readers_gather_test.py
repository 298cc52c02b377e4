#!/usr/bin/env python3
"""GET /v1/operator/readers, on three servers and two clients with ACLs.

The cases run in order. An agent may miss one question on a busy machine, so they ask until the
answer is as expected.
"""

import contextlib
import http.client
from concurrent.futures import ThreadPoolExecutor

from harness import acls, wire
from harness.acls import MASTER, manage, with_token
from harness.background import Loop
from harness.comparisons import contains, same
from harness.federation import Federation
from harness.network import Loopback
from harness.settling import settle
from harness.tap import Tap
from harness.waits import soon, wait_for

SETTINGS = {**acls.settings(), "autopilot": {"cleanup_dead_servers": False}}
TEAM = """
key_prefix "team/" { policy = "write" }
key_prefix "team/secret/" { policy = "deny" }
key_prefix "shown/" { policy = "read" }
service "mine" { policy = "write" }
service "web" { policy = "read" }
node "c1" { policy = "write" }
"""


def readers(agent, query, secret=MASTER):
    return agent.call("GET", with_token("operator/readers?" + query, secret))


def verdicts(agent, query):
    rows = readers(agent, query)["Readers"]
    return sorted((one["Program"], one["Agent"], one["Verdict"]) for one in rows)


def gaps(agent):
    """Returns the agents for each reason, but for those whose table is merely new."""
    found = readers(agent, "key=any")["Coverage"]["Gaps"]
    return {one["Reason"]: one["Agents"] for one in found if one["Reason"] != "started"}


@contextlib.contextmanager
def request(agent, program, path, **headers):
    """Yields a connection on which the request has been sent."""
    with contextlib.closing(http.client.HTTPConnection(agent.address, 8500, 60)) as link:
        link.request(
            "GET", "/v1/" + with_token(path, MASTER), None, {"User-Agent": program, **headers}
        )
        yield link


def read(agent, program, path, **headers):
    """Returns the index of the answer."""

    def attempt():
        with request(agent, program, path, **headers) as link:
            return link.getresponse().headers["X-Consul-Index"]

    return wait_for("an answer for " + path, attempt)


def write(agent, path, body=None, method="PUT"):
    wait_for("a write of " + path, lambda: manage(agent, method, path, body))


class Story:
    def __init__(self, f):
        self.f = f
        self.servers = [f.server("ours", f"s{n}", "dc1", expect=3, **SETTINGS) for n in (1, 2, 3)]
        self.client = f.client("ours", "c1", "dc1", **SETTINGS)
        self.viewless = f.client("ours", "c2", "dc1", views={"enabled": False}, **SETTINGS)
        self.agents = [*self.servers, self.client, self.viewless]
        settle(*self.agents, token=MASTER)
        self.team = acls.token_with_rules(self.client, "team", TEAM)["SecretID"]
        for agent in self.agents:
            acls.expect("ok", agent, self.team, "agent/members")

    def all_agents(self):
        write(self.client, "kv/app/color", b"red")
        for agent in self.agents:
            read(agent, "once", "kv/app/color")
        for asked in self.client, self.servers[1]:
            expected = sorted(("once", agent.name, "newest") for agent in self.agents)
            soon(lambda a=asked: verdicts(a, "key=app/color"), expected)
        target = readers(self.client, "key=app/color")["Target"]
        write(self.client, "kv/app/color", b"blue")
        soon(lambda: readers(self.client, "folder=app/")["Others"]["Behind"], 5)
        soon(lambda: readers(self.client, f"folder=app/&target={target}")["Others"]["Newest"], 5)
        coverage = readers(self.client, "folder=")["Coverage"]
        same((coverage["Servers"], coverage["Clients"]), (3, 2))
        assert "DNS" in coverage["Never"], coverage

    def deletion(self):
        write(self.client, "kv/gone/deep/a", b"1")
        read(self.client, "early", "kv/gone/deep/?recurse")
        write(self.client, "kv/gone/?recurse", method="DELETE")
        read(self.client, "late", "kv/gone/deep/?recurse")
        write(self.client, "kv/gone/other", b"1")
        expected = [("early", "c1", "unknown"), ("late", "c1", "newest")]
        soon(lambda: verdicts(self.client, "folder=gone/deep/"), expected)

    def filtered_watcher(self):
        def register(node, tag):
            service = {"Service": "web", "Tags": [tag]}
            body = {"Node": node, "Address": "192.0.2.1", "Service": service}
            write(self.client, "catalog/register", body)

        register("n1", "blue")
        path = "health/service/web?tag=blue&stale"
        wait_for("the instance", lambda: manage(self.client, "GET", path))
        index = read(self.client, "blue", path)

        def watch():
            nonlocal index
            index = read(self.client, "blue", f"{path}&index={index}&wait=5s")

        with Loop("the watcher", watch):
            soon(lambda: readers(self.client, "service=web")["Watchers"]["Total"], 1)
            register("n2", "green")
            soon(lambda: readers(self.client, "service=WEB")["Watchers"]["Newest"], 1)

    def heartbeat(self):
        """The test posts the question itself, so that there is no gossip event."""
        question = {"ID": 9, "Kind": "service", "Name": "web", "Token": MASTER}

        def reports():
            return repr([wire.call(one, "Status.Readers", **question) for one in self.servers])

        wait_for("the report of the client with a view", lambda: "blue" in reports())

    def wanderer(self):
        claim = {"X-Forwarded-For": "192.0.2.9"}
        for n, server in enumerate(self.servers):
            write(server, "kv/round", b"%d" % n)
            index = read(server, "pod", "kv/round", **claim)
        with request(self.servers[2], "pod", f"kv/round?index={index}&wait=10m", **claim):
            soon(lambda: set(verdicts(self.client, "key=round")), {("pod", "s3", "newest")})

    def other_teams(self):
        def stranger():
            self.client.ask("GET", "/v1/kv/?recurse&index=1")
            self.client.ask("GET", "/v1/" + with_token("kv/?recurse&index=1", self.team))
            seen = readers(self.client, "key=app/color")
            return seen["Watchers"]["Total"], seen["Others"]["Unknown"]

        soon(stranger, (0, 2))

    def rights(self):
        for query in "key=shown/a", "folder=team/", "key=team/secret/a", "service=web", "folder=":
            acls.expect(acls.DENIED, self.client, self.team, "operator/readers?" + query)
        for query in "folder=team/open/", "service=mine":
            acls.expect("ok", self.client, self.team, "operator/readers?" + query)
        for agent in self.client, self.servers[0]:
            read(agent, "member", "kv/team/a")

        def agents_named():
            rows = readers(self.client, "key=team/a", self.team)["Readers"]
            return [one["Agent"] for one in rows]

        soon(agents_named, ["", "c1"])

    def bad_requests(self):
        for query in "", "key=", "key=a&service=b", "key=a&target=x", "key=" + "k" * 513:
            path = "/v1/" + with_token("operator/readers?" + query, MASTER)
            same(self.client.ask("GET", path).status, 400)

    def guards(self):
        server = self.servers[0]

        def report(node, secret):
            return wire.call(server, "Status.ReadersReport", Node=node, Token=secret)

        contains(report("c2", self.team), "Permission denied")
        contains(report("s2", MASTER), "only client agents")
        assert "Questions" in report("c1", self.team)

        def poll(name, secret):
            return wire.call(server, "Status.Readers", ID=7, Kind="key", Name=name, Token=secret)

        def poll_of_another():
            poll("shown/a", MASTER)
            return poll("team/a", self.team)

        contains(poll("shown/a", self.team), "Permission denied")
        soon(poll_of_another, "another request of the `readers` command already has this ID")

    def silent_agent(self):
        def statuses(pool):
            path = "/v1/" + with_token("operator/readers?key=team/a", self.team)
            asking = pool.map(lambda _: self.client.ask("GET", path, timeout=60), range(5))
            return sorted(answer.status for answer in asking)

        manage(self.viewless, "PUT", "agent/token/agent", {"Token": self.team})
        with ThreadPoolExecutor(6) as pool:
            own = pool.submit(soon, lambda: gaps(self.client), {"silent": ["c2"]})
            soon(lambda: statuses(pool), [200, 200, 200, 200, 429])
            own.result()
        manage(self.viewless, "PUT", "agent/token/agent", {"Token": MASTER})

    def table_off(self):
        off = self.f.client("ours", "c3", "dc1", http_config={"track_readers": False}, **SETTINGS)
        soon(lambda: gaps(self.client), {"off": ["c3"]})
        off.kill()
        soon(lambda: gaps(self.client), {"failed": ["c3"]})


with Tap() as tap, Federation(Loopback()) as federation:
    story = Story(federation)
    tap.test("all agents report, also idle ones, whichever is asked", story.all_agents)
    tap.test("a reader that has missed a deletion is not the newest", story.deletion)
    tap.test("a watcher whose filter hides a change has the newest", story.filtered_watcher)
    tap.test("a heartbeat brings the question to a client", story.heartbeat)
    tap.test("a caller that wanders between servers counts once", story.wanderer)
    tap.test("it needs write on the whole name, and node:read for agents", story.rights)
    tap.test("a token that cannot read a key is not its watcher", story.other_teams)
    tap.test("a request needs exactly one name", story.bad_requests)
    tap.test("reports and polls of other agents need their rights", story.guards)
    tap.test("a refused agent is silent, and one token has four questions", story.silent_agent)
    tap.test("agents without a table and failed ones are named", story.table_off)
    tap.test("no daemon has crashed", federation.check_no_crash)
