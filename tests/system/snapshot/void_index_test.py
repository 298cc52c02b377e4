#!/usr/bin/env python3
"""A blocking read that comes long after a restore, with an index that the restore took back."""

import time
from concurrent.futures import ThreadPoolExecutor

from harness.acls import manage
from harness.api import get, index_of, put
from harness.cases import run_cases
from harness.clusters import SecuredCluster
from harness.comparisons import same
from harness.waits import soon

# For so long after a restore, every read with an earlier index ends early.
UNSETTLED = 10
WAIT = 6
PATHS = (
    "kv/key?raw",
    "kv/key?raw&stale",
    "connect/intentions?stale",
    "discovery-chain/api?stale",
    "discovery-chain/api?cached",
)


class MeshCluster(SecuredCluster):
    def settings(self, role, **acl):
        return {**super().settings(role, **acl), "connect": {"enabled": True}}


def write(agent, word):
    """Put a word into what each of the paths returns."""
    put(agent, "key", word)
    intention = {"Action": "deny", "Description": word}
    manage(agent, "PUT", "connect/intentions/exact?source=web&destination=api", intention)
    subset = {"DefaultSubset": word, "Subsets": {word: {}}}
    manage(agent, "PUT", "config", {"Kind": "service-resolver", "Name": "api", **subset})


def indexes(reads, word):
    """Returns the index of each read, once it shows the word."""
    for agent, path in reads:
        soon(lambda a=agent, p=path: word.encode() in get(a, p).body, True)
    return [index_of(get(agent, path)) for agent, path in reads]


def outcome(read, index):
    """Returns whether a read has waited for its whole time, and whether it shows the saved data."""
    agent, path = read
    begun = time.monotonic()
    answer = get(agent, f"{path}&index={index}&wait={WAIT}s")
    return time.monotonic() - begun > WAIT - 0.5, b"saved" in answer.body


def late(f):
    """it gets the restored data soon, while a read with a valid index still blocks"""
    stage = MeshCluster(f)
    client = stage.client("c1")
    reads = [(agent, path) for agent in (*stage.servers, client) for path in PATHS]
    write(client, "saved")
    archive = manage(client, "GET", "snapshot")
    write(client, "lost")
    void = indexes(reads, "lost")
    manage(client, "PUT", "snapshot", archive)
    valid = indexes(reads, "saved")
    time.sleep(UNSETTLED + 0.5)

    with ThreadPoolExecutor(2 * len(reads)) as pool:
        early, blocking = pool.map(outcome, reads, void), pool.map(outcome, reads, valid)
        for (agent, path), *got in zip(reads, early, blocking, strict=True):
            same((agent.name, path, got), (agent.name, path, [(False, True), (True, True)]))


if __name__ == "__main__":
    run_cases(late)
