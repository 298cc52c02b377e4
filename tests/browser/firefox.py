"""A headless Firefox for tests, driven over WebDriver BiDi, which needs no geckodriver."""

import contextlib
import http.client
import itertools
import json
import os
import re
import signal
import socket
import struct
import subprocess
import tempfile
from pathlib import Path

from page import Page

from harness.waits import wait_for
from harness.web_socket import KEY, MASK, TEXT, masked

# The remote agent itself turns off updates and telemetry. The viewer of JSON has no sessionStorage.
PREFERENCES = """
user_pref("devtools.jsonview.enabled", false);
user_pref("intl.accept_languages", "en");
user_pref("ui.prefersReducedMotion", 1);
"""
# In a frame of a WebSocket, these lengths say how many bytes hold the real one.
WIDE_LENGTHS = {126: ">H", 127: ">Q"}


def encoded(value):
    """Returns a text, None or an element as an argument of a script."""
    if isinstance(value, str):
        return {"type": "string", "value": value}
    return {"type": "null"} if value is None else value


def decoded(result):
    """Returns the result of a script as Python's value, and an element as its reference."""
    match result["type"]:
        case "node":
            return {"sharedId": result["sharedId"]}
        case "array":
            return [decoded(item) for item in result["value"]]
        case "object":
            return {key: decoded(item) for key, item in result["value"]}
    return result.get("value")


class Firefox:
    """Has those methods of driver.Browser that Page needs. `log` has the console's entries."""

    def __enter__(self):
        with contextlib.ExitStack() as held:
            folder = held.enter_context(
                tempfile.TemporaryDirectory(prefix="proconsul-firefox-", ignore_cleanup_errors=True)
            )
            Path(folder, "user.js").write_text(PREFERENCES)
            output = Path(folder, "output")
            firefox = subprocess.Popen(
                ["firefox-esr", "--headless", "--profile", folder, "--remote-debugging-port=0"],
                stdout=held.enter_context(output.open("w")),
                stderr=subprocess.STDOUT,
                start_new_session=True,
                env={**os.environ, "HOME": folder, "TMPDIR": folder},
            )
            held.enter_context(firefox)
            held.callback(os.killpg, firefox.pid, signal.SIGKILL)
            found = wait_for("Firefox", lambda: re.search(r"ws://\S+:(\d+)\n", output.read_text()))
            self.link = held.enter_context(socket.create_connection(("127.0.0.1", found[1]), 120))
            self.reader = held.enter_context(self.link.makefile("rb"))
            self.session_begin(found[1])
            self.held = held.pop_all()
        return self

    def __exit__(self, *_):
        self.held.close()

    def session_begin(self, port):
        self.link.sendall(
            f"GET /session HTTP/1.1\r\nHost: 127.0.0.1:{port}\r\nConnection: Upgrade\r\n"
            f"Upgrade: websocket\r\nSec-WebSocket-Version: 13\r\n"
            f"Sec-WebSocket-Key: {KEY}\r\n\r\n".encode()
        )
        assert b" 101 " in self.reader.readline()
        http.client.parse_headers(self.reader)
        self.numbers, self.log = itertools.count(), []
        self.call("session.new", capabilities={})
        self.call("session.subscribe", events=["log.entryAdded"])
        self.context = self.call("browsingContext.create", type="tab")["context"]

    def receive(self):
        _, size = self.reader.read(2)
        if form := WIDE_LENGTHS.get(size):
            [size] = struct.unpack(form, self.reader.read(struct.calcsize(form)))
        return json.loads(self.reader.read(size))

    def call(self, method, **parameters):
        """Send a command; returns its result."""
        number = next(self.numbers)
        data = json.dumps({"id": number, "method": method, "params": parameters}).encode()
        size = len(data)
        mark = min(size, 126) if size < 2**16 else 127
        head = bytes([128 | mark]) + (struct.pack(WIDE_LENGTHS[mark], size) if mark > 125 else b"")
        self.link.sendall(TEXT + head + MASK + masked(data))
        while (message := self.receive()).get("id") != number:
            self.log.append(message["params"])
        assert message["type"] == "success", message["message"]
        return message["result"]

    def tab_call(self, method, **parameters):
        return self.call(method, context=self.context, **parameters)

    def open(self, url):
        self.tab_call("browsingContext.navigate", url=url, wait="complete")

    def run(self, script, *arguments):
        answer = self.call(
            "script.callFunction",
            functionDeclaration=f"function () {{ {script} }}",
            arguments=[encoded(one) for one in arguments],
            target={"context": self.context},
            awaitPromise=True,
        )
        assert answer["type"] == "success", answer["exceptionDetails"]["text"]
        return decoded(answer["result"])

    def act(self, kind, actions):
        source = {"type": kind, "id": kind, "actions": actions}
        self.tab_call("input.performActions", actions=[source])

    def evaluate(self, source):
        target = {"context": self.context}
        self.call("script.evaluate", expression=source, target=target, awaitPromise=False)

    def click(self, point):
        buttons = [{"type": way, "button": 0} for way in ("pointerDown", "pointerUp")]
        self.act("pointer", [{"type": "pointerMove", **point}, *buttons])

    def insert(self, text):
        self.run("document.execCommand('insertText', false, arguments[0])", text)

    def choose(self, option):
        """BiDi's pointer cannot reach into the open list of a select."""
        script = """arguments[0].selected = true;
            for (const type of ["input", "change"])
                arguments[0].parentNode.dispatchEvent(new Event(type, {bubbles: true}))"""
        self.run(script, option)

    def picture(self):
        return self.tab_call("browsingContext.captureScreenshot")["data"]


class FirefoxPage(Page):
    """A page that is always light and in English."""

    def appearance_reset(self):
        self.width(1280)

    def width(self, pixels, height=800):
        viewport = {"width": pixels, "height": height}
        self.browser.tab_call("browsingContext.setViewport", viewport=viewport)

    def complaints(self):
        entries, self.browser.log = self.browser.log, []
        return [entry["text"] for entry in entries if entry["level"] == "error"]
