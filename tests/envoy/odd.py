"""Makes small meshes with odd values in every field that reaches Envoy.

A mesh is a list of writes and the registration of one proxy. Its entries fit together, so a write
can only be refused for a single value. Each name has TAG in it, for which the player puts a number.

Left out is what only Envoy's host can judge: files that are missing, addresses of other hosts to
listen on, and ports that are in use. So are the keys with the user's own JSON for Envoy.
"""

import json
import random

TAG = "#####"
KINDS = ("connect-proxy", "ingress-gateway", "connect-proxy", "terminating-gateway", "mesh-gateway")
LONGEST = 2**63 - 1024

MARKS = [*" \t\n\r\0\x7f*.:~%?#&=,;@\\\"'$|+é€😀", "..", "A", "%2F", "%%", "{}"]
NUMBERS = [0, 1, 2, 100, 101, 128, 129, 8192, 8193, 65535, 65536, 2**31, 2**32 - 1, 2**32, -1]
DURATIONS = [0, 1, 999_999, 10**9, 3600 * 10**9, 2**31 * 10**9, LONGEST, -1, -(10**9), -LONGEST]
WRONG_TYPES = ["", "x", "1e3", " 1", "0x10", 1.5, 1e30, True, None, [], [1], {}, {"a": 1}]
BINDS = ["0.0.0.0", "::", "::1", "0:0::1", "127.0.0.2", "localhost", "LOCALHOST"]
NO_ADDRESSES = ["a.invalid", "127.1", "0127.0.0.1", "127.0.0.1:80", "[::1]", " ", "é", "a\n", "a\0"]
HEADERS = [":method", ":path", ":authority", ":scheme", ":", "host", "Host", "grpc-a", "cookie"]
HEADERS += ["content-length", "x-envoy-retry-on", "a:b", "A_b", "h" * 1025, "h" * 16385]
ATOMS = [
    *"a/.^$é€😀 -]}{,",
    *r"\d \W \b \B \A \z \C \pL \PN \p{Lu} \p{^Zs} \p{Greek} \p{Any} \p{Cs} \p{Nope}".split(),
    *r"\x41 \xff \x{ff} \x{100} \x{20AC} \0 \377 \400 \1 \. \_ \Qa*\E \Q( \E \Z".split(),
    *r"[^/] [a-z] [é-ü] [一-龥] [\xe0-é] [à-é-a] [\x{4e00}-\x{9fff}] [\pL\pN] [^\pL] []a]".split(),
    *r"[[:alpha:]] [[:^word:]-] [[-A] [[-a] [\d-a] [a-\d] [^\x00-\xff] [\b] [[:x:]]".split(),
    *r"(?i) (?s) (?U) (?-i) (?i-) (?-) (?) () | (?=a) {2} {01} {,2}".split(),
]
COUNTS = [*"*+?", "*?", "{0}", "{2}", "{01}", "{3,}", "{1,64}", "{1,500}", "{1000}", "{1001}", "**"]
GROUPS = ["(", "(?:", "(?i:", "(?P<n>", "(?<n>", "(?i-s:", "(?-:"]
SIDED = """LOCAL_ADDRESS LOCAL_PORT REMOTE_ADDRESS_WITHOUT_PORT DIRECT_REMOTE_PORT TLS_CIPHER
    TLS_SESSION_ID PEER_URI_SAN PEER_EMAIL_SAN LOCAL_SUBJECT PEER_CERT PEER_CERT_V_END PEER_SERIAL
    WIRE_BYTES_SENT HOST CLUSTER METADATA FILTER_STATE TRANSPORT_FAILURE_REASON""".split()
OPERATORS = """PROTOCOL HOSTNAME DURATION BYTES_SENT RESPONSE_CODE RESPONSE_CODE_DETAILS
    RESPONSE_FLAGS REQUEST_PATH REQUEST_DURATION ROUTE_NAME TRACE_ID TLS_JA3_FINGERPRINT
    REQUESTED_SERVER_NAME GRPC_STATUS START_TIME protocol""".split()
HEADER_ARGUMENTS = ["a", ":path", ":", "::a", "a:b", "a?b", "a?", "?a", "a?b?c", "a b", "é", ""]
ARGUMENTS = {
    **dict.fromkeys(("REQ", "RESP", "TRAILER", "QUERY_PARAM", "ENVIRONMENT"), HEADER_ARGUMENTS),
    **dict.fromkeys(
        ("START_TIME", "EMIT_TIME_LOCAL", "DOWNSTREAM_PEER_CERT_V_START"),
        ("%s.%3f", "%Y-%m-%dT%H:%M", "%n", "%-5En", "%", "%%", "%E*S", "%99f", "now", ""),
    ),
    **dict.fromkeys(("DYNAMIC_METADATA", "UPSTREAM_METADATA"), ("a", "a:b:c", ":", '["a"]', "")),
    "FILTER_STATE": ("a", "a:PLAIN", "a:TYPED", "a:FIELD:b", "a:FIELD", "a:b", ":PLAIN", ""),
    "METADATA": ("DYNAMIC:a:b", "ROUTE:a", "a:b", ""),
    "GRPC_STATUS": ("NUMBER", "CAMEL_STRING", "a"),
    "PATH": ("NQ", "WQ:ORIG", "NQ:ORIG_OR_PATH", "a", "NQ:a", ""),
    "COMMON_DURATION": ("DS_RX_BEG:US_TX_END", "DS_RX_BEG:a:us", "a:b:s", "a"),
}
VERSIONS = ["", "TLS_AUTO", "TLSv1_0", "TLSv1_1", "TLSv1_2", "TLSv1_3", "TLSv1_4"]
CIPHERS = [
    f"TLS_{key}_WITH_{cipher}"
    for key in ("ECDHE_ECDSA", "ECDHE_RSA", "RSA")
    for cipher in """AES_128_GCM_SHA256 AES_256_GCM_SHA384 CHACHA20_POLY1305_SHA256
        AES_128_CBC_SHA AES_256_CBC_SHA 3DES_EDE_CBC_SHA""".split()
]
CONDITIONS = ["5xx", "reset", "cancelled", "retriable-4xx", "unavailable", "envoy-ratelimited"]


class Maker:
    """`files` has the paths of a CA, a certificate and its key, and of a folder for logs."""

    def __init__(self, seed, files, kind=None):
        self.random, self.files = random.Random(seed), files
        self.kind = kind or KINDS[seed % len(KINDS)]
        self.oddity = self.one(0.05, 0.15, 0.4)
        self.protocol = self.one("http", "http", "http", "http2", "grpc", "tcp")
        self.ports = [self.random.randrange(10000, 19000) for _ in range(12)]
        self.services = [self.name(stem) for stem in "abcd"]
        self.writes = []

    # --- Choices. ---

    def one(self, *choices):
        return self.random.choice(choices)

    def chance(self, share):
        return self.random.random() < share

    def odd(self, usual, *others):
        return self.one(*others) if self.chance(self.oddity) else usual

    def some(self, make, most=3):
        return [make() for _ in range(self.random.randint(1, most))]

    def few(self, **fields):
        return {name: value for name, value in fields.items() if self.chance(0.5)}

    # --- Values. ---

    def text(self, usual):
        mark, filling = self.one(*MARKS), "x" * self.one(60, 190, 250, 1025, 3000)
        return self.odd(usual, usual + mark, mark + usual, f"{usual}{mark}z", usual + filling)

    def name(self, stem):
        name = stem + TAG
        return self.odd(self.text(name), *(start + name for start in ("v1.", "*.", "xdstp:", "a/")))

    def own_name(self, stem):
        """Returns a name for which the CA signs."""
        return self.odd(stem + TAG, *(stem + TAG + end for end in (*" A.:%é~", "x" * 300)))

    def number(self, usual=5):
        return self.odd(usual, *NUMBERS)

    def duration(self):
        return self.odd(5 * 10**9, *DURATIONS)

    def setting(self, usual):
        return self.odd(usual, *WRONG_TYPES) if self.chance(0.3) else usual

    def port(self):
        """Returns one of few ports, so that some meet."""
        return self.odd(self.one(*self.ports), self.ports[0], self.one(0, 65535, 65536, -1))

    def address(self):
        return self.odd("127.0.0.1", *BINDS, *NO_ADDRESSES, "")

    def path(self):
        return "/" + self.text(self.one("", "a", "a/b"))

    def header(self):
        return self.odd(self.text("x-" + self.one(*"abc")), *HEADERS)

    def pattern(self, depth=0):
        def piece():
            atom = self.one(*ATOMS) if self.chance(0.6) else "a"
            if depth < 3 and self.chance(0.15):
                atom = self.one(*GROUPS) + self.pattern(depth + 1) + ")"
            return atom + (self.one(*COUNTS) if self.chance(0.3) else "")

        return "".join(self.some(piece))

    def format(self, usual):
        """Returns a text with Envoy's operators."""

        def operator():
            name = self.one(*ARGUMENTS)
            sided = self.one("UPSTREAM_", "DOWNSTREAM_") + self.one(*SIDED)
            call = f"{name}({self.one(*ARGUMENTS[name])})"
            plain = self.one(*OPERATORS, name) + self.odd("", "()", "(a)")
            return (
                f"%{self.one(plain, sided, call, call)}{self.odd('', ':8', ':', ':' + '9' * 30)}%"
            )

        return "".join(self.some(lambda: self.one(self.text("a"), usual, operator()), 2))

    # --- Parts of entries and registrations. ---

    def changes(self):
        def values():
            return {self.header(): self.odd("%HOSTNAME%", "", self.format("%REQ(a)%"))}

        def both():
            return self.few(Add=values(), Set=values(), Remove=[self.header()])

        return self.few(RequestHeaders=both(), ResponseHeaders=both())

    def matcher(self, *ways):
        way = self.one("Present", "Exact", "Regex", *ways)
        value = {"Present": True, "Regex": self.pattern()}.get(way) or self.text("v")
        return {"Name": self.header(), way: value}

    def match(self, *ways):
        path = self.one("PathExact", "PathPrefix", "PathRegex", "PathRegex")
        headers = self.some(lambda: self.matcher(*ways) | self.few(Invert=True), 2)
        value = self.pattern() if path == "PathRegex" else self.path()
        return {path: value, **self.few(Header=headers, Methods=["GET", "PUT"])}

    def passive_check(self):
        counts = ("MaxFailures", "Consecutive5xx", "ConsecutiveGatewayFailure")
        shares = ("MaxEjectionPercent", "EnforcingConsecutive5xx")
        numbers = {name: self.number() for name in counts + shares}
        return self.few(Interval=self.duration(), BaseEjectionTime=self.duration(), **numbers)

    def limits(self):
        names = ("MaxConnections", "MaxPendingRequests", "MaxConcurrentRequests")
        return self.few(**{name: self.number() for name in names})

    def expose(self):
        def path():
            ports = {"ListenerPort": self.port(), "LocalPathPort": self.port()}
            protocol = self.odd("http", "http2", "HTTP", "")
            return {"Path": self.path() + self.one(*"abcdefgh"), "Protocol": protocol, **ports}

        return self.few(Paths=self.some(path, 2), Checks=True)

    def tls(self):
        versions = {"TLSMinVersion": self.one(*VERSIONS), "TLSMaxVersion": self.one(*VERSIONS)}
        return self.few(CipherSuites=self.some(lambda: self.one(*CIPHERS)), **versions)

    def mode(self):
        return {"Mode": self.one("", "none", "local", "remote")}

    def logs(self):
        text = self.format("%PROTOCOL%")
        deep = json.loads('{"a":' * 40 + "1" + "}" * 40)
        value = self.odd(text, [text, [text]], {"a": text}, 1.5, True, None, {}, deep, "HUGE")
        tree = json.dumps({self.text("k"): value}).replace('"HUGE"', "1e999")
        file = {"Type": "file", "Path": self.files["logs"] + self.odd("/a", "/a b", "/é", "/%")}
        return {
            "Enabled": True,
            **self.one({}, {"TextFormat": text}, {"JSONFormat": tree}),
            **self.one({}, {"Type": "stderr"}, file),
            **self.few(DisableListenerLogs=True),
        }

    def numbers(self, names):
        return self.few(**{name: self.setting(self.number()) for name in names.split()})

    def proxy_config(self):
        binds = {self.text("b"): {"address": self.address(), "port": self.port()} for _ in "ab"}
        return self.numbers(
            """local_connect_timeout_ms local_request_timeout_ms local_idle_timeout_ms
            max_inbound_connections max_request_headers_kb connect_timeout_ms"""
        ) | self.few(
            bind_address=self.address(),
            bind_port=self.port(),
            balance_inbound_connections=self.setting("exact_balance"),
            envoy_dns_discovery_type=self.setting(self.one("STRICT_DNS", "logical_dns")),
            envoy_gateway_bind_tagged_addresses=self.setting(True),
            envoy_gateway_no_default_bind=self.setting(False),
            envoy_gateway_bind_addresses=binds,
        )

    def upstream_config(self):
        check = self.numbers(
            """max_failures consecutive_5xx consecutive_gateway_failure max_ejection_percent
            enforcing_consecutive_5xx enforcing_consecutive_gateway_failure"""
        )
        for name in self.few(interval=1, base_ejection_time=1):
            check[name] = self.setting(self.one(self.duration(), f"{self.duration()}ns"))
        limits = self.numbers("max_connections max_pending_requests max_concurrent_requests")
        return self.numbers("connect_timeout_ms") | self.few(
            protocol=self.odd(self.protocol, "tcp", "HTTP", "grpc", "udp", 1),
            limits=self.setting(limits),
            passive_health_check=self.setting(check),
            balance_outbound_connections=self.setting("exact_balance"),
        )

    # --- Entries. The first service routes to the second, which splits among the last two. ---

    def entry(self, kind, name, **fields):
        self.writes.append({"path": "config", "body": {"Kind": kind, "Name": name, **fields}})

    def defaults(self, own):
        config = {**self.proxy_config(), "protocol": self.protocol}
        more = self.few(AccessLogs=self.logs(), MeshGateway=self.mode(), Expose=self.expose())
        self.entry("proxy-defaults", "global", Config=config, **more)
        upstreams = self.few(
            ConnectTimeoutMs=self.number(),
            Limits=self.limits(),
            PassiveHealthCheck=self.passive_check(),
            BalanceOutboundConnections="exact_balance",
        )
        fields = self.few(
            LocalConnectTimeoutMs=self.number(),
            LocalRequestTimeoutMs=self.number(),
            MaxInboundConnections=self.number(),
            MaxRequestHeadersKB=self.number(),
            UpstreamConfig={"Defaults": upstreams},
            Expose=self.expose(),
        )
        self.entry("service-defaults", own, Protocol=self.protocol, **fields)
        fields = self.few(ExternalSNI=self.text("sni"))
        self.entry("service-defaults", self.services[3], Protocol=self.protocol, **fields)

    def mesh(self):
        normalization = self.few(
            InsecureDisablePathNormalization=True,
            MergeSlashes=True,
            PathWithEscapedSlashesAction=self.one("REJECT_REQUEST", "UNESCAPE_AND_REDIRECT"),
            HeadersWithUnderscoresAction=self.one("ALLOW", "REJECT_REQUEST", "DROP_HEADER"),
        )
        incoming = {"RequestNormalization": normalization}
        http = self.few(SanitizeXForwardedClientCert=True, Incoming=incoming)
        tls = self.odd({}, self.few(Incoming=self.tls(), Outgoing=self.tls()))
        self.entry("mesh", "mesh", HTTP=http, TLS=tls)

    def balancer(self):
        def hashed():
            cookie = self.few(Path=self.path()) | self.one(
                {"Session": True}, {"TTL": self.duration()}
            )
            return self.few(Terminal=True) | self.one(
                {"SourceIP": True},
                {"Field": self.one("header", "query_parameter"), "FieldValue": self.header()},
                {"Field": "cookie", "FieldValue": self.header(), "CookieConfig": cookie},
            )

        ring = self.few(MinimumRingSize=self.number(), MaximumRingSize=self.number(2048))
        return self.one(
            {"Policy": "least_request", "LeastRequestConfig": {"ChoiceCount": self.number()}},
            {"Policy": "ring_hash", "RingHashConfig": ring, "HashPolicies": self.some(hashed)},
            {"Policy": self.odd("random", "maglev", "round_robin", "")},
        )

    def resolver(self):
        subsets = {
            "v1": self.few(Filter=self.odd("v1 in Service.Tags", "(", "x == 1"), OnlyPassing=True),
            self.odd("v2", "0", "v" * 63): {},
        }
        targets = [{"Service": self.name(f"f{i}")} for i in range(self.odd(2, 1, 1, 130))]
        failover = self.one(
            {"Targets": [*targets, {"ServiceSubset": "v1"}, {"Datacenter": self.text("dc2")}]},
            {"Service": self.name("f")},
            {"Datacenters": self.some(lambda: self.text("dc2"))},
        )
        fields = self.few(
            ConnectTimeout=abs(self.duration()),
            RequestTimeout=self.duration(),
            LoadBalancer=self.balancer(),
            DefaultSubset="v1",
            Failover={"*": failover},
        )
        self.entry("service-resolver", self.services[2], Subsets=subsets, **fields)
        redirect = {"Service": self.name("r"), **self.few(Namespace=self.text("default"))}
        self.entry("service-resolver", self.services[1], Redirect=redirect)

    def splitter(self):
        weight = self.odd(30.0, 0.0, 0.01, 33.33, 100.0, 150.0, -1e6)
        splits = [
            {"Weight": weight, "Service": self.services[2], "ServiceSubset": "v1"},
            {"Weight": 100 - weight, "Service": self.one(self.services[3], self.name("s"))},
        ]
        self.entry(
            "service-splitter", self.services[1], Splits=[s | self.changes() for s in splits]
        )

    def route(self):
        match = self.match("Prefix", "Suffix") | self.few(
            CaseInsensitive=True,
            QueryParam=self.some(self.matcher, 2),
            Methods=["GET", self.odd("PUT", self.pattern().upper(), "")],
        )
        to = self.few(
            Service=self.one(*self.services[1:], self.name("t")),
            RequestTimeout=self.duration(),
            IdleTimeout=self.duration(),
            NumRetries=self.number(),
            RetryOnConnectFailure=True,
            RetryOnStatusCodes=[self.number(503)],
            RetryOn=[self.odd(self.one(*CONDITIONS), self.text("5xx"), "")],
            **({} if "PathRegex" in match else {"PrefixRewrite": self.path()}),
        )
        return {"Match": {"HTTP": match}, "Destination": to | self.changes()}

    def small_route(self):
        """Returns a route with one value, which no other wrong value can hide."""
        if self.chance(0.7):
            return {"Match": {"HTTP": {"PathRegex": self.pattern()}}}
        return {"Destination": {"RequestHeaders": {"Set": {"a": self.format("%REQ(a)%")}}}}

    def intentions(self, name):
        def action():
            return self.one("allow", "deny")

        def permission():
            match = self.match("Prefix", "Suffix", "Contains")
            for header in match.get("Header", ()):
                if not header.keys() & {"Present", "Regex"}:
                    header.update(self.few(IgnoreCase=True))
            return {"Action": action(), "HTTP": match}

        def rule():
            small = {"Action": action(), "HTTP": {"PathRegex": self.pattern()}}
            permissions = self.one([small], self.some(permission, 2))
            return self.odd({"Permissions": permissions}, {"Action": action()})

        sources = [self.name(stem) for stem in "klmn"] + ["*"]
        self.entry("service-intentions", name, Sources=[{"Name": s, **rule()} for s in sources])

    def ingress(self, own):
        def service(name):
            host = f"{self.one(*'abcd')}.example"
            others = (host.upper(), f"{host}:{self.ports[1]}", "*." + host, self.text(host), "*")
            hosts = self.few(Hosts=self.some(lambda: self.odd(host, *others), 2))
            return {"Name": name, **hosts, **self.changes(), **limits()}

        def limits():
            return self.limits() | self.few(PassiveHealthCheck=self.passive_check())

        names = self.services[: 3 if self.protocol == "http" else 1]
        many = [service(name) for name in names] + self.one([], [{"Name": "*"}])
        listeners = [{"Port": self.port(), "Protocol": "tcp", "Services": [{"Name": names[0]}]}]
        if self.protocol != "tcp":
            listeners[0] |= {"Protocol": self.protocol}
            many = many if self.protocol == "http" else many[:1]
            listeners.append({"Port": self.ports[1], "Protocol": self.protocol, "Services": many})
        listeners[-1] |= self.few(TLS={"Enabled": self.chance(0.5), **self.tls()})
        more = self.few(TLS={"Enabled": True, **self.tls()}, Defaults=limits())
        self.entry("ingress-gateway", own, Listeners=listeners, **more)

    def terminating(self, own):
        def link(name):
            pair = {"CertFile": self.files["cert"], "KeyFile": self.files["key"]}
            tls = {
                "CAFile": self.files["ca"],
                **self.few(SNI=self.text("sni")),
                **self.one({}, pair),
            }
            return {"Name": name, **self.one({}, tls), **self.few(DisableAutoHostRewrite=True)}

        self.services.append(self.odd("e" + TAG, "v1." + self.services[2], "C" + TAG))
        names = self.one(self.services, ["*"], ["*", self.services[2]])
        self.entry("terminating-gateway", own, Services=[link(name) for name in names])
        self.intentions(self.services[2])

    # --- Registrations. ---

    def tagged(self):
        return {
            self.one("wan", "lan", self.text("t")): {"Address": self.address(), "Port": self.port()}
        }

    def instance(self, name):
        service = {"ID": f"i{len(self.writes)}", "Service": name, "Tags": ["v1"]}
        service |= {"Address": self.odd(self.address(), "::ffff:127.0.0.1", "fe80::1%none")}
        service |= {"Port": self.port()} | self.few(
            Weights={"Passing": self.number(), "Warning": self.number()},
            TaggedAddresses=self.tagged(),
        )
        if self.kind != "terminating-gateway":
            proxy = {"Kind": "connect-proxy", "Proxy": {"DestinationServiceName": name}}
            service |= self.one(proxy, {"Connect": {"Native": True}})
        status = self.one("passing", "warning", "critical")
        check = {"Name": service["ID"], "ServiceID": service["ID"], "Status": status}
        body = {"Node": "n" + TAG, "Address": self.address(), "Service": service, "Check": check}
        self.writes.append({"path": "catalog/register", "body": body})

    def upstream(self, name):
        fields = self.few(
            LocalBindAddress=self.address(),
            Config=self.upstream_config(),
            MeshGateway=self.mode(),
            Datacenter="dc1",
            DestinationNamespace=self.odd("default", self.text("a"), "xdstp:"),
        )
        return {"DestinationName": name, "LocalBindPort": self.port(), **fields}

    def sidecar(self, own):
        query = {"Name": self.name("q"), "Service": {"Service": self.services[2]}}
        self.writes.append({"path": "query", "body": query})
        upstreams = [self.upstream(name) for name in self.services[::2]]
        reserved = self.one("*", "*", "?local_app", "local_app", ".")
        upstreams.append({"DestinationName": reserved, "LocalBindPort": self.port()})
        upstreams.append(self.upstream(query["Name"]) | {"DestinationType": "prepared_query"})
        self.intentions(own)
        return {"DestinationServiceName": own, "Upstreams": upstreams} | self.few(
            LocalServiceAddress=self.address(), LocalServicePort=self.port(), Expose=self.expose()
        )

    def make(self):
        own = self.own_name("own")
        self.defaults(own)
        self.mesh()
        self.resolver()
        if self.protocol != "tcp":
            self.splitter()
            routes = self.some(self.route, 6) + self.odd([], self.some(self.small_route, 100))
            self.entry("service-router", self.services[0], Routes=routes)
        proxy = self.few(Config=self.proxy_config(), AccessLogs=self.logs())
        if self.kind == "connect-proxy":
            proxy |= self.sidecar(own)
        elif self.kind == "ingress-gateway":
            self.ingress(own)
        elif self.kind == "terminating-gateway":
            self.terminating(own)
        for name in self.services + self.services[2:3]:
            self.instance(name)
        registration = {"Kind": self.kind, "Name": own, "Port": self.port(), "Proxy": proxy}
        registration |= self.few(Address=self.address(), TaggedAddresses=self.tagged())
        return {"writes": self.writes, "proxy": registration, "is_nested": self.chance(0.7)}
