#!/usr/bin/env python3
"""Compares intentions and agent/connect/authorize with the real Consul. Prints TAP.

Both get the same requests. At the end each restores the other's snapshot, which gives them
the same ids, so that their hashes can be compared too.
"""

import http.client
import itertools
import json
import os
import re
import sys
import urllib.parse
from concurrent.futures import ThreadPoolExecutor

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "lib"))
from alike import Alike                   # noqa: E402
from pair import PORT, UUID, Agent, Pair  # noqa: E402
from record import IS_NEWER               # noqa: E402

ALL = "connect/intentions"
NOBODY = "11111111-2222-3333-4444-555555555555"
OWN = re.compile(r'"(\w+Index|\w+edAt|Hash)":[^,}]*')
URI = "spiffe://x.consul/ns/%s/dc/dc9/svc/%s"
ENDS = ["web", "db", "Web", "DB", "*", "other", "blue/web", "*/*", "*/web", ""]


def intention(source="a", destination="b", action="allow", **fields):
    body = {"Action": action}
    for side, end in (("Source", source), ("Destination", destination)):
        body[side + "NS"], _, body[side + "Name"] = end.rpartition("/")
    return {**body, **fields}


FULL = intention("web", "db", Description="<é>", DefaultAddr="h", DefaultPort=5, Precedence=1,
                 Meta={"z": "1", "a": "2"}, CreatedAt="then", updatedat="", Hash="?", CreateIndex=3)
GOOD = [FULL, intention("*", "db", "deny"), intention("Web", "*", "deny"), intention("*", "*"),
        intention("*/*", "*/*", "deny")]
IDLE = [intention("blue/*", "db"), intention("db", "blue/web"), intention(SourceName="blue/a")]
BAD = [b"", b"null", b"{}", b"{", intention(action=1), intention(SourceType=1),
       intention(Foo=1), intention(ID=NOBODY), intention("WEB", "db"),
       intention(action="ALLOW"), intention(SourceType="x"), intention("a*/*b", "**/c*"),
       intention("*/a", "*/"), intention(Description="x" * 513), intention(DefaultPort="1"),
       intention(Meta={'"' * 129: "v" * 513}), intention(Meta={str(n): "" for n in range(65)})]
if IS_NEWER:  # Consul 1.14.3 has no namespaces, crashes on null, and takes WEB beside web
    BAD.remove(b"null")
    BAD.remove(intention("WEB", "db"))
    IDLE.append(GOOD.pop())
    ENDS = [end for end in ENDS if "/" not in end]
else:
    GOOD, IDLE = GOOD + IDLE, []


class Server(Agent):
    def config(self):
        return {"performance": {"raft_multiplier": 1}}

    def open(self, method, path, body=None):
        connection = http.client.HTTPConnection(self.address, PORT, timeout=30)
        connection.request(method, "/v1/" + path,
                           json.dumps(body) if isinstance(body, dict) else body)
        return connection.getresponse()

    def listed(self):
        return self.json("/v1/" + ALL)

    def answer(self, method, path, body):
        """FIRST in the path is the id of the intention with the highest precedence."""
        if "FIRST" in path:
            path = path.replace("FIRST", self.listed()[0]["ID"])
        got = self.open(method, path, body)
        return (got.status, got.headers["Content-Type"], got.headers["X-Cache"],
                sorted(name.lower() for name in got.headers if name.startswith(("X-", "Age"))),
                OWN.sub(r'"\1":0' if IS_NEWER else r"\1",
                        UUID.sub("U", got.read().decode())))


def writes():
    yield "GET", ALL, None
    for body in GOOD + BAD:
        yield "POST", ALL, body
    for name in ("FIRST", NOBODY, "x", "z" * 36, ""):
        yield "GET", f"{ALL}/{name}", None
        for body in (b"", {}, GOOD[1], intention("api", "db", ID=NOBODY)):
            yield "PUT", f"{ALL}/{name}", body
        yield "GET", f"{ALL}/{name}", None
        yield "DELETE", f"{ALL}/{name}", None


def reads():
    for text in ("", "Action == deny", "Meta.a == 2", "Precedence == 8", "DefaultPort == 5",
                 "Hash == x", "CreatedAt == x"):
        yield "GET", f"{ALL}?filter={urllib.parse.quote(text)}", None
    names = "".join("&name=" + end for end in ENDS + ENDS)
    for query in ("by=source" + names, "by=destination" + names, "", "by=x", "by=source",
                  "by=source&by=source&name=a", "by=source&name=a/b/c"):
        yield "GET", f"{ALL}/match?{query}", None
    for query in ("", "source=a", "source=a//&destination=b", "source=a&destination=//",
                  "source=a&destination=b&source-type=zz"):
        yield "GET", f"{ALL}/check?{query}", None
    for source, destination in itertools.product(ENDS, ENDS):
        yield "GET", f"{ALL}/check?source={source}&destination={destination}", None


def authorizations(targets):
    uris = [URI % end for end in itertools.product(("default", "blue"), ("web", "Web", "w%65b"))]
    uris += ["", "http://x", "spiffe://x.consul", "spiffe://x/agent/client/dc/a/id/b",
             URI % ("default", "%zz"), URI % ("default", "a/b")]
    for target, uri in itertools.product(targets, uris):
        yield "POST", "agent/connect/authorize", {"Target": target, "ClientCertURI": uri}


def blocking(server):
    """Returns the sources that a waiting match sees after a write."""
    index = server.open("GET", ALL).headers["X-Consul-Index"]
    with ThreadPoolExecutor() as pool:
        waiting = pool.submit(server.json, f"/v1/{ALL}/match?by=destination&name=Late&index={index}")
        server.call("POST", "/v1/" + ALL, intention("api", "LATE"))
        return [one["SourceName"] for one in waiting.result()["Late"]]


def snapshots(alike, real, ours):
    for giver, taker in ((real, ours), (ours, real)):
        giver.call("POST", "/v1/" + ALL, intention(giver.name, "*"))
        taker.open("PUT", "snapshot", giver.open("GET", "snapshot").read()).read()
        alike.same("intentions in a snapshot of " + giver.name, [real.listed(), ours.listed()])
    for server in (real, ours):
        server.answer("PUT", ALL + "/FIRST", {**FULL, "SourceName": "a"})
    for field in ("SourceName", "Hash", "CreatedAt", "CreateIndex"):
        alike.same(f"intentions: {field} after an update",
                   [real.listed()[0][field], ours.listed()[0][field]])


def main():
    alike = Alike("http")
    with Pair("intentions", agent=Server) as pair:
        for request in itertools.chain(authorizations(["early"]), reads(), writes(), reads(),
                                       authorizations(["db", "DB", "other", "*", ""])):
            alike.same("%s %s %.100s" % request, [server.answer(*request) for server in pair],
                       "%s %s" % (request[0], request[1].split("?")[0]))
        alike.same("a blocking match", map(blocking, pair))
        for body in IDLE:
            alike.same(f"an intention that governs nothing: {body}",
                       [server.answer("POST", ALL, body) for server in pair])
        if not IS_NEWER:
            alike.only_live("snapshots of each other", snapshots, alike, *pair)
    return alike.done()


if __name__ == "__main__":
    sys.exit(main())
