#!/usr/bin/env python3
"""The operator's folder works wherever it is copied, and outlives the first server."""

import json
import os
import re
import shutil
import tempfile
from pathlib import Path

from enroll_operator import Operator, lines_in

from harness import network
from harness.cases import run_steps
from harness.comparisons import contains, same
from harness.programs import PROGRAM, run
from harness.tap import Tap
from harness.waits import wait_for

SHOW = 'echo "$CONSUL_CACERT $CONSUL_CLIENT_CERT $CONSUL_CLIENT_KEY $CONSUL_HTTP_TOKEN"'
SHELLS = [name for name in ("sh", "bash", "zsh", "dash") if shutil.which(name)]


class Story(Operator):
    def refresh(self, **options):
        return run(PROGRAM, "enroll", "refresh", f"-dir={self.folder}", **options)

    def listed(self):
        text = (self.folder / "admin/env").read_text()
        return sorted(re.search(r'_SERVERS="(.*)"', text)[1].split())

    def set_up(self):
        """three servers enroll"""
        self.s1, self.s2, self.s3 = map(self.machine, ("s1", "s2", "s3"))
        self.s1.enroll("create", f"-dir={self.folder}", status=2)
        self.s1.start()
        line, _ = lines_in(self.s1.enroll("create", f"-dir={self.folder}"))
        for server in self.s2, self.s3:
            server.enroll("join", *line)
            server.start_and_join()
        wait_for("three peers", lambda: len(self.s1.get("/v1/status/peers")) == 3)

    def moves(self):
        """env finds its folder in any shell, and a lone copy of it finds the first place"""
        token = (self.folder / "admin/management.token").read_text()

        def wanted(folder):
            return " ".join([f"{folder}/admin/{name}.pem" for name in ("ca", "cli", "cli-key")])

        lone = shutil.copy(self.folder / "admin/env", self.parent)
        for shell in SHELLS:
            same(run(shell, "-euc", f". {lone}; {SHOW}"), f"{wanted(self.folder)} {token}")
        self.folder = Path(shutil.move(self.folder, Path(self.parent, "my cluster")))
        os.symlink(self.folder / "admin/env", Path(self.parent, "link"))
        for shell in SHELLS:
            for script in (
                f". {self.parent}/link; {SHOW}",
                f'. "{self.folder}/admin/env"; {SHOW}',
                f'cd "{self.folder}"; (. admin/env; cd /; {SHOW})',
            ):
                same(run(shell, "-euc", script), f"{wanted(self.folder)} {token}")

    def learns(self):
        """members writes the servers into env, and only for its own cluster"""
        alone = [self.s1.host + ":8501"]
        self.does("kv", "put", "a", "1")
        self.does("members", f"-http-addr=https://{self.s2.host}:8501")
        same(self.listed(), alone)
        self.does("members")
        same(self.listed(), sorted(m.host + ":8501" for m in self.machines))
        same((self.folder / "admin/env").stat().st_mode & 0o777, 0o600)

    def follows_sources(self):
        """refresh takes a management token that was changed by hand, and mends other files"""
        admin = self.folder / "admin"
        made = self.does("acl", "token", "create", "-policy-name=global-management", "-format=json")
        token = json.loads(made)
        (admin / "management.token").write_text("no token\n")
        contains(self.refresh(status=1), "must contain only the SecretID")
        record = (admin / "record").read_text()
        (admin / "management.token").write_text(token["AccessorID"])
        contains(self.refresh(status=1), "ACL not found")
        same((admin / "record").read_text(), record)
        (admin / "management.token").write_text(token["SecretID"] + "\r\n")
        self.does("acl", "token", "list")
        shutil.copy(admin / "ca.pem", admin / "cli.pem")
        (admin / "prometheus/token").write_text("damaged")
        key = run(PROGRAM, "keygen").strip()
        contains(self.refresh(), "is up to date")
        for flag in "-install=", "-use=":
            self.does("keyring", flag + key)
        self.refresh()
        record = (admin / "record").read_text()
        contains(record, f"management {token['AccessorID']} {token['SecretID']}\n")
        contains(record, f"gossip-key {key}\n")
        contains(record, " " + (admin / "prometheus/token").read_text())
        targets = json.loads((admin / "prometheus/targets.json").read_text())
        same(sorted(one["labels"]["instance"] for one in targets), ["s1", "s2", "s3"])

    def outlives(self):
        """without the first server, commands go on, also in a shell that knows only that one"""
        self.sees(r"(?s)( true .*){3}", "operator", "raft", "list-peers")
        self.s1.kill()
        first = self.s1.host + ":8501"
        stale = "env", f"CONSUL_HTTP_ADDR=https://{first}", f"PROCONSUL_HTTP_SERVERS={first}"
        script = '. "$0/admin/env" && exec "$@"'
        words = "sh", "-c", script, self.folder, *stale, PROGRAM, "kv", "put", "b", "2"
        wait_for("a write", lambda: "Success" in run(*words, status=None))
        self.sees("Removed the server s1", "enroll", "remove", "s1")
        wait_for("env without s1", lambda: self.does("members") and first not in self.listed())
        assert "cannot be reached" not in self.does("kv", "get", "b")
        self.refresh()
        assert first not in (self.folder / "admin/env").read_text()
        assert os.listdir(self.folder) == ["admin"]


def main():
    network.private()
    with Tap() as tap, tempfile.TemporaryDirectory() as parent:
        story = Story(parent)
        try:
            steps = (
                story.set_up,
                story.moves,
                story.learns,
                story.follows_sources,
                story.outlives,
            )
            run_steps(tap, steps)
        finally:
            story.end()


if __name__ == "__main__":
    main()
