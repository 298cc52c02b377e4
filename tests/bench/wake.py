"""The rows `wake` and `quiet` of bench.py: a crowd waits for one key, each on a connection of its own.

wake   the time until the last one is told of a write, and the server's CPU for each
quiet  the memory that each one costs while nothing happens

A crowd uses blocking queries, /v1/changes, or etcd's watch over gRPC. `bare` is one thread
that only writes to each socket in turn, which shows what the kernel takes.

Times are the kernel's, taken when the bytes reach a socket. A `sleeping` crowd reads
afterwards, so that it leaves the processors to the server, as clients on other hosts do.
A `reading` crowd reads at once, and the time of its last read counts.
"""
import base64
import contextlib
import json
import multiprocessing
import os
import re
import resource
import select
import shutil
import socket
import struct
import subprocess
import tempfile
import time

from cluster import NAMES, guarded, turns, wait_for

from harness.https_client import DATA, END_HEADERS, HEADERS, PREFACE, SETTINGS, frame, head

ROWS = ["wake", "quiet"]
COUNTS = [1000, 10000]
KEY = b"crowd"
SO_TIMESTAMPNS = 35
TIMESPEC = struct.Struct("ll")
PATIENCE = 30


def request(method, path, body=b""):
    return b"%s %s HTTP/1.1\r\nHost: bench\r\nContent-Length: %d\r\n\r\n%s" % (
        method, path, len(body), body)


def receive(connection, words):
    """Reads until `words` have come; returns the bytes, and when the last arrived in ns."""
    data = b""
    while words not in data:
        more, stamps, _, _ = connection.recvmsg(4096, 64)
        assert more, f"closed after {data[:200]}"
        data += more
    seconds, nanoseconds = TIMESPEC.unpack(stamps[0][2]) if stamps else (0, time.time_ns())
    return data, seconds * 10**9 + nanoseconds


class Blocking:
    """A server, and how its clients wait: here with blocking queries."""
    port = 8500
    shown = staticmethod(base64.b64encode)

    def __init__(self, address, pids):
        self.address, self.pids = address, pids

    def connect(self):
        connection = socket.create_connection((self.address, self.port))
        connection.setsockopt(socket.SOL_SOCKET, SO_TIMESTAMPNS, 1)
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVTIMEO, TIMESPEC.pack(PATIENCE, 0))
        # Without TIME_WAIT, in which the crowds would use up all ports.
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        return connection

    def put(self, key, value):
        return request(b"PUT", b"/v1/kv/" + key, value)

    def subscribe(self, crowd, keys):
        """Called once for a new crowd."""

    def ask(self, crowd, keys):
        """Called before each write."""
        with self.connect() as connection:
            connection.sendall(request(b"GET", b"/v1/kv/" + KEY))
            index = re.search(rb"X-Consul-Index: (\d+)", receive(connection, b"\r\n\r\n")[0])[1]
        for connection, key in zip(crowd, keys):
            connection.sendall(request(b"GET", b"/v1/kv/%s?index=%s" % (key, index)))


class Stream(Blocking):
    def subscribe(self, crowd, keys):
        for connection, key in zip(crowd, keys):
            connection.sendall(request(b"GET", b"/v1/changes?key=" + key))
            receive(connection, b'"ready"')

    def ask(self, crowd, keys):
        pass


def counted(text):
    return bytes([len(text)]) + text


class Etcd(Stream):
    port = 2379
    shown = staticmethod(bytes)

    def put(self, key, value):
        return request(b"POST", b"/v3/kv/put", json.dumps(
            {"key": base64.b64encode(key).decode(), "value": base64.b64encode(value).decode()}).encode())

    def subscribe(self, crowd, keys):
        call = PREFACE + frame(SETTINGS, 0, 0) + frame(HEADERS, END_HEADERS, 1, head(
            "/etcdserverpb.Watch/Watch", "POST", [("content-type", "application/grpc")]))
        for connection, key in zip(crowd, keys):
            watch = b"\x0a" + counted(b"\x0a" + counted(key))  # create_request { key }
            connection.sendall(call + frame(DATA, 0, 1, struct.pack(">BI", 0, len(watch)) + watch))
        for connection in crowd:
            receive(connection, b"\x18\x01")  # created: true


class Bare(Blocking):
    def put(self, key, value):
        return self.shown(value).rjust(450)  # as long as an answer

    def ask(self, crowd, keys):
        for connection in crowd:
            connection.sendall(b"?")


def bare_serve(listener):
    """Sends what one client writes to all that have sent "?"."""
    events, waiting = select.epoll(), []
    events.register(listener, select.EPOLLIN)
    while True:
        for fd, event in events.poll():
            if fd == listener.fileno():
                events.register(listener.accept()[0].detach(), select.EPOLLIN)
            elif event & select.EPOLLHUP:
                os.close(fd)
            elif (data := os.read(fd, 4096)) == b"?":
                waiting.append(fd)
            else:
                os.write(fd, b"200 OK")
                for other in waiting:
                    os.write(other, data)
                waiting = []


def bare_start(held, address):
    with socket.create_server((address, Bare.port), backlog=4096) as listener:
        process = multiprocessing.get_context("fork").Process(target=bare_serve, args=(listener,))
        process.start()
    held.callback(process.join)
    held.callback(process.kill)
    return Bare(address, [process.pid])


def etcd_start(held, address, folder):
    clients, peers = f"http://{address}:2379", f"http://{address}:2380"
    process = held.enter_context(subprocess.Popen(
        ["etcd", "--data-dir", os.path.join(folder, "etcd"), "--initial-cluster", "default=" + peers,
         "--listen-client-urls", clients, "--advertise-client-urls", clients,
         "--listen-peer-urls", peers, "--initial-advertise-peer-urls", peers],
        stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, start_new_session=True))
    held.callback(process.kill)
    return Etcd(address, [process.pid])


def takes_write(server):
    with contextlib.suppress(ConnectionError), server.connect() as connection:
        connection.sendall(server.put(KEY, b"first"))
        return receive(connection, b"200 OK")
    return None


@contextlib.contextmanager
def started(kinds, bench):
    """Yields new servers by name; `bench` is the module that starts agents."""
    addresses = (f"127.60.87.{number}" for number in range(1, 255))
    with tempfile.TemporaryDirectory(prefix="proconsul-bench-") as folder, contextlib.ExitStack() as held:
        os.chmod(folder, 0o755)
        servers = {"bare": bare_start(held, next(addresses))}
        if shutil.which("etcd"):
            servers["etcd"] = etcd_start(held, next(addresses), folder)
        for name, kind, way in [*((NAMES[kind], kind, Blocking) for kind in kinds),
                                ("changes", "ours", Stream)]:
            system = bench.System(name, bench.binary(kind), next(addresses), folder)
            held.callback(system.stop)
            system.start()
            servers[name] = way(system.address, system.processes())
        for name, server in servers.items():
            wait_for(f"a write to {name}", lambda s=server: takes_write(s), PATIENCE)
        yield servers


def text_of(path):
    with open(path) as file:
        return file.read()


def cpu_ns(server):
    """Reads the clocks of clock_getcpuclockid(3), which also count threads that have ended."""
    total = 0
    for pid in server.pids:
        with contextlib.suppress(OSError):
            total += time.clock_gettime_ns(~pid << 3 | 2)
    return total


def rest(server):
    """Waits until the server has nothing left to do; returns its CPU time."""
    before = cpu_ns(server)
    for _ in range(PATIENCE * 10):
        time.sleep(0.1)
        now = cpu_ns(server)
        if now - before < 5e6:
            return now
        before = now
    raise AssertionError("the server stays busy")


@contextlib.contextmanager
def gathered(server, keys):
    with contextlib.ExitStack() as held:
        crowd = [held.enter_context(server.connect()) for _ in keys]
        server.subscribe(crowd, keys)
        yield crowd
    rest(server)


def sleeping(server, crowd, write, words):
    write()
    time.sleep(0.02)
    rest(server)
    return max(receive(connection, words)[1] for connection in crowd)


def reading(server, crowd, write, words):
    left = {connection.fileno(): b"" for connection in crowd}
    with select.epoll() as events:
        for fd in left:
            events.register(fd, select.EPOLLIN | select.EPOLLET)
        write()
        while left:
            ready = events.poll(PATIENCE)
            assert ready, f"{len(left)} at {server.address} were not told"
            for fd, _ in ready:
                if fd in left and words not in (data := left.pop(fd) + os.read(fd, 4096)):
                    left[fd] = data
        return time.time_ns()


def wake(server, crowd, listen):
    """Milliseconds from the write's acknowledgement and from its start, and CPU for each."""
    value, begun = os.urandom(9).hex().encode(), []

    def write():
        begun.append(time.time_ns())
        writer.sendall(server.put(KEY, value))

    with server.connect() as writer:
        server.ask(crowd, [KEY] * len(crowd))
        before = rest(server)
        last = listen(server, crowd, write, server.shown(value))
        acknowledged = receive(writer, b"200 OK")[1]
    return (last - acknowledged) / 1e6, (last - begun[0]) / 1e6, (cpu_ns(server) - before) / 1e3 / len(crowd)


def lines_wake(servers, options):
    for count in COUNTS:
        samples = {sleeping: {}, reading: {}}
        for name, rounds in turns(servers, options):
            server = servers[name]
            with gathered(server, [KEY] * count) as crowd:
                guarded(wake, server, crowd, reading)  # warm up
                for listen, of in samples.items():
                    of.setdefault(name, []).extend(
                        guarded(wake, server, crowd, listen) for _ in range(rounds))
        for listen, of in samples.items():
            yield f"wake, {count:,} connections, {listen.__name__}", of, [
                ("ms from ack", 1), ("ms from PUT", 1), ("CPU us each", 1)]


def anonymous_kib(pids):
    return sum(int(re.search(r"Anonymous: +(\d+)", text_of(f"/proc/{pid}/smaps_rollup"))[1]) for pid in pids)


def quiet(server, keys):
    """KiB for each that waits: in all processes, and in catalogd."""
    parts = server.pids, [pid for pid in server.pids if "catalogd" in text_of(f"/proc/{pid}/comm")]
    before = [anonymous_kib(pids) for pids in parts]
    with gathered(server, keys) as crowd:
        server.ask(crowd, keys)
        rest(server)
        return [(anonymous_kib(pids) - old) / len(keys) for pids, old in zip(parts, before)]


def lines(rows, kinds, options, bench):
    """Yields the arguments of report()."""
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    if "wake" in rows:
        with started(kinds, bench) as servers:
            yield from lines_wake(servers, options)
    if "quiet" in rows:
        for title, keys in (("one key", [KEY] * COUNTS[-1]),
                            ("own keys", [b"%s/%d" % (KEY, n) for n in range(COUNTS[-1])])):
            with started(kinds, bench) as servers:
                yield f"quiet, {len(keys):,} connections, {title}", {
                    name: [guarded(quiet, server, keys)]
                    for name, server in servers.items() if name != "bare"
                }, [("KiB each", 2), ("in catalogd", 2)]
