"""Starts API gateways, and writes their entries."""

from harness import acls
from harness.envoys import Envoy, EnvoyCluster

GATEWAY = "edge"


def small_cluster(f):
    """One server and a client are enough here, and cost half as much as three servers."""
    return EnvoyCluster(f, multiplier=1, size=1)


def gateway_token(stage, name=GATEWAY):
    """Returns the secret of a token like the one that Nomad's binding rule gives to a gateway."""
    template = {"TemplateName": "builtin/api-gateway", "TemplateVariables": {"Name": name}}
    return acls.token(stage.agent, TemplatedPolicies=[template])["SecretID"]


def start_gateway(stage, which, *flags):
    words = "-gateway=api", "-register", "-service=" + GATEWAY, *flags
    return Envoy(stage, stage.agent, GATEWAY, which, gateway_token(stage), *words)


def listener(name, port, hostname="", certificate=None):
    """`certificate` is the kind and the name of an entry."""
    made = {"Name": name, "Port": port, "Protocol": "http", "Hostname": hostname}
    if certificate:
        made["TLS"] = {"Certificates": [{"Kind": certificate[0], "Name": certificate[1]}]}
    return made


def parent(section=""):
    return {"Kind": "api-gateway", "Name": GATEWAY, "SectionName": section}


def rule(prefix, service):
    return {
        "Matches": [{"Path": {"Match": "prefix", "Value": prefix}}],
        "Services": [{"Name": service}],
    }
