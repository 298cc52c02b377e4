#!/usr/bin/env python3
"""Measures what clients see while a daemon of a lone server is killed, stopped or restarted.

    faults.py ADDRESS LAUNCHER_PID FAULT...

Clients of every kind send requests without a pause: writes (alone and as
transactions), reads, blocking reads, health, DNS, TTL checks, registrations,
sessions, members and events. Meanwhile one fault follows the other:

    kill DAEMON     SIGKILL
    restart DAEMON  SIGTERM, as `systemctl restart` does
    stop DAEMON     SIGSTOP, and SIGCONT after STOP_SECONDS, once all that need not wait have answers

The answers between a fault and the recovery are compared with WAITS and FAILS,
which are the tables of docs/reference/faults.md: which requests wait for a stopped daemon,
and which fail when one dies, with which words. All others must be answered as
before. Prints the measurements. At the end no acknowledged write may be
lost and no transaction half done. system/agent/restarts_test.py tests several servers.
"""
import base64
import collections
import http.client
import http.server
import json
import os
import select
import signal
import socket
import socketserver
import struct
import subprocess
import sys
import threading
import time

STOP_SECONDS = float(os.environ.get("STOP_SECONDS", "1.0"))
CALM_SECONDS = 0.3   # between faults; nothing may fail then
PATIENCE = float(os.environ.get("PATIENCE", "10"))  # more seconds on a busy machine
PAUSE = 0.01


class Sample:
    """One request: its start, its duration, its outcome."""

    def __init__(self, begun, seconds, outcome):
        self.begun, self.seconds, self.outcome = begun, seconds, outcome


class User(threading.Thread):
    """A client that sends requests of one kind, one after the other."""
    kind = ""

    def __init__(self, address, number=0):
        super().__init__(daemon=True)
        self.address, self.number = address, number
        self.samples, self.going, self.connection = [], True, None

    def http(self, method, path, body=None, timeout=40):
        """(status, body); raises if the connection breaks."""
        if self.connection and self.connection.sock and \
                select.select([self.connection.sock], [], [], 0)[0]:
            self.connection.close()  # the agent has closed it while it was idle
        try:
            if self.connection is None:
                self.connection = http.client.HTTPConnection(self.address, 8500, timeout=timeout)
                self.connection.connect()
            self.connection.request(method, path, body)
            answer = self.connection.getresponse()
            return answer.status, answer.read()
        except (OSError, http.client.HTTPException):
            if self.connection:
                self.connection.close()
            self.connection = None
            raise

    def once(self):
        """Send one request; returns "ok" or the outcome instead."""
        raise NotImplementedError

    def run(self):
        while self.going:
            begun = time.monotonic()
            try:
                outcome = self.once()
            except ConnectionRefusedError:
                outcome = "refused"
            except (TimeoutError, socket.timeout):
                outcome = "no answer"
            except (OSError, http.client.HTTPException):
                outcome = "connection broken"
            self.samples.append(Sample(begun, time.monotonic() - begun, outcome))
            time.sleep(PAUSE)

    def expect(self, method, path, body=None, good=lambda status, text: status == 200):
        status, text = self.http(method, path, body)
        return "ok" if good(status, text) else f"{status} {text[:120].decode(errors='replace')}"


class Writer(User):
    kind = "KV PUT"

    def __init__(self, address, number=0):
        super().__init__(address, number)
        self.sent = self.acknowledged = 0

    def keys(self):
        return [f"faults/{self.number}/{part}" for part in "ab"]

    def check(self):
        """Each key holds the last acknowledged value or a later one, and is whole."""
        found = [self.http("GET", f"/v1/kv/{key}?raw")[1].decode() for key in self.keys()]
        count = int(found[0].split(":")[0])
        if found[0] != self.value(count) or not self.acknowledged <= count <= self.sent:
            fail(f"{self.kind}: found {found[0][:20]!r}, acknowledged {self.acknowledged}, "
                 f"sent {self.sent}")
        return found

    def value(self, count):
        return f"{count}:" + "x" * (count % 500) + f":{count}"

    def send(self, count):
        return self.expect("PUT", "/v1/kv/" + self.keys()[0], self.value(count),
                           lambda status, text: status == 200 and text == b"true")

    def once(self):
        self.sent += 1
        outcome = self.send(self.sent)
        if outcome == "ok":
            self.acknowledged = self.sent
        return outcome


class Transactor(Writer):
    kind = "transaction"

    def send(self, count):
        value = base64.b64encode(self.value(count).encode()).decode()
        return self.expect("PUT", "/v1/txn", json.dumps(
            [{"KV": {"Verb": "set", "Key": key, "Value": value}} for key in self.keys()]))


    def check(self):
        found = super().check()
        if found[0] != found[1]:
            fail(f"half a transaction: {found[0][:20]!r} and {found[1][:20]!r}")


class Reader(User):
    """Reads a key that never changes, so httpd caches the answer."""
    kind = "KV GET, kept"
    path, value = "/v1/kv/faults/still?raw", b"still"

    def once(self):
        return self.expect("GET", self.path, None,
                           lambda status, text: status == 200 and text == self.value)


class FreshReader(User):
    """Reads a key that keeps changing, so catalogd answers; values never go back."""
    kind = "KV GET"
    last = 0

    def once(self):
        status, text = self.http("GET", "/v1/kv/faults/0/a?raw")
        if status != 200:
            return f"{status} {text[:120].decode(errors='replace')}"
        count = int(text.split(b":")[0])
        if count < self.last:
            return f"went back from {self.last} to {count}"
        self.last = count
        return "ok"


class Watcher(User):
    """A blocking read that returns at the next write."""
    kind = "blocking GET"
    index = 1

    def once(self):
        status, text = self.http("GET", f"/v1/kv/faults/0/a?index={self.index}&wait=60s")
        if status != 200:
            return f"{status} {text[:120].decode(errors='replace')}"
        index = json.loads(text)[0]["ModifyIndex"]
        if index < self.index:
            return f"index went back from {self.index} to {index}"
        self.index = index
        return "ok"


class Health(User):
    kind = "health of a service"

    def once(self):
        return self.expect("GET", "/v1/health/service/web?passing", None,
                           lambda status, text: status == 200 and b'"ID":"web1"' in text)


class Ttl(User):
    kind = "TTL check"

    def once(self):
        return self.expect("PUT", "/v1/agent/check/pass/beat")


class Registrar(User):
    kind = "registration"
    count = acknowledged = 0

    def once(self):
        self.count += 1
        outcome = self.expect("PUT", "/v1/agent/service/register", json.dumps(
            {"Name": "moving", "Port": 1000 + self.count}))
        if outcome == "ok":
            self.acknowledged = self.count
        return outcome

    def check(self):
        port = json.loads(self.http("GET", "/v1/catalog/service/moving")[1])[0]["ServicePort"]
        if not self.acknowledged <= port - 1000 <= self.count:
            fail(f"registration: found {port}, acknowledged {1000 + self.acknowledged}")


class Session(User):
    kind = "session"

    def once(self):
        status, text = self.http("PUT", "/v1/session/create", json.dumps(
            {"Node": "holder", "Checks": [], "NodeChecks": []}))
        if status != 200:
            return f"{status} {text[:120].decode(errors='replace')}"
        name = json.loads(text)["ID"]
        outcome = self.expect("PUT", f"/v1/session/renew/{name}")
        return outcome if outcome != "ok" else self.expect("PUT", f"/v1/session/destroy/{name}")


class Members(User):
    kind = "members"

    def once(self):
        return self.expect("GET", "/v1/agent/members", None,
                           lambda status, text: status == 200 and b'"Status":1' in text)


class Event(User):
    kind = "event"

    def once(self):
        time.sleep(0.1)
        return self.expect("PUT", "/v1/event/fire/fault")


class Leader(User):
    kind = "leader"

    def once(self):
        return self.expect("GET", "/v1/status/leader", None,
                           lambda status, text: status == 200 and b":8300" in text)


class Dns(User):
    kind = "DNS"
    name = "web.service.consul"

    def once(self):
        wire = b"".join(bytes([len(part)]) + part.encode() for part in self.name.split("."))
        query = struct.pack(">HHHHHH", 7, 0x0100, 1, 0, 0, 0) + wire + b"\0" + b"\0\1\0\1"
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as s:
            s.settimeout(STOP_SECONDS + PATIENCE)
            s.connect((self.address, 8600))
            s.send(query)
            answer = s.recv(4096)
        code, count = answer[3] & 15, struct.unpack(">H", answer[6:8])[0]
        if code == 0 and count > 0:
            return "ok"
        return {2: "SERVFAIL", 3: "NXDOMAIN"}.get(code, f"rcode {code}, {count} answers")


USERS = (Writer, Transactor, Reader, FreshReader, Watcher, Health, Dns, Leader,
         Ttl, Registrar, Session, Members, Event)

HTTP = {user.kind for user in USERS} - {"DNS"}
WRITES = {"KV PUT", "transaction", "session"}
DIED = ("500 connection reset: a daemon of the agent has stopped, "
        "so the request may or may not have been applied")

# Requests that wait while a daemon is stopped. (The blocking read waits for a write.)
WAITS = {
    "gossipd": {"members", "event"},
    "raftd": WRITES | {"blocking GET", "TTL check", "registration"},
    "catalogd": HTTP - {"KV GET, kept", "health of a service"},
    "healthd": {"TTL check", "registration"},
    "httpd": HTTP,
    "dnsd": {"DNS"},
    "runner": set(),
    "prober": set(),
}
LOST = "500 leadership lost while committing log"
NOBODY = '200 ""'  # also Consul's answer without a leader


def each(kinds, *words):
    return {kind: set(words) for kind in kinds}


# Requests that may fail when a daemon is killed while they are under way, and their outcome.
FAILS = {
    "gossipd": each({"event"}, DIED),
    "raftd": {**each(WRITES, LOST), "leader": {NOBODY}},
    "catalogd": {**each(WRITES | {"event"}, DIED), "leader": {NOBODY}},
}


def fail(why):
    print(why)
    os._exit(1)


def children(pid):
    out = subprocess.run(["ps", "-o", "pid=,comm=", "--ppid", str(pid)],
                         capture_output=True, text=True).stdout.replace("http-api", "httpd")
    return {name: int(number) for number, name in (line.split(None, 1) for line in
                                                   out.splitlines())}


def process(launcher, name):
    daemons = children(launcher)
    if name in daemons:
        return daemons[name]
    runner = children(daemons.get("healthd", 0)).get("healthd-runner")
    if name == "runner" or runner is None:
        return runner
    return children(runner).get("healthd-prober")


class Web(http.server.BaseHTTPRequestHandler):
    """The service that is checked. It is outside the agent, so no fault fails its check."""

    def do_GET(self):
        self.send_response(200)
        self.end_headers()

    def log_message(self, *_):
        pass


def prepare(address):
    user, web = User(address), socketserver.ThreadingTCPServer((address, 0), Web)
    threading.Thread(target=web.serve_forever, daemon=True).start()
    # The check of an earlier run has failed since, and a registration would keep that.
    user.http("PUT", "/v1/agent/service/deregister/web1")
    for method, path, body in (
            ("PUT", "/v1/kv/faults/still", "still"),
            ("PUT", "/v1/kv/faults/0/a", "0:0"),
            ("PUT", "/v1/catalog/register", json.dumps({"Node": "holder", "Address": "127.0.0.1"})),
            ("PUT", "/v1/agent/check/register", json.dumps(
                {"Name": "beat", "TTL": "300s", "Status": "passing"})),
            ("PUT", "/v1/agent/service/register", json.dumps(
                {"ID": "web1", "Name": "web", "Port": 80, "Check": {
                    "HTTP": f"http://{address}:{web.server_address[1]}/", "Interval": "1s",
                    "Status": "passing", "Timeout": "30s"}})),
    ):
        outcome = user.expect(method, path, body)
        if outcome != "ok":
            fail(f"{path}: {outcome}")


def wait(seconds, what, why):
    end = time.monotonic() + seconds
    while not what():
        if time.monotonic() > end:
            fail(why)
        time.sleep(0.01)


def wait_for_answers(users, why):
    """Wait until each user has had two more answers, the last of them good."""
    for user, count in [(user, len(user.samples)) for user in users]:
        wait(2 * PATIENCE,
             lambda u=user, c=count: len(u.samples) > c + 1 and u.samples[-1].outcome == "ok",
             f"{why}: {user.kind} gets no good answer")


def inflict(fault, name, users, launcher):
    """Returns when the daemon's process is running again."""
    wait(PATIENCE, lambda: process(launcher, name), f"{name} does not run")
    pid = process(launcher, name)
    if fault == "stop":
        healthd = process(launcher, "healthd")
        os.kill(pid, signal.SIGSTOP)
        time.sleep(STOP_SECONDS)
        wait_for_answers([user for user in users if user.kind not in WAITS[name]],
                         f"while {name} is stopped")
        os.kill(pid, signal.SIGCONT)
        if process(launcher, "healthd") != healthd:
            fail(f"healthd died when {name} was stopped")
        return
    os.kill(pid, signal.SIGKILL if fault == "kill" else signal.SIGTERM)
    if name == "prober":
        return  # it is started when there is work for it
    wait(PATIENCE, lambda: process(launcher, name) not in (None, pid), f"{name} is not back")


class Seen:
    """The answers to one user, from a fault until it was over."""

    def __init__(self, user, begun, ended):
        samples = [s for s in list(user.samples)
                   if s.begun + s.seconds >= begun and s.begun <= ended]
        self.kind, self.count = user.kind, len(samples)
        self.slowest = max((s.seconds for s in samples), default=0)
        bad = [s for s in samples if s.outcome != "ok"]
        self.outcomes = collections.Counter(s.outcome for s in bad)
        self.until = max((s.begun + s.seconds - begun for s in bad), default=0)

    def text(self):
        return (f"   {self.kind:20} {self.count:4} answers, slowest {self.slowest:6.3f} s" +
                (f", failed until {self.until:.3f} s: {dict(self.outcomes)}"
                 if self.outcomes else ""))

    def wrong(self, fault, name):
        """How this differs from the tables, or None."""
        words = FAILS.get(name, {}).get(self.kind, set())
        if fault != "kill":
            if self.outcomes:
                return f"failed: {dict(self.outcomes)}"
        elif self.outcomes:
            if not set(self.outcomes) <= words:
                return f"failed: {dict(self.outcomes)}"
            if self.kind != "leader" and sum(self.outcomes.values()) > 1:
                return f"more than what was under way failed: {dict(self.outcomes)}"
        return None


def suffer(fault, name, users, launcher):
    """Make one fault and print what each user saw; returns whether it was as expected."""
    begun = time.monotonic()
    inflict(fault, name, users, launcher)
    back = time.monotonic()
    wait_for_answers(users, f"after {fault} {name}")
    time.sleep(CALM_SECONDS)
    ended = time.monotonic()
    seen = [Seen(user, begun, ended) for user in users]
    print(f"== {fault} {name}: back after {back - begun:.3f} s")
    for one in seen:
        if one.outcomes or one.slowest > 0.1 or "VERBOSE" in os.environ:
            print(one.text())
    bad = [(one, one.wrong(fault, name)) for one in seen]
    for one, why in bad:
        if why:
            print(f"   {one.kind}: {why}")
    return not any(why for _, why in bad)


def main():
    address, launcher = sys.argv[1], int(sys.argv[2])
    prepare(address)
    users = [kind(address, number) for number, kind in enumerate(USERS)]
    for user in users:
        user.start()
    wait_for_answers(users, "at the start")
    good = True
    for fault, name in map(str.split, sys.argv[3:]):
        good = suffer(fault, name, users, launcher) and good
    for user in users:
        user.going = False
    for user in users:
        user.join(60)
    for user in users:
        user.connection = None
        if hasattr(user, "check"):
            user.check()
    sys.stdout.flush()
    os._exit(0 if good else 1)


if __name__ == "__main__":
    main()
