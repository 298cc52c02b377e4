#!/usr/bin/python3
"""The chart with TLS and ACLs, in a Kubernetes of one node with a real kubelet and containerd."""

import json
import ssl
import sys
import urllib.request
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "container"))

import engine
from apiserver import HOST, Kubernetes
from engine import FOLDER, IMAGE, SOURCE, launch, run
from setups import Tap, agents, fetch, same

CHART = SOURCE / "conf/kubernetes/helm/proconsul"
VALUES = "--set=global.tls.enabled=true,global.acls.manageSystemACLs=true,client.enabled=true"
CONTAINERD = "/run/containerd/containerd.sock"
SERVERS = [f"consul-{number}" for number in range(3)]
# Seconds that a rollout or the walk may take on a busy machine.
PATIENCE = 900

CONTAINERD_CONFIG = """version = 2
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "pause:1"
restrict_oom_score_adj = true
cni = {bin_dir = "/usr/lib/cni", conf_dir = "/run/test/cni"}
"""
ADDRESSES = {"type": "host-local", "subnet": "10.88.0.0/24", "routes": [{"dst": "0.0.0.0/0"}]}
PLUGINS = [
    {"type": "bridge", "isGateway": True, "hairpinMode": True, "ipam": ADDRESSES},
    {"type": "portmap", "capabilities": {"portMappings": True}},
]
KUBELET_CONFIG = {
    "apiVersion": "kubelet.config.k8s.io/v1beta1",
    "kind": "KubeletConfiguration",
    "authentication": {"anonymous": {"enabled": True}, "webhook": {"enabled": False}},
    "authorization": {"mode": "AlwaysAllow"},
    "cgroupsPerQOS": False,
    "clusterDNS": [HOST],
    "clusterDomain": "cluster.local",
    "containerRuntimeEndpoint": f"unix://{CONTAINERD}",
    "enforceNodeAllocatable": [],
    "failSwapOn": False,
    "featureGates": {"KubeletInUserNamespace": True},
    "oomScoreAdj": 0,
}
# The kubelet insists on these settings. Plain files stand in, so the kernel's stay as they are.
SETTINGS = {"vm/overcommit_memory": "1", "kernel/panic": "10", "kernel/panic_on_oops": "1"}
COREFILE = f""".:53 {{
    bind {HOST}
    kubernetes cluster.local {{
        kubeconfig {FOLDER}/config test
        ttl 1
    }}
}}
"""


def wait_for(what, test):
    return agents.wait_for(what, test, PATIENCE, 1)


class Node(Kubernetes):
    SERVICES = "10.96.0.0/24"
    CONTROLLERS = "*"

    def kubectl(self, line, *words, given=""):
        return run("kubectl", *line.split(), *words, given=given, env=self.environment)

    def helm(self, *words):
        return run("helm", *words, f"--timeout={PATIENCE}s", env=self.environment)

    def get(self, what):
        return self.call("GET", f"/api/v1/namespaces/default/{what}")

    def create(self, kind, name, spec):
        made = {"apiVersion": "v1", "kind": kind, "metadata": {"name": name}, "spec": spec}
        self.kubectl("create -f -", given=json.dumps(made))

    def consul(self, pod, line):
        return self.kubectl(f"exec {pod} -- env CONSUL_HTTP_TOKEN={self.token} consul {line}")

    def pods(self, component):
        return self.get(f"pods?labelSelector=component%3D{component}")["items"]

    def ready(self, component):
        """Returns the IDs of the pods that are ready."""
        pods = [pod for pod in self.pods(component) if "deletionTimestamp" not in pod["metadata"]]
        return {pod["metadata"]["uid"] for pod in pods if has(pod, "Ready", "True")}


def has(thing, kind, status):
    conditions = thing["status"].get("conditions", [])
    return any((c["type"], c["status"]) == (kind, status) for c in conditions)


def images_load(tools):
    (FOLDER / "cni").mkdir()
    plugins = {"cniVersion": "1.0.0", "name": "pods", "plugins": PLUGINS}
    (FOLDER / "cni/pods.conflist").write_text(json.dumps(plugins))
    (FOLDER / "containerd.toml").write_text(CONTAINERD_CONFIG)
    launch("containerd", "containerd", "--config=containerd.toml")
    flags = "--bridge=none", "--iptables=false", f"--containerd={CONTAINERD}"
    wait_for("containerd listens", Path(CONTAINERD).exists)
    engine.docker_start(tools, *flags)
    engine.image_assemble()
    engine.walk_build(tools)
    engine.build("-t", "pause:1", "-", given='FROM proconsul\nENTRYPOINT ["sleep", "infinity"]\n')
    run("docker", "save", "--output=images.tar", IMAGE, "walk:1", "pause:1")
    run("ctr", "--namespace=k8s.io", "images", "import", "images.tar")


def node_start(k, tools):
    # Services need a route. This one ends at an empty host of the test.
    run("ip", "route", "add", "default", "via", k.net.address(1))
    k.start()
    for name, value in SETTINGS.items():
        (FOLDER / Path(name).name).write_text(value)
        engine.bind(FOLDER / Path(name).name, f"/proc/sys/{name}")
    Path("/dev/kmsg").symlink_to("null")  # it also wants the kernel's log
    (FOLDER / "kubelet.json").write_text(json.dumps(KUBELET_CONFIG))
    (FOLDER / "Corefile").write_text(COREFILE)
    for name, flags in {
        "kube-scheduler": "--secure-port=0 --leader-elect=false",
        "kubelet": f"--config=kubelet.json --node-ip={HOST}",
        "kube-proxy": """--conntrack-max-per-core=0 --conntrack-tcp-timeout-established=0
            --conntrack-tcp-timeout-close-wait=0 --oom-score-adj=0""",
    }.items():
        k.launch(name, name, "--kubeconfig=config", *flags.split())
    launch("coredns", f"{tools['coredns']}/bin/coredns")

    def is_ready():
        nodes = k.call("GET", "/api/v1/nodes")["items"]
        return nodes and has(nodes[0], "Ready", "True") and not nodes[0]["spec"].get("taints")

    wait_for("the node is ready", is_ready)
    here = {"key": "kubernetes.io/hostname", "operator": "In", "values": ["node"]}
    for name in SERVERS:
        (FOLDER / name).mkdir()
        spec = {"capacity": {"storage": "10Gi"}, "accessModes": ["ReadWriteOnce"]}
        spec["local"] = {"path": str(FOLDER / name)}
        spec["nodeAffinity"] = {"required": {"nodeSelectorTerms": [{"matchExpressions": [here]}]}}
        k.create("PersistentVolume", name, spec)


def strict(k):
    k.helm("install", "consul", CHART, VALUES, "--set=server.minNodes=3")

    def counts():
        pods = k.pods("server")
        refused = [pod for pod in pods if "topology spread" in json.dumps(pod["status"])]
        return len(refused), sum(has(pod, "PodScheduled", "True") for pod in pods)

    wait_for("one server is scheduled, and two are refused", lambda: counts() == (2, 1))
    k.helm("uninstall", "consul", "--wait", "--cascade=foreground")
    # Helm can return while the StatefulSet still exists, and would then install into that one.
    wait_for("all is gone", lambda: not k.kubectl("get statefulsets,daemonsets,pods -o name"))


def install(k):
    assert "server.minNodes=3" in k.helm("install", "consul", CHART, VALUES)
    wait_for("all are ready", lambda: (len(k.ready("server")), len(k.ready("client"))) == (3, 1))
    template = "go-template={{.data.token | base64decode}}"
    k.token = k.kubectl("get secret consul-bootstrap-acl-token -o", template)
    wait_for("all are members", lambda: k.consul("consul-0", "members").count(" alive ") == 4)
    k.consul("consul-1", "kv put kept yes")


def services(k):
    template = 'go-template={{index .data "tls.crt" | base64decode}}'
    context = ssl.create_default_context(cadata=k.kubectl("get secret consul-ca-cert -o", template))
    context.check_hostname = False
    (ui,) = k.get("services/consul-ui")["spec"]["ports"]
    for port in (ui["nodePort"], 8501):
        url = f"https://{HOST}:{port}/v1/kv/kept?raw"
        request = urllib.request.Request(url, headers={"X-Consul-Token": k.token})
        wait_for(f"{port} answers", lambda r=request: fetch(r, context) == (200, "yes"))
        same(fetch(url, context)[0], 403)
    address = k.get("services/consul-dns")["spec"]["clusterIP"]
    dig = "dig", "+short", f"@{address}", "consul.service.consul"
    wanted = {pod["status"]["podIP"] for pod in k.pods("server")}
    wait_for("DNS has the servers", lambda: set(k.attempt(*dig).stdout.split()) == wanted)


def audit(k):
    """A restricted pod may not look into its daemons, so root enters it from the node."""
    tasks = run("ctr", "--namespace=k8s.io", "tasks", "list").splitlines()[1:]
    pids = dict(line.split()[:2] for line in tasks)
    for pod in k.pods("server") + k.pods("client"):
        pid = pids[pod["status"]["containerStatuses"][0]["containerID"].rpartition("/")[2]]
        engine.audit_check("nsenter", "--all", "--target", pid, notes=["users"])
    done = k.attempt(*"kubectl exec consul-0 -- proconsul audit -quiet".split())
    assert done.returncode == 2 and " 0 different" in done.stdout, done.stdout + done.stderr


def are_replaced(k, before):
    wait_for("three new servers are ready", lambda: len(k.ready("server") - before) == 3)
    same(k.consul("consul-2", "kv get kept"), "yes\n")


def update(k):
    before = k.ready("server")
    more = 'server.extraConfig="{\\"log_level\\": \\"warn\\"}"'
    k.helm("upgrade", "consul", CHART, VALUES, "--set-json", more)
    are_replaced(k, before)


def lose_all(k):
    before = k.ready("server")
    k.kubectl("delete pods --selector=component=server")
    are_replaced(k, before)


def walk(k):
    """The pod has the user and the restrictions of the chart's servers."""
    server = k.pods("server")[0]["spec"]
    container = {"name": "walk", "image": "walk:1", "args": ["/usr/local/bin/walk", "consul"]}
    container["securityContext"] = server["containers"][0]["securityContext"]
    container["volumeMounts"] = [{"name": "tmp", "mountPath": "/tmp"}]
    spec = {name: server[name] for name in ("securityContext", "enableServiceLinks")}
    spec |= {"containers": [container], "restartPolicy": "Never"}
    k.create("Pod", "walk", spec | {"volumes": [{"name": "tmp", "emptyDir": {}}]})
    ends = "Succeeded", "Failed"
    wait_for("the walk ends", lambda: k.get("pods/walk")["status"]["phase"] in ends)
    said = k.kubectl("logs walk")
    assert k.get("pods/walk")["status"]["phase"] == "Succeeded", said
    assert "audit finds no difference" in said, said


def cases(tap, k, tools):
    if (
        tap.test("containerd has the image", images_load, tools)
        and tap.test("the node becomes ready", node_start, k, tools)
        and tap.test("with server.minNodes=3, servers do not share the node", strict, k)
        and tap.test("by default, three servers and a client run on the one node", install, k)
    ):
        tap.test("helm test passes", k.helm, "test", "consul")
        tap.test("the NodePort, the client's hostPort and the DNS service answer", services, k)
        tap.test("audit finds no difference in any pod", audit, k)
        tap.test("a secured agent goes through its features in such a pod", walk, k)
        tap.test("a rolling update keeps the data", update, k)
        tap.test("all servers are deleted at once, and return with their data", lose_all, k)
        tap.test("audit finds no difference on volumes that are mounted again", audit, k)


def main():
    names = "helm", "kubectl", "kubernetes", "kubelet"
    tools = engine.machine_enter(*names, "etcd", "coredns")
    path = ":".join([*(f"{tools[name]}/bin" for name in names), f"{tools['etcd']}/usr/bin"])
    with Tap() as tap:
        k = Node(FOLDER, path)
        cases(tap, k, tools)
        if tap.bad:
            tap.note("\n".join(engine.tails()))
            tap.note(k.attempt("kubectl", "get", "events").stdout[-8000:])


main()
