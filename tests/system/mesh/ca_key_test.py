#!/usr/bin/env python3
"""Where the private key of Connect's CA is, and the processes that parse requests without it."""
import gzip
import os
import re
import shutil
import signal
import time
from concurrent.futures import ThreadPoolExecutor

from ca_test import CLUSTER, active, configure, new_key, request, service, sign, start, verify

from harness.cases import run_named_cases as tell
from harness.comparisons import contains, same
from harness.process_memory import holders, memory
from harness.processes import table
from harness.waits import Unanswered, wait_for

FORKER, PARSER = "catalogd-forker", "catalogd-parser"


def ready(f, **ca):
    server = start(f, "ours", "a", ca={"cluster_id": CLUSTER, **ca})
    verify(server, active(server))
    return server


def keys(f):
    given = new_key()
    server = ready(f, private_key=given)
    configure(server)  # rotates to a key that catalogd makes
    server.call("GET", "agent/connect/ca/leaf/web")
    server.pause()
    processes = table()
    memories = {processes[pid][1]: memory(pid) for pid in server.paused}
    server.resume()
    assert {FORKER, PARSER, "httpd", "dnsd", "gossipd", "healthd"} <= set(memories)
    assert b"CERTIFICATE REQUEST" in memories[PARSER]
    state = gzip.decompress(server.call("GET", "snapshot"))
    made, = set(re.findall(rb"-----BEGIN EC PRIVATE KEY-----\n.*\n", state.replace(given.encode(), b"")))
    same(holders(memories, made) - {"raftd"}, {"catalogd"})
    # The launcher reads the configuration.
    same(holders(memories, given.encode()) - {"raftd", "proconsul"}, {"catalogd"})


def restore_at_start(f):
    """A new server makes its first root while the snapshot comes in. Whether the two meet is
    chance, so this begins anew many times."""
    server = ready(f)
    root, snapshot = active(server), server.call("GET", "snapshot")
    for _ in range(30):
        server.kill()
        shutil.rmtree(server.data)
        server.start()
        wait_for("the restore", lambda: restores(server, snapshot), every=0.001)
        verify(server, root)


def restores(server, snapshot):
    try:
        return server.ask("PUT", "/v1/snapshot", snapshot, timeout=40).status == 200
    except Unanswered:
        return False


def parser_dies(f):
    server = ready(f)
    catalogd = server.daemon("catalogd")
    for number in (signal.SIGKILL, signal.SIGPROF, signal.SIGSYS):
        parser = server.daemon(PARSER)
        os.kill(parser, signal.SIGSTOP)
        with ThreadPoolExecutor(4) as pool:
            replies = pool.map(sign, [server] * 4)
            time.sleep(0.2)
            server.send_signal(number, [parser])
            server.send_signal(signal.SIGCONT, [parser])
        errors = [reply for reply in replies if isinstance(reply, str)]
        assert errors in ([], ["the process that parses certificate signing requests has exited"]), errors
        assert server.daemon(PARSER) not in (parser, None)
    contains(server.logged(), "has exited: signal=9")
    contains(server.logged(), "System call not allowed")
    same(server.daemon("catalogd"), catalogd)


def parser_hangs(f):
    server = ready(f)
    parser = server.daemon(PARSER)
    os.kill(parser, signal.SIGSTOP)
    contains(sign(server), "does not respond")
    with ThreadPoolExecutor() as pool:
        reply = pool.submit(sign, server, request(service("db")))
        time.sleep(0.2)
        os.kill(parser, signal.SIGCONT)
    same(reply.result()["Service"], "db")


def others_die(f):
    server = ready(f)
    root = active(server)
    for name in (FORKER, "catalogd"):
        old = {server.daemon(FORKER), server.daemon(PARSER)}
        os.kill(server.daemon(name), signal.SIGKILL)
        wait_for("the end of the old helpers", lambda: not old & set(table()))
        verify(server, root)


def large(f):
    server = ready(f)
    same(sign(server, request(service() + ",DNS:a.example" * 4000))["Service"], "web")
    contains(sign(server, request(service() + ",DNS:a" * 15000)), "invalid or too large")
    assert "has exited" not in server.logged()


def only_with_a_ca(f):
    for agent in (f.server("ours", "a", "dc1"),
                  f.client("ours", "b", "dc1", connect={"enabled": True})):
        agent.wait_for_log("Consul agent running")
        same((agent.daemon(FORKER), agent.daemon(PARSER)), (None, None))


STORIES = {
    "a stopped parser fails requests, and its late reply is dropped": (parser_hangs,),
    "the key is only in the memory of its holders": (keys,),
    "the first root of a new server does not overwrite a restored key": (restore_at_start,),
    "a parser that dies costs one request, and comes back": (parser_dies,),
    "the helpers end and start with catalogd": (others_die,),
    "a request may have many names, up to a limit": (large,),
    "clients, and servers without Connect, have no parser": (only_with_a_ca,),
}

if __name__ == "__main__":
    tell(STORIES)
