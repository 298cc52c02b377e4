"""Compares what consul_version = "1.22" changes in HTTP, on a server whose ACLs deny.

Refusals, routes that 1.8.7 lacks, and blocking reads whose subject is deleted. newer.py runs it.
"""

import http.client
import json
import sys
from concurrent.futures import ThreadPoolExecutor

from alike import PATIENCE, Alike
from pair import PORT, Agent, Pair, plain, until

ROOT = "root"
WEAK = "11111111-2222-3333-4444-555555555555"  # may read everything but keys and the keyring
KEY = "pUqJrVyVRj5jsiYEkM/tFQYfWyJIv4s3XkvDwy7Cu5s="
RULES = "".join(
    f'{kind}_prefix "" {{ policy = "read" }}\n' for kind in ("service", "node", "agent")
)
HEADERS = ("Content-Type", "X-Consul-Reason", "X-Consul-Results-Filtered-By-ACLs")
NODE = {"Node": "far", "Address": "192.0.2.1"}
SERVICE = {**NODE, "Service": {"Service": "db", "Port": 1}}
PROXY = {
    "Kind": "connect-proxy",
    "Service": "db-proxy",
    "Port": 2,
    "Proxy": {"DestinationServiceName": "db"},
}
GATEWAY = {"Kind": "terminating-gateway", "Name": "out", "Services": [{"Name": "db"}]}


class Server(Agent):
    def config(self):
        rights = {"enabled": True, "default_policy": "deny"}
        return {
            "encrypt": KEY,
            "performance": {"raft_multiplier": 1},
            "acl": {**rights, "tokens": {"initial_management": ROOT, "agent": ROOT}},
        }

    def send(self, method, path, body=None, token=ROOT):
        """Returns the answer and its body, which is decoded if it is JSON."""
        link = http.client.HTTPConnection(self.address, PORT, timeout=2 * PATIENCE)
        text = None if body is None else json.dumps(body)
        link.request(method, "/v1/" + path, text, {"X-Consul-Token": token})
        answer = link.getresponse()
        text = answer.read().decode()
        link.close()
        is_json = answer.headers["Content-Type"] == "application/json"
        return answer, json.loads(text) if is_json else text

    def do(self, *request):
        answer, body = self.send(*request)
        assert answer.status == 200, (self.name, request, body)
        return body

    def seen(self, *request):
        answer, body = self.send(*request)
        return answer.status, [answer.headers[name] for name in HEADERS], plain(body, self)

    def is_ready(self):
        return "lan_ipv4" in str(self.send("GET", "health/service/consul")[1])


def fill(server):
    server.do("PUT", "acl/policy", {"Name": "reader", "Rules": RULES})
    server.do("PUT", "acl/token", {"SecretID": WEAK, "Policies": [{"Name": "reader"}]})
    server.do("PUT", "agent/service/register", {"Name": "web", "Port": 1, "Check": {"TTL": "1h"}})
    server.do("PUT", "kv/a", 1)
    until("a root", lambda: server.do("GET", "connect/ca/roots")["Roots"])


def refusals():
    yield from (("GET", path) for path in ("operator/keyring", "kv/a", "kv/?keys", "acl/tokens"))
    for method in ("POST", "PUT", "DELETE"):
        yield method, "operator/keyring", {"Key": KEY}
    yield "PUT", "kv/a", 1
    yield "PUT", "agent/service/register", {"Name": "web"}
    yield "PUT", "agent/check/register", {"Name": "c", "TTL": "1h"}
    yield "PUT", "agent/check/register", {"Name": "c", "TTL": "1h", "ServiceID": "web"}
    for path in ("service/deregister/", "check/pass/service:", "check/deregister/service:"):
        yield "PUT", f"agent/{path}web"
        yield "PUT", f"agent/{path}none"
    for path in ("maintenance", "service/maintenance/web", "service/maintenance/none"):
        yield "PUT", f"agent/{path}?enable=true"
    yield from (("PUT", "agent/" + path) for path in ("reload", "force-leave/far"))
    yield "PUT", "catalog/register", SERVICE
    yield "PUT", "session/create"
    yield "PUT", "event/fire/deploy"
    yield "PUT", "config", {"Kind": "service-defaults", "Name": "web"}
    yield "POST", "query", {"Name": "q", "Service": {"Service": "web"}}
    yield from (("GET", path) for path in ("snapshot", "agent/connect/ca/leaf/web"))
    yield "GET", "operator/raft/configuration"
    yield "PUT", "txn", [{"KV": {"Verb": "set", "Key": key}} for key in "ab"]
    yield "PUT", "txn", [{"Node": {"Verb": "set", "Node": NODE}}]
    yield "PUT", "txn", [{"Service": {"Verb": "set", "Node": "n1", "Service": SERVICE["Service"]}}]


def others():
    yield "GET", "agent/metrics?format=prometheus"
    yield "GET", "agent/health/service/id/web"
    yield "PUT", "agent/service/maintenance/web?enable=true"
    yield "PUT", "agent/check/register", {"Name": "alone", "TTL": "1h"}
    yield "GET", "agent/checks"
    yield "GET", "catalog/gateway-services/none"
    yield "GET", "discovery-chain/web"
    yield from (("PUT", f"session/{verb}/x") for verb in ("destroy", "renew"))
    yield from (("GET", path) for path in ("session/info/x", "nothing", "partitions"))
    yield "PUT", "partition", {}
    exact = "connect/intentions/exact?source=web&destination=db"
    yield "PUT", exact, {"Action": "deny"}
    yield "GET", "connect/intentions/check?source=web&destination=db"
    yield from (("DELETE", exact), ("GET", exact))
    yield "PUT", "config", {"Kind": "service-intentions", "Name": "db", "Sources": []}
    yield "PUT", "config", {"Kind": "mesh", "TransparentProxy": {"MeshDestinationsOnly": True}}
    yield from (("GET", "config/mesh/mesh"), ("DELETE", "config/mesh/mesh?cas=1"))
    yield "PUT", "config", {"Kind": "service-defaults", "Name": "split", "Protocol": "http"}
    yield (
        "PUT",
        "config",
        {"Kind": "service-splitter", "Name": "split", "Splits": [{"Weight": 100}]},
    )
    yield "GET", "discovery-chain/split"
    yield "GET", "catalog/services?filter=ServiceName==consul"


def single_values(server):
    yield "the first token", server.do("GET", "acl/token/self")["Description"]
    yield "a server's version", server.do("GET", "catalog/service/consul")[0]["ServiceMeta"]
    entry = {"Kind": "service-intentions", "Name": "db", "Meta": {"a": "b"}}
    server.do("PUT", "config", {**entry, "Sources": [{"Name": "web", "Action": "deny"}]})
    yield "an intention of an entry", plain(server.do("GET", "connect/intentions"), server)
    answer, text = server.send("GET", "kv/a?partition=x")
    yield "a partition", (answer.status, "Consul Enterprise feature" in text)


def written_back(server):
    """Returns what is read, and the statuses of writing it back."""
    server.do("PUT", "catalog/register", {**NODE, "Service": PROXY})
    service = server.do("GET", "catalog/node-services/far")["Services"][0]
    path = "query/" + server.do("POST", "query", {"Name": "q", "Service": {"Service": "x"}})["ID"]
    (query,) = server.do("GET", path)
    return (
        plain([service, query, server.do("GET", path + "/execute")], server),
        server.send("PUT", "catalog/register", {**NODE, "Service": service})[0].status,
        server.send("PUT", path, query)[0].status,
    )


def deletions():
    """Yields the path of a read, the requests that make its subject, and one that deletes it."""
    node, gone = ("PUT", "catalog/register"), ("PUT", "catalog/deregister", {"Node": "far"})
    checked = {**SERVICE, "Check": {"Name": "c", "ServiceID": "db"}}
    for path in ("catalog/node/", "catalog/node-services/", "health/node/"):
        yield path + "far", [(*node, checked)], gone
    for path in ("catalog/service/", "health/service/", "health/checks/"):
        yield path + "db", [(*node, checked)], gone
    yield "catalog/connect/db", [(*node, {**NODE, "Service": PROXY})], gone
    for path in ("catalog/gateway-services/out", "config/terminating-gateway/out"):
        yield path, [("PUT", "config", GATEWAY)], ("DELETE", "config/terminating-gateway/out")
    yield "kv/t/a/1", [("PUT", "kv/t/a/1", 1)], ("DELETE", "kv/t/?recurse")
    older = [("PUT", "kv/t/a/2", 1), ("DELETE", "kv/t/a/2"), ("PUT", "kv/t/a/1", 1)]
    for path in ("kv/t/a/?recurse", "kv/t/a/?keys"):
        yield path, older, ("DELETE", "kv/t/?recurse")


def index_of(server, path):
    return int(server.send("GET", path)[0].headers["X-Consul-Index"])


def rises(server, path, making, deleting):
    for request in making:
        server.do(*request)
    before = index_of(server, path)
    server.do(*deleting)
    return index_of(server, path) > before


def wakes(server):
    """Returns whether a read that waits for a node ends with its removal."""
    server.do("PUT", "catalog/register", NODE)
    before = index_of(server, "catalog/node/far")
    path = f"catalog/node/far?index={before}&wait={PATIENCE}s"
    with ThreadPoolExecutor() as pool:
        waiting = pool.submit(server.send, "GET", path)
        server.do("PUT", "catalog/deregister", {"Node": "far"})
        answer, body = waiting.result()
    return int(answer.headers["X-Consul-Index"]) > before, body


def main():
    alike = Alike("http")
    with Pair("today", agent=Server) as pair:

        def same(name, ask, *arguments):
            alike.same("today: " + name, [ask(one, *arguments) for one in pair])

        for server in pair:
            fill(server)
        for method, path, *body in refusals():
            same(
                f"refused {method} {path} {body}",
                Server.seen,
                method,
                path,
                *(body or [None]),
                WEAK,
            )
        for request in others():
            same(" ".join(map(str, request)), Server.seen, *request)
        for sides in zip(*map(single_values, pair), strict=True):
            alike.same("today: " + sides[0][0], [value for _, value in sides])
        same("what is read can be written back", written_back)
        for row in deletions():
            answers = [rises(server, *row) for server in pair]
            alike.same(f"today: the index of {row[0]} rises", answers)
            alike.holds(f"ours does for {row[0]}", answers[-1])
        same("a waiting read sees its node go", wakes)
        own = pair.ours.do("GET", "agent/self")["Config"]["NodeID"]
        answer, text = pair.ours.send("POST", "operator/raft/transfer-leader?id=" + own)
        is_refused = answer.status == 500 and "cannot transfer leadership to itself" in text
        alike.holds("the leader does not hand over to itself", is_refused, text)
    return alike.done()


if __name__ == "__main__":
    sys.exit(main())
