#!/usr/bin/env python3
"""Joins and checks find names through Debian's name service modules, and through nscd."""

import json
import os
import socket
import socketserver
import threading
from pathlib import Path

from harness import network, resolvers
from harness.host_names import HOSTS, files_reset, finds, machine_make, replace, running
from harness.programs import tool
from harness.tap import Tap
from harness.waits import wait_for

# Fedora's line, with the modules that other packages add to it.
MODULES = (
    "mymachines files myhostname libvirt sss mdns4_minimal [NOTFOUND=return]"
    " resolve [!UNAVAIL=return] dns"
)
RESOLVER = "nameserver 127.0.0.2\nsearch example.test\noptions edns0 trust-ad rotate\n"


class Avahi(socketserver.StreamRequestHandler):
    def handle(self):
        self.wfile.write(b"+ 1 0 %s 127.0.0.1\n" % self.rfile.readline().split()[1])


def find(*hosts, resolver=RESOLVER, modules=MODULES):
    files_reset(resolver, modules)
    with running("ours") as agent:
        for host in hosts:
            finds(agent, host)


def without_their_daemons():
    find("srv.test")


def myhostname():
    find("box.localhost", modules="myhostname")


def mdns():
    os.mkdir("/run/avahi-daemon")
    server = socketserver.UnixStreamServer("/run/avahi-daemon/socket", Avahi)
    os.chmod(server.server_address, 0o666)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    find("printer.local")
    replace("/etc/mdns.allow", ".office\n")
    find("printer.office", modules="mdns4")


def libvirt():
    network.run("mount", "-t", "tmpfs", "-o", "mode=755", "state", "/var/lib")
    files_reset(RESOLVER, MODULES)
    with running("ours") as agent:
        finds(agent, "srv.test")
        os.mkdir("/var/lib/libvirt")
        lease = {"ip-address": "127.0.0.1", "hostname": "guest", "expiry-time": 2**40}
        lease["mac-address"] = "52:54:00:00:00:01"
        replace("/var/lib/libvirt/dnsmasq/virbr0.status", json.dumps([lease]))
        finds(agent, "guest")


def resolved(folder):
    os.makedirs("/run/systemd/resolve")
    os.chown("/run/systemd/resolve", resolvers.NOBODY, resolvers.NOBODY)
    network.run("ip", "address", "add", "10.0.0.1/24", "dev", "near")
    settings = "[Resolve]\nLLMNR=no\nMulticastDNS=no\nDNS=127.0.0.2\nFallbackDNS=\n"
    replace("/run/systemd/resolved.conf.d/test.conf", settings)
    with resolvers.running(folder, "lib/systemd/systemd-resolved"):
        wait_for("its socket", Path("/run/systemd/resolve/io.systemd.Resolve").exists)
        find("srv.test", resolver="nameserver 127.0.0.3\n")


def nscd(folder):
    """The agent's user can't read /etc/hosts here, so only nscd knows the name."""
    os.mkdir("/run/nscd")
    os.chown("/run/nscd", resolvers.NOBODY, resolvers.NOBODY)
    replace("/etc/nscd.conf", "enable-cache hosts yes\nshared hosts yes\ncheck-files hosts no\n")
    files_reset(RESOLVER, "files")
    replace("/etc/hosts", HOSTS + "127.0.0.1 cached.test\n")
    os.chown("/etc/hosts", resolvers.NOBODY, resolvers.NOBODY)
    os.chmod("/etc/hosts", 0o600)
    with resolvers.running(folder, "usr/sbin/nscd", "--foreground"):
        wait_for("nscd", lambda: socket.socket(socket.AF_UNIX).connect_ex("/run/nscd/socket") == 0)
        with running("ours") as agent:
            finds(agent, "cached.test")


def main():
    modules, resolver = tool("name-modules"), tool("systemd-resolved")
    network.private()
    with Tap() as tap:
        if not network.is_private():
            tap.skip("name service modules", network.can_unshare())
            return
        machine_make(*modules.glob("**/libnss_*.so.2"))
        tap.test("all modules, without their daemons", without_their_daemons)
        tap.test("myhostname", myhostname)
        tap.test("mdns", mdns)
        tap.test("libvirt", libvirt)
        tap.test("resolve", resolved, resolver)
        tap.test("nscd", nscd, modules)


if __name__ == "__main__":
    main()
