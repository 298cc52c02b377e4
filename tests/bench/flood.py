"""The row `flood` of bench.py: 1,000,000 changes in a row reach 100 streams, whole and in order.

Every stream must have the bytes of the first, whose changes are checked after the clock has stopped.
The server keeps all changes, because one client that reads 100 copies may fall far behind the writer.
"""
import json
import select
import socket
import time
from concurrent.futures import ThreadPoolExecutor

from harness.agents import Cluster, Http
from harness.network import Loopback

CHANGES, STREAMS, KEYS = 1_000_000, 100, 64
BLOCK = 1 << 18


def write(address):
    """Each change has its number as its flags."""
    connection = Http(address, 60)
    operation = '{"KV":{"Verb":"set","Key":"k/%02d","Flags":%d}}'
    for first in range(0, CHANGES, KEYS):
        body = ",".join(operation % (n, first + n) for n in range(KEYS))
        assert connection.ask("PUT", "/v1/txn", f"[{body}]").status == 200
    connection.ask("PUT", "/v1/kv/k/end")


def stream(address):
    connection = socket.create_connection((address, 8500), 60)
    connection.sendall(b"GET /v1/changes?prefix=k/ HTTP/1.0\r\n\r\n")
    with connection.makefile("rb", 0) as lines:
        next(line for line in lines if b'"ready"' in line)
    return connection


def read(streams):
    """Returns the text that all streams have told, without heartbeats."""
    text, places, size = bytearray(), dict.fromkeys(streams, 0), None
    while places:
        for connection in select.select(places, [], [])[0]:
            at, block = places[connection], connection.recv(BLOCK)
            assert block, "a stream has ended"
            if not text.startswith(block, at):
                block = block.replace(b"\n\n", b"\n")
                if at == 0 or text.startswith(b"\n", at - 1):
                    block = block.lstrip(b"\n")
                text += block[len(text) - at:]
                assert text.startswith(block, at), "the streams differ"
                if text.endswith(b"\n") and b"k/end" in text[-500:]:
                    size = len(text)
            places[connection] += len(block)
            if places[connection] == size:
                del places[connection]
    return text


def measure(server):
    streams = [stream(server.address) for _ in range(STREAMS)]
    begun, cpu = time.monotonic(), server.cpu_seconds()
    with ThreadPoolExecutor(1) as pool:
        reading = pool.submit(read, streams)
        try:
            write(server.address)
            text = reading.result()
            sample = time.monotonic() - begun, server.cpu_seconds() - cpu, server.alone_mib()
        finally:
            server.kill()  # ends the reader too
    numbers = [json.loads(line).get("New", {}).get("Flags") for line in text.splitlines()[:-1]]
    assert numbers == list(range(CHANGES)), f"changes are missing, with {numbers.count(None) // 2} resets"
    return sample


def run(report):
    """Returns whether nothing failed."""
    cluster = Cluster("ours", Loopback("127.60.93"), 1, settings={"history": {"max_bytes": 1 << 30}})
    try:
        cluster.start()
        cluster.wait_for_write()
        sample = measure(cluster.servers[0])
    except AssertionError as why:
        sample = str(why)
    finally:
        cluster.end()
    return report("1M changes, 100 streams", {"proconsul": [sample]}, [("s", 1), ("CPU s", 1), ("MiB", 1)])
