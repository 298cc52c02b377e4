# An option: a client agent on every node, for applications that ask the agent
# beside them (at the node's address, port 8500) or register services there.
# These manifests have no ACLs, so anybody who reaches a node can then read and
# write everything.
#
#   kubectl apply -f conf/kubernetes/client.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: consul-client
  labels: {app: consul, component: client}
automountServiceAccountToken: false
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: consul-client-config
  labels: {app: consul, component: client}
data:
  client.json: |
    {
      "retry_join": ["consul"],
      "retry_interval": "3s",
      "bind_addr": "0.0.0.0",
      "client_addr": "0.0.0.0",
      "leave_on_terminate": true
    }
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: consul-client
  labels: {app: consul, component: client}
spec:
  selector:
    matchLabels: {app: consul, component: client}
  template:
    metadata:
      labels: {app: consul, component: client}
    spec:
      serviceAccountName: consul-client
      automountServiceAccountToken: false
      # Or each service's name would make variables, and some begin with CONSUL_.
      enableServiceLinks: false
      # A client leaves on SIGTERM, which takes a few seconds at most.
      terminationGracePeriodSeconds: 20
      securityContext:
        runAsNonRoot: true
        runAsUser: 100
        runAsGroup: 1000
        fsGroup: 1000
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: consul
          image: proconsul:20.0.0
          args: ["agent", "-node=$(NODE_NAME)", "-advertise=$(POD_IP)"]
          env:
            - name: NODE_NAME
              valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
            # The kubelet opens an emptyDir itself to all users.
            - {name: CONSUL_DATA_DIR, value: /consul/data/agent}
            - name: POD_IP
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
            - name: GOSSIP_KEY
              valueFrom: {secretKeyRef: {name: consul-gossip-key, key: gossip-key}}
            - name: CONSUL_LOCAL_CONFIG
              value: '{"encrypt":"$(GOSSIP_KEY)"}'
          ports:
            - {name: http, containerPort: 8500, hostPort: 8500}
            - {name: serflan-tcp, containerPort: 8301}
            - {name: serflan-udp, containerPort: 8301, protocol: UDP}
            - {name: dns-tcp, containerPort: 8600}
            - {name: dns-udp, containerPort: 8600, protocol: UDP}
          # Ready: it has reached a server.
          readinessProbe:
            httpGet: {path: /v1/status/leader, port: http}
            periodSeconds: 10
            timeoutSeconds: 5
          # Alive: HTTP accepts. A restart would not help if the servers are away.
          livenessProbe:
            tcpSocket: {port: http}
            initialDelaySeconds: 30
            periodSeconds: 10
            failureThreshold: 12
          resources:
            requests: {cpu: 20m, memory: 32Mi}
            limits: {memory: 256Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /consul/data}
            - {name: config, mountPath: /consul/config, readOnly: true}
            - {name: run, mountPath: /run}
            - {name: tmp, mountPath: /tmp}
      volumes:
        # A client gets its data from the servers, so it may go with the pod.
        - name: data
          emptyDir: {}
        - name: config
          configMap: {name: consul-client-config}
        - name: run
          emptyDir: {medium: Memory, sizeLimit: 16Mi}
        # For the files of commands such as `snapshot save` and `debug`.
        - name: tmp
          emptyDir: {}
