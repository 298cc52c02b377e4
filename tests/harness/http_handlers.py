"""The base of the web servers that tests put beside an agent."""

from http.server import BaseHTTPRequestHandler


class QuietHandler(BaseHTTPRequestHandler):
    """Keeps the log of requests out of a test's output."""

    def log_message(self, *_: object) -> None:
        pass
