#!/usr/bin/env python3
"""A secured server takes the walk under the unit of Consul's deployment guide, with each of
systemd's options for hardening, and then with all of them.

Consul 1.14.3 runs under each unit first. It must serve, and where its check by `ping` passes,
ours must pass too. `restart` and `audit` run outside the unit. Arguments select options by the
beginning of their names.
"""

import json
import os
import re
import sys
import tempfile

from walks import LACKS, cases_pass_on, programs_copy

from harness import network
from harness.machines import HAS_LEADER, Machine
from harness.programs import newer_consul, tool
from harness.tap import Tap

DATA = "/var/lib/consul"
PING = "/usr/local/bin/ping"
UNIT = """[Service]
User=consul
Group=consul
ExecStart=%s agent -config-dir=/etc/consul.d/
ExecReload=/bin/kill --signal HUP $MAINPID
KillMode=process
KillSignal=SIGTERM
Restart=on-failure
LimitNOFILE=65536
%s
"""
# A space separates the lines of one option, and a comma the words of one line.
OPTIONS = [
    "CapabilityBoundingSet=",
    "DevicePolicy=closed",
    "DynamicUser=yes User=consul-dynamic StateDirectory=consul",
    "IPAddressDeny=any IPAddressAllow=localhost",
    "KeyringMode=private",
    "LockPersonality=yes",
    "MemoryDenyWriteExecute=yes",
    "NoExecPaths=/ ExecPaths=/usr",
    "NoNewPrivileges=yes",
    "PrivateDevices=yes",
    "PrivateIPC=yes",
    "PrivateMounts=yes",
    "PrivateTmp=yes",
    "PrivateUsers=yes",
    "ProcSubset=pid",
    "ProtectClock=yes",
    "ProtectControlGroups=yes",
    "ProtectHome=yes",
    "ProtectHostname=yes",
    "ProtectKernelLogs=yes",
    "ProtectKernelModules=yes",
    "ProtectKernelTunables=yes",
    "ProtectProc=invisible",
    "ProtectSystem=full",
    f"ProtectSystem=strict ReadWritePaths={DATA}",
    "RemoveIPC=yes",
    "RestrictAddressFamilies=AF_INET,AF_INET6,AF_UNIX,AF_NETLINK",
    "RestrictNamespaces=yes",
    "RestrictRealtime=yes",
    "RestrictSUIDSGID=yes",
    "SecureBits=noroot,noroot-locked,keep-caps-locked",
    "SystemCallArchitectures=native",
    "SystemCallFilter=@system-service",
    "SystemCallFilter=@system-service SystemCallErrorNumber=EPERM",
    "SystemCallFilter=@system-service SystemCallFilter=~@privileged,@resources",
    "UMask=0077",
]
# The kernel refuses to start ping without its capability, and ping changes its capabilities.
STOPS_PING = "CapabilityBoundingSet=|~@privileged|keep-caps-locked"
CONSUL_SETTINGS = {
    "server": True,
    "bootstrap": True,
    "bind_addr": "127.0.0.1",
    "data_dir": DATA,
    "disable_update_check": True,
    "enable_local_script_checks": True,
    # The output shows that the check has run, even if a filter kills ping.
    "check": {
        "name": "ping",
        "args": ["/bin/sh", "-c", f"echo ran; exec {PING} -c1 127.0.0.1"],
        "interval": "1s",
    },
}
CHECKS = "curl -fsS http://127.0.0.1:8500/v1/agent/checks"


def prepare(machine, consul, ping):
    machine.boot(MACHINE_BARE="yes")
    programs_copy(machine.path("/usr/local/bin"))
    machine.copy(consul, "/usr/local/bin/real-consul")
    machine.copy(ping, PING)
    # Debian 12's package gives ping this capability. Scripts gain none, and use a ping socket.
    machine.shell(f"setcap cap_net_raw=ep {PING}; systemd-sysusers --inline 'u consul -'")
    machine.shell("echo 0 2147483647 >/proc/sys/net/ipv4/ping_group_range")


def unit_write(machine, program, option):
    """Replaces the unit, and leaves it without configuration or data."""
    lines = option.replace(" ", "\n").replace(",", " ")
    machine.shell("systemctl stop consul || :; systemctl reset-failed")
    machine.shell(f"rm -rf /etc/consul.d {DATA} /var/lib/private; mkdir /etc/consul.d")
    machine.shell(f"install -d -o consul -g consul -m 750 {DATA}")
    machine.write("/etc/systemd/system/consul.service", UNIT % (f"/usr/local/bin/{program}", lines))
    machine.shell("systemctl daemon-reload")


def consul_can_ping(machine, option):
    """Fails unless Consul serves."""
    unit_write(machine, "real-consul", option)
    machine.write("/etc/consul.d/consul.json", json.dumps(CONSUL_SETTINGS))
    machine.shell("systemctl start consul")
    machine.eventually(f"{HAS_LEADER}; {CHECKS} | jq -e '.ping.Output != \"\"'")
    return json.loads(machine.shell(CHECKS))["ping"]["Status"] == "passing"


def walks(tap, machine, option):
    can_ping = consul_can_ping(machine, option)
    assert can_ping or re.search(STOPS_PING, option), "Consul's check by ping has failed"
    unit_write(machine, "proconsul", option)
    variables = f"WALK_UNIT=consul WALK_DATA={DATA} WALK_PING={PING if can_ping else ''}"
    said, status = machine.shell(f"WALK_PATIENCE=60 {variables} walk proconsul", False)
    others = cases_pass_on(tap, said.splitlines())
    assert status == 0, "the walk has failed"
    assert (LACKS in others) == ("SystemCallFilter" in option), "only a filter may cost a defence"


def main():
    os.environ["CONSUL_NEWER"] = newer_consul()  # its build needs the network
    ping = tool("ping") / "bin/ping"
    network.private()
    options = {"none": "", **{one: one for one in OPTIONS}, "all": " ".join(OPTIONS)}
    with Tap() as tap, tempfile.TemporaryDirectory(prefix="machine-") as folder:
        machine = Machine("machine", "127.0.0.1", folder)
        try:
            if not tap.test("a machine boots", prepare, machine, newer_consul(), ping):
                return
            for name, option in options.items():
                if machine.first and name.startswith(tuple(sys.argv[1:]) or ""):
                    tap.prefix = f"{name}: "
                    tap.test("the whole walk passes under this unit", walks, tap, machine, option)
        finally:
            machine.kill()


if __name__ == "__main__":
    main()
