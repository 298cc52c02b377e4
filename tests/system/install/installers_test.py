#!/usr/bin/env python3
"""Runs the single file under units like those that installers of Consul write: one service
of the user consul, which may bind port 53."""

import json
import re

from harness.machines import HAS_LEADER, dist, walk

UNIT = """[Service]
User=consul
Group=consul
ExecStart=/usr/local/bin/consul agent -config-dir=/etc/consul.d %s
KillMode=process
Restart=on-failure
AmbientCapabilities=CAP_NET_BIND_SERVICE
%s
"""
BY_PID_FILE = UNIT % (
    "-pid-file=/run/consul/consul.pid",
    "RuntimeDirectory=consul\nPIDFile=/run/consul/consul.pid\nExecReload=/bin/kill -HUP $MAINPID\n"
    "StandardOutput=null\nStandardError=null",
)
BY_NOTIFY = UNIT % ("", "Type=notify\nExecReload=/usr/local/bin/consul reload")
CAPABILITIES = "grep -E '^Cap(Inh|Prm|Eff|Amb)' /proc/%s/status"
NO_CAPABILITIES = [
    word for kind in ("Inh", "Prm", "Eff", "Amb") for word in (f"Cap{kind}:", "0" * 16)
]
WATCHED = "/var/lib/consul-watch/seen"
SETTINGS = {
    "server": True,
    "bootstrap": True,
    "bind_addr": "127.0.0.1",
    "data_dir": "/var/lib/consul",
    "log_file": "/var/log/consul/consul.log",
    "ports": {"dns": 53},
    "enable_local_script_checks": True,
    "checks": [
        {"name": "script", "args": ["/bin/sh", "-c", CAPABILITIES % "self"], "interval": "1s"},
        {"name": "http", "http": "http://localhost:8500/v1/status/leader", "interval": "1s"},
    ],
    "watches": [
        {"type": "nodes", "args": ["/bin/sh", "-c", f"{CAPABILITIES % 'self'} >{WATCHED}"]}
    ],
}
RESOLVES = "dig +short @127.0.0.1 %s.service.consul | grep -qx 127.0.0.1"


def install(machine):
    machine.copy(dist() / "consul", "/usr/local/bin/.new")
    machine.shell("cd /usr/local/bin; chmod 755 .new; mv .new consul")


def start(machine, unit):
    machine.write("/etc/systemd/system/consul.service", unit)
    machine.shell("systemctl daemon-reload; systemctl start consul")


def by_pid_file(machine):
    """with PIDFile= the agent starts, and answers on port 53"""
    machine.shell("systemd-sysusers --inline 'u consul -'")
    machine.shell("install -d -o consul /var/lib/consul /var/lib/consul-watch /var/log/consul")
    machine.write("/etc/consul.d/agent.json", json.dumps(SETTINGS))
    install(machine)
    start(machine, BY_PID_FILE)
    machine.eventually(HAS_LEADER + "; " + RESOLVES % "consul")
    main = machine.shell("systemctl show -p MainPID --value consul")
    assert machine.shell("cat /run/consul/consul.pid") == main


def drops_capability(machine):
    """no daemon, helper, check or watch keeps the capability"""
    machine.eventually(f"test -s {WATCHED}")
    machine.eventually("curl -fsS http://127.0.0.1:8500/v1/health/state/critical | grep -qxF []")
    main = machine.shell("systemctl show -p MainPID --value consul")
    checks = json.loads(machine.shell("curl -fsS http://127.0.0.1:8500/v1/agent/checks"))
    found = {"script": checks["script"]["Output"], "watch": machine.shell(f"cat {WATCHED}")}
    for line in machine.shell("pgrep -lu consul").splitlines():
        pid = line.split()[0]
        said, has_ended = machine.shell(CAPABILITIES % pid, False)
        if pid != main and not has_ended:  # the launcher needs it to restart dnsd
            found[line] = said
    assert len(found) >= 9, found
    for name, said in found.items():
        assert said.split() == NO_CAPABILITIES, f"{name}:\n{said}"


def reloads(machine):
    """a reload applies the files"""
    name = f"web{len(list(machine.path('/etc/consul.d').iterdir()))}"
    machine.write(f"/etc/consul.d/{name}.hcl", f'service {{ name = "{name}" }}')
    machine.shell("systemctl reload consul")
    machine.eventually(RESOLVES % name)


def is_inspected(machine):
    """status, restart and audit are clean, for root and for the user"""
    for user in "", "setpriv --reuid=consul --regid=consul --clear-groups ":
        before = machine.daemon_pids()
        machine.shell(user + "consul restart")
        assert not set(before.values()) & set(machine.daemon_pids().values())
        machine.eventually(user + "consul status; " + RESOLVES % "consul")
        # Only root may look into the daemons, and audit ends with 2 if it could not.
        said, status = machine.shell(user + "consul audit -quiet", False)
        assert status == (2 if user else 0), said
    assert "Daemon died" not in machine.shell("cat /var/log/consul/*")


def names_owner(machine):
    """audit notes that the program belongs to the agent's user, as after Ansible"""
    machine.shell("chown consul /usr/local/bin/consul")
    said, status = machine.shell("consul audit -quiet", False)
    assert status == 0 and re.search(r"(?m)^ +i +program .* user consul owns", said), said


def upgrades(machine):
    """replacing the file and restart is an upgrade"""
    install(machine)
    machine.shell("consul restart")
    machine.eventually("consul status; " + RESOLVES % "consul")
    for name, pid in machine.daemon_pids().items():
        assert "consul (deleted)" not in machine.shell(f"readlink /proc/{pid}/exe"), name


def stops(machine):
    """with KillMode=process, neither a stop nor kill -9 leaves a daemon behind"""
    before = machine.daemon_pids()
    machine.shell("systemctl kill --kill-whom=main -s KILL consul")
    machine.eventually(f"! ps -p {','.join(before.values())}")
    machine.eventually(HAS_LEADER + "; " + RESOLVES % "consul")
    machine.shell("systemctl stop consul")
    assert not machine.shell("pgrep -lu consul || :")


def by_notify(machine):
    """with Type=notify the agent answers as soon as it is started"""
    start(machine, BY_NOTIFY)
    machine.shell("consul members")
    machine.eventually(HAS_LEADER)


if __name__ == "__main__":
    walk(
        *(by_pid_file, drops_capability, reloads, is_inspected, names_owner, upgrades, stops),
        *(by_notify, drops_capability, reloads, is_inspected),
    )
