"""The last hour on the page of a service."""

from page_health import check, instance, nodes, write

from harness.comparisons import same


def story(page):
    failure = check("t1", "told@t1", "critical", "told@t1")
    failure["Check"]["Check"]["Output"] = "<b>pool is empty</b>"
    with nodes(page, "t1"):
        write(page, instance("t1", "told", "passing"))
        write(page, [failure])
        page.open("dc1/services/told")
        page.see("2 events, 1 failure", within=".timeline")
        page.click(selector=".timeline summary")
        page.see("registered", "became critical", "<b>pool is empty</b>", within=".timeline")
        page.api("PUT", "catalog/maintenance/t1/told@t1?enable=true&reason=leaks")
        page.see("taken out of traffic", "leaks", within=".timeline")
        page.accessible()
        page.api("PUT", "catalog/deregister", {"Node": "t1", "ServiceID": "told@t1"})
        page.see("4 events", "deregistered", within=".timeline")
        same(len(page.texts(".timeline tbody tr")), 4)

        write(page, instance("t1", "told", "critical"))
        write(page, [failure])
        page.api("PUT", "catalog/deregister", {"Node": "t1", "ServiceID": "told@t1"})
        page.see("was critical until then", within=".timeline")
        same(sum("taken out" in row for row in page.texts(".timeline tbody tr")), 1)


CASES = {"a service shows its failures, its registrations and its removals": story}
