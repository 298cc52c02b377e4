# Three servers with names and volumes that stay theirs: a pod that comes back
# is the same server (its node ID is in the volume), at whatever address.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: consul-server
  labels: {app: consul, component: server}
automountServiceAccountToken: false
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: consul
  labels: {app: consul, component: server}
spec:
  serviceName: consul
  replicas: 3
  # All at once, for none is ready before a majority is there.
  podManagementPolicy: Parallel
  # An update goes on when the server before has been well for this long.
  minReadySeconds: 10
  selector:
    matchLabels: {app: consul, component: server}
  template:
    metadata:
      labels: {app: consul, component: server}
    spec:
      serviceAccountName: consul-server
      automountServiceAccountToken: false
      # Or each service's name would make variables, and some begin with CONSUL_.
      enableServiceLinks: false
      # On SIGTERM a server ends within a second and stays a member. Do not make
      # it leave in a preStop hook, or each restart would change the quorum.
      terminationGracePeriodSeconds: 30
      # The numbers of Consul's own image and chart: its volumes may be kept.
      securityContext:
        runAsNonRoot: true
        runAsUser: 100
        runAsGroup: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      # A node gets a second server only if every node has one. To forbid that
      # too, add `minDomains: 3`.
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels: {app: consul, component: server}
      containers:
        - name: consul
          image: proconsul:19.0.0
          args: ["agent", "-advertise=$(POD_IP)"]
          env:
            - name: POD_IP
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
            - name: GOSSIP_KEY
              valueFrom: {secretKeyRef: {name: consul-gossip-key, key: gossip-key}}
            # This way the key is on no command line; the entrypoint also
            # removes it from the environment.
            - name: CONSUL_LOCAL_CONFIG
              value: '{"encrypt":"$(GOSSIP_KEY)"}'
          ports:
            - {name: http, containerPort: 8500}
            - {name: server, containerPort: 8300}
            - {name: serflan-tcp, containerPort: 8301}
            - {name: serflan-udp, containerPort: 8301, protocol: UDP}
            - {name: serfwan-tcp, containerPort: 8302}
            - {name: serfwan-udp, containerPort: 8302, protocol: UDP}
            - {name: dns-tcp, containerPort: 8600}
            - {name: dns-udp, containerPort: 8600, protocol: UDP}
          # Ready: there is a leader, and it answers. (/v1/status/leader is 200
          # without one, too, so that Consul's chart greps in what it says.)
          readinessProbe:
            httpGet: {path: /v1/health/service/consul, port: http}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 3
          # Alive: HTTP answers from this server alone. Patient, because a
          # restart does not help a slow server; daemons are restarted anyway.
          livenessProbe:
            httpGet: {path: /v1/status/leader, port: http}
            initialDelaySeconds: 30
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 12
          resources:
            requests: {cpu: 100m, memory: 64Mi}
            limits: {memory: 512Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /consul/data}
            - {name: config, mountPath: /consul/config, readOnly: true}
            - {name: run, mountPath: /run}
      volumes:
        - name: config
          configMap: {name: consul-server-config}
        # Sockets and pages of one run.
        - name: run
          emptyDir: {medium: Memory, sizeLimit: 16Mi}
  volumeClaimTemplates:
    - metadata:
        name: data
        labels: {app: consul, component: server}
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
