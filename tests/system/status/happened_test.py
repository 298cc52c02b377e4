#!/usr/bin/env python3
"""What has happened to a service: `why`, `check-flaps`, `changes -since` and /v1/health/metrics."""

import json
import random
import re
from collections import Counter
from pathlib import Path

from harness import acls, sharing
from harness.acls import MASTER, manage
from harness.cases import run_cases
from harness.clusters import MEASURED, lone_server
from harness.comparisons import contains, same
from harness.waits import soon

READ_ALL_NODES = 'node_prefix "" { policy = "read" } '


def secured(f):
    server = f.server("ours", "s1", "dc1", **acls.settings({"dns": MASTER}), **MEASURED)
    acls.expect("ok", server, MASTER, "kv/ready", "PUT")
    return server


def printed(server, command, *words, token=MASTER):
    return server.cli(*command.split(), "-token=" + token, *words).stdout


def why(server, name="web"):
    return json.loads(printed(server, "why", "-format=json", name))


def causes(server):
    return [finding["Cause"] for finding in why(server)["Findings"]]


def flapping(server, token=MASTER):
    status = server.call("GET", acls.with_token("agent/status", token))
    return [one["Cause"] for one in status["Warnings"] if one["Kind"] == "check-flaps"]


def gauge(server):
    text = manage(server, "GET", "agent/metrics?format=prometheus").decode()
    return re.findall(r'(?m)^consul_proconsul_condition{kind="check-flaps"} (\d+)$', text)


def report(server, status, output=""):
    """Update the check of web, and wait for the catalog, since the agent may merge two updates."""
    manage(server, "PUT", "agent/check/update/service:web", {"Status": status, "Output": output})
    soon(lambda: manage(server, "GET", "health/checks/web")[0]["Status"], status)


def story(f):
    """why tells an instance's whole story, and status warns while its check flaps"""
    server = secured(f)
    rules = READ_ALL_NODES + 'service "web" { policy = "write" }'
    owner = acls.token(server, acls.policy(server, "web", rules))
    rules = READ_ALL_NODES + 'agent_prefix "" { policy = "read" } operator = "read"'
    stranger = acls.token_with_rules(server, "other", rules)["SecretID"]
    manage(server, "PUT", "agent/service/register", {"Name": "web", "Check": {"TTL": "1h"}})
    soon(lambda: causes(server), ["check-pending"])
    assert "critical" not in printed(server, "why", "web")

    report(server, "passing")
    for n in range(4):
        same((flapping(server), causes(server)), ([], []))
        report(server, "critical", f"pool {n} is empty\x1b[2J")
        report(server, "passing")
    told = 'check "service:web" of the service web on s1 has failed 4 times in the last 10 minutes'
    same((flapping(server), flapping(server, stranger)), ([told], []))
    contains(printed(server, "status"), "check_damping")
    soon(lambda: gauge(server), ["1"])
    same(causes(server), ["check-flaps"])
    screen = printed(server, "why", "web")
    contains(screen, 'check "service:web" became critical\n      | pool 3 is empty [2J\n')
    contains(screen, "\nIn the last hour:\n  web on s1 (the last 8 of 10 events)\n")

    for enable in "true", "false", "true":
        mark = f"catalog/maintenance/s1/web?enable={enable}&reason=leaks"
        server.call("PUT", acls.with_token(mark, owner["SecretID"]))
        same(flapping(server), [])
        assert "check-flaps" not in causes(server)
    manage(server, "PUT", "agent/service/deregister/web")
    soon(lambda: causes(server), ["deregistered"])
    timeline = why(server)["Timeline"]
    checks = ["check-recovered", *["check-failed", "check-recovered"] * 4]
    marks = ["out-of-traffic", "in-traffic", "out-of-traffic"]
    same([one["Event"] for one in timeline], ["registered", *checks, *marks, "deregistered"])
    same(timeline[-2]["Output"], "leaks")
    contains(timeline[-2]["Writer"], f"by the token {owner['AccessorID']} from ")


def shared(f):
    """why names the program that has deregistered a shared instance"""
    server = sharing.start(f, 1)[0]
    sharing.register(server, sharing.beating("web"))
    soon(lambda: len(sharing.places(server)), 1)
    sharing.put(server, "agent/service/deregister/web")
    soon(lambda: causes(server), ["deregistered"])
    contains(why(server)["Findings"][0]["Text"], f"(claims {sharing.ELSEWHERE})")

    sharing.register(server, sharing.beating("web"))
    soon(lambda: len(sharing.places(server)), 1)
    ((_, node),) = sharing.places(server)
    server.call("PUT", f"catalog/maintenance/{node}/web?enable=true")
    sharing.put(server, "agent/service/deregister/web")
    soon(lambda: len(sharing.places(server)), 0)
    sharing.register(server, sharing.beating("web"))
    soon(lambda: len(sharing.places(server)), 1)
    same([one["Event"] for one in why(server)["Timeline"]].count("out-of-traffic"), 1)


def outputs(f):
    """why tells the last output of a failure, also of a version that never passed"""
    server = lone_server(f, check_update_interval="0s")

    def fail(output):
        report(server, "critical", output)
        soon(lambda: manage(server, "GET", "health/checks/web")[0]["Output"], output)

    def told():
        return [one["Output"] for one in why(server)["Timeline"] if one["Output"]]

    for _ in range(2):
        server.call("PUT", "agent/service/register", {"Name": "web", "Check": {"TTL": "1h"}})
        fail("no port")
        server.call("PUT", "agent/service/deregister/web")
        soon(lambda: sharing.places(server), [])
    same(told(), ["no port"] * 2)
    contains(printed(server, "why", "web"), "was critical until then\n      | no port\n")

    server.call("PUT", "agent/service/register", {"Name": "web", "Check": {"TTL": "1h"}})
    report(server, "passing")
    fail("refused")
    fail("500")
    same(why(server)["Findings"][0]["Output"], "500")
    report(server, "passing")
    same(told()[2:], ["refused", "500"])


def past(f):
    """changes -since prints only its period, and says if the servers keep less"""
    server = lone_server(f)

    def changes(*words):
        done = server.cli("changes", "-follow=false", *words)
        same(done.returncode, 0)
        return [json.loads(line) for line in done.stdout.splitlines()], done.stderr

    for key in "p/a", "p/b":
        server.call("PUT", "kv/" + key, "1")
    lines, warning = changes("-since=1h", "-prefix=p/")
    same([line.get("Key", line["Kind"]) for line in lines], ["p/a", "p/b", "ready"])
    same(warning, "")
    assert lines[0]["Address"], lines
    same([line["Kind"] for line in changes("-since=1ns")[0]], ["ready"])
    same(changes(f"-index={lines[0]['Index']}", "-prefix=p/")[0][0]["Key"], "p/b")
    done = server.cli("changes", "-since=1h", "-prefix=p/", "-follow=false", "echo $CONSUL_KEY")
    same(done.stdout, "p/a\np/b\n")
    for words in ("-since=0s",), ("-since=1h", "-initial"), ("-follow=false",):
        same(server.cli("changes", *words).returncode, 1)

    backup = Path(f.folder, "backup")
    for verb in "save", "restore":
        same(server.cli("snapshot", verb, str(backup)).returncode, 0)
    server.call("PUT", "kv/p/c", "1")
    contains(changes("-since=1h", "-prefix=p/")[1], "The servers keep no changes from before 20")
    server.call("PUT", "agent/service/register", {"Name": "web"})
    soon(lambda: "The change log has nothing from before 20" in printed(server, "why", "web"), True)


def commands(f):
    """an import names the index that undoes it, and commands that only look are no readers"""
    server = lone_server(f)
    folder = Path(f.folder, "settings")
    folder.mkdir()
    server.call("PUT", "kv/db/old", "1")
    server.call("PUT", "agent/service/register", {"Name": "web"})
    for n in range(70):  # two transactions
        (folder / f"k{n}").write_text("x")
    said = printed(server, "kv import", f"-dir={folder}", "-prefix=db", "-delete")
    undo = re.search(r"To undo this import, run: proconsul (kv rollback db/ \d+)\n$", said)[1]
    same(server.cli(*undo.split()).returncode, 0)

    def readers(name):
        return len(server.call("GET", "operator/readers?" + name)["Readers"])

    for command in "why", "catalog instances":
        soon(lambda command=command: "web" in printed(server, command, "web"), True)
    printed(server, "changes", "-since=1h", "-follow=false")
    same((readers("service=web"), readers("key=db/k1")), (0, 0))
    printed(server, "kv get", "db/k1")
    same(readers("key=db/k1"), 1)
    same(server.call("GET", "kv/db/?keys"), ["db/old"])
    done = server.cli("readers", "-key=db/old", "-wait=1s")
    contains(done.stdout + done.stderr, "No watcher was found")
    for topic, title in ("flapping", "Damp flapping"), ("prometheus", "Monitor"), ("token", "ACL"):
        contains(server.cli("help", topic).stdout, title)


def state_of(row):
    if any(check["CheckID"].startswith("_") for check in row["Checks"]):
        return "maintenance"
    statuses = {check["Status"] for check in row["Checks"]}
    return next(s for s in ("critical", "warning", "passing") if s in statuses | {"passing"})


def counts(f):
    """/v1/health/metrics agrees with /v1/health/service, for each token"""
    server, dice = secured(f), random.Random(138)
    names = ["web", "Web", "Zoo", "db", "closed"]
    statuses = ["passing"] * 4 + ["warning", "critical"]
    for n in range(60):
        node, own = f"n{n % 9}", f"i{n}"
        checks = [{"Name": f"{own}-{k}", "ServiceID": own} for k in range(n % 3)]
        checks += [{"Name": "disk"}] * (n % 9 < 3)
        body = {"Node": node, "Address": "127.0.9.1"}
        body["Service"] = {"ID": own, "Service": dice.choice(names)}
        body["Checks"] = [{**check, "Status": dice.choice(statuses)} for check in checks]
        manage(server, "PUT", "catalog/register", body)
        if n % 7 == 0:
            manage(server, "PUT", f"catalog/maintenance/{node}/{own}?enable=true")
    rules = READ_ALL_NODES + 'service_prefix "" { policy = "read" } '
    closed = rules + 'service "closed" { policy = "deny" } '
    policies = {"some": closed, "few": closed + 'node "n1" { policy = "deny" }'}
    tokens = [MASTER, *(acls.token_with_rules(server, *p)["SecretID"] for p in policies.items())]

    def get(path, token=MASTER):
        return server.call("GET", acls.with_token(path, token))

    def measured(token):
        rows = r'(?m)^consul_proconsul_service_instances{service="(.*)",state="(\w+)"} (\d+)$'
        found = re.findall(rows, get("health/metrics", token).decode())
        return {(name, state): int(count) for name, state, count in found}

    soon(lambda: measured(MASTER).get(("consul", "passing")), 1)
    for token in tokens:
        folded = {name.lower() for name in names} | {"consul"}
        rows = [row for name in folded for row in get("health/service/" + name, token)]
        wanted = Counter((row["Service"]["Service"], state_of(row)) for row in rows)
        same(len({state for _, state in wanted}), 4)
        same(measured(token), {(name, "passing"): 0 for name, _ in wanted} | wanted)
    same(measured(""), {})

    for name in 'a"b\\', "a\nb":
        check = {"Name": "odd", "ServiceID": "odd", "Status": "critical"}
        body = {"Node": "x", "Address": "127.0.9.1", "Service": {"ID": "odd", "Service": name}}
        manage(server, "PUT", "catalog/register", {**body, "Check": check})
        odd = {key: count for key, count in measured(MASTER).items() if key[0][0] == "a"}
        escaped = {('a\\"b\\\\', "passing"): 0, ('a\\"b\\\\', "critical"): 1}
        same(odd, {} if "\n" in name else escaped)


run_cases(story, shared, outputs, past, commands, counts)
