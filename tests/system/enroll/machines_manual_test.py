#!/usr/bin/env python3
"""Follows docs/operate/machines.md on machines with systemd, while an application writes.

system/commands/cluster_manual_test.py follows the section on a dead server."""

import re
import tempfile

from harness import network
from harness.background import Loop
from harness.bare_machine import BareMachine
from harness.cases import run_steps
from harness.cluster_guide import ENV, Enrolled
from harness.comparisons import contains, same
from harness.manual import section
from harness.offline_ca_guide import Network
from harness.tap import Tap
from harness.waits import wait_for

NAMES = "s1", "s2", "s3", "app1", "app2", "s4", "s5"  # at 10.0.0.1 and up


def blocks(heading, **instead):
    """Returns the commands of a section, with other servers in place of those of the page."""
    found = section("operate/machines.md", heading)
    for old, new in instead.items():
        found = [b.replace(old, new).replace(address(old), address(new)) for b in found]
    return found


def address(name):
    return f"10.0.0.{NAMES.index(name) + 1}"


def voters_in(status):
    return sorted(re.findall(r"(?m)^(\w+) +\S+:8300 +(?:leader|follower) +yes ", status))


class Reader(Enrolled):
    def __init__(self, folder):
        super().__init__(folder)
        self.servers, self.acknowledged, self.writer = {"s1", "s2", "s3"}, set(), None

    def machine(self, name):
        return self.machines[NAMES.index(name)]

    def type(self, script):
        done = self.shell(ENV + script)
        return done.stderr + done.stdout

    def write(self):
        key = f"load/{self.writer.count if self.writer else 0}"
        put = f"proconsul kv put -token={self.token} {key} 1"
        if self.machine("app1").shell(put, False)[1] == 0:
            self.acknowledged.add(key)

    def settle(self, script=None):
        """Wait until a `status` shows no fault, exactly our servers vote, and writes succeed."""
        script = script or blocks("Before you begin")[0]

        def is_whole():
            done = self.shell(ENV + script, False)
            return done.returncode == 0 and voters_in(done.stdout) == sorted(self.servers)

        wait_for(f"the votes of {self.servers}", is_whole, 240, 1)
        count = len(self.acknowledged)
        wait_for("a write", lambda: len(self.acknowledged) > count)

    def leader(self):
        return re.search(r"The leader is (\w+)", self.type("proconsul status"))[1]

    def add(self, name):
        self.type(*blocks("Add a server", s4=name))
        self.servers.add(name)
        self.settle()

    def remove(self, name):
        leave, remove = blocks("Remove a working server", s3=name)
        contains(
            self.type(leave), f"Note: this command acts on the agent {name} at {address(name)}:8501"
        )
        contains(self.type(remove), f"Removed the server {name}.")
        self.servers.remove(name)
        self.settle()

    def reboot(self, name, script):
        self.shell(script, False)  # the end of the machine may end the command too
        self.machine(name).await_reboot()
        self.note_pid(self.machine(name))


def starts(r):
    """three servers and a client enroll, and the writes begin"""
    net = Network(len(NAMES))
    for number, name in enumerate(NAMES, 1):
        machine = BareMachine(name, address(name), str(r.folder))
        r.machines.append(machine)
        machine.boot(
            MACHINE_NETWORK=f"--network-namespace-path=/proc/{net.holders[number].pid}/ns/net"
        )
        machine.shell(f"hostname {name}; hostname >/etc/hostname")
        r.note_pid(machine)
    said = r.shell("ssh root@s1 proconsul enroll create -consul-version=1.22").stdout
    server, client = re.findall(r"(?m)^ +(\S+ enroll join .*)", said)
    r.shell(f"ssh root@s2 {server}; ssh root@s3 {server}; ssh root@app1 {client}")
    r.shell(section("start/cluster.md", "Your own machine")[0])
    r.token = r.type("echo $CONSUL_HTTP_TOKEN").strip()
    r.writer = Loop("the writer at app1", r.write, 0.2)
    r.settle()


def adds_client(r):
    """a client is added"""
    contains(r.type(*blocks("Add a client")), "The agent has joined")


def replaces_first(r):
    """the leader, which env names first, is replaced, and no other server leaves"""
    r.add("s4")
    r.remove("s1")


def replaces_follower(r):
    """a follower is replaced"""
    r.add("s5")
    r.remove("s3" if r.leader() == "s2" else "s2")


def reboots(r):
    """each server reboots, and so does a client"""
    for name in sorted(r.servers):
        reboot, check = blocks("Reboot the servers", s2=name)
        r.reboot(name, reboot)
        r.settle(check)
    r.reboot("app2", *blocks("Reboot a client"))
    r.machine("app2").eventually("proconsul members -status=alive | grep ^app1")
    r.settle()


def removes_client(r):
    """a client is removed"""
    r.type(*blocks("Remove a client"))
    r.settle()
    listed = re.findall(r"(?m)^(\w+) .* enrolled$", r.type("proconsul enroll list"))
    same(set(listed), r.servers | {"app1"})


def keeps_writes(r):
    """no acknowledged write is lost"""
    r.writer.finish()
    same(r.acknowledged - set(r.type("proconsul kv get -keys load/").split()), set())


def main():
    network.private()
    with Tap() as tap, tempfile.TemporaryDirectory(prefix="machines-") as folder:
        if not network.is_private():
            tap.skip("docs/operate/machines.md", network.can_unshare())
            return
        reader = Reader(folder)
        try:
            steps = starts, adds_client, replaces_first, replaces_follower, reboots, removes_client
            run_steps(tap, (*steps, keeps_writes), reader)
        finally:
            if reader.writer:
                reader.writer.end()
            reader.end(tap)


if __name__ == "__main__":
    main()
