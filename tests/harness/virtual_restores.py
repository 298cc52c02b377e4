"""Follows the virtual addresses of services through restores and moves."""

from harness.comparisons import same
from harness.newer_restores import start
from harness.waits import NotYet, wait_for


def proxy_of(name, **settings):
    proxy = {"DestinationServiceName": name, "Mode": "transparent", **settings}
    names = {"ID": name + "-proxy", "Service": name + "-proxy"}
    return {"Kind": "connect-proxy", **names, "Port": 20000, "Proxy": proxy}


def address_of(server, name):
    row = server.call("GET", f"catalog/service/{name}-proxy?stale")[0]
    return (row.get("ServiceTaggedAddresses") or {}).get("consul-virtual", {}).get("Address")


def add(server, name, **settings):
    """Register a transparent proxy for a service, and return the service's address."""
    row = {"Node": "pods", "Address": "192.0.2.1", "Service": proxy_of(name, **settings)}
    server.call("PUT", "catalog/register", row)
    return address_of(server, name)


def migrates(f, kind="ours"):
    """addresses survive a rehearsal, the move and the way back"""
    old = start(f, kind, "old")
    new = start(f, "ours", "new", successor=True)
    block = {"DialedDirectly": True, "OutboundListenerPort": 15002}
    # Consul's leader turns the addresses on some time after its election.
    known = {"web": wait_for("an address", lambda: add(old, "web", TransparentProxy=block))}

    def migrate(source, target, *flags):
        words = [f"-http-addr={source.host}:8500", *flags, target.host + ":8500"]
        done = new.cli("migrate", *words)
        if done.returncode != 0:
            raise NotYet(done.stdout + done.stderr)
        return done.stdout

    def check_move(source, target, *flags):
        said = wait_for("the copy", lambda: migrate(source, target, *flags))
        assert "Virtual addresses:" not in said, said
        same({name: address_of(target, name) for name in known}, known)
        proxy = target.call("GET", "catalog/service/web-proxy")[0]["ServiceProxy"]
        same((proxy["Mode"], proxy["TransparentProxy"]), ("transparent", block))

    check_move(old, new, "-rehearse")
    known["db"] = add(old, "db")
    check_move(old, new)

    backup = new.call("GET", "snapshot")
    known["api"] = add(new, "api")
    new.call("PUT", "snapshot", backup)
    same(add(new, "api"), known["api"])

    check_move(new, old)
    same({name: add(old, name) for name in known}, known)
    same(add(old, "last"), "240.2.0.4" if kind == "ours" else "240.1.0.4")
