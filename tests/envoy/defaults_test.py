#!/usr/bin/env python3
"""The mesh without settings: addresses of both families, and what an agent leaves out.

One server from `init` has an IPv6 address. Its services keep their default checks, and each
Envoy has the token of a service and the bootstrap exactly as it was printed.
"""

import contextlib
import json
import os
import platform
import subprocess
import tempfile
from pathlib import Path

from harness import network
from harness.agents import Agent
from harness.envoys import NEWEST, NOBODY, OLDEST, PORTS, Backend, answers, fetch, launch, program
from harness.programs import PROGRAM
from harness.tap import Tap
from harness.waits import Unanswered, soon, wait_for

NODE, OWN4, OWN6 = "fd00::1", "10.9.0.5", "fd00::5"
HOSTS = f"127.0.0.1 localhost\n{OWN6} six.test\n"


class Machine(Agent):
    def __init__(self, folder):
        super().__init__("ours", "s1", "127.0.0.1", folder, ())
        self.folder, self.etc, self.envoys = Path(folder), Path(folder, "cluster/s1"), []
        self.token = ""
        self.run("init", f"-server=s1@{NODE}", f"-config-dir={self.etc}")
        self.token = (self.folder / "cluster/admin/management.token").read_text().strip()
        self.to = {name: next(PORTS) for name in ("web", "own4", "own6", "out")}

    def command(self):
        return [PROGRAM, "agent", f"-config-dir={self.etc}", "-data-dir=" + self.data]

    def run(self, *words, text=None, check=True):
        options = {"cwd": self.folder, "env": {**os.environ, "CONSUL_HTTP_TOKEN": self.token}}
        done = subprocess.run(
            [PROGRAM, *words], input=text, text=True, capture_output=True, **options
        )
        assert not (check and done.returncode), done
        return done.stdout

    def api(self, method, path, body=None):
        url = f"/v1/{path}{'&' if '?' in path else '?'}token={self.token}"

        def ask():
            with contextlib.suppress(Unanswered):
                answer = self.ask(method, url, body and json.dumps(body))
                return answer.status == 200 and [answer.body]

        return json.loads(wait_for(path, ask, every=0.3)[0] or "null")

    def entry(self, kind, name, **fields):
        self.api("PUT", "config", {"Kind": kind, "Name": name, **fields})

    def register(self, name, proxy, **fields):
        """The service gets an HTTP check, which passes only through its sidecar."""
        port = Backend(name).port
        check = {"HTTP": f"http://127.0.0.1:{port}/health", "Interval": "1s"}
        sidecar = {"SidecarService": {"Proxy": {"Expose": {"Checks": True}, **proxy}}}
        service = {"Name": name, "Port": port, "Check": check, "Connect": sidecar}
        self.api("PUT", "agent/service/register", {**service, **fields})

    def envoy(self, which, names, *flags):
        identities = {"ServiceIdentities": [{"ServiceName": name} for name in names]}
        text = self.run(
            *("connect", "envoy", "-bootstrap", "-envoy-version=1.36.2", *flags),
            "-token=" + self.api("PUT", "acl/token", identities)["SecretID"],
            f"-grpc-ca-file={self.etc}/certs/agent-ca.pem",
            f"-admin-bind=[::1]:{next(PORTS)}",
        )
        assert text.startswith("{"), text[:100]
        words = ["--config-yaml", text, "--disable-hot-restart", "--concurrency", "1", "-l", "warn"]
        words.extend(["--drain-time-s", "1"])  # connections of a former protocol end soon
        with open(self.log, "a") as log:
            self.envoys.append(launch([*NOBODY, program(which), *words], log))

    def conditions(self):
        """Returns the kinds of those that concern proxies."""
        status = self.api("GET", "agent/status")
        kinds = (one["Kind"] for one in status["Faults"] + status["Warnings"])
        return sorted(kind for kind in kinds if kind.startswith("proxy-"))


def starts(m):
    """with the token of a service, -bootstrap prints only JSON, also with -register"""
    m.start()
    m.api("PUT", "connect/intentions/exact?source=*&destination=*", {"Action": "allow"})
    upstreams = [{"DestinationName": name, "LocalBindPort": port} for name, port in m.to.items()]
    m.register("web", {"Upstreams": upstreams})
    m.register("own4", {}, Address=OWN4)
    m.register("own6", {}, Address=OWN6)
    for which, name in (NEWEST, "web"), (OLDEST, "own4"), (NEWEST, "own6"):
        m.envoy(which, [name], "-sidecar-for=" + name)
    gateway = "-gateway=terminating", "-register", "-service=exit", f"-address=:{next(PORTS)}"
    m.envoy(OLDEST, ["exit", "out"], *gateway)


def of_the_node(m):
    """a sidecar without an address is reached by IPv6, and checked by IPv4"""
    answers(m.to["web"], (200, "web"))


def of_its_own(m):
    """services with addresses of their own, in either family, are healthy and reached"""
    for name in "own4", "own6":
        answers(m.to[name], (200, name))


def gateway(m):
    """a gateway without an address is reached by IPv6, and passes on to a name of IPv6"""
    service = {"Service": "out", "Address": "six.test", "Port": Backend("out", host=OWN6).port}
    m.api("PUT", "catalog/register", {"Node": "far", "Address": OWN4, "Service": service})
    m.entry("terminating-gateway", "exit", Services=[{"Name": "out"}])
    answers(m.to["out"], (200, "out"))


def permissions_on_tcp(m):
    """HTTP permissions on a TCP service deny even the path that they allow, and `status` says so"""
    only_x = [{"Action": "allow", "HTTP": {"PathExact": "/x"}}]
    m.entry("service-intentions", "own4", Sources=[{"Name": "web", "Permissions": only_x}])
    soon(m.conditions, ["proxy-omits"])
    soon(lambda: fetch(m.to["own4"], "/x")[0], 0)
    assert "web => own4 denies all connections" in str(m.api("GET", "agent/status"))
    answers(m.to["own6"], (200, "own6"), "/x")


def judges(m):
    """a central protocol reaches the sidecar, which then judges paths"""
    m.entry("service-defaults", "own4", Protocol="http")
    soon(lambda: [fetch(m.to["own4"], path)[0] for path in ("/x", "/y")], [200, 403])
    soon(m.conditions, [])
    assert "rejected" not in Path(m.log).read_text()


def left_out(m):
    """without central configuration, the log, `status` and `why` say what is left out"""
    m.kill()
    (m.etc / "own.hcl").write_text("enable_central_service_config = false")
    m.start()
    lack = "enable_central_service_config is off, so this proxy does not receive protocol"
    denial = "its Permissions need a listener with the protocol http, http2 or grpc"
    soon(m.conditions, ["proxy-central-off", "proxy-omits"], 120)
    soon(lambda: fetch(m.to["own4"], "/x")[0], 503)
    told = Path(m.log).read_text(), m.run("why", "own4", check=False)
    for text in *told, m.run("status", "-http-addr=127.0.0.1:8500", check=False):
        assert "own4-sidecar-proxy: " + lack in text and denial in text, text[-2000:]


def main():
    network.private()
    with Tap() as tap:
        if not network.is_private() or platform.machine() != "x86_64":
            tap.skip("the mesh without settings", network.can_unshare() or "needs x86-64")
            return
        network.run("ip", "link", "set", "lo", "up")
        for address in NODE, OWN4, OWN6:
            network.address_add(address, "lo")
        with tempfile.TemporaryDirectory(prefix="defaults.") as folder:
            os.chmod(folder, 0o755)
            for name, text in ("hosts", HOSTS), ("resolv.conf", "nameserver 127.0.0.1\n"):
                Path(folder, name).write_text(text)
                Path(folder, name).chmod(0o644)
                if Path("/etc", name).exists():
                    network.run("mount", "--bind", f"{folder}/{name}", "/etc/" + name)
            m = Machine(folder)
            try:
                reaching = starts, of_the_node, of_its_own, gateway
                for case in *reaching, permissions_on_tcp, judges, left_out:
                    tap.test(case.__doc__, case, m)
            finally:
                for envoy in m.envoys:
                    envoy.kill()
                    envoy.wait()
                m.kill()
                if tap.bad:
                    tap.note(Path(m.log).read_text()[-4000:])


if __name__ == "__main__":
    main()
