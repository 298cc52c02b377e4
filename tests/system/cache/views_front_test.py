#!/usr/bin/env python3
"""?cached and DNS at client agents with views, with their server and without it."""

import contextlib
import json
import os
import re
import subprocess

from harness.agents import Cluster
from harness.network import Loopback, host, udp_socket
from harness.processes import stopped
from harness.tap import Tap
from harness.waits import wait_for

NETWORK = Loopback()
RECURSOR = (NETWORK.address(9), 5353)
AGEING = {"use_cache": True, "cache_max_age": "1h"}
SETTINGS = (
    {
        "recursors": [f"{host(RECURSOR[0])}:{RECURSOR[1]}"],
        "dns_config": {**AGEING, "recursor_timeout": "60s"},
    },
    {"views": {"enabled": False}, "dns_config": AGEING},
    {"views": {"idle_time": "1s"}, "dns_config": {"allow_stale": False}},
    {"dns_config": {"max_stale": "6s"}},
)
CLUSTER = Cluster("ours", NETWORK, servers=1, clients=len(SETTINGS))
SERVER, CLIENT, VIEWLESS, STRICT, IMPATIENT = CLUSTER.agents
WEB = "/v1/health/service/web"
PATHS = (WEB, "/v1/catalog/service/web", "/v1/catalog/services")
STALE = r"EDE: 3 .*\((\d+) s old\)"


def register(agent, name, address, port=80):
    service = {"Service": name, "Address": address, "Port": port}
    body = {"Node": name + "-node", "Address": "10.0.0.1", "Service": service}
    assert agent.put("/v1/catalog/register", json.dumps(body))


def dig_begin(agent, *words):
    command = ["dig", "@" + agent.address, "-p8600", "+tries=1", "+time=30", *words]
    return subprocess.Popen(command, stdout=subprocess.PIPE, text=True)


def dig(agent, *words):
    return dig_begin(agent, *words).communicate()[0]


def shows(text, *patterns):
    for pattern in patterns:
        assert re.search(pattern, text), f"no {pattern} in:\n{text}"


def metric(agent, name):
    text = agent.ask("GET", "/v1/agent/metrics?format=prometheus").body.decode()
    found = re.search(rf"^\w*{name} (\S+)", text, re.MULTILINE)
    return float(found[1]) if found else 0


def head(answer):
    return [item for item in answer.headers.items() if item[0] != "Date"]


@contextlib.contextmanager
def recursor():
    with udp_socket(RECURSOR[0]) as listener:
        listener.bind(RECURSOR)
        listener.settimeout(30)
        yield listener


def deny(listener, question, peer):
    listener.sendto(question[:2] + b"\x81\x83" + question[4:], peer)


def cached_looks_the_same():
    for path in PATHS:
        for more, state in (("", "MISS"), ("", "HIT"), ("", "HIT"), ("&stale", "HIT")):
            wanted = VIEWLESS.ask("GET", f"{path}?cached{more}")
            assert wanted.headers["X-Cache"] == state
            for agent in (CLIENT, SERVER):
                got = agent.ask("GET", f"{path}?cached{more}")
                assert (head(got), got.body) == (head(wanted), wanted.body), head(got)
        assert "X-Cache" not in CLIENT.ask("GET", path + "?stale").headers


def cached_blocks():
    for agent in (CLIENT, SERVER, VIEWLESS):
        index = agent.ask("GET", WEB + "?cached").headers["X-Consul-Index"]
        for more, state in (
            ("index=1", "HIT"),
            (f"index={index}&wait=50ms", "MISS"),
            (f"index={index}&wait=50ms&tag=new", "MISS"),
            ("tag=new", "HIT"),
        ):
            got = agent.ask("GET", f"{WEB}?cached&{more}").headers
            assert (got["X-Cache"], got["X-Consul-Index"]) == (state, index), more


def cached_shows_writes():
    for agent in (CLIENT, SERVER):
        for port in range(1, 30):
            register(agent, "moving", "10.1.0.2", port)
            rows = agent.get("/v1/catalog/service/moving?cached")
            assert rows[0]["ServicePort"] == port


def cached_lets_views_end():
    assert STRICT.get(WEB + "?cached")
    assert STRICT.get("/v1/catalog/services?cached&index=999999&wait=50ms")
    wait_for("the end of views", lambda: metric(STRICT, "views_kept") == 0)
    wait_for(
        "a new view",
        lambda: STRICT.get(WEB + "?cached") and metric(STRICT, "views_kept") == 1,
    )


def only_answers_without_stamps_age():
    register(SERVER, "aged", "10.2.0.1")
    for agent in (CLIENT, VIEWLESS):
        shows(dig(agent, "aged.service.consul"), "10.2.0.1")
    register(SERVER, "aged", "10.2.0.2")
    wait_for("the change", lambda: "10.2.0.2" in dig(CLIENT, "aged.service.consul"))
    shows(dig(VIEWLESS, "aged.service.consul"), "10.2.0.1")


def questions_do_not_join_across_writes():
    register(CLIENT, "outside", "host.example.com")
    with recursor() as listener:
        early = dig_begin(CLIENT, "outside.service.consul")
        held = listener.recvfrom(512)
        register(CLIENT, "outside", "10.3.0.1")
        late = dig(CLIENT, "outside.service.consul", "+time=10")
        deny(listener, *held)
        shows(early.communicate()[0], "host.example.com")
    shows(late, "10.3.0.1")


def lookups_do_not_join_across_writes():
    """dnsd finds an old reply and a new question at once, in either order."""
    with udp_socket(CLIENT.address) as asker:
        asker.connect((CLIENT.address, 8600))
        asker.settimeout(30)
        front = b"\0\0\0\0\0\1\0\0\0\0\0\0\4race\7service\6consul\0"
        dnsd, catalogd = CLIENT.daemon("dnsd"), CLIENT.daemon("catalogd")
        for n in range(2, 7):
            register(CLIENT, "race", "10.4.0.1")
            with contextlib.ExitStack() as stack:
                with stopped(catalogd):
                    asker.send(front + b"\0\xff\0\1")
                    shows(dig(CLIENT, "0a000001.addr.consul"), "10.0.0.1")
                    stack.enter_context(stopped(dnsd))
                assert CLIENT.get("/v1/health/service/race?stale")
                register(CLIENT, "race", f"10.4.0.{n}")
                asker.send(front + b"\0\1\0\1")
            replies = [asker.recv(512), asker.recv(512)]
            late = next(r for r in replies if r[len(front) + 1] == 1)
            assert late.endswith(bytes((10, 4, 0, n))), late


def names_are_learnt():
    register(SERVER, "alias", "unseen.node.consul")
    register(SERVER, "known", "web-node.node.consul")
    query = {"Name": "find", "Service": {"Service": "web"}}
    assert SERVER.ask("POST", "/v1/query", json.dumps(query)).status == 200
    assert CLIENT.get("/v1/health/service/alias?stale")
    for agent, words, pattern in (
        (CLIENT, ["web.service.consul"], "10.1.0.1"),
        (CLIENT, ["known.service.consul"], "10.0.0.1"),
        (CLIENT, ["find.query.consul"], "10.1.0.1"),
        (CLIENT, ["none.query.consul"], "NXDOMAIN"),
        (CLIENT, ["gone.service.consul"], "NXDOMAIN"),
        (CLIENT, ["-x", "10.0.0.1"], "-node.node"),
        (SERVER, ["web.service.consul"], "10.1.0.1"),
        (STRICT, ["web.service.consul"], "10.1.0.1"),
        (IMPATIENT, ["web.service.consul"], "10.1.0.1"),
        (IMPATIENT, ["consul", "NS"], "s1.node"),
    ):
        for _ in range(2):
            text = dig(agent, *words)
            shows(text, pattern)
            assert "EDE" not in text, text
    assert metric(CLIENT, "dns_stale_queries") == 0


def known_names_outlive_the_server():
    SERVER.kill()
    wait_for("a mark", lambda: re.search(STALE, dig(CLIENT, "web.service.consul")))
    for words, pattern in (
        (["web.service.consul", "+tcp", "+subnet=10.9.0.0/16"], "SUBNET: 10.9.0.0/16"),
        (["web.service.consul", "SRV"], r"addr\.dc1\.consul.*\sA\s+10.1.0.1"),
        (["known.service.consul"], r"\sA\s+10.0.0.1"),
        (["web-node.node.consul"], r"\sA\s+10.0.0.1"),
        (["-x", "10.0.0.1"], "-node.node"),
        (["find.query.consul"], r"\sA\s+10.1.0.1"),
    ):
        shows(dig(CLIENT, *words), "NOERROR", pattern, STALE)
    shows(dig(CLIENT, "gone.service.consul"), "NXDOMAIN", r"EDE: 19\b")
    shows(dig(CLIENT, "web.service.consul", "+noedns"), "ANSWER: 1, .* ADDITIONAL: 0")
    shows(dig(CLIENT, "consul", "SOA"), "NOERROR", "ANSWER: 1,")


def fails(text):
    shows(text, "SERVFAIL", "ANSWER: 0, AUTHORITY: 0", r"EDE: 22 .*no Consul server can")


def unknown_names_fail():
    for words in (
        ["new.service.consul"],
        ["new.service.consul", "SRV", "+tcp"],
        ["v1.web.service.consul"],
        ["new.node.consul"],
        ["alias.service.consul"],
        ["new.query.consul"],
        ["web.service.dc2.consul"],
        ["service.dc2.consul"],
        ["consul", "NS"],
    ):
        fails(dig(CLIENT, *words))
    fails(dig(IMPATIENT, "-x", "10.7.0.1"))
    with recursor() as listener:
        asking = dig_begin(CLIENT, "-x", "10.7.0.1")
        deny(listener, *listener.recvfrom(512))
        shows(asking.communicate()[0], "SERVFAIL")
    with open(CLIENT.log) as log:
        assert log.read().count("agent.dns: rpc error") <= 2


def answers_say_their_age():
    def age():
        return int(re.search(STALE, dig(CLIENT, "web.service.consul"))[1])

    wait_for("an age", lambda: age() > 6, every=0.5)
    before = metric(CLIENT, "dns_stale_queries")
    for _ in range(3):
        dig(CLIENT, "web.service.consul", "+noedns")
    assert metric(CLIENT, "dns_stale_queries") == before + 3
    for path in PATHS * 2:
        got = CLIENT.ask("GET", path + "?cached&max_stale=1s").headers
        assert got["X-Cache"] == "HIT" and int(got["Age"]) > 6, got
        assert int(got["Age"]) == int(got["X-Consul-Lastcontact"]) // 1000, got
    assert VIEWLESS.ask("GET", WEB + "?cached").headers["X-Cache"] == "HIT"


def limits_hold():
    wait_for("max_stale", lambda: "SERVFAIL" in dig(IMPATIENT, "web.service.consul"))
    fails(dig(IMPATIENT, "consul", "NS"))
    fails(dig(STRICT, "web.service.consul"))


def marks_end_with_the_outage():
    def is_plain():
        text = dig(CLIENT, "web.service.consul")
        return "10.1.0.1" in text and "EDE" not in text

    SERVER.start()
    wait_for("a plain answer", is_plain, every=0.2)
    wait_for("no age", lambda: CLIENT.ask("GET", WEB + "?cached").headers["Age"] == "0")


def start():
    for agent, settings in zip(CLUSTER.clients, SETTINGS, strict=True):
        path = os.path.join(CLUSTER.folder, agent.name + ".json")
        with open(path, "w") as file:
            telemetry = {"prometheus_retention_time": "1h", "disable_hostname": True}
            json.dump({**settings, "telemetry": telemetry}, file)
        agent.flags.append("-config-file=" + path)
    CLUSTER.start()
    CLUSTER.settle()
    wait_for(
        "all nodes",
        lambda: (
            len(SERVER.get("/v1/health/state/passing") or ()) == len(CLUSTER.agents)
            and all(node["TaggedAddresses"] for node in SERVER.get("/v1/catalog/nodes"))
        ),
    )
    register(SERVER, "web", "10.1.0.1")


CASES = {
    "?cached has the same bytes with views as without": cached_looks_the_same,
    "?cached is a MISS if it has blocked": cached_blocks,
    "?cached shows a write through its agent": cached_shows_writes,
    "?cached keeps no view alive": cached_lets_views_end,
    "use_cache keeps only answers without stamps": only_answers_without_stamps_age,
    "a question joins none from before a write": questions_do_not_join_across_writes,
    "nor such a lookup": lookups_do_not_join_across_writes,
    "with a server, no answer is marked": names_are_learnt,
    "without, known names are answered and marked": known_names_outlive_the_server,
    "unknown names get SERVFAIL, and fill no log": unknown_names_fail,
    "DNS and ?cached say their age": answers_say_their_age,
    "max_stale and allow_stale hold": limits_hold,
    "the marks end when the server is back": marks_end_with_the_outage,
}

with Tap() as tap:
    try:
        start()
        for title, case in CASES.items():
            tap.test(title, case)
        if tap.bad:
            tap.note("\n".join(CLUSTER.tails()))
    finally:
        CLUSTER.end()
