"""Teams that share one HTTPS port of an API gateway, each with a listener and a certificate."""

import contextlib
import http.client
import socket
import ssl
from pathlib import Path

from api_setup import GATEWAY, gateway_token, listener, parent, rule

from harness.acls import manage
from harness.conditions import openssl
from harness.envoys import NEWEST, OLDEST, PORTS, Envoy, EnvoyCluster, Instance
from harness.waits import soon

INLINE, FILES = "inline-certificate", "file-system-certificate"
PORT = next(PORTS)
SERVICES = "left", "right"
PATH = "/team"
ECDSA = "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256"
RSA = "-newkey", "rsa:2048"
# Envoy rejects such a certificate, because it has no OCSP response to staple.
MUST_STAPLE = *ECDSA, "-addext", "tlsfeature=status_request"

Answer = tuple[int, str, str | None]  # status, body and certificate; or 0 and the error


class Link(http.client.HTTPConnection):
    """A connection to the port that asks for `sni`, accepts any certificate, and keeps it."""

    def __init__(self, sni: str | None, most: ssl.TLSVersion = ssl.TLSVersion.TLSv1_3) -> None:
        super().__init__("127.0.0.1", PORT, timeout=60)
        self.sni, self.shown = sni, ""
        self.context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        self.context.check_hostname, self.context.verify_mode = False, ssl.CERT_NONE
        self.context.maximum_version = most

    def connect(self) -> None:
        plain = socket.create_connection((self.host, self.port), self.timeout)
        self.sock = self.context.wrap_socket(plain, server_hostname=self.sni)
        self.shown = ssl.DER_cert_to_PEM_cert(self.sock.getpeercert(binary_form=True) or b"")

    def ask(self, host: str, path: str = PATH) -> Answer:
        try:
            self.request("GET", path, headers={"Host": host, "Cookie": "x" * 2000})
            answer = self.getresponse()
            return answer.status, answer.read().decode(), self.shown
        except (OSError, http.client.HTTPException) as error:
            return 0, type(error).__name__, None


def visit(host: str, path: str = PATH, link: Link | None = None) -> Answer:
    """Returns the answer on a new connection, which by default asks for the host."""
    with contextlib.closing(link or Link(host)) as new:
        return new.ask(host, path)


class Team:
    """Writes its certificate and its route. write_gateway() writes its listener."""

    def __init__(
        self, stage: EnvoyCluster, name: str, hostname: str, kind: str, service: str
    ) -> None:
        self.stage, self.name, self.kind, self.service = stage, name, kind, service
        self.host = hostname.replace("*", "www") or "other.invalid"
        self.listener = listener(name, PORT, hostname, (kind, name))
        self.folder = Path(stage.f.folder, name)
        (self.folder / "live").mkdir(parents=True, exist_ok=True)
        self.files = self.folder / "live/cert.pem", self.folder / "live/key.pem"
        self.renew()
        self.route(rule(PATH, service))

    def key_pair(self, options: tuple[str, ...] = ECDSA, names: str = "") -> tuple[Path, Path]:
        paths = self.folder / "new.pem", self.folder / "new-key.pem"
        openssl(
            *("req", "-x509", *options, "-nodes", "-subj", "/CN=" + self.name),
            *("-addext", "subjectAltName=DNS:" + (names or self.host)),
            *("-out", paths[0], "-keyout", paths[1]),
        )
        paths[1].chmod(0o644)
        return paths

    def renew(self, options: tuple[str, ...] = ECDSA, names: str = "") -> None:
        pair = self.key_pair(options, names)
        certificate, key = (path.read_text() for path in pair)
        self.certificate = certificate
        if self.kind == FILES:
            for new, path in zip(pair, self.files, strict=True):
                new.rename(path)
            certificate, key = map(str, self.files)
        self.stage.entry(self.kind, self.name, Certificate=certificate, PrivateKey=key)

    def renew_without_key(self) -> None:
        self.key_pair()[0].rename(self.files[0])

    def delete_certificate(self) -> None:
        manage(self.stage.agent, "DELETE", f"config/{self.kind}/{self.name}")

    def route(self, *rules: object, section: str | None = None) -> None:
        parents = [parent(self.name if section is None else section)]
        self.stage.entry("http-route", self.name, Parents=parents, Rules=rules)

    def listener_with(self, **limits: object) -> dict[str, object]:
        return self.listener | {"TLS": self.listener["TLS"] | limits}

    def wanted(self) -> Answer:
        return 200, self.service, self.certificate

    def is_served(self) -> None:
        soon(lambda: visit(self.host), self.wanted())


def write_gateway(stage: EnvoyCluster, *listeners: object) -> None:
    stage.entry("api-gateway", GATEWAY, Listeners=listeners)


class Gateway:
    """Starts the services and the gateway's Envoy."""

    def __init__(self, stage: EnvoyCluster) -> None:
        self.stage, self.secret = stage, gateway_token(stage)
        for name in SERVICES:
            stage.entry("service-defaults", name, Protocol="http")
        stage.allow(GATEWAY, "*")
        instances = [Instance(stage, name).start(OLDEST) for name in SERVICES]
        self.start()
        for instance in instances:
            instance.envoy.wait_until_ready()

    def start(self, which: str = NEWEST, secret: str = "") -> None:
        words = "-gateway=api", "-register", "-service=" + GATEWAY
        stage = self.stage
        self.envoy = Envoy(stage, stage.agent, GATEWAY, which, secret or self.secret, *words)

    def restart(self, which: str = NEWEST, secret: str = "") -> None:
        self.envoy.stop()
        self.start(which, secret)
