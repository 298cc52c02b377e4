"""The data of a set: what each release is asked to store, and the reads that show it."""

import base64
from collections.abc import Callable

from harness import sharing
from harness.federation import Member
from harness.waits import wait_for

DAY = "24h"  # outlasts the minutes by which the test's clock is ahead of the recording
FAR = {"Node": "far", "Address": "192.0.2.1"}
BEATING = {"TTL": DAY, "Status": "passing"}
# 19.1.0 lists the shared instances too, even to a caller on the server's machine.
OWN_SERVICES = "agent/services?filter=Service!=shop"
OWN_CHECKS = "agent/checks?filter=ServiceName!=shop"
PUBLIC_KEY = """-----BEGIN PUBLIC KEY-----
MFkwEwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAEdtvqxvEvT/lpiAD7MnwX1IV+jeCH
Lx6p/we+abmX2b1tuUXr/RZNxCzOiSU8kZaqj31tk6X55OeRsX4aqw9OyQ==
-----END PUBLIC KEY-----"""


class Writer:
    """Writes to a cluster, and collects the paths to read for each part of a Recording."""

    def __init__(self, server: Member, client: Member, token: str) -> None:
        self.agents = {"state": server, "server": server, "client": client}
        self.token = token
        self.paths: dict[str, list[str]] = {part: [] for part in self.agents}
        # Answers of the part `state` that a release cannot give, although it has the data.
        self.known: dict[str, object] = {}

    def call(self, method: str, path: str, body=None, part="state", caller=sharing.DIRECT):
        answer = sharing.call(
            self.agents[part], method, path, body, token=self.token, caller=caller
        )
        assert answer is not False, f"{method} {path} has changed nothing"
        return answer

    def put(self, path: str, body=None, **sender):
        return self.call("PUT", path, body, **sender)

    def expect(self, *paths: str, part: str = "state") -> None:
        self.paths[part] += paths

    def entry(self, kind: str, name: str, **fields) -> None:
        self.put("config", {"Kind": kind, "Name": name, **fields})
        self.expect(f"config/{kind}/{name}")

    def policy(self, name: str, rules: str) -> dict:
        policy = self.put("acl/policy", {"Name": name, "Rules": rules})
        self.expect("acl/policy/" + policy["ID"])
        return {"ID": policy["ID"]}

    def token_with(self, **fields) -> dict:
        token = self.put("acl/token", fields)
        self.expect("acl/token/" + token["AccessorID"])
        return token

    def intention(self, source: str, destination: str, action: str, **fields) -> None:
        body = {"SourceName": source, "DestinationName": destination, "Action": action, **fields}
        self.expect("connect/intentions/" + self.call("POST", "connect/intentions", body)["ID"])

    def service(self, part: str, **definition) -> None:
        self.put("agent/service/register", definition, part=part)
        # A check keeps its status through a restart only once it has had a heartbeat.
        for name, check in self.call("GET", OWN_CHECKS, part=part).items():
            if check["Status"] == "passing":
                self.put("agent/check/pass/" + name, part=part)


# The first release that can store each kind of data, and the function that writes it.
CONTENTS: list[tuple[str, Callable[[Writer], None]]] = []


def since(version: str):
    return lambda function: CONTENTS.append((version, function))


@since("1.8.7")
def keys(w: Writer) -> None:
    for value in "red", "green", "blue":
        w.put("kv/app/color?flags=42", value)
    w.put("kv/app/empty")
    w.put("kv/app/bytes", bytes(range(256)))
    w.put("kv/app/gr%C3%BC%C3%9Fe", "hello")
    for key in "app/deleted", "tree/a", "tree/b":
        w.put("kv/" + key, "gone")
    w.call("DELETE", "kv/app/deleted")
    w.call("DELETE", "kv/tree/?recurse")
    value = base64.b64encode(b"together").decode()
    w.put("txn", [{"KV": {"Verb": "set", "Key": "app/" + key, "Value": value}} for key in "xy"])
    w.expect("kv/?recurse", "kv/app/deleted")


@since("1.8.7")
def catalog(w: Writer) -> None:
    service = {"Service": "db", "Port": 5432, "Tags": ["primary"], "Meta": {"version": "15"}}
    check = {"Name": "port", "ServiceID": "db", "Status": "warning", "Output": "slow"}
    w.put("catalog/register", FAR | {"NodeMeta": {"rack": "a"}, "Service": service, "Check": check})
    w.put("catalog/register", {"Node": "gone", "Address": "192.0.2.9", "Service": service})
    w.put("catalog/deregister", {"Node": "gone"})
    w.expect("health/service/db", "catalog/node/gone")


@since("1.8.7")
def sessions(w: Writer) -> None:
    for fields in {"Name": "timed", "TTL": DAY, "Behavior": "delete"}, {"Name": "lasting"}:
        session = w.put("session/create", {"Node": "far", "Checks": [], **fields})["ID"]
        w.put(f"kv/locks/{fields['Name']}?acquire={session}", "held")
        w.expect("session/info/" + session)


@since("1.8.7")
def queries_and_autopilot(w: Writer) -> None:
    query = {"Name": "nearest", "Service": {"Service": "db", "Tags": ["primary"]}}
    w.expect("query/" + w.call("POST", "query", query)["ID"])
    w.put("operator/autopilot/configuration", {"MaxTrailingLogs": 321})
    w.expect("operator/autopilot/configuration")


@since("1.8.7")
def saved_services(w: Writer) -> None:
    for part in "server", "client":
        w.service(part, Name="web", Port=8080, Tags=["v1"], Meta={"on": part}, Check=BEATING)
        w.put("agent/check/register", {"Name": "disk", "TTL": DAY}, part=part)
        w.put("agent/check/warn/disk?note=nearly+full", part=part)
        w.service(part, Name="resting")
        w.put("agent/service/maintenance/resting?enable=true&reason=repair", part=part)
        w.expect(OWN_SERVICES, OWN_CHECKS, part=part)


@since("1.8.7+4")
def history(w: Writer) -> None:
    w.expect("kv/app/color?history", "kv/app/deleted?history", part="server")


@since("1.8.7+4")
def acls(w: Writer) -> None:
    policy = w.policy("app", 'key_prefix "app/" { policy = "write" }')
    role = w.put("acl/role", {"Name": "apps", "Policies": [policy]})["ID"]
    w.token_with(Description="with a role", Roles=[{"ID": role}])
    w.token_with(Policies=[policy], ExpirationTTL=DAY, Local=True)
    w.token_with(ServiceIdentities=[{"ServiceName": "web"}])
    legacy = w.put("acl/create", {"Name": "legacy", "Rules": 'key "" { policy = "read" }'})["ID"]
    w.expect("acl/role/" + role, "acl/info/" + legacy)


@since("1.8.7+4")
def logins(w: Writer) -> None:
    config = {"JWTValidationPubKeys": [PUBLIC_KEY], "JWTSupportedAlgs": ["ES256"]}
    config["ClaimMappings"] = {"sub": "name"}
    w.put("acl/auth-method", {"Name": "ci", "Type": "jwt", "Config": config})
    rule = {"AuthMethod": "ci", "BindType": "service", "BindName": "${value.name}"}
    w.expect("acl/auth-method/ci", "acl/binding-rule/" + w.put("acl/binding-rule", rule)["ID"])


@since("1.8.7+4")
def mesh(w: Writer) -> None:
    w.entry("proxy-defaults", "global", Config={"protocol": "http"})
    w.entry("service-defaults", "api", Protocol="http")
    w.entry("service-resolver", "api", Subsets={"v1": {"Filter": "Service.Port == 1"}})
    w.entry("service-splitter", "api", Splits=[{"Weight": 99.5}, {"Weight": 0.5, "Service": "web"}])
    w.entry("service-router", "api", Routes=[{"Match": {"HTTP": {"PathPrefix": "/a"}}}])
    hosts = [{"Name": "web", "Hosts": ["web.example.com:8080"]}]
    listener = {"Port": 8080, "Protocol": "http", "Services": hosts}
    w.entry("ingress-gateway", "gate", Listeners=[listener])
    w.entry("terminating-gateway", "exit", Services=[{"Name": "db"}])
    w.intention("web", "db", "allow", Description="the shop", Meta={"team": "a"})
    w.intention("*", "db", "deny")
    w.service("client", Name="cart", Port=8081, Connect={"SidecarService": {"Check": BEATING}})
    w.expect("connect/ca/roots", "connect/ca/configuration")


@since("1.8.7+11")
def later_entries(w: Writer) -> None:
    w.entry("mesh", "mesh", Meta={"team": "a"})
    permissions = [{"Action": "allow", "HTTP": {"PathPrefix": "/v1/", "Methods": ["GET"]}}]
    w.entry("service-intentions", "api", Sources=[{"Name": "web", "Permissions": permissions}])
    template = {"TemplateName": "builtin/service", "TemplateVariables": {"Name": "api"}}
    w.token_with(TemplatedPolicies=[template])


@since("1.8.7+11")
def out_of_traffic(w: Writer) -> None:
    w.put("catalog/register", FAR | {"Service": {"Service": "old"}})
    w.put("catalog/maintenance/far/old?enable=true&reason=upgrade")
    w.expect("catalog/maintenance", "catalog/service/old", "health/service/old?passing")


@since("18.0.0")
def safeguards(w: Writer) -> None:
    w.put("catalog/floors/db?percent=50")
    w.put("operator/limits/node/c1?write=1000")
    w.expect("catalog/floors", "operator/limits")


@since("19.0.0")
def enrollment(w: Writer) -> None:
    w.expect("operator/enroll/machines")
    w.expect("operator/enroll/tokens", part="server")  # A restore brings no join token back.


@since("19.1.0")
def shared_services(w: Writer) -> None:
    """19.1.0 lets the second replica replace the first. Later releases keep both."""
    wait_for("sharing", lambda: w.call("GET", "health/node/" + sharing.NODE))
    for name, address in ("shop", "192.0.2.21"), ("shop", "192.0.2.22"), ("left", "192.0.2.23"):
        instance = {"ID": name, "Name": "shop", "Address": address, "Port": 80, "Check": BEATING}
        w.put("agent/service/register", instance, caller=address)
    w.put("agent/service/deregister/left", caller="192.0.2.23")
    w.expect("health/service/shop")


@since("19.2.0")
def virtual_addresses(w: Writer) -> None:
    """The virtual address is the 1,025th of the proxy `wide`, one more than a request may have.

    19.2.0 stores that proxy, but fails to read it."""
    addresses = {f"k{n}": {"Address": "192.0.2.1", "Port": 1} for n in range(1024)}
    for name, tagged in ("api", {}), ("wide", addresses):
        proxy = {"DestinationServiceName": name, "Mode": "transparent"}
        service = {"Kind": "connect-proxy", "Service": name + "-proxy", "Port": 20000}
        service |= {"Proxy": proxy, "TaggedAddresses": tagged}
        w.put("catalog/register", FAR | {"Service": service})
    w.put("internal/service-virtual-ip", {"Service": "api", "ManualVIPs": ["192.0.2.7"]})
    w.expect("catalog/connect/api", "internal/why/virtual?address=192.0.2.7")
    whole = addresses | {"consul-virtual": {"Port": 20000}}
    w.known["catalog/connect/wide"] = [{"ServiceTaggedAddresses": whole}]


def route(w: Writer, name: str, hostname: str, path: str, weights: tuple = (1,)) -> None:
    services = [{"Name": one, "Weight": n} for one, n in zip(("web", "api"), weights, strict=False)]
    rule = {"Matches": [{"Path": {"Match": "prefix", "Value": path}}], "Services": services}
    parents = [{"Kind": "api-gateway", "Name": "edge"}]
    w.entry("http-route", name, Parents=parents, Hostnames=[hostname], Rules=[rule])


@since("19.3.0")
def api_gateway(w: Writer) -> None:
    w.entry("file-system-certificate", "shop", Certificate="/shop.pem", PrivateKey="/shop-key.pem")
    listeners = [{"Name": "http", "Port": 8080, "Protocol": "http"}]
    listeners += [{"Name": "tcp", "Port": 5432, "Protocol": "tcp"}]
    w.entry("api-gateway", "edge", Listeners=listeners)
    route(w, "store", "shop.example.com", "/store")
    w.entry("service-defaults", "bank", Destination={"Addresses": ["bank.example"], "Port": 443})


@since("19.4.0")
def token_names(w: Writer) -> None:
    token = w.token_with(Name="deployer", Policies=[{"Name": "app"}])
    sharing.put(w.agents["server"], "kv/app/named", "a", token=token["SecretID"], caller=None)
    w.expect("kv/app/named?history", part="server")


def added_check(w: Writer, address: str, prefix: str) -> None:
    """Waits for the check that the servers add to the instance at this address."""
    path = f"health/node/{sharing.node_of(address)}?filter=CheckID+contains+%22{prefix}%22"
    wait_for("the check " + prefix, lambda: w.call("GET", path + "+and+Status==critical"))
    w.expect(path)


@since("20.0.0")
def replicas_without_checks(w: Writer) -> None:
    """The second replica gives the first a check of its port."""
    for address in "192.0.2.24", "192.0.2.25":
        instance = {"Name": "mail", "Address": address, "Port": 25}
        w.put("agent/service/register", instance, caller=address)
    hosted = {"ID": "hosted", "Name": "mail", "Address": "192.0.2.26", "Port": 25}
    w.put("agent/service/register", hosted, caller=sharing.NAT)
    added_check(w, "192.0.2.24", sharing.PORT_CHECK)
    w.expect("catalog/service/mail")


@since("20.0.0")
def held_instance(w: Writer) -> None:
    def wait_until(status: str) -> None:
        path = "health/checks/orders?filter=Status==" + status
        wait_for("a probe that is " + status, lambda: w.call("GET", path))

    with sharing.Application() as pod:
        w.put("agent/service/register", pod.definition("orders", "orders"), caller=pod.address)
        wait_until("passing")
        pod.stop()
        wait_until("critical")
        pod.start()
        wait_until("passing")
        newcomer = sharing.beating("billing", "billing", Address=pod.address, Port=pod.PORT)
        w.put("agent/service/register", newcomer, caller=pod.address)
        added_check(w, pod.address, sharing.HOLD_CHECK)
    w.expect("catalog/service/orders", "health/service/billing")
