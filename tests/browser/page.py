"""The management page as a user works it: by the words on the screen.

Every method waits for what it needs. While a modal dialog is open, click() and
fill() see only the dialog. Text matches if it is equal, or else if it begins alike.
"""
import base64
import functools
import itertools
import os
import re
import subprocess
import time

from harness import acls
from harness.programs import ROOT

# The setting of an agent that serves the UI. With UI_FROM_SOURCE=1, edits need no new build.
UI = {"ui_dir": f"{ROOT}/httpd/ui"} if os.environ.get("UI_FROM_SOURCE") else {"ui": True}
# If this ever becomes an element, check() fails.
MARKUP = "<img class=injected src=x onerror=alert(1)>\"'&amp;"
BACKSPACE, TAB, ENTER, CONTROL, ESCAPE = "\ue003", "\ue004", "\ue007", "\ue009", "\ue00c"
END, HOME, LEFT, UP, RIGHT, DOWN = "\ue010", "\ue011", "\ue012", "\ue013", "\ue014", "\ue015"

CLICKABLE = "a, button, summary, input[type=checkbox], input[type=radio], [role=tab], [role=treeitem]"
FIELDS = "input, textarea, select"
FIND = """
const [selector, text, near] = arguments;
const scope = [...document.querySelectorAll(":modal")].pop() ?? document;
const names = e => [e.ariaLabel, e.innerText, e.placeholder, e.title, ...[...e.labels ?? []].map(l => l.innerText)]
    .filter(Boolean).map(name => name.trim());
const distance = e => !e ? Infinity : e.textContent.includes(near) ? 0 : 1 + distance(e.parentElement);
const all = [...scope.querySelectorAll(selector)]
    .filter(e => (e.checkVisibility() || e.type === "file") && !e.disabled && distance(e) < Infinity)
    .sort((a, b) => distance(a) - distance(b));
if (text === null)
    return all[0];
return all.find(e => names(e).includes(text)) ?? all.find(e => names(e).some(name => name.startsWith(text)));
"""
# Returns the point at which to click the element that FIND finds. The page may move before the click
# arrives, so a click that hits something else is stopped. MISSED then tells that it must be repeated.
AIM = "const element = (function () {" + FIND + """}).apply(null, arguments);
if (!element)
    return null;
const reachable = () => {
    const box = [...element.getClientRects()].find(box => box.width && box.height) ?? element.getBoundingClientRect();
    const y = Math.floor(box.top + box.height / 2);
    // A narrow cell may cut a link off before its middle.
    return [box.left + box.width / 2, box.left + 4].map(x => ({x: Math.floor(x), y}))
        .find(({x, y}) => element.contains(document.elementFromPoint(x, y)));
};
if (!reachable())
    element.scrollIntoView({block: "center", inline: "nearest", behavior: "instant"});
const point = reachable();
if (!point)
    throw new Error("the element is covered");
window.clickGuard = event => {
    if (event.composedPath().includes(element))
        return void (window.clickGuard = null);
    event.preventDefault();
    event.stopImmediatePropagation();
};
addEventListener("click", clickGuard, {capture: true, once: true});
return point;
"""
MISSED = """
removeEventListener("click", window.clickGuard, {capture: true});
return Boolean(window.clickGuard);
"""
IN_SIGHT = """
const all = [...document.querySelectorAll(arguments[0])];
return all.length > 0 && all.every(e => {
    const {left, right, top, height} = e.getBoundingClientRect();
    return [left + 2, right - 2].every(x => e.contains(document.elementFromPoint(x, top + height / 2)));
});
"""
# A rule with a lower impact can find nothing serious, so it need not run.
AXE = """
const rules = Object.fromEntries(axe._audit.rules
    .filter(rule => ["minor", "moderate"].includes(rule.impact)).map(rule => [rule.id, {enabled: false}]));
return axe.run({rules, resultTypes: ["violations"], preload: false}).then(found => found.violations
    .filter(v => ["serious", "critical"].includes(v.impact))
    .map(v => `${v.id}: ${v.nodes[0].html.slice(0, 200)}: ${v.nodes[0].failureSummary}`));
"""


@functools.cache
def axe_source():
    folder = subprocess.check_output([f"{ROOT}/tests/lib/tool", "npm:axe-core"], text=True)
    with open(folder.strip() + "/axe.min.js") as file:
        return file.read()


class Page:
    """`agent` serves the page; `cluster` is a Federation, in which a case may start more agents."""

    def __init__(self, browser, cluster):
        self.browser, self.cluster, self.run = browser, cluster, browser.run
        self.servers = list(cluster.agents)
        self.agent = self.servers[0]

    def case_run(self, name, case):
        self.reset(re.sub(r"\W+", "-", name))
        case(self)
        self.check()

    def reset(self, name):
        """Begin a case: wide, light, in English, with the master token. Its screenshots get this name."""
        self.pictures = (f"{name}-{number}.png" for number in itertools.count(1))
        self.agent = self.servers[0]
        self.login(acls.MASTER)
        self.run("localStorage.clear()")
        self.appearance_reset()
        self.complaints()

    def appearance_reset(self):
        self.width(1280)
        self.theme("light")
        self.language("en")

    def api(self, method, path, body=None):
        """Call /v1/PATH with the master token, past the browser."""
        return acls.manage(self.agent, method, path, body)

    def token(self, rules):
        """The secret of a new token with these rules."""
        secret = acls.token(self.agent, acls.policy(self.agent, "p-" + os.urandom(4).hex(), rules))["SecretID"]
        acls.expect("ok", self.agent, secret, "acl/token/self")
        return secret

    def origin(self):
        return f"http://{self.agent.address}:8500"

    def login(self, secret):
        """Leave the page; from the next open() on it has this token, or none for ""."""
        self.browser.open(self.origin() + "/v1/status/leader")
        self.run("sessionStorage.clear(); if (arguments[0]) sessionStorage.token = arguments[0]", secret)

    def park(self):
        """Move the pointer away from where the last click left it: the page holds still under it."""
        self.browser.act("pointer", [{"type": "pointerMove", "x": 0, "y": 0, "duration": 0}])

    def open(self, path=""):
        self.park()
        self.browser.open(f"{self.origin()}/ui/{path}")

    def go(self, path):
        """Show another view as a link does, which costs far less than open()."""
        self.park()
        self.run("history.pushState(null, '', '/ui/' + arguments[0]); dispatchEvent(new Event('popstate'))", path)

    def address(self):
        """The path and query below /ui/."""
        return self.run("return location.pathname.slice(4) + location.search")

    def width(self, pixels, height=800):
        self.browser.devtools("Emulation.setDeviceMetricsOverride", width=pixels, height=height,
                              deviceScaleFactor=1, mobile=False)

    def theme(self, name):
        self.browser.devtools("Emulation.setEmulatedMedia", features=[
            {"name": "prefers-color-scheme", "value": name},
            {"name": "prefers-reduced-motion", "value": "reduce"}])

    def language(self, code):
        """Set the browser's language, for the next open()."""
        self.browser.devtools("Emulation.setUserAgentOverride", userAgent="test", acceptLanguage=code)

    def until(self, what, test, limit=20):
        """Returns test()'s first true result. Failures are tried again, as the page may be redrawing."""
        end, failure, pause = time.monotonic() + limit, "", 0.05
        while time.monotonic() < end:
            try:
                if got := test():
                    return got
            except AssertionError as error:
                failure = str(error)[:300]
            time.sleep(pause)
            pause = min(1.5 * pause, 0.3)
        raise AssertionError("\n".join([f"not within {limit} s: {what} {failure}", *self.complaints(),
                                        f"{self.address()} shows {self.text()[-1500:]!r}"]))

    def texts(self, selector):
        return self.run("return [...document.querySelectorAll(arguments[0])].map(e => e.innerText)", selector)

    def text(self, selector="body"):
        return "\n".join(self.texts(selector))

    def see(self, *texts, within="body", limit=20):
        """Wait for each text in turn. The page is read again only for a text that it lacked."""
        shown = None
        for text in texts:
            if shown is None or text not in shown:
                [shown] = self.until(f"{text!r} appears",
                                     lambda: [now for now in [self.text(within)] if text in now], limit)

    def gone(self, text, within="body", limit=20):
        self.until(f"{text!r} vanishes", lambda: text not in self.text(within), limit)

    def find(self, selector, text=None, near=""):
        """A visible element, for run(); of several, the one closest to the text `near`."""
        return self.until(f"{text or selector!r} is there", lambda: self.run(FIND, selector, text, near))

    def click(self, text=None, near="", selector=CLICKABLE):
        def attempt():
            if not (point := self.run(AIM, selector, text, near)):
                return False
            self.browser.click(point)
            return not self.run(MISSED)
        self.until(f"a click on {text or selector!r}", attempt)

    def fill(self, label, value):
        """Replace the text of a field, choose the option of a list, or pick the file at a path."""
        field = self.find(FIELDS, label)
        kind = self.run("return arguments[0].type", field)
        if kind == "file":
            self.browser.command(field, "value", text=value)
        elif kind == "select-one":
            self.browser.choose(self.until(f"the option {value!r}", lambda: self.run(
                "return [...arguments[0].options].find(o => [o.text, o.value].includes(arguments[1]))",
                field, value)))
        else:
            self.run("arguments[0].focus(); arguments[0].select()", field)
            self.browser.insert(value)

    def value(self, label):
        return self.run("return arguments[0].value", self.find(FIELDS, label))

    def press(self, *keys):
        """Press keys in turn; CONTROL + "s" presses both together."""
        actions = [{"type": way, "value": key} for chord in keys for way in ("keyDown", "keyUp") for key in chord]
        self.browser.act("key", actions)

    def screenshot(self):
        """Save the window as a picture, if the variable SCREENSHOTS names a folder."""
        if folder := os.environ.get("SCREENSHOTS"):
            os.makedirs(folder, exist_ok=True)
            with open(os.path.join(folder, next(self.pictures)), "wb") as file:
                file.write(base64.b64decode(self.browser.picture()))

    def in_sight(self, selector):
        """Wait until each of these elements is in the window, and neither of its ends is covered or cut off."""
        self.until(f"{selector!r} is in sight", lambda: self.run(IN_SIGHT, selector))

    def errors(self):
        """New errors of the console."""
        return [line for line in self.browser.call("POST", "/se/log", {"type": "browser"}) if line["level"] == "SEVERE"]

    def complaints(self):
        """New errors of the console, among them violations of the CSP. The API may refuse and fail."""
        return [line["message"] for line in self.errors()
                if line["source"] != "network" or "/ui/" in line["message"] and "/v1/" not in line["message"]]

    def check(self):
        """No script has failed, and no text has become markup. Runs after every case."""
        complaints = self.complaints()
        assert not complaints, "\n".join(complaints)
        assert not self.texts(".injected"), "text became markup"
        assert "rpc error" not in self.text(), "an error is shown raw"

    def accessible(self):
        """axe finds nothing serious, and the page is no wider than the window."""
        self.screenshot()
        self.check()
        if not self.run("return 'axe' in window"):
            self.browser.evaluate(axe_source())
        found = self.run(AXE)
        assert not found, "\n".join([self.address(), *found])
        assert self.run("return document.documentElement.scrollWidth <= innerWidth"), \
            f"{self.address()} scrolls sideways"
