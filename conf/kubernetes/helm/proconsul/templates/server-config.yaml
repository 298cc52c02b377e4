apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "proconsul.fullname" . }}-server-config
  labels:
    {{- include "proconsul.labels" . | nindent 4 }}
    component: server
data:
  server.json: |
    {
      "server": true,
      "bootstrap_expect": {{ .Values.server.bootstrapExpect | default .Values.server.replicas | int }},
      "datacenter": {{ .Values.global.datacenter | toJson }},
      "domain": {{ .Values.global.domain | toJson }},
      "retry_join": {{ include "proconsul.servers" . }},
      "retry_interval": "3s",
      "bind_addr": "0.0.0.0",
      "client_addr": "0.0.0.0",
      "leave_on_terminate": false,
      {{- if .Values.server.sharedServices }}
      "shared_services": true,
      {{- else }}
      {{- /* With session affinity, one server gets all connections of a proxy. So it
      allows as many as five servers do by default. */}}
      "limits": {"http_max_conns_per_client": 1000},
      {{- end }}
      "ui": {{ .Values.ui.enabled }}
    }
  {{- include "proconsul.files" (list . "server") | trim | nindent 2 }}
  zz-extra.json: |
    {{- .Values.server.extraConfig | nindent 4 }}
