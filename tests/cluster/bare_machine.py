"""A machine with systemd and nothing of ours but the file of the zip, as /root/consul."""

import sys
import zipfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "release"))

from machines import ARCH, Machine
from restarts_stage import BUILD


class BareMachine(Machine):
    def prepare(self, namespace=None):
        """Boot and unzip. `namespace` is the path of a network namespace for the machine."""
        flag = {"MACHINE_NETWORK": f"--network-namespace-path={namespace}"} if namespace else {}
        self.boot(MACHINE_BARE="yes", **flag)
        (archive,) = BUILD.glob(f"dist/consul_*_linux_{ARCH}.zip")
        with zipfile.ZipFile(archive) as opened:
            opened.extract("consul", self.path("/root"))
        self.path("/root/consul").chmod(0o755)
