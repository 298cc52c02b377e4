"""The view of the servers' load, and the floor of a service."""

from page import MARKUP
from page_health import check, instance, nodes, write

from harness import acls
from harness.comparisons import same


def load(page):
    policy = acls.policy(page.agent, "load", 'key_prefix "load/" { policy = "read" }')
    made = page.api("PUT", "acl/token", {"Description": MARKUP, "Policies": [{"Name": "load"}]})
    accessor, secret = made["AccessorID"], made["SecretID"]
    limit = f"operator/limits/token/{accessor}"
    page.api("PUT", "kv/load/" + 10 * "a", b"x" * 400000)
    # httpd would answer equal reads from its cache, and the servers would not count them.
    for size in range(10):
        acls.expect("ok", page.agent, secret, f"kv/load/{size * 'a'}?recurse")
    page.open("dc1/load")
    page.see("on 3 of 3 servers", "proconsul limit")
    page.fill("Order", "By bytes")
    page.see(accessor, MARKUP, "KVS.List", "load/", within=".heaviest")
    shares = page.texts(".card:first-child > .heaviest [data-title=Share]")
    same(shares, sorted(shares, key=lambda share: -int(share.split()[0])))
    same(page.address(), "dc1/load?by=bytes")
    page.api("PUT", limit + "?write=7")
    page.see(accessor, within=".limits")
    same(page.texts(".limits td")[1:3], ["any", "7"])
    page.api("DELETE", limit)
    assert secret not in page.text()
    page.width(360)
    page.accessible()
    page.login(secret)
    page.open("dc1/load")
    page.see("requires a token with operator:read")
    page.api("DELETE", "kv/load/?recurse")
    page.api("DELETE", "acl/token/" + accessor)
    page.api("DELETE", "acl/policy/" + policy["ID"])


def floor(page):
    def floors():
        return [(one["Name"], one["Percent"]) for one in page.api("GET", "catalog/floors")]

    with nodes(page, "f1", "f2"):
        write(page, instance("f1", "cart"), instance("f2", "cart"))
        page.open("dc1/services/cart")
        page.click("Protect from mass failure")
        page.fill("Percent", "60")
        page.see("the primary of a database", "proconsul protect -service=cart -floor=60")
        page.click("Set")
        page.see("Protected when less than 60 % of instances are healthy")
        same(floors(), [("cart", 60)])
        assert not page.text(".holding")
        write(page, [check("f1", "cart@f1", "critical", "cart@f1")])
        page.see("The protection from mass failure is in effect", "1 critical")
        page.width(360)
        page.accessible()
        page.click("Remove protection")
        page.click("Remove")
        page.gone("The protection from mass failure is in effect")
        page.see("Protect from mass failure")
        same(floors(), [])


CASES = {
    "a heavy token is shown with its limit; a missing right is named": load,
    "a floor is set, is marked while it holds, and is removed": floor,
}
