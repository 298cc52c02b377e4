#!/usr/bin/env python3
"""docs/reference/ is current and complete, and what it says about routes is true.

Each route is tried on an agent with ACLs, by its example if it has one. A token with the rights
in the first sentence after "Right:" must succeed, and one that lacks any of them must not.
"""

import glob
import http.client
import json
import os
import re
import shlex
import string
import subprocess
import tempfile

from harness import network
from harness.agents import Agent
from harness.programs import OURS, ROOT
from harness.tap import Tap
from harness.waits import wait_for

PAGES = os.path.join(os.path.dirname(OURS), "pages")
MASTER = "the-master-token"
FIRST_KEY = "Zmlyc3QgZXhhbXBsZSBrZQ=="

# Handlers read these on most routes, also where they have no effect.
EVERYWHERE = set("dc index wait stale consistent max_stale leader cached filter ns pretty".split())
# Parameters that a handler reads in code that it shares with others, without any effect.
WITHOUT_EFFECT = {
    "api_acl_list": {"expanded"},
    "api_acl_named": {"expanded", "servicename"},
    "api_acl_object": {"servicename"},
    "api_acl_self": {"servicename"},
    "api_catalog_services": {"near"},
}
# Routes that cannot succeed here, with what they say instead once the token has passed.
FAILURES = {
    "GET /debug/pprof/PROFILE": "not a Go program",
    "DELETE /v1/operator/raft/peer": "not found in the Raft configuration",
    "POST /v1/operator/raft/transfer-leader": "",
    "PUT /v1/operator/enroll/tokens": "enrollment is off",
    "DELETE /v1/operator/enroll/tokens/ID": "No such join token",
    "PUT /v1/operator/enroll/machines/NAME": "Secret must have",
    "DELETE /v1/operator/enroll/machines/NAME": "No such enrolled machine",
    "GET /v1/operator/enroll/trust": "enrollment is off",
    "PUT /v1/operator/enroll/trust": "enrollment is off",
    "PUT /v1/acl/bootstrap": "bootstrap no longer allowed",
    "POST /v1/acl/login": "Failed to decode",
    "POST /v1/acl/logout": "Permission denied",
    "GET /v1/internal/federation-state/DATACENTER": "",
}
# Only servers of Consul fill this list, so there is nothing to filter.
EMPTY = "/v1/internal/federation-states/mesh-gateways"
# These end the membership on which other routes depend.
LAST = ("/v1/agent/force-leave/NODE", "/v1/agent/leave")
STREAMS = ("/v1/changes", "/v1/agent/monitor")


def read(*path):
    with open(os.path.join(ROOT, *path), encoding="utf-8") as file:
        return file.read()


def page(name):
    return read("docs/reference", name + ".md")


def generate(source):
    return subprocess.run([PAGES, "markdown"], input=source, capture_output=True, encoding="utf-8")


class Route:
    """A section of http.md."""

    def __init__(self, title, text):
        self.title = title
        self.verb, self.path = title.split()
        self.own = set(re.findall(r"(?m)^\| `([a-z][\w-]*)(?:=\S*)?` \|", text))
        shared = re.search(r"(?m)^(?:Also|Parameters): (.*)", text)
        self.shared = set(re.findall(r"`([\w-]+)`", shared[1])) if shared else set()
        right = re.search(r"(?m)^Right: (.*?)\.( |$)", text)
        assert right, f"{title} names no right"
        self.rights = dict(re.findall(r"`(\w+):(\w+)`", right[1]))
        assert self.rights or right[1].startswith("None"), f"{title}: {right[1]}"
        self.target, self.body = re.sub(r"(?<=/)([A-Z_]+)", r"$\1", self.path), None
        if example := re.search(r"(?m)^    curl .*", text):
            words = shlex.split(example[0])
            self.target = next(w for w in words if w.startswith("localhost:8500/"))[14:]
            self.body = words[-1] if "-d" in words else None


def routes():
    parts = re.split(r"(?m)^#+ (.*)\n", page("http"))
    return [
        Route(title, text)
        for title, text in zip(parts[1::2], parts[2::2], strict=True)
        if re.match(r"[A-Z]+ /", title)
    ]


# --- The pages and the source. ---


def alerts_are_current():
    rules = read("conf/prometheus/alerts.yml")
    made = subprocess.check_output([PAGES, "alerts"], input=rules, text=True)
    assert made == rules, "out of date: run `make reference`"


def is_current(name):
    made = generate(read("man", name + ".in"))
    assert made.returncode == 0, made.stderr
    assert made.stdout == page(name), "out of date: run `make reference`"


def anchors_are_unique():
    for name in "commands", "conditions", "configuration", "http":
        headings = re.findall(r"(?m)^#+ (.*)", page(name))
        anchors = [re.sub(r"[^\w -]", "", heading.lower()) for heading in headings]
        twice = {anchor for anchor in anchors if anchors.count(anchor) > 1}
        assert not twice, f"{name}.md: {twice}"


def has_every_key():
    text = page("configuration")
    rows = subprocess.check_output([PAGES, "list"], text=True).splitlines()
    assert len(rows) > 400
    for key in (row.split()[0].replace("s[].", ".") for row in rows):
        assert f"### {key}\n" in text or f"| `{key}` |" in text, key


def has_every_command():
    """Walks the usage of the program, which a user sees."""
    text, groups, count = page("commands"), [[]], 0
    for group in groups:
        usage = subprocess.run([OURS, *group, "-h"], capture_output=True, text=True)
        for word in re.findall(r"(?m)^    ([a-z][\w-]*)  +[A-Z]", usage.stdout + usage.stderr):
            if f"### {' '.join([*group, word])}\n" in text:
                count += 1
            else:
                assert f"### {' '.join([*group, word])} " in text, f"{group} {word}"
                groups.append([*group, word])
    assert count > 100


def mistakes_are_refused():
    source = read("man/http.in")
    for old, new, message in (
        ("@route DELETE /v1/kv/KEY\n", "", "lacks a method of: /v1/kv/"),
        ("@route PUT /v1/txn\n", "@route PUT /v1/tx\n", "no such route"),
        ("@route PUT /v1/txn\n", "@route GET /v1/txn\n", "lacks this method"),
        ("Lists all sessions.\n", "", "has no text"),
        ("@field LockDelay ", "@field Delay ", "no such field"),
    ):
        made = generate(source.replace(old, new))
        assert made.returncode == 1 and message in made.stderr, f"{message}: {made.stderr}"


def functions():
    """Returns the code of handlers and their helpers: by file and name, and for "" all public."""
    found = {"": {}}
    for path in [
        *glob.glob("httpd/api/*.c", root_dir=ROOT),
        "httpd/request.c",
        "httpd/core/query.c",
    ]:
        found[path] = {}
        for head, name, code in re.findall(r"(?m)^(.*)\n([a-z]\w+)(\((?:.*\n)+?)\}", read(path)):
            found[path if head.startswith("static") else ""][name] = path, code
    return found


def parameters_read(code_of, handler):
    """Finds the names that are looked up in a query by a handler or by what it calls."""
    names, reached = set(), [code_of[""][handler]]
    for path, code in reached:
        for name, literal in re.findall(r'(\w+)\((?:\s*(?:r|q|&r->query),\s*"([\w-]+)")?', code):
            called = code_of[path].get(name) or code_of[""].get(name)
            if (
                called
                and literal
                and re.search(r"query_\w+\(&r->query, name|param_find|_has", called[1])
            ):
                names.add(literal)
            if called and called not in reached:
                reached.append(called)
    return names


def parameters_are_those_read():
    rows = dict(re.findall(r'X\("(/[^"]*)",\s*\w+,\s*(\w+)', read("httpd/route_rows.h")))
    code_of, named, wrong = functions(), {}, []
    for route in routes():
        pattern = max((p for p in rows if route.path.startswith(p)), key=len)
        named.setdefault(rows[pattern], set()).update(route.own, route.shared)
    for handler, names in named.items():
        used = parameters_read(code_of, handler)
        omitted = used - names - EVERYWHERE - WITHOUT_EFFECT.get(handler, set())
        if omitted or names - used:
            wrong.append(f"{handler}: not on the page {omitted}, not read {names - used}")
    assert not wrong, "\n".join(wrong)


# --- A running agent. ---


class PopulatedAgent:
    """An agent with one of each thing that the routes name."""

    def __init__(self, folder):
        settings = {
            "acl": {"enabled": True, "default_policy": "deny", "tokens": {"master": MASTER}},
            "encrypt": FIRST_KEY,
            "log_level": "warn",
        }
        settings["acl"]["tokens"]["agent"] = MASTER
        address = network.Loopback().address(1)
        self.agent = Agent("ours", "n1", address, folder, ["-dev", "-hcl", json.dumps(settings)])
        self.tokens = {}
        example = next(route for route in routes() if route.title == "PUT /v1/acl/auth-method")
        self.method = {**json.loads(example.body), "Name": "ci"}
        self.names = {
            "KEY": "app/color", "NODE": "n1", "SERVICE": "web", "SERVICE_ID": "web",
            "CHECK_ID": "service:web", "GATEWAY": "gate", "QUERY": "nearest", "ADDRESS": address,
            "PROFILE": "heap", "POLICY": "read-app", "ROLE": "readers", "METHOD": "ci",
            "SECRET": "an-old-secret", "DATACENTER": "dc1", "ID": "0123456789ab", "NAME": "web1",
        }  # fmt: skip

    def ask(self, verb, target, body=None, token=MASTER):
        """Returns the status, the body, and whether ACLs have filtered it."""
        connection = http.client.HTTPConnection(self.agent.address, 8500, timeout=60)
        try:
            connection.request(verb, target, body, {"X-Consul-Token": token})
            answer = connection.getresponse()
            if answer.status == 200 and target.startswith(STREAMS):
                text = answer.readline() if "initial" in target else b""
            else:
                text = answer.read()
            return answer.status, text, "X-Consul-Results-Filtered-By-ACLs" in answer.headers
        finally:
            connection.close()

    def call(self, verb, path, body=None):
        status, text, _ = self.ask(verb, "/v1/" + path, body and json.dumps(body))
        assert status == 200, f"{verb} {path}: {status} {text}"
        return json.loads(text or "null")

    def renew(self, name, verb, path, body, old="{path}/{id}", field="ID"):
        """Create an object in place of its predecessor, and remember its ID."""
        if name in self.names:
            self.ask("DELETE", "/v1/" + old.format(path=path, id=self.names[name]))
        self.names[name] = self.call(verb, path, body)[field]

    def fill_services(self):
        check, sidecar = {"TTL": "1h", "Status": "passing"}, {"SidecarService": {}}
        web = {"Name": "web", "Tags": ["v1"], "Port": 8080, "Check": check, "Connect": sidecar}
        self.call("PUT", "agent/service/register?replace-existing-checks", web)
        self.call("PUT", "agent/service/register", {"Name": "gate", "Kind": "ingress-gateway"})
        self.call(
            "PUT", "config", {"Kind": "service-defaults", "Name": "api", "Mode": "transparent"}
        )
        listener = {"Port": 80, "Services": [{"Name": "web"}]}
        self.call(
            "PUT", "config", {"Kind": "ingress-gateway", "Name": "gate", "Listeners": [listener]}
        )
        far = {"Node": "far", "Address": "10.0.0.8", "Service": {"Service": "old"}}
        self.call("PUT", "catalog/register", far)
        self.call("PUT", "catalog/maintenance/far/old?enable=true")
        self.call("PUT", "catalog/maintenance/n1/web?enable=false")
        self.call("PUT", "agent/service/maintenance/web?enable=false")
        self.call("PUT", "agent/check/pass/service:web")
        wait_for("web", lambda: self.call("GET", "health/service/web?passing"))

    def fill_data(self):
        self.call("PUT", "kv/app/color", "red")
        self.names["INDEX"] = self.call("GET", "kv/app/color")[0]["ModifyIndex"]
        self.renew("SESSION_ID", "PUT", "session/create", {"Name": "a"})
        self.renew("QUERY_ID", "POST", "query", {"Name": "nearest", "Service": {"Service": "web"}})
        intention = {"SourceName": "web", "DestinationName": "db", "Action": "allow"}
        self.renew("INTENTION_ID", "POST", "connect/intentions", intention)

    def fill_acl(self):
        self.renew("POLICY_ID", "PUT", "acl/policy", {"Name": "read-app"})
        self.renew("ROLE_ID", "PUT", "acl/role", {"Name": "readers"})
        self.renew("ACCESSOR_ID", "PUT", "acl/token", {"Description": "a"}, field="AccessorID")
        self.renew("METHOD", "PUT", "acl/auth-method", self.method, field="Name")
        rule = {"AuthMethod": "ci", "BindType": "service", "BindName": "web"}
        self.renew("RULE_ID", "PUT", "acl/binding-rule", rule)
        legacy = {"ID": self.names["SECRET"], "Rules": 'key "" { policy = "read" }'}
        self.call("PUT", "acl/create", legacy)
        old = json.loads(self.ask("GET", "/v1/acl/token/self", token=legacy["ID"])[1])
        self.names["LEGACY_ACCESSOR_ID"] = old["AccessorID"]

    def mend(self, path):
        """Put back what a write to this path may have changed."""
        if path.startswith("/v1/acl/"):
            self.fill_acl()
        elif re.match("/v1/(agent/(service|check)|catalog|config)", path):
            self.fill_services()
        elif re.match("/v1/(kv|session|query|connect/intentions)", path):
            self.fill_data()

    def start(self):
        self.agent.start()
        wait_for("a leader", lambda: self.agent.get("/v1/status/leader"))
        wait_for("the CA", lambda: (self.agent.get("/v1/connect/ca/roots") or {}).get("Roots"))
        wait_for("the node", lambda: b"serfHealth" in self.ask("GET", "/v1/health/node/n1")[1])
        self.fill_services()
        self.fill_data()
        self.fill_acl()
        self.call("PUT", "event/fire/deploy")
        coordinate = {"Vec": [0] * 8, "Error": 1, "Height": 1}
        self.call("PUT", "coordinate/update", {"Node": "n1", "Coord": coordinate})
        for path in "coordinate/nodes", "event/list":
            wait_for(path, lambda path=path: self.call("GET", path))

    def token(self, rights):
        """Returns the secret of a token with these rights on all names."""
        rules = {}
        for resource, access in rights.items():
            if resource in ("acl", "keyring", "mesh", "operator"):
                rules[resource] = access
            elif resource != "intention":
                rules[resource + "_prefix"] = {"": {"policy": access}}
        if "intention" in rights:
            service = rules.setdefault("service_prefix", {"": {"policy": "deny"}})
            service[""]["intentions"] = rights["intention"]
        text = json.dumps(rules)
        if text not in self.tokens:
            policy = self.call("PUT", "acl/policy", {"Name": f"p{len(self.tokens)}", "Rules": text})
            made = self.call("PUT", "acl/token", {"Policies": [{"ID": policy["ID"]}]})
            self.tokens[text] = made["SecretID"]
        return self.tokens[text]


def has_its_rights(stage, route):
    target, body = string.Template(route.target).substitute(stage.names), route.body
    tokens = {
        resource: stage.token({**route.rights, resource: "read" if access == "write" else "deny"})
        for resource, access in route.rights.items()
    }
    enough = stage.token(route.rights)
    if route.title == "PUT /v1/snapshot":
        body = stage.ask("GET", target)[1]
    elif route.title == "PUT /v1/acl/auth-method/METHOD":
        body = json.dumps(stage.method)
    lesser = {name: stage.ask(route.verb, target, body, token) for name, token in tokens.items()}
    status, text, is_filtered = stage.ask(route.verb, target, body, enough)
    if route.title in FAILURES:
        assert status != 200 and FAILURES[route.title].encode() in text, f"{status} {text}"
    else:
        assert status == 200 and text.strip() != b"false", f"{status} {text}"
    assert not is_filtered, "the rights are not enough"
    for resource, (other_status, other_text, is_filtered) in lesser.items():
        is_refused = other_status == 403 or (other_status != 200 and b"denied" in other_text)
        is_less = route.verb == "GET" and (is_filtered or len(other_text) < len(text) / 2)
        is_less |= route.path == EMPTY
        assert is_refused or is_less, f"works with less of {resource}: {other_status} {other_text}"
    if route.verb == "GET" and route.title not in FAILURES and "/monitor" not in target:
        joint = "&" if "?" in target else "?"
        has_filter = stage.ask("GET", target + joint + "filter=((")[0] != 200
        assert has_filter == ("filter" in route.shared), f"takes a filter: {has_filter}"
    if route.verb != "GET":
        stage.mend(route.path)


def main():
    network.private()
    with Tap() as tap, tempfile.TemporaryDirectory(prefix="proconsul-reference-") as folder:
        for name in "commands", "configuration", "http", "mesh-fields":
            tap.test(f"{name}.md is current", is_current, name)
        tap.test("alerts.yml is current", alerts_are_current)
        tap.test("no two headings have one anchor", anchors_are_unique)
        tap.test("every key is there", has_every_key)
        tap.test("every command is there", has_every_command)
        tap.test("a route without a text, or a text without a route, fails", mistakes_are_refused)
        tap.test("the parameters are those that the handlers read", parameters_are_those_read)
        os.chmod(folder, 0o755)
        stage = PopulatedAgent(folder)
        try:
            stage.start()
            for route in sorted(
                routes(), key=lambda route: route.path if route.path in LAST else ""
            ):
                tap.test(route.title, has_its_rights, stage, route)
        finally:
            stage.agent.kill()


if __name__ == "__main__":
    main()
