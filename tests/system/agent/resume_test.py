#!/usr/bin/env python3
"""Planned restarts of healthd and gossipd lose nothing. RESTARTS (6) is how many come in a row."""

import base64
import hashlib
import http.server
import json
import os
import re
import signal
import socket
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from harness.agents import Cluster
from harness.network import Loopback, family_of
from harness.processes import restart_daemon, stopped
from harness.tap import Tap
from harness.waits import soon, wait_for

RESTARTS = int(os.environ.get("RESTARTS", "6"))
EVENTS_KEPT = 256
KEYS = [base64.b64encode(bytes([n]) * 16).decode() for n in (1, 2)]
ASKED = {"healthd": "checks", "gossipd": "members", "catalogd": "members"}


def ask(agent, method, path, body=None):
    body = None if body is None else json.dumps(body)
    answer = agent.ask(method, "/v1/" + path, body, timeout=60)
    assert answer.status == 200, f"{method} {path}: {answer.status} {answer.body}"
    return answer.json() if answer.body else None


def restart(agent, daemon, how=signal.SIGTERM):
    restart_daemon(agent, daemon, how)
    ask(agent, "GET", "agent/" + ASKED[daemon])


def during_restarts(agent, daemon, step):
    """Call step() again and again, while the daemon is restarted."""
    with ThreadPoolExecutor() as pool:
        restarts = pool.submit(lambda: [restart(agent, daemon) for _ in range(RESTARTS)])
        while not restarts.done():
            step()
            time.sleep(0.02)
        restarts.result()


def checks(agent):
    rows = ask(agent, "GET", "agent/checks")
    return {name: (row["Status"], row["Output"]) for name, row in rows.items()}


def new_session(agent, names):
    body = json.dumps({"Checks": names})
    wait_for("a session", lambda: agent.put("/v1/session/create", body))
    return ask(agent, "GET", "session/list")


def checks_go_on(server, client):
    at = client.address, 0
    with socket.create_server(at, family=family_of(client.address), backlog=1024) as service:
        port = service.getsockname()[1]
        for check in (
            {"Name": "tcp", "TCP": f"{client.host}:{port}", "Interval": "1s"},
            {"Name": "silent", "TTL": "1h", "Status": "passing"},
            {"Name": "expired", "TTL": "1ms", "Status": "passing"},
            {"Name": "alias", "AliasNode": server.name},
            {"Name": "beat", "TTL": "1h", "Status": "passing"},
        ):
            ask(client, "PUT", "agent/check/register", check)
        sessions = new_session(client, ["serfHealth", "tcp", "silent", "alias", "beat"])
        for name in "expired", "of-file":
            wait_for("the expiry", lambda name=name: checks(client)[name][0] == "critical")
        wanted = checks(client)

        def step():
            note = str(time.monotonic())
            ask(client, "PUT", "agent/check/pass/beat?note=" + note)
            ask(client, "PUT", "agent/service/register", {"Name": "web", "Tags": [note]})
            assert checks(client) == {**wanted, "beat": ("passing", note)}, checks(client)
            assert ask(client, "GET", "agent/service/web")["Tags"] == [note]

        during_restarts(client, "healthd", step)
        restart(client, "catalogd")
        restart(client, "healthd")
        step()
        assert ask(client, "GET", "session/list") == sessions
    # Later cases compare the list of sessions, so this one must not end during them.
    wait_for("the session's end", lambda: not ask(client, "GET", "session/list"))


def ttl_runs_out(_, client):
    ask(client, "PUT", "agent/check/register", {"Name": "ttl", "TTL": "2s"})
    ask(client, "PUT", "agent/check/pass/ttl?note=last")

    def has_expired():
        restart(client, "healthd")
        return checks(client)["ttl"] == (
            "critical",
            "TTL expired (last output before timeout follows): last",
        )

    wait_for("the end of the TTL", has_expired, every=0.2)


def ttl_survives_crashes(_, client):
    def expires(name):
        file = Path(client.data, "checks/state", hashlib.md5(name.encode()).hexdigest())
        return json.loads(file.read_text())["Expires"]

    def has_expired():
        restart(client, "healthd", signal.SIGKILL)
        now = checks(client)
        assert now["long"][0] == "passing", now
        return now["short"][0] == now["of-file"][0] == "critical"

    ask(client, "PUT", "agent/check/register", {"Name": "long", "TTL": "1h", "Status": "passing"})
    ask(client, "PUT", "agent/check/register", {"Name": "short", "TTL": "2s", "Status": "passing"})
    sessions = new_session(client, ["long"])
    wait_for("the end of the TTL", has_expired, every=0.2)
    end = expires("long")
    assert has_expired() and ask(client, "GET", "session/list") == sessions
    assert abs(expires("long") - end) <= 2


def ttl_of_saved_service_survives(_, client):
    """A file's check of a service of the API is loaded later than other checks."""
    ask(client, "PUT", "agent/service/register", {"Name": "saved"})
    check = {"name": "late", "service_id": "saved", "ttl": "1h"}
    settings = Path(client.data).with_name("late.json")
    settings.write_text(json.dumps({"check": check}))
    ask(client, "PUT", "agent/reload")
    ask(client, "PUT", "agent/check/warn/late?note=kept")
    restart(client, "healthd", signal.SIGKILL)
    assert checks(client)["late"] == ("warning", "kept"), checks(client)


def watches_go_on(server, client):
    def change_reaches(agent, value):
        ask(server, "PUT", "kv/up", value)
        seen = base64.b64encode(json.dumps(value).encode()).decode()
        wait_for("the handler", lambda: seen in Path(agent.log).read_text())

    for agent in server, client:
        change_reaches(agent, "before " + agent.name)
        restart(agent, "catalogd")
        change_reaches(agent, "after " + agent.name)
        assert not re.search("Watch errored.*has stopped", Path(agent.log).read_text())


def expect_listed(agent, name, fired):
    """Wait until the agent lists each fired event once. A failure counts events in firing order."""

    def faults():
        listed = [event["ID"] for event in ask(agent, "GET", "event/list?name=" + name)]
        return [
            f"{agent.name} lists event {n} of {len(fired)}, {event}, {listed.count(event)} times"
            for n, event in enumerate(fired, 1)
            if listed.count(event) != 1
        ] + [f"{agent.name} lists {event}, never fired" for event in listed if event not in fired]

    soon(faults, [])


def events_arrive(server, client, restarted):
    sessions = new_session(restarted, ["serfHealth"])
    name, fired = restarted.name, []

    def step():
        members = ask(restarted, "GET", "agent/members")
        assert [member["Status"] for member in members] == [1, 1], members
        if len(fired) < EVENTS_KEPT:
            fired.append(ask(server, "PUT", "event/fire/" + name)["ID"])

    during_restarts(restarted, "gossipd", step)
    for agent in server, client:
        expect_listed(agent, name, fired)
    failures = re.findall(".*marking health critical.*", Path(server.log).read_text())
    assert not failures, failures
    left = ask(server, "GET", "session/list")
    assert left == sessions, f"the sessions were {sessions}, and are {left}"


def overtaken_events_arrive(server, client):
    """A packet holds three of these events, and gossip sends the newest first."""
    fired = [ask(server, "PUT", "event/fire/burst", "x" * 300)["ID"] for _ in range(30)]
    wait_for("the last event", lambda: fired[-1] in str(ask(client, "GET", "event/list")))
    restart(client, "gossipd")
    expect_listed(client, "burst", fired)


class Handler(http.server.BaseHTTPRequestHandler):
    """The handler of an event watch. It answers only while `may_answer` is set."""

    def do_POST(self):
        events = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        self.server.runs.append([event["ID"] for event in events])
        self.server.may_answer.wait()
        self.send_response(204)
        self.end_headers()

    def log_message(self, *_):
        pass


class Deployments:
    """Fires events at the server, and compares them with what the client's handler gets."""

    def __init__(self, server, client):
        self.server, self.client, self.fired = server, client, []
        self.handler = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.handler.runs, self.handler.may_answer = [], threading.Event()
        self.handler.may_answer.set()
        threading.Thread(target=self.handler.serve_forever, daemon=True).start()
        target = {"path": f"http://127.0.0.1:{self.handler.server_port}/", "timeout": "60s"}
        watch = {"type": "event", "name": "deploy", "handler_type": "http"}
        self.settings = {"watches": [watch | {"http_handler_config": target}]}

    def got(self):
        return [event for run in self.handler.runs for event in run]

    def fire(self):
        self.fired.append(ask(self.server, "PUT", "event/fire/deploy")["ID"])

    def fire_and_await_list(self):
        self.fire()
        wait_for("the list", lambda: self.fired[-1] in str(ask(self.client, "GET", "event/list")))

    def expect_each_once(self):
        """A further event shows that the watch has dealt with all earlier ones."""
        self.fire()
        soon(lambda: [event for event in self.fired if event not in self.got()], [])
        assert sorted(self.got()) == sorted(self.fired), (self.handler.runs, self.fired)


def daemons_repeat_no_event(deployments):
    def count_joins():
        return deployments.client.logged().count("Join cluster completed")

    deployments.expect_each_once()
    for how in signal.SIGTERM, signal.SIGKILL:
        for daemon in "healthd", "catalogd", "gossipd":
            joins = count_joins()
            restart(deployments.client, daemon, how)
            # After a crash, retry_join treats the events that are under way as old, as in Consul.
            if (daemon, how) == ("gossipd", signal.SIGKILL):
                wait_for("the end of retry_join", lambda joins=joins: count_joins() > joins)
            deployments.expect_each_once()


def waiting_events_are_handled(deployments):
    client, handler = deployments.client, deployments.handler
    handler.may_answer.clear()
    deployments.expect_each_once()
    deployments.fire_and_await_list()  # the handler is still busy
    restart(client, "gossipd")
    restart(client, "healthd")
    handler.may_answer.set()
    deployments.expect_each_once()

    # A healthd that is killed before it hears of an event leaves that to the next.
    pid = client.daemon("healthd")
    with stopped(pid):
        deployments.fire_and_await_list()
        restart(client, "healthd", signal.SIGKILL)
    deployments.expect_each_once()

    def step():
        if len(deployments.fired) < EVENTS_KEPT // 2:
            deployments.fire()
            time.sleep(0.05)

    for daemon in "healthd", "gossipd":
        during_restarts(client, daemon, step)
        deployments.expect_each_once()


def agent_repeats_no_event(deployments):
    client, runs = deployments.client, deployments.handler.runs
    count = len(runs)
    assert client.stop(signal.SIGUSR2, 60)
    client.start()
    wait_for("the run at the start", lambda: len(runs) > count)
    deployments.expect_each_once()
    listed = [event["ID"] for event in ask(client, "GET", "event/list?name=deploy")]
    ask(client, "PUT", "agent/reload")
    wait_for("a reload gives all events", lambda: runs[-1] == listed)


def ttl_begins_anew(_, client):
    file = Path(client.data, "checks/state", hashlib.md5(b"anew").hexdigest())

    def start_with(**times):
        client.kill()
        file.write_text(json.dumps(json.loads(file.read_text()) | times))
        client.start()
        wait_for("the agent", lambda: client.get("/v1/agent/checks"))

    ask(client, "PUT", "agent/check/register", {"Name": "anew", "TTL": "1h"})
    ask(client, "PUT", "agent/check/pass/anew?note=last")
    now = int(time.time())
    start_with(Expires=now + 600)
    wait_for("the full time", lambda: json.loads(file.read_text()).get("Prolonged", 0) > now + 3500)
    assert checks(client)["anew"] == ("passing", "last")
    start_with(Expires=now - 10)
    assert checks(client)["anew"][0] == "critical"


def keys_reach_all(server, _):
    ask(server, "POST", "operator/keyring", {"Key": KEYS[1]})

    def step():
        (lan,) = (ring for ring in ask(server, "GET", "operator/keyring") if not ring["WAN"])
        assert lan["Keys"] == dict.fromkeys(KEYS, 2), lan
        time.sleep(0.15)  # at most 32 queries are open, each for 3.2 s

    during_restarts(server, "gossipd", step)


if __name__ == "__main__":
    settings = {
        "encrypt": KEYS[0],
        "log_level": "debug",  # shows the output of handlers
        "watches": [{"type": "key", "key": "up", "args": ["cat"]}],
    }
    cluster = Cluster("ours", Loopback(), 1, 1, settings=settings)
    pair = cluster.agents
    pair[1].flags.append('-hcl=check { name = "of-file", ttl = "2s", status = "passing" }')
    Path(cluster.folder, "late.json").write_text("{}")
    pair[1].flags.append(f"-config-file={cluster.folder}/late.json")
    deployed = Deployments(*pair)
    Path(cluster.folder, "events.json").write_text(json.dumps(deployed.settings))
    pair[1].flags.append(f"-config-file={cluster.folder}/events.json")
    with Tap() as tap:

        def test(name, run, *arguments):
            """Show the logs right after a failure, because later cases bury its lines."""
            if not tap.test(name, run, *arguments):
                for agent in pair:
                    lines = [line for line in agent.logged().splitlines() if "[DEBUG]" not in line]
                    tap.note("\n".join(f"{agent.name}: {line}" for line in lines[-60:]))

        try:
            cluster.start()
            cluster.settle()
            test("healthd: checks keep status and output", checks_go_on, *pair)
            test("healthd: a TTL runs out across restarts", ttl_runs_out, *pair)
            test("healthd: a TTL of a registration survives kill -9", ttl_survives_crashes, *pair)
            test("healthd: so does a heartbeat", ttl_of_saved_service_survives, *pair)
            test("catalogd: watches go on", watches_go_on, *pair)
            test("gossipd of the leader: no event is lost", events_arrive, *pair, pair[0])
            test("gossipd of a client: no event is lost", events_arrive, *pair, pair[1])
            test("gossipd: nor is one that another overtook", overtaken_events_arrive, *pair)
            test("gossipd: keyring operations reach all members", keys_reach_all, *pair)
            test("watches: no daemon's restart repeats an event", daemons_repeat_no_event, deployed)
            test("watches: nor does it lose one", waiting_events_are_handled, deployed)
            test("watches: only a reload repeats events", agent_repeats_no_event, deployed)
            test("agent: a TTL that has not expired begins anew", ttl_begins_anew, *pair)
        finally:
            cluster.end()
