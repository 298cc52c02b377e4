"""Follows docs/operate/offline-ca.md and docs/mesh/cluster-mesh.md on four systemd machines."""

import os
import re
import subprocess
import sys
from pathlib import Path

from harness import network
from harness.agents import crashes_tell
from harness.manual import section
from harness.programs import BUILD
from harness.supervisors import Systemd, run
from harness.waits import wait_for

NAMES = ("s1", "s2", "s3", "app1")
SSH = """#!/bin/sh
pid=$(cat "$MACHINES/${1#root@}.pid") && shift
exec nsenter -t "$pid" -m -u -i -n -p -C env -i PATH=/usr/sbin:/usr/bin sh -c "$*"
"""
SCP = """#!/bin/bash
IFS=@: read -r _ host path <<<"${!#}"
exec cp "${@:1:$#-1}" "/proc/$(cat "$MACHINES/$host.pid")/root$path"
"""


class Network(network.Routed):
    def address(self, number):
        return f"10.0.0.{number}"


def blocks():
    """The commands for the cluster, for the services, and to see the result."""
    return section("operate/offline-ca.md", "Set it up") + section(
        "mesh/cluster-mesh.md", "Two services"
    )


class Walk:
    def __init__(self, folder):
        self.folder, self.machines, self.service = Path(folder), [], None
        path = f"{folder}:{BUILD}:{os.environ['PATH']}"
        self.variables = {**os.environ, "PATH": path, "MACHINES": folder}
        for name, text in ("ssh", SSH), ("scp", SCP):
            (self.folder / name).write_text(text)
            (self.folder / name).chmod(0o755)

    def boot(self):
        net = Network(len(NAMES))
        for number, name in enumerate(NAMES, 1):
            machine = Systemd(name, net.address(number), str(self.folder))
            self.machines.append(machine)
            namespace = f"/proc/{net.holders[number].pid}/ns/net"
            machine.boot(MACHINE_NETWORK="--network-namespace-path=" + namespace)
            (self.folder / f"{name}.pid").write_text(str(machine.first))
        (self.folder / "index.html").write_text("hello from files\n")
        self.service = subprocess.Popen(
            [*net.prefix(len(NAMES)), sys.executable, "-m", "http.server", "-b127.0.0.1", "8080"],
            cwd=self.folder,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.DEVNULL,
        )

    def shell(self, script, check=True, seconds=240):
        done = subprocess.run(
            ["timeout", str(seconds), "sh", "-ec", script],
            cwd=self.folder,
            env=self.variables,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
        )
        assert not (check and done.returncode), done.stdout[-3000:] + done.stderr[-3000:]
        return done

    def follow(self):
        cluster, services, result = blocks()
        self.shell(cluster + services)
        wanted = "hello from files\n10.0.0.4\n"
        wait_for(repr(wanted), lambda: self.shell(result).stdout == wanted, every=1)

    def is_sound(self):
        status = ". cluster/admin/env; proconsul operator raft list-peers"
        wait_for("3 voters", lambda: self.shell(status, False).stdout.count(" true ") == 3, every=1)
        self.shell(". cluster/admin/env; proconsul tls check")
        for machine in self.machines:
            journal = run(*machine.inside(), "journalctl", "-o", "cat").stdout
            assert "Scheduled restart job" not in journal, f"a unit of {machine.name} has failed"
            assert "skipping file" not in journal, f"{machine.name} warns of a file"

    def backs_up(self):
        self.shell("ssh root@s2 systemctl is-active proconsul-backup.timer")
        assert self.shell(
            "ssh root@app1 systemctl is-active proconsul-backup.timer", False
        ).returncode
        self.shell("ssh root@s2 systemctl start proconsul-backup.service")

    def serves_root(self):
        said = self.shell("ssh root@app1 proconsul members").stdout
        assert sorted(re.findall(r"(?m)^(\w+) .* alive ", said)) == sorted(NAMES), said
        file = Path(f"/proc/{self.machines[-1].first}/root/etc/proconsul.d/rack.hcl")
        file.write_text('node_meta { rack = "7" }')
        self.shell("ssh root@app1 proconsul reload")
        racked = ". cluster/admin/env; proconsul catalog nodes -node-meta=rack=7"
        wait_for("the new node_meta", lambda: "app1" in self.shell(racked).stdout, every=0.5)
        file.write_text("ports { dns = 8653 }")
        said = self.shell("ssh root@app1 proconsul reload").stderr
        assert "some settings are not in use yet" in said and "ports.dns" in said, said
        file.write_text("node_meta {")
        done = self.shell("ssh root@app1 proconsul reload", False)
        assert done.returncode == 1 and "rack.hcl" in done.stderr, done
        file.unlink()
        self.shell("ssh root@app1 proconsul reload")
        units = "-u proconsul-httpd -u proconsul.guard.service"
        logged = self.shell(f"ssh root@app1 journalctl {units}").stdout
        assert "Reloaded" in logged and "/v1/agent/reload" not in logged, logged

    def explains_to_root(self):
        def why(name, prefix=""):
            done = self.shell(f"ssh root@app1 {prefix} proconsul why {name}", False)
            return done.returncode, done.stdout

        assert why("s1.node.consul")[0] == 0
        file = Path(f"/proc/{self.machines[-1].first}/root/etc/proconsul.d/plain.hcl")
        file.write_text('service { name = "plain", port = 80 }')
        status, said = why("plain")
        assert status == 1 and "have not been reloaded" in said and "\n? " not in said, said
        warning = 'the service "plain" could not be synced to the catalog'
        wait_for(
            "a warning", lambda: warning in self.shell("ssh root@app1 proconsul reload").stderr
        )
        status, said = why("plain")
        assert status == 1 and "is refused by the servers" in said and "\n? " not in said, said
        status, said = why("plain", "setpriv --reuid=65534 --regid=65534 --clear-groups")
        assert status == 2 and "refused" not in said and "Or run this command as root." in said, (
            said
        )
        assert why("-token=anonymous plain")[0] == 2
        file.unlink()
        self.shell("ssh root@app1 proconsul reload")

    def refuses_others(self):
        nobody = "ssh root@app1 setpriv --reuid=65534 --regid=65534 --clear-groups proconsul "
        for command, status in ("members", 2), ("reload", 1):
            done = self.shell(nobody + command, False)
            assert done.returncode == status and not done.stdout, done
            assert done.stderr.endswith(", or run this as root.\n"), done
            # A token that root gives is the one that counts.
            done = self.shell(f"ssh root@app1 proconsul {command} -token=anonymous", False)
            assert done.returncode == status and not done.stdout, done

    def asks_for_help(self):
        script = "cd /tmp && proconsul debug -duration=1s -output=help && tar -xzOf help.tar.gz"
        said = self.shell(f"ssh root@app1 '{script} help/journal.log help/config.json'").stdout
        assert re.search(r"gossipd\[\d+\]: .*EventMemberJoin: s1", said), said[-3000:]
        assert '"encrypt": "[hidden]"' in said, said[-3000:]

    def end(self, tap):
        if self.service:
            self.service.kill()
            self.service.wait()
        for machine in self.machines:
            machine.kill()
            if tap.bad and not crashes_tell(machine.log):
                tap.note("\n".join(Path(machine.log).read_text().splitlines()[-40:]))
