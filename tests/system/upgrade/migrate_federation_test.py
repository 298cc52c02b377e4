#!/usr/bin/env python3
"""Moves two federated datacenters of Consul 1.14.3 as docs/start/migrate-federated.md says.

Both have a gossip key, TLS, ACLs that deny, Connect, one server and one client of ours. `ssh` runs
its command in the folder of that machine, where `systemctl` asks this program to start or stop the
agent. Arguments select cases by name.
"""

import os
import re
import subprocess
import threading
from http.server import HTTPServer
from pathlib import Path

from migrate_site import blocks

from harness import acls
from harness.acls import MASTER, manage
from harness.cases import run_cases
from harness.comparisons import contains, same
from harness.federation import LEFT
from harness.http_handlers import QuietHandler
from harness.last_line import is_calm
from harness.newer_entries import HTTP, RULES, decisions, deny, intentions
from harness.programs import OURS, fetch_newer
from harness.waits import soon, wait_for

START, PREPARE, STOP, PRIMARY, SECONDARY, FINISH = blocks("migrate-federated.md")
OTHER = {"dc1": "dc2", "dc2": "dc1"}
ADDRESS = {"dc1": "192.0.2.1", "dc2": "192.0.2.2"}  # of the service db
REPLICATOR = """acl = "write" operator = "write"
service_prefix "" { policy = "read" intentions = "read" }"""
TOOLS = {
    "ssh": """export MACHINE=${1#root@} CONSUL_HTTP_ADDR=${1#root@}:8500 CONSUL_HTTP_TOKEN=; shift
        exec sh -ec "$(echo "$*" | sed "s,/etc/,$PWD/$MACHINE&,g")" """,
    "systemctl": 'exec curl -fsS -X POST "$CONTROL/$MACHINE/$(echo "$*" | tr " " /)"',
}


class MigratingFederation:
    def __init__(self, f):
        self.f, self.folder = f, Path(f.folder)
        self.servers, self.clients, self.secrets, self.locks = {}, {}, {}, {}
        self.decided = {("web", "db"): RULES, ("foe", "db"): "deny"}
        words = "tls", "init", f"-dir={f.folder}/tls", "-server=dc1/s,dc2/s"
        subprocess.run([OURS, *words], check=True, capture_output=True)
        self.ca = f"{f.folder}/tls/dc1/s/certs/agent-ca.pem"
        for name, text in TOOLS.items():
            (self.folder / name).write_text(f"#!/bin/sh\n{text}\n")
            (self.folder / name).chmod(0o755)
        self.control = self.control_start()
        self.tokens = {"dc1": {"initial_management": MASTER}}
        primary = self.old_start("dc1")
        replicator = acls.token(primary, acls.policy(primary, "replicator", REPLICATOR))
        self.tokens["dc2"] = {"replication": replicator["SecretID"]}
        self.old_start("dc2", wan=primary)
        catalog = acls.links(acls.policy(primary, "catalog", acls.READ_ALL))
        manage(primary, "PUT", "acl/token/" + acls.ANONYMOUS, {"Policies": catalog})
        self.keys = acls.policy(primary, "keys", 'key_prefix "app/" { policy = "write" }')
        self.secret = acls.token(primary, self.keys)["SecretID"]
        manage(primary, "PUT", "config", HTTP)
        sources = deny("foe"), {"Name": "web", "Permissions": RULES}
        manage(primary, "PUT", "config", intentions("db", *sources))
        self.root = self.active_root(primary)
        for dc in OTHER:
            self.client_start(dc)
            self.fill(dc)

    def settings(self, tokens):
        return {
            "primary_datacenter": "dc1",
            "encrypt": "a" * 43 + "=",
            "connect": {"enabled": True},
            "ca_file": self.ca,
            "verify_outgoing": True,
            "verify_server_hostname": True,
            "acl": {"enabled": True, "default_policy": "deny", "tokens": tokens},
        }

    def server_start(self, kind, name, dc, tokens, **more):
        stem = f"{self.folder}/tls/{dc}/s/certs/agent"
        settings = self.settings(self.tokens[dc] | tokens) | {
            "cert_file": stem + ".pem",
            "key_file": stem + "-key.pem",
            "verify_incoming_rpc": True,
            "auto_encrypt": {"allow_tls": True},
            "ports": {"https": 8501},
            "retry_join": [],
        }
        settings["acl"]["enable_token_replication"] = True
        self.servers[dc] = self.f.server(kind, name, dc, **settings, **more)
        return self.servers[dc]

    def old_start(self, dc, **more):
        server = self.server_start("newer", "old-" + dc, dc, {"agent": MASTER}, **more)
        soon(lambda: acls.outcome(server, MASTER, "kv/ready", "PUT", 1), "ok", 180)
        return server

    def client_start(self, dc):
        name = "app-" + dc
        token = acls.token(self.servers[dc], NodeIdentities=[{"NodeName": name, "Datacenter": dc}])
        settings = self.settings({"agent": token["SecretID"]}) | {"auto_encrypt": {"tls": True}}
        client = self.clients[dc] = self.f.client(
            "ours", name, dc, consul_version="1.22", **settings
        )
        soon(lambda: acls.outcome(client, MASTER, "kv/ready", "PUT", 1), "ok", 180)

    def fill(self, dc):
        """Give a datacenter what only its snapshot has: a key, a local token, and a lock."""
        client = self.clients[dc]
        manage(client, "PUT", "kv/app/home", dc)
        manage(client, "PUT", "agent/service/register", {"Name": "db", "Address": ADDRESS[dc]})
        self.secrets[dc] = acls.token(client, self.keys, Local=True)["SecretID"]
        soon(lambda: len(manage(client, "GET", "health/node/" + client.name)), 1)
        self.locks[dc] = manage(client, "PUT", "session/create", {"TTL": "1h"})["ID"]
        same(manage(client, "PUT", "kv/lock?acquire=" + self.locks[dc]), True)

    def control_start(self):
        systemctl = self.systemctl

        class Handler(QuietHandler):
            def do_POST(self):
                systemctl(*self.path.split("/")[1:])
                self.send_response(200)
                self.end_headers()

        server = HTTPServer(("127.0.0.1", 0), Handler)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        return f"http://127.0.0.1:{server.server_port}"

    def systemctl(self, name, *words):
        age, dc = name.split("-")
        if age == "old":
            same(words, ("disable", "--now", "consul"))
            assert next(a for a in self.f.agents if a.name == name).stop(limit=60)
            return
        same(words, ("enable", "--now", "proconsul.target"))

        def prepare(agent):
            agent.flags.append(f"-config-dir={self.folder}/{name}/etc/proconsul.d")

        self.server_start("ours", name, dc, {}, prepare=prepare, consul_version="1.22")

    def shell(self, block, variables):
        environment = {
            "PATH": f"{self.folder}:{Path(OURS).parent}:{os.environ['PATH']}",
            "CONTROL": self.control,
            "CONSUL_HTTP_TOKEN": MASTER,
            "CONSUL_CACERT": self.ca,
            "CONSUL_TLS_SERVER_NAME": "localhost",
        }
        done = subprocess.run(
            ["timeout", "180", "sh", "-euc", block],
            cwd=self.folder,
            env=environment | variables,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )
        assert done.returncode == 0, f"{block}status {done.returncode}: {done.stdout[-3000:]}"
        return done.stdout

    def move(self, dc, is_slow):
        """If the operator is slow, gossip notices the end of the old server before the restore."""
        old, other = self.servers[dc], self.servers[OTHER[dc]]
        new = self.f.network.address(self.f.first + len(self.f.agents))
        variables = {
            "dc": dc,
            "olds": old.name,
            "news": "new-" + dc,
            "clients": self.clients[dc].address,
            "old": f"https://{old.host}:8501",
            "new": f"https://{new}:8501",
            "new_wan": new,
            "other": f"https://{other.host}:8501",
            "other_wan": other.address,
        }
        same(set(re.findall(r"(\w+)=", START)), set(variables))
        (self.folder / f"new-{dc}/etc/proconsul.d").mkdir(parents=True)
        self.shell(PREPARE, variables)
        soon(lambda: bool(self.servers[dc].get("/v1/status/leader")), True)
        self.shell(STOP, variables)
        if is_slow:
            self.clients[dc].wait_for_log("EventMemberFailed: " + old.name)
        self.shell(PRIMARY if dc == "dc1" else SECONDARY, variables)
        self.shell(FINISH, variables)
        # A warning names the clients until the leader has seen them join.
        status = FINISH.splitlines()[-1]
        soon(lambda: is_calm(self.shell(status, variables)), True)
        self.check()

    def active_root(self, agent):
        soon(lambda: bool((agent.get("/v1/connect/ca/roots") or {}).get("ActiveRootID")), True)
        roots = manage(agent, "GET", "connect/ca/roots")["Roots"]
        return next(one["RootCert"] for one in roots if one["Active"])

    def check_data(self, dc):
        client, far = self.clients[dc], OTHER[dc]
        soon(lambda: acls.outcome(client, self.secrets[dc], "kv/app/local", "PUT", 1), "ok", 120)
        soon(lambda: acls.outcome(client, self.secret, f"kv/app/far?dc={far}", "PUT", 1), "ok", 120)
        contains(acls.outcome(client, self.secret, f"kv/other?dc={far}", "PUT", 1), acls.DENIED)
        same(manage(client, "GET", f"kv/app/home?raw&dc={far}"), far.encode())
        soon(lambda: client.dig("+short", f"db.service.{far}.consul"), ADDRESS[far])
        same(manage(client, "GET", "kv/lock")[0]["Session"], self.locks[dc])

    def check_ca(self, dc, name):
        """A new certificate is signed under the root that Consul has made."""
        client, path = self.clients[dc], "agent/connect/ca/leaf/" + name
        soon(lambda: acls.outcome(client, MASTER, path), "ok", 120)
        same(self.active_root(client), self.root)
        (self.folder / "root.pem").write_text(self.root)
        (self.folder / "leaf.pem").write_text(manage(client, "GET", path)["CertPEM"])
        self.shell("openssl verify -CAfile root.pem -untrusted leaf.pem leaf.pem", {})

    def check(self):
        """Check that the old data is there, and that new data is replicated."""
        name = f"s{len(self.f.agents)}"
        for dc in OTHER:
            self.check_data(dc)
            self.check_ca(dc, name)
        manage(self.clients["dc2"], "PUT", "config", intentions(name, deny("foe")))
        self.decided["foe", name] = "deny"
        acls.policy(self.clients["dc1"], name, "")
        for server in self.servers.values():
            soon(lambda s=server: decisions(s), self.decided, 180)
            soon(lambda s=server: acls.outcome(s, MASTER, "acl/policy/name/" + name), "ok", 180)

    def check_end(self):
        for dc, server in self.servers.items():
            client = self.clients[dc]
            soon(lambda s=server: members(s, "?wan=1"), ["new-dc1.dc1", "new-dc2.dc2"])
            soon(lambda c=client: members(c), [client.name, server.name])
            wait_for("the server's own registration", lambda s=server: has_registered(s), 120)
            for agent in server, client:
                soon(lambda a=agent: manage(a, "GET", "agent/status")["Faults"], [])


def members(agent, pool=""):
    """Returns the names of the members that have not left."""
    found = manage(agent, "GET", "agent/members" + pool)
    return sorted(one["Name"] for one in found if one["Status"] != LEFT)


def has_registered(server):
    """Only the agent itself writes these addresses, and it needs its token for that."""
    return manage(server, "GET", "catalog/node/" + server.name)["Node"]["TaggedAddresses"]


def move_all(f, *order):
    site = MigratingFederation(f)
    site.check()
    for dc in order:
        site.move(dc, is_slow=dc == order[0])
    site.check_end()


def secondary_first(f):
    """the secondary moves, and then the primary"""
    move_all(f, "dc2", "dc1")


def primary_first(f):
    """the primary moves, and then the secondary"""
    move_all(f, "dc1", "dc2")


if __name__ == "__main__":
    fetch_newer()
    run_cases(secondary_first, primary_first)
