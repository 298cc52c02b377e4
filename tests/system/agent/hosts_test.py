#!/usr/bin/env python3
"""The agent runs on odd file systems, under hardened units, and on a starved CPU.

smb_files.c stands in for an SMB share, slow_checker.c for the starved CPU, and call_filter.py for
RestrictSUIDSGID= of a unit. hosts_confinement_test.py has the hosts that lack a defence."""

import json
import os
import re
import shutil
import signal
import subprocess
import sys
from pathlib import Path

from harness.agents import refuses_to_start
from harness.cases import need_root, run_cases
from harness.comparisons import contains, same
from harness.conditions import certificate
from harness.disks import library
from harness.programs import OURS, ROOT
from harness.waits import soon, wait_for

USER = 4321
SETGID_MODES = (0o2710, 0o2750, 0o3770)
SYSTEM_PATH = os.environ["PATH"] + ":/usr/sbin:/sbin"


def start(f, prefix=(), environment=None, user=0, **settings):
    def prepare(agent):
        if user:
            os.makedirs(agent.data)
            os.chown(agent.data, user, user)
        agent.prefix = [*agent.prefix, *prefix]
        agent.environment = environment or {}

    name = f"s{len(f.agents)}"
    return f.server("ours", name, "dc" + name, prepare=prepare, **settings)


def differences(run_dir):
    words = [OURS, "audit", "-format=json", f"-run-dir={run_dir}"]
    (suite,) = json.loads(subprocess.run(words, capture_output=True).stdout)["Suites"]
    lines = [line for block in suite["Blocks"] for line in block["Lines"]]
    return [line for line in lines if line["Verdict"] == "different"]


def of_run_dir(lines, run_dir):
    """Leave out the differences that the folders and the wrappers of a test cause."""
    return [one for one in lines if Path(run_dir).name in json.dumps(one)]


def on_share(f, variant=""):
    return start(f, environment={"LD_PRELOAD": library(f.folder, "smb_files"), "TEST_SMB": variant})


def restore(agent):
    """Back up, change a key, and restore. Returns the answer to that."""
    agent.settle()
    agent.call("PUT", "kv/k", b"saved")
    backup = agent.ask("GET", "/v1/snapshot", timeout=60).body
    agent.call("PUT", "kv/k", b"later")
    answer = agent.ask("PUT", "/v1/snapshot", backup, timeout=60)
    soon(lambda: list(Path(agent.data).glob("raft/snapshots/*.tmp")), [])
    same(list(Path(agent.data).rglob("*.tmp")), [])
    return answer


def smb(f):
    """on an SMB share, a server starts, restores a backup, and starts again"""
    for variant in "nobrl", "":
        agent = on_share(f, variant)
        answer = restore(agent)
        same((answer.status, answer.body), (200, b""))
        agent.stop()
        agent.start()
        agent.settle()
        same(agent.ask("GET", "/v1/kv/k?raw").body, b"saved")
        agent.stop()


def second_raftd(f):
    """the one lock keeps a second server from the same log"""
    first = on_share(f, "no-ofd")  # as on another machine, its locks of folders are not seen
    first.settle()

    def share(agent):
        os.symlink(first.data, agent.data)

    refuses_to_start(
        f.server("ours", "second", "dc2", prepare=share), "raft.db: database is locked"
    )
    first.call("PUT", "kv/k", b"v")


def causes(f):
    """a rename or a lock that fails is reported with its cause"""
    answer = restore(on_share(f, "stuck"))
    same(answer.status, 500)
    contains(answer.body.decode(), "Device or resource busy")
    refuses_to_start(on_share(f, "lockless"), "database is locked: No locks available")


def without_setgid(f):
    """under RestrictSUIDSGID, one user runs the agent, and root is told so"""
    need_root()
    rules = [f"refuse:fchmod:1={mode}" for mode in SETGID_MODES]
    wrapper = [sys.executable, ROOT + "/tests/system/agent/call_filter.py"]
    agent = start(f, [*wrapper, str(USER), *rules, "--"], user=USER)
    same(restore(agent).status, 200)
    run_dir = agent.find_run_dir()
    same(oct(Path(run_dir, "httpd").stat().st_mode & 0o7777), "0o710")
    same(of_run_dir(differences(run_dir), run_dir), [])
    refuses_to_start(start(f, [*wrapper, "0", *rules, "--"]), "RestrictSUIDSGID=, set its User=")


def private_tmp(f):
    """restart and audit reach a run directory that a mount hides, as PrivateTmp does"""
    need_root()
    hidden = Path(f.folder, "tmp")
    hidden.mkdir()
    script = f'mount -t tmpfs -o mode=755 none {hidden}; PROCONSUL_RUN_DIR={hidden} exec "$@"'
    agent = start(f, ["unshare", "-m", "sh", "-ec", script, "-"])
    agent.settle()
    same(list(hidden.iterdir()), [])
    before = agent.daemon("gossipd")
    run_dir = Path(f"/proc/{before}/cmdline").read_text().split("\0")[2]
    same(of_run_dir(differences(run_dir), run_dir), [])
    words = [OURS, "restart", f"-run-dir={run_dir}", "gossipd", "dnsd"]
    done = subprocess.run(words, capture_output=True, text=True)
    same((done.returncode, done.stderr), (0, ""))
    assert agent.daemon("gossipd") != before


def file_capability(f):
    """a program with a file capability runs as a check and as a handler, and gains nothing"""
    need_root()
    program = shutil.copy(shutil.which("grep"), f.folder)
    setcap = shutil.which("setcap", path=SYSTEM_PATH)
    subprocess.run([setcap, "cap_net_raw+ep", program], check=True)
    args = [program, "-E", "^Cap(Inh|Prm|Eff|Amb)", "/proc/self/status"]
    for prefix, settings in (
        ((), {}),
        ((), {"script_user": f"{USER}:{USER}"}),
        (("setpriv", "--bounding-set=-setuid,-setgid"), {}),  # scripts have root's user
    ):
        settings.update(enable_local_script_checks=True, log_level="debug")
        settings.update(checks=[{"name": "c", "interval": "1s", "args": args}])
        settings.update(watches=[{"type": "nodes", "args": args}])
        agent = start(f, prefix, **settings)
        agent.settle()
        output = wait_for("the check", lambda a=agent: a.call("GET", "agent/checks")["c"]["Output"])
        same(re.findall(r"Cap\w+:\s*(\w+)", output), ["0" * 16] * 4)
        agent.wait_for_log("CapAmb")
        agent.stop()


def checked(f, plan, **settings):
    preload = {"LD_PRELOAD": library(f.folder, "slow_checker"), "TEST_CHECKER": str(plan)}
    return start(f, environment=preload, **settings)


def inputs(f):
    """Returns settings for the child that checks TLS files, and for `healthd -check`."""
    pem = certificate(Path(f.folder, "tls.pem"), 365)
    return {"ca_file": pem, "cert_file": pem, "key_file": pem}, {"services": [{"name": "web"}]}


def starved(f):
    """the agent starts although the checks of its files take long by the clock"""
    plans = {Path(f.folder, f"plan{i}"): one for i, one in enumerate(inputs(f))}
    for plan in plans:
        plan.touch()
    for agent in [checked(f, plan, **settings) for plan, settings in plans.items()]:
        wait_for("the start", lambda a=agent: not a.running() or a.get("/v1/status/leader"), 180)
        assert agent.running(), agent.logged()
    wait_for("both children were delayed", lambda: not any(plan.exists() for plan in plans))


def endless(f):
    """a check that computes for ever is ended, and the error says why"""
    cause = " has failed: it has exceeded its limit of 8 s of CPU time"
    with_tls, with_service = (checked(f, "busy", **settings) for settings in inputs(f))
    refuses_to_start(with_tls, "checks the TLS files" + cause)
    with_service.settle()  # healthd itself judges the services at a start
    answer = with_service.ask("PUT", "/v1/agent/reload", timeout=90)
    contains(answer.body.decode(), "checks the services," + cause)


def slow_reader(f):
    """a daemon that starts waits for a reader that is slow"""
    agent = start(f)
    agent.settle()
    words = Path(f"/proc/{agent.daemon('dnsd')}/cmdline").read_text().split("\0")[:-1]
    program = os.readlink(f"/proc/{agent.daemon('dnsd')}/exe")
    log = Path(f.folder, "dnsd.log")
    agent.send_signal(signal.SIGSTOP, [agent.process.pid])
    os.kill(agent.daemon("dnsd"), signal.SIGKILL)
    with log.open("w") as out:
        second = subprocess.Popen(words, executable=program, stdout=out, stderr=out)
    try:
        wait_for("its first line", lambda: "reads the configuration" in log.read_text(), 120)
        contains(log.read_text(), "Still waiting for the `proconsul` process")
        same(second.poll(), None)
    finally:
        second.kill()
        second.wait()
        os.kill(agent.process.pid, signal.SIGCONT)


if __name__ == "__main__":
    run_cases(
        *(smb, second_raftd, causes, without_setgid, private_tmp, file_capability),
        *(starved, endless, slow_reader),
    )
