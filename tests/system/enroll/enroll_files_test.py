#!/usr/bin/env python3
"""The files of `enroll` and `init`: which ports client_addr opens, and what a purge leaves."""

import os
import re
import shutil
import socket
import tempfile
from pathlib import Path

from enroll_operator import Machine, lines_in

from harness import network
from harness.cases import run_steps
from harness.comparisons import contains, same
from harness.init_folders import Folder
from harness.offline_ca_guide import Network
from harness.programs import PROGRAM, ROOT, run
from harness.tap import Tap
from harness.waits import wait_for

OPEN = 'client_addr = "0.0.0.0"\n'
PIN = 'grpc = "127.0.0.1"'
NOTE = "listens on 127.0.0.1 and not on client_addr"


class Host(Machine):
    """Has a network of its own, so its agent needs no setting beside its files."""

    def __init__(self, name, number, net, parent):
        super().__init__(name, net.address(number), parent)
        self.prefix = net.prefix(number)
        self.defaults = self.etc / "00-proconsul.hcl"
        self.set(OPEN)

    def command(self):
        return [*self.prefix, PROGRAM, "agent", f"-config-dir={self.etc}"]

    def words(self, verb, *flags):
        return [*self.prefix, *super().words(verb, *flags)]

    def set(self, text):
        (self.etc / "mine.hcl").write_text(text)

    def opened(self):
        """Returns the protocols of which `validate` warns."""
        said = run(*self.prefix, PROGRAM, "validate", self.etc)
        return re.findall(r"client_addr opens unencrypted (\w+)", said)

    def offers(self, port):
        with socket.socket() as probe:
            return probe.connect_ex((self.address, port)) == 0


class Hosts:
    def __init__(self, parent):
        self.parent, net = Path(parent), Network(4)
        names = "s1", "c1", "c2", "lone"
        self.all = [Host(name, n, net, parent) for n, name in enumerate(names, 1)]
        self.s1, self.c1, self.c2, self.lone = self.all
        self.create = "create", f"-dir={parent}/cluster", "-consul-version=1.22"

    def purge(self, etc, verb="purge"):
        """Run the package's script on a copy of a folder. Returns its words, and what is left."""
        root = Path(tempfile.mkdtemp(dir=self.parent))
        shutil.copytree(etc, root / "etc/proconsul.d")
        (root / "etc/proconsul.d/proconsul.hcl").unlink()  # as dpkg does before
        (root / "var/lib/proconsul-backup").mkdir(parents=True)
        (root / "var/lib/proconsul-backup/a.snap").touch()
        script = "sh", Path(ROOT, "conf/debian/proconsul.postrm"), verb
        said = run(*script, env=os.environ | {"DPKG_ROOT": str(root)})
        same(run(*script, env=os.environ | {"DPKG_ROOT": str(root)}), "")
        assert (root / "var/lib/proconsul-backup/a.snap").exists()
        return said, sorted(str(p.relative_to(root / "etc")) for p in (root / "etc").rglob("*"))


def founds(hosts):
    """a server with client_addr founds a cluster"""
    hosts.first_words = hosts.s1.enroll(*hosts.create, status=2)
    hosts.unfinished = shutil.copytree(hosts.s1.etc, hosts.parent / "unfinished")
    hosts.s1.start()
    _, hosts.line = lines_in(hosts.s1.enroll(*hosts.create))


def pins(hosts):
    """in a new cluster, client_addr opens no gRPC, and its opening of DNS has a warning"""
    wait_for("DNS and HTTPS", lambda: hosts.s1.offers(8600) and hosts.s1.offers(8501))
    assert not hosts.s1.offers(8500) and not hosts.s1.offers(8502)
    contains(hosts.first_words, NOTE)
    contains(hosts.c1.enroll("join", *hosts.line, "-no-start"), NOTE)
    contains(hosts.c1.defaults.read_text(), PIN)
    files = hosts.c1.files()
    assert NOTE not in hosts.c1.enroll("join", *hosts.line, "-no-start")
    same(hosts.c1.files(), files)
    same(hosts.c1.opened(), ["DNS"])


def warns(hosts):
    """the warning is only for ports that really follow client_addr to the network"""
    for settings in (
        'client_addr = "127.0.0.1 ::1"',
        OPEN + 'addresses { dns = "0.0.0.0" }',
        OPEN + "ports { dns = -1 }",
    ):
        hosts.c1.set(settings)
        same(hosts.c1.opened(), [])


def keeps(hosts):
    """an older cluster keeps its open gRPC, also at a new client"""
    hosts.s1.kill()
    hosts.s1.defaults.write_text(hosts.s1.defaults.read_text().replace(", " + PIN, ""))
    hosts.s1.start()
    hosts.s1.enroll(*hosts.create)
    assert PIN not in hosts.s1.defaults.read_text()
    wait_for("gRPC", lambda: hosts.s1.offers(8502))
    assert NOTE not in hosts.c2.enroll("join", *hosts.line, "-no-start")
    same(hosts.c2.opened(), ["DNS", "gRPC"])


def spares_tls(hosts):
    """with the defaults of Consul 1.8, gRPC has TLS and follows client_addr"""
    assert NOTE not in hosts.lone.enroll("create", f"-dir={hosts.parent}/lone", status=2)
    assert PIN not in hosts.lone.defaults.read_text()
    same(hosts.lone.opened(), ["DNS"])


def pins_at_init(hosts):
    """`init` does the same for a new folder, and leaves an older one as it is"""
    folder = Folder(hosts.parent)
    defaults, record = folder.path / "s1/00-proconsul.hcl", folder.path / "admin/record"
    for flags in ("-server=s1@10.0.0.1", "-consul-version=1.22"), ():
        folder.init(*flags)
        contains(defaults.read_text(), PIN)
    record.write_text(record.read_text().replace("pins-grpc\n", ""))
    folder.init("-consul-version=1.22")
    assert PIN not in defaults.read_text()


def purges(hosts):
    """a purge deletes all that `enroll` has written, and nothing else"""
    mine = ["proconsul.d", "proconsul.d/mine.hcl"]
    (hosts.unfinished / "proconsul.tokens.hcl.new").touch()
    for etc in hosts.s1.etc, hosts.c1.etc, hosts.unfinished:
        said, left = hosts.purge(etc)
        same(left, mine)
        contains(said, "the settings of enroll for ACLs and TLS are gone")
    (hosts.c1.etc / "certs/mine.pem").touch()
    certs = ["proconsul.d/certs", "proconsul.d/certs/mine.pem"]
    same(hosts.purge(hosts.c1.etc)[1], sorted(mine + certs))
    (hosts.c2.etc / "mine.hcl").unlink()
    said, left = hosts.purge(hosts.c2.etc)
    assert left == [] and "your own files" not in said, (said, left)


def spares(hosts):
    """a removal deletes nothing, and neither does a purge where `enroll` has not run"""
    said, left = hosts.purge(hosts.s1.etc, "remove")
    assert said == "" and "proconsul.d/enroll/server.token" in left, (said, left)
    (hosts.s1.etc / "proconsul.enroll.hcl").unlink()
    left.remove("proconsul.d/proconsul.enroll.hcl")
    same(hosts.purge(hosts.s1.etc), ("", left))


def main():
    network.private()
    with Tap() as tap, tempfile.TemporaryDirectory(prefix="enroll-files-") as parent:
        if not network.is_private():
            tap.skip("the files of enrolled machines", network.can_unshare())
            return
        os.chmod(parent, 0o755)
        hosts = Hosts(parent)
        try:
            steps = founds, pins, warns, keeps, spares_tls, pins_at_init, purges, spares
            run_steps(tap, steps, hosts)
        finally:
            for host in hosts.all:
                host.kill()


if __name__ == "__main__":
    main()
