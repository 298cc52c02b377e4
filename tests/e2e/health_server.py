#!/usr/bin/env python3
"""A web server for health checks to look at.

usage: health_server.py ADDRESS PORT

Paths: /echo returns the request; /code/N has that status; /redirect and
/redirect307 lead to /echo; /loop to itself; /elsewhere to ftp; /to/CODE?URL to
that URL, /to/CODE to nowhere; /raw/CODE?LINE has that line among its headers;
/big has many lines; /slow answers after 3 s; /slowbody hangs in the body; /close
sends no answer; /gzip is compressed; /my%20app is found; /reason has its own
reason phrase. On PORT + 1 the queue is full, so connecting hangs; PORT + 2 is
the same as PORT.
"""

import gzip
import http.server
import socket
import sys
import threading
import time
import urllib.parse

REDIRECTS = {"/redirect": (302, "/echo"), "/redirect307": (307, "/echo"),
             "/loop": (302, "/loop"), "/elsewhere": (301, "ftp://x/")}


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def log_message(self, *_):
        pass

    def answer(self, code, body, **headers):
        self.send_response(code)
        for name, value in headers.items():
            self.send_header(name.replace("_", "-"), value)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    def echo(self, body):
        lines = [self.requestline]
        lines += ["%s: %s" % pair for pair in self.headers.items()
                  if pair[0] != "Host" or pair[1] == "foo.bar"]
        self.answer(200, "\n".join(lines + ["", ""]).encode() + body)

    def handle_any(self):
        body = self.rfile.read(int(self.headers.get("Content-Length") or 0))
        path = self.path
        if path == "/echo":
            self.echo(body)
        elif path.startswith("/code/"):
            self.answer(int(path[6:]), b"body of " + path.encode())
        elif path in REDIRECTS:
            self.answer(REDIRECTS[path][0], b"", Location=REDIRECTS[path][1])
        elif path.startswith("/to/"):
            code, _, url = path[4:].partition("?")
            self.answer(int(code), b"body of " + code.encode(),
                        **({"Location": urllib.parse.unquote(url)}
                           if url else {}))
        elif path.startswith("/raw/"):
            code, _, line = path[5:].partition("?")
            self.send_response(int(code))
            self.flush_headers()
            self.wfile.write(urllib.parse.unquote(line).encode() + b"\r\n")
            self.send_header("Content-Length", "0")
            self.end_headers()
        elif path == "/big":
            self.answer(200, b"".join(b"%d\n" % i for i in range(3000)))
        elif path == "/slow":
            time.sleep(3)
            self.close_connection = True
        elif path == "/slowbody":
            self.send_response(200)
            self.send_header("Content-Length", "100")
            self.end_headers()
            self.wfile.write(b"first")
            self.wfile.flush()
            time.sleep(3)
            self.close_connection = True
        elif path == "/close":
            self.close_connection = True
        elif path == "/gzip":
            self.answer(200, gzip.compress(b"zipped text"),
                        Content_Encoding="gzip")
        elif path == "/my%20app":
            self.answer(200, b"found")
        elif path == "/reason":
            self.send_response(299, "My Reason")
            self.send_header("Content-Length", "0")
            self.end_headers()
        else:
            self.answer(404, b"not here")

    do_GET = do_PUT = do_POST = do_HEAD = do_Get = do_DELETE = handle_any
    do_PATCH = do_delete = handle_any


def full_queue(address, port):
    """A socket that accepts nothing, and the connections that fill its queue."""
    listener = socket.socket()
    listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    listener.bind((address, port))
    listener.listen(0)
    kept = [listener]
    for _ in range(3):
        client = socket.socket()
        client.setblocking(False)
        client.connect_ex((address, port))
        kept.append(client)
    return kept


def main():
    address, port = sys.argv[1], int(sys.argv[2])
    kept = full_queue(address, port + 1)
    http.server.ThreadingHTTPServer.allow_reuse_address = True
    # Hundreds of checks connect each second; the default backlog of 5 drops some.
    http.server.ThreadingHTTPServer.request_queue_size = 1024
    servers = [http.server.ThreadingHTTPServer((address, port + i), Handler)
               for i in (0, 2)]
    threading.Thread(target=servers[1].serve_forever, daemon=True).start()
    servers[0].serve_forever()
    return kept


main()
