#!/usr/bin/env python3
"""`snapshot save -data-dir`, and the way past an entry that crashes catalogd."""

import base64
import json
import os
import re
import shutil
import signal
import subprocess
import tarfile
from http.client import HTTPConnection
from pathlib import Path
from subprocess import PIPE

from harness import acls
from harness.acls import MASTER, manage
from harness.cases import run_cases
from harness.clusters import lone_server
from harness.comparisons import contains, same
from harness.conditions import command
from harness.manual import matches, section
from harness.planted import PLANTED, is_confined, suite_with
from harness.programs import BUILD, OURS, ROOT
from harness.settling import settle
from harness.waits import soon, wait_for

SAVE = section("operate/recovery.md", "Save the state before the entry")[0]
START = section("operate/by-hand.md", "Restore after a crashing entry")[0]
LARGE = os.urandom(700_000)  # which takes two entries
# The test does what systemctl is asked for.
SSH = r"""
ssh() {
    host=${1#root@}; shift
    case $* in
    systemctl*) set -- $*; echo $host $2 >new; mv new asked
        while [ -e asked ]; do sleep 0.1; done ;;
    *) sh -c "$(echo "$*" | sed "s,/var/lib/proconsul,$PWD/$host,; s,/etc/,$PWD/,")" ;;
    esac
}
"""


def cli(*words, program=OURS, status=0):
    done = subprocess.run([program, *map(str, words)], capture_output=True, text=True)
    assert done.returncode == status, done
    return done


def files_of(folder):
    return {
        path: (path.stat().st_mtime_ns, path.is_file() and path.read_bytes())
        for path in [Path(folder), *Path(folder).rglob("*")]
    }


def save(data, index, **more):
    """Returns what the command says on standard error, and checks that nothing else changes."""
    before, path = files_of(data), Path(data).with_name("saved.snap")
    path.unlink(missing_ok=True)
    done = cli("snapshot", "save", f"-data-dir={data}", f"-index={index}", path, **more)
    assert files_of(data) == before
    if done.returncode == 0:
        same(done.stdout, f"Saved and verified snapshot to index {index}\n")
    else:
        same(list(path.parent.glob("saved.snap*")), [])
    return done.stderr


def saved_keys(data):
    said = cli("kv", "export", "-snapshot", Path(data).with_name("saved.snap"), "k/").stdout
    return [key["key"].removeprefix("k/") for key in json.loads(said)]


def write(server, name):
    server.call("PUT", "kv/k/" + name, f"value-of-{name}".encode())
    return server.call("GET", "kv/k/" + name)[0]["ModifyIndex"]


def flip(path, text):
    content = path.read_bytes()
    assert text in content, path
    path.write_bytes(content.replace(text, text.upper()))


def follow(f, script, **variables):
    """Run a block of the manual, and compare what it prints with the block after it."""
    asked, said = Path(f.folder, "asked"), Path(f.folder, "said")
    variables |= {"PATH": f"{BUILD}:{os.environ['PATH']}", "CONSUL_HTTP_TOKEN": MASTER}
    variables["CONSUL_HTTP_ADDR"] = f.agents[0].host + ":8500"

    def has_ended():
        if asked.exists():
            name, verb = asked.read_text().split()
            agent = next(agent for agent in f.agents if agent.name == name)
            agent.start() if verb == "start" else agent.stop()
            asked.unlink()
        return shell.poll() is not None

    with said.open("w") as out:
        words = ["sh", "-ec", SSH + script]
        shell = subprocess.Popen(words, cwd=f.folder, env=variables, stdout=out, stderr=out)
    try:
        wait_for("the manual's commands", has_ended)
    finally:
        shell.kill()
    guides = Path(ROOT, "docs/operate")
    pages = (guides / "recovery.md").read_text() + (guides / "by-hand.md").read_text()
    shown = re.search(re.escape(script) + r"```\s+```text\n(.*?)```", pages, re.DOTALL)[1]
    assert shell.returncode == 0 and matches(shown, said.read_text()), said.read_text()
    return said.read_text()


def follows_the_manual(f):
    """three servers get past a planted crash by the steps of the manual"""
    planted = suite_with(Path(f.folder, "planted"), catalogd=PLANTED)
    settings = {
        "acl": {"enabled": True, "default_policy": "deny", "enable_token_persistence": True},
        "limits": {"kv_max_value_size": 1 << 20},
        "performance": {"raft_multiplier": 2, "leave_drain_time": "1s"},
    }
    servers = [f.server(planted, f"s{n}", "dc1", 3, **settings) for n in (1, 2, 3)]
    first = servers[0]
    Path(f.folder, "management.token").write_text(MASTER)
    wait_for("ACLs", lambda: first.call("PUT", "acl/bootstrap", {"BootstrapSecret": MASTER}))
    for server in servers:
        soon(lambda s=server: manage(s, "PUT", "agent/token/agent", {"Token": MASTER}), b"")
    settle(*servers, token=MASTER)
    manage(first, "PUT", "kv/early", b"1")
    manage(first, "GET", "snapshot?stale")  # s1 keeps this one, so the rest is in its log
    token = acls.token(first, acls.policy(first, "reads", 'key_prefix "" { policy = "read" }'))
    manage(first, "PUT", "kv/large", LARGE)

    # The harness fails a test whose agents log a crash, so their logs go on under other names.
    for server in servers:
        Path(server.log).rename(server.log + ".crashes")
        Path(server.log).touch()
    # The write gets no answer. Its connection stays open, since closing it could cancel it.
    link = HTTPConnection(first.address, 8500)
    link.request("PUT", acls.with_token("/v1/kv/planted-crash", MASTER), b"1")
    named = re.compile(r"while applying entry (\d+) of the Raft log")
    entry = wait_for("its index", lambda: named.search(command(first).stdout), every=0.5)[1]
    link.close()
    contains(Path(first.log + ".crashes").read_text(), f" entry={entry} ")

    Path(f.folder, "proconsul.d").mkdir()
    Path(f.folder, "proconsul.d/site.hcl").touch()
    contains(follow(f, SAVE, entry=entry), f'  {entry}: key Op="set" Key="planted-crash"\n')
    with tarfile.open(Path(f.folder, "config-s3.tar.gz")) as saved:
        contains(saved.getnames(), "./site.hcl")
    said = save(first.data, entry, program=planted, status=1)
    contains(said, f" entry={entry} ")
    contains(said, "catalogd has crashed while it was applying the Raft log")
    follow(f, START)
    settle(*servers, token=MASTER)
    for server in servers:
        keys = acls.with_token("kv/?keys&stale", token["SecretID"])
        soon(lambda s=server, k=keys: s.call("GET", k), ["early", "large"])
        assert Path(server.data, "raft/acl-tokens.json").exists()
    same(base64.b64decode(manage(first, "GET", "kv/large")[0]["Value"]), LARGE)


def same_as_online(f):
    """a killed server's files give the state that it saved itself, from the log alone"""
    server = lone_server(f)
    server.call("PUT", "agent/service/register", {"Name": "web", "Check": {"TTL": "1h"}})
    server.call("PUT", "session/create")
    wait_for("web", lambda: server.call("GET", "health/checks/web"))
    write(server, "a")
    online = Path(f.folder, "online.snap")
    index = server.cli("snapshot", "save", online).stdout.split()[-1]
    write(server, "b")
    contains(save_refused(server, index), "raft.db. Stop the agent first")
    server.kill()
    shutil.rmtree(Path(server.data, "raft/snapshots"))
    contains(save(server.data, index), ': key Op="set" Key="k/b"\n')

    def state(path):
        return subprocess.check_output(["tar", "-xzOf", path, "state.bin"])

    same(state(Path(f.folder, "saved.snap")), state(online))


def save_refused(server, index):
    words = "snapshot", "save", "-data-dir=" + server.data, f"-index={index}"
    return cli(*words, server.data + ".snap", status=1).stderr


def ranges(f):
    """an index outside the log is refused, and the rest is counted"""
    server = f.server("ours", "s1", "dc1", raft_trailing_logs=1)
    server.settle()
    early = write(server, "a")
    for n in range(5):
        write(server, f"b{n}")
    base = int(server.cli("snapshot", "save", f.folder + "/online.snap").stdout.split()[-1])
    indexes = [write(server, f"c{n:02}") for n in range(25)]
    server.stop()
    end = int(re.search(r"the log ends with entry (\d+)", save(server.data, 9999, status=1))[1])
    contains(save(server.data, early, status=1), f"The next index that can be saved is {base}")
    contains(save(server.data, end), "Left out 0 later entries of this server's log.\n")
    said = save(server.data, base)
    contains(said, f"Left out {end - base} later entries")
    same(len(re.findall(r"(?m)^  \d+: ", said)), 20)
    assert re.search(r"(?m)^  and \d+ more$", said), said
    same(saved_keys(server.data)[-1], "b4")
    save(server.data, indexes[3])
    same(saved_keys(server.data)[-1], "c03")


def damaged(f):
    """damage before the index is named, an older snapshot helps, and damage after it is counted"""
    server = lone_server(f)
    data, raft = server.data, Path(server.data, "raft")
    for name in "a", "b":
        write(server, name)
        server.call("GET", "snapshot")
    c, d, e = (write(server, name) for name in "cde")
    server.kill()

    shutil.copytree(data, killed := Path(f.folder, "killed"))
    flip(killed / "raft/raft.db-wal", b"value-of-d")
    contains(save(killed, c), "Left out at least ")
    contains(save(killed, e, status=1), f"entry {d} is missing. Try -index={d - 1}")

    server.start()
    server.settle()
    server.stop()
    flip(max(raft.glob("snapshots/*/state.bin"), key=os.path.getmtime), b"value-of-b")
    assert "at least" not in save(data, e)
    same(saved_keys(data), list("abcde"))
    flip(raft / "raft.db", b"value-of-d")
    contains(save(data, e, status=1), f"entry {d} has a wrong checksum. Try -index={d - 1}")
    contains(save(data, d - 1), f"The entries after {d - 1} are damaged or missing")
    same(saved_keys(data), list("abc"))
    (raft / "raft.db").write_bytes(b"not a database" * 999)
    contains(save(data, c, status=1), "is not the log of a proconsul server")
    (raft / "raft.db").unlink()
    contains(save(data, c, status=1), "raft does not contain the Raft log of a proconsul server")


def links_and_flags(f):
    """a linked `raft` is read, root follows no link below it, and wrong flags are named"""
    server = lone_server(f)
    index = write(server, "a")
    server.stop()
    data, disk = Path(server.data), Path(f.folder, "disk")
    (data / "raft").rename(disk)
    (data / "raft").symlink_to(disk)
    save(data, index)
    both = f"-data-dir={data}", f"-index={index}"
    for words, said in (
        ([both[0], "x"], "must be given together"),
        ([both[1], "x"], "must be given together"),
        ([*both, "-stale", "x"], "cannot be combined"),
        ([*both, data / "x"], "outside the data directory"),
        ([*both, disk / "x"], "outside the data directory"),
        ([*both, data.parent / "no/x"], "Error writing unverified snapshot file"),
    ):
        contains(cli("snapshot", "save", *words, status=1).stderr, said)
    cli("snapshot", "save", *both, f"{data}.snap")

    (disk / "proconsul").mkdir()  # as after a takeover from Consul
    for path in disk.glob("raft.*"):
        path.rename(disk / "proconsul" / path.name)
    save(data, index)
    same(saved_keys(data), ["a"])
    if os.geteuid() == 0:
        (disk / "proconsul/raft.db").rename(disk / "other")
        (disk / "proconsul/raft.db").symlink_to(disk / "other")
        contains(save(data, index, status=1), "raft.db: it is a symbolic link")


def confined(f):
    """both children are confined, and end when the command is killed"""
    server = lone_server(f)
    for n in range(4):
        server.call("PUT", f"kv/{n}", LARGE[:500_000])
    index = write(server, "a")
    server.stop()
    # This catalogd waits for the test, and meanwhile raftd fills its pipe.
    gate, slow = Path(f.folder, "gate"), Path(f.folder, "slow")
    slow.write_text(f'#!/bin/sh\nread -r line <{gate}\nexec {BUILD}/catalogd "$@"\n')
    slow.chmod(0o755)
    os.mkfifo(gate)
    program = suite_with(Path(f.folder, "suite"), catalogd=slow)
    words = [program, "snapshot", "save", "-data-dir=" + server.data, f"-index={index}", "out.snap"]
    with subprocess.Popen(words, cwd=f.folder, stdout=PIPE, stderr=PIPE) as saving:
        try:
            children = Path(f"/proc/{saving.pid}/task/{saving.pid}/children")
            soon(lambda: len(children.read_text().split()), 2)
            pids = [int(pid) for pid in children.read_text().split()]
            saving.send_signal(signal.SIGSTOP)
            gate.write_text("\n")
            wait_for("the filters", lambda: all(map(is_confined, pids)))
        finally:
            saving.kill()
    wait_for("their end", lambda: not any(map(is_running, pids)))
    server.start()
    server.settle()


def is_running(pid):
    try:
        return "State:\tZ" not in Path(f"/proc/{pid}/status").read_text()
    except OSError:
        return False


run_cases(follows_the_manual, same_as_online, ranges, damaged, links_and_flags, confined)
