"""Every destructive dialog, with a change of the state between opening and confirming it."""

from pathlib import Path

from page import ENTER, ESCAPE
from page_health import check, instance, nodes, shows, write
from page_keys import ask, compare, confirm, entries, hold, put, refused, release, stored

from harness.comparisons import same
from harness.conditions import certificate
from harness.waits import soon

LISTED = ".affected-row code:not(.diff code)"
ALERT = "dialog [role=alert]"


def stopped(page, verb, *differences):
    """Confirm, and see the difference instead of a write."""
    refused(page, verb, "Nothing was written, because these have changed")
    page.see(*differences, within=ALERT)


def again(page, verb):
    page.click("Compare again")
    page.gone("Nothing was written", within="dialog")
    confirm(page, verb)


def folder_deletion(page):
    put(page, {"rm/f/a": b"first", "rm/f/b": b"1", "rm/f/c": b"1"})
    page.api("PUT", "kv/rm/f/%FF", "1")
    page.open("dc1/kv/rm/")
    page.click("Select rm/f/")
    ask(page, "Delete…")
    put(page, {"rm/f/a": b"second", "rm/f/new": b"1"})
    page.api("DELETE", "kv/rm/f/c")
    stopped(page, "Delete", "first", "second", "affected toorm/f/new", "no longer affectedrm/f/c")
    page.accessible()
    same(len(stored(page, "rm/")), 4)
    again(page, "Delete")
    page.see("Deleted 4 keys")
    same(stored(page, "rm/"), {})


def interruptions(page):
    def first_batch(meanwhile=lambda: None, is_lost=False):
        hold(page, "delete-cas")
        page.click("Delete", selector="dialog .primary")
        release(page, meanwhile, is_lost)

    put(page, {f"cut/f/k{i:03}": b"1" for i in range(130)})
    page.open("dc1/kv/cut/")
    page.click("Select cut/f/")
    ask(page, "Delete…")
    first_batch(is_lost=True)
    page.see("not known whether the request was carried out", within=ALERT)
    refused(page, "Delete", "Nothing more was written")
    page.in_sight(ALERT + " .affected")
    page.click("Compare again")
    page.see("Delete 66 keys", within="dialog h2")
    first_batch(lambda: put(page, {"cut/f/k070": b"2"}))
    page.see("Somebody else has changed cut/f/k070", within=ALERT)
    page.click("Compare again")
    page.gone("Somebody else", within="dialog")
    first_batch(lambda: page.click("Cancel"))
    page.see("because the dialog was closed", "Stopped after 64 of 66", within="dialog")
    same(list(stored(page, "cut/f/")), ["k128", "k129"])


def double_click_ends_on(page, verb):
    """Send the second half of a double click that has begun before the dialog opened."""
    point = page.run(
        "arguments[0].scrollIntoView(); const { x, y } = arguments[0].getBoundingClientRect();"
        "return { x: x + 5, y: y + 5 }",
        page.find("dialog .primary", verb),
    )
    for step in "mousePressed", "mouseReleased":
        page.browser.devtools(
            "Input.dispatchMouseEvent", type=step, button="left", clickCount=2, **point
        )


def move(page):
    put(page, {f"mv/from/k{i:02}": b"old" for i in range(60)})
    put(page, {"mv/from/password": b"same", "mv/to/password": b"same"})
    page.open("dc1/kv/mv/")
    page.click("Select mv/from/")
    ask(page, "Move…")
    page.fill("New name", "mv/to/")
    compare(page)
    page.run("window.submits = 0; addEventListener('submit', () => submits++)")
    double_click_ends_on(page, "Move")
    page.fill("Search this list", "PASS")
    page.see("unchangedmv/to/password and deletes mv/from/password", "hides 60", within="dialog")
    page.press(ENTER)
    page.click("Include mv/to/password")
    page.press(ENTER)
    page.see("Move 60 keys", within="dialog h2")
    same(page.run("return submits"), 0)
    put(page, {"mv/from/k50": b"newer"})
    stopped(page, "Move", "mv/to/k50", "The source has been written", "newer")
    same(stored(page, "mv/to/"), {"password": b"same"})
    again(page, "Move")
    same(stored(page, "mv/from/"), {"password": b"same"})
    same(stored(page, "mv/to/")["k50"], b"newer")


def copy(page):
    put(page, {"cp/from": b"old"})
    page.open("dc1/kv/cp/from/edit")
    ask(page, "Copy to…")
    page.fill("New name", "cp/to")
    compare(page)
    put(page, {"cp/from": b"newer"})
    stopped(page, "Copy", "newer")
    same(stored(page, "cp/"), {"from": b"newer"})


def undoing(page):
    values = {f"k{i:02}": b"%d" % i for i in range(70)}
    put(page, {"undo/web/port": b"80", **{"undo/app/" + k: v for k, v in values.items()}})
    page.open("dc1/kv/undo/")
    page.click("Select undo/app/")
    ask(page, "Delete…")
    confirm(page, "Delete")
    last = page.api("GET", "kv/undo/?recurse&history&limit=1")["Versions"][0]
    put(page, {"undo/web/port": b"443", "undo/web/new": b"1"})
    page.go(f"dc1/kv/undo/?history&version={last['Index']}/{last['Key']}")
    ask(page, "Roll back to before this change…")
    page.see("Roll undo/ back", "deletes 1, overwrites 1, restores 70", within="dialog")
    same(page.texts(LISTED)[:3], ["undo/web/new", "undo/web/port", "undo/app/k00"])
    put(page, {"undo/web/port": b"8443"})
    stopped(page, "Roll back", "undo/web/port", "8443")
    page.press(ESCAPE)

    ask(page, "Restore undo/app/…")
    page.see("Restore 70 keys", within="dialog h2")
    put(page, {"undo/app/k69": b"mine"})
    stopped(page, "Restore", "undo/app/k69", "mine")
    same(stored(page, "undo/app/"), {"k69": b"mine"})
    page.press(ESCAPE)
    ask(page, "Restore undo/app/…")
    confirm(page, "Restore")
    same(stored(page, "undo/app/"), {**values, "k69": b"mine"})
    same(stored(page, "undo/web/"), {"port": b"8443", "new": b"1"})


def addresses(page, service):
    return sorted(row["ServiceAddress"] for row in page.api("GET", "catalog/service/" + service))


def catalog_instances(page):
    def rd(number, status, host):
        return instance("d1", "rd", status, ID=f"rd-{number}", Address=f"192.0.2.{host}")

    with nodes(page, "d1"):
        write(page, rd(1, "passing", 1), rd(2, "critical", 2), rd(3, "critical", 3))
        write(page, [check("d1", "rd-1", "critical", "rd-1")])
        page.api("PUT", "catalog/floors/rd?percent=50")
        page.open("dc1/services/rd")
        page.see("3 critical")
        page.click("Select all critical")
        ask(page, "Deregister…")
        page.see("These instances still get traffic:\nrd-1 on d1", within="dialog")
        page.api("DELETE", "catalog/floors/rd")
        write(page, [check("d1", "rd-1", "passing", "rd-1")], rd(2, "critical", 9))
        stopped(page, "Deregister", "rd-1 on d1", "passing", "rd-2 on d1", "192.0.2.9:80")
        same(len(addresses(page, "rd")), 3)
        page.click("Compare again")
        page.gone("Nothing was written", within="dialog")
        page.click("Include rd-1 on d1")
        page.gone("still get traffic", within="dialog")
        confirm(page, "Deregister")
        same(addresses(page, "rd"), ["192.0.2.1"])

        page.go("dc1/services/rd/instances/d1/rd-1")
        ask(page, "Deregister")
        write(page, rd(1, "passing", 7))
        stopped(page, "Deregister", "192.0.2.7:80")
        page.go("dc1/nodes/d1")
        ask(page, "Remove")
        shows(page, LISTED, "d1", "rd-1 on d1")
        write(page, rd(4, "passing", 4))
        stopped(page, "Remove", "now affected toord-4 on d1")
        same(addresses(page, "rd"), ["192.0.2.4", "192.0.2.7"])


def narrow_tokens(page):
    """The right to write the node suffices, and so does the right to write the service."""
    reader = 'node_prefix "" { policy = "read" } service_prefix "" { policy = "read" } '
    with nodes(page, "d2"):
        for rule in 'service "narrow"', 'node "d2"':
            write(page, instance("d2", "narrow", ID="n-1"))
            page.login(page.token(reader + rule + ' { policy = "write" }'))
            page.open("dc1/services/narrow/instances/d2/n-1")
            ask(page, "Deregister")
            confirm(page, "Deregister")
            same(addresses(page, "narrow"), [])

        write(page, instance("d2", "narrow", ID="n-1"), instance("d2", "narrow", ID="n-2"))
        page.see("n-2", within="main tbody")
        page.click("Select all")
        ask(page, "Deregister…")
        hold(page, "catalog/deregister")
        page.click("Deregister", selector="dialog .primary")
        redeployed = instance("d2", "narrow", ID="n-2", Address="192.0.2.9")
        release(page, lambda: write(page, redeployed))
        page.see("n-2 on d2 has recovered, or was registered again", "after 1 of 2", within=ALERT)
        same(addresses(page, "narrow"), ["192.0.2.9"])


def agent_instances(page):
    def register(number, host):
        body = {"Name": "ag", "ID": f"ag-{number}", "Address": f"192.0.2.{host}"}
        page.api("PUT", "agent/service/register", {**body, "Check": {"TTL": "1h"}})

    def overtaken(change):
        """The change comes after the comparison, and just before the agent is asked."""
        hold(page, "agent/health/service/id/ag-2")
        page.click("Deregister", selector="dialog .primary")
        release(page, change)
        page.see("ag-2 on s1 has recovered, or was registered again", within=ALERT)

    register(1, 1)
    register(2, 2)
    try:
        page.open("dc1/services/ag")
        page.see("2 critical")
        page.click("Select all critical")
        ask(page, "Deregister…")
        overtaken(lambda: register(2, 9))
        page.see("Stopped after 1 of 2. These were done:", "ag-1 on s1", within=ALERT)
        soon(lambda: addresses(page, "ag"), ["192.0.2.9"])
        page.click("Compare again")
        page.see("Deregister 1 instance", "192.0.2.9", within="dialog")
        overtaken(lambda: page.api("PUT", "agent/check/pass/service:ag-2"))
        assert "ag-2" in page.api("GET", "agent/services")
    finally:
        page.api("PUT", "agent/service/deregister/ag-2")


def sessions(page):
    session = page.api("PUT", "session/create", {"Behavior": "delete", "LockDelay": "0s"})["ID"]
    put(page, {"locked/a": b"old"}, "lock", Session=session)
    page.open("dc1/nodes/s1")
    page.click("Release", near="locked/a")
    page.find("dialog h2")
    put(page, {"locked/a": b"newer"}, "lock", Session=session)
    stopped(page, "Release", "newer")
    page.press(ESCAPE)
    page.click("Destroy", near=session)
    shows(page, LISTED, "session " + session, "locked/a")
    put(page, {"locked/b": b"1"}, "lock", Session=session)
    page.see("locked/b", within="main")
    stopped(page, "Destroy", "now affected toolocked/b")
    same([entry["Session"] for entry in entries(page, "locked/")], [session] * 2)
    again(page, "Destroy")
    same(stored(page, "locked/"), {})


def mesh_objects(page):
    entry = {"Kind": "service-defaults", "Name": "dialog", "Protocol": "http"}
    page.api("PUT", "config", entry)
    page.open("dc1/intentions/entries?search=dialog")
    page.click("Edit")
    page.click("Delete…")
    page.api("PUT", "config", {**entry, "Protocol": "grpc"})
    stopped(page, "Delete", "grpc")
    again(page, "Delete")
    same(page.api("GET", "config/service-defaults?filter=Name==dialog"), [])

    # The list hides the private key, and that is no change.
    key, pem = (Path(page.cluster.folder, "dialog" + ending) for ending in (".key", ".pem"))
    both = Path(certificate(pem, 90)).read_text()
    pair = {"Certificate": both.removesuffix(key.read_text()), "PrivateKey": key.read_text()}
    page.api("PUT", "config", {"Kind": "inline-certificate", "Name": "dialog", **pair})
    page.see("inline-certificate", within="main tbody")
    page.click("Edit")
    page.click("Delete…")
    confirm(page, "Delete")

    intention = {"SourceName": "dialog", "DestinationName": "dialog-db", "Action": "allow"}
    path = "connect/intentions/" + page.api("POST", "connect/intentions", intention)["ID"]
    page.go("dc1/intentions?search=dialog")
    page.click("Edit")
    page.click("Delete…")
    page.api("PUT", path, {**intention, "SourceType": "consul", "Action": "deny"})
    stopped(page, "Delete", "deny")
    again(page, "Delete")
    page.gone("dialog-db", within="main")


def queries_and_floors(page):
    query = {"Name": "dialog", "Service": {"Service": "before"}}
    own = page.api("POST", "query", query)["ID"]
    page.open("dc1/queries/" + own)
    ask(page, "Delete")
    page.api("PUT", "query/" + own, {**query, "Service": {"Service": "after"}})
    stopped(page, "Delete", "after")
    page.api("DELETE", "query/" + own)
    page.click("Compare again")
    page.see("Nothing to remove", within="dialog")

    page.api("PUT", "catalog/floors/dialog?percent=50")
    page.go("dc1/services/dialog")
    ask(page, "Remove protection")
    page.api("PUT", "catalog/floors/dialog?percent=70")
    stopped(page, "Remove", "70")
    again(page, "Remove")
    same(page.api("GET", "catalog/floors"), [])


def access_objects(page):
    policy = page.api("PUT", "acl/policy", {"Name": "dialog"})
    links = {"Policies": [{"ID": policy["ID"]}]}
    page.open("dc1/acls/policies/" + policy["ID"])
    ask(page, "Delete")
    role = page.api("PUT", "acl/role", {"Name": "late-role", **links})
    token = page.api("PUT", "acl/token", {"Description": "late token", **links})
    stopped(page, "Delete", "late-role", "late token")
    for view, path, old in (
        ("roles/" + role["ID"], "acl/role/" + role["ID"], role),
        ("tokens/" + token["AccessorID"], "acl/token/" + token["AccessorID"], token),
    ):
        page.go("dc1/acls/" + view)
        ask(page, "Delete")
        page.api("PUT", path, {**old, "Description": "in use"})
        stopped(page, "Delete", "in use")
        assert token["SecretID"] not in page.text("dialog")
        page.api("DELETE", path)
    page.api("DELETE", "acl/policy/" + policy["ID"])


CASES = {
    "deleting a folder spares keys that were changed or added meanwhile": folder_deletion,
    "a lost answer, a late change and Cancel each stop the batches, and are told": interruptions,
    "a move lists each source, takes no stray click, and writes nothing after a change": move,
    "a copy does not write an outdated value": copy,
    "a rollback names all that it undoes, and a deleted folder is restored alone": undoing,
    "instances of the catalog and a node stay if they have changed": catalog_instances,
    "a token that may write only the node or only the service deregisters": narrow_tokens,
    "an agent's instance is read again just before it is removed": agent_instances,
    "a lock and a session stay if their keys have changed": sessions,
    "an entry and an intention stay if they have changed": mesh_objects,
    "a query and a floor stay if they have changed": queries_and_floors,
    "a policy with new users stays, and so do a changed role and token": access_objects,
}
