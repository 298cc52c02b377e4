#!/usr/bin/env python3
"""`connect proxy`: with itself, with the real Consul's, and as docs/mesh/connect.md shows it.

    proxy_test.py [real]    use an agent of the real Consul
"""
import contextlib
import os
import re
import signal
import socket
import ssl
import subprocess
import sys
import threading

from harness.network import Loopback, can_unshare, host
from harness.programs import OURS, ROOT, binary, need_real
from harness.proxies import Mesh, echoes
from harness.tap import Skip, Tap
from harness.waits import wait_for

ADDRESS = Loopback().address(1)
HOST = host(ADDRESS)
ECHO, PUBLIC, DB, QUERY, IMPOSTOR, NOBODY = range(19000, 19006)
MISTAKES = ("", "extra", "-sidecar-for=nobody", "-service=a -listen=nonsense",
            "-service=a -listen=:1", "-service=a -register")


def run(kind, flags):
    done = subprocess.run([binary(kind), "connect", "proxy", f"-http-addr={HOST}:8500",
                           *flags.split()], capture_output=True, text=True, timeout=30)
    return done.returncode, done.stdout, done.stderr


def register(name, port, **proxy):
    mesh.send("PUT", "agent/service/register", {
        "Kind": "connect-proxy", "Name": f"p{port}", "Address": ADDRESS, "Port": port,
        "Proxy": {"DestinationServiceName": name, "LocalServiceAddress": ADDRESS,
                  "LocalServicePort": ECHO, **proxy}})


def enters(pem, version=ssl.TLSVersion.TLSv1_3):
    """Whether a client with this certificate and key gets through the public port."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    context.maximum_version = version
    if pem:
        with open(mesh.folder + "/client.pem", "w") as file:
            file.write(pem)
        context.load_cert_chain(file.name)
    with contextlib.suppress(OSError), context.wrap_socket(mesh.connect(PUBLIC)) as connection:
        return echoes(connection)
    return False


def leaf(name):
    answer = mesh.agent.get("/v1/agent/connect/ca/leaf/" + name)
    return answer["CertPEM"] + answer["PrivateKeyPEM"]


def web_uri():
    return mesh.agent.get("/v1/agent/connect/ca/leaf/web")["ServiceURI"]


def openssl(words, text=""):
    return subprocess.run(["openssl", *words.split()], input=text, cwd=mesh.folder,
                          capture_output=True, text=True, check=True).stdout


def carries(port):
    mesh.wait(port)
    data = os.urandom(8 << 20)
    with mesh.connect(port) as connection:
        threading.Thread(target=connection.sendall, args=(data,), daemon=True).start()
        assert connection.makefile("rb").read(len(data)) == data, "the bytes differ"


def half_closed():
    with mesh.connect(DB) as connection:
        connection.sendall(b"last words")
        connection.shutdown(socket.SHUT_WR)
        assert connection.makefile("rb").read() == b"last words."


def slow_reader():
    with mesh.connect(DB) as connection:
        assert echoes(connection)
        connection.settimeout(0.3)
        with contextlib.suppress(TimeoutError):
            for _ in range(256):
                connection.sendall(bytes(1 << 20))
            raise AssertionError("256 MiB were taken, and none read")
        assert mesh.reaches(DB)


def burst():
    """On a busy machine, 400 handshakes take longer than the default timeouts allow."""
    register("busy", 19020, DestinationServiceID="busy",
             Config={"handshake_timeout_ms": 60_000, "local_connect_timeout_ms": 60_000},
             Upstreams=[{"DestinationName": "busy", "LocalBindAddress": ADDRESS,
                         "LocalBindPort": 19021, "Config": {"connect_timeout_ms": 60_000}}])
    proxy = mesh.proxy("ours", "-sidecar-for=busy")
    mesh.wait(19021)
    with contextlib.ExitStack() as held:
        assert all(map(echoes, [held.enter_context(mesh.connect(19021)) for _ in range(200)]))
    proxy.kill()
    mesh.send("PUT", "agent/service/deregister/p19020", {})


def certificates():
    assert enters(leaf("web")) and enters(leaf("web"), ssl.TLSVersion.TLSv1_2)
    visits = echo.visits
    forged = openssl("req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout - "
                     f"-subj /CN=web -addext subjectAltName=URI:{web_uri()}")
    assert not enters(None) and not enters(forged)
    with mesh.connect(PUBLIC) as connection:
        connection.sendall(b"GET / HTTP/1.0\r\n\r\n")
        assert not echoes(connection)
    db.expect("unknown authority")
    assert echo.visits == visits


def intentions():
    pem = leaf("guest")
    assert enters(pem)
    ends = {"SourceName": "guest", "DestinationName": "db"}
    for side in "SourceNS", "DestinationNS":  # these open nothing
        mesh.send("POST", "connect/intentions", {**ends, side: "eng", "Action": "allow"})
    mesh.send("POST", "connect/intentions", {**ends, "DestinationName": "*", "Action": "deny"})
    wait_for("a refusal", lambda: not enters(pem))
    visits = echo.visits
    assert not enters(pem) and echo.visits == visits
    db.expect("authz call denied: service=db")
    assert mesh.reaches(DB)


def upstreams():
    mesh.send("POST", "query", {"Name": "near", "Service": {"Service": "db"}})
    mesh.wait(QUERY)
    assert not mesh.reaches(NOBODY)
    web.expect("no healthy instances found: the catalog has no passing")
    register("db2", PUBLIC)
    wait_for("the impostor", lambda: mesh.agent.get("/v1/health/connect/db2"))
    assert not mesh.reaches(IMPOSTOR)
    web.expect("peer certificate mismatch")


def registration():
    def configure(name, upstream, port):
        register(name, 19010, DestinationServiceID="app", Config={"handshake_timeout_ms": 100},
                 Upstreams=[{"DestinationName": upstream, "LocalBindAddress": ADDRESS,
                             "LocalBindPort": port}])

    configure("app", "db", 19011)
    proxy = mesh.proxy("ours", "-sidecar-for=app")
    mesh.wait(19011)
    with mesh.connect(19010) as silent:
        silent.settimeout(8)
        assert silent.recv(1) == b""
    with mesh.connect(19011) as old:
        assert echoes(old)
        configure("app", "db", 19012)
        mesh.wait(19012)
        assert not mesh.reaches(19011) and echoes(old)
    configure("app", "nobody", 19012)
    wait_for("the other upstream", lambda: not mesh.reaches(19012))
    configure("renamed", "db", 19012)
    proxy.expect("/svc/renamed")
    mesh.wait(19012)
    process = proxy.process
    os.kill(proxy.daemon("proconsul-relay"), signal.SIGKILL)
    assert process.wait(30) == 1
    proxy.process = None
    proxy.expect("proconsul-relay has exited")


def confined():
    folder = f"/proc/{db.daemon('proconsul-relay')}/"
    with open(folder + "status") as file:
        status = file.read()
    for line in ("Seccomp:\t2", "NoNewPrivs:\t1", "CapPrm:\t" + "0" * 16):
        assert line in status, status
    with contextlib.suppress(PermissionError), open(folder + "environ") as file:
        assert re.fullmatch("TZ=[^\0]*\0", file.read())
        wait_for("all tunnels closed", lambda: len(os.listdir(folder + "fd")) <= 7)


def mistakes():
    for flag, text in (("-upstream=db", "should be name:addr"), ("-upstream=db:70000", "invalid port"),
                       ("-upstream=db.x:1", "Upstream type"), ("-pprof-addr=:1", "not available"),
                       ("-log-level=x", "Invalid log level"),
                       (f"-upstream=db:{HOST}:{ECHO}", "address already in use")):
        status, *output = run("ours", "-service=web " + flag)
        assert status == 1 and text in "".join(output), output


def beside_real():
    need_real()
    mesh.inbound("real", "theirs", 19020, ECHO)
    mesh.outbound("ours", {"theirs": 19021})
    carries(19021)
    if ":" not in ADDRESS:  # Consul 1.8.7 cannot read an address of IPv6 in -upstream
        mesh.outbound("real", {"db": 19022})
        carries(19022)
    for flags in MISTAKES:
        real, ours = run("real", flags), run("ours", flags)
        assert real == ours, f"{real}\n{ours}"


def rotation():
    old = leaf("web")
    openssl("ecparam -name prime256v1 -genkey -noout -out ca.key")
    key = openssl("ec -in ca.key")
    with mesh.connect(DB) as connection:
        assert echoes(connection)
        mesh.send("PUT", "connect/ca/configuration", {
            "Provider": "consul", "Config": {"PrivateKey": key, "LeafCertTTL": "72h"}})
        db.expect("roots=2")
        assert enters(old) and enters(leaf("newcomer")) and mesh.reaches(DB) and echoes(connection)


def odd_certificates():
    """Signs with the key that rotation() gave to the CA."""
    roots = mesh.agent.get("/v1/connect/ca/roots")["Roots"]
    openssl("x509 -out ca.pem", next(root["RootCert"] for root in roots if root["Active"]))

    def signed(name, days):
        request = openssl(f"req -new -key ca.key -subj /CN=web -addext subjectAltName={name}")
        return openssl(f"x509 -req -CA ca.pem -CAkey ca.key -copy_extensions copy -days {days}",
                       request) + openssl("ec -in ca.key")

    assert enters(signed("URI:" + web_uri(), 1))
    assert enters(signed(f"URI:{web_uri()} -addext extendedKeyUsage=anyExtendedKeyUsage", 1))
    assert not enters(signed("URI:" + web_uri(), 0))
    db.expect("expired")
    assert not enters(signed("DNS:web", 1)) and not enters(signed("URI:urn:web", 1))
    db.expect("invalid leaf certificate URI", 2)


def few_files():
    proxy = mesh.proxy("ours", "-service=web", f"-upstream=db:{HOST}:19040",
                       prefix=["prlimit", "--nofile=32"])
    mesh.wait(19040)
    with contextlib.ExitStack() as held:
        proxy.pause()
        for _ in range(40):
            held.enter_context(mesh.connect(19040))
        proxy.send_signal(signal.SIGCONT, [proxy.daemon("proconsul-relay")])
        proxy.expect("Too many open files")
        proxy.resume()
    mesh.wait(19040)


def stopping():
    proxy = mesh.inbound("ours", "brief", 19030, ECHO)
    wait_for("the registration", lambda: "brief-proxy-ttl" in mesh.agent.get("/v1/agent/checks"))
    process = proxy.process
    assert proxy.stop() and process.returncode == 0
    assert "brief-proxy" not in mesh.agent.get("/v1/agent/services")


def outage():
    pem = leaf("web")
    with mesh.connect(DB) as connection:
        assert echoes(connection)
        mesh.agent.kill()
        assert not enters(pem) and not mesh.reaches(DB) and echoes(connection)
    mesh.start()  # with another CA
    register("db", PUBLIC)
    wait_for("the new root", lambda: enters(leaf("web")))
    assert not enters(pem)
    mesh.wait(DB)


def guide():
    """The page uses the default addresses, so it runs in namespaces of its own."""
    alone = ["unshare", "--net", "--pid", "--kill-child", "--mount-proc"]
    if why := can_unshare():
        raise Skip(why)
    with open(ROOT + "/docs/mesh/connect.md") as page:
        start, deny = re.findall(r"```sh\n(.*?)```", page.read(), re.S)[:2]
    # The proxy may log the denial after the caller has seen it, and ends with the shell.
    script = f"exec >>guide.log; ip link set lo up\n{start}{deny.splitlines()[0]}\n" \
             f"while {deny.splitlines()[1]}\ndo sleep 0.1; done\n" \
             "until grep -q 'authz call denied' guide.log; do sleep 0.1; done; cat guide.log >&2"
    done = subprocess.run(
        [*alone, "sh", "-ec", script], cwd=mesh.folder, capture_output=True, text=True, timeout=60,
        env={"PATH": os.path.dirname(os.path.abspath(OURS)) + ":" + os.environ["PATH"]})
    for text in ("Directory listing", "authz call denied"):
        assert text in done.stderr, done.stderr[-2000:]


with Tap() as tap, Mesh(*sys.argv[1:] or ["ours"], ADDRESS) as mesh:
    mesh.start()
    echo = mesh.serve(ECHO)
    db = mesh.inbound("ours", "db", PUBLIC, ECHO)
    web = mesh.outbound("ours", {"db": DB, "near.query": QUERY, "db2": IMPOSTOR, "nobody": NOBODY})
    if tap.test("bytes pass unchanged both ways", carries, DB):
        tap.test("a client that has finished still gets its answer", half_closed)
        tap.test("a client that does not read holds up only itself", slow_reader)
        tap.test("200 connections at once", burst)
        tap.test("only certificates of the CA reach the service", certificates)
        tap.test("an intention keeps one client from the service", intentions)
        tap.test("a query, an upstream without instances, and one with another's name", upstreams)
        tap.test("a sidecar follows its registration, and ends with its relay", registration)
        tap.test("the relay is confined, and leaks no socket", confined)
        tap.test("mistakes are refused by name", mistakes)
        tap.test("to and from the real proxy, and the same errors", beside_real)
        tap.test("a new root breaks no connection", rotation)
        tap.test("a certificate that has expired, or names no service", odd_certificates)
        tap.test("a proxy that runs out of descriptors recovers", few_files)
        tap.test("-register lasts as long as the proxy", stopping)
        tap.test("without the agent only open connections go on, until it is back", outage)
        tap.test("the commands of docs/mesh/connect.md", guide)
    for each in mesh.proxies if tap.bad else ():
        with open(each.log) as log:
            tap.note("".join(log.readlines()[-5:]))
