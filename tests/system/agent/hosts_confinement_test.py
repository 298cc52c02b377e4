#!/usr/bin/env python3
"""A defence that the host cannot give is left out and reported, and all others stay.

call_filter.py stands in for a site's unit and for gVisor, own_peer.c for gVisor's sockets, and
stacked_files.c for eCryptfs."""

import ctypes
import json
import os
import re
import resource
import signal
import subprocess
import sys
from pathlib import Path

from harness import network
from harness.agents import refuses_to_start
from harness.cases import run_cases
from harness.comparisons import contains, same
from harness.conditions import certificate, command, found, until
from harness.disks import library
from harness.programs import OURS, ROOT
from harness.tap import Skip
from harness.waits import wait_for

KIND = "sandbox-incomplete"
USER = 4321
FILES = "Landlock's rules for files"
KILLED = "an inherited seccomp filter kills any process that tries to enable this protection"
LANDLOCK = ("landlock_create_ruleset", "landlock_add_rule", "landlock_restrict_self")
# What SystemCallFilter=@system-service and ~@privileged forbid on systemd 252, of what we call.
SERVICE = [f"kill:{call}" for call in ("seccomp", *LANDLOCK)]
PRIVILEGED = [f"kill:{call}" for call in ("capset", "setgroups", "setresuid", "setresgid")]
PRIVILEGED += [f"kill:{call}" for call in ("chown", "fchown", "fchownat")]
DEFENCES = "landlock|seccomp|TCP|limit|dumpable|record|parser's filter"
ROOT_ALONE = ["setpriv", "--bounding-set=-setuid,-setgid"]
CREATE_RULESET, GET_VERSION = 444, 1
PR_SET_PDEATHSIG, PR_SET_DUMPABLE = 1, 4


def host(f, *rules, user=0, stacked=None, prefix=(), preload=None, **settings):
    """Start a server with every helper. `stacked` is a path below its data directory."""
    if network.can_unshare():
        raise Skip(network.can_unshare())
    if ctypes.CDLL(None).syscall(CREATE_RULESET, None, ctypes.c_size_t(0), GET_VERSION) < 1:
        raise Skip("needs Landlock")

    def prepare(agent):
        os.makedirs(agent.data)
        os.chown(agent.data, user, user)
        wrapper = [
            sys.executable,
            ROOT + "/tests/system/agent/call_filter.py",
            str(user),
            *rules,
            "--",
        ]
        agent.prefix = [*agent.prefix, *prefix, *(wrapper if rules or user else ())]
        if preload:
            agent.environment = {"LD_PRELOAD": library(f.folder, preload)}
        if stacked is not None:
            agent.environment = {
                "LD_PRELOAD": library(f.folder, "stacked_files"),
                "TEST_STACKED": os.path.realpath(agent.data) + stacked,
            }

    pem = certificate(Path(f.folder, f"tls{len(f.agents)}.pem"), 365)
    checks = [
        {"name": "probe", "interval": "1s", "tcp": "127.0.0.1:1"},
        {"name": "script", "interval": "1s", "args": ["echo", "ran"]},
    ]
    settings.update(checks=checks, enable_local_script_checks=True, connect={"enabled": True})
    settings.update(ca_file=pem, cert_file=pem, key_file=pem)
    name = f"s{len(f.agents)}"
    return f.server("ours", name, "dc" + name, prepare=prepare, **settings)


def works(agent):
    """Use the data, the prober, the runner and the parser of certificate requests."""
    agent.settle()
    agent.call("PUT", "kv/k", b"v")
    agent.call("PUT", "agent/service/register", {"Name": "web"})
    assert agent.ask("GET", "/v1/snapshot").status == 200
    wait_for("a leaf", lambda: agent.get("/v1/agent/connect/ca/leaf/web"))

    def outputs():
        return {name: c["Output"] for name, c in agent.call("GET", "agent/checks").items()}

    wait_for("the script", lambda: outputs()["script"] == "ran\n")
    wait_for("the probe", lambda: "refused" in outputs()["probe"])
    wait_for("status finds no fault", lambda: command(agent).returncode == 0)
    assert "Daemon died" not in agent.logged()


def audit(agent):
    """Returns what `audit` notes as left out, by process. The defences must be as declared."""
    words = [OURS, "audit", "-format=json", "-run-dir=" + agent.find_run_dir()]
    (suite,) = json.loads(subprocess.run(words, capture_output=True).stdout)["Suites"]
    left_out = {}
    for block in suite["Blocks"]:
        for line in block["Lines"]:
            is_defence = re.match(DEFENCES, line["What"])
            assert not (is_defence and line["Verdict"] == "different"), (block["Name"], line)
            if line["Found"] == "left out":
                left_out.setdefault(block["Name"], {})[line["What"]] = line["Hint"]
    return left_out


def filters(agent, daemon):
    status = Path(f"/proc/{agent.daemon(daemon)}/status").read_text()
    return int(re.search(r"Seccomp_filters:\s*(\d+)", status)[1])


def own_filters(agent, daemon):
    return filters(agent, daemon) - filters(agent, "proconsul")


def limit_of(agent, daemon, name):
    limits = Path(f"/proc/{agent.daemon(daemon)}/limits").read_text()
    return re.search(rf"Max {name} +\S+ +(\S+)", limits)[1]


def limit_refusal(number):
    """Returns a rule that lets a limit be read, but not set."""
    return f"refuse:prlimit64:1={number}:3=0"


def stacked(f):
    """on a stacked file system, only the daemons with data there lose the rules for files"""
    agent = host(f, stacked="/raft")
    works(agent)
    cause = f"the Landlock rules deny raftd access to its own directory {agent.data}/raft, "
    cause += "as happens on a stacked file system (one that is mounted on top of another)"
    until(
        agent, KIND, ".* is running with an incomplete sandbox: " + re.escape(f"{FILES} ({cause})")
    )
    contains(agent.logged(), f'process=raftd defence="{FILES}" cause="{cause}"')
    same(audit(agent), {"raftd": {FILES: cause}})
    same(own_filters(agent, "raftd"), 1)
    same(list(Path(agent.data).rglob(".trial")), [])


def stacked_as_user(f):
    """an ordinary user can keep all data on a stacked file system"""
    agent = host(f, user=USER, stacked="/")
    works(agent)
    same(sorted(audit(agent)), ["gossipd", "healthd", "raftd"])


def killing_unit(f):
    """under a filter that kills for seccomp, Landlock and privileged calls, all else works"""
    agent = host(f, *SERVICE, *PRIVILEGED, user=USER)
    works(agent)
    until(agent, KIND, ".*: " + re.escape(f"Landlock ({KILLED}), seccomp ({KILLED})"))
    left_out = audit(agent)
    for name in "raftd", "httpd", "prober", "forker":
        same(left_out[name], {"Landlock": KILLED, "seccomp": KILLED})
    same(limit_of(agent, "httpd", "processes"), "0")


def one_call(f):
    """a filter that forbids one call costs one defence"""
    refused = "the host rejects Landlock's system calls: Operation not permitted"
    for rule, defence, cause in (
        ("kill:seccomp", "seccomp", KILLED),
        ("kill:landlock_restrict_self", "Landlock", KILLED),
        ("refuse:landlock_restrict_self", "Landlock", refused),
        ("refuse:landlock_add_rule", "Landlock", refused),
    ):
        agent = host(f, rule)
        until(agent, KIND, ".*: " + re.escape(f"{defence} ({cause})"))
        agent.settle()
        same(audit(agent)["raftd"], {defence: cause})
        same(own_filters(agent, "raftd"), int(defence != "seccomp"))
        agent.kill()


def like_gvisor(f):
    """a refused limit, and a seccomp and a Landlock that are absent, are reported"""
    limit = limit_refusal(resource.RLIMIT_MSGQUEUE)
    agent = host(f, limit, "refuse:seccomp", "refuse:landlock_create_ruleset", preload="own_peer")
    works(agent)
    absent = r"\(the kernel does not support it, or a seccomp filter blocks it\)"
    until(agent, KIND, rf".*: Landlock {absent}, seccomp {absent}, limit msgqueue \(Operation .*")
    same(audit(agent)["dnsd"], {"limit msgqueue": "Operation not permitted"})
    same(limit_of(agent, "dnsd", "locked memory"), "0")


def small_refusals(f):
    """daemons and scripts run if the host refuses two limits and two flags of prctl"""
    flags = [f"refuse:prctl:0={option}" for option in (PR_SET_PDEATHSIG, PR_SET_DUMPABLE)]
    limits = [limit_refusal(resource.RLIMIT_NOFILE), limit_refusal(resource.RLIMIT_NPROC)]
    agent = host(f, *limits, *flags, user=USER)
    works(agent)
    left_out = audit(agent)["dnsd"]
    for defence in "limit nofile", "limit nproc", "protection from tracing":
        same(left_out[defence], "Operation not permitted")
    contains(" ".join(found(agent, KIND)), "the parent-death signal")
    contains(agent.logged(), 'process=scripts defence="limit NOFILE"')
    same(own_filters(agent, "dnsd"), 1)


def hidden_ids(f):
    """the agent runs if the host refuses to tell a process its saved user ID"""
    works(host(f, "refuse:getresuid", user=USER))


def as_root(f):
    """no daemon runs as root without the rules for files because of a trial"""
    advice = "That is unsafe, so start the agent as an ordinary user who owns the data."
    agent = host(f, stacked="/raft", prefix=ROOT_ALONE)
    refuses_to_start(agent, f"raftd would run as root without {FILES}: the Landlock rules deny")
    contains(agent.logged(), advice)
    refuses_to_start(
        host(f, *SERVICE, prefix=ROOT_ALONE), f"as root without Landlock: {KILLED}. {advice}"
    )


def keeps_privileges(f):
    """a daemon that cannot give up root, its groups or its capabilities does not run"""
    refuses_to_start(host(f, "refuse:setresuid"), "cannot become user")
    refuses_to_start(host(f, "refuse:setgroups"), "cannot become user")
    refuses_to_start(host(f, "kill:capset", prefix=ROOT_ALONE), "cannot drop capabilities")


def demanded(f):
    """require_sandbox refuses a start without seccomp or the rules for files, but not a limit"""
    said = "require_sandbox is set, but the host cannot provide "
    refuses_to_start(host(f, stacked="/raft", require_sandbox=True), said + FILES)
    for rule, defence in (
        ("kill:seccomp", "seccomp"),
        ("refuse:seccomp", "seccomp"),
        ("refuse:landlock_create_ruleset", "Landlock"),
    ):
        refuses_to_start(host(f, rule, require_sandbox=True), f"{said}{defence} for")
    limit = limit_refusal(resource.RLIMIT_MSGQUEUE)
    works(host(f, limit, require_sandbox=True))


def planted(f):
    """what a daemon leaves in its folder does not loosen its next start"""
    agent = host(f, user=USER)
    works(agent)
    outside = Path(f.folder, "outside")
    outside.write_text("kept")
    os.chown(outside, USER, USER)
    trial = Path(agent.data, "serf/.trial")
    for plant in (
        lambda: trial.symlink_to(outside),
        lambda: os.mkfifo(trial),
        lambda: trial.mkdir(0o700),
    ):
        plant()
        os.lchown(trial, USER, USER)
        record = Path(agent.find_run_dir(), "powers/gossipd")
        record.unlink()
        os.kill(agent.daemon("gossipd"), signal.SIGKILL)
        wait_for("gossipd has started again", record.exists)
        assert "without" not in record.read_text()
        agent.settle()
    same(found(agent, KIND), [])
    same(outside.read_text(), "kept")


if __name__ == "__main__":
    run_cases(
        *(stacked, stacked_as_user, killing_unit, one_call, like_gvisor),
        *(small_refusals, hidden_ids, as_root, keeps_privileges, demanded, planted),
    )
