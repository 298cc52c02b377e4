"""What the tests of `proconsul migrate` share: a relay, and load that must not notice a move."""

import contextlib
import itertools
import socket
import socketserver
import threading
import time

import views
from acls import MASTER, manage, with_token
from agents import Http, wait_for
from federation import same


@contextlib.contextmanager
def relay(agent, sign, action):
    """Yields an address that leads to the agent, and calls `action` before a request with `sign`.

    The request is dropped if the action returns true. If it returns bytes, they are the answer.
    """

    def pump(source, sink, is_request):
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                if is_request and sign in data and (answer := action()):
                    if isinstance(answer, bytes):
                        source.sendall(answer)
                    break
                sink.sendall(data)
            sink.shutdown(socket.SHUT_WR)

    class Handler(socketserver.BaseRequestHandler):
        def handle(self):
            with socket.create_connection((agent.address, 8500)) as far:
                back = threading.Thread(target=pump, args=(far, self.request, False))
                back.start()
                pump(self.request, far, True)
                back.join()

    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.05,)).start()
        try:
            yield f"127.0.0.1:{server.server_address[1]}"
        finally:
            server.shutdown()


class Loop:
    """Calls `step` again and again in a thread, and keeps its failures."""

    def __init__(self, name, step, rest=0.05):
        self.name, self.step, self.rest = name, step, rest
        self.count, self.failures, self.longest, self.is_ending = 0, [], 0.0, False
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def run(self):
        while not self.is_ending:
            begun = time.monotonic()
            try:
                self.step()
            except Exception as error:
                self.failures.append(f"{self.name}: {error!r}")
            self.longest = max(self.longest, time.monotonic() - begun)
            self.count += 1
            time.sleep(self.rest)

    def check(self):
        """Wait for a whole step, and fail if any has failed."""
        count = self.count
        wait_for(f"{self.name} goes on", lambda: self.count > count + 1)
        assert not self.failures, "\n".join(self.failures[:5])

    def end(self):
        self.is_ending = True
        self.thread.join()


class Writer(Loop):
    """Writes new keys through an agent, and reads each back at once."""

    def __init__(self, agent, rest=0.05):
        self.agent, self.link, self.acknowledged = agent, Http(agent.address, 60), set()
        self.keys = (f"load/{agent.name}/{n}" for n in itertools.count())
        super().__init__("the writer at " + agent.name, self.write, rest)

    def write(self):
        key = next(self.keys)
        path = "/v1/" + with_token("kv/" + key, MASTER)
        same(self.link.ask("PUT", path, "1").body.strip(), b"true")
        self.acknowledged.add(key)
        same(self.link.ask("GET", path + "&raw").body, b"1")

    def check_kept(self, server):
        self.check()
        wanted = set(self.acknowledged)
        same(wanted - set(manage(server, "GET", "kv/load/?keys&consistent")), set())


class Lock:
    """A lock whose session belongs to the agent's node."""

    def __init__(self, agent, **fields):
        self.agent = agent
        self.session = manage(agent, "PUT", "session/create", fields)["ID"]
        same(manage(agent, "PUT", "kv/lock?acquire=" + self.session, "mine"), True)

    def renew(self):
        manage(self.agent, "PUT", "session/renew/" + self.session)
        (key,) = manage(self.agent, "GET", "kv/lock")
        same((key.get("Session"), key["LockIndex"]), (self.session, 1))


class Watcher(Loop):
    """Follows a path by blocking reads, whose index must not fall."""

    def __init__(self, agent, path):
        self.agent, self.path, self.index = agent, path, 1
        super().__init__("the watcher of " + path, self.read)

    def read(self):
        answer = views.get(self.agent, f"{self.path}&index={self.index}&wait=2s")
        same(answer.status, 200)
        before, self.index = self.index, views.index_of(answer)
        assert self.index >= before, f"the index fell from {before} to {self.index}"
