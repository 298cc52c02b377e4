"""Turns the requests that docs/consul/acl.md 5.1 names into real ones.

RECIPES has a function for each request that needs a body or an object to work on. It gets
a World, makes what it needs with the master token, and returns the value of ID or X in the
path, and the body.
"""

import itertools
import json
import re

MASTER = "5a1d0c1e-0000-4000-8000-00000000aaaa"
NOBODY = "adf4238a-882b-9ddc-4a9d-5b6758e4159e"
GOSSIP_KEY = "pUqJrVyVRj5jsiYEkM/tFQYfWyJIv4s3XkvDwy7Cu5s="
OTHER_KEY = "T9jncgl9mbLus+baTTa7q7nPSUrXwbDi2dhbtqir37s="
NODE = {"Node": "far", "Address": "127.9.9.9"}
SERVICE = {"ID": "web", "Service": "web", "Address": "127.9.9.8", "Tags": ["v1"], "Port": 80}
NODE_CHECK = {"Node": "far", "CheckID": "disk", "Name": "disk", "Status": "passing"}
SERVICE_CHECK = {**NODE_CHECK, "CheckID": "alive", "ServiceID": "web", "ServiceName": "web"}
COORDINATE = {"Node": "far", "Coord": {"Vec": [0] * 8, "Error": 1.5, "Height": 1e-5}}
PROXY = {"Kind": "connect-proxy", "Port": 81, "Proxy": {"DestinationServiceName": "target"}}
INTENTION = {"SourceName": "caller", "DestinationName": "callee", "Action": "allow"}


class World:
    """The objects that requests work on, made through one agent."""

    def __init__(self, call, public_key):
        self.call = call
        self.public_key = public_key
        self.numbers = itertools.count()

    def do(self, method, path, body=None):
        status, text = self.call(method, "/v1/" + path, body, MASTER)
        assert status == 200, (method, path, status, text)
        return json.loads(text) if text else None

    def name(self):
        return "made-%d" % next(self.numbers)

    def fill(self):
        """Put back what a write may have removed."""
        self.do("PUT", "catalog/register",
                {**NODE, "Service": SERVICE, "Checks": [NODE_CHECK, SERVICE_CHECK]})
        self.do("PUT", "kv/app/key", "value")

    def local(self, result="local"):
        self.do("PUT", "agent/service/register",
                {"Name": "local", "Check": {"TTL": "1h", "Status": "passing"}})
        self.do("PUT", "agent/check/register", {"Name": "own", "TTL": "1h"})
        return result

    def mesh(self):
        """Give the service a proxy and an ingress gateway."""
        for service in ({"Service": "door", "Kind": "ingress-gateway"},
                        {**PROXY, "Service": "side", "Proxy": {"DestinationServiceName": "web"}}):
            self.do("PUT", "catalog/register", {**NODE, "Service": service})
        self.entry()
        return self.entry("ingress-gateway", "door",
                          Listeners=[{"Port": 82, "Services": [{"Name": "web"}]}])

    def session(self):
        return self.do("PUT", "session/create", SESSION)["ID"]

    def query(self, **fields):
        """Make a query that is the only one."""
        self.no_queries()
        return self.do("POST", "query", query(**fields))["ID"]

    def entry(self, kind="service-defaults", name="web", **fields):
        """Make a configuration entry, after removing those that could conflict."""
        self.do("DELETE", "config/ingress-gateway/door")
        self.do("DELETE", "config/service-splitter/web")
        self.do("PUT", "config", HTTP_EVERYWHERE)
        self.do("PUT", "config", {"Kind": kind, "Name": name, **fields})
        return None, {"Kind": kind, "Name": name, **fields}

    def unnamed(self):
        return {"Name": "", "Session": self.session()}

    def no_queries(self):
        for old in self.do("GET", "query"):
            self.do("DELETE", "query/" + old["ID"])

    def intention(self):
        """Make an intention that is the only one."""
        self.no_intentions()
        return self.do("POST", "connect/intentions", INTENTION)["ID"]

    def no_intentions(self):
        for old in self.do("GET", "connect/intentions"):
            self.do("DELETE", "connect/intentions/" + old["ID"])

    def acl_body(self, kind):
        if kind == "binding-rule":
            return {"AuthMethod": "fixed", "BindType": "service", "BindName": "web"}
        if kind == "auth-method":
            return {"Name": self.name(), "Type": "jwt",
                    "Config": {"JWTValidationPubKeys": [self.public_key]}}
        return {} if kind == "token" else {"Name": self.name()}

    def acl(self, kind, field=None):
        """Make an ACL object; returns what names it, and the body that made it."""
        body = self.acl_body(kind)
        field = field or {"token": "AccessorID", "auth-method": "Name"}.get(kind, "ID")
        return self.do("PUT", "acl/" + kind, body)[field], body

    def legacy(self):
        return self.do("PUT", "acl/create", {"Rules": 'key "a" { policy = "read" }'})["ID"]


HTTP_EVERYWHERE = {"Kind": "proxy-defaults", "Config": {"protocol": "http"}}
SESSION = {"Node": "far", "Checks": [], "LockDelay": "1ms"}


def query(**fields):
    return {"Name": "nearest", "Service": {"Service": "web"}, **fields}


def fixed(body=None, name=None):
    return lambda w: (name, body)


def txn(kind, verbs, operation):
    return fixed([{kind: {"Verb": verb, **operation}} for verb in verbs.split()])


def lock(w):
    operation = {"Key": "app/key", "Session": w.session()}
    return None, [{"KV": {"Verb": verb, **operation}} for verb in ("lock", "unlock")]


CHECK_VERBS = ("deregister", "pass", "warn", "fail", "update")
ACL_KINDS = ("token", "policy", "role", "auth-method", "binding-rule")
RECIPES = {
    "PUT kv/K": fixed("value"),
    "txn KV lock and unlock": lock,
    **{"txn KV " + verb: txn("KV", verb, {"Key": "app/key"}) for verb in (
        "get get-tree check-index check-session check-not-exists set cas delete delete-cas "
        "delete-tree").split()},
    **{"txn %s %s" % (kind, verbs): txn(kind, verbs.replace("and", ""), operation)
       for kind, operation in (("Node", {"Node": NODE}),
                               ("Service", {"Node": "far", "Service": SERVICE}))
       for verbs in ("get", "set and cas", "delete and delete-cas")},
    "txn Check get (of a node)": txn("Check", "get", {"Check": NODE_CHECK}),
    "txn Check get (of a service)": txn("Check", "get", {"Check": SERVICE_CHECK}),
    "txn Check writes without ServiceName": txn("Check", "set delete", {"Check": NODE_CHECK}),
    "txn Check writes with ServiceName": txn("Check", "set delete", {"Check": SERVICE_CHECK}),

    **dict.fromkeys((
        "GET catalog/connect/S", "GET health/connect/S", "GET health/ingress/S",
        "GET catalog/gateway-services/G", "GET internal/ui/gateway-services-nodes/G"), World.mesh),

    "PUT session/create": fixed(SESSION),
    **dict.fromkeys(("PUT session/destroy/ID", "PUT session/renew/ID", "GET session/info/ID"),
                    lambda w: (w.session(), None)),
    "PUT session/destroy/ID (unknown)": fixed(name=NOBODY),
    "PUT session/renew/ID (unknown)": fixed(name=NOBODY),

    "PUT catalog/register (new or changed node, or node check)":
        fixed({**NODE, "Address": "127.9.9.7", "Check": NODE_CHECK}),
    "PUT catalog/register (service or its check, node unchanged)":
        fixed({**NODE, "Service": SERVICE, "Check": SERVICE_CHECK}),
    "PUT catalog/register (both)": fixed({**NODE, "Address": "127.9.9.7", "Service": SERVICE}),
    "PUT catalog/register (proxy)": fixed({**NODE, "Service": {**SERVICE, **PROXY}}),
    "PUT catalog/deregister (node, or node check)": fixed({"Node": "far", "CheckID": "disk"}),
    "PUT catalog/deregister (service, or service check)":
        fixed({"Node": "far", "ServiceID": "web"}),
    "GET health/state/X": fixed(name="any"),

    "PUT agent/join/X": fixed(name="127.0.0.1:1"),
    "PUT agent/token/X": fixed({}, "replication"),
    **dict.fromkeys((
        "GET agent/services", "GET agent/checks", "GET agent/service/ID",
        "GET agent/health/service/id/ID", "PUT agent/service/deregister/ID",
        "PUT agent/service/maintenance/ID"), lambda w: (w.local(), None)),
    "PUT agent/service/register": fixed({"Name": "local"}),
    "PUT agent/service/register (with SidecarService)":
        fixed({"Name": "local", "Port": 80, "Connect": {"SidecarService": {}}}),
    "PUT agent/service/register (proxy)": fixed({"Name": "local", **PROXY}),
    "PUT agent/check/register (service check)":
        lambda w: (w.local(), {"Name": "more", "ServiceID": "local", "TTL": "1h"}),
    "PUT agent/check/register (node check)": fixed({"Name": "own", "TTL": "1h"}),
    **{"PUT agent/check/%s/ID (%s check)" % (verb, of):
       lambda w, check=check: (w.local(check), {"Status": "passing"})
       for verb in CHECK_VERBS for of, check in (("service", "service:local"), ("node", "own"))},

    "PUT coordinate/update": fixed(COORDINATE),

    "POST connect/intentions": lambda w: (w.no_intentions(), INTENTION),
    **dict.fromkeys((
        "GET connect/intentions", "GET connect/intentions/ID", "PUT connect/intentions/ID",
        "DELETE connect/intentions/ID", "GET connect/intentions/match",
        "GET connect/intentions/check"), lambda w: (w.intention(), INTENTION)),
    "PUT connect/ca/configuration": fixed({"Provider": "consul", "Config": {"LeafCertTTL": "9h"}}),
    "POST agent/connect/authorize": lambda w: (None, {
        "Target": "callee", "ClientCertURI": "spiffe://x/ns/default/dc/dc1/svc/stranger"}),

    **dict.fromkeys((
        "GET config/KIND", "GET config/KIND/S", "PUT config", "DELETE config/KIND/S",
        "GET config/proxy-defaults", "GET config/proxy-defaults/global",
        "DELETE config/proxy-defaults/global"), lambda w: w.entry()),
    "PUT config (service-splitter S to S2)":
        lambda w: w.entry("service-splitter", Splits=[{"Weight": 100, "Service": "next"}]),
    "POST discovery-chain/S": fixed({}),
    "PUT config (proxy-defaults)": fixed(HTTP_EVERYWHERE),
    "PUT config (ingress-gateway, terminating-gateway)":
        lambda w: w.entry("ingress-gateway", "door"),

    "POST query": lambda w: (w.no_queries(), query()),
    "POST query (no name)": lambda w: (None, query(**w.unnamed())),
    **dict.fromkeys((
        "GET query", "GET query/ID", "PUT query/ID", "DELETE query/ID", "GET query/Q/explain"),
        lambda w: (w.query(Token=MASTER), query())),
    **dict.fromkeys((
        "GET query (rows without name)", "GET query/ID/explain (no name)",
        "GET query/ID (no name)", "PUT query/ID (no name)", "DELETE query/ID (no name)"),
        lambda w: (w.query(**w.unnamed(), Token=MASTER), query(**w.unnamed()))),
    "PUT query/ID (new Name Q2)": lambda w: (w.query(), query(Name="renamed")),
    "GET query/Q/execute": lambda w: (w.query(), None),
    "GET query/Q/execute (query with Token)": lambda w: (w.query(Token=MASTER), None),

    "PUT operator/autopilot/configuration":
        lambda w: (None, w.do("GET", "operator/autopilot/configuration")),
    "POST operator/keyring": fixed({"Key": OTHER_KEY}),
    "PUT operator/keyring": fixed({"Key": GOSSIP_KEY}),
    "DELETE operator/keyring": fixed({"Key": OTHER_KEY}),
    "PUT snapshot": fixed("not an archive"),

    **{"PUT acl/" + kind: lambda w, kind=kind: (None, w.acl_body(kind)) for kind in ACL_KINDS},
    **{"%s acl/%s/%s" % (method, kind, "X" if kind == "auth-method" else "ID"):
       lambda w, kind=kind: w.acl(kind)
       for kind in ACL_KINDS for method in ("GET", "PUT", "DELETE")},
    "GET acl/policy/name/X": lambda w: w.acl("policy", "Name"),
    "GET acl/role/name/X": lambda w: w.acl("role", "Name"),
    "PUT acl/token/ID/clone": lambda w: w.acl("token"),
    "POST acl/rules/translate": fixed('key "a" { policy = "read" }'),
    "GET acl/rules/translate/ID": lambda w: w.acl("token"),
    "PUT acl/update": lambda w: (None, {"ID": w.legacy()}),
    **dict.fromkeys(("PUT acl/destroy/ID", "PUT acl/clone/ID", "GET acl/info/ID"),
                    lambda w: (w.legacy(), None)),
    "POST acl/login": fixed({"AuthMethod": "unknown", "BearerToken": "x"}),
    "POST internal/acl/authorize": fixed([]),
}
# What the table leaves out of a path.
ENDINGS = {
    "PUT kv/K?acquire": "=" + NOBODY,
    "PUT kv/K?release": "=" + NOBODY,
    "GET connect/intentions/match": "?by=destination&name=callee",
    "GET connect/intentions/check": "?source=caller&destination=callee",
    "PUT agent/maintenance": "?enable=false",
    "PUT agent/service/maintenance/ID": "?enable=false",
    "DELETE operator/raft/peer": "?id=" + NOBODY,
}


def names(request, agent):
    """What the table's letters stand for. The agent's own service has another name than the
    catalog's, because it reaches the catalog at an unknown time."""
    service = "local" if " agent/" in request else "web"
    return {"K": "app/key", "N": "far", "S": service, "ID": service, "A": agent, "E": "deploy",
            "SRC": "caller", "D": "callee",
            "Q": "nearest", "Q2": "renamed", "N.DC": "s1.dc1", "destination": "target",
            "KIND": "service-defaults", "S2": "next", "G": "door", "P": "side", "DC": "dc9",
            "S-sidecar-proxy": "local-sidecar-proxy", "consul": "consul", "*": ""}


def make(request, world, agent):
    """Returns method, path and body."""
    made, body = RECIPES.get(request, fixed())(world)
    method, path = ("PUT", "txn") if request.startswith("txn") else request.split()[:2]
    values = {**names(request, agent), "ID": made, "X": made}
    path = re.sub(r"[A-Z*]+", lambda found: values[found[0]], path) + ENDINGS.get(request, "")
    return method, path if path[0] == "/" else "/v1/" + path, None if method == "GET" else body
