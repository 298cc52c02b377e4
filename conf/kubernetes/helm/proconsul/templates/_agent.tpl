{{/* The parts that servers and clients have in common. Unless it says otherwise,
each takes a list of the top and the role, "server" or "client". */}}

{{/* Further files of the config map. They hold no secret. */}}
{{- define "proconsul.files" -}}
{{- $top := first . }}
{{- $isServer := eq (last .) "server" }}
{{- $global := $top.Values.global }}
{{- if include "proconsul.hasTLS" $top }}
tls.json: |
  {
    "ca_file": "/consul/tls/ca/tls.crt",
    {{- if include "proconsul.hasCertificate" . }}
    "cert_file": "/consul/tls/{{ last . }}/tls.crt",
    "key_file": "/consul/tls/{{ last . }}/tls.key",
    {{- end }}
    {{- if $global.tls.enableAutoEncrypt }}
    "auto_encrypt": {"{{ ternary "allow_tls" "tls" $isServer }}": true},
    {{- end }}
    {{- if $global.tls.verify }}
    "verify_outgoing": true,
    "verify_server_hostname": true,
    "verify_incoming_rpc": {{ $isServer }},
    {{- end }}
    "ports": {"http": {{ ternary -1 8500 $global.tls.httpsOnly }}, "https": 8501}
  }
{{- end }}
{{- if include "proconsul.hasACLs" $top }}
acl.json: |
  {
    "primary_datacenter": {{ $global.datacenter | toJson }},
    "acl": {"enabled": true, "default_policy": "deny", "down_policy": "extend-cache"}
  }
{{- end }}
{{- $log := dict }}
{{- with include "proconsul.logLevel" $top }}
{{- $_ := set $log "log_level" . }}
{{- end }}
{{- if eq (toString $global.logJSON) "true" }}
{{- $_ := set $log "log_json" true }}
{{- end }}
{{- with $log }}
log.json: |
  {{ toJson . }}
{{- end }}
{{- if include "proconsul.hasMetrics" $top }}
{{- $filter := list }}
{{- range ($global.metrics.prefixFilter).allowList }}
{{- $filter = append $filter (print "+" .) }}
{{- end }}
{{- range ($global.metrics.prefixFilter).blockList }}
{{- $filter = append $filter (print "-" .) }}
{{- end }}
metrics.json: |
  {
    "telemetry": {
      "prometheus_retention_time": {{ $global.metrics.agentMetricsRetentionTime | toJson }},
      "disable_hostname": {{ $global.metrics.disableAgentHostName | default false }},
      "prefix_filter": {{ toJson $filter }}
    }
  }
{{- end }}
{{- end -}}

{{/* "true" if the agent has its certificate from a secret. */}}
{{- define "proconsul.hasCertificate" -}}
{{- if and (include "proconsul.hasTLS" (first .)) (or (eq (last .) "server") (not (include "proconsul.hasAutoEncrypt" (first .)))) }}true{{ end -}}
{{- end -}}

{{/* The tokens that the first leader creates. All servers share one, as do all
clients, who may write any node but a server's. The rules are written only once,
so they name as many servers as there can be. Takes the top. */}}
{{- define "proconsul.initialTokens" -}}
{{- $name := include "proconsul.fullname" . }}
{{- $services := `service_prefix "" { policy = "read" }` }}
{{- $server := list $services }}
{{- $client := list $services `node_prefix "" { policy = "write" }` }}
{{- range until 9 }}
{{- $server = append $server (printf `node "%s-%d" { policy = "write" }` $name .) }}
{{- $client = append $client (printf `node "%s-%d" { policy = "read" }` $name .) }}
{{- end }}
{{- if .Values.server.sharedServices }}
{{- $client = append $client `node "shared-services" { policy = "read" }` }}
{{- end }}
{{- $dns := list $services `node_prefix "" { policy = "read" }` `query_prefix "" { policy = "read" }` }}
{{- $rules := dict "server" $server "client" $client "dns" $dns "metrics" (list `agent_prefix "" { policy = "read" }`) }}
{{- range list "bootstrap" "server" "client" "dns" "metrics" }}
{{- /* An accessor is no secret, and must be the same at each rendering. */}}
- accessor_id: {{ regexReplaceAll "^(.{8})(.{4})(.{4})(.{4})(.{12}).*" (print $name "/" . | sha256sum) "$1-$2-$3-$4-$5" }}
  secret_id: $({{ upper . }}_TOKEN)
  {{- if hasKey $rules . }}
  policy: {{ $name }}-{{ . }}
  rules: {{ get $rules . | join "\n" | quote }}
  {{- else }}
  policy: global-management
  {{- end }}
{{- end }}
{{- end -}}

{{/* Secrets get to the agent in a file that the entrypoint writes from
CONSUL_LOCAL_CONFIG, so they are on no command line. */}}
{{- define "proconsul.environment" -}}
{{- $top := first . }}
{{- $role := last . }}
{{- $local := dict -}}
- name: POD_IP
  valueFrom: {fieldRef: {fieldPath: status.podIP}}
{{- if include "proconsul.gossipSecret" $top }}
{{- $_ := set $local "encrypt" "$(GOSSIP_KEY)" }}
- name: GOSSIP_KEY
  valueFrom:
    secretKeyRef:
      name: {{ include "proconsul.gossipSecret" $top }}
      key: {{ $top.Values.global.gossipEncryption.secretKey }}
{{- end }}
{{- if include "proconsul.hasACLs" $top }}
{{- $acl := dict "tokens" (dict "agent" (printf "$(%s_TOKEN)" (upper $role)) "dns" "$(DNS_TOKEN)") }}
{{- $tokens := list "client" "dns" }}
{{- if eq $role "server" }}
{{- $tokens = concat $tokens (list "server" "metrics" "bootstrap") }}
{{- $_ := set $acl.tokens "initial" (include "proconsul.initialTokens" $top | fromYamlArray) }}
{{- end }}
{{- $_ := set $local "acl" $acl }}
{{- range $tokens }}
- name: {{ upper . }}_TOKEN
  valueFrom:
    secretKeyRef:
      {{- include "proconsul.tokenRef" (list $top .) | nindent 6 }}
{{- end }}
{{- end }}
{{- if include "proconsul.hasTLS" $top }}
# For the command line in `kubectl exec`.
- {name: CONSUL_HTTP_ADDR, value: "https://127.0.0.1:8501"}
{{- if include "proconsul.hasCertificate" . }}
- {name: CONSUL_CACERT, value: /consul/tls/ca/tls.crt}
- {name: CONSUL_TLS_SERVER_NAME, value: {{ $role }}.{{ include "proconsul.zone" $top }}}
{{- else }}
{{- $_ := set $local "auto_encrypt" (dict "ip_san" (list "$(POD_IP)" "$(HOST_IP)")) }}
# The pod has no file with the CA of Connect, which signs its certificate.
- {name: CONSUL_HTTP_SSL_VERIFY, value: "false"}
- name: HOST_IP
  valueFrom: {fieldRef: {fieldPath: status.hostIP}}
{{- end }}
{{- end }}
{{- with $local }}
- name: CONSUL_LOCAL_CONFIG
  value: {{ toJson . | quote }}
{{- end }}
{{- end -}}

{{/* Flags that load extra volumes. */}}
{{- define "proconsul.loads" -}}
{{- range (get (first .).Values (last .)).extraVolumes }}
{{- if .load }}
- -config-dir=/consul/userconfig/{{ .name }}
{{- end }}
{{- end }}
{{- end -}}

{{- define "proconsul.mounts" -}}
{{- if include "proconsul.hasTLS" (first .) }}
- {name: ca, mountPath: /consul/tls/ca, readOnly: true}
{{- end }}
{{- if include "proconsul.hasCertificate" . }}
- {name: certificate, mountPath: /consul/tls/{{ last . }}, readOnly: true}
{{- end }}
{{- range $number, $volume := (get (first .).Values (last .)).extraVolumes }}
- {name: userconfig-{{ $number }}, mountPath: /consul/userconfig/{{ .name }}, readOnly: true}
{{- end }}
{{- end -}}

{{/* Extra volumes go by number: the name of a secret may be none for a volume. */}}
{{- define "proconsul.volumes" -}}
{{- $top := first . }}
{{- $role := last . }}
{{- $values := get $top.Values $role }}
{{- if include "proconsul.hasTLS" $top }}
{{ include "proconsul.caVolume" $top }}
{{- end }}
{{- if include "proconsul.hasCertificate" . }}
- name: certificate
  secret:
    secretName: {{ ($values.serverCert).secretName | default (printf "%s-%s-cert" (include "proconsul.fullname" $top) $role) | quote }}
    defaultMode: 0440
{{- end }}
{{- $seen := dict }}
{{- range $number, $volume := $values.extraVolumes }}
{{- if hasKey $seen .name }}
{{- fail (printf "%s.extraVolumes: two have the name %s, and so the same folder" $role .name) }}
{{- end }}
{{- $_ := set $seen .name true }}
- name: userconfig-{{ $number }}
  {{ .type }}:
    {{ ternary "secretName" "name" (eq .type "secret") }}: {{ quote .name }}
    {{- with .items }}
    items: {{ toJson . }}
    {{- end }}
{{- end }}
{{- end -}}

{{/* The port of an httpGet. The kubelet verifies no certificate. Takes the top. */}}
{{- define "proconsul.probePort" -}}
port: {{ include "proconsul.scheme" . }}{{ if include "proconsul.hasTLS" . }}, scheme: HTTPS{{ end }}
{{- end -}}

{{/* Annotations for Prometheus, which gets its format by `Accept`. Takes the top. */}}
{{- define "proconsul.scrape" -}}
{{- if include "proconsul.hasMetrics" . -}}
prometheus.io/scrape: "true"
prometheus.io/path: /v1/agent/metrics
prometheus.io/scheme: {{ include "proconsul.scheme" . }}
prometheus.io/port: {{ if include "proconsul.hasTLS" . }}"8501"{{ else }}"8500"{{ end }}
{{- end -}}
{{- end -}}
