#!/usr/bin/env python3
"""The agent and the commands work in whatever state their parent leaves them."""

import ctypes
import errno
import os
import resource
import signal
import subprocess
import tempfile
from pathlib import Path

from harness import network
from harness.agents import Agent
from harness.processes import DAEMONS
from harness.programs import binary, kinds
from harness.tap import Tap
from harness.waits import wait_for

SIGNALS = signal.valid_signals() - {signal.SIGKILL, signal.SIGSTOP}
SETTINGS = "disable_update_check=true enable_script_checks=true performance{raft_multiplier=1}"
SECCOMP_ALLOW, SECCOMP_ERRNO = 0x7FFF0000, 0x00050000
NEWER_CALLS = range(424, 500)  # from pidfd_send_signal on


def ignore_signals():
    for number in SIGNALS:
        signal.signal(number, signal.SIG_IGN)


def block_signals():
    signal.pthread_sigmask(signal.SIG_BLOCK, SIGNALS)


def close_standard_files():
    os.closerange(0, 3)


def start_timer():
    signal.setitimer(signal.ITIMER_REAL, 2, 0.1)  # not before the program has been loaded


def narrow_limits():
    os.umask(0o077)
    resource.setrlimit(resource.RLIMIT_NOFILE, (512, 512))
    resource.setrlimit(resource.RLIMIT_STACK, (1 << 20, 1 << 20))
    for _ in range(20):
        os.set_inheritable(os.open("/dev/null", os.O_RDONLY), True)


def hide_newer_calls():
    """Makes the system calls that came after Linux 4.18 fail, and leaves descriptor 9 open."""
    library = ctypes.CDLL("libseccomp.so.2")
    library.seccomp_init.restype = ctypes.c_void_p
    rules = ctypes.c_void_p(library.seccomp_init(SECCOMP_ALLOW))
    for number in NEWER_CALLS:
        assert not library.seccomp_rule_add(rules, SECCOMP_ERRNO | errno.ENOSYS, number, 0)
    assert not library.seccomp_load(rules)
    os.dup2(0, 9)


class Heir(Agent):
    """An agent whose parent calls `prepare` before it executes the program."""

    def spawn(self, words):
        with open(self.log, "a") as log:
            return subprocess.Popen(
                words,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                close_fds=False,
                start_new_session=True,
                preexec_fn=self.prepare,
            )

    def launch(self):
        self.process = self.spawn(self.command())

    def call(self, command, *words):
        address = f"-http-addr={self.host}:8500"
        return self.spawn([binary(self.kind), command, address, *words])


def checks_pass(agent):
    script = '"Name": "s", "Args": ["test", "!", "-e", "/proc/self/fd/9"]'
    if agent.kind == "real":  # Consul passes stray descriptors on to scripts
        script = '"Name": "s", "Args": ["true"]'
    for check in (script, f'"Name": "t", "TCP": "{agent.host}:8500"'):
        assert agent.put("/v1/agent/check/register", f'{{{check}, "Interval": "1s"}}')
    wait_for(
        "passing checks",
        lambda: [c["Status"] for c in agent.get("/v1/agent/checks").values()] == ["passing"] * 2,
    )


def commands_work(agent):
    mark = Path(agent.data + ".mark")
    lock = agent.call("lock", "-child-exit-code", "place", "exit 1")
    watch = agent.call("watch", "-type=key", "-key=k", f"echo >>{mark}")
    try:
        assert lock.wait(30) == 2, f"lock ends with {lock.returncode}"
        for count in (1, 2):
            assert agent.put("/v1/kv/k", str(count))
            wait_for("the handler", lambda n=count: mark.exists() and mark.stat().st_size >= n)
        watch.terminate()
        assert watch.wait(30) == 0, f"watch ends with {watch.returncode}"
    finally:
        lock.kill()
        watch.kill()


def restart_works(agent):
    old = agent.daemon("dnsd")
    words = Path(f"/proc/{old}/cmdline").read_text().split("\0")
    run_dir = words[words.index("-run-dir") + 1]
    restart = agent.spawn([binary("ours"), "restart", f"-run-dir={run_dir}", "dnsd"])
    # A command fails if it can't write its output.
    assert restart.wait(60) == (1 if agent.prepare is close_standard_files else 0)
    assert agent.daemon("dnsd") not in (None, old)


def keeper_works(address, prepare):
    """Starts the daemons one by one, as supervisord does."""
    with tempfile.TemporaryDirectory() as folder:
        os.chmod(folder, 0o755)
        agent = Heir("ours", "n1", address, folder, ["-server", "-bootstrap", "-hcl", SETTINGS])
        agent.prepare = prepare
        program, _, *flags = agent.command()
        flags = ["-run-dir", f"{folder}/run", *flags]
        kept = ["env", f"NOTIFY_SOCKET={folder}/run/keeper"]
        keeper = agent.spawn([program, "daemon", "keeper", *flags])
        daemons = {n: agent.spawn([*kept, Path(program).with_name(n), *flags]) for n in DAEMONS}
        try:
            wait_for("a write", lambda: agent.put("/v1/kv/first"))
            # The keeper knows httpd by now, since httpd has served the write.
            daemons["httpd"].terminate()
            end = "Daemon has exited: daemon=httpd"
            wait_for("the keeper's notice", lambda: end in Path(agent.log).read_text())
            keeper.terminate()
            keeper.wait(30)
        finally:
            for process in (keeper, *daemons.values()):
                process.kill()
                process.wait()


def works(kind, address, prepare):
    with tempfile.TemporaryDirectory() as folder:
        os.chmod(folder, 0o755)
        agent = Heir(kind, "n1", address, folder, ["-server", "-bootstrap", "-hcl", SETTINGS])
        agent.prepare = prepare
        agent.start()
        try:
            wait_for("a write", lambda: agent.put("/v1/kv/first"))
            checks_pass(agent)
            commands_work(agent)
            assert "Daemon died" not in Path(agent.log).read_text()
            if kind == "ours":
                restart_works(agent)
            if kind == "ours" and prepare is close_standard_files and os.geteuid() == 0:
                files = {os.readlink(f"/proc/{agent.process.pid}/fd/{n}") for n in range(3)}
                assert files == {"/dev/null"}, f"the log goes to {files}"
            assert agent.stop(limit=40), "SIGTERM does not end the agent"
        finally:
            agent.kill()


def main():
    address = network.Loopback().address(1)
    cases = {
        "ignored signals": ignore_signals,
        "blocked signals": block_signals,
        "closed standard files": close_standard_files,
        "a running timer": start_timer,
        "narrow limits and stray descriptors": narrow_limits,
    }
    with Tap() as tap:
        tap.test("ours: an old kernel", works, "ours", address, hide_newer_calls)
        tap.test("the keeper: an old kernel", keeper_works, address, hide_newer_calls)
        tap.test("the keeper: ignored signals", keeper_works, address, ignore_signals)
        for kind in kinds(tap, "the same with Consul"):
            for name, prepare in cases.items():
                tap.test(f"{kind}: {name}", works, kind, address, prepare)


if __name__ == "__main__":
    main()
