#!/usr/bin/env python3
"""TLS between datacenters: the steps of docs/operate/by-hand.md, and a federation with a
server of either kind, a server with another datacenter's certificate, and a plain one.
"""
import os
import re
import subprocess

from harness import network
from harness.comparisons import contains, same
from harness.federation import UNREACHABLE, Federation
from harness.programs import OURS, ROOT, kinds
from harness.tap import Skip, Tap
from harness.waits import wait_for

# A reader types slowly enough for agents to start, so these commands are repeated.
PRINTS = """
prints() {
    until out=$("${@:2}" 2>&1) && [[ $out == *"$1"* ]]; do
        [ $SECONDS -lt 60 ] || { echo "${*:2}: $out"; tail ./*.log; exit 1; }
        sleep 0.1
    done
}
"""


def manual(folder):
    """Run the page's commands. A comment after one is a part of what it must print."""
    if not network.is_private():
        raise Skip(network.can_unshare())  # the page uses 127.0.0.1
    with open(os.path.join(ROOT, "docs", "operate/by-hand.md")) as page:
        steps = page.read().split("\n## Add a datacenter\n")[1].split("\n## ")[0]
    script = "".join(re.findall(r"(?m)^    (.*\n)", steps))
    script, count = re.subn(r"(?m)^((?:proconsul|dig) .*?) +# (.*)$", r"prints '\2' \1", script)
    assert count >= 5
    done = subprocess.run(
        ["bash", "-c", PRINTS + script + "wait"], cwd=folder, capture_output=True, text=True,
        timeout=120, env={**os.environ, "PATH": os.path.dirname(OURS) + ":" + os.environ["PATH"]})
    assert done.returncode == 0 and not done.stderr, done.stdout + done.stderr


class World:
    def __init__(self, f, kind):
        self.folder = os.path.join(f.folder, "certificates")
        subprocess.run([OURS, "tls", "init", "-dir=" + self.folder, "-client=dc1/c",
                        "-server=dc1/s,dc2/s,dc3/s"], check=True, capture_output=True)
        self.home = home = f.server("ours", "s1", "dc1", **self.tls("dc1/s"))
        self.client = f.client("ours", "c1", "dc1", **self.tls("dc1/c"))
        self.others = [f.server("ours", "s2", "dc2", wan=home, **self.tls("dc2/s")),
                       f.server(kind, "s3", "dc3", wan=home,
                                **self.tls("dc3/s"))]
        self.misnamed = f.server("ours", "s4", "dc4", wan=home, **self.tls("dc2/s"))
        self.plain = f.server("ours", "s5", "dc5", wan=home)

    def tls(self, agent):
        stem = os.path.join(self.folder, agent, "certs", "agent")
        return {"ca_file": stem + "-ca.pem", "cert_file": stem + ".pem",
                "key_file": stem + "-key.pem", "verify_incoming": True, "verify_outgoing": True,
                "verify_server_hostname": True}

    def calls(self):
        for other in self.others:
            for asker, dc in ((self.client, other.dc), (other, "dc1")):
                asker.wait_for_path(dc)
                asker.call("PUT", "snapshot?dc=" + dc, asker.call("GET", "snapshot?dc=" + dc))
                same(asker.call("GET", "kv/ready?raw&dc=" + dc), b"1")

    @staticmethod
    def refusal(asker, far):
        """The error of a write, which must not have arrived."""
        wait_for("the join", lambda: far.dc in (asker.get("/v1/catalog/datacenters") or []))
        far.wait_for_path(far.dc)
        error = asker.error("PUT", "kv/refused?dc=" + far.dc)
        same(far.ask("GET", "/v1/kv/refused").status, 404)
        return error

    def wrong_name(self):
        for asker in (self.home, self.others[1]):
            contains(self.refusal(asker, self.misnamed), "not server.dc4.consul")

    def without_tls(self):
        for asker, far in ((self.home, self.plain), (self.plain, self.home)):
            wait_for(UNREACHABLE, lambda: self.refusal(asker, far) == UNREACHABLE, every=0.3)


def run(tap, kind):
    with Federation(network.Loopback(), first=10) as f:
        world = World(f, kind)
        if kind == "ours":
            tap.test("the manual leads from one plain datacenter to two with TLS", manual, f.folder)
        tap.test("calls and snapshots cross in both directions", world.calls)
        tap.test("the certificate of another datacenter is refused", world.wrong_name)
        tap.test("a plain and a strict datacenter cannot call each other", world.without_tls)
        tap.test("no daemon has crashed", f.check_no_crash)


def main():
    network.private()
    with Tap() as tap:
        for kind in kinds(tap, "TLS with a real datacenter"):
            tap.prefix = "beside Consul: " if kind == "real" else ""
            run(tap, kind)


if __name__ == "__main__":
    main()
