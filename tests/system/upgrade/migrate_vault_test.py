#!/usr/bin/env python3
"""Leaves a CA in the real Vault with Consul 1.14.3, as docs/start/migrate-vault.md says.

Meanwhile web calls db through two real Envoys, on a new connection each time. The first commands
of the guide must find the CA in Vault, and other features that we refuse.
"""

import json
import os
import re
import shutil
import subprocess
from pathlib import Path

from migrate_site import blocks

from harness import acls, envoys, network
from harness.acls import MASTER, manage
from harness.background import Loop
from harness.cases import run_steps
from harness.comparisons import contains, same
from harness.federation import Federation
from harness.programs import OURS, binary, fetch_newer, tool
from harness.tap import Tap
from harness.waits import soon, wait_for

(CHECK,) = blocks("migrate.md", "Before you begin")
ALLOW, CHANGE = blocks("migrate-vault.md")
POINTER = "'Leaving a CA in Vault' in proconsul help migrate-vault.md"
VAULT_PORT = 8200
POLICY = """
path "sys/mounts" { capabilities = ["read"] }
path "sys/mounts/mesh_*" { capabilities = ["create", "read", "update", "delete"] }
path "mesh_root/*" { capabilities = ["create", "read", "update", "delete", "list"] }
path "mesh_inter/*" { capabilities = ["create", "read", "update", "delete", "list"] }
"""
# Stands in for ssh, and runs tar in the folder that has a machine's /etc.
SSH = '#!/bin/sh\nexec tar -C "machines/${1#root@}" -c consul.d\n'


class PlainEnvoy(envoys.Envoy):
    """Has the bootstrap of Consul, and reaches its agent without TLS."""

    def __init__(self, stage, instance):
        self.name, self.admin, host = instance.id, next(envoys.PORTS), instance.agent.host
        words = [
            *(binary("newer"), "connect", "envoy", "-bootstrap", "-sidecar-for=" + self.name),
            *(f"-http-addr={host}:8500", f"-grpc-addr={host}:8502", "-token=" + instance.secret),
            f"-admin-bind=127.0.0.1:{self.admin}",
        ]
        self.run(stage, envoys.OLDEST, json.loads(subprocess.check_output(words)))

    def certificates(self):
        """Returns the chains in use. Consul sends them inline, and proconsul as secrets."""
        dump = "/config_dump?resource="
        listeners = json.loads(envoys.fetch(self.admin, dump + "dynamic_listeners")[1])["configs"]
        text = json.dumps([listener.get("active_state") for listener in listeners])
        for resource in envoys.CLUSTERS, "dynamic_active_secrets":
            text += envoys.fetch(self.admin, dump + resource)[1]
        return set(re.findall(r'"certificate_chain":\s*{\s*"inline_string":\s*"([^"]+)"', text))


class VaultMigration:
    """The steps, in their order. A docstring is the name of a step."""

    def __init__(self, f, vault_folder):
        self.f, self.folder = f, Path(f.folder)
        self.envoys, self.bootstrap, self.vault, self.traffic = [], {}, None, None
        self.variables = {
            "PATH": f"{f.folder}/bin:{vault_folder}/bin:{os.environ['PATH']}",
            "HOME": f.folder,
            "CHECKPOINT_DISABLE": "1",
            "VAULT_ADDR": f"http://127.0.0.1:{VAULT_PORT}",
            "VAULT_TOKEN": "root",
            "CONSUL_HTTP_TOKEN": MASTER,
            "policy": "mesh",
            "machines": "old app1",
        }
        (self.folder / "bin").mkdir()
        (self.folder / "bin/consul").symlink_to(binary("newer"))
        (self.folder / "bin/proconsul").symlink_to(os.path.abspath(OURS))
        (self.folder / "bin/ssh").write_text(SSH)
        (self.folder / "bin/ssh").chmod(0o755)

    def shell(self, block, status=0, flags="-ec"):
        options = {"cwd": self.folder, "env": self.variables, "text": True, "timeout": 200}
        done = subprocess.run(["sh", flags, block], stdout=-1, stderr=subprocess.STDOUT, **options)
        assert done.returncode == status, f"status {done.returncode}: {done.stdout}"
        return done.stdout

    def check(self):
        """Returns what the first commands of the guide print."""
        for agent in self.old, self.agent:
            etc = self.folder / "machines" / agent.name / "consul.d"
            etc.mkdir(parents=True, exist_ok=True)
            places = {"data_dir": "/opt/consul", "bind_addr": agent.address}
            (etc / "consul.json").write_text(json.dumps({**agent.settings, **places}))
        shutil.rmtree(self.folder / "check", ignore_errors=True)
        return self.shell(CHECK + "true", flags="-c")

    def identity(self, name):
        return acls.token(self.old, ServiceIdentities=[{"ServiceName": name}])["SecretID"]

    def settings(self, **connect):
        return {**acls.settings(), "connect": {"enabled": True, **connect}, "ports": {"grpc": 8502}}

    def provider(self, agent):
        return manage(agent, "GET", "connect/ca/configuration")["Provider"]

    def certificates(self):
        return [envoy.certificates() for envoy in self.envoys]

    def wait_for_new_certificates(self, before):
        def are_new():
            return all(
                new and not new & old for new, old in zip(self.certificates(), before, strict=True)
            )

        wait_for("new certificates in both Envoys", are_new, 150)
        self.traffic.check()

    def start_vault(self):
        """Vault runs, and has a token for Consul"""
        command = ["vault", "server", "-dev", "-dev-root-token-id=root", "-dev-no-store-token"]
        command.append(f"-dev-listen-address=127.0.0.1:{VAULT_PORT}")
        with (self.folder / "vault.log").open("w") as log:
            self.vault = subprocess.Popen(command, env=self.variables, stdout=log, stderr=log)
        soon(lambda: envoys.fetch(VAULT_PORT, "/v1/sys/health")[0], 200)
        (self.folder / "mesh.hcl").write_text(POLICY)
        self.shell("vault policy write mesh mesh.hcl")
        self.vault_token = self.shell("vault token create -policy=mesh -field=token").strip()

    def start_mesh(self):
        """web calls db with certificates from Vault"""
        ca = {"address": self.variables["VAULT_ADDR"], "token": self.vault_token}
        ca |= {"root_pki_path": "mesh_root", "intermediate_pki_path": "mesh_inter"}
        ca |= {"leaf_cert_ttl": "48h"}
        in_vault = self.settings(ca_provider="vault", ca_config=ca)
        self.old = self.f.server("newer", "old", "dc1", **in_vault)
        self.variables["CONSUL_HTTP_ADDR"] = f"{self.old.host}:8500"
        self.clients = [
            self.f.client("newer", n, "dc1", **self.settings()) for n in ("app1", "app2")
        ]
        self.agent = self.clients[0]
        for agent in self.old, *self.clients:
            acls.expect("ok", agent, MASTER, "kv/ready", "PUT", 1)
        soon(lambda: self.provider(self.old), "vault")
        path = "connect/intentions/exact?source=web&destination=db"
        soon(lambda: manage(self.old, "PUT", path, {"Action": "allow"}), True)
        db = envoys.Instance(self, "db", agent=self.clients[1])
        web = envoys.Instance(self, "web", ["db"])
        for instance in db, web:
            instance.set_health("pass")  # so that it passes after a restart
            PlainEnvoy(self, instance)
        envoys.answers(web.to["db"], (200, "db"))
        self.traffic = Loop("the mesh", lambda: same(envoys.fetch(web.to["db"]), (200, "db")), 0.05)

    def refused(self):
        """the guide's check finds Vault in the data and in the files, and names the cure"""
        said = self.check()
        contains(said, 'the CA uses the provider "vault"')
        contains(said, 'connect.ca_provider "vault" is not supported')
        same(said.count(POINTER), 2)

    def denied(self):
        """without the right to cross-sign, the CA stays in Vault"""
        read = ALLOW.splitlines()[0]
        contains(self.shell(f"{read}\n{CHANGE}", status=1), "permission denied")
        same(self.provider(self.old), "vault")
        self.traffic.check()

    def changed(self):
        """the provider changes, and both Envoys get new certificates without a failed call"""
        before = self.certificates()
        self.shell(ALLOW + CHANGE)
        config = manage(self.old, "GET", "connect/ca/configuration")
        same((config["Provider"], config["Config"]["LeafCertTTL"]), ("consul", "48h"))
        self.vault.kill()
        self.wait_for_new_certificates(before)

    def accepted(self):
        """the guide's check now passes"""
        self.old.settings["connect"] = {"enabled": True}
        said = self.check()
        same(said.count("Configuration is valid!"), 2)
        assert "Vault" not in said and "provider" not in said, said

    def others(self):
        """the guide's check finds a peering, and a sidecar that uses a Unix socket"""
        manage(self.old, "POST", "peering/token", {"PeerName": "east"})
        proxy = {"DestinationServiceName": "x", "LocalServiceSocketPath": "/run/x.sock"}
        body = {"Name": "x-proxy", "Kind": "connect-proxy", "Port": 1, "Proxy": proxy}
        manage(self.agent, "PUT", "agent/service/register", body)
        wait_for("x-proxy", lambda: manage(self.old, "GET", "catalog/service/x-proxy"))
        omitted = self.check().partition("A restore would leave out:")[2]
        contains(omitted, "peerings: 1")
        contains(omitted, '"LocalServiceSocketPath"')
        manage(self.agent, "PUT", "agent/service/deregister/x-proxy")
        manage(self.old, "DELETE", "peering/east")
        self.traffic.check()

    def migrated(self):
        """the cluster moves to proconsul without a failed call, and keeps its roots"""
        roots = manage(self.old, "GET", "connect/ca/roots")
        policy = acls.policy(self.old, "move", 'key "proconsul/move" { policy = "read" }')
        manage(self.old, "PUT", "acl/token/" + acls.ANONYMOUS, {"Policies": acls.links(policy)})
        for client in self.clients:
            client.kill()
            client.kind = "ours"
            client.settings["consul_version"] = "1.22"
            client.start()
            acls.expect("ok", client, MASTER, "kv/ready", "PUT", 1)
            self.traffic.check()
        settings = {**self.settings(), "consul_version": "1.22", "successor": True}
        self.new = self.f.server("ours", "new", "dc1", **settings)
        self.shell(f"until proconsul migrate -rehearse {self.new.host}:8500; do sleep 1; done")
        contains(
            self.shell(f"proconsul migrate {self.new.host}:8500"), "The clients use the target"
        )
        self.old.kill()
        moved = manage(self.new, "GET", "connect/ca/roots")
        same(moved["ActiveRootID"], roots["ActiveRootID"])
        same({r["ID"] for r in moved["Roots"]}, {r["ID"] for r in roots["Roots"]})
        self.traffic.check()

    def rotated(self):
        """proconsul holds the key, so it can rotate the root without a failed call"""
        before = self.certificates()
        key = self.shell("openssl ecparam -genkey -noout -name prime256v1")
        change = {"Provider": "consul", "Config": {"PrivateKey": key}}
        manage(self.new, "PUT", "connect/ca/configuration", change)
        self.wait_for_new_certificates(before)

    def end(self):
        if self.traffic:
            self.traffic.end()
        for envoy in self.envoys:
            envoy.stop()
        if self.vault:
            self.vault.kill()
            self.vault.wait()


def main(tap):
    vault = tool("vault")
    if not vault.is_absolute():
        tap.skip("docs/start/migrate-vault.md", str(vault))
        return
    envoys.program(envoys.OLDEST)
    if not envoys.isolate(tap, "docs/start/migrate-vault.md"):
        return
    with Federation(network.Loopback()) as f:
        m = VaultMigration(f, vault)
        steps = m.start_vault, m.start_mesh, m.refused, m.denied, m.changed, m.accepted
        try:
            run_steps(tap, (*steps, m.others, m.migrated, m.rotated))
            tap.test("no daemon has crashed", f.check_no_crash)
        finally:
            m.end()


fetch_newer()
with Tap() as report:
    main(report)
