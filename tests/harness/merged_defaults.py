"""A catalog of proxies with central defaults, and what `merge-central-config` must show of it."""

from harness.acls import manage
from harness.comparisons import same

MERGE = "?merge-central-config"
PATHS = [{"Path": "/health", "LocalPathPort": 80, "ListenerPort": 20300, "Protocol": "http"}]
OWN = {"own": 1, "both": "own", "deep": {"a": 1}}
CENTRAL = {"both": "central", "deep": {"b": 2}, "protocol": "http"}
MERGED = {**OWN, "deep": {"a": 1, "b": 2}, "protocol": "grpc", "max_inbound_connections": 7}


def write_entry(agent, kind, name, **fields):
    same(manage(agent, "PUT", "config", {"Kind": kind, "Name": name, **fields}), True)


def register(agent, service, node="n1", **fields):
    body = {"Node": node, "Address": "192.0.2.1", "Service": {"Port": 20000, **service}, **fields}
    same(manage(agent, "PUT", "catalog/register", body), True)


def sidecar(name="web", **proxy):
    return {
        "Kind": "connect-proxy",
        "Service": name + "-sidecar-proxy",
        "Proxy": {"DestinationServiceName": name, "DestinationServiceID": name, **proxy},
    }


def fill(agent):
    write_entry(agent, "proxy-defaults", "global", Config=CENTRAL, MeshGateway={"Mode": "local"})
    write_entry(
        agent,
        "service-defaults",
        "web",
        Protocol="grpc",
        MaxInboundConnections=7,
        Expose={"Paths": PATHS},
        UpstreamConfig={"Overrides": [{"Name": "db", "ConnectTimeoutMs": 9}]},
    )
    listener = {"Port": 80, "Protocol": "grpc", "Services": [{"Name": "web"}]}
    write_entry(agent, "ingress-gateway", "door", Listeners=[listener])
    register(agent, {"Service": "web"})
    register(agent, {"Service": "door", "Kind": "ingress-gateway"})
    register(agent, sidecar(Config=OWN, Upstreams=[{"DestinationName": "db", "LocalBindPort": 1}]))


def sidecars(agent, query):
    """Returns the Proxy of web's sidecar, as each route shows it."""
    on_node = manage(agent, "GET", "catalog/node-services/n1" + query)["Services"]
    found = [one["Proxy"] for one in on_node if one.get("Kind") == "connect-proxy"]
    for path in "service/web-sidecar-proxy", "connect/web":
        found.append(manage(agent, "GET", f"catalog/{path}{query}")[0]["ServiceProxy"])
        found.append(manage(agent, "GET", f"health/{path}{query}")[0]["Service"]["Proxy"])
    same(len(found), 5)
    return found


def check(agent):
    for proxy in sidecars(agent, MERGE):
        same(proxy["Config"], MERGED)
        same(proxy["MeshGateway"], {"Mode": "local"})
        same([{key: one[key] for key in PATHS[0]} for one in proxy["Expose"]["Paths"]], PATHS)
        (upstream,) = proxy["Upstreams"]
        same(upstream["Config"], {"protocol": "http", "connect_timeout_ms": 9})
        same(upstream["MeshGateway"], {"Mode": "local"})
    (gateway,) = manage(agent, "GET", "health/ingress/web" + MERGE)
    same(gateway["Service"]["Proxy"]["Config"], CENTRAL)
    (plain,) = manage(agent, "GET", "catalog/service/web" + MERGE)
    same(plain["ServiceProxy"].get("Config"), None)
    same(manage(agent, "GET", "catalog/node-services/none" + MERGE)["Services"], None)
