"""The applications on the two clients. The test knows and changes what is true of them.

web     has an instance on each client, whose health changes all the time
pool    has one on each too, and a floor, so both belong into DNS even if they fail
front   on c1 calls api on c2 through two Envoys, and the intention changes all the time
"""

import os
import subprocess
import time
import uuid
from datetime import datetime

from machines import insist

from harness.envoys import NEWEST, NOBODY, Backend, Envoy, fetch, program

UPSTREAM_PORT = 9191
GRPC = "-grpc-addr=127.0.0.1:8502"
INTENTION = "connect/intentions/exact?source=front&destination=api"
# The sessions of key_load.py need this node. Its instance keeps web from being down as a whole,
# which `status` would mention in its last line.
EXTERNAL = {"Node": "locks", "Address": "192.0.2.1", "Service": {"Service": "web"}}
KEY_RULES = 'key_prefix "" { policy = "write" } session_prefix "" { policy = "write" }'


def service_rules(name, *upstreams):
    rights = {name: "write", name + "-sidecar-proxy": "write"}
    for upstream in upstreams:
        rights |= {upstream: "read", upstream + "-sidecar-proxy": "read"}
    rules = [f'service "{service}" {{ policy = "{right}" }}' for service, right in rights.items()]
    return "\n".join([*rules, 'node_prefix "" { policy = "read" }'])


class Token:
    """A token with a policy of its own. A repeated request may find its work done."""

    def __init__(self, site, name, rules):
        self.site, self.name = site, name
        site.cli("acl", "policy", "create", "-name=" + name, "-rules=" + rules)
        self.policy = site.api("GET", "acl/policy/name/" + name)["ID"]
        self.create()

    def create(self):
        made = self.site.api("PUT", "acl/token", {"Policies": [{"ID": self.policy}]})
        self.accessor, self.secret = made["AccessorID"], made["SecretID"]

    def delete(self):
        def attempt():
            is_done, said = self.site.any_server().attempt("DELETE", "acl/token/" + self.accessor)
            return is_done or "404" in said, said

        insist(f"the deletion of {self.name}'s token", attempt)

    def set_rules(self, rules):
        self.site.api("PUT", "acl/policy/" + self.policy, {"Name": self.name, "Rules": rules})


class ExpiringTokens:
    """Tokens that last a minute, which is the least that the servers allow."""

    def __init__(self, site, policy):
        self.site, self.made = site, []
        self.request = {"Policies": [{"ID": policy}], "ExpirationTTL": "61s"}
        self.keep(site.api("PUT", "acl/token", self.request))

    def keep(self, token):
        self.secret = token["SecretID"]
        self.made.append((datetime.fromisoformat(token["ExpirationTime"]).timestamp(), self.secret))

    def renew(self):
        is_made, token = self.site.any_server().attempt("PUT", "acl/token", self.request)
        if is_made:
            self.keep(token)

    def last_expired(self):
        """Returns the secret of the token that has expired last, or one that never existed."""
        expired = [token for token in self.made if token[0] < time.time()]
        return max(expired)[1] if expired else str(uuid.uuid4())


class Instance:
    """A program on a client, with a token and an HTTP check. `changed` is when its health did."""

    def __init__(self, machine, name, upstreams=()):
        self.machine, self.name, self.changed = machine, name, 0
        self.rules = service_rules(name, *upstreams)
        self.token = Token(machine.site, f"{name}-{machine.name}", self.rules)
        with machine.inside():
            self.backend = Backend(name)
        check = {"HTTP": f"http://127.0.0.1:{self.backend.port}/", "Interval": "2s"}
        self.definition = {"Name": name, "Port": self.backend.port, "Check": check}

    def register(self):
        request = "PUT", "agent/service/register", self.definition, self.token.secret
        insist(f"the registration of {self.name}", lambda: self.machine.attempt(*request))

    def is_healthy(self):
        return self.backend.status == 200

    def set_health(self, is_healthy):
        self.backend.status, self.changed = 200 if is_healthy else 503, time.monotonic()


class Meshed(Instance):
    """An instance with a real Envoy, which has the same token."""

    def __init__(self, machine, name, upstream):
        super().__init__(machine, name, [upstream])
        upstreams = [{"DestinationName": upstream, "LocalBindPort": UPSTREAM_PORT}]
        self.definition["Connect"] = {"SidecarService": {"Proxy": {"Upstreams": upstreams}}}
        self.envoy = None

    def start_envoy(self):
        def bootstrap():
            words = "connect", "envoy", "-bootstrap", "-sidecar-for=" + self.name
            code, text = self.machine.cli(*words, GRPC, secret=self.token.secret)
            return code == 0, text

        path = self.machine.site.folder / f"envoy-{self.name}.json"
        path.write_text(insist(f"a bootstrap for {self.name}", bootstrap))
        path.chmod(0o644)
        words = [*self.machine.prefix, *NOBODY, program(NEWEST), "-c", path, *Envoy.OPTIONS]
        with path.with_suffix(".log").open("a") as log:
            self.envoy = subprocess.Popen(
                words, stdout=log, stderr=log, env={"PATH": os.environ["PATH"]}
            )

    def stop_envoy(self):
        self.envoy.kill()
        self.envoy.wait()


class Apps:
    """`expected` has further names that belong into DNS, each with its machine."""

    def __init__(self, site):
        self.site, self.expected = site, {}
        self.keys = Token(site, "keys", KEY_RULES)
        self.expiring = ExpiringTokens(site, self.keys.policy)
        self.web = {client: Instance(client, "web") for client in site.clients}
        self.pool = {client: Instance(client, "pool") for client in site.clients}
        self.jobs = {
            client: Token(site, "job-" + client.name, service_rules("job"))
            for client in site.clients
        }
        self.front = Meshed(site.clients[0], "front", "api")
        self.api = Meshed(site.clients[1], "api", "db")
        self.instances = [*self.web.values(), *self.pool.values(), self.front, self.api]
        self.action, self.decided = "allow", 0

    def start(self):
        site = self.site
        site.api("PUT", "config", {"Kind": "service-defaults", "Name": "api", "Protocol": "http"})
        site.api("PUT", INTENTION, {"Action": self.action})
        site.api("PUT", "catalog/register", EXTERNAL)
        site.cli("protect", "-service=pool", "-floor=50")
        site.cli("limit", "-accessor=" + self.keys.accessor, "-read=200", "-write=200", "-for=24h")
        for instance in self.instances:
            instance.register()
        self.front.start_envoy()
        self.api.start_envoy()

    def names_of(self, client):
        """Returns for each service of a client whether DNS should have that instance."""
        further = [name for name, machine in list(self.expected.items()) if machine is client]
        wanted = {"web": self.web[client].is_healthy(), **dict.fromkeys(["pool", *further], True)}
        return {name: is_wanted and not client.is_gone() for name, is_wanted in wanted.items()}

    def decide(self, action):
        """Try once to write the intention."""
        if self.site.any_server().attempt("PUT", INTENTION, {"Action": action})[0]:
            self.action, self.decided = action, time.monotonic()

    def read_decision(self):
        """A restore changes the intention too, and so may a write that seemed to fail."""
        is_read, stored = self.site.any_server().attempt("GET", INTENTION + "&consistent")
        if is_read and stored["Action"] != self.action:
            self.action, self.decided = stored["Action"], time.monotonic()

    def call(self):
        """Returns the HTTP status that front gets from api."""
        with self.front.machine.inside():
            return fetch(UPSTREAM_PORT)[0]
