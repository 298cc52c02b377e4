"""A headless Chromium for tests, driven over W3C WebDriver.

    with Browser() as browser:
        browser.open("http://127.0.0.1:8500/")
        title = browser.run("return document.title")
"""
import contextlib
import http.client
import json
import os
import re
import shutil
import signal
import socket
import subprocess
import tempfile

# The browser resolves no names, so it reaches nothing but the test's own addresses.
FLAGS = ["--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-sync",
         "--disable-background-networking", "--disable-component-update", "--disable-dev-shm-usage",
         "--no-proxy-server", "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.*"]
# Tests load a hundred pages. These spare each load a new process, and the browser its own pages.
FLAGS += ["--disable-site-isolation-trials", "--disable-software-rasterizer",
          "--disable-features=BackForwardCache,RenderDocument,ProactivelySwapBrowsingInstance,"
          "SpareRendererForSitePerProcess,WebUIOmniboxPopup,WebUIOmniboxAimPopup,PreloadTopChromeWebUI"]
# These save CPU time: the browser paints no toolbar, and its services need no messages between processes.
FRUGAL = ["--kiosk", "--in-process-gpu", "--enable-features=NetworkServiceInProcess2"]


class Browser:
    def __init__(self, more_flags=()):
        self.more_flags = more_flags

    def __enter__(self):
        with contextlib.ExitStack() as held:
            folder = held.enter_context(
                tempfile.TemporaryDirectory(prefix="proconsul-browser-", ignore_cleanup_errors=True))
            # Without IPv6, chromedriver would not say which port it has chosen.
            with socket.create_server(("127.0.0.1", 0)) as free:
                port = free.getsockname()[1]
            driver = held.enter_context(subprocess.Popen(
                ["chromedriver", f"--port={port}"], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL,
                text=True, start_new_session=True, env={**os.environ, "HOME": folder, "TMPDIR": folder}))
            held.callback(os.killpg, driver.pid, signal.SIGKILL)
            ports = (re.search(r"successfully on port (\d+)", line) for line in driver.stdout)
            self.port, self.session = int(next(filter(None, ports))[1]), "/session"
            flags = [*FLAGS, *self.more_flags, f"--user-data-dir={folder}/profile"]
            if os.geteuid() == 0:
                flags.append("--no-sandbox")
            options = {"goog:chromeOptions": {"binary": shutil.which("chromium"), "args": flags}}
            self.session += "/" + self.call("POST", "", {"capabilities": {"alwaysMatch": options}})["sessionId"]
            self.held = held.pop_all()
        return self

    def __exit__(self, *_):
        self.held.close()

    def call(self, method, path, body=None):
        """Send a command of WebDriver to the session; returns its value."""
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.port, timeout=120)) as connection:
            connection.request(method, self.session + path, None if body is None else json.dumps(body))
            answer = connection.getresponse()
            value = json.load(answer)["value"]
        assert answer.status == 200, value["message"]
        return value

    def open(self, url):
        self.call("POST", "/url", {"url": url})

    def run(self, script, *arguments):
        """Run the body of a function in the page; returns its result."""
        return self.call("POST", "/execute/sync", {"script": script, "args": arguments})

    def evaluate(self, source):
        """Run a whole script, whatever the page's Content-Security-Policy says."""
        self.devtools("Runtime.evaluate", expression=source)

    def act(self, kind, actions):
        """Perform WebDriver's actions of the "pointer" or of the "key"s."""
        self.call("POST", "/actions", {"actions": [{"type": kind, "id": kind, "actions": actions}]})

    def click(self, point):
        """Click with the mouse. WebDriver's own command for this takes twice the CPU time."""
        self.devtools("Input.dispatchMouseEvent", type="mouseMoved", **point)
        for step in "mousePressed", "mouseReleased":
            self.devtools("Input.dispatchMouseEvent", type=step, button="left", clickCount=1, **point)

    def insert(self, text):
        """Replace the selection, as pasting does."""
        self.devtools("Input.insertText", text=text)

    def choose(self, option):
        self.command(option, "click")

    def picture(self):
        """Returns the window as a PNG in base64."""
        return self.call("GET", "/screenshot")

    def command(self, element, name, **body):
        """Send a command of WebDriver to an element that run() has returned."""
        return self.call("POST", f"/element/{next(iter(element.values()))}/{name}", body)

    def devtools(self, name, **parameters):
        """Send a command of Chromium's DevTools protocol."""
        return self.call("POST", "/goog/cdp/execute", {"cmd": name, "params": parameters})
