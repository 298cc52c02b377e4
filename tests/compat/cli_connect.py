#!/usr/bin/env python3
"""The commands `config`, `intention` and `connect`, compared as cli_acl.py does."""

import sys

from cli_acl import Script, compare

COMMANDS = ["connect ca get-config", "connect ca set-config", "connect expose",
            *("config " + verb for verb in ("write", "read", "list", "delete")),
            *("intention " + verb for verb in ("create", "get", "delete", "match", "check"))]
FILES = {
    "empty": "",
    "broken.hcl": 'kind = "service-defaults',
    "broken.json": '{"Kind": x}',
    "unknown.hcl": 'kind = "service-defaults" name = "web" colour = 1',
    "kindless.hcl": 'name = "web"',
    "proxy.hcl": 'kind = "proxy-defaults" name = "global" config { protocol = "http" deep { n = 1 } }',
    "defaults.hcl": '''Kind = "service-defaults"\r\nName = "web"\r\nMeta { a = "<é>" }
        mesh_gateway { mode = "local" } expose { paths = [{ path = "/x", listener_port = 1 }] }''',
    "resolver.hcl": '''kind = "service-resolver" name = "web" connect_timeout = "90s"
        subsets = { v1 = { filter = "Service.Meta.v == 1" }, v2 = { only_passing = true } }
        failover = { "*" = { datacenters = ["dc2"] } }''',
    "splitter.json": '''{"Kind": "service-splitter", "Name": "web", "Splits": [
        {"Weight": 33.3, "ServiceSubset": "v1"}, {"Weight": 66.7}]}''',
    "router.hcl": '''kind = "service-router" name = "web" routes = [{
        match { http { path_prefix = "/a" header = [{ name = "x", present = true }] } }
        destination { service = "api" request_timeout = "2s" retry_on_status_codes = [503] } }]''',
    "terminating.hcl": 'kind = "terminating-gateway" name = "out" services = [{ name = "db", ca_file = "/ca" }]',
    "intention.json": '''{"sourcename": "from", "DestinationName": "file", "Action": "deny",
        "Description": "é", "Unknown": 1}''',
    "short.json": '{"Provider": "consul", "Config": {"LeafCertTTL": "1s"}}',
    "ca.json": '{"Provider": "consul", "Config": {"LeafCertTTL": "2h"}, "ModifyIndex": 5}',
}


def prepare(world):
    world.until(lambda: world.run("connect", "ca", "get-config")[0] == 0, "the CA")
    world.until(lambda: world.get("/v1/connect/ca/roots")["Roots"], "its root")


if __name__ == "__main__":
    sys.exit(compare(Script("connect.txt", [], COMMANDS, lambda: FILES, prepare)))
