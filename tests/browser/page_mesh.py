"""Intentions and configuration entries on the page."""
import json

from page import MARKUP


def intention_make(page, source, destination):
    page.click("New intention")
    page.fill("Source", source)
    page.fill("Destination", destination)


def intentions(page):
    page.api("PUT", "catalog/register", {"Node": "m-node", "Address": "127.0.9.1", "Service": {"Service": "m-web"}})
    page.open("dc1/intentions")
    intention_make(page, "m-*", "m-db")
    page.until("the service is suggested", lambda: "m-web" in page.run(
        "return [...arguments[0].list.options].map(option => option.value)", page.find("input", "Source")))
    page.api("PUT", "catalog/deregister", {"Node": "m-node"})
    page.click("Save")
    page.see("cannot be used with partial values")
    page.fill("Source", "eng/m-web")
    page.fill("Action", "deny")
    page.click("Save")
    page.see("Ineffective denial", 'write "m-web" => "m-db"')
    page.fill("Action", "allow")
    page.fill("Source", "\u00a0m-web ")
    page.see("proconsul intention create -allow m-web m-db")
    page.fill("Description", MARKUP)
    page.accessible()
    page.click("Save")
    page.see(MARKUP, "allow", within="main tbody")
    page.click("Check a connection")
    page.fill("Source", "m-web")
    page.fill("Destination", "m-db")
    page.click("Check")
    page.see("m-web → m-db: allowed", "Decided by the intention m-web → m-db")
    page.click("m-web → m-db")
    page.fill("Action", "deny")
    page.click("Save")
    page.see("deny", within="main tbody")
    page.gone("allowed")
    page.width(360)
    page.accessible()
    page.click("m-db")
    page.see("m-web", "deny", within="main .card")
    page.click("Intentions")
    page.click("Edit", near="m-web")
    page.click("Delete…")
    page.click("Delete")
    page.see("No intentions to show")


def entries(page):
    entry = {"Kind": "service-defaults", "Name": MARKUP, "Protocol": "http"}
    page.open("dc1/intentions/entries")
    page.click("New entry")
    page.see("config write", within="dialog")
    page.fill("Entry", json.dumps({"PrivateKey": "-----BEGIN PRIVATE KEY-----"}))
    page.gone("config write", within="dialog")
    assert "curl" not in page.text("dialog")
    page.fill("Entry", json.dumps({**entry, "Colour": 1}))
    page.click("Save")
    page.see('invalid config key "Colour"')
    page.fill("Entry", json.dumps({"Kind": "http-route", "Name": "m-bad", "Hostnames": [".a.test"]}))
    page.click("Save")
    page.see('write "*.a.test"', within="dialog")
    page.fill("Entry", json.dumps(entry))
    page.accessible()
    page.click("Save")
    page.see(MARKUP, within="main tbody")
    page.click("Edit", near="service-defaults")
    page.api("PUT", "config", {**entry, "Protocol": "grpc"})
    page.click("Save")
    page.see("has changed or deleted the entry")
    assert page.api("GET", "config/service-defaults")[0]["Protocol"] == "grpc"
    page.click("Delete…")
    page.click("Delete")
    page.click("Compare again")
    page.gone("Nothing was written", within="dialog")
    page.click("Delete")
    page.see("No configuration entries to show")


def api_gateway(page):
    rules = [{"Services": [{"Name": "m-tcp"}]}]
    route = {"Kind": "http-route", "Name": "m-route", "Parents": [{"Name": MARKUP}], "Rules": rules}
    page.api("PUT", "config", route)
    page.open("dc1/intentions/entries")
    page.see("m-route", "InvalidDiscoveryChain", within="main tbody")
    page.click("Edit", near="m-route")
    page.see(MARKUP, "GatewayNotFound", "Rules[0] answers 500", within="dialog table")
    assert "Conditions" not in page.value("Entry")
    page.accessible()
    # The route's ModifyIndex rises with its status, which is no conflict.
    page.api("PUT", "config", {"Kind": "service-defaults", "Name": "m-tcp", "Protocol": "http"})
    page.click("Save")
    page.see("Entry saved")
    page.see("GatewayNotFound", within="main tbody")
    page.click("New entry")
    page.fill("Kind", "api-gateway")
    # The driver's choice fires no input event, as that of a user does.
    page.run("document.querySelector('dialog select').dispatchEvent(new Event('input'))")
    page.click("Save")
    page.see("edge", "Accepted", within="main tbody")

    page.api("PUT", "agent/service/register", {"Kind": "api-gateway", "Name": "edge"})
    page.open("dc1/services")
    page.see("API gateway", within="main tbody")
    page.api("PUT", "agent/service/deregister/edge")
    page.login(page.token('service "edge" { policy = "read" }'))
    page.open("dc1/intentions/entries")
    page.see("Routes and certificates: requires a token with mesh:read")
    assert "m-route" not in page.text()
    page.language("zh-CN")
    page.open("dc1/intentions/entries")
    page.see("已接受", "路由和证书")
    for entry in ("http-route/m-route", "api-gateway/edge", "service-defaults/m-tcp"):
        page.api("DELETE", "config/" + entry)


def few_rights(page):
    """A follower forwards the write, and adds its note to the error, which page.check() must not find."""
    leader = page.api("GET", "status/leader")
    page.agent = next(server for server in page.servers if server.address + ":8300" != leader)
    page.login(page.token('service "m-open" { policy = "read" }'))
    made = [page.api("POST", "connect/intentions", {"SourceName": "m-a", "DestinationName": name, "Action": "deny"})
            for name in ("m-secret", "m-open")]
    page.open("dc1/intentions")
    page.see("m-open")
    intention_make(page, "m-b", "m-open")
    page.click("Save")
    page.see("Permission denied")
    assert "m-secret" not in page.text()
    for intention in made:
        page.api("DELETE", "connect/intentions/" + intention["ID"])


CASES = {
    "intentions are made, checked, changed, shown with their service and deleted": intentions,
    "an entry is made, refuses to overwrite a newer one, and is deleted": entries,
    "gateways and routes show their conditions, or the right that is missing": api_gateway,
    "a token with few rights sees only its intentions, and cannot write": few_rights,
}
