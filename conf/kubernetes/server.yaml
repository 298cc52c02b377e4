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
  # It does not wait for servers with a lower number: see scaling.md.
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
      # it always leave, or each restart would change the quorum.
      terminationGracePeriodSeconds: 30
      # The numbers of the image's user `consul`.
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
          image: proconsul:20.0.0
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
          # Ready means that another server may go: a leader answers, this server
          # is a voter at its present address, and it leads or has caught up.
          # LastContact is the age of its data in ms, or 0 if it had to ask the leader.
          # If the whole cluster has lost its leader, the server stays ready, so that
          # its DNS can be reached. No eviction can then cost a quorum.
          readinessProbe:
            exec:
              command:
                - sh
                - -ec
                - |
                  host() { case $1 in *:*) echo "[$1]" ;; *) echo "$1" ;; esac; }
                  self=$(host "$POD_IP")
                  get() { curl -fgsS --max-time 4 --noproxy '*' -i "http://${2:-$self}:8500/v1/$1"; }
                  fail() { echo "$1"; exit 1; }
                  lacks_leader() { get status/leader "$1" | grep '^""'; }
                  if [ -e /tmp/.was-ready ] && lacks_leader "$self"; then
                    getent ahosts consul || fail "No leader is known, and the servers' name does not resolve."
                    for other in $(getent ahosts consul-ready | sed -n 's/ *STREAM.*//p'); do
                      lacks_leader "$(host "$other")" || fail "No leader is known, but $other may have one."
                    done
                    exit
                  fi
                  get health/service/consul >/dev/null || fail "No leader answers."
                  get status/peers 2>&1 | grep -Fe "\"$self:" -e 'error: 403' || fail "This server has no vote yet."
                  get status/leader | grep -F "\"$self:" ||
                    get 'health/service/consul?stale' | grep -Ei '^X-Consul-LastContact: [1-9][0-9]{0,3}\s' ||
                    fail "This server has not caught up."
                  touch /tmp/.was-ready || true
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 3
          # The pause lets services stop sending connections here. A server leaves
          # the cluster only if it was marked for removal: see scaling.md.
          lifecycle:
            preStop:
              exec:
                command:
                  - sh
                  - -c
                  - |
                    sleep 5
                    [ ! -e /tmp/leave ] || consul leave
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
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: config
          configMap: {name: consul-server-config}
        # Sockets and pages of one run.
        - name: run
          emptyDir: {medium: Memory, sizeLimit: 16Mi}
        # For the files of commands such as `snapshot save` and `debug`.
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
        labels: {app: consul, component: server}
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
