"""A mesh of odd.py in which a real Envoy guards one service that answers.

Only the values on the way from a caller to that service are replaced by usual ones. The proxy also
gets one plain neighbour for the breaks to aim at: an upstream, or another linked service.
"""

import contextlib
import json
import random
import re
from pathlib import Path

import meshes
import odd
from rbac import Client

from harness import acls, api, envoys
from harness.acls import manage
from harness.envoys import NEWEST, OLDEST, PORTS, Backend
from harness.waits import wait_for

SIDECAR, GATEWAY = "connect-proxy", "terminating-gateway"
USUAL = {
    "bind_address": "127.0.0.1",
    "connect_timeout_ms": 20000,
    "local_connect_timeout_ms": 20000,
    "local_request_timeout_ms": 20000,
    "local_idle_timeout_ms": 20000,
    "max_inbound_connections": 100,
}


class Envoy(envoys.Envoy):
    """Has the flags of docs/mesh/envoy-intentions.md that cut old connections within seconds."""

    OPTIONS = (*envoys.Envoy.OPTIONS, "--drain-time-s", "3", "--drain-strategy", "immediate")


class OneServerMesh(envoys.EnvoyCluster):
    """One secured server, at which the operator works, and a client agent for the Envoys."""

    def __init__(self, f, callers):
        super().__init__(f, multiplier=1, size=1)
        self.server, self.far, self.backend = self.servers[0], None, Backend("guarded")
        self.bootstrap = {"stats_config": meshes.METRICS}
        self.files = meshes.files_copy(self.certificates, f.folder)
        wait_for("a CA", lambda: manage(self.server, "GET", "connect/ca/roots")["Roots"])
        self.domain = manage(self.server, "GET", "connect/ca/roots")["TrustDomain"]
        self.callers = {name: self.caller(name) for name in callers}
        self.empty = manage(self.server, "GET", "snapshot")

    def caller(self, name):
        leaf = manage(self.server, "GET", "agent/connect/ca/leaf/" + name)
        file = Path(self.f.folder, "caller.pem")
        file.write_text(leaf["CertPEM"] + "\n" + leaf["PrivateKeyPEM"])
        return Client(file)


class Mesh(contextlib.ExitStack):
    """Leaving it removes the mesh. Whatever is pushed on `mends` ends the break."""

    def __init__(self, stage, seed, kind, protocol):
        super().__init__()
        self.stage, self.server, self.agent = stage, stage.server, stage.agent
        self.seed, self.kind, self.protocol = seed, kind, protocol
        self.random, self.tag = random.Random(f"mesh {seed}"), 10000 + seed % 90000
        self.neighbour, self.port, self.sni = f"db{self.tag}", next(PORTS), None
        self.mends, self.hidden = contextlib.ExitStack(), []
        self.is_broken = lambda: True

    def start(self, sources):
        """Store the mesh with these intentions and the odd ones, and start its Envoy."""
        self.callback(manage, self.server, "PUT", "snapshot", self.stage.empty)
        writes = self.generate()
        self.intentions = entry_take(writes, "service-intentions", self.service)
        self.links = entry_take(writes, GATEWAY, self.proxy["Name"])
        meshes.store(self.server, writes)
        self.sieve(self.intentions, "Sources", sources)
        if self.kind == GATEWAY:
            self.sieve(self.links, "Services", [{"Name": self.service}, {"Name": self.neighbour}])
        self.policy = acls.policy(self.server, f"proxy{self.tag}", self.rules())
        self.token = acls.token(self.server, self.policy)
        self.register_what_is_taken()
        self.callback(self.deregister)
        name, which = self.proxy["ID"], self.random.choice((OLDEST, NEWEST))
        secret = self.token["SecretID"]
        self.envoy = Envoy(self.stage, self.agent, name, which, secret, "-proxy-id=" + name)
        self.callback(self.envoy.stop)
        self.enter_context(self.mends)

    def generate(self):
        """Make `proxy`, the registration, and `service`, the guarded name. Returns the writes."""
        maker = odd.Maker(self.seed, self.stage.files, self.kind)
        made = maker.make()
        if self.kind == GATEWAY:
            maker.entry("service-defaults", "api" + odd.TAG)
            maker.intentions("api" + odd.TAG)
        made = meshes.tagged(made, self.tag)
        writes, self.proxy = made["writes"], made["proxy"]
        self.proxy |= {"ID": f"proxy{self.tag}", "Address": "127.0.0.1", "Port": self.port}
        self.config = self.proxy["Proxy"].setdefault("Config", {})
        self.config |= USUAL | {"bind_port": self.port}
        for config in self.config, entry_find(writes, "proxy-defaults", "global")["Config"]:
            config.pop("envoy_gateway_no_default_bind", None)
        if self.kind == GATEWAY:
            limits_remove(entry_find(writes, "service-defaults", self.proxy["Name"]))
            writes += self.gateway_fit()
        else:
            self.sidecar_fit()
        entry_find(writes, "service-defaults", self.service)["Protocol"] = self.protocol
        entry_find(writes, "mesh", "mesh")["TLS"].pop("Incoming", None)
        return writes

    def sidecar_fit(self):
        """Only a proxy with the ID of a service gets the central configuration."""
        self.service = self.proxy["Name"]
        local = {"LocalServiceAddress": "127.0.0.1", "LocalServicePort": self.stage.backend.port}
        self.proxy["Proxy"] |= local | {"DestinationServiceID": "guarded"}
        self.upstream = self.upstream_add(self.neighbour, Config={})

    def gateway_fit(self):
        """Returns the registrations of the guarded service and of its neighbour."""
        self.service = f"api{self.tag}"
        self.sni = f"{self.service}.default.dc1.internal.{self.stage.domain}"
        node, port = {"Node": "outside", "Address": "127.0.0.1"}, self.stage.backend.port
        services = ({"Service": name, "Port": port} for name in (self.service, self.neighbour))
        return [{"path": "catalog/register", "body": {**node, "Service": s}} for s in services]

    def upstream_add(self, name, **fields):
        upstream = {"DestinationName": name, "LocalBindPort": next(PORTS), **fields}
        self.proxy["Proxy"]["Upstreams"].insert(0, upstream)
        return upstream

    def sieve(self, entry, key, ours):
        """Write an entry with our items, and with each odd one that is accepted.

        A planted entry would not do, because it could not be written again with a change."""
        others, entry[key] = [item for item in entry[key] if item not in ours], list(ours)
        self.write(entry)
        for item in others:
            if meshes.takes(self.server, "config", {**entry, key: [*entry[key], item]}):
                entry[key].append(item)

    def write(self, entry):
        manage(self.server, "PUT", "config", entry)

    def rules(self):
        """Returns the rules of Envoy's token. A gateway needs write on all linked services."""
        others = "write" if self.kind == GATEWAY else "read"
        rules = [("node_prefix", "", "read"), ("service_prefix", "", others)]
        rules += [("service", self.proxy["Name"], "write")]
        rules += [("service", name, "deny") for name in self.hidden]
        return "\n".join(f'{k} {json.dumps(n)} {{ policy = "{p}" }}' for k, n, p in rules)

    def hide(self, name):
        """Take all rights on a service from Envoy's token."""
        self.hidden.append(name)
        body = {"Name": self.policy["Name"], "Rules": self.rules()}
        manage(self.server, "PUT", "acl/policy/" + self.policy["ID"], body)

    def register_what_is_taken(self):
        """Register the proxy, and drop odd parts of it for as long as it is refused."""
        proxy = self.proxy["Proxy"]
        parts = [(proxy, "AccessLogs"), (proxy, "Expose"), (self.proxy, "TaggedAddresses")]
        while not meshes.takes(self.agent, "agent/service/register", self.proxy):
            if parts:
                holder, key = parts.pop(0)
                holder.pop(key, None)
            else:
                assert len(proxy.get("Upstreams", ())) > 1, f"refused: {self.proxy}"
                proxy["Upstreams"].pop()

    def register(self):
        manage(self.agent, "PUT", "agent/service/register", self.proxy)

    def deregister(self):
        path = "agent/service/deregister/" + self.proxy["ID"]
        acls.expect("ok", self.agent, acls.MASTER, path, "PUT")

    def complaints(self):
        """Returns the faults of Envoy's agent, and the last warnings of both, as lines."""
        seen = api.get(self.agent, "agent/status", acls.AGENT_MASTER)
        faults = seen.json()["Faults"] if seen.status == 200 else []
        lines = [f"{one['Kind']}: {one['Cause']}" for one in faults]
        lines += re.findall(r"\[WARN\] +agent.envoy: .*", self.agent.logged())[-2:]
        lines += re.findall(r"\[warning\].*", self.envoy.log.read_text(errors="replace"))[-2:]
        return [line[:400] for line in lines]


def limits_remove(defaults):
    """Remove a gateway's limits on connections, of which the callers hold several at a time."""
    defaults.get("UpstreamConfig", {}).get("Defaults", {}).pop("Limits", None)


def entry_find(writes, kind, name):
    bodies = (write["body"] for write in writes if write["path"] == "config")
    return next((body for body in bodies if (body["Kind"], body["Name"]) == (kind, name)), None)


def entry_take(writes, kind, name):
    """Remove an entry from the writes, and return it."""
    entry = entry_find(writes, kind, name)
    writes[:] = [write for write in writes if write["body"] is not entry]
    return entry
