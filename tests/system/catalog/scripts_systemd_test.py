#!/usr/bin/env python3
"""Script checks see the same machine under our units as under a unit like Consul's.

That unit has only `User=`. The exceptions are those that docs/reference/checks.md lists."""

import json
import re
import shutil
import tempfile
from pathlib import Path

from harness import network
from harness.comparisons import contains, same
from harness.machines import Machine
from harness.programs import ROOT, tool
from harness.tap import Tap
from harness.waits import soon, wait_for

PLUGINS = "/usr/local/lib/plugins"
# Maps memory that is writable and executable, as a JIT compiler does.
JIT = "/usr/bin/python3 -c 'import mmap; mmap.mmap(-1, 4096, prot=7)'"
# Each command, and the status that it has under Consul's unit.
ALIKE = {
    "check_disk -w 10% -c 5% -p /home": "critical",
    "check_disk -w 10% -c 5% -p /tmp": "critical",
    "check_disk -w 1% -c 1% -p /run": "passing",
    "check_procs -c 1: -C systemd-journal -u root": "passing",
    "check_procs -w 0 -C systemd": "warning",
    "check_file_age -w 9999 -c 9999 -f /tmp/drain": "passing",
    "check_load -w 9999 -c 9999": "passing",
    "check_users -w 99 -c 99": "passing",
    "check_tcp -H 127.0.0.1 -p 8500": "passing",
    "check_http -H 127.0.0.1 -p 8500 -u /v1/status/leader": "passing",
    "check_ssh -H 127.0.0.1 -p 1": "critical",
    "check_smtp -H 127.0.0.1 -p 1": "critical",
    "check_ntp_time -H 127.0.0.1 -p 1 -t 1": "critical",
    "check_dummy 1": "warning",
    f"negate {PLUGINS}/check_dummy 2": "passing",
    "test ! -e /tmp/drain || exit 2": "critical",
    "test -e /var/tmp/flag": "passing",
    "cat /var/tmp/of-group": "passing",
    "test -b /dev/disk-of-test": "passing",
    "pgrep -x -u root systemd-journal": "passing",
    "/home/app/check": "passing",
    "rm $(mktemp) $(mktemp -p /var/tmp) $(mktemp -p /dev/shm)": "passing",
    "nice true": "passing",
    JIT: "passing",
}
# These pass under Consul's unit, and under ours only with the manual's remedies.
EXCEPTIONS = (
    "ping -c1 127.0.0.1",
    "check_ping -H 127.0.0.1 -p 1 -w 9000,99% -c 9999,100%",
    "touch /srv/open/$(id -u)",
    "ionice -c3 true",
)
REMEDIES = """[Service]
ReadWritePaths=/srv/open
DevicePolicy=auto
ProtectClock=no
ProtectKernelModules=no
ProtectKernelLogs=no
SystemCallFilter=@resources syslog adjtimex clock_adjtime
"""
SETUP = """
mount -t tmpfs -o size=1m,mode=755 home /home
mount -t tmpfs -o size=1m,mode=1777 tmp /tmp
install -d -m 755 /home/app
install -d -m 1777 /srv/open /var/tmp
install -m 755 /bin/true /home/app/check
touch /tmp/drain /var/tmp/flag
head -c 1000k /dev/zero >/tmp/filler
head -c 2m /dev/zero >/home/filler || :
mknod /dev/disk-of-test b 7 250
setcap cap_net_raw=ep /usr/bin/ping
systemd-sysusers --inline 'u consul -' 'g readers -' 'm consul readers' 'm _runner readers'
install -m 640 -g readers /dev/null /var/tmp/of-group
"""
COMMANDS = (*ALIKE, *EXCEPTIONS)
STATUSES = {"0": "passing", "1": "warning"}


def script_of(command):
    return f"PATH={PLUGINS}:/usr/bin; {command}"


def prepare(machine, plugins, ping):
    machine.boot()
    shutil.copytree(plugins / "usr/lib/nagios/plugins", machine.path(PLUGINS), symlinks=True)
    # check_file_age looks for its module in the folder of Debian's package.
    machine.shell(f"mkdir -p /usr/lib/nagios; ln -sfn {PLUGINS} /usr/lib/nagios/plugins")
    machine.copy(ping / "bin/ping", "/usr/bin/ping")
    machine.shell(SETUP)
    checks = [
        {"name": command, "id": str(n), "interval": "2s", "args": ["sh", "-c", script_of(command)]}
        for n, command in enumerate(COMMANDS)
    ]
    for check in checks:
        check["status"] = "unknown"  # until it has run
    settings = {
        "server": True,
        "bootstrap": True,
        "bind_addr": "127.0.0.1",
        "data_dir": "/var/lib/proconsul",
        "enable_local_script_checks": True,
        "checks": checks,
    }
    machine.shell("rm /etc/proconsul.d/proconsul.hcl")
    machine.write("/etc/proconsul.d/test.json", json.dumps(settings))
    machine.start()


def ours(machine):
    def look():
        text, failed = machine.shell("curl -fsS http://127.0.0.1:8500/v1/agent/checks", False)
        seen = {} if failed else {one["Name"]: one["Status"] for one in json.loads(text).values()}
        return "unknown" not in seen.values() and seen

    return wait_for("the results of all checks", look, every=1)


def under_consuls_unit(machine):
    lines = [f"({script_of(command)}) >/dev/null 2>&1; echo $?" for command in COMMANDS]
    machine.write("/srv/all", "\n".join(lines))
    unit = "[Service]\nType=oneshot\nUser=consul\nStandardOutput=file:/srv/codes\n"

    machine.write("/etc/systemd/system/plain.service", unit + "ExecStart=/bin/sh /srv/all\n")
    machine.shell("systemctl daemon-reload; systemctl start plain")
    codes = machine.shell("cat /srv/codes").split()
    return {one: STATUSES.get(code, "critical") for one, code in zip(COMMANDS, codes, strict=True)}


def differences(machine, wanted):
    return {name: status for name, status in ours(machine).items() if status != wanted[name]}


def compares(machine):
    """plugins and other scripts have the status that they have under Consul's unit"""
    ours(machine)  # some plugins need the agent's port
    wanted = ALIKE | dict.fromkeys(EXCEPTIONS, "passing")
    same(under_consuls_unit(machine), wanted)
    soon(lambda: sorted(differences(machine, wanted)), sorted(EXCEPTIONS))


def stays_confined(machine):
    """healthd keeps its sandbox, and the audit finds no difference"""
    machine.shell("grep -q '^Seccomp:.2' /proc/$(pgrep -xo healthd)/status")
    machine.eventually("proconsul audit -quiet")


def trial_matches(machine):
    """the manual's command for trying a script shows the unit's view of the files"""
    (command,) = re.findall(
        r"(?m)^(nsenter .*) \S+$", Path(ROOT, "docs/use/services.md").read_text()
    )
    same(machine.shell(command + " /home/app/check"), "")
    contains(machine.shell(command + " touch /srv/open/x", False)[0], "Read-only file system")


def remedies_work(machine):
    """with the manual's remedies there is no exception"""
    machine.write("/etc/systemd/system/proconsul-healthd.service.d/more.conf", REMEDIES)
    allow = "echo 0 2147483647 >/proc/sys/net/ipv4/ping_group_range"
    machine.shell(f"{allow}; systemctl daemon-reload; systemctl restart proconsul-healthd")
    soon(lambda: differences(machine, ALIKE | dict.fromkeys(EXCEPTIONS, "passing")), {})


def main():
    plugins, ping = tool("monitoring-plugins"), tool("ping")
    network.private()
    with Tap() as tap, tempfile.TemporaryDirectory(prefix="machine-") as folder:
        machine = Machine("machine", "127.0.0.1", folder)
        try:
            if tap.test("a machine boots", prepare, machine, plugins, ping) and machine.first:
                for step in compares, stays_confined, trial_matches, remedies_work:
                    tap.test(step.__doc__, step, machine)
        finally:
            machine.kill()


if __name__ == "__main__":
    main()
