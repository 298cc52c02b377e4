# All values with their defaults. Many names come from HashiCorp's chart, but a
# values file for that chart seldom works here. values.schema.json refuses unknown
# names, and takes features that only that chart has if they are off.

global:
  # Prefix of all names: pods are NAME-0, NAME-1, ... By default the release's.
  name: ""
  image: proconsul:20.0.0
  imagePullPolicy: IfNotPresent
  imagePullSecrets: []
  datacenter: dc1
  # Domain of DNS names: NAME.service.DOMAIN.
  domain: consul
  # The agents' log level: trace, debug, info, warn or error. It is info if null.
  logLevel: null
  # Write the agents' logs as JSON.
  logJSON: false
  gossipEncryption:
    # Make a key and keep it in the secret NAME-gossip-key, also when the
    # release is upgraded or deleted. For `helm install` and `helm upgrade`
    # only: `helm template`, --dry-run=client and Argo CD do not see that the
    # secret is there, so what they render has ANOTHER KEY EACH TIME, and agents
    # with different keys can't talk to each other. There, set secretName.
    autoGenerate: true
    # Or use an existing secret, and this key of it:
    #   kubectl create secret generic mine --from-literal=gossip-key="$(consul keygen)"
    secretName: ""
    secretKey: gossip-key
  tls:
    # TLS between agents, and HTTPS at port 8501. The chart makes a CA and keeps
    # it in the secrets NAME-ca-cert and NAME-ca-key. No pod gets its key.
    enabled: false
    # Each client gets a certificate of its own from the servers, for its pod's
    # and its node's address. If false, all share the secret NAME-client-cert.
    enableAutoEncrypt: false
    # Further names and addresses for the servers' certificate.
    serverAdditionalDNSSANs: []
    serverAdditionalIPSANs: []
    # If false, servers accept TLS, but agents neither demand it nor call by it.
    verify: true
    # Close the plain port 8500.
    httpsOnly: true
    # A CA of your own. Its key is needed only if the chart has to sign.
    caCert:
      secretName: null
      secretKey: null  # tls.crt
    caKey:
      secretName: null
      secretKey: null  # tls.key
  acls:
    # Deny by default, and create the tokens that README.md lists.
    manageSystemACLs: false
    # An existing secret with the management token, a UUID without a newline.
    # By default the chart makes NAME-bootstrap-acl-token.
    bootstrapToken:
      secretName: null
      secretKey: null  # token
    # Not in Consul's chart. If false, the tokens' secrets are yours to make.
    autoGenerate: true
    # Not in Consul's chart. The account NAME-auth-method for the auth method of
    # type kubernetes. Making its ClusterRole takes rights on the whole cluster.
    createAuthMethodRole: true
  metrics:
    # With both, agents serve /v1/agent/metrics in the format of Prometheus, and
    # their pods have the annotations prometheus.io/*.
    enabled: false
    enableAgentMetrics: false
    # Longer than the time between two scrapes.
    agentMetricsRetentionTime: 1m
    # Keep the pod's name out of the names of gauges.
    disableAgentHostName: false
    # Prefixes of metrics to keep and to drop; the longer one wins.
    prefixFilter:
      allowList: []
      blockList: []

server:
  # Three or five; one is for trying out. Before you lower it, read scaling.md,
  # or the cluster may lose its quorum.
  replicas: 3
  # How many must meet before the first leader is elected; replicas if null.
  bootstrapExpect: null
  # Not in Consul's chart. Upgrade even if servers are down and stopping another
  # one costs the quorum: see scaling.md.
  forceUpgrade: false
  # Not in Consul's chart. Sets shared_services: an instance that an application
  # registers at any server belongs to the cluster, and outlives that server.
  # Changing it restarts the servers.
  sharedServices: false
  storage: 10Gi
  # Of the volumes; the cluster's default if null.
  storageClass: null
  # An idle server takes about 16 MiB. All state is in memory: leave room for
  # three times what `consul snapshot save` writes. A CPU limit would
  # cause elections under load.
  resources:
    requests: {cpu: 100m, memory: 64Mi}
    limits: {memory: 512Mi}
  # Further configuration, as JSON; it wins over the chart's.
  extraConfig: "{}"
  extraEnvironmentVars: {}
  # Secrets and config maps, mounted at /consul/userconfig/NAME:
  #   - type: secret     # or configMap
  #     name: mine
  #     load: true       # read its *.json and *.hcl as configuration
  #     items: [{key: a, path: a.json}]   # only these keys; by default all
  extraVolumes: []
  # An existing secret with tls.crt and tls.key, valid for
  # server.DATACENTER.DOMAIN and signed by global.tls.caCert.
  serverCert:
    secretName: null
  # If null, each server gets a node of its own, unless the cluster has fewer
  # nodes than servers. {} lets them be anywhere.
  affinity: null
  # Not in Consul's chart. With `affinity: null`, servers stay Pending rather
  # than share a node while the cluster has fewer nodes than this. In production,
  # set it to replicas.
  minNodes: 1
  tolerations: []
  nodeSelector: {}
  priorityClassName: ""
  annotations: {}
  disruptionBudget:
    enabled: true
    maxUnavailable: 1
  # The numbers of the image's user `consul`.
  # runAsNonRoot: false and runAsUser: 0 give each daemon a user of its own, if
  # below capabilities has add: [CHOWN, DAC_OVERRIDE, FOWNER, FSETID, KILL,
  # SETGID, SETUID] beside its drop.
  securityContext:
    runAsNonRoot: true
    runAsUser: 100
    runAsGroup: 1000
    fsGroup: 1000
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile: {type: RuntimeDefault}
  containerSecurityContext:
    allowPrivilegeEscalation: false
    readOnlyRootFilesystem: true
    capabilities: {drop: [ALL]}

# An agent on every node, at port 8500 of the node.
client:
  enabled: false
  resources:
    requests: {cpu: 20m, memory: 32Mi}
    limits: {memory: 256Mi}
  extraConfig: "{}"
  extraEnvironmentVars: {}
  # As server.extraVolumes.
  extraVolumes: []
  # Addresses, or lines of cloud auto-join, to join instead of this release's
  # servers. For provider=k8s the pods get their service account's token.
  join: []
  # Port of each node for HTTP; HTTPS takes the next one. Without ACLs they are
  # open to all who reach the node. null: none.
  hostPort: 8500
  tolerations: []
  nodeSelector: {}
  priorityClassName: ""
  annotations: {}

ui:
  enabled: true
  service:
    enabled: true
    # NodePort, ClusterIP or LoadBalancer. If null, it is NodePort with ACLs or
    # with a node port below, and otherwise ClusterIP, which keeps the API inside
    # the cluster. Without ACLs, NodePort lets anybody who reaches a node's
    # address read and WRITE everything; so does LoadBalancer at its own.
    type: null
    port: 8500
    # One of the cluster's choice if null; ClusterIP has none.
    nodePort: null
    # The same for HTTPS.
    httpsPort: 8501
    httpsNodePort: null
    # Not in Consul's chart. ClientIP sends each caller to the same server every
    # time, and None does not. If null, it is ClientIP unless server.sharedServices
    # is on, or the type is LoadBalancer: some clouds' balancers refuse ClientIP.
    sessionAffinity: null
    # Not in Consul's chart. Sets externalTrafficPolicy: Local, so that the servers
    # see the addresses of callers outside the cluster instead of a node's. With
    # server.sharedServices, replicas there may then have the same ID.
    # The cost: only nodes with a ready server answer at the node port, and each
    # passes calls only to its own. So callers need a balancer that checks the
    # nodes, and calls may fail while a server restarts. It has no effect on
    # ClusterIP, where the servers see the address of each pod anyway.
    # If null, it is false without server.sharedServices. With them, it is true
    # for a LoadBalancer, and a NodePort is refused until you choose.
    preserveSourceIP: null
    annotations: {}

# A service to which the cluster's own DNS can forward `.consul`.
dns:
  enabled: true
  clusterIP: null
  annotations: {}

tests:
  enabled: true
