#!/usr/bin/env python3
"""The chart and the manifests at a real API server, and the chart's pods as a secured cluster."""

import contextlib
import json
import re
import socket
import ssl
import tempfile
import urllib.request
from pathlib import Path

import yaml

from harness import manifests, network
from harness.comparisons import same
from harness.kubernetes_api import URL, Kubernetes, Namespace
from harness.programs import ROOT
from harness.setups import OURS, PATIENCE, fetch, need_namespaces, tool_or_skip, wait_for
from harness.tap import Tap

PLAIN = Path(ROOT, "conf/kubernetes")
CHART = PLAIN / "helm/proconsul"
SERVERS, CLIENTS = "statefulsets/consul", "daemonsets/consul-client"
TLS, ACLS = "global.tls.enabled=true", "global.acls.manageSystemACLs=true"
AUTO_ENCRYPT = "global.tls.enableAutoEncrypt=true"
SHARED = "server.sharedServices=true"
SECURED = f"""{TLS} {ACLS} {SHARED} client.enabled=true client.hostPort=null
    ui.service.preserveSourceIP=true
    global.metrics.enabled=true global.metrics.enableAgentMetrics=true
    global.metrics.disableAgentHostName=true global.imagePullSecrets[0].name=registry
    global.metrics.prefixFilter.blockList={{consul.runtime}}
    server.extraVolumes[0].type=secret server.extraVolumes[0].name=more.conf
    server.extraVolumes[0].load=true
    server.extraVolumes[0].items[0].key=meta server.extraVolumes[0].items[0].path=meta.json
    client.extraVolumes[0].type=configMap client.extraVolumes[0].name=unread
    client.extraVolumes[1].type=configMap client.extraVolumes[1].name=web
    client.extraVolumes[1].load=true"""


def sets(values):
    return [f"--set={value}" for value in values.split()]


# --- Without a cluster. ---


def rendered(k, values, *flags):
    """Returns the chart's objects as text, if they fit together."""
    text = k.run("helm", "template", "consul", CHART, *sets(values), *flags)
    (k.folder / "rendered.yaml").write_text(text)
    same(manifests.check(manifests.Manifests([k.folder / "rendered.yaml"])), [])
    return text


def refused(k, values, *parts):
    done = k.attempt("helm", "template", "consul", CHART, *sets(values))
    assert done.returncode != 0, f"accepted: {values}"
    for part in parts:
        assert part in done.stderr, f"{part!r} is not in {done.stderr}"


def lint(k):
    k.run("helm", "lint", "--strict", CHART)
    k.run("helm", "lint", "--strict", CHART, *sets(SECURED))
    schema = json.loads((CHART / "values.schema.json").read_text())
    values = yaml.safe_load((CHART / "values.yaml").read_text())
    same(list(manifests.schema_gaps(schema, values)), [])


def equal_to_plain(k):
    rendered(k, "client.enabled=true")
    for name in """StatefulSet/consul Service/consul Service/consul-ui Service/consul-dns
            Service/consul-ready PodDisruptionBudget/consul-pdb DaemonSet/consul-client""".split():
        same(manifests.alike(name, k.folder / "rendered.yaml", PLAIN.glob("*.yaml")), [])


def other_values(k):
    values = """global.name=dc global.datacenter=east global.imagePullSecrets[0].name=r
        global.gossipEncryption.secretName=consul-gossip-key server.replicas=5
        server.bootstrapExpect=3 server.storageClass=fast server.tolerations[0].key=a
        server.extraEnvironmentVars.A=1 server.nodeSelector.disk=ssd server.annotations.a=b
        server.priorityClassName=high client.enabled=true client.join={a.b} dns.clusterIP=10.0.0.10
        ui.service.type=LoadBalancer ui.service.nodePort=30082 ui.service.annotations.k=v"""
    text = rendered(k, values, "--set-json=server.affinity={}")
    assert '"bootstrap_expect": 3,' in text and '"retry_join": ["dc"],' in text
    assert "kind: Secret\n" not in text and "topologySpreadConstraints" not in text
    for rest, has_token in (("", True), (" kubeconfig=/a", False)):
        join = f'--set-json=client.join=["a.b", "provider=k8s{rest}"]'
        text = rendered(k, "client.enabled=true", join)
        same("automountServiceAccountToken: true" in text, has_token)
    assert "minDomains: 3" in rendered(k, "server.minNodes=3")
    values = """global.gossipEncryption.autoGenerate=false server.disruptionBudget.enabled=false
        ui.enabled=false dns.enabled=false tests.enabled=false"""
    text = rendered(k, values)
    assert not any(word in text for word in ("GOSSIP_KEY", "NodePort", "-pdb", "consul-test"))
    values = """global.tls.httpsOnly=false global.tls.verify=false client.enabled=true
        ui.service.nodePort=30080 ui.service.httpsNodePort=30443"""
    text = rendered(k, f"{TLS} {values}")
    for part in ("hostPort: 8500", "hostPort: 8501", "nodePort: 30080", "nodePort: 30443"):
        assert part in text, part
    assert '"http": 8500' in text and "verify_" not in text


def objects_of(k, values):
    rendered(k, values)
    return manifests.Manifests([k.folder / "rendered.yaml"])


def session_affinity(k):
    others = dict.fromkeys(("consul", "consul-ready", "consul-dns"), "None")
    balancer = "ui.service.type=LoadBalancer"
    for values, wanted in {
        "": "ClientIP",
        f"{TLS} ui.service.type=ClusterIP": "ClientIP",
        "server.sharedServices=null": "ClientIP",
        "ui.service.sessionAffinity=None": "None",
        SHARED: "None",
        f"{SHARED} ui.service.sessionAffinity=ClientIP": "ClientIP",
        balancer: "None",
        f"{balancer} ui.service.sessionAffinity=ClientIP": "ClientIP",
    }.items():
        services = objects_of(k, values).of("Service")
        got = {o["metadata"]["name"]: o["spec"].get("sessionAffinity", "None") for o in services}
        same((values, got), (values, others | {"consul-ui": wanted}))
    refused(k, "ui.service.sessionAffinity=true", "/ui/service/sessionAffinity")


def service_type(k):
    """Without ACLs, only a value opens the API on the nodes, or lets an upgrade close it."""
    for values, wanted in {
        "": "ClusterIP",
        TLS: "ClusterIP",
        ACLS: "NodePort",
        "ui.service.type=NodePort": "NodePort",
        "ui.service.nodePort=30080": "NodePort",
        f"{ACLS} ui.service.type=ClusterIP": "ClusterIP",
    }.items():
        got = objects_of(k, values).find("Service", "consul-ui")["spec"]["type"]
        same((values, got), (values, wanted))
    assert "hostPort" not in rendered(k, "")
    done = k.attempt("helm", "template", "consul", CHART, "--is-upgrade")
    assert "ui.service.type is needed for this upgrade" in done.stderr, done.stderr
    for values in ACLS, "ui.service.type=ClusterIP", "ui.service.type=NodePort", "ui.enabled=false":
        rendered(k, values, "--is-upgrade")


def source_addresses(k):
    """Kubernetes refuses externalTrafficPolicy for a service of the type ClusterIP."""
    preserve, hide = "ui.service.preserveSourceIP=true", "ui.service.preserveSourceIP=false"
    for values, wanted in {
        "": {},
        SHARED: {},
        f"{preserve} ui.service.type=NodePort": {"consul-ui": "Local"},
        f"{preserve} ui.service.type=LoadBalancer": {"consul-ui": "Local"},
        f"{preserve} ui.service.type=ClusterIP": {},
        "ui.service.type=LoadBalancer": {},
        "ui.service.type=NodePort": {},
        f"{SHARED} ui.service.type=LoadBalancer": {"consul-ui": "Local"},
        f"{SHARED} {hide} ui.service.type=LoadBalancer": {},
        f"{SHARED} {preserve} ui.service.type=NodePort": {"consul-ui": "Local"},
        f"{SHARED} {hide} ui.service.type=NodePort": {},
        f"{SHARED} {ACLS} ui.service.enabled=false": {},
    }.items():
        specs = {o["metadata"]["name"]: o["spec"] for o in objects_of(k, values).of("Service")}
        key = "externalTrafficPolicy"
        same((values, {name: s[key] for name, s in specs.items() if key in s}), (values, wanted))
    refused(k, preserve, "set ui.service.type")
    for port in "ui.service.type=NodePort", "ui.service.nodePort=30080", ACLS:
        refused(k, f"{SHARED} {port}", "preserveSourceIP must be set", "With true", "With false")
    refused(k, "ui.service.preserveSourceIP=Local", "/ui/service/preserveSourceIP")


def shared_services(k):
    """The key is absent while the value is off, and reaches only the servers."""
    for values in ("", "server.sharedServices=false", "server.sharedServices=null"):
        assert "shared_services" not in rendered(k, values)
    off, on = (objects_of(k, f"client.enabled=true {values}") for values in ("", SHARED))
    config = on.find("ConfigMap", "consul-server-config")["data"]["server.json"]
    same(json.loads(config)["shared_services"], True)
    for kind, name in (("ConfigMap", "consul-client-config"), ("DaemonSet", "consul-client")):
        same(on.find(kind, name), off.find(kind, name))
    refused(k, "server.sharedServices=yes", "/server/sharedServices")


def replicas(k):
    def templates(values):
        found = objects_of(k, f"client.enabled=true {values}").of("StatefulSet", "DaemonSet")
        return [o["spec"]["template"] for o in found]

    for count in (1, 5):
        same(templates(f"server.replicas={count}"), templates(""))
    for before, after in zip(templates(""), templates("global.datacenter=east"), strict=True):
        assert before != after, "the pods would not restart"


def working_folder(k):
    """Scripts have relative paths such as that of `kubectl cp consul-0:consul/data/x x`."""
    assert "workingDir" not in rendered(k, "client.enabled=true")


def logs(k):
    for values, wanted in {
        "global.logLevel=DEBUG global.logJSON=true": {"log_level": "debug", "log_json": True},
        "global.logLevel=warn global.logJSON=false": {"log_level": "warn"},
        "global.logLevel=verbose": {},
        "global.logLevel.app=3 global.logJSON=1": {},
    }.items():
        maps = objects_of(k, f"client.enabled=true {values}").of("ConfigMap")
        same([json.loads(o["data"].get("log.json", "{}")) for o in maps], [wanted] * 2)


def earlier_values(k):
    """`helm upgrade --reuse-values` keeps the first defaults, which may lack these."""
    lacking = """global.tls global.acls global.metrics server.extraVolumes server.serverCert
        client.extraVolumes ui.service.httpsPort ui.service.httpsNodePort server.minNodes
        server.sharedServices ui.service.sessionAffinity ui.service.preserveSourceIP
        global.logJSON server.forceUpgrade""".split()
    rendered(k, " ".join(f"{name}=null" for name in lacking) + " client.enabled=true")
    refused(k, f"{TLS} global.tls.verify=null", "/global/tls", "verify")


def own_secrets(k):
    values = f"""{TLS} {AUTO_ENCRYPT} {ACLS} client.enabled=true global.acls.autoGenerate=false
        global.acls.createAuthMethodRole=false global.gossipEncryption.secretName=gossip
        global.tls.caCert.secretName=my-ca global.tls.caCert.secretKey=ca.crt
        server.serverCert.secretName=my-cert global.acls.bootstrapToken.secretName=my-token"""
    texts = {k.run("helm", "template", "consul", CHART, *sets(values)) for _ in range(2)}
    assert len(texts) == 1, "two renderings differ"
    text = texts.pop()
    assert "kind: Secret\n" not in text and "ClusterRole" not in text
    assert all(f'"{name}"' in text for name in ("my-ca", "ca.crt", "my-cert", "my-token"))


def refusals(k):
    names = """connectInject.enabled syncCatalog.enabled global.federation.enabled
        global.enableConsulNamespaces global.secretsBackend.vault.enabled global.adminPartitions
        global.acls.createReplicationToken global.metrics.enableHostMetrics server.connect
        client.grpc ui.ingress.enabled""".split()
    messages = [f"'/{name.replace('.', '/')}': value must be false" for name in names]
    refused(k, " ".join(f"{name}=true" for name in names), *messages)
    names += ["global.tls.enabled", "global.acls.manageSystemACLs", "global.metrics.enabled"]
    same(rendered(k, " ".join(f"{name}=false" for name in names)).count("kind: Secret\n"), 1)
    values = "global.tls.verfy=true server.extraVolumes[0].name=x global.enabled=false"
    refused(k, values, "'verfy'", "missing property 'type'", "/global/enabled")
    refused(k, "ui.service.type=ClusterIP ui.service.nodePort=30082", "ui.service.nodePort: a")
    refused(k, f"{TLS} ui.service.nodePort=30082", "set ui.service.httpsNodePort")
    refused(k, f"{TLS} server.serverCert.secretName=a", "global.tls.caCert.secretName is needed")
    refused(k, f"{TLS} global.tls.caCert.secretName=a", "global.tls.caKey.secretName is needed")
    values = f"{TLS} global.tls.caCert.secretName=a global.tls.caKey.secretName=b"
    refused(k, values, "no secret a with the key tls.crt", "Argo CD")


# --- At the API server. ---


def helm(space, verb, values="", *flags):
    return space.k.run("helm", verb, "consul", CHART, "-n", space.name, *sets(values), *flags)


def secrets_of(space):
    found = space.objects().of("Secret")
    ours = [o for o in found if o["type"] in ("Opaque", "kubernetes.io/tls")]
    return {o["metadata"]["name"]: o["data"] for o in ours}


def changed(before, after):
    return {name for name in before | after if before.get(name) != after.get(name)}


def plain_manifests(k):
    space = Namespace(k, "plain")
    k.run("kubectl", "apply", "-n", space.name, "-k", PLAIN)
    space.admitted(SERVERS)
    k.run("kubectl", "apply", "-n", space.name, "-f", PLAIN / "client.yaml")
    space = Namespace(k, "rendered")
    text = helm(space, "template", f"{TLS} {ACLS}", "--skip-tests")
    k.run("kubectl", "apply", "-n", space.name, "-f", "-", given=text)
    space.admitted(SERVERS)


def open_release(k):
    space = Namespace(k, "open")
    notes = helm(space, "install", "client.enabled=true ui.service.type=NodePort")
    assert "WARNING: anybody can read and write everything" in notes, notes
    assert "the NodePort consul-ui" in notes and "client.hostPort=null" in notes, notes
    space.admitted(SERVERS)
    client = {"metadata": {"name": "pod"}, "spec": space.find(CLIENTS)["spec"]["template"]["spec"]}
    status, text = k.ask("POST", f"{space.path}/pods?dryRun=All", client)
    assert status == 403 and "hostPort" in text, text
    before = secrets_of(space)
    done = k.attempt("helm", "upgrade", "consul", CHART, "-n", space.name, "--reset-values")
    assert "ui.service.type is needed for this upgrade" in done.stderr, done.stderr
    notes = helm(space, "upgrade", ACLS)
    assert "WARNING: tokens and data travel in the clear" in notes, notes
    same(secrets_of(space)["consul-gossip-key"], before["consul-gossip-key"])
    values = sets(f"{ACLS} global.gossipEncryption.secretKey=key")
    done = k.attempt("helm", "upgrade", "consul", CHART, "-n", space.name, *values)
    assert "the secret consul-gossip-key is there, but has no key key" in done.stderr, done.stderr


def sharing_switched(k):
    space, hint = Namespace(k, "sharing"), f"set {SHARED}"

    def state():
        template = space.find(SERVERS)["spec"]["template"]
        return space.find("services/consul-ui")["spec"]["sessionAffinity"], template

    assert hint in helm(space, "install", "ui.service.sessionAffinity=None")
    affinity, off = state()
    same(affinity, "None")
    assert hint in helm(space, "upgrade", "", "--reset-values")
    same(state(), ("ClientIP", off))
    notes = helm(space, "upgrade", SHARED, "--reuse-values")
    assert hint not in notes and "shared_services" not in notes, notes
    affinity, on = state()
    same(affinity, "None")
    assert on != off, "the servers would not restart"
    for flag in ("--reuse-values", "--reset-then-reuse-values"):
        helm(space, "upgrade", "", flag)
        same(state(), ("None", on))
    helm(space, "upgrade", "server.sharedServices=false", "--reuse-values")
    same(state(), ("ClientIP", off))


def ignored_values(k):
    space = Namespace(k, "ignored")

    def warned(values):
        notes = helm(space, "install", values, "--dry-run=server").split("\nNOTES:\n")[1]
        return set(re.findall(r"\* global\.(\w+): ", notes))

    values = """global.openshift.enabled=true global.extraLabels.team=a global.trustedCAs={pem}
        global.dualStack.defaultEnabled=true global.logLevel=verbose"""
    same(warned(values), {"openshift", "extraLabels", "trustedCAs", "dualStack", "logLevel"})
    values = """global.openshift.enabled=false global.dualStack.defaultEnabled=false
        global.logLevel=info global.logJSON=true"""
    same(warned(values), set())
    same(warned("global.openshift=true global.dualStack=false"), {"openshift"})


def own_ca(k):
    space = Namespace(k, "own")
    k.run(OURS, "tls", "ca", "create")
    files = {"key": (k.folder / "consul-agent-ca-key.pem").read_text()}
    files["tls.crt"] = (k.folder / "consul-agent-ca.pem").read_text()
    space.create("secrets", "ca", stringData=files)
    values = f"""{TLS} global.tls.caCert.secretName=ca global.tls.caKey.secretName=ca
        global.tls.caKey.secretKey=key ui.service.type=ClusterIP
        global.tls.serverAdditionalIPSANs={{10.1.2.3}}"""
    assert "WARNING" not in helm(space, "install", values)
    same(set(secrets_of(space)), {"ca", "consul-gossip-key", "consul-server-cert"})
    verify = "openssl verify -CAfile consul-agent-ca.pem -verify_ip 10.1.2.3 -verify_hostname"
    k.run(*verify.split(), "consul-ui.own.svc", given=space.secret("consul-server-cert")["tls.crt"])


class Secured:
    """A release with everything on. Its servers have the addresses 1 to 3. The client at 4 is of
    the first revision, with the shared certificate; that at 5 uses auto_encrypt."""

    def __init__(self, k):
        self.k, self.space, self.pods = k, Namespace(k, "secured"), {}
        self.values = f"{SECURED} {AUTO_ENCRYPT} global.tls.serverAdditionalDNSSANs={{c.example}}"

    def install(self):
        space = self.space
        space.create("secrets", "more.conf", stringData={"meta": '{"node_meta": {"from": "more"}}'})
        space.create("configmaps", "unread", data={"broken.json": "{"})
        space.create("configmaps", "web", data={"web.hcl": 'node_meta { from = "web" }'})
        assert "WARNING" not in helm(space, "install", SECURED)
        self.pods[4] = space.admitted(CLIENTS), space.objects()

    def upgrade(self):
        space, before = self.space, secrets_of(self.space)
        # The client's certificate is made to look more than a year old.
        aged = {"metadata": {"annotations": {"proconsul/issued-at": "1"}}}
        self.k.call("PATCH", f"{space.path}/secrets/consul-client-cert?fieldManager=helm", aged)
        helm(space, "upgrade", SECURED, "--force-conflicts")
        same(changed(before, secrets_of(space)), {"consul-client-cert"})
        helm(space, "upgrade", self.values)
        same(changed(before, secrets_of(space)), {"consul-client-cert", "consul-server-cert"})
        self.pods |= dict.fromkeys((1, 2, 3), (space.admitted(SERVERS), space.objects()))
        self.pods[5] = space.admitted(CLIENTS), space.objects()

    def token(self, name):
        return self.space.secret(f"consul-{name}-acl-token")["token"]

    def ask(self, number, path, token="", body=None, accept="*/*"):
        """Asks an agent by HTTPS, which must have a certificate of the right CA."""
        url = f"https://{self.k.net.address(number)}:8501/v1/{path}"
        headers = {"X-Consul-Token": token, "Accept": accept}
        data, method = (None, "GET") if body is None else (json.dumps(body).encode(), "PUT")
        context = ssl.create_default_context(cadata=self.ca_of(number))
        context.check_hostname = False
        return fetch(urllib.request.Request(url, data, headers, method=method), context)

    def ca_of(self, number):
        if number != 5:
            return self.space.secret("consul-ca-cert")["tls.crt"]
        return json.loads(self.ask(1, "connect/ca/roots")[1])["Roots"][0]["RootCert"]

    def execute(self, number, *command):
        """Returns what `kubectl exec` would print."""
        status = self.k.start_pod("exec", number, *self.pods[number], command).wait(PATIENCE)
        assert status == 0, self.k.log("exec")
        return self.k.log("exec")

    def passes(self, number, probe):
        return not manifests.probe(self.pods[number][0], probe, self.k.net.address(number))

    def start(self):
        for number, pod in sorted(self.pods.items()):
            self.k.start_pod(f"consul-{number - 1}", number, *pod)
        for number in sorted(self.pods):
            for probe in ("readiness", "liveness"):
                wait_for(f"{probe} at {number}", lambda n=number, p=probe: self.passes(n, p))

    def sync(self):
        """Only an agent's own sync, under its own token, brings its metadata to the catalog."""

        def sources():
            status, text = self.ask(1, "catalog/nodes", self.token("bootstrap"))
            nodes = json.loads(text) if status == 200 else []
            nodes = [node for node in nodes if node["Node"] != "shared-services"]
            return {node["Node"]: (node["Meta"] or {}).get("from") for node in nodes}

        wanted = {f"consul-{n}": "more" for n in range(3)} | {"node-4": "web", "node-5": "web"}
        wait_for("all agents have synced", lambda: sources() == wanted)

    def chart_test(self):
        tester = self.k.launch("helm-test", "helm", "test", "consul", "-n", self.space.name)
        pod = wait_for("helm makes the pod", lambda: self.space.find("pods/consul-test"))["spec"]
        same(pod["imagePullSecrets"], [{"name": "registry"}])

        def passes():
            return self.k.start_pod("test", 6, pod, self.space.objects()).wait(PATIENCE) == 0

        wait_for("the pod sees all servers alive", passes)
        same(self.k.log("test"), "3 of 3 servers are alive\n")
        succeeded = {"status": {"phase": "Succeeded"}}
        self.k.call("PATCH", f"{self.space.path}/pods/consul-test/status", succeeded)
        assert tester.wait(PATIENCE) == 0, self.k.log("helm-test")

    def tls(self):
        names = {1: ["consul-0.consul.secured.svc", "c.example"], 4: ["localhost"]}
        names[5] = [self.k.net.address(5), "10.78.0.5"]
        for number, hosts in names.items():
            context = ssl.create_default_context(cadata=self.ca_of(number))
            address = self.k.net.address(number)
            for host in hosts:
                with socket.create_connection((address, 8501), PATIENCE) as plain:
                    context.wrap_socket(plain, server_hostname=host).close()
            assert "refused" in fetch(f"http://{address}:8500/v1/status/leader")[1]
            assert "dc1" in self.execute(number, "consul", "catalog", "datacenters")
        config = json.loads(self.ask(1, "agent/self", self.token("bootstrap"))[1])["DebugConfig"]
        for key in ("VerifyIncomingRPC", "VerifyOutgoing", "VerifyServerHostname"):
            same(config[key], True)

    def rights(self):
        client = self.token("client")
        same(self.ask(4, "catalog/nodes")[1].strip(), "[]")
        for token in ("", client, self.token("dns"), self.token("metrics")):
            same(self.ask(4, "kv/a", token, "b")[0], 403)
            same(self.ask(4, "acl/tokens", token)[0], 403)
        for name in ("consul-0", "shared-services"):
            node = {"Node": name, "Address": "10.77.0.9"}
            same(self.ask(4, "catalog/register", client, node)[0], 403)
        same(self.ask(4, "kv/a", self.token("bootstrap"), "b")[0], 200)
        for number in (1, 4):
            dig = f"dig +short -p 8600 @{self.k.net.address(number)} node-5.node.consul".split()
            wait_for("DNS answers", lambda dig=dig: self.k.attempt(*dig).stdout == "10.77.0.5\n")

    def no_secrets_at_clients(self):
        hidden = [self.token(name) for name in ("bootstrap", "server", "metrics")]
        hidden += [self.space.secret(f"consul-{n}")["tls.key"] for n in ("server-cert", "ca-key")]
        names = "metadata.name spec.nodeName status.podIP status.hostIP".split()
        for number, (pod, objects) in self.pods.items():
            folder = self.k.folder / f"look-{number}"
            given = str(manifests.container_of(objects, pod, dict.fromkeys(names, "x"), folder))
            given += "".join(file.read_text() for file in folder.rglob("*") if file.is_file())
            same([secret in given for secret in hidden], [number <= 3] * 4 + [False])
            same(pod["automountServiceAccountToken"], False)

    def metrics(self):
        for number, workload in ((1, SERVERS), (4, CLIENTS)):
            notes = self.space.find(workload)["spec"]["template"]["metadata"]["annotations"]
            got = [notes[f"prometheus.io/{key}"] for key in ("scrape", "scheme", "port", "path")]
            same(got, ["true", "https", "8501", "/v1/agent/metrics"])
            accept = "application/openmetrics-text; version=0.0.1"
            same(self.ask(number, "agent/metrics", accept=accept)[0], 403)
            status, text = self.ask(number, "agent/metrics", self.token("metrics"), accept=accept)
            assert status == 200 and "# TYPE consul_" in text, text
            assert "consul_runtime" not in text

    def login(self):
        space, token = self.space, f"-token={self.token('bootstrap')}"
        wait_for(
            "the account has a token", lambda: space.find("secrets/consul-auth-method").get("data")
        )
        account = space.secret("consul-auth-method")
        flags = f"-kubernetes-host={URL} -kubernetes-service-account-jwt={account['token']}".split()
        flags += [token, "-type=kubernetes", "-name=k", f"-kubernetes-ca-cert={account['ca.crt']}"]
        self.execute(1, "consul", "acl", "auth-method", "create", *flags)
        flags = [token, "-method=k", "-bind-type=service", "-bind-name=${serviceaccount.name}"]
        self.execute(1, "consul", "acl", "binding-rule", "create", *flags)
        space.create("serviceaccounts", "web")
        jwt = space.create("serviceaccounts/web/token", "web", spec={})["status"]["token"]
        script = """echo "$1" >/run/jwt
            consul login -method=k -bearer-token-file=/run/jwt -token-sink-file=/run/token
            cat /run/token"""
        earned = self.execute(4, "sh", "-ec", script, "sh", jwt).strip()
        wait_for("the token is web's", lambda: '"web"' in self.ask(1, "acl/token/self", earned)[1])

    def reinstall(self):
        space, before = self.space, secrets_of(self.space)
        self.k.run("helm", "uninstall", "consul", "-n", space.name)
        same(space.find(SERVERS), None)
        role = "/apis/rbac.authorization.k8s.io/v1/clusterroles/consul-auth-method:secured"
        same(self.k.ask("GET", role)[0], 404)
        helm(space, "install", self.values)
        same(changed(before, secrets_of(space)), {"consul-server-cert"})
        self.k.call("DELETE", f"{space.path}/secrets/consul-ca-key")
        done = self.k.attempt("helm", "upgrade", "consul", CHART, "-n", space.name, *sets(TLS))
        assert "no secret consul-ca-key with the key tls.key" in done.stderr, done.stderr


def cases(tap, k):
    tap.test("helm lint --strict; the schema and the values have the same names", lint, k)
    tap.test("with defaults the chart equals the plain manifests", equal_to_plain, k)
    tap.test("other values fit together", other_values, k)
    tap.test("only the service of the API has session affinity", session_affinity, k)
    tap.test("without ACLs the API has no node port unless asked for", service_type, k)
    tap.test("the service of the API can keep the addresses of callers", source_addresses, k)
    tap.test("only servers get shared_services, and only if it is on", shared_services, k)
    tap.test("the number of servers is in no pod's template", replicas, k)
    tap.test("pods work in the image's folder, as in earlier charts", working_folder, k)
    tap.test("agents get a log level that they know, and JSON if it is on", logs, k)
    tap.test("the values of the earlier chart serve, but never for half of TLS", earlier_values, k)
    tap.test("with the user's own secrets each rendering is the same", own_secrets, k)
    tap.test("values that cannot be honoured are named; false is accepted", refusals, k)
    if not tap.test("the API server starts", k.start):
        return
    tap.test("kubectl applies manifests, whose servers are restricted", plain_manifests, k)
    tap.test("an open release warns, and keeps its gossip key", open_release, k)
    tap.test("sharing replaces session affinity, and upgrades keep it", sharing_switched, k)
    tap.test("values without an effect are warned of, and not refused", ignored_values, k)
    tap.test("the user's CA signs the servers' certificate", own_ca, k)
    s = Secured(k)
    if (
        tap.test("a secured release is installed, and admitted as restricted", s.install)
        and tap.test("upgrades keep all secrets but old or outdated certificates", s.upgrade)
        and tap.test("three servers and two clients start, and pass their probes", s.start)
        and tap.test("all sync under their tokens, and load their extra volumes", s.sync)
    ):
        tap.test("helm test passes under default deny", s.chart_test)
        tap.test("only HTTPS answers, with the right names, also for kubectl exec", s.tls)
        tap.test("each token may do its own job only; DNS answers", s.rights)
        tap.test(
            "no pod has the CA's key, and no client a server's secret", s.no_secrets_at_clients
        )
        tap.test("metrics are where the annotations say", s.metrics)
        tap.test("a service account logs in through the chart's role", s.login)
        tap.test("secrets outlive the release, and a lost CA is not replaced", s.reinstall)


def main():
    need_namespaces()
    folders = [tool_or_skip(name) / "bin" for name in ("helm", "kubectl", "kubernetes")]
    path = ":".join(map(str, [*folders, tool_or_skip("etcd") / "usr/bin"]))
    network.private()
    with (
        Tap() as tap,
        tempfile.TemporaryDirectory() as folder,
        contextlib.closing(Kubernetes(Path(folder), path)) as k,
    ):
        cases(tap, k)
        if tap.bad:
            tap.note("\n".join(k.tails()))


main()
