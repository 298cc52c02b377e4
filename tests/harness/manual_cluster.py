"""Machines on which a test types the commands of the manual's pages.

A machine has its own network, processes and folders, but no systemd: SYSTEMCTL starts the daemons
as the units do. A block of `sh` must succeed, unless a block of `text` follows. It is then repeated
until it prints that text, in which "..." stands for anything.
"""

import re
from pathlib import Path

from harness.agents import Agent
from harness.manual import matches
from harness.offline_ca_guide import Network, Walk
from harness.processes import DAEMONS
from harness.programs import BUILD, ROOT
from harness.waits import wait_for

BLOCK = re.compile(r"(?s)```sh\n(.*?)```(?:\s+```text\n(.*?)```)?")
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


class Machine(Agent):
    def command(self):
        files = Path(self.log).parent, Path(ROOT, "conf/proconsul.hcl"), self.log
        alone = "unshare --mount --uts --pid --fork --mount-proc --kill-child".split()
        return [*self.prefix, *alone, "sh", "-ec", BOOT, "sh", *files, self.name]

    def boot(self):
        """Returns the pid of a process inside."""
        self.start()
        return wait_for(f"{self.name} boots", lambda: self.daemon("sleep"))


class ManualCluster(Walk):
    """The machines have these names, and the addresses from 10.0.0.1 up."""

    def __init__(self, folder, names):
        super().__init__(folder)
        self.typed, self.names = set(), names
        (self.folder / "variables").write_text("")
        net = Network(len(names))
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
            for number, name in enumerate(names, 1)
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

    def power_on(self, *names):
        """Boot machines with empty disks."""
        for name in names:
            (self.folder / f"{name}.pid").write_text(
                str(self.machines[self.names.index(name)].boot())
            )

    def power_off(self, *names):
        for name in names:
            self.machines[self.names.index(name)].kill()
