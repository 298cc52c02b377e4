{{- $name := include "proconsul.fullname" . }}
# The names of the servers. They must be known before a server is ready, for it
# becomes ready by finding the others.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels:
    {{- include "proconsul.labels" . | nindent 4 }}
    component: server
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "proconsul.serverSelector" . | nindent 4 }}
  ports:
    {{- if include "proconsul.hasHTTP" . }}
    - {name: http, port: 8500, targetPort: http}
    {{- end }}
    {{- if include "proconsul.hasTLS" . }}
    - {name: https, port: 8501, targetPort: https}
    {{- end }}
    - {name: server, port: 8300, targetPort: server}
    - {name: serflan-tcp, port: 8301, targetPort: serflan-tcp}
    - {name: serflan-udp, port: 8301, targetPort: serflan-udp, protocol: UDP}
    - {name: serfwan-tcp, port: 8302, targetPort: serfwan-tcp}
    - {name: serfwan-udp, port: 8302, targetPort: serfwan-udp, protocol: UDP}
    - {name: dns-tcp, port: 8600, targetPort: dns-tcp}
    - {name: dns-udp, port: 8600, targetPort: dns-udp, protocol: UDP}
---
# The servers that are ready. One that knows no leader asks these in its probe.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-ready
  labels:
    {{- include "proconsul.labels" . | nindent 4 }}
    component: server
spec:
  clusterIP: None
  selector:
    {{- include "proconsul.serverSelector" . | nindent 4 }}
  ports:
    - {name: server, port: 8300, targetPort: server}
{{- if and .Values.ui.enabled .Values.ui.service.enabled }}
{{- $type := include "proconsul.serviceType" . }}
{{- /* An upgrade closes no port unasked. If the service cannot be read, it may have one. */}}
{{- if and .Release.IsUpgrade (not .Values.ui.service.type) (eq $type "ClusterIP") }}
{{- if ne (lookup "v1" "Service" .Release.Namespace (printf "%s-ui" $name) | dig "spec" "type" "") "ClusterIP" }}
{{- fail "ui.service.type is needed for this upgrade, because the release has no ACLs: NodePort opens the whole API to anybody who reaches a node, and ClusterIP keeps it inside the cluster" }}
{{- end }}
{{- end }}
{{- if and .Values.ui.service.preserveSourceIP (not .Values.ui.service.type) (eq $type "ClusterIP") }}
{{- fail "ui.service.preserveSourceIP is for callers outside the cluster, for whom a release without ACLs opens no port by default: set ui.service.type" }}
{{- end }}
{{- range list "nodePort" "httpsNodePort" }}
{{- if and (get $.Values.ui.service .) (eq $type "ClusterIP") }}
{{- fail (printf "ui.service.%s: a service of type ClusterIP has none: leave it out, or set ui.service.type" .) }}
{{- end }}
{{- end }}
{{- if and .Values.ui.service.nodePort (not (include "proconsul.hasHTTP" .)) }}
{{- fail "ui.service.nodePort is for plain HTTP, which global.tls.httpsOnly closes: set ui.service.httpsNodePort instead" }}
{{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-ui
  labels:
    {{- include "proconsul.labels" . | nindent 4 }}
    component: ui
  {{- with .Values.ui.service.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ $type }}
  {{- if include "proconsul.preservesSourceIP" . }}
  externalTrafficPolicy: Local
  {{- end }}
  {{- with include "proconsul.sessionAffinity" . }}
  sessionAffinity: {{ . }}
  {{- end }}
  selector:
    {{- include "proconsul.serverSelector" . | nindent 4 }}
  ports:
    {{- if include "proconsul.hasHTTP" . }}
    - name: http
      port: {{ .Values.ui.service.port }}
      targetPort: http
      {{- with .Values.ui.service.nodePort }}
      nodePort: {{ . }}
      {{- end }}
    {{- end }}
    {{- if include "proconsul.hasTLS" . }}
    - name: https
      port: {{ .Values.ui.service.httpsPort }}
      targetPort: https
      {{- with .Values.ui.service.httpsNodePort }}
      nodePort: {{ . }}
      {{- end }}
    {{- end }}
{{- end }}
{{- if .Values.dns.enabled }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-dns
  labels:
    {{- include "proconsul.labels" . | nindent 4 }}
    component: dns
  {{- with .Values.dns.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- with .Values.dns.clusterIP }}
  clusterIP: {{ . }}
  {{- end }}
  selector:
    {{- include "proconsul.serverSelector" . | nindent 4 }}
  ports:
    - {name: dns-tcp, port: 53, targetPort: dns-tcp}
    - {name: dns-udp, port: 53, targetPort: dns-udp, protocol: UDP}
{{- end }}
