"""How health adds up: faults by service and node, sidecars, and the drawing of the mesh."""

import contextlib
import json

from page import ENTER, MARKUP, TAB

from harness.comparisons import contains, same


def check(node, name, status, service=""):
    fields = {"Node": node, "CheckID": name, "Name": name, "ServiceID": service, "Status": status}
    return {"Check": {"Verb": "set", "Check": {**fields, "Output": f"{name} is {status}"}}}


def instance(node, name, status="passing", **fields):
    """Returns the operations that register an instance with a check."""
    own = fields.setdefault("ID", f"{name}@{node}")
    service = {"Service": name, "Port": 80, **fields}
    return [
        {"Service": {"Verb": "set", "Node": node, "Service": service}},
        check(node, own, status, own),
    ]


def sidecar(node, name, status="passing", upstreams=(), **fields):
    proxy = {
        "DestinationServiceName": name,
        "DestinationServiceID": f"{name}@{node}",
        "Upstreams": [
            {"DestinationName": other, "LocalBindPort": 9000 + n}
            for n, other in enumerate(upstreams)
        ],
    }
    fields = {"ID": f"{name}@{node}-sidecar-proxy", "Kind": "connect-proxy", **fields}
    return instance(
        node, fields.pop("Service", name + "-sidecar-proxy"), status, Proxy=proxy, **fields
    )


def write(page, *groups):
    operations = [operation for group in groups for operation in group]
    for at in range(0, len(operations), 64):
        page.api("PUT", "txn", operations[at : at + 64])


@contextlib.contextmanager
def nodes(page, *names):
    for name in names:
        page.api("PUT", "catalog/register", {"Node": name, "Address": "127.0.9.1"})
    try:
        yield
    finally:
        for name in names:
            page.api("PUT", "catalog/deregister", {"Node": name})


@contextlib.contextmanager
def entries(page, *all_entries):
    for entry in all_entries:
        page.api("PUT", "config", entry)
    try:
        yield
    finally:
        for entry in reversed(all_entries):
            page.api("DELETE", f"config/{entry['Kind']}/{entry['Name']}")


def shows(page, selector, *wanted):
    """Wait until the elements have these texts, whatever their white space."""

    def test():
        same([" ".join(text.split()) for text in page.texts(selector)], list(wanted))
        return True

    page.until(selector, test)


def drain(page, node, name):
    page.api("PUT", f"catalog/maintenance/{node}/{name}@{node}?enable=true")


def faults(page):
    """The token sees no server, which a busy machine may make lag."""
    page.login(
        page.token('node_prefix "h" { policy = "read" } service_prefix "" { policy = "read" }')
    )
    with nodes(page, "h1", "h2", "h3"):
        write(
            page,
            *(instance(node, "billing", "critical") for node in ("h1", "h2")),
            *(instance(node, name) for node in ("h1", "h2", "h3") for name in ("api", "rest")),
            instance("h1", "api", "critical"),
            *(instance("h1", f"ailing{n}", "warning") for n in range(4)),
            instance("h1", "mail"),
            sidecar("h1", "mail", "critical"),
            sidecar("h1", "rest"),
            [check("h3", "disk", "critical"), check("h3", "fan", "warning")],
        )
        drain(page, "h1", "rest")
        page.open("dc1/overview")
        first = "billing is down", "mail is down in the mesh because of failing sidecars"
        first += "h3 has a failing check", "api is degraded"
        shows(page, ".verdict h3", *first, "ailing0 has a warning", "ailing1 has a warning")
        page.see("8 problems", "billing@h2 is critical", "affects 2 instances", "out of traffic: 1")
        page.click("Show all 8")
        page.see("ailing3")
        drain(page, "h2", "rest")
        page.see("9 problems", "rest is down")
        page.click("Nodes")
        shows(page, ".list td:nth-child(4)", "critical", "passing", "passing")


def intention(destination, **actions):
    sources = [{"Name": name, **action} for name, action in actions.items()]
    return {"Kind": "service-intentions", "Name": destination, "Sources": sources}


def mesh(page):
    allow, deny = {"Action": "allow"}, {"Action": "deny"}
    permissions = {"Permissions": [{"Action": "allow", "HTTP": {"PathPrefix": "/"}}]}
    splits = [{"Weight": 90}, {"Weight": 10, "Service": "next"}]
    callers = [f"job{n:02}" for n in range(40)]
    with (
        nodes(page, "h1", "h2"),
        entries(
            page,
            {"Kind": "proxy-defaults", "Name": "global", "Config": {"protocol": "http"}},
            {"Kind": "service-splitter", "Name": "orders", "Splits": splits},
            intention("orders", job39=deny, **{"*": allow}),
            intention("db", orders=allow),
            intention("pay", orders=permissions),
        ),
    ):
        write(
            page,
            *(instance(node, "orders") for node in ("h1", "h2")),
            sidecar("h1", "orders", "critical", ["db", "pay", MARKUP]),
            sidecar("h2", "orders", ID="own-id", Service="own-name"),
            *(instance("h1", name) + sidecar("h1", name) for name in ("db", "pay")),
            *(sidecar("h2", name, upstreams=["orders"]) for name in callers),
        )
        page.open("dc1/services?search=orders")
        shows(page, ".list td:nth-child(-n+2)", "orders sidecar fails", "1 critical 1 passing")
        page.click("orders")
        shows(page, "td.sidecars", "critical", "passing")
        shows(page, ".total", "2 instances 1 critical 1 passing")
        shows(
            page,
            ".upstreams li",
            f"{MARKUP} no instances denied by default",
            "db 1 passing allowed · orders → db",
            "pay 1 passing decided per request · orders → pay",
        )
        page.see("Callers (5 of 40)", "splitter of orders", "10% → next")
        contains(page.texts(".callers li")[0], "denied · job39 → orders")
        contains(page.texts(".callers li")[1], "allowed · * → orders")
        same(len(page.texts(".curves .wire")), 8)
        assert not page.run("return performance.getEntries().some(e => e.name.includes('job'))")

        write(page, instance("h1", "db", "critical"))
        page.see("down", within=".upstreams li:first-child")
        write(page, [check("h2", "own-id", "warning", "own-id")])
        shows(page, "td.sidecars", "critical", "warning")
        write(page, sidecar("h1", "late", upstreams=["orders"]))
        page.see("Callers (5 of 41)")
        page.width(360)
        page.accessible()
        page.click("Show all")
        page.see("late", within=".callers")
        page.press(TAB, ENTER)
        page.see("job39", within="h1")
        page.go("dc1/services/orders/instances/h1/orders@h1")
        page.see("127.0.0.1:9000 → db", "Checks of orders@h1-sidecar-proxy")


def wires(page, side, *wanted):
    script = "return [...document.querySelectorAll(arguments[0])].map(g => g.dataset.verdict)"
    page.until(f"the wires {wanted}", lambda: page.run(script, side + " .curves g") == list(wanted))


def reach(page):
    names = "bare", "half", "moved", "native", "outside"
    gateway = {"Kind": "terminating-gateway", "Name": "exit", "Services": [{"Name": "outside"}]}
    health = ".upstreams li > div:first-child"
    with (
        nodes(page, "h1", "h2"),
        entries(
            page,
            intention("*", shop={"Action": "allow"}),
            {"Kind": "service-resolver", "Name": "moved", "Redirect": {"Service": "half"}},
        ),
    ):
        write(
            page,
            *(instance(node, name) for node in ("h1", "h2") for name in ("shop", *names)),
            sidecar("h1", "shop", upstreams=names),
            sidecar("h1", "half", Service="own-name"),
            instance("h1", "native", Connect={"Native": True}),
            instance("h1", "exit", Kind="terminating-gateway"),
        )
        page.open("dc1/services/shop")
        reached = "half 1 passing", "native 1 passing"
        shows(page, health, "bare no sidecar", "moved no sidecar", "outside no sidecar", *reached)
        shows(page, ".hub", "shop 1 passing no sidecar: 1")
        wires(page, ".upstreams", "broken", "allowed", "broken", "allowed", "allowed")
        with entries(page, gateway):
            page.see("2 passing", "via gateway", within=".upstreams li:last-child")
            write(page, [check("h1", "exit@h1", "critical", "exit@h1")])
            write(page, [check("h1", "port", "critical", "half@h1-sidecar-proxy")])
            down = "bare no sidecar", "half down", "moved no sidecar", "outside down"
            shows(page, health, *down, "native 1 passing")

        page.click("bare")
        shows(page, ".hub", "bare no sidecar")
        shows(page, ".callers li", "shop 1 passing allowed · shop → * no sidecar: 1")
        wires(page, ".callers", "broken")
        write(page, sidecar("h2", "bare"))
        shows(page, ".hub", "bare 1 passing no sidecar: 1")
        wires(page, ".callers", "allowed")

        rules = 'service "bare" { policy = "read" } service_prefix "shop" { policy = "read" }'
        page.login(page.token(rules + ' node_prefix "" { policy = "read" }'))
        page.open("dc1/services/bare")
        shows(page, ".hub", "bare sidecars unknown")


def permissions_on_tcp(page):
    """tests/envoy/defaults_test.py shows that Envoy denies such a source."""
    permissions = {"Permissions": [{"Action": "allow", "HTTP": {"PathPrefix": "/"}}]}
    http = {"Kind": "service-defaults", "Name": "store", "Protocol": "http"}
    denied = "denied: HTTP permissions on a TCP service"
    with nodes(page, "h1"), entries(page, http, intention("store", till=permissions)):
        write(page, instance("h1", "store"), sidecar("h1", "till", upstreams=["store"]))
        page.open("dc1/intentions/entries?search=store")
        page.click("Edit", near="service-defaults")
        page.fill("Entry", json.dumps({**http, "Protocol": "tcp"}))
        page.see("store denies every connection", within="dialog")
        page.fill("Entry", json.dumps(http))
        page.gone("store denies every connection", within="dialog")
        page.click("Delete…")
        page.see("will be deleted", "store denies every connection", within="dialog")
        page.go("dc1/intentions")
        page.see("by request", within="main tbody")
        page.api("DELETE", "config/service-defaults/store")
        page.see("deny (TCP)", within="main tbody")
        page.click("store")
        page.see(denied, within=".callers")
        page.see(denied, within=".card .plain")

        own = sidecar("h1", "store")
        own[0]["Service"]["Service"]["Proxy"]["Config"] = {"protocol": "http"}
        write(page, own)
        page.see("decided per request", within=".callers")
        page.login(page.token('service "till" { policy = "read" }'))
        page.open("dc1/services/till")
        page.see("decided per request if the protocol is HTTP", within=".card .plain")


def conditions(page):
    """The agents of these tests have enable_central_service_config off."""
    names = [f"proxy{n}" for n in range(5)]
    destination = {"DestinationServiceName": "plain", "DestinationServiceID": "plain"}
    proxy = {"Kind": "connect-proxy", "Port": 80, "Proxy": destination}
    with entries(page, {"Kind": "service-defaults", "Name": "plain", "Protocol": "http"}):
        for name in names:
            page.api("PUT", "agent/service/register", {"Name": name, **proxy})
        try:
            page.until("the agent knows", lambda: len(central_causes(page)) == len(names))
            page.width(360)
            page.open("dc1/overview?faults=all")
            page.click(selector=".verdict summary.more")
            page.see("ignores central proxy settings", *central_causes(page), within=".verdict")
        finally:
            for name in names:
                page.api("PUT", "agent/service/deregister/" + name)
    page.until("the conditions end", lambda: not central_causes(page))


def central_causes(page):
    warnings = page.api("GET", "agent/status")["Warnings"]
    return [one["Cause"] for one in warnings if one["Kind"] == "proxy-central-off"]


CASES = {
    "faults are grouped and weighed, and spare the nodes": faults,
    "a service shows its sidecars, callers, upstreams and routing": mesh,
    "the picture counts only instances that the mesh can reach": reach,
    "HTTP permissions on a TCP service are shown as a denial": permissions_on_tcp,
}
SLOW_CASES = {"each condition of an agent can be read": conditions}
