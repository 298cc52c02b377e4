#!/usr/bin/env python3
"""Runs the commands of first-service.md, troubleshooting.md and recovery.md on an enrolled cluster.

A machine has its own network, processes and folders, but no systemd: SYSTEMCTL starts the daemons
as the units do. A block of `sh` must succeed, unless a block of `text` follows. It is then repeated
until it prints that text, in which "..." stands for anything.

The last case fails if one of the pages has a block of commands that no test runs.
"""

import re
import tempfile
from pathlib import Path

from harness import disks, network
from harness.agents import Agent
from harness.comparisons import contains, same
from harness.manual import matches, section
from harness.offline_ca_guide import Network, Walk
from harness.processes import DAEMONS
from harness.programs import BUILD, ROOT
from harness.tap import Tap
from harness.waits import wait_for

NAMES = "s1", "s2", "s3", "app1", "app2", "s4"  # at 10.0.0.1 and up
BLOCK = re.compile(r"(?s)```sh\n(.*?)```(?:\s+```text\n(.*?)```)?")
# These files run the sections of recovery.md that need systemd or a planted crash.
ELSEWHERE = {
    "The servers": "tests/harness/cluster_guide.py",
    "The clients": "tests/harness/cluster_guide.py",
    "Checking the result": "tests/harness/cluster_guide.py",
    "Other datacenters": "tests/system/enroll/life_test.py",
    "Save the state before the entry": "tests/system/snapshot/past_entry_test.py",
    "Start again from that backup": "tests/system/snapshot/past_entry_test.py",
}
BOOT = """
mount --bind "$1/sbin" /usr/sbin
mount -t tmpfs -o mode=755 run /run
mkdir /run/etc /run/work
mount -t overlay -o lowerdir=/etc,upperdir=/run/etc,workdir=/run/work etc /etc
for folder in /var/lib /srv; do mount -t tmpfs -o mode=755,size=32m disk $folder; done
mkdir /etc/proconsul.d
cp "$2" /etc/proconsul.d
echo 'retry_interval = "1s"' >/etc/proconsul.d/test.hcl
ln -s "$3" /run/journal
hostname "$4"
# By these, `enroll` knows that it can start the agent.
mkdir -p /run/systemd/system /etc/systemd/system
touch /etc/systemd/system/proconsul.target
sleep infinity & wait
"""
SYSTEMCTL = f"""#!/bin/sh -e
stop() {{
    for pid in $(cat /run/pids); do kill $pid; tail -s 0.1 --pid=$pid -f /dev/null; done
    rm -r /run/pids /run/proconsul/accepted
}}
start() {{
    proconsul setup -run-dir=/run/proconsul -config-dir=/etc/proconsul.d
    for daemon in {" ".join(DAEMONS)}; do
        setsid {BUILD}/$daemon -run-dir /run/proconsul -config-dir=/etc/proconsul.d \\
            >>/run/journal 2>&1 &
        echo $! >>/run/pids
    done
}}
[ "$1" != --no-block ] || shift
case $* in
"--quiet enable proconsul.target" | "show "*) ;;
"start proconsul.target") [ -e /run/pids ] || start ;;
"stop proconsul.target proconsul-*") stop ;;
"restart proconsul.target") [ ! -e /run/pids ] || stop; start ;;
*) echo "the test has no: systemctl $*"; exit 1 ;;
esac
"""
# The units have a reader that opens root's files for the daemons.
PROCONSUL = f'#!/bin/sh\nchmod -R a+rX /etc/proconsul.d\nexec {BUILD}/proconsul "$@"\n'
JOURNALCTL = '#!/bin/sh\nexec tail "$1" "$2" /run/journal\n'
# Unlike that of Walk, this one also copies from a machine.
SCP = """#!/bin/sh
eval exec cp "$(echo "$*" | sed -E 's,root@([a-z0-9]+):,/proc/$(cat \\1.pid)/root,')"
"""
STOP = "ssh root@{} \"systemctl stop proconsul.target 'proconsul-*'\"\n"


class Machine(Agent):
    def command(self):
        files = Path(self.log).parent, Path(ROOT, "conf/proconsul.hcl"), self.log
        alone = "unshare --mount --uts --pid --fork --mount-proc --kill-child".split()
        return [*self.prefix, *alone, "sh", "-ec", BOOT, "sh", *files, self.name]

    def boot(self):
        """Returns the pid of a process inside."""
        self.start()
        return wait_for(f"{self.name} boots", lambda: self.daemon("sleep"))


class Reader(Walk):
    def __init__(self, folder):
        super().__init__(folder)
        self.typed = set()
        net = Network(len(NAMES))
        (self.folder / "sbin").mkdir()
        for name, text in (
            ("sbin/systemctl", SYSTEMCTL),
            ("sbin/journalctl", JOURNALCTL),
            ("sbin/proconsul", PROCONSUL),
            ("scp", SCP),
        ):
            (self.folder / name).write_text(text)
            (self.folder / name).chmod(0o755)
        self.machines = [
            Machine("ours", name, net.address(number), folder, (), net.prefix(number))
            for number, name in enumerate(NAMES, 1)
        ]

    def type(self, script, check=True):
        """Run commands with the variables of the earlier ones, and return what they print."""
        self.typed.add(script)
        script = f"exec 2>&1; set -a; . ./variables; trap 'export -p >variables' EXIT\n{script}"
        if not check:
            script = "set +e; " + script
        return self.shell(script, check).stdout

    def until(self, script, text):
        said = []

        def shows():
            said.append(self.type(script, False))
            return matches(text, said[-1])

        try:
            wait_for(text, shows, 120, 1)
        except AssertionError as error:
            raise AssertionError(f"{error}\n{script}prints:\n{said[-1]}") from None

    def read(self, page, heading=None):
        """Run the blocks of a section, or of the whole page."""
        text = Path(ROOT, "docs", page).read_text()
        if heading:
            text = text.split(f"\n## {heading}\n")[1].split("\n## ")[0]
        steps = BLOCK.findall(text)
        assert steps, "there are no commands"
        for script, shown in steps:
            if shown:
                self.until(script, shown)
            else:
                self.type(script)

    def set_up(self):
        """Enroll a cluster as docs/start/cluster.md says, with a key that must survive."""
        (self.folder / "variables").write_text("")
        self.power_on(*NAMES)
        said = self.type('ssh root@s1 "cd $PWD; proconsul enroll create -consul-version=1.22"')
        server, client = re.findall(r"(?m)^ +(\S+ enroll join .*)", said)
        self.type(f"ssh root@s2 {server}; ssh root@s3 {server}; ssh root@app1 {client}")
        # The machines see our folder, so cluster/ need not be fetched.
        self.type(section("start/cluster.md", "Your own machine")[0].split("\n", 1)[1])
        self.until("proconsul kv put kept yes", "Success! ...")
        self.is_whole("s1", "s2", "s3")

    def power_on(self, *names):
        """Boot machines with empty disks."""
        for name in names:
            (self.folder / f"{name}.pid").write_text(str(self.machines[NAMES.index(name)].boot()))

    def power_off(self, *names):
        for name in names:
            self.machines[NAMES.index(name)].kill()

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
        look, cure = section("operate/troubleshooting.md", "An agent does not join")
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
        """Other tests provoke the faults of these sections, so this only runs their commands."""
        self.type("proconsul services register -http-addr=https://10.0.0.4:8501 -name=web")
        self.until("proconsul catalog services", "...web")
        page = Path(ROOT, "docs/operate/troubleshooting.md").read_text()
        for script, _ in BLOCK.findall(page.split("## Everything is slow")[1]):
            self.type(script)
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
        reader = Reader(folder)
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
