#!/usr/bin/env python3
"""`snapshot backup` and `kv export -snapshot`, against one server and a stand-in for it."""

import base64
import configparser
import gzip
import json
import os
import re
import resource
import shlex
import subprocess
import threading
import time
from http.server import ThreadingHTTPServer
from pathlib import Path

from harness import network, newer_snapshot
from harness.agents import Agent, Cluster
from harness.comparisons import contains, same
from harness.http_handlers import QuietHandler
from harness.last_line import CALM
from harness.programs import OURS, ROOT, binary, need_real
from harness.tap import Skip, Tap
from harness.waits import wait_for

METRIC = "consul.proconsul.backup.last_success_seconds"
ARCHIVE = newer_snapshot.archive(newer_snapshot.records())


def cli(*words, status=0, **more):
    done = subprocess.run([OURS, *map(str, words)], capture_output=True, text=True, **more)
    assert done.returncode == status, done
    return done


def names(folder):
    return sorted(path.name for path in folder.iterdir() if path.name != ".proconsul-lock")


def indexes(folder):
    return sorted(int(path.stem.split("-")[2]) for path in folder.glob("proconsul-*.snap"))


class Handler(QuietHandler):
    """Sends a snapshot in two halves, and lacks the route that records a backup."""

    def do_GET(self):
        body, gate = self.server.body, self.server.gate
        self.send_response(200)
        self.send_header("X-Consul-Index", str(self.server.index))
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body[:100])
        self.server.is_halfway.set()
        if gate is None:
            self.wfile.write(body[100:])
        else:
            gate.wait()

    def do_PUT(self):
        self.send_error(404)


class Test:
    def __init__(self):
        self.net = network.Loopback()
        self.cluster = Cluster("ours", self.net, 1)
        self.server = self.cluster.servers[0]
        self.top = Path(self.cluster.folder)
        self.folder = self.top / "backups"
        self.mock = network.server_at(ThreadingHTTPServer, self.net.address(9), 8500, Handler)
        self.mock.gate, self.mock.is_halfway = None, threading.Event()
        threading.Thread(target=self.mock.serve_forever, daemon=True).start()
        os.environ["CONSUL_HTTP_ADDR"] = self.server.host + ":8500"
        self.cluster.start()

    def mock_words(self, folder, index, body=ARCHIVE):
        self.mock.index, self.mock.body = index, body
        address = f"-http-addr={network.host(self.net.address(9))}:8500"
        return ["snapshot", "backup", address, "-retain=2", self.top / folder]

    def metric(self):
        text = self.server.ask("GET", "/v1/agent/metrics").body.decode()
        rows = [row for row in json.loads(text)["Gauges"] if "backup" in row["Name"]]
        assert all(row["Name"] == METRIC for row in rows), rows
        return rows and rows[0]["Value"]

    def status(self):
        return wait_for("the status", lambda: self.server.get("/v1/agent/status"))

    def status_says(self, pattern):
        words = [OURS, "status", "-http-addr", os.environ["CONSUL_HTTP_ADDR"]]
        wait_for(
            pattern,
            lambda: re.search(pattern, subprocess.run(words, capture_output=True).stdout.decode()),
            every=0.3,
        )

    def keeps_some(self):
        self.cluster.settle()
        same(self.metric(), [])
        self.status_says("No backup is recorded(?s:.*)" + CALM)
        cli("snapshot", "save", self.top / "without.snap")
        keys = cli("kv", "export").stdout
        for _ in range(3):
            last = cli("snapshot", "backup", "-retain=2", self.folder, umask=0).stdout.split()[3]
        same(len(names(self.folder)), 2)
        same({path.stat().st_mode & 0o777 for path in self.folder.iterdir()}, {0o600})
        same(self.folder.stat().st_mode & 0o777, 0o700)
        cli("snapshot", "inspect", last)
        same(cli("kv", "export").stdout, keys)

    def age_lasts(self):
        when = self.status()["Backup"]["TimeSeconds"]
        assert abs(self.metric() - when) <= 128, "gauges have the precision of a float"
        assert abs(time.time() - when) < 600
        cli("snapshot", "save", self.top / "with.snap")  # the restart loads this one
        self.server.kill()
        self.server.start()
        self.cluster.settle()
        same(self.status()["Backup"]["TimeSeconds"], when)
        assert self.metric()
        cli("snapshot", "restore", self.top / "without.snap")
        self.cluster.wait_for_write()
        same(self.metric(), [])
        cli("snapshot", "restore", self.top / "with.snap")
        self.cluster.wait_for_write()
        assert self.metric()

    def overdue(self):
        cli("snapshot", "backup", "-overdue=1s", self.folder)
        cli("snapshot", "backup", self.folder)
        self.status_says(r"last good backup is \w+ old(?s:.*)! The backup is overdue")
        cli("snapshot", "backup", "-overdue=0", self.folder)
        self.status_says(r"last good backup is [1-9]\w+ old(?s:.*)" + CALM)
        same(self.status()["Backup"]["OverdueSeconds"], 0)
        for value in ("soon", "-1s", ""):
            same(self.server.ask("PUT", "/v1/operator/backup?overdue=" + value).status, 400)

    def by_index(self):
        folder = self.top / "index"
        folder.mkdir()
        ours = ["proconsul-20990101T000000Z-9.snap", "proconsul-19990101T000000Z-10.snap"]
        others = ["before.snap", "proconsul-1.snap", "proconsul-20200101T000000Z-01.snap"]
        others += ["proconsul-20200101T000000Z-2.snap.gpg", "proconsul-20200101T000000Z-.snap"]
        for name in ours + others:
            (folder / name).touch()
        (folder / "proconsul-20200101T000000Z-3.snap").mkdir()
        (folder / "proconsul-20200101T000000Z-4.snap").symlink_to("before.snap")
        before = set(names(folder))
        contains(cli(*self.mock_words("index", 11)).stderr, "not recorded")
        same(before - set(names(folder)), {ours[0]})

    def emptied(self):
        for index in (500, 600, 5, 6, 7):
            said = cli(*self.mock_words("emptied", index)).stderr
        same(indexes(self.top / "emptied"), [6, 7, 500, 600])
        contains(said, f"2 of the backups in {self.top}/emptied have a higher Raft index")

    def damaged(self):
        for index in (1, 2):
            cli(*self.mock_words("faults", index))
        for body in (
            ARCHIVE[:-30],
            gzip.compress(gzip.decompress(ARCHIVE).replace(b"top", b"tip")),
        ):
            contains(cli(*self.mock_words("faults", 3, body), status=1).stderr, "Error verifying")
            same(len(names(self.top / "faults")), 2)
        same(indexes(self.top / "faults"), [1, 2])

    def unloadable(self):
        empty_key, unknown = newer_snapshot.record(2, Key=""), newer_snapshot.record(77)
        for index, records in enumerate(([unknown], [*newer_snapshot.records(), empty_key]), 1):
            said = cli(*self.mock_words("loads", index, newer_snapshot.archive(records))).stdout
            contains(said, "The records were not loaded")
        words = self.mock_words("loads", 3, newer_snapshot.archive([empty_key]))
        contains(
            cli(*words, status=1).stderr,
            "record KVS: a KV entry has an empty key. The snapshot file is kept as",
        )
        same(indexes(self.top / "loads"), [1, 2])

    def killed(self):
        folder, gate = self.top / "faults", threading.Event()
        words = self.mock_words("faults", 3)
        self.mock.gate = gate
        self.mock.is_halfway.clear()
        with subprocess.Popen([OURS, *words]) as first:
            try:
                assert self.mock.is_halfway.wait(60)
                contains(cli(*words, status=1).stderr, "Another backup is being written")
            finally:
                first.kill()
                self.mock.gate = None
        gate.set()
        same((indexes(folder), len(names(folder))), ([1, 2], 3))
        cli(*words)
        same((indexes(folder), len(names(folder))), ([2, 3], 2))

    def full_disk(self):
        if not network.is_private():
            raise Skip(network.can_unshare())
        folder = self.top / "full"
        folder.mkdir()
        network.run("mount", "-t", "tmpfs", "-o", "nr_blocks=2", "full", str(folder))
        try:
            for index in (1, 2):
                cli(*self.mock_words("full", index))
            contains(cli(*self.mock_words("full", 3), status=1).stderr, "no space left")
            same((indexes(folder), len(names(folder))), ([1, 2], 2))
        finally:
            network.run("umount", str(folder))

    def supervisord(self):
        conf = configparser.ConfigParser()
        conf.read(ROOT + "/conf/supervisord/backup.conf")
        folder, token, log = self.top / "loop", self.top / "token", self.top / "loop.log"
        line = conf["program:proconsul-backup"]["command"].replace("=1h", "=100ms")
        line = line.replace("/etc/proconsul.d/backup.token", str(token))
        words = shlex.split(line.replace("/var/lib/proconsul-backup", str(folder)))
        with (
            log.open("w") as out,
            subprocess.Popen([OURS, *words[1:]], stdout=out, stderr=out) as p,
        ):
            try:
                wait_for("a failure", lambda: "Error loading token file" in log.read_text())
                token.touch()
                wait_for("two backups", lambda: log.read_text().count("Saved and verified") > 1)
            finally:
                p.terminate()

    def wrong_arguments(self):
        for words, said in (
            ([], "Missing DIR"),
            (["a", "b"], "Too many arguments"),
            (["-retain=-1", self.folder], "negative"),
            (["-interval=1h", "-overdue=1h", self.folder], "longer than"),
            ([self.top / "no/such"], "no such file"),
            ([self.cluster.config], "not a directory"),
        ):
            contains(cli("snapshot", "backup", *words, status=1).stderr, said)

    def export_of(self, agent, program):
        for path, value in (("a/1?flags=7", b"\0\xff"), ("a/%22%C3%A9", b""), ("b", b"x" * 99999)):
            wait_for("a write", lambda p=path, v=value: agent.put("/v1/kv/" + p, v))
        address, file = f"-http-addr={agent.host}:8500", self.top / "keys.snap"
        subprocess.run(
            [program, "snapshot", "save", address, file], check=True, stdout=subprocess.DEVNULL
        )
        for prefix in ("", "none", "b", "/a/"):
            text = cli("kv", "export", "-http-addr=unix:///none", "-snapshot", file, prefix).stdout
            same(text, cli("kv", "export", address, prefix).stdout)
        cli("kv", "delete", address, "-recurse", "a/")
        cli("kv", "import", address, "-", input=text)
        same(cli("kv", "export", address, "a/").stdout, text)

    def with_consul(self):
        need_real()
        flags = ["-server", "-bootstrap", "-config-file=" + self.cluster.config]
        real = Agent("real", "real", self.net.address(2), self.cluster.folder, flags)
        address = f"-http-addr={real.host}:8500"
        real.start()
        try:
            self.export_of(real, binary("real"))
            cli("snapshot", "restore", address, self.top / "with.snap")
            said = cli("snapshot", "backup", address, self.top / "real").stderr
            contains(said, "not recorded")
        finally:
            real.kill()

    def export_refuses(self):
        file = self.top / "bad.snap"
        file.write_bytes(ARCHIVE)
        keys = json.loads(cli("kv", "export", "-snapshot", file, "app/").stdout)
        same([base64.b64decode(key["value"]) for key in keys], [b"1", b"2"])
        good = newer_snapshot.records()
        for body in (
            b"",
            ARCHIVE[:-30],
            gzip.compress(gzip.decompress(ARCHIVE).replace(b"top", b"tip")),
            newer_snapshot.archive([*good, b"\x02\x81"]),
            newer_snapshot.archive([*good, newer_snapshot.record(2, Key="k", Flags="many")]),
            newer_snapshot.archive([*good, newer_snapshot.record(2, Key="k", Namespace="n")]),
        ):
            file.write_bytes(body)
            done = cli("kv", "export", "-snapshot", file, status=1)
            same((done.stdout, done.stderr.split(":")[0]), ("", "Error verifying snapshot"))
        contains(cli("kv", "export", "-snapshot=/dev/stdin", input="", status=1).stderr, "twice")
        contains(
            cli("kv", "export", "-snapshot=x", "-index=1", status=1).stderr,
            "both -index and -snapshot",
        )

    def export_is_small(self):
        file = self.top / "large.snap"
        keys = [newer_snapshot.record(2, Key=f"k{n}", Value=bytes(60000)) for n in range(400)]
        file.write_bytes(newer_snapshot.archive(keys))
        subprocess.run(
            [OURS, "kv", "export", "-snapshot", file],
            check=True,
            stdout=subprocess.DEVNULL,
            preexec_fn=None if "asan" in OURS else limit_memory,
        )


def limit_memory():
    resource.setrlimit(resource.RLIMIT_DATA, (12 << 20, 12 << 20))


def main():
    network.private()
    t = Test()
    try:
        with Tap() as tap:
            tap.test("the newest backups are kept, for their owner alone", t.keeps_some)
            tap.test("the time of the last backup outlasts a restart and a restore", t.age_lasts)
            tap.test("an overdue backup is a fault, until the limit is lifted", t.overdue)
            tap.test("only our own files are pruned, by index and not by time", t.by_index)
            tap.test("backups of emptied servers do not push out the earlier ones", t.emptied)
            tap.test("a damaged snapshot is not kept, and prunes nothing", t.damaged)
            tap.test("a bad record fails a backup, unless it is of a later program", t.unloadable)
            tap.test("a second run is refused, and kill -9 loses nothing", t.killed)
            tap.test("a full disk loses nothing", t.full_disk)
            tap.test("the program for supervisord goes on after a failure", t.supervisord)
            tap.test("wrong arguments are named", t.wrong_arguments)
            tap.test("a snapshot's keys are exported as the agent's", t.export_of, t.server, OURS)
            tap.test("Consul's snapshots are exported, and Consul restores ours", t.with_consul)
            tap.test("nothing is exported from a damaged snapshot", t.export_refuses)
            tap.test("24 MB of keys are exported in 12 MB of memory", t.export_is_small)
    finally:
        t.cluster.end()


if __name__ == "__main__":
    main()
