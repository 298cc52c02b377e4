"""Runs `kv import -dir` and `kv export -dir` on a folder of the test."""

import base64
import os
import subprocess
from pathlib import Path

from harness import acls
from harness.acls import MASTER, manage
from harness.programs import OURS

VALUE_MAX = 512 * 1024


class Place:
    """A prefix at a server, and the folder that stands for it."""

    def __init__(self, f, server, prefix):
        self.server, self.prefix = server, prefix
        self.home = Path(f.folder, prefix)
        self.folder = self.home / "settings"
        self.home.mkdir()

    def run(self, *words, status=0):
        address = self.server.host + ":8500"
        env = {**os.environ, "CONSUL_HTTP_ADDR": address, "CONSUL_HTTP_TOKEN": MASTER}
        done = subprocess.run(
            [OURS, *words], env=env, cwd=self.home, capture_output=True, text=True, check=False
        )
        assert done.returncode == status, done
        return done.stdout + done.stderr

    def push(self, *flags, status=0):
        where = f"-dir={self.folder}", f"-prefix={self.prefix}"
        return self.run("kv", "import", *where, *flags, status=status)

    def pull(self, *flags, status=0):
        return self.run("kv", "export", f"-dir={self.folder}", *flags, self.prefix, status=status)

    def write(self, files):
        for name, content in files.items():
            (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
            (self.folder / name).write_bytes(content)

    def files(self):
        paths = [p for p in self.folder.rglob("*") if p.is_file()]
        return {str(p.relative_to(self.folder)): p.read_bytes() for p in paths}

    def put(self, name, value, **fields):
        """Write a key by a transaction, which takes any name."""
        text = base64.b64encode(value).decode()
        operation = {"Verb": "set", "Key": f"{self.prefix}/{name}", "Value": text, **fields}
        manage(self.server, "PUT", "txn", [{"KV": operation}])

    def keys(self, field):
        rows = manage(self.server, "GET", f"kv/{self.prefix}/?recurse")
        return {row["Key"].split("/", 1)[1]: row[field] for row in rows}

    def values(self):
        return {name: base64.b64decode(text or "") for name, text in self.keys("Value").items()}


def server_start(f, kind, **settings):
    server = f.server(kind, "s1", "dc1", **acls.settings(), **settings)
    acls.expect("ok", server, MASTER, "acl/token", "PUT", {})
    return server
