#!/usr/bin/env python3
"""`enroll create` and `join` when addresses, interfaces, clocks, names and the CA change."""

import json
import os
import pty
import re
import shutil
import subprocess
import tempfile
from pathlib import Path

from enroll_operator import Machine, Operator, lines_in, value_of, without

from harness import network
from harness.agents import Clock
from harness.cases import run_steps
from harness.comparisons import contains, same
from harness.programs import PROGRAM, run
from harness.tap import Skip, Tap
from harness.waits import wait_for

IDENTITY, PEERS = "proconsul.machine.hcl", "proconsul.peers.hcl"
OLD_TEMPLATE = json.dumps(
    '{{ GetAllInterfaces | include "name" "^gone0$" | include "type" "ipv4" | attr "address" }}'
)
ENV = '. "$0/admin/env" && exec "$@"'
NAT = """table ip nat {{
    chain in {{ type nat hook prerouting priority -100; ip daddr {outer} dnat to {inner}; }}
    chain out {{ type nat hook postrouting priority 100; ip saddr {inner} snat to {outer}; }}
}}"""


def ip(*commands):
    for command in commands:
        run("ip", *command.split())


def yields(machine):
    """Returns the address of bind_addr, which an error shows if a second one follows it."""
    template = json.loads(re.search(r"bind_addr += (.*)", machine.files()[IDENTITY])[1])
    probe = Path(machine.data + ".probe.json")
    settings = {"data_dir": "/none", "bind_addr": "127.0.0.1"}
    probe.write_text(json.dumps(settings | {"advertise_addr": template + " 192.0.2.1"}))
    found = re.search(r"addresses found: (\S+)", run(PROGRAM, "validate", probe, status=None))
    return found and found[1]


def lose_template(machine):
    """Gives a machine the files of 19.0.0, for an interface that is gone."""
    path = machine.etc / IDENTITY
    text = re.sub(r"bind_addr .*", lambda _: "bind_addr = " + OLD_TEMPLATE, path.read_text())
    path.write_text(text + f"addresses {{ https = {OLD_TEMPLATE} }}\n")


class FoundingOperator(Operator):
    def create(self, machine, *flags, **options):
        return machine.enroll("create", f"-dir={self.folder}", *flags, **options)

    def found(self, machine, *flags):
        self.create(machine, *flags, status=2)
        machine.start()
        return lines_in(self.create(machine, *flags))

    def is_registered(self, machine):
        """Only the agent itself, with a valid token, registers its own addresses."""
        self.sees(rf"(?m)^{machine.name} .*lan=", "catalog", "nodes", "-detailed")


def follows(o):
    """bind_addr survives a new address and a renamed interface, and waits for a late one"""
    if not network.is_private():
        raise Skip("needs root")
    s1, c1 = (Machine(name, "10.88.0.5", o.parent) for name in ("s1", "c1"))
    o.machines += [s1, c1]
    s1.own, c1.own = without(s1.own, "-bind"), without(c1.own, "-bind")
    ip("link add lan0 type veth peer name docker0", "link set lan0 up", "link set docker0 up")
    try:
        ip("address add 10.88.0.5/24 dev lan0", "address add 172.17.0.1/16 dev docker0")
        _, line = o.found(s1)
        ip("address add 10.88.0.9/24 dev docker0")
        c1.enroll("join", *line)
        lose_template(c1)
        contains(c1.enroll("join", *line), "Enrolled from the address 10.88.0.5")
        s1.stop()
        ip("address del 10.88.0.5/24 dev lan0")
        same(yields(c1), None)
        ip("address del 10.88.0.9/24 dev docker0")
        for wanted, *commands in (
            (None, "address add 169.254.1.1/16 dev lan0"),
            ("10.99.0.7", "address add 10.99.0.7/24 dev lan0"),
            (None, "link set lan0 down", "link set lan0 name ens5", "link set ens5 up"),
            ("10.88.0.6", "address add 10.88.0.6/24 dev ens5"),
            ("10.88.0.5", "address add 10.88.0.5/24 dev ens5"),
        ):
            ip(*commands)
            same((yields(s1), yields(c1)), (wanted, wanted))
        ip("address flush dev ens5", "address add 10.99.0.8/24 dev ens5")
        lose_template(s1)
        s1.address = "10.99.0.8"
        same(value_of(o.found(s1)[1], "-server"), s1.address)
        contains(o.does("members"), "10.99.0.8:8301")
    finally:
        o.end()
        ip("link del docker0")


def takes_bridge(o):
    """a host whose only address is that for its guests enrolls with it, and gets a warning"""
    if not network.is_private():
        raise Skip("needs root")
    s1 = Machine("s1", "192.168.122.1", o.parent)
    s1.own = without(s1.own, "-bind")
    ip("link add virbr0 type veth peer name guest", "link set virbr0 up", "link set guest up")
    try:
        ip("address add 192.168.122.1/24 dev virbr0")
        contains(o.create(s1, status=2), "VMs on this machine can reach 192.168.122.1 on virbr0")
        same(yields(s1), s1.address)
    finally:
        ip("link del virbr0")


def advertises(o):
    """-advertise goes into the lines, env and the certificate, and need not lead back"""
    if not network.is_private():
        raise Skip("needs root")
    s1, outer = o.machine("s1"), "198.51.100.7"  # nothing here has a route to it
    s1.refuses("-advertise must be", "create", f"-dir={o.folder}", "-advertise=0.0.0.0")
    s1.refuses("address with -advertise", "create", f"-dir={o.folder}", "-bind=" + outer)
    o.create(s1, "-advertise=" + outer, status=2)
    s1.start()
    _, line = lines_in(o.create(s1))
    same(value_of(line, "-server"), outer)
    contains((o.folder / "admin/env").read_text(), f"https://{outer}:8501")
    inner = f"-http-addr=https://{s1.host}:8501"
    contains(o.does("members", inner), outer + ":8301")
    o.does("members", inner, "-tls-server-name=" + outer)

    c1, line = o.machine("c1"), [*without(line, "-server"), "-server=" + s1.address]
    assert "Warning" not in c1.enroll("join", *line)
    (c1.etc / "nat.hcl").write_text('advertise_addr = "198.51.100.8"')
    contains(c1.enroll("join", *line), f"sees this machine at {c1.address}, but its agent")
    (c1.etc / "nat.hcl").unlink()
    for flags, count in (["-advertise=198.51.100.9"], 1), ([], 1), (["-advertise="], 0):
        c1.enroll("join", *line, *flags)
        same(c1.files()[IDENTITY].count("advertise_addr"), count)


class Remote(Machine):
    """Has a network namespace of its own."""

    def command(self):
        return [*self.prefix, *super().command()]

    def words(self, verb, *flags):
        return [*self.prefix, *super().words(verb, *flags)]


def translates(o):
    """behind NAT a client is warned, and with -advertise the server reaches it"""
    if not network.is_private() or network.FAMILY:
        raise Skip("needs root and IPv4")
    net, outer = network.Routed(2), "10.66.0.2"
    s1, c1 = (Remote(name, net.address(n), o.parent) for n, name in ((1, "s1"), (2, "c1")))
    o.machines += [s1, c1]
    s1.prefix, c1.prefix = net.prefix(1), net.prefix(2)
    run("nft", "-f", "-", input=NAT.format(inner=c1.address, outer=outer))
    _, line = o.found(s1)
    contains(c1.enroll("join", *line), "-advertise=" + outer)
    assert "Warning" not in c1.enroll("join", *line, "-advertise=" + outer)
    c1.start()
    o.is_registered(c1)
    asked = "members", f"-http-addr=https://{outer}:8501"
    contains(run(*s1.prefix, "sh", "-c", ENV, o.folder, PROGRAM, *asked), outer + ":8301")


class Story(FoundingOperator):
    def founds(self):
        """the first server keeps no management token, and -server names the servers"""
        self.s1, self.s2, self.s3, self.c1 = map(self.machine, ("s1", "s2", "s3", "c1"))
        lines = self.found(self.s1, "-server=localhost")
        same([value_of(line, "-server") for line in lines], ["localhost"] * 2)
        contains(self.s1.files()[PEERS], '"localhost:8301"')
        token = (self.folder / "admin/management.token").read_text().strip()
        assert token not in "".join(self.s1.files().values())

    def keeps_precedence(self):
        """What 19.0.0 has written into the machine's own file stays there until it is deleted."""
        path, closed = self.c1.etc / IDENTITY, 'addresses { http = "127.0.0.1"'
        plain = path.read_text()
        for text, count in (plain + closed + " }\n", 1), (plain, 0):
            path.write_text(text)
            self.c1.enroll("join", *self.first_line)
            same([path.read_text().count(key) for key in (closed, "telemetry")], [count] * 2)

    def grows(self):
        """the operator's own files override the defaults"""
        self.s1.stop()
        self.s1.start_and_join()
        for machine in self.s2, self.s3:
            machine.enroll("join", *self.line("-role=server"))
            machine.start_and_join()
        self.first_line = self.line("-replace-dead")
        self.c1.enroll("join", *self.first_line)
        self.keeps_precedence()
        (self.c1.etc / "docker.hcl").write_text(f'addresses {{ http = "{self.c1.address}" }}')
        self.c1.command = lambda: [
            word.replace(f'http = "{self.c1.address}", ', "") for word in Machine.command(self.c1)
        ]
        self.c1.start_and_join()
        self.sees(r"(?s)( true .*){3}", "operator", "raft", "list-peers")

    def refills(self):
        """the first server finds the others after it has lost its data"""
        run(PROGRAM, "enroll", "refresh", f"-dir={self.folder}")
        self.s1.stop()
        shutil.rmtree(self.s1.data)
        wait_for("a leader", lambda: self.s2.get("/v1/status/leader"))
        contains(self.create(self.s1, status=2), "Start the agent")
        contains(self.s1.files()[PEERS], self.s2.host + ":8301")
        contains(self.s1.files()[PEERS], "bootstrap_expect = 0")
        self.s1.start_and_join()
        same(len(lines_in(self.create(self.s1))), 2)
        self.sees(r"(?s)( true .*){3}", "operator", "raft", "list-peers")

    def waits_for_the_clock(self):
        """a line waits for a clock that is before or after the certificate's dates"""
        m = self.machine("early")
        clock = Clock(m, self.parent)
        variables = os.environ | m.environment
        clock.set(86400 * 400)
        said = m.enroll("join", *self.first_line, "-timeout=1s", status=1, env=variables)
        contains(said, "Check that the clocks")
        clock.set(-86400)
        words = m.words("join", *self.first_line)
        with subprocess.Popen(
            words, env=variables, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True
        ) as command:
            assert any("not yet valid" in line for line in command.stdout)
            clock.set(0)
            contains(command.stdout.read(), "Enrolled from")

    def takes_names(self):
        """a machine takes back its own name, and -replace-dead gives away a dead client's"""
        said = self.does("enroll", "token", "create", "-role=server", "-replace-dead", status=1)
        contains(said, "-replace-dead is only for clients")
        old = self.c1.files()[IDENTITY]
        self.does("enroll", "remove", "c1")
        contains(self.c1.enroll("join", *self.first_line), "restart it if it is running")
        assert self.c1.files()[IDENTITY] != old
        self.c1.stop()
        self.c1.start_and_join()
        self.is_registered(self.c1)
        heir = self.machine("c1")
        heir.refuses("-replace-dead", "join", *self.line())
        self.c1.stop()
        self.sees(r"c1 .* left ", "members")
        heir.enroll("join", *self.first_line)
        self.c1 = heir
        heir.start_and_join()

    def prints_the_path(self):
        """where PATH lacks the program, a terminal gets its whole path, and a script its name"""
        if not network.is_private():
            raise Skip("needs root")
        script = """mount -t tmpfs none /usr/local/bin && touch /usr/local/bin/proconsul
            . "$0/admin/env" && PATH=/usr/bin "$1" enroll token create"""
        words = "unshare", "--mount", "sh", "-c", script, self.folder, PROGRAM
        said = run(*words)
        assert lines_in(said) and "begin this command with /usr/local/bin/proconsul" in said, said
        ours, theirs = pty.openpty()
        subprocess.run(words, stdout=theirs, check=True)
        os.close(theirs)
        with open(ours) as terminal:
            terminal.readline()
            assert terminal.readline().startswith("    /usr/local/bin/proconsul enroll join ")

    def replace_ca(self, servers, *flags):
        words = PROGRAM, "enroll", "replace", f"-dir={self.folder}", *flags
        secrets = self.folder / "admin/for-servers.json"
        with subprocess.Popen([*words, "-timeout=120s", "ca"], stdout=subprocess.PIPE) as command:
            wait_for("the servers' secrets", secrets.exists)
            for server in servers:
                accept = PROGRAM, "enroll", "accept", f"-config-dir={server.etc}", secrets
                run(*accept, env=os.environ | {"PROCONSUL_RUN_DIR": server.find_run_dir()})
            command.communicate()
        same(command.returncode, 0)

    def returns(self):
        """a server and a client that have missed a new CA come back with a line"""
        self.old = Path(shutil.copytree(self.folder, Path(self.parent, "old")))
        self.c2, self.c3 = self.machine("c2"), self.machine("c3")
        for machine in self.c2, self.c3:
            machine.enroll("join", *self.first_line)
        self.c2.start_and_join()
        self.s3.stop()
        self.replace_ca([self.s1, self.s2], "-skip=s3")
        self.s3.enroll("join", *self.line("-role=server"))
        self.s3.start_and_join()
        contains(self.c3.enroll("join", *self.first_line, status=1), "get a new join command")
        line = self.line()
        self.c3.enroll("join", *line)
        self.c3.start_and_join()
        same(self.c3.files()["certs/agent-ca.pem"], self.s3.files()["certs/agent-ca.pem"])

    def keeps_the_new_ca(self):
        """create with an outdated folder changes nothing"""
        self.s1.refuses("were replaced", "create", f"-dir={self.old}")
        same(len(lines_in(self.create(self.s1))), 2)

    def revives(self):
        """a line of a cluster that is founded with a retired CA is taken, and a stranger's not"""
        self.end()
        other, heir = FoundingOperator(self.parent), self.machine("s1")
        try:
            _, line = other.found(self.machine("stranger"))
            said = self.c2.refuses("another cluster", "join", *line)
            contains(said, "CA certificate, admin/ca.pem, to")
            assert "c2" not in other.enrolled()
        finally:
            self.end()
        self.folder = self.old
        _, line = self.found(heir)
        # c2 has the new CA only in its record of trust, and c3 only in its files.
        record = Path(self.c2.data, "raft/enroll-trust.json")
        shutil.copy(self.c3.etc / "certs/agent-ca.pem", self.c2.etc / "certs")
        moved = record.rename(Path(self.parent, "elsewhere.json"))
        record.symlink_to(moved)
        self.c2.refuses("another cluster", "join", *line)
        moved.rename(record)
        contains(self.c2.enroll("join", *line), "trusts it again")
        assert not record.exists()
        self.c2.start_and_join()


def main():
    network.private()
    with Tap() as tap, tempfile.TemporaryDirectory() as parent:
        for case in follows, takes_bridge, advertises, translates:
            site = FoundingOperator(parent)
            try:
                tap.test(case.__doc__, case, site)
            finally:
                site.end()
        story = Story(parent)
        try:
            steps = (
                story.founds,
                story.grows,
                story.refills,
                story.waits_for_the_clock,
                story.takes_names,
                story.prints_the_path,
                story.returns,
                story.keeps_the_new_ca,
                story.revives,
            )
            run_steps(tap, steps)
        finally:
            story.end()


if __name__ == "__main__":
    main()
