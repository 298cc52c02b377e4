#!/usr/bin/env python3
"""Who may do what: the cases come from the tables of docs/consul/acl.md 5.1 and 5.3.

Each request is sent with no token, the anonymous one, an unknown one, exactly the rights of
its row, and with each of these rights one level too low and for a wrong name. It goes to a
server and to a client. The answers must be what the table says, and what the real Consul
answers. A real client of our server covers the methods of 5.2 on the wire.
"""

import contextlib
import http.client
import json
import os
import re
import subprocess
import sys

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, "lib"))
import acl_requests as requests  # noqa: E402
from acl_requests import MASTER, NOBODY  # noqa: E402
from alike import HAS_REAL, PROGRAMS, Alike  # noqa: E402
from pair import SPAN, UUID  # noqa: E402
from record import hide  # noqa: E402

from harness.agents import Cluster
from harness.network import Loopback
from harness.waits import wait_for
from runner.permits import CasePool  # noqa: E402

ONLY_SERVERS = re.compile("wan=1|keyring")
# Answers that describe the agent or the moment: only their status is compared.
OWN = re.compile(r"agent/(self|metrics|monitor|host|join|reload)|GET operator/|snapshot|GET /|"
                 r"coordinate/datacenters|federation-states$|GET acl/(tokens|policies|list)|connect/ca/")
VARYING = {"CreateIndex", "ModifyIndex", "LTime", "CreateTime", "Hash", "ContentHash",
           "CreatedAt", "UpdatedAt"}
LOWER = {"write": "read", "list": "read", "read": "deny"}
QUESTIONS = {
    "node N read": ["far.node.consul A", "-x 127.9.9.9"],
    "node N read + service S read": [
        "web.service.consul A", "v1.web.service.consul A", "_web._tcp.service.consul SRV",
        "nearest.query.consul A", "-x 127.9.9.8"],
    "node A read + service consul read": ["consul NS"],
    "open": ["7f090909.addr.dc1.consul A"],
}


# --- The table. ---

def rows():
    """Yields the rule, the answer without it, and the request."""
    with open(os.path.join(HERE, "../../docs/consul/acl.md"), encoding="utf-8") as page:
        table = page.read().split("### 5.1")[1].split("### 5.2")[0]
    for rule, without, listed in re.findall(r"^\| (.*) \| (.*) \| (.*) \|$", table, re.M)[2:]:
        for request in listed.split(" · "):
            head, choices, tail = re.fullmatch(r"([^{]*)\{?([^}]*)\}?(.*)", request).groups()
            for choice in choices.split(","):
                yield rule, without, head + choice + tail


def right_of(text, names):
    """Returns resource, name and level of "key K read" or "acl write"."""
    resource, *name, level = text.split()
    if not name:
        return resource, None, level
    if name[-1] == "K/*":
        return "key_prefix", names["K"], level
    return resource, names[name[-1]], level


def rules_of(rights):
    return "\n".join('%s = "%s"' % (resource, level) if name is None else
                     'service "%s" { policy = "read" intentions = "%s" }' % (name, level)
                     if resource == "intentions" else
                     '%s "%s" { policy = "%s" }' % (resource, name, level)
                     for resource, name, level in rights)


def policies(rule, names):
    """Yields a label and the rules of each token to try; those that suffice come last."""
    if not re.search("(read|write|list)$", rule):
        yield "no rules", ""
        return
    ways = [[right_of(text, names) for text in way.split(" + ")] for way in rule.split(" or ")]
    for rights in ways:
        for right in rights:
            resource, name, level = right
            others = [other for other in rights if other != right]
            yield ("%s %s too low" % (resource, name or level),
                   rules_of(others + [(resource, name, LOWER[level])]))
            # A right to a service includes reading its intentions.
            if name is not None and not (resource == "intentions" and others):
                yield ("%s %s misnamed" % (resource, name),
                       rules_of(others + [(resource, name + "x", level)]))
    for rights in ways:
        yield "exactly " + rights[0][0], rules_of(rights)


def is_refusal(answer):
    return answer[0] == 403 or bool(re.search("denied|ACL not found", str(answer[1])))


def is_as_promised(without, answer):
    """Whether a caller without any right got what the column `without` says."""
    status, body = answer
    if without in ("PD", "PD:", "ANF", "403 empty"):
        return status == 403
    if without.isdigit():
        return status == int(without)
    if without in ("row left out", "Nodes []"):
        return status == 200 and not body.get("Results") and not body.get("Nodes")
    return status == 200 and body == json.loads(without)


def faults(rule, without, answers):
    """Yields what contradicts a row in the answers to one request."""
    granted = [answer for label, answer in answers.items() if label.startswith("exactly")]
    for label, answer in answers.items():
        if rule == "open":
            is_right = answer == answers["no token"]
        elif label == "unknown":
            is_right = is_refusal(answer)
        elif rule == "any" or label.startswith("exactly"):
            is_right = not is_refusal(answer)
        elif rule.startswith("service G") and label.startswith(("node", "service web")):
            is_right = answer == (200, [])
        elif label == "no token" or without in ("PD", "PD:"):
            is_right = is_as_promised(without, answer) and answer not in granted
        else:
            is_right = answer not in granted
        if not is_right:
            yield "%s: %s" % (label, answer)


# --- Asking. ---

def plain(value):
    """Without what differs between clusters: ids, indexes, addresses, and orders by id."""
    if isinstance(value, dict):
        is_member = "DelegateCur" in value
        return value["Name"] if is_member else {
            key: plain(item) for key, item in value.items() if key not in VARYING}
    if isinstance(value, list):
        return sorted(map(plain, value), key=str)
    if isinstance(value, str):
        return re.sub(rf"127\.{SPAN}\.\d+|(?<=index)(:? |=)\d+", "*", UUID.sub("<uuid>", value))
    return value


class Asker:
    """Sends the cases to one agent."""

    def __init__(self, agent, public_key):
        self.agent = agent
        self.world = requests.World(self.call, public_key)
        self.world.numbers = iter(range(1000 * ord(agent.name[0]), 10**6))
        self.secrets = {}

    def call(self, method, path, body, token):
        if body is not None and not isinstance(body, str):
            body = json.dumps(body)
        with contextlib.closing(http.client.HTTPConnection(self.agent.address, 8500, 30)) as to:
            to.request(method, path, body, {"X-Consul-Token": token})
            answer = to.getresponse()
            is_endless = answer.status == 200 and path.endswith("monitor")
            return answer.status, "" if is_endless else answer.read().decode(errors="replace")

    def tokens(self, rule, request):
        yield from (("no token", ""), ("anonymous", "anonymous"), ("unknown", NOBODY))
        for label, rules in policies(rule, requests.names(request, self.agent.name)):
            if rules not in self.secrets:
                link = {"Name": self.world.name()}
                self.world.do("PUT", "acl/policy", {**link, "Rules": rules})
                self.secrets[rules] = self.world.do(
                    "PUT", "acl/token", {"Policies": [link]})["SecretID"]
            yield label, self.secrets[rules]

    def answer(self, request, token):
        status, text = self.call(*requests.make(request, self.world, self.agent.name), token)
        if status == 200 and re.match("txn|(PUT|DELETE) (kv|catalog)", request):
            self.world.fill()
        if OWN.search(request) and (status == 200 or not is_refusal((status, text))):
            return status, "(its own)"
        try:
            return status, plain(json.loads(text))
        except ValueError:
            return status, plain(text)

    def prepare(self, request):
        """Wait for what reaches the state late."""
        if request == "GET coordinate/nodes":
            self.world.do("PUT", "coordinate/update", requests.COORDINATE)
            wait_for("the coordinate", lambda: "far" in str(self.world.do(*request.split())))
        elif request == "GET event/list":
            count = 1 if self.agent.name == "c1" else 2
            wait_for("the event", lambda: len(self.world.do(*request.split())) == count)
        elif request == "GET operator/autopilot/health":
            wait_for("health", lambda: self.call("GET", "/v1/" + request[4:], None, MASTER)[0] == 200)

    def http(self, cases):
        for rule, without, request in cases:
            if ONLY_SERVERS.search(request) and self.agent.name == "c1":
                continue
            self.prepare(request)
            yield (self.agent.name, rule, without, request), {
                label: self.answer(request, token) for label, token in self.tokens(rule, request)}

    def dig(self, question, token):
        self.world.do("PUT", "agent/token/default", {"Token": token})
        text = subprocess.check_output(
            ["dig", "-p8600", "@" + self.agent.address, *question.split()], text=True)
        return re.search(r"status: (\w+).*ANSWER: (\d+)", text, re.S).groups()

    def dns(self):
        self.world.query()
        for rule, questions in QUESTIONS.items():
            for question in questions:
                yield (self.agent.name, rule, "DNS", question), {
                    label: self.dig(question, token) for label, token in self.tokens(rule, "")}
        self.world.do("PUT", "agent/token/default", {})


def ask_all(number, kinds, has_list_policy, public_key):
    """Start a server and a client; returns their answers by case and label."""
    network = Loopback(f"127.{SPAN}.{number}")
    cluster = Cluster(kinds[0], network, 1, 1, ["-ui"], kinds[1], settings={
        "primary_datacenter": "dc1", "encrypt": requests.GOSSIP_KEY,
        "performance": {"raft_multiplier": 1}, "connect": {"enabled": True},
        "acl": {"enabled": True, "default_policy": "deny",
                "enable_key_list_policy": has_list_policy,
                "tokens": {"master": MASTER, "agent": MASTER}}})
    cases = [row for row in rows() if row[2].endswith("(L)") == has_list_policy]
    leaving = [row for row in cases if row[2] == "PUT agent/leave"]
    cases = [row for row in cases if row not in leaving]
    server, client = (Asker(agent, public_key) for agent in cluster.agents)
    try:
        cluster.start()
        wait_for("ACLs", lambda: client.agent.get("/v1/acl/token/self?token=" + MASTER))
        wait_for("the new ACL mode", lambda: all(
            member["Tags"]["acls"] == "1" for member in client.world.do("GET", "agent/members")))
        server.world.fill()
        server.world.do("PUT", "acl/auth-method",
                        {**server.world.acl_body("auth-method"), "Name": "fixed"})
        answers = dict(client.http(cases))
        if kinds[0] == kinds[1] and not has_list_policy:
            answers.update(server.http(cases))
            answers.update(server.dns())
        answers.update(client.http(leaving))
        return answers
    finally:
        cluster.end()


def check_table(alike, answers):
    for (agent, rule, without, request), got in answers.items():
        if without == "DNS":
            wrong = ["%s: %s" % (label, answer) for label, answer in got.items() if
                     (answer[1] != "0") != (rule == "open" or label.startswith("exactly"))]
        else:
            wrong = list(faults(rule, without, got))
        alike.holds("%s at %s: %s" % (request, agent, rule), not wrong, *wrong)


def compare(alike, client, sides):
    for case, got in sides[-1].items():
        for label in got:
            alike.same("rights: %s at %s, %s" % (case[3], case[0], label),
                       [side[case][label] for side in sides],
                       "as Consul, at %s, with a client of the kind %s" % (case[0], client))


def main():
    private = subprocess.check_output("openssl ecparam -genkey -name prime256v1".split())
    public_key = subprocess.check_output(["openssl", "pkey", "-pubout"], input=private).decode()
    hide(public_key, "key")
    sides = [(kind, kind) for kind in PROGRAMS] + [("ours", "real")] * HAS_REAL
    runs = [(kinds, has_list_policy) for kinds in sides for has_list_policy in (False, True)]
    answers = {kinds: {} for kinds in sides}
    with CasePool(len(runs)) as pool:
        for run, got in zip(runs, pool.map(
                lambda run: ask_all(runs.index(run), *run, public_key), runs)):
            answers[run[0]].update(got)
    alike = Alike("http")
    check_table(alike, answers["ours", "ours"])
    compare(alike, "ours", [answers[kind, kind] for kind in PROGRAMS])
    alike.only_live("a real client of our server", lambda: compare(
        alike, "real", [answers["real", "real"], answers["ours", "real"]]))
    return alike.done()


if __name__ == "__main__":
    sys.exit(main())
