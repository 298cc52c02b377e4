"""The steps that read keys, and measure how late or how old the answers are."""

import base64
import contextlib
import json
import os
import time
from concurrent.futures import ThreadPoolExecutor

from fleet import CLIENTS
from probes import LATE_S, RandomRepeater

from harness.agents import Http
from harness.api import index_of, key_set
from harness.waits import Unanswered

PARTS = "large/a/", "large/b/", "large/c/"
VALUE_KB = 50
FAILED_S = 60  # a large read that fails counts as if it had taken so long
WATCH_START_S = 2  # for the watches to reach a server
READ_PAUSE_S, REREAD_PAUSE_S = 1, 0.1
WRITE_S = 0.3  # a writer that waits for the old leader would miss the first moments of the new one


def answer_of(link, method, path, body=None):
    """Returns the decoded answer, or None after any failure."""
    with contextlib.suppress(Unanswered):
        answer = link.ask(method, "/v1/" + path, body)
        if answer.status == 200:
            return answer.json()
    return None


class Readers:
    def __init__(self, fleet):
        self.fleet, self.stored, self.session = fleet, {}, None
        self.figures = {"read": 0, "large": 0, "outdated": 0}

    def link(self, role, seconds):
        return Http(self.fleet.roles[role].address, seconds)

    def put(self, key, value):
        self.stored[key] = base64.b64encode(value).decode()
        assert answer_of(self.link("leader", FAILED_S), "PUT", "kv/" + key, value), f"{key} is lost"

    def is_read_whole(self, role, folder, query):
        rows = answer_of(self.link(role, FAILED_S), "GET", f"kv/{folder}?recurse&{query}")
        wanted = {key: value for key, value in self.stored.items() if key.startswith(folder)}
        return {row["Key"]: row["Value"] for row in rows or []} == wanted

    def count_large(self, begun, has_passed):
        self.figures["large"] += round(time.monotonic() - begun) if has_passed else FAILED_S

    def repeat_for(self, seconds, pause, callers):
        """Each caller is a function, and the role and the timeout of the link that it gets."""
        errors = []
        repeater = RandomRepeater(errors.append)
        for function, role, timeout in callers:
            repeater.repeat(pause, function, self.link(role, timeout))
        time.sleep(seconds)
        repeater.stop()
        assert not errors, errors[0]

    # --- The steps. ---

    def store(self, kilobytes):
        """Fill the large folder with values that cannot be compressed."""
        for number in range(kilobytes // VALUE_KB):
            self.put(f"{PARTS[number % len(PARTS)]}{number}", os.urandom(1000 * VALUE_KB))

    def download(self, role, mode):
        begun = time.monotonic()
        self.count_large(begun, self.is_read_whole(role, "large/", mode))

    def watch(self, role, mode):
        """Read all parts of the large folder side by side, and then wake a watch of each."""
        index = index_of(self.fleet.roles["leader"].ask("GET", "/v1/kv/large/?keys"))
        with ThreadPoolExecutor() as pool:
            begun = time.monotonic()
            firsts = list(pool.map(lambda part: self.is_read_whole(role, part, mode), PARTS))
            self.count_large(begun, all(firsts))
            query = f"index={index}&{mode}"
            reads = [pool.submit(self.is_read_whole, role, part, query) for part in PARTS]
            time.sleep(WATCH_START_S)
            begun = time.monotonic()
            for part in PARTS:
                self.put(part + "news", os.urandom(8))
        self.count_large(begun, all(read.result() for read in reads))

    def create_session(self):
        link, body = self.link("leader", FAILED_S), json.dumps({"TTL": "1h"})
        self.session = answer_of(link, "PUT", "session/create", body)["ID"]

    def read_and_renew(self, seconds):
        """Neither needs a write, while the probes `lock` and `health` fail without writes."""
        calls, failures = [("GET", "kv/ready"), ("PUT", "session/renew/" + self.session)], []

        def probe(link):
            begun = time.monotonic()
            if not all(answer_of(link, *call) for call in calls):
                failures.append(time.monotonic() - begun + READ_PAUSE_S)

        self.repeat_for(seconds, READ_PAUSE_S, [(probe, role, LATE_S) for role in CLIENTS])
        self.figures["read"] += round(sum(failures))

    def reread(self, seconds):
        """Write at a follower, and count default reads on the leader's side that miss a write.

        Indexes are compared, since a write that has timed out may still replace a later value."""
        writes, reads = [], []

        def write(link):
            change = key_set("ready", os.urandom(8))  # an equal value would keep its index
            if done := answer_of(link, "PUT", "txn", json.dumps([change])):
                writes.append((time.monotonic(), done["Results"][0]["KV"]["ModifyIndex"]))

        def read(link):
            begun = time.monotonic()
            if rows := answer_of(link, "GET", "kv/ready"):
                reads.append((begun, rows[0]["ModifyIndex"]))

        readers = [(read, role, LATE_S) for role in ("leader", "leaders_client")]
        self.repeat_for(seconds, REREAD_PAUSE_S, [(write, "follower", WRITE_S), *readers])
        self.figures["outdated"] += outdated_count(writes, reads)


def outdated_count(writes, reads):
    """Both have pairs of a time and an index: the end of a write, and the start of a read."""
    return sum(
        any(ended < begun and seen < written for ended, written in writes) for begun, seen in reads
    )
