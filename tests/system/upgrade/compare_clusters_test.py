#!/usr/bin/env python3
"""`proconsul compare`, with a secured server and another that has restored its snapshot."""

import http.server
import json
import threading

from harness.compared_clusters import (
    compare,
    copy,
    differences,
    fill,
    same,
    server_new,
    tokens,
    wait_ready,
)
from harness.http_handlers import QuietHandler
from harness.network import Loopback
from harness.tap import Tap


def strangers(first, other):
    lines, counts, _ = compare(first, other, status=1)
    assert counts["ca-root"] == (1, 1, 2), counts
    assert not [line for line in lines if line.startswith(("node s", "check s"))], lines


class Mock(QuietHandler):
    """An open cluster with nothing but a server, and the answers of `changed`."""

    def do_GET(self):
        path = self.path.removeprefix("/v1/").split("?")[0]
        status, body, *headers = self.server.changed.get(path) or {
            "acl/token/self": (401, "ACL support disabled"),
            "catalog/service/consul": (200, '[{"Node": "s"}]'),
        }.get(path, (200, "[]"))
        self.send_response(status)
        for name in headers:
            self.send_header(name, "true")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body.encode())


def api_entries(run):
    def answer(kind, **fields):
        return {"config/" + kind: (200, json.dumps([{"Kind": kind, "Name": "x", **fields}]))}

    for kind in ("api-gateway", "http-route", "tcp-route"):
        derived = answer(kind, Status={"Conditions": [{"Type": "Accepted"}]})
        run(0, derived, answer(kind))
        assert run(1, {}, derived)[0] == {f"entry {kind} x: only in the first"}
    for kind in ("inline-certificate", "file-system-certificate"):
        lines = run(1, answer(kind, PrivateKey="one"), answer(kind, PrivateKey="two"))[0]
        assert lines == {f"entry {kind} x: differs in PrivateKey"}, lines
    hidden = answer("inline-certificate", PrivateKey="<hidden>")
    assert "a private key is redacted" in run(2, hidden, hidden)[2]


def mocks():
    servers = [http.server.HTTPServer(("127.0.0.1", 0), Mock) for _ in range(2)]
    for server in servers:
        server.changed = {}
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
    addresses = [f"127.0.0.1:{server.server_port}" for server in servers]

    def run(status, other, first=None):
        servers[0].changed, servers[1].changed = first or {}, other
        return compare(*addresses, status=status)

    def check(**fields):
        return {"health/state/any": (200, json.dumps([{"Node": "s", "CheckID": "c", **fields}]))}

    run(0, {"config/mesh": (500, "invalid config entry kind: mesh"), "peerings": (404, "")})
    run(0, check(A="", B=None, C=0, D=False, E={"F": [], "G": {}}, Meta={}), check())
    run(0, check(A={"B": 1, "C": 2}), check(A={"C": 2, "B": 1}))
    for value in ([""], [0], True, 1, "0", {"B": {"C": 1}}):
        assert run(1, check(A=value), check())[0] == {"check s c: differs in A"}, value
    run(1, check(A={"B": 1, "C": 2}), check(A={"B": 2, "C": 1}))
    assert run(1, {"kv/": (200, '[{"Key": "a\\u001b"}]')})[0] == {"key a?: only in the other"}
    lacked = {"config/exported-services": (200, '[{"Kind": "exported-services", "Name": "x"}]')}
    assert run(1, {}, lacked)[0] == {"entry exported-services x: only in the first"}
    api_entries(run)
    for path, answer, text in (
        ("kv/", (404, ""), "kind key: Unexpected response code: 404"),
        ("kv/", (200, "[]", "X-Consul-Results-Filtered-By-ACLs"), "filtered by ACLs"),
        ("query", (200, "[{"), "kind query: unexpected end"),
        ("config/mesh", (500, "No cluster leader"), "No cluster leader"),
        ("catalog/service/consul", (200, "[]"), "no servers"),
        ("agent/members", (200, '[{"Status": 1, "Tags": {"acls": "1"}}]'), "ACLs are disabled"),
    ):
        error = run(2, {path: answer})[2]
        assert "other cluster" in error and text in error, error
    for server in servers:
        server.shutdown()
        server.server_close()
    assert "refused" in compare(*addresses, status=2)[2]
    compare(addresses[0], "", status=2)
    compare(*addresses, "-nonsense", status=2)


if __name__ == "__main__":
    with Tap() as TAP:
        NETWORK = Loopback()
        CLUSTERS = [server_new("ours", NETWORK, number) for number in (1, 2)]
        FIRST, OTHER = (cluster.servers[0] for cluster in CLUSTERS)
        try:
            TAP.test("empty fields are alike, and no failed read is an answer", mocks)
            wait_ready(FIRST)
            wait_ready(OTHER)
            IDS = fill(FIRST)
            TAP.test(
                "two clusters differ in their CA, not in their servers", strangers, FIRST, OTHER
            )
            copy(FIRST, OTHER)
            TAP.test("a restored snapshot is the same", same, FIRST, OTHER)
            TAP.test("each difference is named, without values", differences, FIRST, OTHER, IDS)
            TAP.test("a token that might hide something is refused", tokens, FIRST, OTHER)
        finally:
            for cluster in CLUSTERS:
                cluster.end()
