"""A machine with systemd and nothing of ours but the file of the zip, as /root/consul."""

import zipfile
from pathlib import Path

from harness.machines import ARCH, Machine
from harness.programs import BUILD
from harness.waits import wait_for


class BareMachine(Machine):
    def prepare(self, namespace=None):
        """Boot and unzip. `namespace` is the path of a network namespace for the machine."""
        flag = {"MACHINE_NETWORK": f"--network-namespace-path={namespace}"} if namespace else {}
        self.boot(MACHINE_BARE="yes", **flag)
        (archive,) = BUILD.glob(f"dist/consul_*_linux_{ARCH}.zip")
        with zipfile.ZipFile(archive) as opened:
            opened.extract("consul", self.path("/root"))
        self.path("/root/consul").chmod(0o755)
        self.shell(f"hostname {self.name}; hostname >/etc/hostname")

    def begin_reboot(self):
        self.shell("kill -INT 1")  # which is Ctrl-Alt-Del

    def await_reboot(self, until=None):
        """`until` is a script that tells the end of the boot, in place of an empty queue."""
        old = self.first
        wait_for("the end of its process 1", lambda: not Path(f"/proc/{old}").exists(), every=0.2)
        self.first = wait_for("the machine's new process 1", self.find_first, every=0.2)
        if until:
            self.eventually(until)
        else:
            wait_for("the machine's boot", self.has_booted, every=0.2)
