"""The page of an API gateway, and the warnings that lead to it."""

import json

from page import ESCAPE, MARKUP
from page_health import entries, shows

from harness.comparisons import same

PARENTS = [{"Name": "g-edge"}]
MISSING = {"Certificates": [{"Kind": "inline-certificate", "Name": "g-lost"}]}
SHOP = [
    {
        "Matches": [
            {
                "Path": {"Match": "prefix", "Value": "/cart"},
                "Method": "POST",
                "Headers": [{"Name": "x-v", "Match": "exact", "Value": "2"}],
            }
        ],
        "Services": [{"Name": "g-cart", "Weight": 3}, {"Name": "g-next", "Weight": 1}],
    }
]
ENTRIES = [
    {"Kind": "service-defaults", "Name": "g-cart", "Protocol": "http"},
    {"Kind": "service-defaults", "Name": "g-next", "Protocol": "http"},
    {
        "Kind": "service-intentions",
        "Name": "g-cart",
        "Sources": [{"Name": "g-edge", "Action": "allow"}],
    },
    {
        "Kind": "api-gateway",
        "Name": "g-edge",
        "Listeners": [
            {"Name": "plain", "Port": 8080, "Protocol": "http"},
            {
                "Name": "safe",
                "Port": 8443,
                "Protocol": "http",
                "Hostname": "pay.test",
                "TLS": MISSING,
            },
        ],
    },
    {
        "Kind": "http-route",
        "Name": "g-shop",
        "Parents": PARENTS,
        "Hostnames": ["shop.test"],
        "Rules": SHOP,
    },
    {"Kind": "tcp-route", "Name": "g-db", "Parents": PARENTS, "Services": [{"Name": MARKUP}]},
    {
        "Kind": "tcp-route",
        "Name": "g-other",
        "Parents": [{"Name": "g-far"}],
        "Services": [{"Name": "g-x"}],
    },
]


def row(page, name):
    return next((text for text in page.texts("main tbody tr") if text.strip().startswith(name)), "")


def row_has(page, name, *texts):
    page.until(f"{name} has {texts}", lambda: all(text in row(page, name) for text in texts))


def register(page, service):
    page.api(
        "PUT", "catalog/register", {"Node": "g-node", "Address": "127.0.9.2", "Service": service}
    )


def route_save(page, name, **fields):
    page.click("New entry")
    route = {"Kind": "http-route", "Name": name, "Parents": PARENTS, "Rules": SHOP, **fields}
    page.fill("Entry", json.dumps(route))
    page.click("Save")


def unserved(page):
    """The servers accept a route whose only listener is closed, and one without a gateway."""
    intentions = [ENTRIES[2], {**ENTRIES[2], "Name": "g-next"}]
    with entries(page, *ENTRIES[:2], *intentions, ENTRIES[3]):
        page.open("dc1/intentions/entries")
        route_save(page, "g-pay", Rules=[{"Services": [{"Name": "g-cart", "Weight": 0.95}]}])
        page.see("95", "whole number", within="dialog [role=alert]")
        page.press(ESCAPE)
        route_save(page, "g-pay", Parents=[{"Name": "g-typo"}])
        page.see("with warnings", "http-route/g-pay", "gateway was not found", within="dialog")
        page.click("Close")
        route = {"Kind": "http-route", "Name": "g-pay", "Rules": SHOP}
        with entries(page, {**route, "Parents": [{"Name": "g-edge", "SectionName": "safe"}]}):
            row_has(page, "g-pay", "each of its listeners has a fault")
            page.click("g-pay")
            row_has(page, "g-pay", "safe", "each of its listeners has a fault")
            page.api("PUT", "config", {**route, "Parents": PARENTS})
            row_has(page, "g-pay", "Accepted")

            rules = 'service "g-edge" { policy = "write" } service "g-next" { policy = "read" }'
            page.login(page.token(rules + ' mesh = "read" node_prefix "" { policy = "read" }'))
            page.open("dc1/services/g-edge")
            shows(
                page,
                ".rule .row",
                "→ g-cart 75 % not visible to your token",
                "→ g-next 25 % no instances",
            )


def troubles(page):
    for entry in ENTRIES:
        page.api("PUT", "config", entry)
    register(page, {"Kind": "api-gateway", "Service": "g-edge"})
    register(page, {"Service": "g-cart"})
    page.open("dc1/intentions/entries")
    row_has(page, "g-shop", "denied by intentions")
    page.open("dc1/overview?faults=all")
    page.see("intentions deny connections from g-edge to g-next", within=".verdict")
    assert "why GATEWAY" not in page.text(".verdict")
    page.accessible()
    page.click("Gateway g-edge", near='http-route "g-shop"')
    same(page.address(), "dc1/services/g-edge")
    row_has(page, "plain", "8080", "Accepted")
    row_has(page, "safe", "8443", "pay.test", '"g-lost" not found, so the port is closed')
    row_has(
        page,
        "g-shop",
        "shop.test",
        "POST /cart, header x-v is 2",
        "g-cart",
        "75 %",
        "no sidecar",
        "denied by intentions",
    )
    assert "Accepted" not in row(page, "g-shop")
    row_has(page, "g-db", MARKUP, "FailedToBind")
    assert "g-other" not in page.text()
    assert "Callers" not in page.text()

    proxy = {"DestinationServiceName": "g-cart"}
    register(
        page,
        {"Kind": "connect-proxy", "Service": "g-cart-sidecar-proxy", "Port": 1, "Proxy": proxy},
    )
    row_has(page, "g-shop", "1 passing")
    page.accessible()
    page.width(360)
    page.accessible()
    page.api("PUT", "config", {**ENTRIES[2], "Name": "g-next"})
    page.until("the route is allowed", lambda: "denied" not in row(page, "g-shop"))

    page.go("dc1/services/g-far")
    page.see("g-far has no api-gateway entry", "GatewayNotFound")
    page.login(page.token('service "g-edge" { policy = "read" }'))
    page.language("zh-CN")
    page.open("dc1/services/g-edge")
    page.see("pay.test", "找不到证书", "mesh:read")
    assert "没有路由" not in page.text()
    page.api("PUT", "config", {**ENTRIES[3], "Listeners": ENTRIES[3]["Listeners"][:1]})
    page.gone("pay.test")
    page.see("路由和证书：", "mesh:read。")
    for entry in [{**ENTRIES[2], "Name": "g-next"}, *reversed(ENTRIES)]:
        page.api("DELETE", f"config/{entry['Kind']}/{entry['Name']}")
    page.api("PUT", "catalog/deregister", {"Node": "g-node"})


CASES = {
    "a warning leads to the listeners, hosts, routes and backends, each with its trouble": troubles,
    "a route is not accepted without a listener, nor a backend absent without a right": unserved,
}
