"""The site that migrate_test.py moves: a secured Consul 1.14.3 with a mesh, and its operator.

All settings here are Consul's. Those of proconsul come only from the commands of the pages.
"""

import os
import re
import shutil
import subprocess
from pathlib import Path

from migrate_machines import HOSTS, Host, Network, Packages, put_tools

from harness import acls, envoys
from harness.acls import MASTER, manage
from harness.agents import crashes_tell
from harness.programs import OURS, ROOT
from harness.supervisors import run
from harness.waits import soon

OLD_KEY = "cg8StVXbQJ0gPvMd9o7yrg=="
UPSTREAM = 19001
LOST_SNAPSHOT = "Error with snapshot at the source: .*(connection reset by peer|EOF)"
COMMON = """
node_name = "%s"
data_dir = "/opt/consul"
bind_addr = "{{ GetInterfaceIP \\"eth0\\" }}"
client_addr = "0.0.0.0"
datacenter = "dc1"
primary_datacenter = "dc1"
disable_update_check = true
encrypt = "%s"
retry_join = ["10.0.0.1", "10.0.0.2", "10.0.0.3"]
retry_interval = "1s"
connect { enabled = true }
acl { enabled = true, default_policy = "deny", enable_token_persistence = true }
tls {
  defaults { ca_file = "/etc/consul.d/certs/agent-ca.pem", verify_outgoing = true }
  internal_rpc { verify_server_hostname = true }
}
"""
SERVER = """
server = true
bootstrap_expect = 3
auto_encrypt { allow_tls = true }
ports { https = 8501 }
tls {
  defaults {
    cert_file = "/etc/consul.d/certs/agent.pem"
    key_file = "/etc/consul.d/certs/agent-key.pem"
  }
  internal_rpc { verify_incoming = true }
}
"""
CLIENT = """
auto_encrypt { tls = true }
ports { grpc = 8502 }
acl { tokens { agent = "%s" } }
"""


def blocks(page, heading=None):
    """Returns the commands of a guide, or of one of its sections with the subsections."""
    part = Path(ROOT, "docs/start", page).read_text()
    if heading:
        part = part.split(f"\n## {heading}\n")[1].split("\n## ")[0]
    return re.findall(r"(?s)```sh\n(.*?)```", part)


class MigratingCluster:
    """`preamble` has the commands that the operator's shell has run before any others."""

    def __init__(self, folder, preamble):
        self.folder, self.preamble, self.at, self.envoys = Path(folder), preamble, {}, []
        self.folder.chmod(0o755)
        self.certs = self.folder / "tls/dc1/s/certs"
        self.variables = {
            "PATH": f"{folder}:{folder}/operator/usr/bin:{os.environ['PATH']}",
            "MACHINES": folder,
            "CONSUL_HTTP_TOKEN": MASTER,
            "CONSUL_CACERT": f"{self.certs}/agent-ca.pem",
            "CONSUL_TLS_SERVER_NAME": "server.dc1.consul",
            "OLD_KEY": OLD_KEY,
        }

    def boot(self):
        self.packages, net = Packages(self.folder), Network(len(HOSTS))
        run("dpkg-deb", "-x", self.packages.ours, self.folder / "operator")
        run(OURS, "tls", "init", f"-dir={self.folder}/tls", "-server=dc1/s")
        put_tools(self.folder)
        for name in HOSTS:
            self.at[name] = Host(name, self.folder, net)
            self.at[name].prepare(self.packages)

    def named(self, *prefixes):
        return [host for name, host in self.at.items() if name.startswith(prefixes)]

    def shell(self, block, statuses=(0,), tries=3):
        """Run commands as the operator. Returns what they print."""
        done = subprocess.run(
            ["timeout", "400", "sh", "-ec", self.preamble + block],
            cwd=self.folder,
            env=self.variables,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )
        # A follower of Consul sometimes loses a forwarded snapshot. The pages say to try again.
        if done.returncode == 1 and tries > 1 and re.search(LOST_SNAPSHOT, done.stdout):
            return self.shell(block, statuses, tries - 1)
        assert done.returncode in statuses, f"status {done.returncode}: {done.stdout[-3000:]}"
        return done.stdout

    def start_consul(self, host, certificates, **files):
        host.install_consul(self.packages)
        for name, text in {"consul": COMMON % (host.name, OLD_KEY), **files}.items():
            host.write(f"/etc/consul.d/{name}.hcl", text)
        host.path("/etc/consul.d/certs").mkdir()
        for file in self.certs.glob(certificates):
            shutil.copy(file, host.path("/etc/consul.d/certs"))
        host.shell("chown -R consul: /etc/consul.d; systemctl enable --now consul")

    def agent_token(self, host):
        identity = {"NodeName": host.name, "Datacenter": "dc1"}
        return acls.token(self.at["o1"], NodeIdentities=[identity])["SecretID"]

    def start_servers(self):
        """As after `acl bootstrap` and `acl set-agent-token`, no file keeps a token."""
        first = f'acl {{ tokens {{ initial_management = "{MASTER}" }} }}'
        for host in self.named("o"):
            self.start_consul(host, "agent*.pem", server=SERVER, first=first)
        for host in self.named("o"):
            wait_for_writes(host)
            manage(host, "PUT", "agent/token/agent", {"Token": self.agent_token(host)})
            host.path("/etc/consul.d/first.hcl").unlink()
        old = self.at["o1"]
        policy = acls.policy(old, "catalog", acls.READ_ALL)
        manage(old, "PUT", "acl/token/" + acls.ANONYMOUS, {"Policies": acls.links(policy)})

    def start_clients(self):
        for host in self.named("app", "keep"):
            self.start_consul(host, "agent-ca.pem", client=CLIENT % self.agent_token(host))
        for host in self.named("app", "keep"):
            wait_for_writes(host)

    def start_mesh(self):
        """web on app1 calls db on app2, through two Envoys that Consul has set up."""
        defaults = {"Kind": "service-defaults", "Name": "db", "Protocol": "http"}
        manage(self.at["o1"], "PUT", "config", defaults)
        self.start_service(self.at["app2"], "db")
        bind = {"LocalBindAddress": self.at["app1"].address, "LocalBindPort": UPSTREAM}
        self.start_service(self.at["app1"], "web", Upstreams=[{"DestinationName": "db", **bind}])
        self.allow("/")

    def start_service(self, host, name, **proxy):
        backend = envoys.Backend(name, host=Network.GATE)
        secret = acls.token(self.at["o1"], ServiceIdentities=[{"ServiceName": name}])["SecretID"]
        check = {"Name": "up", "TTL": "1h", "CheckID": name}
        proxy["LocalServiceAddress"] = Network.GATE
        sidecar = {"Checks": [check], "Proxy": proxy}
        body = {"Name": name, "Port": backend.port, "Connect": {"SidecarService": sidecar}}
        acls.expect("ok", host, secret, "agent/service/register", "PUT", body)
        manage(host, "PUT", "agent/check/pass/" + name)  # so that it passes after a restart
        words = ["consul", "connect", "envoy", "-bootstrap", "-sidecar-for=" + name]
        bootstrap = self.folder / f"{name}.json"
        bootstrap.write_text(run(*host.inside(), *words, "-token=" + secret).stdout)
        bootstrap.chmod(0o644)
        command = [*host.prefix, *envoys.NOBODY, envoys.program(envoys.OLDEST), "-c", bootstrap]
        with (self.folder / f"envoy-{name}.log").open("w") as log:
            self.envoys.append(subprocess.Popen([*command, *envoys.Envoy.OPTIONS], stderr=log))

    def call_db(self, path="/"):
        return envoys.fetch(UPSTREAM, path, host=self.at["app1"].address)

    def allow(self, *paths):
        """Let web call db at these paths. Returns when the last of them passes."""
        rules = [{"Action": "allow", "HTTP": {"PathExact": path}} for path in paths]
        sources = [{"Name": "web", "Permissions": rules}]
        entry = {"Kind": "service-intentions", "Name": "db", "Sources": sources}
        manage(self.at["app1"], "PUT", "config", entry)
        soon(lambda: self.call_db(paths[-1]), (200, "db"), 120)
        soon(lambda: self.call_db("/denied")[0], 403)

    def wait_for_routes(self):
        """Wait until the Envoy of web gets the routes to db from the agent that runs now."""
        path = "/" + os.urandom(4).hex()
        route = {"Match": {"HTTP": {"PathExact": path}}, "Destination": {"PrefixRewrite": "/"}}
        entry = {"Kind": "service-router", "Name": "db", "Routes": [route]}
        manage(self.at["o1"], "PUT", "config", entry)
        soon(lambda: self.call_db(path), (200, "db"), 120)
        manage(self.at["o1"], "DELETE", "config/service-router/db")

    def end(self, tap):
        for envoy in self.envoys:
            envoy.kill()
            envoy.wait()
        for host in self.at.values():
            if tap.bad and host.first:
                lines = [line for line in host.logged().splitlines() if "[INFO]" not in line]
                tap.note("\n".join(f"{host.name}: {line}" for line in lines[-8:]))
        for host in self.at.values():
            host.kill()
            crashes_tell(host.log)


def wait_for_writes(host):
    soon(lambda: acls.outcome(host, MASTER, "kv/ready", "PUT", 1), "ok", 120)
