#!/usr/bin/env python3
"""Runs the commands of docs/migrate.md against a secured Consul 1.14.3 with Connect.

Meanwhile clients write, follow keys, ask DNS, hold a lock, and call a service through two real
Envoys that Consul has started. `ssh` runs its command in the folder of that machine, where
`systemctl` asks this program to start and stop the agent.
"""

import json
import os
import platform
import re
import signal
import subprocess
import sys
import tempfile
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "cluster"))
sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "envoy"))

import acls
import network
import stage
import views
from acls import MASTER, manage
from agents import OURS, ROOT, binary, crashes_tell, wait_for
from federation import Member, contains, same
from moves import Lock, Loop, Watcher, Writer, relay
from tap import Tap

PAGE = Path(ROOT, "docs/migrate.md").read_text()
START, CLIENTS, CLIENT_BACK, REHEARSE, MOVE, BACK, FINISH = re.findall(r"(?s)```sh\n(.*?)```", PAGE)
HOSTS = {"o1": 1, "o2": 2, "o3": 3, "n1": 11, "n2": 12, "n3": 13, "app1": 21, "app2": 22}
OLD_KEY = "cg8StVXbQJ0gPvMd9o7yrg=="
CONTROL, UPSTREAM = 19000, 19001
NODE = {"Node": "outside", "Address": "192.0.2.9"}
DIRECT = (
    ("PUT", "kv/deep/down/direct", "1"),
    ("DELETE", "kv/deep/down/direct", None),
    ("PUT", "catalog/register", NODE),
    ("PUT", "catalog/register", {**NODE, "Service": {"Service": "far"}}),
    ("PUT", "catalog/register", {**NODE, "Service": {"Service": "far", "Port": 1}}),
    ("PUT", "catalog/register", {**NODE, "Check": {"Name": "up"}}),
    ("PUT", "catalog/deregister", {"Node": "outside", "ServiceID": "far"}),
    ("PUT", "session/create", {"Node": "app1"}),
    ("POST", "query", {"Name": "direct", "Service": {"Service": "db"}}),
    ("PUT", "config", {"Kind": "service-resolver", "Name": "far"}),
    ("DELETE", "config/service-resolver/far", None),
    ("PUT", "connect/intentions/exact?source=a&destination=b", {"Action": "deny"}),
    ("PUT", "acl/token", {}),
    ("PUT", "acl/policy", {"Name": "direct"}),
    ("PUT", "acl/role", {"Name": "direct"}),
)
TOOLS = {
    "ssh": """export MACHINE=${1#root@}; shift
        exec sh -ec "$(echo "$*" | sed -E "s,/(etc|opt|var)/,$PWD/$MACHINE&,g")" """,
    "systemctl": f'exec curl -fsS -d "$MACHINE $*" http://127.0.0.1:{CONTROL}/',
    "chown": 'test "$1 $2" = "-R consul:" && test -d "$3"',  # Consul runs as root here
}


class Machine(Member):
    """Runs Consul or proconsul, each with its own data directory."""

    def __init__(self, name, folder, settings):
        super().__init__("newer", name, f"10.0.0.{HOSTS[name]}", folder, (), settings)
        self.root, self.common = Path(folder, name), settings
        for path in "etc/proconsul.d", "opt", "var/lib":
            (self.root / path).mkdir(parents=True)
        self.flags.append(f"-config-dir={self.root}/etc/proconsul.d")

    def run(self, kind):
        self.kind, self.settings = kind, dict(self.common)
        self.data = str(self.root / ("opt/consul" if kind == "newer" else "var/lib/proconsul"))
        if kind == "ours":
            joins = [f"10.0.0.{n}" for n in list(HOSTS.values())[:6]]
            self.settings.update(consul_version="1.22", leave_on_terminate=False, retry_join=joins)
        self.start()

    def systemctl(self, verb, *words):
        kind = {"consul": "newer", "proconsul.target": "ours"}[words[-1]]
        assert kind == self.kind or not self.running()
        if verb == "kill":
            self.kill()
        if verb in ("disable", "restart"):
            assert self.stop(limit=60)
        if verb in ("enable", "restart") and not self.running():
            self.run(kind)


class Site:
    def __init__(self, folder, tap):
        self.folder, self.tap, self.envoys, self.loops, self.writers = Path(folder), tap, [], [], []
        self.folder.chmod(0o755)
        words = ["tls", "init", f"-dir={folder}/tls", "-server=dc1/s"]
        subprocess.run([OURS, *words], check=True, capture_output=True)
        self.stem = f"{folder}/tls/dc1/s/certs/agent"
        self.at = {name: Machine(name, folder, self.settings(name)) for name in HOSTS}
        self.old, self.new, self.app1, self.app2 = (
            self.at[n] for n in ("o1", "n1", "app1", "app2")
        )
        for name, text in TOOLS.items():
            (self.folder / name).write_text("#!/bin/sh\n" + text + "\n")
            (self.folder / name).chmod(0o755)
        self.variables = {
            "PATH": f"{folder}:{Path(OURS).parent}:{os.environ['PATH']}",
            "CONSUL_HTTP_TOKEN": MASTER,
            "CONSUL_CACERT": self.stem + "-ca.pem",
            "CONSUL_TLS_SERVER_NAME": "server.dc1.consul",
            "OLD_KEY": OLD_KEY,
        }
        machines = self.at

        class Handler(BaseHTTPRequestHandler):
            def do_POST(self):
                name, *words = self.rfile.read(int(self.headers["Content-Length"])).decode().split()
                machines[name].systemctl(*words)
                self.send_response(200)
                self.end_headers()

            def log_message(self, *_):
                pass

        server = ThreadingHTTPServer(("127.0.0.1", CONTROL), Handler)
        threading.Thread(target=server.serve_forever, daemon=True).start()

    def settings(self, name):
        tokens = {"initial_management": MASTER, "agent": MASTER}
        tls = {"ca_file": self.stem + "-ca.pem", "verify_outgoing": True}
        common = {
            "datacenter": "dc1",
            "primary_datacenter": "dc1",
            "disable_update_check": True,
            "encrypt": OLD_KEY,
            "retry_join": ["10.0.0.1", "10.0.0.2", "10.0.0.3"],
            "retry_interval": "1s",
            "connect": {"enabled": True},
            "acl": {"enabled": True, "default_policy": "deny", "tokens": tokens},
            "tls": {"defaults": tls, "internal_rpc": {"verify_server_hostname": True}},
        }
        if name.startswith("app"):
            return {**common, "auto_encrypt": {"tls": True}, "ports": {"grpc": 8502}}
        tls.update(cert_file=self.stem + ".pem", key_file=self.stem + "-key.pem")
        common["tls"]["internal_rpc"]["verify_incoming"] = True
        server = {"server": True, "bootstrap_expect": 3, "auto_encrypt": {"allow_tls": True}}
        return {**common, **server, "ports": {"https": 8501}}

    def shell(self, block, statuses=(0,)):
        done = subprocess.run(
            ["timeout", "400", "sh", "-ec", START + block],
            cwd=self.folder,
            env=self.variables,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )
        assert done.returncode in statuses, f"status {done.returncode}: {done.stdout[-3000:]}"
        return done.stdout

    def service(self, agent, name, **proxy):
        backend, public, admin = stage.Backend(name), next(stage.PORTS), next(stage.PORTS)
        secret = acls.token(agent, ServiceIdentities=[{"ServiceName": name}])["SecretID"]
        check = {"Name": "up", "TTL": "1h", "CheckID": name}
        sidecar = {"Port": public, "Checks": [check], "Proxy": proxy}
        body = {"Name": name, "Port": backend.port, "Connect": {"SidecarService": sidecar}}
        acls.expect("ok", agent, secret, "agent/service/register", "PUT", body)
        manage(agent, "PUT", "agent/check/pass/" + name)  # so that it passes after a restart
        words = [binary("newer"), "connect", "envoy", "-bootstrap", "-sidecar-for=" + name]
        words += [f"-http-addr={agent.host}:8500", f"-grpc-addr={agent.host}:8502"]
        words += ["-token=" + secret, f"-admin-bind=127.0.0.1:{admin}"]
        bootstrap = self.folder / f"{name}.json"
        bootstrap.write_bytes(subprocess.check_output(words))
        bootstrap.chmod(0o644)
        command = [*stage.NOBODY, stage.program(stage.OLDEST), "-c", bootstrap]
        with (self.folder / f"envoy-{name}.log").open("w") as log:
            self.envoys.append(subprocess.Popen([*command, *stage.Envoy.OPTIONS], stderr=log))

    def allow(self, *paths):
        """Let web call db at these paths. Returns when the last of them passes."""
        rules = [{"Action": "allow", "HTTP": {"PathExact": path}} for path in paths]
        sources = [{"Name": "web", "Permissions": rules}]
        entry = {"Kind": "service-intentions", "Name": "db", "Sources": sources}
        manage(self.app1, "PUT", "config", entry)
        acls.soon(lambda: stage.fetch(UPSTREAM, paths[-1]), (200, "db"), 120)
        acls.soon(lambda: stage.fetch(UPSTREAM, "/denied")[0], 403)

    def resolve(self, *agents):
        found = [views.lookup(agent, "db") for agent in agents]
        assert (views.NOERROR, [self.app2.address]) in found, found

    def check(self, home):
        """Check the load, and that `home` feeds DNS, Envoy and leaves."""
        for loop in self.loops:
            loop.check()
        for writer in self.writers:
            writer.check_kept(home)
        self.lock.renew()
        name = "s" + os.urandom(4).hex()
        views.register(home, name, "192.0.2.7")
        acls.soon(lambda: views.lookup(self.app2, name), (views.NOERROR, ["192.0.2.7"]))
        self.allow("/", "/" + name)
        acls.expect("ok", self.app1, MASTER, "agent/connect/ca/leaf/" + name)
        same(manage(home, "GET", "connect/ca/roots")["ActiveRootID"], self.root)

    def moves(self, block, home):
        for writer in self.writers:
            writer.longest = 0
        said = self.shell(block)
        contains(said, "The clients use the target")
        self.tap.note("\n".join(re.findall(r"(?m)^(?:Copied|Writes were) .*", said)))
        self.tap.note(f"the slowest write took {max(w.longest for w in self.writers):.2f} s")
        self.check(home)

    def begin(self):
        """Consul runs a secured mesh"""
        for name in "o1", "o2", "o3":
            self.at[name].run("newer")
        acls.soon(lambda: acls.outcome(self.old, MASTER, "kv/ready", "PUT", 1), "ok", 120)
        self.old.call("GET", "status/leader")
        policy = acls.policy(self.old, "catalog", views.READ_ALL)
        manage(self.old, "PUT", "acl/token/" + views.ANONYMOUS, {"Policies": acls.links(policy)})
        defaults = {"Kind": "service-defaults", "Name": "db", "Protocol": "http"}
        manage(self.old, "PUT", "config", defaults)
        for agent in self.app1, self.app2:
            agent.run("newer")
        for agent in self.app1, self.app2:
            acls.soon(lambda a=agent: acls.outcome(a, MASTER, "kv/ready", "PUT", 1), "ok", 120)
        self.service(self.app2, "db")
        upstream = {"DestinationName": "db", "LocalBindPort": UPSTREAM}
        self.service(self.app1, "web", Upstreams=[upstream])
        self.allow("/")
        self.root = manage(self.old, "GET", "connect/ca/roots")["ActiveRootID"]
        self.lock = Lock(self.app1, TTL="120s")
        self.loops.append(Loop("the mesh", lambda: same(stage.fetch(UPSTREAM), (200, "db")), 0.1))

    def clients(self):
        """the clients are replaced, one goes back, and is replaced again"""
        dns = Loop("DNS at either client", lambda: self.resolve(self.app1, self.app2), 0.1)
        for block, version in (CLIENTS, "1.8.7"), (CLIENT_BACK, "1.14.3"):
            self.shell(block)
            acls.soon(lambda: views.lookup(self.app1, "db")[0], views.NOERROR)
            acls.soon(lambda v=version: v in self.shell("proconsul members | grep ^app1"), True)
            self.check(self.old)
        dns.check()
        dns.end()

    def laggard(self):
        """the rehearsal names a client of Consul, and then finds no difference"""
        waiting = REHEARSE.split("until")[0] + "until proconsul kv put -http-addr=$new a; do\n"
        said = self.shell(waiting + "sleep 1; done; proconsul migrate -rehearse $new", (1,))
        # A follower of Consul sometimes loses a forwarded snapshot, so the page tries again.
        if "connection reset by peer" in said:
            said = self.shell("proconsul migrate -rehearse $new", (1,))
        contains(said, "app1 runs Consul")
        self.shell(CLIENTS.replace("app1 app2", "app1"))
        self.check(self.old)
        self.shell(REHEARSE[REHEARSE.index("until") :])
        same(len(self.old.get("/v1/status/peers")), 3)

    def give_up(self):
        """the new servers can be stopped, under load"""
        self.writers = [Writer(self.app1), Writer(self.app2)]
        self.loops += [Loop("the lock", self.lock.renew, 0.2), Watcher(self.app2, "kv/?keys")]
        self.loops.append(Watcher(self.app1, "health/service/db?passing"))
        for agent in self.app1, self.app2:
            self.loops.append(Loop("DNS at " + agent.name, lambda a=agent: self.resolve(a), 0.1))
        for verb in "disable", "enable":
            self.shell(f"for m in n1 n2 n3; do ssh $m systemctl {verb} proconsul.target; done")
            self.check(self.old)
        self.shell("until proconsul migrate -rehearse $new; do sleep 1; done")

    def direct_writes(self):
        """each kind of write straight to an old server makes the copy fail"""
        for method, path, body in DIRECT:

            def write(request=(method, path, body)):
                manage(self.old, *request)

            with relay(self.new, b"PUT /v1/snapshot", write) as target:
                said = self.shell("proconsul migrate http://" + target, (1,))
            assert "The copy lacks a write" in said, (method, path, said)
        self.check(self.old)

    def death(self):
        """the pause ends by itself after kill -9 of the tool and of a gossipd"""
        with relay(self.new, b"PUT /v1/snapshot", lambda: tool.kill() or True) as target:
            words = ["migrate", "-http-addr=10.0.0.1:8500", "-token=" + MASTER, target]
            tool = subprocess.Popen([OURS, *words])
            same(tool.wait(), -signal.SIGKILL)
        os.kill(self.app2.daemon("gossipd"), signal.SIGKILL)
        contains(self.app1.cli("status", "-token=" + MASTER).stdout, "has paused writes")
        self.check(self.old)

    def move(self):
        """the move"""
        self.moves(MOVE, self.new)

    def back(self):
        """the way back, which refuses intentions with Permissions"""
        start, back = BACK.split("until ")
        wait = "until proconsul kv put a; do sleep 1; done\n"
        contains(self.shell(start + wait + back.split(";")[0], (1,)), "web => db")
        self.shell("proconsul intention create -http-addr=$new -replace -allow web db")
        self.moves(BACK, self.old)

    def restart(self):
        """a client that restarts finds the new servers"""
        at_app2 = [x for x in (*self.loops, *self.writers) if re.search("app2|kv/", x.name)]
        for loop in at_app2:
            loop.check()
            loop.end()
        self.loops, self.writers = [x for x in self.loops if x not in at_app2], self.writers[:1]
        self.app2.kill()
        self.app2.run("ours")
        acls.expect("ok", self.app2, MASTER, "kv/restarted", "PUT", 1)
        self.check(self.new)

    def finish(self):
        """the new servers become ordinary, and an old one cannot come back"""
        self.shell(FINISH)
        self.check(self.new)
        known = len(self.new.logged())
        self.old.run("newer")
        wait_for("n1 refuses o1", lambda: "No installed keys" in self.new.logged()[known:], 90)
        members = manage(self.app1, "GET", "agent/members")
        found = {m["Name"]: m["Tags"]["role"] for m in members if m["Status"] == 1}
        same(found, {n: "consul" if n[0] == "n" else "node" for n in list(HOSTS)[3:]})
        assert '"move"' not in json.dumps(members), members
        servers = manage(self.new, "GET", "catalog/service/consul")
        same([server["Node"] for server in servers], ["n1", "n2", "n3"])
        contains(self.app1.cli("status", "-token=" + MASTER).stdout, "All is well")
        assert not any(crashes_tell(machine.log) for machine in self.at.values())

    def end(self):
        for envoy in self.envoys:
            envoy.kill()
            envoy.wait()
        for machine in self.at.values():
            if self.tap.bad and Path(machine.log).exists():
                lines = [line for line in machine.logged().splitlines() if "[INFO]" not in line]
                self.tap.note("\n".join(f"{machine.name}: {line}" for line in lines[-5:]))
        for machine in self.at.values():
            machine.kill()


def main(tap):
    why = network.can_unshare() or (platform.machine() != "x86_64" and "needs x86-64")
    if not why and not os.environ.get("CONSUL_NEWER"):
        tool = subprocess.check_output([f"{ROOT}/tests/lib/tool", "consul-1.14"], text=True).strip()
        why = tool.startswith("needs ") and tool
        os.environ["CONSUL_NEWER"] = tool + "/consul"
    if why:
        tap.skip("docs/migrate.md", why)
        return
    stage.program(stage.OLDEST)  # while there is a network
    network.private()
    assert network.is_private()
    network.run("ip", "link", "set", "lo", "up")
    network.run("ip", "address", "add", "10.0.0.1/24", "dev", "lo")
    with tempfile.TemporaryDirectory(prefix="migrate-") as folder:
        s = Site(folder, tap)
        before = s.begin, s.clients, s.laggard, s.give_up, s.direct_writes, s.death
        try:
            for case in (*before, s.move, s.back, s.move, s.restart, s.finish):
                if not tap.test(case.__doc__, case):
                    break
        finally:
            s.end()


if __name__ == "__main__":
    with Tap() as TAP:
        main(TAP)
