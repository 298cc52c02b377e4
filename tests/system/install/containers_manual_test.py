#!/usr/bin/env python3
"""Follows docs/use/containers.md on an enrolled machine, with a namespace as the container."""

import shlex
import tempfile

from harness import network
from harness.cases import run_steps
from harness.comparisons import contains, same
from harness.machines import Machine
from harness.manual import section
from harness.offline_ca_guide import Network
from harness.programs import run
from harness.tap import Tap
from harness.waits import wait_for

# tests/system/install/docker_test.py has the real Docker.
DOCKER = """[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/bin/sh -ec 'ip link add docker0 up type bridge; \\
    ip address add 172.17.0.1/16 dev docker0'
ExecStop=/bin/sh -c 'ip link delete docker0'
"""
CONTAINER = """ip netns add shop
ip link add veth0 up master docker0 type veth peer name eth0 netns shop
ip -n shop link set eth0 up
ip -n shop address add 172.17.0.2/16 dev eth0
ip netns exec shop python3 -m http.server -d /srv 8080 >/dev/null 2>&1 &
"""
# A network of its own, as Compose makes for each project.
PROJECT = """ip link add br-1 up type bridge
ip address add 172.18.0.1/16 dev br-1
ip netns add project
ip link add veth1 up master br-1 type veth peer name eth0 netns project
ip -n project link set eth0 up
ip -n project address add 172.18.0.2/16 dev eth0
ip -n project route add default via 172.18.0.1
"""
TOKEN = """. /root/cluster/admin/env
proconsul acl token create -service-identity=shop | awk '/^SecretID/ { print $2 }'"""
CURL = "curl -sSf --noproxy * -m {} http://172.17.0.1:8500/v1/status/leader"


def block(heading, index=0):
    return section("use/containers.md", heading)[index]


def in_container(script):
    return "ip netns exec shop sh -ec " + shlex.quote(script)


def from_neighbour(seconds=60):
    return run(*CURL.format(seconds).split(), status=None)


def boots(machine):
    """an enrolled machine has a bridge and a container"""
    net = Network(1)
    namespace = f"/proc/{net.holders[1].pid}/ns/net"
    machine.boot(MACHINE_NETWORK=f"--network-namespace-path={namespace} --capability=CAP_NET_ADMIN")
    machine.write("/etc/systemd/system/docker.service", DOCKER)
    machine.shell("cd /root; proconsul enroll create -consul-version=1.22 -name=s1")
    machine.shell("systemctl daemon-reload; systemctl start docker\n" + CONTAINER)


def listens(machine):
    """the container registers a service with a token, and finds it in DNS"""
    machine.shell(block("Listen on the bridge"))
    register = in_container(block("Register a service from a container"))
    wait_for("a refusal", lambda: "403" in machine.shell(register, False)[0], every=0.5)
    machine.eventually(f"export CONSUL_HTTP_TOKEN={machine.shell(TOKEN)}\n{register}")
    machine.eventually(in_container(block("Look up names")) + " | grep -x 172.17.0.2")


def redirects(machine):
    """DNS also answers on port 53, and to a container on another bridge"""
    machine.shell(PROJECT + block("Look up names", 1))
    for flag in "+notcp", "+tcp":
        ask = f"dig +short {flag} @172.17.0.1 shop.service.consul | grep -x 172.17.0.2"
        machine.eventually(in_container(ask))
        machine.eventually(f"ip netns exec project {ask}")


def keeps_out(machine):
    """a neighbour reaches the ports only by a route to the bridge, and not past the firewall"""
    for port in 8500, 8600:
        listeners = machine.shell(f"ss -Hltn sport = :{port} | awk '{{ print $4 }}' | sort")
        same(listeners.split(), [f"127.0.0.1:{port}", f"172.17.0.1:{port}"])
    run("ip", "route", "add", "172.17.0.1", "via", "10.0.0.1")
    wait_for("the leader", lambda: ":8300" in from_neighbour(), every=0.5)
    machine.shell(block("Keep other machines out"))
    contains(from_neighbour(seconds=1), "(28)")
    machine.eventually(in_container(block("Look up names")) + " | grep -x 172.17.0.2")


def starts_early(machine):
    """the agent starts without the bridge, and answers there as soon as it exists"""
    machine.shell(block("Open the ports at boot"))
    machine.shell("""systemctl stop proconsul.target 'proconsul-*' docker
        systemctl start proconsul.target""")
    machine.eventually("curl -sSf http://127.0.0.1:8500/v1/status/leader | grep :8300")
    machine.eventually("dig +short -p 8600 @127.0.0.1 s1.node.consul | grep -x 10.0.0.1")
    machine.shell("systemctl start docker")
    machine.shell("curl -sSf http://172.17.0.1:8500/v1/status/leader | grep :8300")
    machine.eventually("dig +short -p 8600 @172.17.0.1 s1.node.consul | grep -x 10.0.0.1")
    assert "assign requested address" not in machine.shell("journalctl -o cat")


def main():
    network.private()
    with Tap() as tap, tempfile.TemporaryDirectory(prefix="containers-") as folder:
        if not network.is_private():
            tap.skip("docs/use/containers.md", network.can_unshare())
            return
        machine = Machine("s1", "10.0.0.1", folder)
        try:
            run_steps(tap, (boots, listens, redirects, keeps_out, starts_early), machine)
        finally:
            machine.kill()


if __name__ == "__main__":
    main()
