#!/usr/bin/env python3
"""A second datacenter from one line of the first, with shared tokens and a shared mesh."""

import json
import os
import shlex
import tempfile
from pathlib import Path

from enroll_operator import Operator, lines_in, value_of, without

from harness import network
from harness.cases import run_steps
from harness.comparisons import contains, same
from harness.manual import section
from harness.programs import PROGRAM, run
from harness.tap import Tap
from harness.waits import soon, wait_for

TRUST = "/v1/operator/enroll/trust"


def resolves(machine, name):
    kind = network.record_type(machine.address)
    words = "dig", "+short", "+tries=1", "-p8600", "@" + machine.address, name, kind
    return run(*words, status=None).strip()


class Story(Operator):
    def get(self, machine, path):
        return machine.get(f"{path}{'&' if '?' in path else '?'}token={self.manager}")

    def as_printed(self, number):
        """Returns the flags of the line that a command of the manual prints."""
        command = section("operate/datacenters.md", "Add a datacenter to an enrolled cluster")[
            number
        ]
        (line,) = lines_in(self.does(*shlex.split(command)[1:]))
        return line

    def prepares(self):
        """the primary prints one line for a new name"""
        self.a1, self.b1, self.b2, self.c1 = map(self.machine, ("a1", "b1", "b2", "c1"))
        self.a1.enroll("create", f"-dir={self.folder}", status=2)
        self.a1.start()
        self.a1.enroll("create", f"-dir={self.folder}")
        self.manager = (self.folder / "admin/management.token").read_text().strip()
        run(PROGRAM, "tls", "ca", "create", cwd=self.parent)
        self.retired = Path(self.parent, "consul-agent-ca.pem").read_text()
        record = {"Serial": 7, "Step": "done", "Retired": self.retired}
        record["Authority"] = (self.folder / "admin/ca.pem").read_text()
        assert self.a1.put(f"{TRUST}?token={self.manager}", json.dumps(record))
        for text, *flags in (
            ("must be given together", "-role=datacenter"),
            ("must be given together", "-new-dc=dc2"),
            ("Invalid -new-dc", "-role=datacenter", "-new-dc=a.b"),
            ("dc1 exists", "-role=datacenter", "-new-dc=dc1"),
        ):
            contains(self.does("enroll", "token", "create", *flags, status=1), text)
        self.first_line = self.as_printed(0)
        self.b1.refuses("-new-dc is required", "join", *without(self.first_line, "-new-dc"))
        self.b1.refuses("must differ", "join", *self.first_line, "-new-dc=dc1")
        self.a1.refuses("enrolled as the server a1 in dc1", "join", *self.first_line)

    def resumes(self):
        """a machine that is killed before each of its files goes on, and no other can"""
        machine, line = self.machine("killed"), self.line("-role=datacenter", "-new-dc=dc2")
        renames = "?rename,?renameat,renameat2"

        def run_until_file(number):
            fault = f"inject={renames}:signal=KILL:when={number}"
            words = "strace", "-e", "trace=" + renames, "-e", fault, *machine.words("join", *line)
            return run(*words, status=None)

        # The secret and the CA are saved before the call, and the third file after it.
        for number in 1, 2, 3:
            contains(run_until_file(number), "killed by SIGKILL")
        contains(self.does("enroll", "token", "list"), "Founds dc2 [used for dc2 by machine ")
        self.b2.refuses("Finish `enroll join` on the machine that has used", "join", *line)
        machine.refuses("give the same -new-dc", "join", *line, "-new-dc=dc3")
        # Each run saves one more file.
        wait_for("all files", lambda: "run this command again" in run_until_file(2))

    def founds(self):
        """that line founds the datacenter once, prints its lines, and may be repeated"""
        b1, line = self.b1, self.first_line
        contains(b1.enroll("join", *line, status=2), "run this command again")
        contains(b1.enroll("join", *line, "-timeout=100ms", status=1), "8300 and 8302")
        b1.start()
        self.server_line, self.client_line = lines_in(b1.enroll("join", *line))
        same(value_of(self.client_line, "-dc"), "dc2")
        peers = b1.files()["proconsul.peers.hcl"]
        assert "bootstrap_expect = 0" in peers and self.a1.host + ":8301" not in peers, peers
        contains(peers, self.a1.host + ":8302")
        assert self.manager not in "".join(b1.files().values())
        trust = self.get(b1, TRUST)
        same((trust["Serial"], trust["Retired"]), (7, self.retired))
        self.b2.refuses("-role=datacenter -new-dc=dc2", "join", *line)
        b1.stop()
        b1.start()
        before = b1.files()
        again = lines_in(b1.enroll("join", *line))
        same(
            [value_of(one, "-join-token") for one in again],
            [value_of(one, "-join-token") for one in (self.server_line, self.client_line)],
        )
        assert b1.files() == before

    def grows(self):
        """further machines enroll there, and the operator manages its tokens from the primary"""
        self.b2.enroll("join", *self.server_line)
        files = self.b2.files()
        contains(files["proconsul.peers.hcl"], self.a1.host + ":8302")
        contains(files["proconsul.machine.hcl"], "enable_token_replication")
        self.sees("b1", "catalog", "nodes", "-datacenter=dc2")
        line = self.as_printed(1)
        self.c1.enroll("join", *line)
        for machine in self.b2, self.c1:
            machine.start_and_join()
        self.sees(r"(?s)( true .*){2}", "operator", "raft", "list-peers", "-datacenter=dc2")
        name = value_of(line, "-join-token").split(".")[1]
        contains(self.does("enroll", "token", "list", "-datacenter=dc2"), name)
        assert name not in self.does("enroll", "token", "list")
        self.does("enroll", "token", "revoke", "-datacenter=dc2", name)
        self.machine("x").refuses("-datacenter=dc2", "join", *line)
        machines = self.get(self.b1, "/v1/operator/enroll/machines")
        same([machine["Name"] for machine in machines], ["b1", "b2", "c1"])

    def shares(self, name="web"):
        """tokens, intentions, the mesh's CA and DNS work across both"""
        create = "acl", "token", "create", "-service-identity=" + name, "-format=json"
        token = "token=" + json.loads(self.does(*create))["SecretID"]
        self.does("intention", "create", "api", name)
        service = json.dumps({"Name": name, "Port": 80})
        wait_for("a service", lambda: self.c1.put("/v1/agent/service/register?" + token, service))
        leaf = wait_for("a leaf", lambda: self.c1.get(f"/v1/agent/connect/ca/leaf/{name}?{token}"))
        contains(leaf["ServiceURI"], "/dc/dc2/")
        root, chain = Path(self.parent, "root.pem"), Path(self.parent, "chain.pem")
        root.write_text(self.get(self.a1, "/v1/connect/ca/roots")["Roots"][0]["RootCert"])
        chain.write_text(leaf["CertPEM"])
        run("openssl", "verify", "-CAfile", root, "-untrusted", chain, chain)
        check = f"/v1/connect/intentions/check?source=api&destination={name}&{token}"
        wait_for("the intention", lambda: self.c1.get(check) == {"Allowed": True})
        wait_for("dc2", lambda: resolves(self.a1, name + ".service.dc2.consul") == self.c1.address)
        wait_for("dc1", lambda: resolves(self.c1, "a1.node.dc1.consul") == self.a1.address)
        self.sees(r"(?m)^b1 .*lan=", "catalog", "nodes", "-detailed", "-datacenter=dc2")
        for server in self.b1, self.b2:
            assert "replication token lacks" not in Path(server.log).read_text()

    def replaces(self):
        """one replacement gives both datacenters new secrets"""
        words = PROGRAM, "enroll", "replace", f"-dir={self.folder}"
        begin = *words, "-timeout=1s", "all"
        wait_for("the servers", lambda: "b2 in dc2: it needs" in run(*begin, status=2))
        for server in self.b1, self.a1, self.b2:
            env = os.environ | {"PROCONSUL_RUN_DIR": server.find_run_dir()}
            accept = PROGRAM, "enroll", "accept", f"-config-dir={server.etc}"
            run(*accept, self.folder / "admin/for-servers.json", env=env)
        contains(run(*words), "Replaced the CA and the cluster's tokens")
        self.manager = (self.folder / "admin/management.token").read_text().strip()
        same(self.get(self.b1, TRUST)["Authority"], (self.folder / "admin/ca.pem").read_text())
        self.shares("cache")

    def remembers(self):
        """env keeps its datacenter, and a replacement waits for one that is not there"""
        env = (self.folder / "admin/env").read_text()
        script = '. "$0/admin/env" && CONSUL_HTTP_ADDR=https://$1:8501 "$2" members'
        contains(run("sh", "-c", script, self.folder, self.b1.host, PROGRAM), "c1")
        same((self.folder / "admin/env").read_text(), env)
        self.line("-role=datacenter", "-new-dc=dc3")
        words = PROGRAM, "enroll", "replace", f"-dir={self.folder}"
        contains(run(*words, "gossip-key", status=1), "dc3 is missing from the WAN pool")
        contains(run(*words, "-timeout=1s", "ca", status=2), "datacenter dc3: none of its servers")

    def restarts(self):
        """all of that works after a restart of every machine"""
        self.end()
        for machine in self.a1, self.b1, self.b2, self.c1:
            machine.start()
        self.sees("Success", "kv", "put", "-datacenter=dc2", "back", "again")
        self.shares("db")

    def monitors(self):
        """Prometheus gets the agents of both datacenters, and keeps those of a failed one"""
        (
            self.folder / "admin/replacement.json"
        ).unlink()  # gives up the replacement that waits for dc3
        external = json.dumps({"Node": "external", "Address": "192.0.2.7"})
        path = f"/v1/catalog/register?token={self.manager}"
        wait_for("an external node", lambda: self.b1.put(path, external))
        machines = {"a1": "dc1", "b1": "dc2", "b2": "dc2", "c1": "dc2"}
        wanted = [
            {
                "targets": [getattr(self, name).host + ":8501"],
                "labels": {"instance": name, "dc": dc},
            }
            for name, dc in machines.items()
        ]
        refresh = PROGRAM, "enroll", "refresh", f"-dir={self.folder}"

        def targets():
            run(*refresh)
            return json.loads((self.folder / "admin/prometheus/targets.json").read_text())

        soon(targets, wanted)
        for server in self.b1, self.b2:
            server.kill()
        contains(run(*refresh), "the agents of datacenter dc2 could not be listed")
        same(targets(), wanted)


def main():
    network.private()
    with Tap() as tap, tempfile.TemporaryDirectory() as parent:
        story = Story(parent)
        try:
            steps = (
                story.prepares,
                story.resumes,
                story.founds,
                story.grows,
                story.shares,
                story.replaces,
                story.restarts,
                story.remembers,
                story.monitors,
            )
            run_steps(tap, steps)
        finally:
            story.end()


if __name__ == "__main__":
    main()
