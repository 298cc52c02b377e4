"""Prepared queries on the page."""
from page import ESCAPE, MARKUP


def stored(page):
    """The query that the page shows, as the servers have it."""
    return page.api("GET", "query/" + page.address().split("?")[0].split("/")[-1])[0]


def show(page, **query):
    page.open("dc1/queries/" + page.api("POST", "query", query)["ID"])


def life(page):
    for port, tags in ((7001, [MARKUP]), (7002, [MARKUP, "old"])):
        page.api("PUT", "catalog/register", {"Node": "q-node", "Address": "127.0.9.1", "Service": {
            "ID": f"q-{port}", "Service": "q-db", "Port": port, "Tags": tags}})
    page.open("dc1/queries")
    page.click("New query")
    page.fill("Name", MARKUP)
    page.click("Save")
    page.see("Must provide a Service name", "curl -X POST")
    page.fill("Service", "q-db")
    page.fill("Tags", MARKUP + ", !old")
    page.click("More")
    page.accessible()
    page.click("Save")
    page.see("Definition")
    page.click("Run")
    page.see("1 instance of q-db in dc1", "127.0.9.1:7001", "/execute")
    page.accessible()
    page.click("Edit")
    page.fill("Tags", "")
    page.fill("Name", "q-renamed")
    page.click("Save")
    page.see("q-renamed", within="h1")
    page.click("Run")
    page.see("2 instances")
    page.fill("At most", "1")
    page.click("Run")
    page.open(page.address())
    page.see("1 instance of")
    page.click("Delete")
    page.click("Delete")
    page.see("Query deleted")
    assert "q-renamed" not in [query["Name"] for query in page.api("GET", "query")]
    page.api("PUT", "catalog/deregister", {"Node": "q-node"})


def template(page):
    page.open("dc1/queries?search=q-geo")
    page.see("No quer")
    page.api("POST", "query", {
        "Name": "q-geo-", "DNS": {"TTL": "5s"},
        "Template": {"Type": "name_prefix_match", "Regexp": "^q-geo-(.*)$", "RemoveEmptyTags": True},
        "Service": {"Service": "${match(1)}-svc", "Tags": ["a,b"], "NodeMeta": {"rack": "x=1"}, "Near": "_agent",
                    "OnlyPassing": True, "Failover": {"NearestN": 2, "Datacenters": ["dc2"]}}})
    page.see("nearest 2, dc2")
    page.accessible()
    page.click("q-geo-*")
    page.fill("Name or ID", "q-geo-mail")
    page.click("Explain")
    page.see("mail-svc")
    page.click("Run")
    page.see("0 instances of mail-svc")
    before = stored(page)
    page.click("Edit")
    page.fill("DNS TTL", "9s")
    page.click("Save")
    page.see("Query saved")
    after = stored(page)
    assert after == {**before, "DNS": {"TTL": "9s"}, "ModifyIndex": after["ModifyIndex"]}, after


def conflict(page):
    show(page, Name="q-both", Service={"Service": "first"})
    page.click("Edit")
    page.api("PUT", "query/" + stored(page)["ID"], {"Name": "q-both", "Service": {"Service": "theirs"}})
    page.click("Save")
    page.see("Somebody else changed the query")
    page.press(ESCAPE)
    page.see("theirs")


def few_rights(page):
    page.login(page.token('query "q-lent" { policy = "read" }'))
    lent = page.token('service "consul" { policy = "read" } node "s1" { policy = "read" }')
    show(page, Name="q-lent", Token=lent, Service={"Service": "consul"})
    page.click("Edit")
    page.click("Save")
    page.see("not allowed to read this query's token")
    page.fill("Token", "")
    page.click("Save")
    page.see("Permission denied")
    page.login("")
    page.open("dc1/queries")
    page.see("No queries to show")
    page.click("Run by name")
    page.fill("Name or ID", "q-lent")
    page.click("Run")
    page.see("1 instance of consul")
    page.click("Explain")
    page.see("Permission denied")


CASES = {
    "a query is made, run, edited and deleted": life,
    "a template appears, is explained, and an edit keeps its other fields": template,
    "an edit does not overwrite another": conflict,
    "a token with few rights runs a query, and cannot change it": few_rights,
}
