"""Writes intentions, and has the settings of servers that replicate them."""

from harness.acls import manage

ALL = "connect/intentions"
AUTHORIZE = "agent/connect/authorize"
WEB_TO_DB = {"Target": "db", "ClientCertURI": "spiffe://x.consul/ns/default/dc/dc1/svc/web"}
CONNECT = {"primary_datacenter": "dc1", "connect": {"enabled": True}}
QUICK = {"performance": {"raft_multiplier": 1}}


def intend(agent, source, action="allow", instead=None, **fields):
    body = {"SourceName": source, "DestinationName": "db", "Action": action, **fields}
    method, path = ("PUT", f"{ALL}/{instead}") if instead else ("POST", ALL)
    return manage(agent, method, path, body)["ID"]
