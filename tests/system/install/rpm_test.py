#!/usr/bin/env python3
"""Installs, upgrades and removes the packages of `make rpm` on a machine with systemd, and swaps
them for a stand-in of Consul's package."""

import subprocess
import tempfile
from pathlib import Path

from harness.machines import HAS_LEADER, dist, empty_package, make, walk
from harness.programs import ROOT

MESH = """
enable_local_script_checks = true
connect { enabled = true }
services {
  name = "web"
  check { id = "script", args = ["/usr/bin/id", "-un"], interval = "1s" }
  connect { sidecar_service { proxy {
    upstreams = [{ destination_name = "api", local_bind_port = 9191 }]
  } } }
}
services {
  name = "api", port = 8500
  check { id = "http", http = "http://localhost:8500/v1/status/leader", interval = "1s" }
  connect { sidecar_service {} }
}
"""
SIDECARS = "proconsul-sidecar@web proconsul-sidecar@api"
THROUGH_MESH = HAS_LEADER.replace("8500", "9191")
ALONE = 'server = true, bootstrap = true, bind_addr = "127.0.0.1"'
NODE_ID = "6f1c1f0e-3d5b-4c57-9a53-0c8f3b1d2e4a"
OURS = "/srv/first/proconsul-*.rpm"
# What a swap must keep. The key stands for Consul's files in other places.
BELONGINGS = """id consul; cd /etc/consul.d; grep -r '' . | sort
stat -c '%n %U:%G %a' . * /opt/consul /opt/consul/node-id /srv/key"""


def packages(machine):
    """make rpm makes two packages, and the same again"""
    with tempfile.TemporaryDirectory() as folder:
        made = {}
        for name, words in ("first", []), ("again", []), ("next", ["RPM_VERSION=99.0.0"]):
            make("rpm", f"RPM_DIST={dist()}", f"RPM_DIR={folder}/{name}", *words)
            made[name] = {file.name: file.read_bytes() for file in Path(folder, name).iterdir()}
            machine.path(f"/srv/{name}").mkdir()
            for file, content in made[name].items():
                machine.path(f"/srv/{name}/{file}").write_bytes(content)
    assert len(made["first"]) == 2, list(made["first"])
    assert made["first"] == made["again"], "the packages differ"


def installs(machine):
    """installed: users, private configuration, manual pages, and nothing that runs"""
    # The machine is a Debian, so this stands in for the packages that ours require.
    required = "systemd = 239, coreutils, gawk, grep, sed, /bin/sh"
    machine.shell("rpm -i " + empty_package(machine, "base", f"Provides: {required}"))
    said = machine.shell("rpm -i /srv/first/proconsul-[0-9]*.rpm")
    assert "warning" not in said, said
    assert "(_proconsul)" in machine.shell("id _raftd")
    owners = machine.shell("stat -c '%U:%G %a' /etc/proconsul.d /etc/proconsul.d/*")
    assert owners == "root:_proconsul 750\nroot:_proconsul 640", owners
    version = machine.shell("rpm -q --qf '%{NAME} %{VERSION}' proconsul")
    assert machine.shell("proconsul version").endswith(version)
    assert f".Os {version}" in machine.shell("zcat /usr/share/man/man1/proconsul-members.1.gz")
    machine.shell("rpm -V proconsul; test -s /usr/share/licenses/proconsul/LICENSES.txt")
    assert not machine.shell("find /etc/systemd -name '*proconsul*'; pgrep -x raftd || :")


def runs(machine):
    """under the units each daemon has its user, checks and sidecars work, and audit agrees"""
    machine.write("/etc/proconsul.d/mesh.hcl", MESH)
    machine.shell(f"systemctl enable --now proconsul.target {SIDECARS}")
    machine.eventually(THROUGH_MESH)
    for name, pid in machine.daemon_pids().items():
        assert machine.shell(f"ps -o user:20= -p {pid}") == "_" + name
    assert "_runner" in machine.shell("curl -fsS http://127.0.0.1:8500/v1/health/checks/web")
    machine.shell("proconsul kv put kept yes; systemctl reload 'proconsul-*.service'")
    machine.shell("proconsul restart; proconsul audit -quiet")
    machine.eventually("proconsul status")
    assert "Scheduled restart" not in machine.shell("journalctl -o cat -u 'proconsul-sidecar@*'")


def upgrades(machine):
    """an upgrade keeps edited files, and gives daemons and sidecars the new program"""
    machine.shell("echo '# mine' >>/etc/proconsul.d/proconsul.hcl")
    machine.shell("rpm -U /srv/next/proconsul-[0-9]*.rpm")
    machine.eventually(THROUGH_MESH)
    programs = machine.shell("readlink /proc/[0-9]*/exe | grep proconsul")
    assert "/usr/bin/proconsul" in programs and "/usr/bin/proconsul (deleted)" not in programs
    machine.shell("grep -qx '# mine' /etc/proconsul.d/proconsul.hcl; proconsul audit -quiet")
    machine.shell(f"systemctl is-enabled proconsul.target {SIDECARS}")
    assert machine.shell("proconsul kv get kept") == "yes"


def spares(machine):
    """with a wrong configuration, an upgrade leaves the daemons running"""
    before = machine.daemon_pids()
    machine.write("/etc/proconsul.d/wrong.hcl", "service {")
    said = machine.shell("rpm -U --force /srv/next/proconsul-[0-9]*.rpm")
    machine.shell("rm /etc/proconsul.d/wrong.hcl")
    assert "the configuration is refused" in said, said
    assert machine.daemon_pids() == before


def takes_name(machine):
    """proconsul-consul brings consul.service, which starts only without the target"""
    machine.shell("rpm -i /srv/next/proconsul-consul-*.rpm; rpm -V proconsul-consul")
    assert machine.shell("rpm -q --whatprovides consul").startswith("proconsul-consul-")
    assert machine.shell("stat -c %U /etc/consul.d /opt/consul | uniq") == "consul"
    machine.write("/etc/consul.d/one.hcl", ALONE)
    assert machine.shell("systemctl start consul", False)[1]
    machine.shell("systemctl stop proconsul.target 'proconsul-*'; systemctl enable --now consul")
    machine.eventually(HAS_LEADER)
    machine.shell("pgrep -xu consul raftd; consul restart; consul audit -quiet")
    machine.shell("rpm -e proconsul-consul; test -d /opt/consul/raft")
    assert not machine.shell("find /etc/systemd -name consul.service; pgrep -u consul || :")


def removes(machine):
    """a removal stops and disables all, and keeps edited files and the data"""
    machine.shell(f"systemctl start proconsul.target {SIDECARS}")
    machine.eventually(THROUGH_MESH)
    said = machine.shell("rpm -e proconsul")
    assert "Failed" not in said, said
    assert not machine.shell("readlink /proc/[0-9]*/exe | grep proconsul || :")
    left = machine.shell("find /etc/systemd /usr/bin /usr/lib/sys* /usr/libexec /usr/share/[dlm]*")
    assert "proconsul" not in left, [name for name in left.split() if "proconsul" in name]
    machine.shell("grep -qx '# mine' /etc/proconsul.d/proconsul.hcl.rpmsave")
    machine.shell("rpm -i /srv/first/proconsul-[0-9]*.rpm; systemctl start proconsul.target")
    machine.eventually("proconsul kv get kept")


def swap(machine, old, files):
    """Remove a package and install others in one transaction, as dnf does. The command rpm
    does that only for a package that is obsolete, so an empty one says so."""
    remover = empty_package(machine, "swap", f"Obsoletes: {old}")
    said = machine.shell(f"rpm -U {files} {remover}; rpm -e swap")
    assert "failed" not in said, said
    assert machine.shell(f"rpm -q {old}", False)[1]


def consul_install(machine, file):
    """Leave the machine with only Consul's package, and with an agent's settings in `file`.
    Returns what a swap must keep."""
    machine.write("/etc/login.defs", "USERGROUPS_ENAB yes\n")  # userdel deletes the group too
    machine.copy(f"{ROOT}/tests/lib/consul-package", "/srv/consul-package")
    machine.shell(f"""rpm -e proconsul-consul || :; rpm -e proconsul || :; rpm -e consul || :
        rm -rf /etc/consul.d /opt/consul /etc/proconsul.d /var/lib/proconsul
        sed -i '/^_/d; /^consul:/d' /etc/passwd /etc/shadow /etc/group /etc/gshadow
        /srv/consul-package rpm /srv; rpm -i /srv/consul.rpm
        echo '{ALONE}' >>/etc/consul.d/{file}
        echo {NODE_ID} >/opt/consul/node-id; touch /srv/key
        chown -R consul: /etc/consul.d /opt/consul /srv/key; chmod 600 /etc/consul.d/{file}""")
    if file == "consul.hcl":
        machine.shell("echo CONSUL_HTTP_ADDR=127.0.0.1:8500 >/etc/consul.d/consul.env")
    return machine.shell(BELONGINGS)


def consul_serves(machine):
    machine.shell("systemctl enable --now consul")
    machine.eventually(HAS_LEADER)
    assert NODE_ID in machine.shell("curl -fsS http://127.0.0.1:8500/v1/agent/self")


def swaps(machine):
    """a swap for Consul's package, and back, keeps the user, the configuration and the data"""
    for file in "consul.hcl", "own.hcl":
        before = consul_install(machine, file)
        swap(machine, "consul", OURS)
        assert machine.shell(BELONGINGS) == before, (before, machine.shell(BELONGINGS))
        machine.shell("rpm -V proconsul-consul; test ! -e /var/lib/rpm-state/proconsul-consul")
        consul_serves(machine)
        swap(machine, "proconsul-consul", "/srv/consul.rpm")
        machine.shell("rm -f /etc/consul.d/*.rpmnew; test -d /opt/consul/raft")
        assert machine.shell(BELONGINGS) == before, (before, machine.shell(BELONGINGS))
        assert machine.shell("consul; pgrep -u consul || :") == "stand-in"
        assert "Stand-in" in machine.shell("systemctl show -p Description consul")


def follows_removal(machine):
    """so does an installation after Consul's package was removed"""
    before = consul_install(machine, "consul.hcl")
    machine.shell(f"rpm -e consul; rpm -i {OURS}")
    assert machine.shell(BELONGINGS) == before, (before, machine.shell(BELONGINGS))
    consul_serves(machine)


def replaces_sample(machine):
    """an unedited consul.hcl that was removed is replaced, and overrides no data_dir"""
    consul_install(machine, "own.hcl")
    assert "check data_dir" in machine.shell(f"rpm -e consul; rpm -i {OURS}")
    consul_serves(machine)
    consul_install(machine, "agent.hcl")
    machine.shell(f"""cd /etc/consul.d; rm consul.hcl; cp -a /opt/consul /srv/data
        echo 'data_dir = "/srv/data"' >>agent.hcl; rpm -e consul; rpm -i {OURS}""")
    consul_serves(machine)
    machine.shell("test -d /srv/data/raft; test ! -e /opt/consul/raft")


if __name__ == "__main__":
    subprocess.run([f"{ROOT}/conf/packages", "rpm"], check=True)
    own_life = installs, runs, upgrades, spares, takes_name, removes
    walk(packages, *own_life, swaps, follows_removal, replaces_sample)
