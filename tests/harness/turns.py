"""Three servers under systemd, on which `enroll` is repeated."""

import json
import re
import tempfile
from concurrent.futures import ThreadPoolExecutor

from harness import network
from harness.comparisons import same
from harness.machines import Machine
from harness.offline_ca_guide import Network
from harness.tap import Tap
from harness.waits import wait_for

ENV = ". /root/cluster/admin/env; "
CREATE = "cd /root; proconsul enroll create"


class Servers:
    def __init__(self, folder):
        self.folder, self.machines, self.join, self.net = folder, [], None, None

    def boot(self):
        """a first server starts"""
        self.net = Network(3)
        for number in 1, 2, 3:
            machine = Machine(f"s{number}", self.net.address(number), self.folder)
            self.machines.append(machine)
            namespace = f"/proc/{self.net.holders[number].pid}/ns/net"
            machine.boot(MACHINE_NETWORK="--network-namespace-path=" + namespace)
        made = json.loads(self.machines[0].shell(CREATE + " -name=s1 -format=json 2>/root/said"))
        same(made["Action"], "start")
        self.join = made["ServerCommand"]

    def grow(self):
        """two servers join"""
        same([self.enroll(machine) for machine in self.machines[1:]], ["start"] * 2)
        self.await_voters()

    def await_voters(self):
        wait_for(
            "3 voters",
            lambda: self.manage("operator raft list-peers || :").count(" true ") == 3,
            every=1,
        )

    def manage(self, words):
        return self.machines[0].shell(f"{ENV}proconsul {words}")

    def tickets(self):
        return re.findall(r"Turn to restart the server (\w+)", self.manage("acl token list"))

    def enroll(self, machine, flags=""):
        """Repeats the machine's command, and returns what it has done to the agent."""
        command = CREATE if machine is self.machines[0] else self.join
        command += f" -name={machine.name} {flags} -format=json 2>/root/said"
        printed, status = machine.shell(command, False)
        return json.loads(printed)["Action"] if status == 0 else "failure"

    def said(self, machine):
        return machine.shell("cat /root/said")

    def at_once(self, work, machines=None):
        with ThreadPoolExecutor(3) as pool:
            return list(pool.map(work, machines or self.machines))

    def pids(self):
        return [machine.daemon_pids() for machine in self.machines]

    def need_restart(self, *machines):
        """Changes a key that all daemons share."""
        for machine in machines:
            path = machine.path("/etc/proconsul.d/site.hcl")
            if path.exists():
                path.unlink()
            else:
                path.write_text("log_json = true\n")


def walk(*steps):
    """Calls each step with the servers, until one fails."""
    network.private()
    with Tap() as tap, tempfile.TemporaryDirectory(prefix="turns-") as folder:
        if not network.is_private():
            tap.skip("servers take turns", network.can_unshare())
            return
        servers = Servers(folder)
        try:
            for step in Servers.boot, *steps:
                if not tap.test(step.__doc__, step, servers):
                    for machine in servers.machines:
                        tap.note(machine.shell("cat /root/said || :; journalctl -o cat -n 15"))
                    break
        finally:
            for machine in servers.machines:
                machine.kill()
