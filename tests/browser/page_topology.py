"""What the servers add to the drawing of the mesh, and the HTTP permissions of intentions."""

import json

from page import ESCAPE, MARKUP
from page_health import entries, instance, intention, nodes, shows, sidecar, write

from harness.comparisons import contains, same

ALLOW = {"Action": "allow"}
HTTP = {"Kind": "service-defaults", "Name": "t-db", "Protocol": "http"}


def transparent(page):
    central = {"Kind": "service-defaults", "Name": "t-web", "Mode": "transparent"}
    with nodes(page, "h1"), entries(page, central):
        meshed = (instance("h1", name) + sidecar("h1", name) for name in ("t-web", "t-db", "t-pay"))
        write(page, *meshed, instance("h1", "t-outside"))
        page.open("dc1/services/t-web")
        shows(page, ".side > p", "none", "none")
        with entries(page, intention("t-db", **{"t-web": ALLOW})):
            shows(page, ".upstreams li", "t-db 1 passing allowed · t-web → t-db")
            with entries(page, intention("*", **{"t-web": ALLOW})):
                page.see("t-pay", "allowed · t-web → *", within=".upstreams")
                assert "t-outside" not in page.text()
                requests = page.run("return performance.getEntries().map(e => e.name)")
                assert not [name for name in requests if "t-pay" in name], requests
                page.accessible()
            page.click("t-db")
            shows(page, ".callers li", "t-web 1 passing allowed · t-web → t-db")

            rules = 'service_prefix "t-db" { policy = "read" } node_prefix "" { policy = "read" }'
            page.login(page.token(rules))
            page.open("dc1/services/t-db")
            shows(page, ".callers > p", "none visible to your token")


def earlier_servers(page):
    """tests/system/mesh/topology_compare_test.py shows that such servers cause this status."""
    script = """
    const real = window.fetch;
    window.fetch = (request) => request.url.includes("service-topology") ?
        Promise.resolve(new Response("", {status: 501})) : real(request);
    """
    with nodes(page, "h1"):
        write(page, instance("h1", "t-web"), sidecar("h1", "t-web", upstreams=["t-db"]))
        page.open("dc1/services")
        page.run(script)
        page.go("dc1/services/t-web")
        shows(page, ".callers > p", "unknown")
        shows(page, ".upstreams li", "t-db no instances intention unknown")
        page.see("need servers of proconsul")
        page.accessible()


def stored(page):
    return {one["SourceName"]: one for one in page.api("GET", "connect/intentions")}


def permissions_type(page, permissions):
    """Replace the permissions of t-web in the open editor."""
    entry = json.loads(page.value("Entry"))
    (own,) = (one for one in entry["Sources"] if one["Name"] == "t-web")
    own["Permissions"] = permissions
    page.fill("Entry", json.dumps(entry))


def permissions(page):
    header = {"Name": "x-team", "Prefix": MARKUP, "Invert": True, "IgnoreCase": True}
    rules = [
        {"Action": "deny", "HTTP": {"PathPrefix": "/admin", "Header": [header]}},
        {"Action": "allow", "HTTP": {"Methods": ["GET", "PUT"], "PathRegex": "/v[12]/.*"}},
    ]
    words = (
        f"deny path begins with /admin, unless header x-team begins with {MARKUP} in any case",
        "allow GET PUT, path matches /v[12]/.*",
    )
    sibling = {"SourceName": "t-job", "DestinationName": "t-db", "Meta": {"a": "b"}, **ALLOW}
    with nodes(page, "h1"), entries(page, HTTP):
        write(page, instance("h1", "t-db") + sidecar("h1", "t-db"))
        made = page.api("POST", "connect/intentions", sibling)
        page.open("dc1/intentions")
        page.click("New intention")
        options = "return [...arguments[0].list.options].map(o => o.value)"
        page.until("suggestions", lambda: "t-db" in page.run(options, page.find("input", "Source")))
        assert "t-db-sidecar-proxy" not in page.run(options, page.find("input", "Destination"))
        page.fill("Source", "t-web")
        page.fill("Destination", "t-db")
        page.click("Use HTTP permissions…")
        permissions_type(page, rules)
        with entries(page, intention("t-other", **{"t-job2": ALLOW})):
            page.accessible()
            page.click("Save")
            page.see("by request", within="main tbody")
        same(stored(page)["t-web"]["Permissions"], rules)
        same([stored(page)["t-job"][key] for key in ("ID", "Meta")], [made["ID"], {"a": "b"}])

        page.click("Edit", near="t-web")
        shows(page, "dialog .permissions li", *words)
        page.accessible()
        page.click("Edit HTTP permissions…")
        permissions_type(page, rules[1:])
        page.api("DELETE", "connect/intentions/" + made["ID"])
        page.click("Save")
        page.see("has changed or deleted the entry")
        same(list(stored(page)), ["t-web"])
        page.press(ESCAPE)

        page.click("t-db")
        shows(page, ".card .permissions li", *words)
        page.width(360)
        page.accessible()
        page.width(1280)
        page.go("dc1/intentions")
        page.click("Edit", near="t-web")
        page.api("PUT", "config", intention("t-db", **{"t-web": {"Action": "deny"}}))
        page.click("Save")
        page.see("was changed or deleted meanwhile")
        same(stored(page)["t-web"]["Action"], "deny")
        page.press(ESCAPE)

        page.click("Configuration entries")
        page.click("Edit", near="service-intentions")
        contains(page.value("Entry"), '"Action": "deny"')
        page.click("Delete…")
        page.click("Delete")
        page.gone("service-intentions", within="main")
        same(stored(page), {})


CASES = {
    "a transparent proxy has its upstreams, and they have it as a caller": transparent,
    "with earlier servers the picture says what it cannot know": earlier_servers,
    "HTTP permissions are made, read in full, and overwrite no other change": permissions,
}
