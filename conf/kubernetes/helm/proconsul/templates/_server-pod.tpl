{{/* The annotations of a server's pod. */}}
{{- define "proconsul.serverAnnotations" -}}
{{- $config := include (print $.Template.BasePath "/server-config.yaml") . -}}
# A changed configuration is a new version of the pods, unless only the
# number of servers has changed.
checksum/config: {{ regexReplaceAll `"bootstrap_expect": [0-9]+` $config "" | sha256sum }}
{{- with merge (dict) (.Values.server.annotations | default dict) (include "proconsul.scrape" . | fromYaml) }}
{{- toYaml . | nindent 0 }}
{{- end }}
{{- end -}}

{{/* The spec of a server's pod. */}}
{{- define "proconsul.serverPod" -}}
{{- $name := include "proconsul.fullname" . -}}
{{- $agent := list . "server" -}}
{{- $hasTLS := include "proconsul.hasTLS" . -}}
serviceAccountName: {{ $name }}-server
automountServiceAccountToken: false
# Or each service's name would make variables, and some begin with CONSUL_.
enableServiceLinks: false
# On SIGTERM a server ends within a second and stays a member.
terminationGracePeriodSeconds: 30
{{- with .Values.global.imagePullSecrets }}
imagePullSecrets:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.server.priorityClassName }}
priorityClassName: {{ . }}
{{- end }}
securityContext:
  {{- toYaml .Values.server.securityContext | nindent 2 }}
{{- if kindIs "invalid" .Values.server.affinity }}
# A node gets a second server only if every node has one. Cordoned and
# tainted nodes count too, so the server of a drained node waits for it.
topologySpreadConstraints:
  - topologyKey: kubernetes.io/hostname
    maxSkew: 1
    whenUnsatisfiable: DoNotSchedule
    {{- if gt (int .Values.server.minNodes) 1 }}
    minDomains: {{ .Values.server.minNodes }}
    {{- end }}
    labelSelector:
      matchLabels:
        {{- include "proconsul.serverSelector" . | nindent 8 }}
{{- else }}
affinity:
  {{- toYaml .Values.server.affinity | nindent 2 }}
{{- end }}
{{- with .Values.server.tolerations }}
tolerations:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.server.nodeSelector }}
nodeSelector:
  {{- toYaml . | nindent 2 }}
{{- end }}
containers:
  - name: consul
    {{- include "proconsul.image" . | nindent 4 }}
    args:
      - agent
      - -advertise=$(POD_IP)
      {{- include "proconsul.loads" $agent | trim | nindent 6 }}
    env:
      {{- include "proconsul.environment" $agent | nindent 6 }}
      {{- range $key, $value := .Values.server.extraEnvironmentVars }}
      - name: {{ $key }}
        value: {{ $value | quote }}
      {{- end }}
    ports:
      {{- if include "proconsul.hasHTTP" . }}
      - {name: http, containerPort: 8500}
      {{- end }}
      {{- if $hasTLS }}
      - {name: https, containerPort: 8501}
      {{- end }}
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
            get() { curl -fgsS{{ if $hasTLS }}k{{ end }} --max-time 4 --noproxy '*' -i "{{ include "proconsul.scheme" . }}://${2:-$self}:{{ if $hasTLS }}8501{{ else }}8500{{ end }}/v1/$1"; }
            fail() { echo "$1"; exit 1; }
            lacks_leader() { get status/leader "$1" | grep '^""'; }
            if [ -e /tmp/.was-ready ] && lacks_leader "$self"; then
              getent ahosts {{ $name }} || fail "No leader is known, and the servers' name does not resolve."
              for other in $(getent ahosts {{ $name }}-ready | sed -n 's/ *STREAM.*//p'); do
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
              [ ! -e /tmp/leave ] || {{ if include "proconsul.hasACLs" . }}CONSUL_HTTP_TOKEN=$BOOTSTRAP_TOKEN {{ end }}consul leave
    # Alive: HTTP answers from this server alone. Patient, because a
    # restart does not help a slow server; daemons are restarted anyway.
    livenessProbe:
      httpGet: {path: /v1/status/leader, {{ include "proconsul.probePort" . }}}
      initialDelaySeconds: 30
      periodSeconds: 10
      timeoutSeconds: 5
      failureThreshold: 12
    {{- with .Values.server.resources }}
    resources:
      {{- toYaml . | nindent 6 }}
    {{- end }}
    securityContext:
      {{- toYaml .Values.server.containerSecurityContext | nindent 6 }}
    volumeMounts:
      - {name: data, mountPath: /consul/data}
      - {name: config, mountPath: /consul/config, readOnly: true}
      - {name: run, mountPath: /run}
      - {name: tmp, mountPath: /tmp}
      {{- include "proconsul.mounts" $agent | trim | nindent 6 }}
volumes:
  - name: config
    configMap:
      name: {{ $name }}-server-config
  # Sockets and pages of one run.
  - name: run
    emptyDir: {medium: Memory, sizeLimit: 16Mi}
  # For the files of commands such as `snapshot save` and `debug`.
  - name: tmp
    emptyDir: {}
  {{- include "proconsul.volumes" $agent | trim | nindent 2 }}
{{- end -}}
