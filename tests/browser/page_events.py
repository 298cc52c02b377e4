"""User events on the page."""
from page import MARKUP


def fire(page):
    page.open("dc1/events")
    page.click("Fire an event")
    page.fill("Name", " ")
    assert not page.run("return document.querySelector('dialog form').checkValidity()")
    page.fill("Name", MARKUP)
    page.fill("Payload", "x" * 400)
    page.click("Fire")
    page.see("The event is larger than 512 bytes", within="dialog")
    assert "error occurred" not in page.text()
    page.fill("Payload", "-版本 " + MARKUP)
    page.fill("Node", "(")
    page.click("Fire")
    page.see("Invalid node filter")
    page.fill("Node", "s2")
    page.see("proconsul event", "-node=s2 -- '-版本")
    page.accessible()
    page.click("Fire")
    page.see("-版本 " + MARKUP, "Node: s2", within="main")
    page.api("PUT", "event/fire/e-binary", b"\x00\xff")
    page.see("0x00ff", within="main tbody tr:first-child")
    page.accessible()
    page.fill("Search events", "版本")
    page.gone("e-binary")
    page.open(page.address())
    page.click(MARKUP)
    page.see("-版本 " + MARKUP, "Fired", within="dialog")
    page.accessible()


def few_rights(page):
    page.login(page.token('event "e-open" { policy = "read" }'))
    for name in ("e-secret", "e-open"):
        page.api("PUT", "event/fire/" + name)
    page.open("dc1/events")
    page.see("e-open")
    page.click("Fire an event")
    page.fill("Name", "e-open")
    page.click("Fire")
    page.see("Permission denied")
    assert "e-secret" not in page.text()


CASES = {
    "events are fired, arrive live and are searched": fire,
    "a token with few rights sees only its events, and cannot fire": few_rights,
}
