#!/usr/bin/env python3
"""Runs the commands of first-service.md, troubleshooting.md and recovery.md on an enrolled cluster.

The last case fails if one of the pages has a block of commands that no test runs.
"""

import re
import tempfile
from pathlib import Path

from harness import disks, network
from harness.comparisons import contains, same
from harness.manual import section
from harness.manual_cluster import BLOCK, ManualCluster
from harness.programs import ROOT
from harness.tap import Tap

NAMES = "s1", "s2", "s3", "app1", "app2", "s4"  # at 10.0.0.1 and up
# These files run the sections of recovery.md that need systemd or a planted crash.
ELSEWHERE = {
    "The servers": "tests/harness/cluster_guide.py",
    "The clients": "tests/harness/cluster_guide.py",
    "Checking the result": "tests/harness/cluster_guide.py",
    "Other datacenters": "tests/system/enroll/life_test.py",
    "Save the state before the entry": "tests/system/snapshot/past_entry_test.py",
}
# safeguards.md shows these on an agent without TLS and ACLs.
SAFEGUARDS = """
proconsul top
proconsul limit -node=app1 -read=5 -write=5 -for=1h
proconsul limit -node=app1 -remove
proconsul protect -service=web -floor=50
echo 'check_damping = "10m"' | ssh root@app1 'cat >/etc/proconsul.d/damping.hcl'
ssh root@app1 proconsul reload
ssh root@app1 systemctl restart proconsul.target
"""
STOP = "ssh root@{} \"systemctl stop proconsul.target 'proconsul-*'\"\n"


class Reader(ManualCluster):
    def set_up(self):
        """Enroll a cluster as docs/start/cluster.md says, with a key that must survive."""
        self.power_on(*NAMES)
        said = self.type('ssh root@s1 "cd $PWD; proconsul enroll create -consul-version=1.22"')
        server, client = re.findall(r"(?m)^ +(\S+ enroll join .*)", said)
        self.type(f"ssh root@s2 {server}; ssh root@s3 {server}; ssh root@app1 {client}")
        # The machines see our folder, so cluster/ need not be fetched.
        self.type(section("start/cluster.md", "Your own machine")[0].split("\n", 1)[1])
        self.until("proconsul kv put kept yes", "Success! ...")
        self.is_whole("s1", "s2", "s3")

    def is_whole(self, *servers):
        voters = "proconsul operator raft list-peers | awk '/ true / { print $1 }' | sort"
        self.until(voters, "\n".join(servers))
        through_client = "ssh root@app1 proconsul kv get -token=$CONSUL_HTTP_TOKEN kept"
        self.until(through_client, "yes")
        self.until("proconsul status >/dev/null; echo $?", "0")

    def first_service(self):
        self.read("start/first-service.md")

    def missing_token(self):
        self.type("""echo 'service { name = "bare" }' | ssh root@app1 'cat >/etc/proconsul.d/b.hcl'
            ssh root@app1 proconsul reload""")
        why = "proconsul why -http-addr=https://10.0.0.4:8501 -format=json bare"
        self.until(why, '..."sync-refused"...')
        self.until("proconsul status", "...app1 reports faults: registration-refused...")
        self.type("ssh root@app1 rm /etc/proconsul.d/b.hcl; ssh root@app1 proconsul reload")

    def no_leader(self):
        self.type(STOP.format("s1") + STOP.format("s2"))
        self.read("operate/troubleshooting.md", "There is no leader")
        self.is_whole("s1", "s2", "s3")

    def full_disk(self):
        server = (self.folder / "s2.pid").read_text()
        backups = Path(f"/proc/{server}/root/var/lib/proconsul-backup")
        backups.mkdir()
        disks.fill(backups)
        (backups / "filler").rename(backups / "old.snap")
        self.until("proconsul status -format=json", '..."disk-full"...')
        write = "head -c 400000 /dev/urandom | proconsul kv put large -"
        self.until(write + "; ssh root@s2 journalctl -n 20", "...database or disk is full...")
        self.read("operate/troubleshooting.md", "A disk is full")
        same([path.name for path in (self.folder / "backups").iterdir()], ["old.snap"])
        self.until("proconsul kv put after room", "Success! ...")
        self.until("proconsul kv get -stale -http-addr=https://10.0.0.2:8501 after", "room")
        self.is_whole("s1", "s2", "s3")

    def no_join(self):
        self.type(STOP.format("app1"))
        self.until("proconsul members -status='failed|left'", "...app1 ...")
        self.read("operate/enrollment.md", "Change the gossip key")
        self.type("ssh root@app1 systemctl start proconsul.target")
        (look,) = section("operate/troubleshooting.md", "An agent does not join")
        (cure,) = section("operate/enrollment.md", "Enroll a machine again")
        self.until(look, "...No installed keys could decrypt the message...")
        # `enroll` leaves daemons alone that run outside units. Real ones are in
        # system/enroll/enroll_key_test.py.
        self.type(STOP.format("app1"))
        self.type(cure)
        self.is_whole("s1", "s2", "s3")

    def dead_server(self):
        # Since the loss of the majority, env has named the survivor first.
        self.type("sed -i '/_ADDR=/s/10.0.0.3/10.0.0.1/' cluster/admin/env")
        self.power_off("s1")
        self.read("operate/troubleshooting.md", "Before you begin")
        asked = "The server 10.0.0.1:8501 cannot be reached: ...answers instead.\n2"
        self.until("proconsul operator raft list-peers | grep -c :8300", asked)
        self.read("operate/machines.md", "Replace a dead server")
        self.is_whole("s2", "s3", "s4")

    def safeguards(self):
        """Other tests provoke the faults, so this only runs the commands that answer them."""
        self.type("proconsul services register -http-addr=https://10.0.0.4:8501 -name=web")
        self.until("proconsul catalog services", "...web")
        self.read("operate/troubleshooting.md", "A name stops resolving")
        self.type(SAFEGUARDS)
        self.is_whole("s1", "s2", "s3")

    def lost_majority(self):
        self.power_off("s1", "s2")
        self.power_on("s1", "s2")
        self.read("operate/troubleshooting.md", "Before you begin")
        self.until("proconsul kv put lost yes", "...No cluster leader...")
        self.read("operate/recovery.md", "The majority is lost")
        self.is_whole("s1", "s2", "s3")
        contains(self.type("ssh root@s3 ls /var/lib/proconsul.saved/raft"), "raft.db")

    def nothing_left_out(self):
        covered = set(self.typed)
        for heading, test in ELSEWHERE.items():
            contains(
                Path(ROOT, test).read_text(), f'section("operate/recovery.md", "{heading}")[0]'
            )
            covered.add(section("operate/recovery.md", heading)[0])
        for page in "start/first-service.md", "operate/troubleshooting.md", "operate/recovery.md":
            text = Path(ROOT, "docs", page).read_text()
            same([script for script, _ in BLOCK.findall(text) if script not in covered], [])
            # A block of another form would escape all of these tests.
            same(re.findall(r"(?m)^(?:```|    ).*", BLOCK.sub("", text)), [])


def main():
    network.private()
    with Tap() as tap, tempfile.TemporaryDirectory(prefix="cluster-manual-") as folder:
        if not network.is_private():
            tap.skip("the commands of the pages", network.can_unshare())
            return
        reader = Reader(folder, NAMES)
        try:
            for name, step in (
                ("a secured cluster starts", reader.set_up),
                ("a service is found in DNS, and a program reads a key", reader.first_service),
                ("why names the cause if a service has no token", reader.missing_token),
                ("a cluster without a leader gets one", reader.no_leader),
                ("a server with a full disk writes again", reader.full_disk),
                ("an agent with an old gossip key joins", reader.no_join),
                ("the commands for limits, floors and restarts succeed", reader.safeguards),
                ("one server of three recovers, and keeps the data", reader.lost_majority),
                ("autopilot removes a dead server, which is then replaced", reader.dead_server),
                ("every block of commands on the pages is run by a test", reader.nothing_left_out),
            ):
                if not tap.test(name, step):
                    break
        finally:
            reader.end(tap)


if __name__ == "__main__":
    main()
