#!/usr/bin/env python3
"""An API gateway that runs as under Nomad fails no request while its entries change."""

import contextlib
import functools
import http.client
import json
import signal
import ssl
import subprocess
from pathlib import Path
from types import SimpleNamespace

from api_setup import GATEWAY, gateway_token, listener, parent, rule, small_cluster, start_gateway

from harness.acls import manage
from harness.background import Loop
from harness.comparisons import contains, same
from harness.conditions import openssl
from harness.envoys import NEWEST, OLDEST, PORTS, Instance, main
from harness.processes import restart_daemon
from harness.programs import OURS
from harness.waits import soon

INLINE, FILES = "inline-certificate", "file-system-certificate"
NOMAD_FLAGS = "-deregister-after-critical=10s", "-ignore-envoy-compatibility"
ANY_CERTIFICATE = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
ANY_CERTIFICATE.check_hostname, ANY_CERTIFICATE.verify_mode = False, ssl.CERT_NONE


def link_to(port):
    return http.client.HTTPSConnection("127.0.0.1", port, timeout=60, context=ANY_CERTIFICATE)


def ask(link):
    link.request("GET", "/")
    answer = link.getresponse()
    return answer.status, answer.read().decode()


def visit(port):
    """Returns status, body and certificate of a new connection, or the error."""
    with contextlib.closing(link_to(port)) as link:
        try:
            link.connect()
            shown = ssl.DER_cert_to_PEM_cert(link.sock.getpeercert(binary_form=True))
            return *ask(link), shown
        except (OSError, http.client.HTTPException) as error:
            return 0, repr(error), None


def key_pair(world):
    """Returns the paths of a new certificate and its key."""
    paths = world.folder / "new.pem", world.folder / "new-key.pem"
    openssl(
        *("req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes"),
        *("-subj", "/CN=shop.test", "-addext", "subjectAltName=DNS:shop.test"),
        *("-out", paths[0], "-keyout", paths[1]),
    )
    paths[1].chmod(0o644)
    return paths


def renew_inline(stage, world, name="inline"):
    certificate, key = (path.read_text() for path in key_pair(world))
    stage.entry(INLINE, name, Certificate=certificate, PrivateKey=key)
    world.shown[INLINE] = certificate


def renew_files(world):
    """Between the two renames, key and certificate do not belong together."""
    for new, path in zip(key_pair(world), world.files, strict=True):
        new.rename(path)
    world.shown[FILES] = world.files[0].read_text()


def write_gateway(stage, world, inline="inline"):
    listeners = [
        listener(kind, world.ports[kind], certificate=(kind, name))
        for kind, name in ((INLINE, inline), (FILES, "files"))
    ]
    stage.entry("api-gateway", GATEWAY, Listeners=listeners)


def route_to(stage, world, service, prefix="/"):
    rules = [rule(prefix, service), rule("/", service)]
    stage.entry("http-route", "shop", Parents=[parent()], Rules=rules)
    world.service = service


def arrives(world):
    for kind, port in world.ports.items():
        soon(functools.partial(visit, port), (200, world.service, world.shown[kind]))


def prepare(stage):
    folder = Path(stage.f.folder, "keys")
    (folder / "live").mkdir(parents=True)
    world = SimpleNamespace(folder=folder, shown={})
    world.ports = {INLINE: next(PORTS), FILES: next(PORTS)}
    world.files = folder / "live/cert.pem", folder / "live/key.pem"
    stage.entry("proxy-defaults", "global", Config={"protocol": "http"})
    stage.allow(GATEWAY, "*")
    instances = [Instance(stage, name).start(OLDEST) for name in ("old", "new")]
    start_gateway(stage, NEWEST, *NOMAD_FLAGS)
    route_to(stage, world, "old")
    write_gateway(stage, world)
    renew_inline(stage, world)
    renew_files(world)
    stage.entry(FILES, "files", Certificate=str(world.files[0]), PrivateKey=str(world.files[1]))
    for instance in instances:
        instance.envoy.wait_until_ready()
    arrives(world)
    return world


@contextlib.contextmanager
def steady_requests(world):
    """Each port gets requests on one lasting connection and on new ones, and none may fail."""

    def succeeds(request, target):
        answer = request(target)
        assert answer[0] == 200, answer

    with contextlib.ExitStack() as stack:
        loops = []
        for kind, port in world.ports.items():
            link = stack.enter_context(contextlib.closing(link_to(port)))
            for request, target, rest in (ask, link, 0.005), (visit, port, 0.05):
                step = functools.partial(succeeds, request, target)
                loops.append(stack.enter_context(Loop(f"{request.__name__} {kind}", step, rest)))
        yield
        for loop in loops:
            loop.check()


def routes(stage, world):
    """no request fails while a route changes, also to a service that the gateway has not used"""
    with steady_requests(world):
        for number, service in enumerate(["old", "new", "new", "old", "new", "old"]):
            route_to(stage, world, service, f"/{number}")
            arrives(world)


def certificates(stage, world):
    """no request fails while certificates are renewed, in entries, in files or by a new name"""
    with steady_requests(world):
        for _ in range(2):
            renew_inline(stage, world)
            renew_files(world)
            arrives(world)
        renew_inline(stage, world, "next")
        write_gateway(stage, world, "next")
        manage(stage.agent, "DELETE", f"config/{INLINE}/inline")
        arrives(world)


def command(stage, secret, *words):
    """The flags of a client follow the first two words."""
    flags = f"-http-addr={stage.agent.address}:8500", "-token=" + secret
    done = subprocess.run([OURS, *words[:2], *flags, *words[2:]], capture_output=True, text=True)
    assert done.returncode == 0, done
    return done


def bootstrap(stage, secret, *flags):
    words = "-gateway=api", "-bootstrap", "-envoy-version=1.36.2", "-grpc-addr=127.0.0.1:1"
    return command(stage, secret, "connect", "envoy", *words, *flags)


def from_file(stage, world):
    """no request fails while the gateway is registered again from a file, where it is found"""
    secret, file = gateway_token(stage), world.folder / "gateway.hcl"
    file.write_text(f'service {{ kind = "api-gateway", name = "{GATEWAY}", port = 8088 }}')
    with steady_requests(world):
        command(stage, secret, "services", "register", file)
        same(manage(stage.agent, "GET", "agent/service/" + GATEWAY)["Port"], 8088)
        route_to(stage, world, "new")
        arrives(world)
    node = json.loads(bootstrap(stage, secret).stdout)["node"]
    same((node["id"], node["cluster"]), (GATEWAY, GATEWAY))


def checks(stage, _):
    """a gateway gets a check only for a given port, and Envoy leaves that port to a listener"""
    secret = gateway_token(stage, "other")
    for flags, port, is_checked in (
        ([], 0, False),
        (["-address=127.0.0.1"], 0, False),
        (["-address=:1"], 1, True),
        (["-address=127.0.0.1:2"], 2, True),
    ):
        done = bootstrap(stage, secret, "-register", "-service=other", *NOMAD_FLAGS, *flags)
        service = manage(stage.agent, "GET", "agent/service/other")
        same((service["Kind"], service["Port"]), ("api-gateway", port))
        same("service:other" in manage(stage.agent, "GET", "agent/checks"), is_checked)
        same("-deregister-after-critical has no effect" in done.stderr, not is_checked)
        contains(done.stderr, "Registered service: other")
        assert not json.loads(done.stdout)["static_resources"].get("listeners"), done.stdout
        manage(stage.agent, "PUT", "agent/service/deregister/other")


def killed(stage, world):
    """no request fails when httpd or catalogd is killed, and later changes arrive"""
    victims = (stage.agent, "httpd"), (stage.agent, "catalogd"), (stage.servers[0], "catalogd")
    with steady_requests(world):
        for agent, daemon in victims:
            restart_daemon(agent, daemon, signal.SIGKILL)
            stage.wait_for_writes(stage.agent)
            route_to(stage, world, "old" if world.service == "new" else "new")
            renew_inline(stage, world, "next")
            arrives(world)


if __name__ == "__main__":
    main((routes, certificates, from_file, checks, killed), prepare, small_cluster)
