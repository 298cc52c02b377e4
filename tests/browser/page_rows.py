"""The rows of instances: their order, their causes, their buttons, and how they hold still."""

from page import ESCAPE
from page_health import check, instance, nodes, shows, write

from harness import acls
from harness.comparisons import same

NAMES = ".list td:first-child"
LONG = "settlement-reconciliation-worker-for-european-card-payments"
REFUSED = (
    f'Get "http://127.0.0.1:9/{LONG}/ready": dial tcp 127.0.0.1:9: connect: connection refused'
)

# Returns whether the last characters of each of these texts are on the screen, and not cut off.
READABLE = """
const [selector, ...texts] = arguments, scope = document.querySelector(selector);
return texts.every(text => {
    const walker = document.createTreeWalker(scope, NodeFilter.SHOW_TEXT);
    while (walker.nextNode() && !walker.currentNode.data.endsWith(text));
    const node = walker.currentNode, range = new Range();
    if (!node.data?.endsWith(text))
        return false;
    range.setStart(node, node.length - 1);
    range.setEnd(node, node.length);
    scrollBy(0, range.getBoundingClientRect().y - innerHeight / 2);
    const {x, y, width, height} = range.getBoundingClientRect();
    return document.elementFromPoint(x + width / 2, y + height / 2) === node.parentElement;
});
"""


def readable(page, selector, *texts):
    page.until(f"{texts} can be read", lambda: page.run(READABLE, selector, *texts))


def failing(node, own, output):
    operation = check(node, own, "critical", own)
    operation["Check"]["Check"]["Output"] = output
    return [operation]


def order(page):
    with nodes(page, "r1", "r2", "r3"):
        write(
            page,
            *(instance("r1", f"app{n:02}") for n in range(60)),
            instance("r1", "app58", "warning"),
            instance("r1", "app59", "critical"),
            instance("r2", "app00"),
            instance("r3", "app00", "warning"),
            [check("r2", "disk", "passing"), check("r2", "fan", "warning")],
        )
        page.api("PUT", "catalog/maintenance/r1/app57@r1?enable=true")
        page.open("dc1/nodes/r1")
        first = "app59@r1", "app58@r1", "app57@r1", "app00@r1"
        shows(page, ".list tr:nth-child(-n+4) td:first-child", *first)
        page.run("scrollTo(0, 1e6)")
        readable(page, ".list", "app56@r1")
        page.api("PUT", "catalog/maintenance/r1/app57@r1?enable=false")
        page.go("dc1/services/app00")
        shows(page, NAMES, "app00@r2", "app00@r3", "app00@r1")
        page.go("dc1/nodes/r2")
        shows(page, ".checks small", "fan", "disk")
        page.go("dc1/nodes?search=127.0.9.1")
        shows(page, NAMES, "r2", "r1", "r3")


def whole(page):
    own, body = f"{LONG}@r1", "HTTP GET: 503 Output: " + "<p>words</p> " * 200 + "the pool is empty"
    with nodes(page, "r1"):
        write(page, instance("r1", LONG), failing("r1", own, REFUSED), instance("r1", "pool"))
        write(page, failing("r1", "pool@r1", body))
        page.open("dc1/nodes/r1")
        readable(page, ".list", own, LONG, REFUSED)
        page.click(selector=".folding summary")
        page.width(360)
        readable(page, ".list", own, LONG, REFUSED, body)
        page.go("dc1/services?node=r1")
        readable(page, ".list", LONG)
        page.go("dc1/overview?faults=all")
        readable(page, ".verdict", REFUSED)
        page.click(selector=".folding summary")
        readable(page, ".verdict", body)


def links_agree(page):
    """Each link opens the instances that it has counted, and none whose address or tag is alike."""
    places = ["10.0.7.7:80", "10.0.7.7:8080", "10.0.7.70:80", "110.0.7.7:80", "DB.Example.com:80"]
    for n, (host, port) in enumerate(place.split(":") for place in places):
        write(
            page, instance("r1", "like", ID=f"e{n}", Address=host, Port=int(port), Tags=places[:1])
        )
    for words, link, *found in (
        ("10.0.7.7:80", "1 instance at", "e0"),
        ("10.0.7.7", "2 instances at", "e0", "e1"),
        ("like 8080", "1 instance at", "e1"),
        ("http://10.0.7.7:8080/a?b", "1 instance at", "e1"),
        ("db.example.com", "1 instance at", "e4"),
    ):
        page.go("dc1/services")
        page.fill("Search", words)
        page.click(f"{link} {words.split()[-1]}")
        shows(page, NAMES, *found)
    page.fill("Address", "Any address")
    page.fill("Search", "10.0.7.7:8080")
    shows(page, NAMES, "e1")


def addresses(page):
    def finds(words, *rows):
        page.fill("Search", words)
        shows(page, NAMES, *rows)

    with nodes(page, "r1"):
        write(
            page,
            instance("r1", "at-a", ID="a1", Address="192.0.2.1"),
            instance("r1", "at-a", "critical", ID="a2", Address="192.0.2.12"),
            instance("r1", "at-b", ID="b1", Address="192.0.2.12", Port=81),
            instance("r1", "at-c", ID="c1", Address="2001:db8::1"),
            instance("r1", "at-d", ID="d1"),
        )
        page.open("dc1/services?search=192.0.2.1")
        shows(page, NAMES, "at-a 1 instance at 192.0.2.1")
        finds("192.0.2. -a", "at-a 2 instances at 192.0.2.")
        finds("[2001:db8::1]:80", "at-c 1 instance at [2001:db8::1]:80")
        finds("at- 127.0.9.1", "at-d 1 instance at 127.0.9.1")
        finds("192.0.2.12:82")
        page.see("Nothing matches")
        write(page, instance("r1", "at-b", ID="b2", Address="192.0.2.12", Port=82))
        page.click("1 instance at 192.0.2.12:82")
        shows(page, NAMES, "b2")
        links_agree(page)

        page.language("zh-CN")
        page.width(390)
        page.open("dc1/nodes/r1")
        page.fill("搜索实例", "192.0.2.12")
        shows(page, NAMES, "a2", "b1", "b2")
        page.click("选择所有严重实例", selector=".filters button")
        page.see("已选 1 项")
        page.accessible()


def out(page):
    return [
        mark["ServiceID"] for mark in page.api("GET", "catalog/maintenance") if mark["Registered"]
    ]


def traffic(page):
    with nodes(page, "r1"):
        write(page, instance("r1", "tap", ID="tap-1"), instance("r1", "tap", ID="tap-2"))
        page.open("dc1/services/tap")
        page.click("Take out", near="tap-2")
        page.see("tap-2 on r1", within="dialog h2")
        page.click("Take out of traffic")
        page.find("button", "Put back")
        same(out(page), ["tap-2"])
        page.park()
        shows(page, NAMES, "tap-2", "tap-1")
        page.see("Put back", within=":focus")

        page.api("PUT", "catalog/maintenance/r1/tap-1?enable=true")
        page.go("dc1/nodes/r1")
        page.click("Put back into traffic: tap-2")
        page.see("-service=tap-2", within="dialog")
        page.click("Put back into traffic")
        page.find("button", "Take out")
        same(out(page), ["tap-1"])

        page.login(page.token('service "tap" { policy = "read" } node "r1" { policy = "read" }'))
        page.open("dc1/nodes/r1")
        page.click("Take out")
        page.click("Take out of traffic")
        page.see(acls.DENIED, within="dialog")
        page.api("PUT", "catalog/maintenance/r1/tap-1?enable=false")


def pointer(page, *actions):
    mouse = {"type": "pointer", "id": "mouse", "actions": actions}
    page.browser.call("POST", "/actions", {"actions": [mouse]})


def still(page):
    def click_hits(own):
        pointer(page, {"type": "pointerDown", "button": 0}, {"type": "pointerUp", "button": 0})
        page.see(f"-service={own}", within="dialog")
        page.press(ESCAPE)
        page.gone("-service", within="dialog")

    def aim(own):
        button = page.find("button", "Take out of traffic: " + own)
        pointer(page, {"type": "pointerMove", "origin": button, "x": 0, "y": 0, "duration": 0})

    with nodes(page, "r1"):
        write(page, *(instance("r1", "row", ID=own) for own in "bcde"))
        page.open("dc1/services/row")
        aim("d")
        write(page, failing("r1", "c", REFUSED), failing("r1", "e", REFUSED))
        write(page, instance("r1", "row", "critical", ID="a"))
        shows(page, NAMES, *"bcdea")
        click_hits("d")
        page.park()
        shows(page, NAMES, *"acebd")

        aim("b")
        write(page, instance("r1", "row", ID="c"))
        page.api("PUT", "catalog/deregister", {"Node": "r1", "ServiceID": "a"})
        shows(page, NAMES, *"cebd")
        click_hits("b")
        page.park()
        shows(page, NAMES, *"ebcd")

        aim("b")
        page.api("PUT", "catalog/deregister", {"Node": "r1", "ServiceID": "b"})
        shows(page, ".list [inert] td:first-child", "b")
        page.park()
        shows(page, NAMES, *"ecd")


CASES = {
    "failing instances, checks and nodes come first": order,
    "long names and causes can be read in full": whole,
    "services and a node's instances are found by their addresses": addresses,
}
SLOW_CASES = {
    "each row is taken out of traffic and put back": traffic,
    "a row stays under the pointer while others change": still,
}
