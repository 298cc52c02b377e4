"""Follows the start of docs/start/cluster.md as printed, from the zip, on five bare machines."""

import re

from harness.bare_machine import BareMachine
from harness.last_line import GREP_CALM
from harness.manual import section
from harness.offline_ca_guide import Network, Walk
from harness.waits import wait_for

NAMES = ("s1", "s2", "s3", "app1", "app2")
SSH = """#!/bin/sh
pid=$(cat "$MACHINES/${1#root@}.pid") && shift
exec nsenter -t "$pid" -m -u -i -n -p -C env -i PATH=/usr/local/bin:/usr/sbin:/usr/bin \\
    sh -c "cd /root; $*"
"""
SCP = """#!/bin/bash
for word; do
    [[ $word =~ ^root@(.*):(.*) ]] &&
        word=/proc/$(cat "$MACHINES/${BASH_REMATCH[1]}.pid")/root/root/${BASH_REMATCH[2]}
    words+=("$word")
done
exec cp "${words[@]}"
"""
ENV = ". cluster/admin/env\n"
VOTERS = "test $(consul status | grep -Ec ':8300 +(leader|follower) +yes ') = 3"


class Enrolled(Walk):
    def __init__(self, folder):
        super().__init__(folder)
        (self.folder / "ssh").write_text(SSH)
        (self.folder / "scp").write_text(SCP)

    def note_pid(self, machine):
        (self.folder / f"{machine.name}.pid").write_text(str(machine.first))

    def is_well(self):
        self.machines[0].eventually(VOTERS)
        for machine in self.machines:
            machine.eventually("consul status | tee /dev/stderr | " + GREP_CALM)

    def has_key(self):
        ask = ENV + "ssh root@app1 consul kv get -token=$CONSUL_HTTP_TOKEN kept"
        wait_for("the key", lambda: self.shell(ask, False).stdout == "yes\n", every=0.5)

    def lose(self, *machines):
        for machine in machines:
            machine.shell("systemctl kill -s KILL 'proconsul-*d.service'")
            machine.shell("consul install -undo -purge")
            machine.shell("cd /root; rm -rf cluster; ./consul install")

    def boot(self):
        """five bare machines boot"""
        net = Network(len(NAMES))
        for number, name in enumerate(NAMES, 1):
            machine = BareMachine(name, net.address(number), str(self.folder))
            self.machines.append(machine)
            machine.prepare(f"/proc/{net.holders[number].pid}/ns/net")
            self.note_pid(machine)

    def enrolls(self):
        """two commands on each machine make a cluster, and the clients share one line"""
        first, server, client = section("start/cluster.md", "Two commands on each machine")
        assert [len(block.splitlines()) for block in (first, server, client)] == [2, 2, 2]
        said = self.machines[0].shell("cd /root\n" + first)
        for block, machines in (server, self.machines[1:3]), (client, self.machines[3:]):
            install, shown = block.splitlines()
            (line,) = re.findall(r"\S+".join(map(re.escape, re.split(r"\.{3,}", shown))), said)
            for machine in machines:
                machine.shell(f"cd /root\n{install}\n{line}")
        self.is_well()

    def is_secured(self):
        """the audits are clean, no unit has failed, and a request needs a token"""
        for machine in self.machines:
            machine.shell("consul audit")
            assert "Scheduled restart job" not in machine.shell("journalctl -o cat"), machine.name
            assert "Permission denied" in machine.shell("consul kv put kept no", False)[0]

    def backs_up(self):
        """each server has its timer, and can make a backup"""
        for machine in self.machines[:3]:
            machine.shell("systemctl is-active proconsul-backup.timer")
            machine.shell("systemctl start proconsul-backup; ls /var/lib/proconsul-backup/*.snap")

    def serves_operator(self):
        """the copy of cluster/admin/ works on another machine"""
        (block,) = section("start/cluster.md", "Your own machine")
        said = self.shell(block).stdout
        assert sorted(re.findall(r"(?m)^(\w+) .* alive ", said)) == sorted(NAMES), said
        self.shell(ENV + "proconsul tls check; proconsul kv put kept yes")

    def reboots(self):
        """a reboot of all machines needs no command"""
        for machine in self.machines:
            machine.begin_reboot()
        for machine in self.machines:
            machine.await_reboot()
            self.note_pid(machine)
        self.is_well()
        self.has_key()

    def changes(self):
        """the gossip key changes, a server is replaced, and a client is removed"""
        self.shell(ENV + section("operate/enrollment.md", "Change the gossip key")[0])
        self.lose(self.machines[2])
        self.shell(
            ENV
            + re.sub(r"\bs[14]\b", "s3", section("operate/machines.md", "Replace a dead server")[1])
        )
        self.shell(ENV + section("operate/machines.md", "Remove a client")[0])
        self.machines.pop().kill()
        self.is_well()
        assert "app2" not in self.shell(ENV + "proconsul enroll list").stdout

    def recovers(self):
        """after the loss of all servers, a backup brings back the data and the client"""
        self.shell(ENV + "proconsul snapshot save saved.snap")
        self.lose(*self.machines[:3])
        self.shell("backup=saved.snap\n" + section("operate/recovery.md", "The servers")[0])
        self.shell(ENV + section("operate/recovery.md", "The clients")[0])
        self.has_key()
        self.is_well()
        check = ENV + section("operate/recovery.md", "Checking the result")[0]
        self.shell(check.replace("proconsul status", "until proconsul status; do sleep 1; done"))
        self.machines[-1].shell("systemctl restart proconsul.target")  # for a new certificate
        self.has_key()
