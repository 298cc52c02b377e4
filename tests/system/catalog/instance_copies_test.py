#!/usr/bin/env python3
"""What `status`, `why` and `maint` say of copies of an instance, and of checks that nobody runs.

Nothing connects to the addresses of the instances, since no agent has a check for them.
"""

import http.server
import json
import threading
from pathlib import Path

from harness import acls
from harness.acls import MASTER, manage
from harness.cases import run_cases
from harness.comparisons import contains, same, warnings_of
from harness.settling import settle
from harness.waits import soon, wait_for

ORDERS = {"Name": "orders", "ID": "o 1", "Address": "192.0.2.7", "Port": 80}
CAUSES = "check-not-run", "copy-in-traffic", "instance-copies"
OF_FILE = {"name": "db", "address": "192.0.2.8", "port": 5432}


def cli(agent, command, *words):
    done = agent.cli(command, "-token=" + MASTER, *words)
    assert done.returncode == 0, done.stdout + done.stderr
    return done


def remarks(agent, name):
    report = json.loads(agent.cli("why", "-token=" + MASTER, "-format=json", name).stdout)
    found = [f for f in report["Findings"] if f["Cause"] in CAUSES and not f["KeepsOut"]]
    return {f["Cause"]: f["Text"] + ". " + f["Advice"] for f in found}


def warnings(agent):
    found = manage(agent, "GET", "agent/status")["Warnings"]
    return [w for w in found if w["Kind"] == "instance-copies"]


def status_if_well(agent):
    done = agent.cli("status", "-token=" + MASTER)
    return done.returncode == 0 and done.stdout


def count(agent, name):
    return len(manage(agent, "GET", f"health/service/{name}?passing"))


def write(agent, path):
    return agent.ask("PUT", "/v1/agent/" + acls.with_token(path, MASTER), b"").status


def copies_are_named(s1, s2):
    harmless = {"bare": {}, "local": {"Address": "127.0.0.1"}}
    for port, server in enumerate((s1, s2), 1):
        for name, fields in {**harmless, "ports": {"Address": "192.0.2.7", "Port": port}}.items():
            manage(server, "PUT", "agent/service/register", {"Name": name, **fields})
    for name in "db", "bare", "local", "ports":
        soon(lambda name=name: count(s1, name), 2)
    soon(lambda: remarks(s1, "db"), {})
    for server in s1, s2:
        manage(server, "PUT", "agent/service/register", ORDERS)
    soon(lambda: sorted(w["Subject"] for w in warnings(s1)), ["s1", "s2"])
    for warning in warnings(s1):
        contains(warning["Cause"], "1 of this server's service instances")
        assert "orders" not in json.dumps(warning)
    s1.wait_for_log("service=orders address=192.0.2.7 port=80 server=s2")
    contains(wait_for("no fault", lambda: status_if_well(s1)), "Set shared_services = true")
    soon(lambda: "shared_services = true" in remarks(s1, "orders").get("instance-copies", ""), True)
    for name in "consul", "bare", "local", "ports":
        same(remarks(s1, name), {})


def maint_names_copies(s1):
    told = 'of the instance "o 1" still get traffic, because they are also registered as '
    told += 'the instance "o 1" on node "s2"\n'

    def enable(words):
        said = warnings_of(cli(s1, "maint", "-enable", *words))
        return told in said, said.count("\n")

    for words in ["-service=o 1"], [], ["-node=s1"], ["-node=s1", "-service=o 1"]:
        soon(lambda: count(s1, "orders") + count(s1, "db"), 4)
        lines = 1 if "-service=o 1" in words else 2  # and db
        soon(lambda words=words: enable(words), (True, lines))
        soon(lambda: "o 1 on s2" in remarks(s1, "orders").get("copy-in-traffic", ""), True)
        if len(words) == 2:
            same(cli(s1, "maint", "-enable", "-node=s2", "-service=o 1").stderr, "")
            cli(s1, "maint", "-disable", "-node=s2", "-service=o 1")
        same(warnings_of(cli(s1, "maint", "-disable", *words)), "")


def maint_is_balanced(s1, s2):
    class Balancer(http.server.BaseHTTPRequestHandler):
        def relay(self, server):
            answer = server.ask(self.command, acls.with_token(self.path, MASTER))
            self.send_response_only(answer.status)
            self.send_header("Content-Length", str(len(answer.body)))
            self.send_header("Connection", "close")
            self.end_headers()
            self.wfile.write(answer.body)

        def do_PUT(self):
            self.relay(s1)

        def do_GET(self):
            self.relay(s2)

    with http.server.HTTPServer(("127.0.0.1", 0), Balancer) as balancer:
        threading.Thread(target=balancer.serve_forever, daemon=True).start()
        words = f"-http-addr=127.0.0.1:{balancer.server_port}", "-enable", "-service=o 1"
        soon(lambda: 'on node "s2"' in cli(s1, "maint", *words).stderr, True)
        balancer.shutdown()
    cli(s1, "maint", "-disable", "-service=o 1")
    soon(lambda: count(s1, "orders"), 2)


def writes_name_their_node(s1):
    for node in "s2", "", "shared-services":
        for path in "maintenance", "service/maintenance/o%201", "service/deregister/o%201":
            same(write(s1, f"{path}?enable=true&if-node={node}"), 409)
    same(count(s1, "orders"), 2)
    for query in "if-node=s1", "if-node=S1", "node=s2":
        same(write(s1, "maintenance?enable=false&" + query), 200)
    manage(s1, "GET", "agent/services?if-node=s2")
    manage(s1, "PUT", "kv/a?if-node=s2", "1")


def sharing_ends_copies(s1, s2, s3):
    for server in s1, s2, s3:
        Path(server.file).write_text(json.dumps({**server.settings, "shared_services": True}))
        cli(server, "reload")
    soon(lambda: count(s1, "orders"), 1)
    soon(lambda: warnings(s1), [])
    same(remarks(s1, "db"), {})
    same(write(s1, "maintenance?enable=true&if-node=shared-services"), 409)
    path = "service/maintenance/o%201?enable=true&if-node=shared-services"
    soon(lambda: (write(s2, path), count(s1, "orders")), (200, 0))
    soon(lambda: "on any server" in s1.cli("why", "-token=" + MASTER, "orders").stdout, True)


def copies(f):
    """copies at several servers are named, and a write for another node is refused"""
    settings = {**acls.settings({"dns": MASTER}), "services": [{**OF_FILE, "token": MASTER}]}
    s1, s2 = (f.server("ours", name, "dc1", expect=3, **settings) for name in ("s1", "s2"))
    s3 = f.server("ours", "s3", "dc1", expect=3, **acls.settings())
    settle(s1, s2, s3, token=MASTER)
    copies_are_named(s1, s2)
    maint_names_copies(s1)
    maint_is_balanced(s1, s2)
    writes_name_their_node(s1)
    sharing_ends_copies(s1, s2, s3)


def not_run(f):
    """`why` says that nobody runs a check of the catalog"""
    server = f.server("ours", "s1", "dc1")
    server.settle()
    probe = {"TCP": "127.0.0.1:1", "Interval": "10s"}
    for name, fields, wanted in (
        ("defined", {"Definition": probe}, ["check-not-run"]),
        ("pushed", {}, []),
    ):
        check = {"Name": name, "ServiceID": name, "Status": "passing", **fields}
        body = {"Node": name, "Address": "127.0.9.1", "Service": {"Service": name}, "Check": check}
        server.call("PUT", "catalog/register", body)
        same(list(remarks(server, name)), wanted)
    soon(lambda: server.cli("why", "defined").returncode, 0)
    contains(remarks(server, "defined")["check-not-run"], "shared_services = true")


run_cases(copies, not_run)
