#!/usr/bin/env python3
"""A blocking read that is answered in the turn of the event loop in which its wait is over."""

import contextlib
import http.client
import os
from concurrent.futures import ThreadPoolExecutor

from harness.cases import run_cases
from harness.comparisons import same

READERS, READS, KEYS = 8, 400, 64


def connect(agent):
    return contextlib.closing(http.client.HTTPConnection(agent.address, 8500, timeout=90))


def read_often(agent):
    with connect(agent) as link:
        for number in range(READS):
            link.request("GET", f"/v1/kv/?recurse&index=1&wait={50 * (1 + number % 60)}us")
            answer = link.getresponse()
            answer.read()
            same(answer.status, 200)


def ends_with_its_wait(f):
    """httpd survives if a worker has rendered an answer just when the wait for it is over"""
    agent = f.server("ours", "s1", "dc1")
    agent.settle()
    for number in range(KEYS):
        agent.call("PUT", f"kv/{number}", os.urandom(2048))
    httpd = agent.daemon("httpd")
    with ThreadPoolExecutor(READERS) as pool:
        readers = [pool.submit(read_often, agent) for _ in range(READERS)]
        while not all(reader.done() for reader in readers):
            agent.call("PUT", "kv/0", os.urandom(2048))
        for reader in readers:
            reader.result()
    same(agent.daemon("httpd"), httpd)


if __name__ == "__main__":
    run_cases(ends_with_its_wait)
