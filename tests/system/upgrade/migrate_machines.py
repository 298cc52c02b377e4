"""The machines of migrate_test.py, which have systemd and apt, and the packages for them.

`ssh` and `scp` are scripts that enter a machine. Consul's package is the stand-in of
tests/lib/consul-package, with the real program in it.
"""

import os
import re
import shutil
from pathlib import Path

from harness import network
from harness.federation import Member
from harness.machines import Machine, make
from harness.programs import ROOT, binary
from harness.supervisors import run

HOSTS = {"o1": 1, "o2": 2, "o3": 3, "n1": 11, "n2": 12, "n3": 13}
HOSTS |= {"app1": 21, "app2": 22, "keep1": 23}
TOOLS = {
    "ssh": """#!/bin/sh
pid=$(cat "$MACHINES/${1#root@}.pid") && shift
exec nsenter -t "$pid" -m -u -i -n -p -C env -i PATH=/usr/sbin:/usr/bin sh -c "cd /root; $*"
""",
    "scp": """#!/bin/bash
IFS=@: read -r _ host path <<<"${!#}"
exec cp "${@:1:$#-1}" "/proc/$(cat "$MACHINES/$host.pid")/root${path:-/root}"
""",
}
BASE = """Package: base
Status: install ok installed
Version: 1
Architecture: all
Maintainer: nobody
Description: stands for the libraries in /usr
Provides: %s
"""
APT_FOLDERS = """/etc/apt/apt.conf.d /etc/apt/preferences.d /var/cache/apt/archives/partial
    /var/lib/apt/lists/partial /var/log/apt /var/lib/dpkg/info /var/lib/dpkg/updates /srv/apt"""


class Network(network.Routed):
    def address(self, number):
        return f"10.0.0.{list(HOSTS.values())[number - 1]}"


class Packages:
    """Builds our two packages into `folder`, and a repository with Consul's into `folder`/apt."""

    def __init__(self, folder):
        os.environ["DPKG_DEB_COMPRESSOR_LEVEL"] = "0"
        make("deb", f"DEB_DIR={folder}")
        (self.ours,) = folder.glob("proconsul_*.deb")
        self.repository = folder / "apt"
        run(f"{ROOT}/tests/lib/consul-package", "deb", self.repository, binary("newer"))
        index = run("dpkg-scanpackages", ".", cwd=self.repository).stdout
        (self.repository / "Packages").write_text(index)

    def base(self):
        """Returns dpkg's record of a package that provides all that ours depend on."""
        needs = run("dpkg-deb", "-f", self.ours, "Depends").stdout.strip()
        return BASE % re.sub(r"[\w-]+ \| ", "", needs).replace(">=", "=")


class Host(Machine):
    """A machine whose agent runs as consul.service, be it Consul or proconsul."""

    ask_once_up, call = Member.ask_once_up, Member.call

    def __init__(self, name, folder, net):
        number = list(HOSTS).index(name) + 1
        super().__init__(name, net.address(number), str(folder))
        self.namespace, self.prefix = f"/proc/{net.holders[number].pid}/ns/net", net.prefix(number)

    def prepare(self, packages):
        """Boot, with nothing installed."""
        self.boot(MACHINE_BARE="yes", MACHINE_NETWORK="--network-namespace-path=" + self.namespace)
        (self.home.parent / f"{self.name}.pid").write_text(str(self.first))
        self.shell("mkdir -p " + " ".join(APT_FOLDERS.split()))
        self.write("/var/lib/dpkg/status", packages.base())
        self.write("/etc/apt/sources.list", "deb [trusted=yes] file:/srv/apt ./\n")

    def install_consul(self, packages):
        shutil.copytree(packages.repository, self.path("/srv/apt"), dirs_exist_ok=True)
        self.shell("apt-get update; apt-get install -y consul")

    def logged(self):
        return self.shell("journalctl -o cat -u consul")


def put_tools(folder):
    for name, text in TOOLS.items():
        Path(folder, name).write_text(text)
        Path(folder, name).chmod(0o755)
