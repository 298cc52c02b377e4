"""What Internal.IntentionUpstreams must answer, with us and in Consul 1.14.3."""

import time

from harness import wire
from harness.acls import MASTER, token_with_rules
from harness.comparisons import contains, same
from harness.merged_defaults import register, sidecar, write_entry


def intend(server, source, destination, **fields):
    write_entry(server, "service-intentions", destination, Sources=[{"Name": source, **fields}])


def check(server):
    """Takes an empty server whose ACLs deny by default."""

    def read(name="web", secret=MASTER):
        return wire.call(server, "Internal.IntentionUpstreams", ServiceName=name, Token=secret)

    def names(**options):
        return sorted(one["Name"] for one in read(**options)["Services"] or [])

    for name in "api", "db", "plain", "web":
        register(server, {"Service": name})
    register(server, sidecar("db"))
    same(names(), [])
    write_entry(server, "service-defaults", "api", Protocol="http")
    intend(server, "web", "api", Permissions=[{"Action": "deny", "HTTP": {"PathPrefix": "/"}}])
    intend(server, "web", "absent", Action="allow")
    same(names(), ["api"])
    intend(server, "web", "*", Action="allow")
    same(names(), ["api", "db", "plain"])
    intend(server, "*", "db", Action="deny")
    same(names(), ["api", "plain"])
    narrow = token_with_rules(server, "narrow", 'service "api" { policy = "read" }')
    same(names(secret=narrow["SecretID"]), ["api"])
    contains(read(""), "Must provide a service name")
    method, question = "Internal.IntentionUpstreamsDestination", {"ServiceName": "web"}
    first = wire.call(server, method, **question)
    same(first["Services"] or [], [])
    begun = time.monotonic()
    wire.call(server, method, **question, MinQueryIndex=first["Index"], MaxQueryTime=300_000_000)
    assert time.monotonic() - begun > 0.25, "the read does not block"
