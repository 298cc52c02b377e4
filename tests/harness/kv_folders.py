"""Runs `kv import` and `kv export` on a folder of the test."""

import base64
import contextlib
import os
import subprocess
import threading
from http.server import HTTPServer
from pathlib import Path

from harness import acls
from harness.acls import MASTER, manage
from harness.http_handlers import QuietHandler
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
            [OURS, *words], env=env, cwd=self.home, capture_output=True, errors="replace"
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


class Relay(QuietHandler):
    """Passes requests to the agent. After each, a hook says whether the answer arrives."""

    def relay(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        path = acls.with_token(self.path, MASTER)
        answer = self.server.agent.ask(self.command, path, body or None, timeout=40)
        if self.server.hook(self.command) is not False:
            self.send_response(answer.status)
            self.end_headers()
            self.wfile.write(answer.body)

    do_GET = do_PUT = do_DELETE = relay


@contextlib.contextmanager
def relayed(p, hook):
    with HTTPServer(("127.0.0.1", 0), Relay) as server:
        server.agent, server.hook = p.server, hook
        threading.Thread(target=server.serve_forever, args=(0.02,)).start()
        try:
            yield f"-http-addr=127.0.0.1:{server.server_port}"
        finally:
            server.shutdown()


def server_start(f, kind, **settings):
    server = f.server(kind, "s1", "dc1", **acls.settings(), **settings)
    acls.expect("ok", server, MASTER, "acl/token", "PUT", {})
    return server
