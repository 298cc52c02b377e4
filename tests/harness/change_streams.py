"""Reads the stream of /v1/changes."""

import http.client
import json
import socket

from harness.comparisons import same


class Stream:
    """A client of either format. `id` is what a browser would resume with."""

    def __init__(self, agent, query="", headers=None, version="1.1", connection=None):
        self.socket = connection or socket.create_connection((agent.address, 8500), 60)
        fields = "".join(f"{name}: {value}\r\n" for name, value in (headers or {}).items())
        self.socket.sendall(
            f"GET /v1/changes?{query} HTTP/{version}\r\nHost: a\r\n{fields}\r\n".encode()
        )
        self.answer = http.client.HTTPResponse(self.socket)
        self.answer.begin()
        self.id, self.has_progress = None, "progress" in query

    def close(self):
        self.answer.close()
        self.socket.close()

    def next(self):
        for line in self.answer:
            if line.startswith(b"id: "):
                self.id = line[4:-1].decode() if self.has_progress else int(line[4:])
            elif line.startswith((b"{", b"data: ")):
                return json.loads(line.removeprefix(b"data: "))
        raise AssertionError(f"the stream has ended, status {self.answer.status}")

    def keys(self, count):
        return [self.next().get("Key") for _ in range(count)]

    def ready(self):
        same(self.next()["Kind"], "ready")
        return self


def after(stream, *skipped):
    """Returns the next line that is of none of these kinds."""
    return next(line for line in iter(stream.next, None) if line["Kind"] not in skipped)
