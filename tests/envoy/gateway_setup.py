"""Starts gateways, and the second datacenter to which a mesh gateway leads."""

import json
import subprocess

from harness import acls, api
from harness.acls import MASTER, manage
from harness.envoys import NEWEST, OLDEST, PORTS, Envoy
from harness.programs import OURS
from harness.waits import soon

HOSTS = {OLDEST: "127.0.1.1", NEWEST: "127.0.1.2"}


def gateway(stage, kind, which, agent=None, linked=()):
    """Register and start a gateway, whose name is its kind."""
    agent, own, port = agent or stage.agent, f"{kind}-{which}", next(PORTS)
    service = {"Kind": kind + "-gateway", "Name": kind, "ID": own, "Port": port}
    # A caller's filter for a subset applies to the gateway too.
    service.update(Address=HOSTS[which], Tags=["v1", "v2"])
    manage(agent, "PUT", "agent/service/register", service)
    identities = [{"ServiceName": name.lower()} for name in (kind, *linked)]
    policies = [acls.policy(stage.agent, own, 'service "Rest" { policy = "write" }')]
    secret = acls.token(stage.agent, *policies * bool(linked), ServiceIdentities=identities)
    wait_for_token(stage, agent, secret["SecretID"])
    envoy = Envoy(stage, agent, own, which, secret["SecretID"], "-proxy-id=" + own)
    envoy.host, envoy.port = HOSTS[which], port
    return envoy


def wait_for_token(stage, agent, secret):
    stage.settle()
    soon(lambda: api.get(agent, "acl/token/self", secret).status, 200)


def second_datacenter(stage):
    words = ["tls", "init", "-dir=" + stage.certificates, "-server=dc2/s"]
    subprocess.run([OURS, *words], check=True, capture_output=True)
    settings = stage.settings("s", enable_token_replication=True)
    settings = json.loads(json.dumps(settings).replace("/dc1/", "/dc2/"))
    settings["acl"]["tokens"]["replication"] = MASTER
    far = stage.f.server("ours", "far", "dc2", wan=stage.servers[0], **settings)
    stage.wait_for_writes(far)  # it refuses all tokens until it has joined the primary
    return far
