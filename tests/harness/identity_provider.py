"""An identity provider for tests: keys that sign tokens, and a web server."""
import base64
import http.server
import json
import os
import re
import ssl
import subprocess
import tempfile
import threading

CURVES = {"P-256": 32, "P-384": 48, "P-521": 66}


def openssl(*words, given=None):
    return subprocess.run(["openssl", *words], input=given, capture_output=True, check=True).stdout


def encoded(value):
    data = value if isinstance(value, bytes) else json.dumps(value).encode()
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


class Key:
    """A pair of keys of the kind "RSA", "Ed25519" or a curve."""

    def __init__(self, folder, kind, name=None):
        self.name, self.size = name or kind, CURVES.get(kind)
        self.path = os.path.join(folder, self.name)
        how = ["EC", "-pkeyopt", "group:" + kind] if self.size else [kind]
        openssl("genpkey", "-out", self.path, "-algorithm", *how)
        self.pem = openssl("pkey", "-pubout", "-in", self.path).decode()
        der = base64.b64decode("".join(self.pem.splitlines()[1:-1]))
        if self.size:
            self.jwk = {"kty": "EC", "crv": kind, "x": encoded(der[-2 * self.size:-self.size]),
                        "y": encoded(der[-self.size:])}
        elif kind == "RSA":
            self.jwk = {"kty": "RSA", "n": encoded(der[-261:-5]), "e": encoded(der[-3:])}
        else:
            self.jwk = {"kty": "OKP", "crv": kind, "x": encoded(der[-32:])}
        self.jwk["kid"] = self.name

    def sign(self, algorithm, claims, **header):
        text = encoded({"alg": algorithm, "kid": self.name, **header}) + "." + encoded(claims)
        how = [] if algorithm == "EdDSA" else ["-digest", "sha" + algorithm[2:]]
        if algorithm.startswith("PS"):
            how += ["-pkeyopt", "rsa_padding_mode:pss", "-pkeyopt", "rsa_pss_saltlen:digest"]
        with tempfile.NamedTemporaryFile(buffering=0) as file:
            file.write(text.encode())
            signature = openssl("pkeyutl", "-sign", "-rawin", "-inkey", self.path,
                                "-in", file.name, *how)
        if self.size:
            numbers = openssl("asn1parse", "-inform", "DER", given=signature)
            signature = b"".join(int(number, 16).to_bytes(self.size, "big")
                                 for number in re.findall(rb"INTEGER +:(\w+)", numbers))
        return text + "." + encoded(signature)


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_GET(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.server.asked.append((self.path, self.headers.get("Authorization")))
        page = self.server.pages.get(self.path, (404, {"message": "no such page"}))
        if isinstance(page, bytes):
            self.wfile.write(page)
            self.close_connection = False
            return
        status, value = page(body) if callable(page) else page
        data = json.dumps(value).encode()
        self.send_response(status)
        if status == 302:
            self.send_header("Location", value)
        self.send_header("Content-Type", "application/json")
        self.send_header("Transfer-Encoding", "chunked")
        self.end_headers()
        self.wfile.write(b"%x\r\n%s\r\n0\r\n\r\n" % (len(data), data))

    do_POST = do_GET

    def log_message(self, *_):
        pass


class Provider(http.server.ThreadingHTTPServer):
    """`pages` maps a path to a status and JSON, or to a function of the request's body.

    A page of bytes is sent as it is, and its connection stays open.
    """

    def __init__(self, pages, certificate=None):
        super().__init__(("127.0.0.1", 0), Handler)
        self.pages, self.asked = pages, []
        self.url = f"{'https' if certificate else 'http'}://localhost:{self.server_port}"
        if certificate:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(certificate + ".pem", certificate + "-key.pem")
            self.socket = context.wrap_socket(self.socket, server_side=True)
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def handle_error(self, *_):
        """Agents hang up on a reply that is too large."""
