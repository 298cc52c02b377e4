#!/usr/bin/env python3
"""`acl setup` takes a server and two clients to deny-by-default and back, while an application
without a token goes on working. Also `acl explain` and `acl recover`.

The API of the client c2 is at an address that the command cannot guess.
"""
import http.server
import json
import os
import re
import subprocess
import threading
import urllib.parse
import urllib.request

from harness import network
from harness.agents import Agent, Cluster, Http
from harness.programs import OURS, need_real
from harness.tap import Tap
from harness.waits import wait_for

ODD_KEYS = ["/v1/kv/" + urllib.parse.quote(key) for key in (
    "a${", '}" { policy = "read" }\nacl = "write" #', "\u00e9\ue123\\/x")]


class Setup:
    def __init__(self):
        self.net = network.Loopback()
        self.cluster = Cluster("ours", self.net, 1, 2,
                               settings={"performance": {"raft_multiplier": 1},
                                         "check_update_interval": "0s",
                                         "disable_http_unprintable_char_filter": True})
        self.s1, self.c1, self.c2 = self.cluster.agents
        self.c1.name = "c1.Example"  # too odd for a node identity
        self.c1.flags.append("-hcl=disable_remote_exec=false")
        self.hidden = self.net.address(9)
        self.c2.flags.append(f'-hcl=addresses {{ http = "{self.hidden}" }}')
        self.all = ["-node=s1", "-node=c1.Example", f"-node=c2@{network.host(self.hidden)}:8500"]
        self.token_file = self.cluster.folder + "/management.token"
        self.manager = "-token-file=" + self.token_file
        for agent in self.cluster.agents:
            agent.flags.append(f"-config-file={agent.data}.json")
            self.configure(agent)

    def configure(self, agent, **keys):
        with open(agent.data + ".json", "w") as file:
            json.dump({"acl": {"enabled": True, "enable_token_persistence": True,
                               "token_ttl": "0s", **keys}}, file)

    def cli(self, *words, status=0, at=None):
        done = subprocess.run(
            [OURS, *words], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
            timeout=60, cwd=self.cluster.folder,
            env={**os.environ, "CONSUL_HTTP_ADDR": network.host(at or self.s1.address) + ":8500"})
        assert status in (None, done.returncode), f"{words}: {done.returncode}\n{done.stdout}"
        return done.stdout

    def says(self, text, *words, status=2, at=None):
        out = self.cli("acl", *words, status=status, at=at)
        assert text in out, out
        return out

    def until_setup_says(self, text, *flags):
        wait_for(text, lambda: text in self.cli("acl", "setup", *flags, status=None), every=0.3)

    def objects(self):
        return [self.cli("acl", kind, "list", "-meta", self.manager) for kind in ("token", "policy")]

    def reports(self):
        return self.cli("kv", "get", "-keys", self.manager, "_acl-setup/").split()

    def restart_c1(self, **keys):
        self.c1.stop()
        self.configure(self.c1, **keys)
        self.c1.start()

    def set_default(self, policy):
        for agent in self.cluster.agents:
            self.configure(agent, default_policy=policy)
            self.cli("reload", self.manager, at=self.hidden if agent is self.c2 else agent.address)

    def application_works(self):
        """Each time with a new key, session and state of its check."""
        c1, fresh = self.c1, os.urandom(4).hex()
        assert c1.put("/v1/agent/service/register", '{"Name":"web","Check":{"TTL":"1h"}}')
        assert c1.put("/v1/agent/check/pass/service:web?note=" + fresh)
        wait_for("web", lambda: fresh in str(c1.get("/v1/health/service/web?passing")))
        assert "web" in c1.get("/v1/agent/services")
        session = c1.ask("PUT", "/v1/session/create", '{"Checks":[]}').json()["ID"]
        assert c1.put(f"/v1/kv/app/{fresh}?acquire={session}")
        assert c1.get("/v1/kv/app/?keys") == ["app/" + fresh]
        assert c1.get("/v1/session/info/" + session)
        assert c1.ask("DELETE", "/v1/kv/app/?recurse").status == 200
        assert c1.put("/v1/event/fire/deploy") and c1.get("/v1/operator/raft/configuration")
        assert all(c1.put(key) and c1.get(key) for key in ODD_KEYS)
        urllib.request.urlopen(f"http://{c1.host}:8500/v1/changes?key=followed&prefix=feed/").close()
        assert subprocess.run(["dig", "+short", "-p8600", "@" + c1.address, "web.service.consul",
                               network.record_type(c1.address)],
                              capture_output=True, text=True).stdout.strip() == c1.address

    def strangers_are_refused(self):
        for streamed in "followed", "feed/x":
            assert self.s1.ask("GET", "/v1/kv/" + streamed).status == 404
        for method, path, body in (
                ("PUT", "kv/other", ""), ("GET", "kv/other", None), ("GET", "acl/tokens", None),
                ("PUT", "agent/token/agent", "{}"), ("GET", "agent/self", None),
                ("PUT", "agent/service/register", '{"Name":"db"}'),
                ("PUT", "catalog/deregister", '{"Node":"c2"}')):
            assert self.s1.ask(method, "/v1/" + path, body).status == 403, path

    def all_is_allowed(self):
        for right in "key other", "service db", "node c2", "operator":
            self.cli("acl", "explain", "anonymous", *right.split(), "write")

    def waits_for_agents_without_acls(self):
        self.configure(self.c1, enabled=False)
        self.cluster.start()
        self.cluster.wait_for_leader()
        wait_for("three nodes", lambda: len(self.s1.get("/v1/catalog/nodes") or []) == 3)
        self.says("ACLs are disabled on: c1.Example\n", "setup")
        assert not os.path.exists(self.token_file)

    def installs_no_token_that_would_be_lost(self):
        self.restart_c1(enable_token_persistence=False)
        self.until_setup_says(
            "c1.Example: no token was installed on this agent. "
            "Reason: the agent would lose its token"
        )
        assert os.stat(self.token_file).st_mode & 0o777 == 0o600
        assert "Example" not in str(self.objects())

    def denies_nothing_while_an_agent_is_out_of_reach(self):
        self.restart_c1()
        self.until_setup_says("c1.Example: installed")
        self.application_works()
        self.says("These agents have no token yet: c2\n", "setup")
        self.says("c2: no token", "setup", f"-node=c2@{self.c1.host}:8500")
        self.all_is_allowed()

    def hands_out_a_token_for_an_agent_on_loopback(self):
        here = "setup", "-token-sink-file=none", "-agent-token-file=agent-c2.token"
        assert Http(self.hidden).ask("PUT", "/v1/kv/only-on-c2/x").status == 200
        self.says("Wrote its token to agent-c2.token", "setup")
        assert os.stat(self.cluster.folder + "/agent-c2.token").st_mode & 0o777 == 0o600
        self.says("These agents have no token yet: c2\n", "setup")
        self.says('cannot install the token "Agent c2 of dc1', *here, status=1)
        self.says("not the token that `acl setup` has created for the agent c2", "setup",
                  "-agent-token-file=management.token", status=1, at=self.hidden)
        self.says("c2 has its token", *here, status=0, at=self.hidden)
        assert '"only-on-c2/"' in self.says("c2: has its token, and has reported", "setup", "-no-deny")
        self.all_is_allowed()

    def takes_no_old_report(self):
        key, = [key for key in self.reports() if "-c2-" in key]
        for report in "junk", '{"Time": "1"}':
            self.cli("kv", "put", self.manager, key, report)
            self.says("These agents were not queried: c2\n", "setup")

    def keeps_the_management_token_from_other_agents(self):
        seen = []

        class Recorder(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                seen.append(self.path + str(self.headers))
                self.wfile.write(b"HTTP/1.0 200 OK\r\n\r\n{}")

        with network.server_at(http.server.HTTPServer, self.c2.address, 8500, Recorder) as server:
            threading.Thread(target=server.serve_forever, daemon=True).start()
            self.cli("acl", "setup", self.manager, status=2)
            server.shutdown()
        with open(self.token_file) as file:
            assert "X-Consul-Token" in str(seen) and file.read().strip() not in str(seen)

    def denies_only_what_was_not_used(self):
        self.says("c2: has token", "setup", "-no-deny", "-node=c2", at=self.hidden)
        self.says("All other requests now need a token", "setup")
        assert not self.reports()
        self.application_works()
        self.strangers_are_refused()
        assert "c1.Example: hello" in self.cli("exec", self.manager, "echo hello")

    def changes_nothing_when_run_again(self):
        before = self.objects()
        self.says("c2: has token", "setup", *self.all)
        assert self.objects() == before

    def ends_when_all_deny_by_default(self):
        self.says('default_policy is still "allow" on', "setup", "-finish")
        self.set_default("deny")
        self.says("acl setup -finish", "setup", status=0)
        assert "setup-deny" in str(self.objects())
        self.says("Finished", "setup", "-finish", status=0)
        self.says("All agents deny by default", "setup", *self.all, status=0)
        assert "setup-deny" not in str(self.objects())
        self.application_works()
        self.strangers_are_refused()
        assert "blocked by ACLs" not in str(list(self.cluster.tails(1000)))

    def tls_check_reads_the_settings_with_a_token(self):
        assert "reported by the agent" not in self.cli("tls", "check", status=2)
        assert "reported by the agent" in self.cli("tls", "check", self.manager, status=2)

    def explain_takes_accessors_and_secrets(self):
        accessor, secret = re.findall(r"ID: +(\S+)", self.cli(
            "acl", "token", "create", self.manager, "-service-identity=db"))
        for token in ([self.manager, accessor], [self.manager, accessor[:8]], [secret],
                      ["-token=" + secret, "self"]):
            for at in self.s1.address, self.c1.address:
                self.says('service identity "db"', "explain", *token, "service", "db", "write",
                          status=0, at=at)
        self.says("Denied", "explain", secret, "operator", "read")
        self.says('service "db" { policy = "write" }', "explain", secret, status=0)
        self.says("lacks acl:read", "explain", accessor, status=1)

    def mistakes_are_named(self):
        with open(self.cluster.folder + "/nul.hcl", "w") as file:
            file.write('acl = "write"\0acl = "deny"')
        for text, line in (
                ("Missing TOKEN", "explain"), ('resource "x"', "explain self x read"),
                ("key NAME ACCESS", "explain self key read"),
                ('access "list"', "explain self node n list"), ("one line", "explain a\nb"),
                ("-undo must be", "setup -undo=enable"), ('named "x"', "setup -node=x"),
                ("cannot be combined", "setup -finish -undo=deny"),
                ("no such file", "setup -agent-token-file=x"),
                ("NUL byte", "policy create -name=x -rules=@nul.hcl"),
                ("No such policy ID", f"token create {self.manager} -policy-id=")):
            self.says(text, *line.split(" "), status=1)

    def recover_works_on_the_leader_only(self):
        self.says("already has a management token", "setup", "-token-sink-file=lost")
        for folder in self.c1.data, "missing":
            self.says(f"the leader, {self.s1.host}", "recover", "-data-dir=" + folder, status=1)
        token = json.loads(self.cli("acl", "recover", "-format=json", "-data-dir=" + self.s1.data))
        self.cli("acl", "explain", token["SecretID"], "acl", "write")
        self.says("no longer allowed", "bootstrap", status=1)
        assert "reset" not in str(os.listdir(self.s1.data) + os.listdir(self.c1.data))

    def every_step_can_be_undone(self):
        self.says("would stop DNS", "setup", "-undo=agents")
        self.set_default("allow")
        self.says("All other requests now need a token", "setup", "-force")
        self.strangers_are_refused()
        self.cli("acl", "setup", "-undo=deny")
        self.all_is_allowed()
        self.says("These agents still have their token: c2\n", "setup", "-undo=agents")
        self.cli("acl", "setup", "-undo=agents", *self.all)
        assert "setup" not in str(self.objects())
        self.application_works()

    def an_agent_of_consul_gets_a_token_too(self):
        need_real()
        real = Agent("real", "c3", self.net.address(4), self.cluster.folder, self.c1.flags)
        self.cluster.clients.append(real)
        real.start()
        self.until_setup_says("that their callers have used: c3\n", "-node=c3")
        with open(real.data + "/acl-tokens.json") as file:
            self.cli("acl", "explain", json.load(file)["agent"], "node", "c3", "write")


def main():
    network.private()
    s = Setup()
    with Tap() as tap:
        try:
            for step in (
                    s.waits_for_agents_without_acls, s.installs_no_token_that_would_be_lost,
                    s.denies_nothing_while_an_agent_is_out_of_reach,
                    s.hands_out_a_token_for_an_agent_on_loopback, s.takes_no_old_report,
                    s.keeps_the_management_token_from_other_agents,
                    s.denies_only_what_was_not_used, s.changes_nothing_when_run_again,
                    s.ends_when_all_deny_by_default, s.tls_check_reads_the_settings_with_a_token,
                    s.explain_takes_accessors_and_secrets,
                    s.mistakes_are_named, s.recover_works_on_the_leader_only,
                    s.every_step_can_be_undone, s.an_agent_of_consul_gets_a_token_too):
                if not tap.test(step.__name__.replace("_", " "), step):
                    tap.note("\n".join(s.cluster.tails()))
                    break
        finally:
            s.cluster.end()


if __name__ == "__main__":
    main()
