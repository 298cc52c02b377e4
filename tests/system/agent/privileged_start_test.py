#!/usr/bin/env python3
"""Before its sandbox closes, no process reads what a daemon wrote or follows a link of one."""

import os
import re
import shutil
import signal
from pathlib import Path

from start_trace import COPIES, READS, traced_calls, tracer

from harness.agents import refuses_to_start
from harness.cases import run_cases
from harness.clusters import lone_server
from harness.comparisons import contains, same
from harness.processes import DAEMONS, restart_daemon
from harness.programs import BUILD, PROGRAM, run
from harness.supervisors import PROGRAMS
from harness.tap import Skip
from harness.waits import soon, wait_for

KEY = "pUqJrVyVRj5jsiYEkM/tFQYfWyJIv4s3XkvDwy7Cu5s="
TOKEN = "6c1f0b52-7e0d-4f0c-9d53-0a4f1c7b2e11"
SECRET = b"only root may read this\n"
NOBODY = 65534
HEADER_BYTES = 100  # of raft.db
# The fields of a metrics page that are carried over: restarts, crashes, whether a backup has
# failed to load, and the last report.
CARRIED_BYTES = 8, 72, 1, 2048


def used_server(f):
    """Returns a stopped server that has saved something of each kind."""
    if os.geteuid() != 0:
        raise Skip("needs root")
    acl = {"enabled": True, "enable_token_persistence": True, "tokens": {"master": TOKEN}}
    server = lone_server(
        f, encrypt=KEY, acl=acl, enable_central_service_config=True, connect={"enabled": True}
    )
    service = {"Name": "web", "Check": {"TTL": "1h"}, "Connect": {"SidecarService": {}}}
    server.call("PUT", "agent/service/register", {**service, "Port": 80})
    server.call("PUT", "agent/check/pass/service:web")
    path = f"agent/token/agent?token={TOKEN}"
    soon(lambda: server.call("PUT", path, {"Token": TOKEN}), b"")
    wait_for("the proxy's defaults", lambda: os.listdir(server.data + "/services/configs"))
    assert server.stop()
    return server


def restart(server, name):
    """Restart a daemon, and wait until its successor is confined."""
    restart_daemon(server, name)
    status = Path(f"/proc/{server.daemon(name)}/status")
    wait_for(f"{name} is confined", lambda: "Seccomp:\t2" in status.read_text())
    server.settle()


def start_traced(f, server):
    """Start the agent under strace, and return the pid of its launcher."""
    server.prefix = [*server.prefix, *tracer(f.folder)]
    server.start()
    server.settle()
    return server.process.pid


def writable_folders(server):
    """Returns the folders that belong to a daemon, or that their group may write."""
    entries = [*Path(server.data).iterdir(), *Path(server.find_run_dir()).iterdir()]
    return tuple(
        f"{path}/"
        for path in entries
        if path.is_dir() and (path.stat().st_uid != 0 or path.stat().st_mode & 0o020)
    )


def is_allowed(call):
    """Returns whether this is one of the exceptions of docs/internals/sandbox.md."""
    path = call.files()[0]
    if call.name == "mmap":
        return bool(re.search(rf"/metrics/{call.program}\.new$", path)) or (
            call.program == "catalogd" and "/genpage/" in path
        )
    if call.name == "sendfile":
        return path.endswith(f"/metrics/{call.program}.new") and int(call.result) in CARRIED_BYTES
    is_header = call.name == "pread64" and int(call.result) <= HEADER_BYTES
    return call.program == "launcher" and path.endswith("/raft.db") and is_header


def check_order(calls, folders):
    """Fail if a call comes too early. Returns the files that confined processes have read."""
    faults, read = set(), set()
    for call in calls:
        files = [path for path in call.files() if path.startswith(folders)]
        if files and call.name in READS + COPIES:
            if call.is_confined:
                read.update(files)
            elif not is_allowed(call):
                faults.add(f"{call.program} reads {files[-1]}")
        elif call.is_root and call.followed_path().startswith(folders):
            faults.add(f"{call.program} would follow {call.followed_path()} in {call.name}")
    assert not faults, "\n".join(sorted(faults))
    return read


def reads_late(f):
    """after restarts of the agent and of each daemon, saved files are read only in a sandbox"""
    server = used_server(f)
    launcher = start_traced(f, server)
    for name in DAEMONS:
        restart(server, name)
    soon(lambda: server.call("GET", "agent/checks")["service:web"]["Status"], "passing")
    folders = writable_folders(server)
    server.process.send_signal(signal.SIGUSR1)  # has the metrics pages read
    assert server.stop()
    calls = traced_calls(f.folder, launcher)
    assert any(call.program == "launcher" and "/metrics/dnsd>" in call.arguments for call in calls)
    read = "\n".join(check_order(calls, folders))
    for name in DAEMONS:
        assert any(call.program == name and call.is_confined for call in calls), name
    for saved in (
        r"serf/local\.keyring",
        r"serf/remote\.snapshot",
        r"serf/resume",
        r"serf/crashes",
        r"services/\w{32}",
        r"services/configs/\w{32}",
        r"checks/\w{32}",
        r"checks/state/\w{32}",
        r"checks/state/resume",
        r"raft/raft\.db",
        r"raft/acl-tokens\.json",
    ):
        assert re.search(saved, read), f"the trace shows no read of {saved}"


class Targets:
    """Root's files and folders, to which links are planted."""

    def __init__(self, parent):
        self.folder = Path(parent, "targets")
        self.folder.mkdir(mode=0o700)
        self.states = {}

    @staticmethod
    def state(path):
        st = path.stat()
        content = os.listdir(path) if path.is_dir() else path.read_bytes()
        return st.st_uid, st.st_gid, st.st_mode, st.st_mtime_ns, content

    def plant(self, path, link=os.symlink):
        """Put a link to a new target in the place of a file or folder."""
        target = self.folder / str(len(self.states))
        if os.path.isdir(path):
            shutil.rmtree(path)
            target.mkdir()
        else:
            target.write_bytes(SECRET)
            target.chmod(0o604)
        # A launcher that misses a file would move to a new run directory.
        link(target, path + ".planted")
        os.rename(path + ".planted", path)
        self.states[target] = self.state(target)

    def check_untouched(self):
        for path, state in self.states.items():
            assert self.state(path) == state, f"{path} has changed"

    def check_unopened(self, calls):
        same([call for call in calls if f"<{self.folder}/" in call.result], [])


def links_in_data(f):
    """the targets of links in the data directory are neither opened nor changed"""
    server, targets = used_server(f), Targets(f.folder)
    for name in (
        "serf/local.snapshot",
        "serf/remote.snapshot",
        "serf/local.keyring.past",
        "serf/resume",
        "serf/crashes",
        "checks/state",
        "checks/" + "0" * 32,
        "services/configs",
        "raft/acl-tokens.json",
    ):
        targets.plant(f"{server.data}/{name}")
    launcher = start_traced(f, server)
    server.call("PUT", "agent/check/pass/service:web")
    targets.plant(server.data + "/services/hard", os.link)
    restart(server, "healthd")
    assert server.stop()
    targets.check_untouched()
    targets.check_unopened(traced_calls(f.folder, launcher))
    same(server.logged().count("Replacing a symbolic link that leads out of the sandbox"), 4)


def refuses_link(f, server, name, text):
    targets = Targets(f.folder)
    targets.plant(f"{server.data}/{name}")
    server.prefix = [*server.prefix, *tracer(f.folder)]
    server.start()
    refuses_to_start(server, text)
    targets.check_untouched()
    targets.check_unopened(traced_calls(f.folder, server.process.pid))


def linked_keyring(f):
    """a link in the place of a keyring stops a start by root"""
    refuses_link(f, used_server(f), "serf/local.keyring", "keyring: it is a symbolic link that")


def users_linked_keyring(f):
    """an ordinary user's agent reads its keyring through a link"""
    server = used_server(f)
    os.rename(server.data + "/serf/local.keyring", f.folder + "/keyring")
    os.symlink(f.folder + "/keyring", server.data + "/serf/local.keyring")
    for name in PROGRAMS:  # the user may be unable to reach the build
        shutil.copy(BUILD / name, f.folder)
    run("chown", "-R", f"{NOBODY}:{NOBODY}", f.folder)
    del server.settings["encrypt"]
    server.kind = f.folder + "/proconsul"
    server.prefix = [*server.prefix, "setpriv", f"--reuid={NOBODY}"]
    server.start()
    server.settle()
    contains(server.call("GET", "operator/keyring")[-1]["Keys"], KEY)


def damaged_keyring(f):
    """restart fails if a daemon ends while it reads its saved files"""
    server = used_server(f)
    server.start()
    server.settle()
    Path(server.data, "serf/local.keyring").write_text("[x")
    said = run(PROGRAM, "restart", "-run-dir=" + server.find_run_dir(), status=1)
    contains(said, "gossipd: exited during startup")


def linked_log(f):
    """a link in the place of raft.db stops the start"""
    server = used_server(f)
    os.remove(server.data + "/raft/raft.receipt")  # as in a folder of Consul
    refuses_link(f, server, "raft/raft.db", "raft.db: is a symbolic link, which is not followed")


def links_in_run(f):
    """links and pipes in the run directory are replaced, and their targets stay as they are"""
    server = used_server(f)
    server.start()
    server.settle()
    run_dir = server.find_run_dir()
    targets = Targets(run_dir)  # hard links cannot leave the file system
    try:
        for link in (os.link, os.symlink, lambda _, path: os.mkfifo(path)):
            for name in ("metrics/catalogd", "powers/catalogd"):
                targets.plant(f"{run_dir}/{name}", link)
                targets.plant(f"{run_dir}/{name}.new", link)
            targets.plant(run_dir + "/genpage/page", link)
            targets.plant(run_dir + "/genpage/ledger", link)
            restart(server, "catalogd")
            targets.check_untouched()
    finally:
        shutil.rmtree(targets.folder)


def operators_links(f):
    """links in the place of the data directory and of its parts are still followed"""
    server = used_server(f)
    os.rename(server.data, server.data + ".real")
    os.symlink(server.data + ".real", server.data)
    del server.settings["encrypt"]  # the keyring alone must load libcrypto
    server.start()
    server.settle()
    for part, name in (("serf", "gossipd"), ("raft", "raftd"), ("services", "healthd")):
        os.rename(f"{server.data}/{part}", f"{f.folder}/{part}")
        os.symlink(f"{f.folder}/{part}", f"{server.data}/{part}")
        restart(server, name)
    contains(server.call("GET", "agent/services"), "web")
    contains(server.cli("keyring", "-list").stdout, KEY)


run_cases(
    reads_late,
    links_in_data,
    linked_keyring,
    users_linked_keyring,
    damaged_keyring,
    linked_log,
    links_in_run,
    operators_links,
)
