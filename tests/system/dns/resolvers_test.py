#!/usr/bin/env python3
"""Debian's dnsmasq and systemd-resolved send .consul to the agent, with conf/resolvers/."""

import os
import shutil
import subprocess
from pathlib import Path

from harness import network
from harness.agents import Cluster
from harness.programs import ROOT, tool
from harness.resolvers import NOBODY, running
from harness.tap import Tap
from harness.waits import wait_for

EXAMPLES = Path(ROOT, "conf/resolvers")
WEB = '{"Name": "web", "Address": "10.1.2.3", "Port": 80}'


def follows_the_catalog(agent, resolver):
    def dig(*words):
        command = ["dig", "+tries=1", "@" + resolver, "web.service.consul", *words]
        return subprocess.run(command, capture_output=True, text=True).stdout

    wait_for("NXDOMAIN", lambda: "status: NXDOMAIN" in dig())
    assert agent.put("/v1/agent/service/register", WEB)
    wait_for("the address", lambda: dig("+short") == "10.1.2.3\n")
    wait_for("the port", lambda: dig("+short", "+tcp", "SRV").startswith("1 1 80 "))
    assert agent.put("/v1/agent/service/deregister/web")
    wait_for("NXDOMAIN again", lambda: "status: NXDOMAIN" in dig())


def dnsmasq(agent):
    example = shutil.copyfile(EXAMPLES / "dnsmasq.conf", "/run/dnsmasq.conf")
    flags = ["--keep-in-foreground", "--no-resolv", "--stop-dns-rebind", "--pid-file="]
    with running(tool("dnsmasq"), "usr/sbin/dnsmasq", *flags, f"--conf-file={example}"):
        follows_the_catalog(agent, "127.0.0.1")


def resolved(agent):
    settings = Path("/run/systemd/resolved.conf.d")
    settings.mkdir(parents=True)
    shutil.copyfile(EXAMPLES / "systemd-resolved.conf", settings / "consul.conf")
    (settings / "quiet.conf").write_text("[Resolve]\nLLMNR=no\nMulticastDNS=no\n")
    # Without a link that is up, it asks no server at all.
    for line in (
        "link add near type veth peer name far",
        "address add 10.0.0.1/24 dev near",
        "link set near up",
        "link set far up",
    ):
        network.run("ip", *line.split())
    os.mkdir("/run/systemd/resolve")
    os.chown("/run/systemd/resolve", NOBODY, NOBODY)
    with running(tool("systemd-resolved"), "lib/systemd/systemd-resolved"):
        follows_the_catalog(agent, "127.0.0.53")


def main():
    cases = {"dnsmasq": dnsmasq, "systemd-resolved": resolved}
    # Nothing can be fetched in the private network.
    for name in cases:
        tool(name)
    network.private()
    with Tap() as tap:
        if not network.is_private():
            for name in cases:
                tap.skip(name, network.can_unshare())
            return
        # The resolvers must find neither this machine's D-Bus nor its files of state.
        network.run("mount", "-t", "tmpfs", "-o", "mode=755", "run", "/run")
        os.umask(0o022)
        settings = {"performance": {"raft_multiplier": 1}}
        cluster = Cluster("ours", network.Loopback(), 1, settings=settings)
        try:
            cluster.start()
            cluster.wait_for_leader()
            for name, case in cases.items():
                tap.test(name, case, cluster.servers[0])
        finally:
            cluster.end()


if __name__ == "__main__":
    main()
