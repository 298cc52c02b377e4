#!/usr/bin/env python3
"""Joins and checks work with the resolver files, name modules and addresses that Consul takes.

The test has a network, an /etc and a /run of its own, with a name server and a web server.
"""

import contextlib
import http.server
import json
import os
import shutil
import socket
import socketserver
import tempfile
import threading
import time
from pathlib import Path
from urllib.parse import unquote

import network
from agents import ROOT, Agent, kinds, wait_for
from tap import Skip, Tap

ZONE = 251  # after a percent sign, this index looks like the escape %25
WEB = 8081
SERVFAIL, NXDOMAIN = 2, 3
LOCAL = f"http://127.0.0.1:{WEB}"
HOSTS = "127.0.0.1 localhost xn--fsq.test xn--bcher-kva.test strasse.test xn--ls8h.test\n"
RESOLVER = "nameserver 127.0.0.1\n"
GOOD = [
    ("HTTP", f"http://例.test:{WEB}/host/xn--fsq.test:{WEB}"),
    ("HTTP", f"http://%E4%BE%8B.test:{WEB}/"),
    ("HTTP", f"http://BÜCHER.test:{WEB}/"),
    ("HTTP", f"http://straße.test:{WEB}/"),
    ("HTTP", f"http://💩.test:{WEB}/"),
    ("HTTP", f"http://::1:{WEB}/"),
    ("HTTP", f"http://:{WEB}/"),
    ("HTTP", f"http://[127.0.0.1]:{WEB}/"),
    ("HTTP", f"http://[::ffff:127.0.0.1]:{WEB}/"),
    ("HTTP", f"http://127.0.0.010:{WEB}/at/127.0.0.10"),
    ("HTTP", f"http://[fe80::5%25near]:{WEB}/"),
    ("HTTP", f"http://[fe80::5%25{ZONE}]:{WEB}/"),
    ("HTTP", f"http://a@b:c@127.0.0.1:{WEB}/user/YUBiOmM="),
    ("HTTP", f"http://例.test:{WEB}/to//"),
    ("HTTP", f"http://[fe80::5%25near]:{WEB}/to//"),
    ("HTTP", f"{LOCAL}/to/http://例.test:{WEB}/"),
    ("HTTP", f"{LOCAL}/to///例.test:{WEB}/"),
    ("HTTP", f"{LOCAL}/to/http://::1:{WEB}/"),
    ("TCP", f"[fe80::5%near]:{WEB}"),
    ("TCP", f"[fe80::5%{ZONE}]:{WEB}"),
    ("TCP", f"[localhost]:{WEB}"),
    ("TCP", f"127.0.0.09:{WEB}"),
    ("TCP", f"127.0.0.1:+{WEB}"),
    ("TCP", "127.0.0.1:web"),
    ("TCP", "127.0.0.1:OTHER-name"),
    ("TCP", "[::]:80"),
]
# An address, and the end of the check's output. Ports 80 and WEB are open.
BAD = [
    ("TCP", "127.0.0.1:", "connect: connection refused"),
    ("TCP", "127.0.0.1:65536", "dial tcp: address 65536: invalid port"),
    ("TCP", "127.0.0.1:nothing", ""),
    ("TCP", f"127.0.0.1:{WEB}/health", ""),
    ("TCP", f"user@127.0.0.1:{WEB}", "no such host"),
    ("TCP", "127.0.0.1/x:1", "no such host"),
    ("HTTP", "http://127.0.0.1:65536/", "dial tcp: address 65536: invalid port"),
    ("HTTP", f"http://未.test:{WEB}/", "no such host"),
    ("GRPC", "[fe80::5%near]:1", 'dial tcp [fe80::5%near]:1: connect: connection refused"'),
]


class Web(http.server.BaseHTTPRequestHandler):
    """/host/X, /at/X and /user/X answer 200 only if that part of the request is X."""

    seen = []

    def do_GET(self):
        verb, _, rest = self.path[1:].partition("/")
        found = {
            "host": self.headers["Host"],
            "at": self.connection.getsockname()[0].removeprefix("::ffff:"),
            "user": self.headers.get("Authorization", "").removeprefix("Basic "),
        }
        self.seen.append(self.path)
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if verb == "slow":
            time.sleep(float(rest))
        with contextlib.suppress(ConnectionError):
            if verb == "to":
                self.send_response(302)
                self.send_header("Location", unquote(rest, "latin-1"))
            else:
                self.send_response(200 if found.get(verb, rest) == rest else 500)
            self.end_headers()

    do_POST = do_GET

    def log_message(self, *_):
        pass


class Names(socketserver.BaseRequestHandler):
    """Knows srv.test, fails for broken.test, and never answers for silent.test."""

    def handle(self):
        query, sender = self.request
        question = query[12 : query.index(0, 12) + 5]
        is_known = question.startswith(b"\3srv\4test\0")
        has_record = is_known and question.endswith(b"\0\1\0\1")
        code = 0 if is_known else SERVFAIL if question.startswith(b"\6broken") else NXDOMAIN
        head = query[:2] + bytes([0x85, 0x80 | code, 0, 1, 0, has_record]) + bytes(4)
        record = bytes.fromhex("c00c 0001 0001 00000000 0004 7f000001") if has_record else b""
        if not question.startswith(b"\6silent"):
            sender.sendto(head + question + record, self.client_address)


def serve(server, handler, *address):
    class Server(server):
        address_family = socket.AF_INET6 if ":" in address[0] else socket.AF_INET
        daemon_threads, request_queue_size = True, 128

    threading.Thread(target=Server(address, handler).serve_forever, daemon=True).start()


def replace(path, text):
    """Writes a new file in the place of the old one, as editors and DHCP clients do."""
    Path(path).parent.mkdir(exist_ok=True)
    Path(path + ".new").write_text(text)
    os.rename(path + ".new", path)


def machine_make(*modules):
    """Makes the network, the files and the servers. `modules` are further libraries of NSS."""
    os.umask(0o022)
    network.run("mount", "-t", "tmpfs", "-o", "mode=755", "run", "/run")
    for line in (
        "link set lo up",
        f"link add near index {ZONE} type veth peer name far",
        "link set near up",
        "link set far up",
        "address add fe80::5/64 dev near nodad",
    ):
        network.run("ip", *line.split())
    for folder in ("/run/etc", "/run/lib"):
        os.mkdir(folder)
    source = f"{ROOT}/tests/cluster/name_module.c"
    network.run("cc", "-fPIC", "-shared", "-o", "/run/lib/libnss_strange.so.2", source)
    for module in modules:
        shutil.copy(module, "/run/lib")
    if os.path.isdir("/var/cache/ldconfig"):
        network.run("mount", "-t", "tmpfs", "cache", "/var/cache/ldconfig")
    network.run("/sbin/ldconfig", "-X", "-C", "/run/etc/ld.so.cache", "/run/lib")
    for name in ("passwd", "group"):
        shutil.copy("/etc/" + name, "/run/etc")
    network.run("mount", "--bind", "/run/etc", "/etc")
    replace("/etc/services", f"web 1/udp\nweb\t{WEB}/tcp  other-name # nothing\n")
    serve(socketserver.ThreadingTCPServer, Web, "::", WEB)
    serve(socketserver.ThreadingTCPServer, Web, "0.0.0.0", 80)
    serve(socketserver.UDPServer, Names, "127.0.0.2", 53)
    serve(socketserver.UDPServer, Names, "fe80::5", 53, 0, ZONE)


def files_reset(resolver=RESOLVER, modules="files dns"):
    replace("/etc/hosts", HOSTS)
    replace("/etc/resolv.conf", resolver)
    replace("/etc/nsswitch.conf", f"hosts: {modules}\n")


@contextlib.contextmanager
def running(kind, **settings):
    with tempfile.TemporaryDirectory() as folder:
        os.chmod(folder, 0o755)
        config = Path(folder, "agent.json")
        config.write_text(json.dumps({"disable_update_check": True, **settings}))
        proxies = {"NO_PROXY": "*"}
        flags = ["-dev", f"-config-file={config}"]
        agent = Agent(kind, "n1", "127.0.0.1", folder, flags, environment=proxies)
        agent.start()
        try:
            wait_for("a leader", lambda: agent.get("/v1/status/leader"))
            yield agent
            assert "not allowed" not in log(agent), log(agent)[-2000:]
        finally:
            agent.kill()


def log(agent):
    return Path(agent.log).read_text(errors="replace")


def register(agent, name, sort, target, **more):
    check = {"Name": name, sort: target, "Interval": "1s", **more}
    assert agent.put("/v1/agent/check/register", json.dumps(check)), target


def result(agent, name):
    """Waits until the check has run, and returns its status and output."""
    wait_for(f"a run of {name}", lambda: agent.get("/v1/agent/checks")[name]["Output"])
    check = agent.get("/v1/agent/checks")[name]
    return check["Status"], check["Output"]


def finds(agent, host):
    """Waits until both a join and a check find the host."""
    register(agent, host, "TCP", f"{host}:{WEB}")
    wait_for(f"a join of {host}", lambda: agent.put(f"/v1/agent/join/{host}"), every=0.3)
    wait_for(f"a passing check of {host}", lambda: result(agent, host)[0] == "passing")


def link_local_name_server(kind):
    files_reset(RESOLVER + "nameserver fe80::5%near\n")
    with running(kind) as agent:
        finds(agent, "srv.test")


def files_that_come_later(kind):
    files_reset()
    os.remove("/etc/resolv.conf")
    os.symlink("/run/manager/resolv.conf", "/etc/resolv.conf")
    shutil.rmtree("/run/manager", ignore_errors=True)
    with running(kind) as agent:
        register(agent, "early", "TCP", f"srv.test:{WEB}")
        assert result(agent, "early")[0] == "critical"
        register(agent, "slow", "HTTP", f"{LOCAL}/slow/2", Status="passing")
        replace("/run/manager/resolv.conf", "nameserver 127.0.0.2\n")
        finds(agent, "srv.test")
        replace("/etc/hosts", HOSTS + "127.0.0.1 later.test\n")
        finds(agent, "later.test")
        assert result(agent, "slow")[0] == "passing"
        assert "has died" not in log(agent)


def name_module(kind):
    files_reset(modules="files strange dns")
    with running(kind) as agent:
        finds(agent, "module.test")


def name_module_added_later(kind):
    files_reset()
    with running(kind) as agent:
        finds(agent, "localhost")
        Path("/etc/nsswitch.conf").write_text("  hosts:files [UNAVAIL=continue]strange dns\n")
        finds(agent, "module.test")


def forms_of_addresses(kind):
    files_reset("nameserver 127.0.0.2\n")
    urls = [f"http://{host}:{WEB}/{kind}/{n}" for n, host in enumerate(("例.test", "::1"))]
    watch = {"type": "nodes", "handler_type": "http"}
    watches = [{**watch, "http_handler_config": {"path": url}} for url in urls]
    cases = [(*case, None) for case in GOOD] + BAD
    wrong = []
    with running(kind, watches=watches) as agent:
        for number, (sort, target, _) in enumerate(cases):
            register(agent, str(number), sort, target)
        for number, (_, target, fault) in enumerate(cases):
            status, output = result(agent, str(number))
            if (status == "passing") != (fault is None) or not output.endswith(fault or ""):
                wrong.append(f"{target}: {status}: {output}")
        assert not wrong, "\n".join(wrong)
        wait_for("the handlers", lambda: {f"/{kind}/0", f"/{kind}/1"} <= set(Web.seen))


def faults_of_the_resolver(kind):
    """Nothing listens at 127.0.0.1:53."""
    rows = [
        ("127.0.0.1", "srv.test", "connection refused"),
        ("127.0.0.2", "broken.test", "server misbehaving"),
        ("127.0.0.2", "silent.test", "i/o timeout"),
        ("127.0.0.2", "other.test", "no such host"),
    ]
    for server, host, fault in rows:
        files_reset(f"nameserver {server}\noptions timeout:1 attempts:1\n")
        targets = {"HTTP": f"http://{host}/", "TCP": f"{host}:1", "GRPC": f"{host}:1"}
        with running(kind) as agent:
            for sort, target in targets.items():
                register(agent, sort, sort, target)
            for sort in targets:
                output = result(agent, sort)[1]
                assert f"lookup {host} on {server}:53: " in output, output
                assert output.rstrip('"').endswith(fault), output


def stay_passing(agent, until):
    """Runs two healthy checks beside a faulty one, and fails if they are ever critical."""
    for name in ("quick", "slow"):
        assert result(agent, name)[0] == "passing", result(agent, name)
    until()
    for name in ("quick", "slow"):
        assert f"Check is now critical: check={name}" not in log(agent), f"{name} was critical"


def healthy_register(agent):
    register(agent, "quick", "HTTP", LOCAL)
    register(agent, "slow", "HTTP", f"{LOCAL}/slow/1.5")


def silent_name_server(kind):
    files_reset("nameserver 127.0.0.2\noptions timeout:30 attempts:1\n")
    with running(kind) as agent:
        healthy_register(agent)
        register(agent, "silent", "TCP", f"silent.test:{WEB}", Timeout="1s")
        failure = "Check is now critical: check=silent"
        stay_passing(
            agent, lambda: wait_for("two timeouts", lambda: log(agent).count(failure) >= 2, 25)
        )
        assert result(agent, "silent")[1].endswith("i/o timeout"), result(agent, "silent")


def check_that_kills_the_prober(kind):
    files_reset(modules="files strange dns")
    with running(kind) as agent:
        healthy_register(agent)
        register(agent, "fatal", "TCP", f"fatal.test:{WEB}", Status="passing")
        failure = "Check is now critical: check=fatal"
        stay_passing(agent, lambda: wait_for("three ends", lambda: log(agent).count(failure) >= 3))
        assert result(agent, "fatal") == ("critical", "The prober died while it ran this check")
        replace("/etc/hosts", HOSTS + "127.0.0.1 fatal.test\n")
        finds(agent, "fatal.test")
        wait_for("its recovery", lambda: result(agent, "fatal")[0] == "passing")


def run(case, kind):
    if not network.is_private():
        raise Skip(network.can_unshare())
    case(kind)


def main():
    network.private()
    if network.is_private():
        machine_make()
    compared = {
        "a link-local name server": link_local_name_server,
        "resolver files that come after the start": files_that_come_later,
        "forms of addresses": forms_of_addresses,
        "a check names the fault of the resolver": faults_of_the_resolver,
        "a silent name server delays no other check": silent_name_server,
    }
    only_ours = {
        "a name module that makes strange calls": name_module,
        "a name module that is added later": name_module_added_later,
        "a check that kills the prober fails alone": check_that_kills_the_prober,
    }
    with Tap() as tap:
        for kind in kinds(tap, "the same with Consul"):
            for name, case in {**compared, **(only_ours if kind == "ours" else {})}.items():
                tap.test(f"{kind}: {name}", run, case, kind)


if __name__ == "__main__":
    main()
