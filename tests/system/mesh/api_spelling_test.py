#!/usr/bin/env python3
"""Hostnames, paths and weights that do not route as intended get a warning with their spelling."""

import json
from pathlib import Path

from harness.cases import run_cases
from harness.comparisons import contains, same

ROUTE = {"Kind": "http-route", "Name": "r", "Parents": [{"Name": "edge"}]}
HOSTS = {
    "shop.test:8080": '"shop.test"',
    "https://shop.test/": '"shop.test"',
    "*.shop.test:80": '"*.shop.test"',
    " shop.test": '"shop.test"',
    "a.test, b.test": '"a.test" and "b.test" separately',
    "[::1]:80": '"[::1]"',
    "::1": '"[::1]"',
    "café.test": "the bare hostname in Punycode (xn--...)",
}
PATHS = {
    "/café": '"/caf%C3%A9"',
    "/my docs/a%20b": '"/my%20docs/a%20b"',
    "/x/*": 'the prefix "/x/"',
}
CANARY = """
kind = "http-route"
name = "r"
rules = [{ services = [{ name = "web", weight = 0.93 }, { name = "next", weight = 0.07 }] }]
"""


def start(f):
    server = f.server("ours", "s1", "dc1", connect={"enabled": True})
    server.settle()
    same(write(server, gateway("")), [])
    return server


def gateway(hostname):
    listener = {"Name": "http", "Port": 8080, "Protocol": "http", "Hostname": hostname}
    return {"Kind": "api-gateway", "Name": "edge", "Listeners": [listener]}


def destination(*addresses):
    place = {"Addresses": addresses, "Port": 443}
    return {"Kind": "service-defaults", "Name": "far", "Destination": place}


def rule(*paths, weight=1):
    matches = [{"Path": {"Match": how, "Value": value}} for how, value in paths]
    return {"Matches": matches, "Services": [{"Name": "web", "Weight": weight}]}


def write(server, entry):
    """Returns the warnings."""
    file = Path(server.file).with_name("entry")
    file.write_text(entry if isinstance(entry, str) else json.dumps(entry))
    done = server.cli("config", "write", str(file))
    same(done.returncode, 0)
    return done.stderr.splitlines()


def advice(texts):
    return [text.partition("; write ")[2] for text in texts if "; write " in text]


def why(server, name):
    report = json.loads(server.cli("why", "-format=json", name).stdout)
    return advice(one["Text"] for one in report["Findings"])


def misspelled(f):
    """the write, the log and why give the right spelling, and the entry stays as written"""
    server = start(f)
    rules = [rule(*(("prefix", path) for path in PATHS))]
    wanted = [*HOSTS.values(), *PATHS.values()]
    same(advice(write(server, {**ROUTE, "Hostnames": list(HOSTS), "Rules": rules})), wanted)
    same(why(server, "edge"), wanted)
    server.wait_for_log("/caf%C3%A9")
    same(server.call("GET", "config/http-route/r")["Hostnames"], list(HOSTS))

    same(advice(write(server, gateway("edge.test:8080"))), ['"edge.test"'])
    same(why(server, "edge")[0], '"edge.test"')
    wanted = ['"far.test"', '"::1"']
    same(advice(write(server, destination("https://far.test", "[::1]:443"))), wanted)
    same(why(server, "far"), wanted)


def weights(f):
    """a weight with a fraction gets a warning, with one factor for all"""
    server = start(f)
    first, second = write(server, CANARY)
    contains(first, "Weight 0.93 counts as 0, because weights are whole numbers; write 93,")
    contains(second, "write 7, and multiply the rule's other weights by 100 too")
    server.call("PUT", "config", {**ROUTE, "Rules": [rule(weight=2.5)]})
    server.wait_for_log("Rules[0].Services[0].Weight 2.5 counts as 2")
    same(server.call("GET", "config/http-route/r")["Rules"][0]["Services"][0]["Weight"], 2)


def harmless(f):
    """values that match get no warning"""
    server = start(f)
    hosts = ["Shop.test", "*.test", "a_b.test", "xn--caf-dma.test", "192.0.2.1", "[::1]"]
    paths = [("prefix", ""), ("exact", "/caf%C3%A9/a:b,c*"), ("regex", "/a b/*")]
    splits = [{"Weight": 99.5}, {"Weight": 0.5, "Service": "next"}]
    for entry in (
        {"Kind": "proxy-defaults", "Name": "global", "Config": {"protocol": "http"}},
        {"Kind": "service-splitter", "Name": "web", "Splits": splits},
        {**ROUTE, "Hostnames": hosts, "Rules": [rule(*paths, weight=2.0)]},
        gateway("*.test"),
        destination("far.test", "192.0.2.1", "2001:db8::1", "::ffff:192.0.2.2"),
    ):
        same(write(server, entry), [])
    same(why(server, "edge") + why(server, "far"), [])
    same("misspelled" in server.logged(), False)


run_cases(misspelled, weights, harmless)
