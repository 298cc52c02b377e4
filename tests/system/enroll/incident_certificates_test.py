#!/usr/bin/env python3
"""All certificates of a secured cluster expire, and docs/operate/offline-ca.md brings it back.

The agents and the commands share a wall clock that the test sets forward. At the end, `init` is
killed at each step of a change of the gossip key.
"""

import itertools
import json
import os
import re
import shutil
import signal
import subprocess
import tempfile
import time
from pathlib import Path

from harness import network
from harness.agents import Clock
from harness.init_folders import Folder, Machine
from harness.programs import PROGRAM, ROOT, run
from harness.tap import Tap
from harness.waits import wait_for

NAMES = "s1", "s2", "s3", "app1"
# The manual's commands, for machines that are folders. Each prints its name.
PRELUDE = """
proconsul() { echo ran proconsul; "$PROGRAM" "$@"; }
scp() { echo ran scp; to=${3#root@}; cp -r "$2" "$MACHINES/${to%%:*}.d"; }
"""


class Incident:
    def __init__(self, parent):
        self.parent, self.folder, net = parent, Folder(parent), network.Loopback()
        addresses = {name: net.address(number) for number, name in enumerate(NAMES, 1)}
        *servers, client = (f"{name}@{address}" for name, address in addresses.items())
        self.flags = "-server=" + ",".join(servers), "-client=" + client
        self.folder.init(*self.flags)
        self.token = "?token=" + self.folder.tokens()["management"][1]
        self.machines = [Machine(*pair, parent, self.folder) for pair in addresses.items()]
        self.clock = Clock(self.machines[0], parent)
        for machine in self.machines:
            machine.environment = self.machines[0].environment
        self.variables = {**os.environ, **self.machines[0].environment}
        self.variables.update(PROGRAM=PROGRAM, MACHINES=parent)

    def shell(self, script, status=0):
        options = {"cwd": self.folder.path.parent, "env": self.variables, "status": status}
        return run("sh", "-ec", PRELUDE + script, **options)

    def writes(self, machine):
        return machine.put("/v1/kv/probe" + self.token, b"1", timeout=20)

    def works(self, machines):
        for machine in machines:
            wait_for(f"a write through {machine.name}", lambda m=machine: self.writes(m), 120, 0.3)

    def restart_on(self, day):
        for machine in self.machines:
            machine.kill()
        self.clock.set(day * 86400)
        for machine in self.machines:
            machine.start()

    def stops_on(self, day):
        self.restart_on(day)
        server = self.machines[1]
        words = [PROGRAM, "status", "-run-dir=" + server.find_run_dir()]

        def advises():
            said = subprocess.run(words, capture_output=True, text=True).stdout
            return "has an expired certificate" in said and "init -renew" in " ".join(said.split())

        wait_for("the advice of status", advises, 120, 1)
        assert not self.writes(server) and not self.writes(self.machines[-1])

    def recovers(self):
        part = Path(ROOT, "docs/operate/offline-ca.md").read_text().split("\n### Renew\n")[1]
        begun, pids = time.monotonic(), [machine.process.pid for machine in self.machines]
        said = self.shell(re.search(r"(?s)```sh\n(.*?)```", part)[1])
        assert re.findall(r"(?m)^ran (\w+)", said) == ["proconsul"] + ["scp"] * len(NAMES), said
        self.works(self.machines)
        print(f"# writes work everywhere after {time.monotonic() - begun:.1f} s", flush=True)
        assert pids == [machine.process.pid for machine in self.machines if machine.running()]
        assert self.shell(". cluster/admin/env; proconsul kv get kept").endswith("\nyes\n")

    def end_together(self):
        """`tls init` signs with the same CA, and gives all its certificates one year."""
        tls = Path(self.parent, "tls")
        tls.mkdir()
        for name in "ca.pem", "ca-key.pem":
            shutil.copy(self.folder.path / "admin" / name, tls / ("consul-agent-" + name))
        run(PROGRAM, "tls", "init", f"-dir={tls}", *self.flags)
        for machine in self.machines:
            source = tls / "dc1" / machine.name / "certs"
            shutil.copytree(source, machine.etc / "certs", dirs_exist_ok=True)
        self.restart_on(0)
        self.works(self.machines)
        self.shell(". cluster/admin/env; proconsul kv put kept yes")
        self.stops_on(366)

    def end_apart(self):
        self.restart_on(366 + 366)
        self.works(self.machines[1:])
        first = self.machines[0]
        assert not self.writes(first), "the certificate of s1 should have expired"

    def all_end(self):
        self.stops_on(366 + 460)
        assert "expired" in self.shell("proconsul init", status=1)
        self.recovers()

    def authority_ends(self):
        self.stops_on(1830)
        assert "To create a new CA" in self.shell("proconsul init -renew", status=1)
        self.shell("mkdir old; mv cluster/admin/ca.pem cluster/admin/ca-key.pem old")
        self.recovers()

    def survives_kills(self):
        """A change has two kinds of steps: it renames a file, or sends a request."""
        command = '"$PROGRAM" init -new-gossip-key'
        for call in "/^rename", "sendto":
            for count in itertools.count(1):
                before = self.folder.gossip_keys()
                kill = f"strace -o /dev/null -e inject={call}:signal=KILL:when={count}"
                said = self.shell(f"{kill} {command} || echo status $?")
                was_killed = f"status {128 + signal.SIGKILL}" in said
                if was_killed:
                    self.shell(command)
                (key,) = self.folder.gossip_keys()
                assert key not in before, said
                pools = self.machines[0].get("/v1/operator/keyring" + self.token, 60)
                assert [pool["Keys"] for pool in pools] == [{key: 3}, {key: 4}], json.dumps(pools)
                if not was_killed:
                    break
            assert count > 5, f"only {count - 1} kills at {call}"
            print(f"# {count - 1} kills at {call}", flush=True)

    def end(self, tap):
        for machine in self.machines:
            machine.kill()
            if tap.bad:
                tap.note("\n".join(Path(machine.log).read_text().splitlines()[-15:]))


def main():
    network.private()
    with Tap() as tap, tempfile.TemporaryDirectory(prefix="incident-") as parent:
        os.chmod(parent, 0o755)
        incident = Incident(parent)
        try:
            for name, step in (
                ("certificates that end together stop the cluster", incident.end_together),
                ("one command, and one copy for each machine, bring it back", incident.recovers),
                ("with the dates of init, the same day costs one server", incident.end_apart),
                ("the same steps work after all have expired, cli.pem too", incident.all_end),
                ("and with a new CA, after the old one has expired", incident.authority_ends),
                (
                    "a change of the gossip key survives kill -9 at any step",
                    incident.survives_kills,
                ),
            ):
                if not tap.test(name, step):
                    break
        finally:
            incident.end(tap)


if __name__ == "__main__":
    main()
