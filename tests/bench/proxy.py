"""The row `proxy` of bench.py: two of `connect proxy` between a client and a service.

Each kind has an agent of its own kind. CPU and memory are those of both proxies together.
"""
import contextlib
import socketserver
import time

from cluster import NAMES
from https import sampled

from harness.proxies import Mesh, echoes

ADDRESSES = {"real": "127.60.172.1", "ours": "127.60.172.2", "newer": "127.60.172.3",
             "earlier": "127.60.172.4"}
SERVICE, PUBLIC, UPSTREAM = 19000, 19001, 19002
IDLE = 400


class Source(socketserver.BaseRequestHandler):
    """Returns each question mark; after any other byte, it sends without end."""

    def handle(self):
        with contextlib.suppress(OSError):
            while (byte := self.request.recv(1)) == b"?":
                self.request.sendall(byte)
            block = byte * (1 << 20)
            while block:
                self.request.sendall(block)


def repeated(seconds, mesh, step):
    """Returns the units that step() does in a second, and the CPU seconds for each."""
    before = sum(proxy.cpu_fine() for proxy in mesh.proxies)
    units, end = 0, time.monotonic() + seconds
    while time.monotonic() < end:
        done = step()
        assert done, "a connection through the proxies failed"
        units += done
    return units / seconds, (sum(proxy.cpu_fine() for proxy in mesh.proxies) - before) / units


def stream(seconds, mesh):
    room = bytearray(1 << 20)
    with mesh.connect(UPSTREAM) as connection:
        connection.sendall(b"!")
        rate, cpu = repeated(seconds, mesh, lambda: connection.recv_into(room))
    return rate / 1e6, cpu * 1e9


def round_trips(seconds, mesh):
    with mesh.connect(UPSTREAM) as connection:
        rate, cpu = repeated(seconds, mesh, lambda: echoes(connection))
    return rate, cpu * 1e6


def connections(seconds, mesh):
    rate, cpu = repeated(seconds, mesh, lambda: mesh.reaches(UPSTREAM))
    return rate, cpu * 1e6


def memory(_, mesh):
    with contextlib.ExitStack() as held:
        assert all(echoes(held.enter_context(mesh.connect(UPSTREAM))) for _ in range(IDLE))
        return (sum(proxy.pss_mib() for proxy in mesh.proxies),)


LINES = (("proxy, one stream", stream, [("MB/s", 0), ("CPU s/GB", 2)]),
         ("proxy, round trips", round_trips, [("trips/s", 0), ("CPU us/trip", 1)]),
         ("proxy, connections", connections, [("conn/s", 0), ("CPU us/conn", 0)]),
         (f"proxy, {IDLE} idle", memory, [("MiB", 1)]))


def run(rows, kinds, options, report):
    """Measure the row if it is wanted; returns whether nothing failed."""
    if "proxy" not in rows:
        return True
    with contextlib.ExitStack() as held:
        meshes = {kind: held.enter_context(Mesh(kind, ADDRESSES[kind])) for kind in kinds}
        for kind, mesh in meshes.items():
            mesh.start()
            mesh.serve(SERVICE, Source)
            mesh.inbound(kind, "db", PUBLIC, SERVICE)
            mesh.outbound(kind, {"db": UPSTREAM})
            mesh.wait(UPSTREAM)
        return all([report(title, sampled(options, {
            NAMES[kind]: (take, mesh) for kind, mesh in meshes.items()}), units)
            for title, take, units in LINES])
