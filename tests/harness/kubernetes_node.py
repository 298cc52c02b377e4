"""A Kubernetes of one node, with a real kubelet, containerd, kube-proxy and CoreDNS."""

import json
from pathlib import Path

from harness import docker_engine, waits
from harness.docker_engine import FOLDER, IMAGE, SOURCE, launch, run
from harness.kubernetes_api import HOST, Kubernetes
from harness.tap import Tap

CHART = SOURCE / "conf/kubernetes/helm/proconsul"
CONTAINERD = "/run/containerd/containerd.sock"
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
    return waits.wait_for(what, test, PATIENCE, 1)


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


def images_load(tools, build):
    """Loads our image, and the one that `build(tools)` makes and names."""
    (FOLDER / "cni").mkdir()
    plugins = {"cniVersion": "1.0.0", "name": "pods", "plugins": PLUGINS}
    (FOLDER / "cni/pods.conflist").write_text(json.dumps(plugins))
    (FOLDER / "containerd.toml").write_text(CONTAINERD_CONFIG)
    launch("containerd", "containerd", "--config=containerd.toml")
    flags = "--bridge=none", "--iptables=false", f"--containerd={CONTAINERD}"
    wait_for("containerd listens", Path(CONTAINERD).exists)
    docker_engine.docker_start(tools, *flags)
    docker_engine.image_assemble(tools)
    other = build(tools)
    docker_engine.build(
        "-t", "pause:1", "-", given='FROM proconsul\nENTRYPOINT ["sleep", "infinity"]\n'
    )
    run("docker", "save", "--output=images.tar", IMAGE, other, "pause:1")
    run("ctr", "--namespace=k8s.io", "images", "import", "images.tar")


def node_start(k, tools, volumes):
    # Services need a route. This one ends at an empty host of the test.
    run("ip", "route", "add", "default", "via", k.net.address(1))
    k.start()
    for name, value in SETTINGS.items():
        (FOLDER / Path(name).name).write_text(value)
        docker_engine.bind(FOLDER / Path(name).name, f"/proc/sys/{name}")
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
    for name in (f"volume-{number}" for number in range(volumes)):
        (FOLDER / name).mkdir()
        spec = {"capacity": {"storage": "10Gi"}, "accessModes": ["ReadWriteOnce"]}
        spec["local"] = {"path": str(FOLDER / name)}
        spec["nodeAffinity"] = {"required": {"nodeSelectorTerms": [{"matchExpressions": [here]}]}}
        k.create("PersistentVolume", name, spec)


def main(cases, *more):
    """Enters the machine with these further tools, and calls `cases(tap, k, tools)` there."""
    names = "helm", "kubectl", "kubernetes", "kubelet"
    tools = docker_engine.machine_enter(*names, "etcd", "coredns", *more)
    path = ":".join([*(f"{tools[name]}/bin" for name in names), f"{tools['etcd']}/usr/bin"])
    with Tap() as tap:
        k = Node(FOLDER, path)
        cases(tap, k, tools)
        if tap.bad:
            tap.note("\n".join(docker_engine.tails()))
            tap.note(k.attempt("kubectl", "get", "events").stdout[-8000:])
