#!/usr/bin/env python3
"""Joins and checks work with the resolver files, name modules and addresses that Consul takes.

The test has a network, an /etc and a /run of its own, with a name server and a web server.
"""

import os
import shutil
from pathlib import Path

from harness import network
from harness.host_names import (
    HOSTS,
    RESOLVER,
    WEB,
    ZONE,
    Web,
    files_reset,
    finds,
    machine_make,
    register,
    replace,
    result,
    running,
)
from harness.programs import kinds
from harness.tap import Skip, Tap
from harness.waits import wait_for

LOCAL = f"http://127.0.0.1:{WEB}"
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
        assert "has died" not in agent.logged()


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
        assert f"Check is now critical: check={name}" not in agent.logged(), f"{name} was critical"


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
            agent, lambda: wait_for("two timeouts", lambda: agent.logged().count(failure) >= 2, 25)
        )
        assert result(agent, "silent")[1].endswith("i/o timeout"), result(agent, "silent")


def check_that_kills_the_prober(kind):
    files_reset(modules="files strange dns")
    with running(kind) as agent:
        healthy_register(agent)
        register(agent, "fatal", "TCP", f"fatal.test:{WEB}", Status="passing")
        failure = "Check is now critical: check=fatal"
        stay_passing(
            agent, lambda: wait_for("three ends", lambda: agent.logged().count(failure) >= 3)
        )
        assert result(agent, "fatal") == (
            "critical",
            "The process that ran this check (healthd-prober) has died",
        )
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
