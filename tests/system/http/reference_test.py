#!/usr/bin/env python3
"""docs/reference/ is current and complete, and what it says about routes is true.

Each route is tried on an agent with ACLs, by its example if it has one. A token with the rights
in the first sentence after "Right:" must succeed, and one that lacks any of them must not.
"""

import glob
import os
import re
import subprocess
import tempfile

from route_tour import FAILURES, PopulatedAgent, page, read, routes, tour

from harness import network
from harness.programs import OURS, ROOT
from harness.tap import Tap

PAGES = os.path.join(os.path.dirname(OURS), "pages")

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
# Parameters that a handler reads in a loop, where this test cannot find their names.
FROM_A_LIST = {"api_operator_readers": {"key", "folder", "service"}}
# Only servers of Consul fill this list, so there is nothing to filter.
EMPTY = "/v1/internal/federation-states/mesh-gateways"


def generate(source, form="markdown"):
    return subprocess.run([PAGES, form], input=source, capture_output=True, encoding="utf-8")


# --- The pages and the source. ---


def alerts_are_current():
    rules = read("conf/prometheus/alerts.yml")
    made = subprocess.check_output([PAGES, "alerts"], input=rules, text=True)
    assert made == rules, "out of date: run `make reference`"


def is_current(name):
    made = generate(read("man", name + ".in"))
    assert made.returncode == 0, made.stderr
    assert made.stdout == page(name), "out of date: run `make reference`"


def openapi_is_current():
    source = read("man/http.in")
    made = generate(source, "openapi")
    assert made.returncode == 0, made.stderr
    assert made.stdout == read("docs/reference/openapi.json"), "out of date: run `make reference`"
    for new, message in ("", "has no @answer"), ("@answer [nod]\n", "lacks: nod"):
        made = generate(source.replace("@answer [node]\n", new), "openapi")
        assert made.returncode == 1 and message in made.stderr, f"{message}: {made.stderr}"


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
        used = parameters_read(code_of, handler) | FROM_A_LIST.get(handler, set())
        omitted = used - names - EVERYWHERE - WITHOUT_EFFECT.get(handler, set())
        if omitted or names - used:
            wrong.append(f"{handler}: not on the page {omitted}, not read {names - used}")
    assert not wrong, "\n".join(wrong)


# --- A running agent. ---


def has_its_rights(stage, route):
    tokens = {
        resource: stage.token({**route.rights, resource: "read" if access == "write" else "deny"})
        for resource, access in route.rights.items()
    }
    enough = stage.token(route.rights)
    target, body = stage.request_of(route)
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
        tap.test("openapi.json is current, and each route needs an answer", openapi_is_current)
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
            for route in tour():
                tap.test(route.title, has_its_rights, stage, route)
        finally:
            stage.agent.kill()


if __name__ == "__main__":
    main()
