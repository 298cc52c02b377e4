"""A real Kubernetes API server, and a stand-in for the kubelet.

The server admits each pod and fills in its defaults. tests/container/run then runs the pod's
command, environment and volumes in a network namespace of its own.
"""

import json
import os
import ssl
import subprocess
import urllib.request
from pathlib import Path

from harness import manifests, network
from harness.agents import crashes_tell
from harness.programs import ROOT
from harness.setups import OURS, PATIENCE, fetch, wait_for

HOST = network.Routed.GATE
URL = f"https://{HOST}:6443"
ADMIN = "the-admin-token"


class Kubernetes:
    SERVICES = "127.96.0.0/24"
    CONTROLLERS = "serviceaccount,serviceaccount-token"
    HOST, MACHINES, FLAGS = HOST, 6, ""

    def __init__(self, folder, path):
        self.folder, self.programs = folder, {}
        self.net, self.url = network.Routed(self.MACHINES), f"https://{self.HOST}:6443"
        self.environment = {"PATH": f"{path}:{os.environ['PATH']}", "HOME": str(folder)}
        self.environment |= {"KUBECONFIG": str(folder / "config"), "GOMAXPROCS": "2", "GOGC": "400"}
        self.ca, self.context = folder / "certs/apiserver.crt", None

    def attempt(self, *command, given=""):
        command = [str(word) for word in command]
        where = {"cwd": self.folder, "env": self.environment, "timeout": PATIENCE}
        return subprocess.run(command, input=given, capture_output=True, text=True, **where)

    def run(self, *command, given=""):
        """Returns the output of a command that must succeed."""
        done = self.attempt(*command, given=given)
        assert done.returncode == 0, f"{command[:3]}: {done.stdout}{done.stderr}"
        return done.stdout

    def launch(self, name, *command):
        with open(self.folder / f"{name}.log", "w") as log:
            where = {"cwd": self.folder, "env": self.environment, "stdin": subprocess.DEVNULL}
            self.programs[name] = subprocess.Popen(command, stdout=log, stderr=log, **where)
        return self.programs[name]

    def log(self, name):
        return (self.folder / f"{name}.log").read_text(errors="replace")

    def start(self):
        self.run(*"openssl ecparam -genkey -name prime256v1 -noout -out sa.key".split())
        (self.folder / "tokens.csv").write_text(f"{ADMIN},admin,1,system:masters\n")
        cluster = {"server": self.url, "certificate-authority": str(self.ca)}
        config = {
            "clusters": [{"name": "test", "cluster": cluster}],
            "users": [{"name": "test", "user": {"token": ADMIN}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}],
            "current-context": "test",
        }
        (self.folder / "config").write_text(json.dumps(config))
        (self.folder / "config").chmod(0o600)
        etcd = "http://127.0.0.1:2379"
        flags = f"""--data-dir=etcd --unsafe-no-fsync --listen-client-urls={etcd}
            --advertise-client-urls={etcd} --listen-peer-urls=http://127.0.0.1:2380"""
        self.launch("etcd", "etcd", *flags.split())
        flags = f"""--etcd-servers={etcd} --bind-address={self.HOST} --advertise-address={self.HOST}
            --endpoint-reconciler-type=none --cert-dir=certs --token-auth-file=tokens.csv
            --service-cluster-ip-range={self.SERVICES} --authorization-mode=RBAC
            --kubelet-preferred-address-types=InternalIP
            --service-account-issuer={self.url} --service-account-key-file=sa.key
            --service-account-signing-key-file=sa.key --watch-cache=false {self.FLAGS}"""
        self.launch("apiserver", "kube-apiserver", *flags.split())
        wait_for("the API server has a certificate", (self.folder / "certs/apiserver.key").exists)
        self.context = ssl.create_default_context(cafile=self.ca)
        wait_for("the API server is ready", lambda: self.ask("GET", "/readyz")[0] == 200)
        flags = f"""--kubeconfig=config --secure-port=0 --leader-elect=false
            --controllers={self.CONTROLLERS} --root-ca-file={self.ca}
            --service-account-private-key-file=sa.key
            --flex-volume-plugin-dir={self.folder}/plugins"""
        self.launch("controllers", "kube-controller-manager", *flags.split())

    def ask(self, method, path, body=None):
        kind = "merge-patch+json" if method == "PATCH" else "json"
        headers = {"Authorization": f"Bearer {ADMIN}", "Content-Type": f"application/{kind}"}
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(self.url + path, data, headers, method=method)
        return fetch(request, self.context)

    def call(self, method, path, body=None):
        status, text = self.ask(method, path, body)
        assert 200 <= status < 300, f"{method} {path}: {status} {text}"
        return json.loads(text)

    def start_pod(self, name, number, pod, objects, args=None):
        """Runs a pod's container at the address `number`, with other arguments if given."""
        if not (self.folder / "image").exists():
            made = subprocess.check_output(
                [Path(ROOT, "tests/container/root"), self.folder / "image", OURS.parent]
            )
            self.image = made.decode().splitlines()
            lines = [f"{self.net.address(n + 1)} consul-{n}.consul consul\n" for n in range(3)]
            Path(self.image[-1], "etc/hosts").write_text("".join(lines))
        facts = {"metadata.name": name, "spec.nodeName": f"node-{number}"}
        facts |= {"status.podIP": self.net.address(number), "status.hostIP": f"10.78.0.{number}"}
        options, own = manifests.container_of(objects, pod, facts, self.folder / name)
        for mount in pod["containers"][0].get("volumeMounts", []):
            Path(self.image[-1] + mount["mountPath"]).mkdir(parents=True, exist_ok=True)
        options += ["--net-of", str(self.net.holders[number].pid), *self.image]
        command = ["docker-entrypoint.sh", *(args or own)]
        return self.launch(name, Path(ROOT, "tests/container/run"), *options, "--", *command)

    def tails(self):
        for name in self.programs:
            yield from (f"{name}: {line[:300]}" for line in self.log(name).splitlines()[-15:])

    def close(self):
        for name, program in reversed(self.programs.items()):
            program.kill()
            program.wait()
            if name.startswith("consul-"):
                crashes_tell(self.folder / f"{name}.log")


class Namespace:
    """A namespace that admits only pods of the level `restricted`."""

    def __init__(self, kubernetes, name):
        self.k, self.name, self.path = kubernetes, name, f"/api/v1/namespaces/{name}"
        labels = {"pod-security.kubernetes.io/enforce": "restricted"}
        self.k.call("POST", "/api/v1/namespaces", {"metadata": {"name": name, "labels": labels}})
        wait_for("the default account is made", lambda: self.find("serviceaccounts/default"))

    def find(self, what):
        group = "/apis/apps" if what.startswith(("statefulsets", "daemonsets")) else "/api"
        status, text = self.k.ask("GET", f"{group}/v1/namespaces/{self.name}/{what}")
        assert status in (200, 404), f"{what}: {status} {text}"
        return json.loads(text) if status == 200 else None

    def create(self, kind, name, **fields):
        return self.k.call("POST", f"{self.path}/{kind}", {"metadata": {"name": name}, **fields})

    def objects(self):
        """Returns the config maps and secrets as they are now."""
        found = manifests.Manifests([])
        for kind in ("ConfigMap", "Secret"):
            found.objects += [o | {"kind": kind} for o in self.find(kind.lower() + "s")["items"]]
        return found

    def secret(self, name):
        return manifests.data_of(self.objects(), "Secret", name)

    def admitted(self, workload):
        """Returns a workload's pod, as the server admits it."""
        spec = self.find(workload)["spec"]
        for claim in spec.get("volumeClaimTemplates", []):
            name = claim["metadata"]["name"]
            volume = {"name": name, "persistentVolumeClaim": {"claimName": name}}
            spec["template"]["spec"]["volumes"].append(volume)
        return self.create("pods?dryRun=All", "pod", spec=spec["template"]["spec"])["spec"]
