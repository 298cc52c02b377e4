{{- /* Makes a key once and keeps it afterwards. If `lookup` sees no cluster, it
makes another key each time: see autoGenerate in values.yaml. */ -}}
{{- $gossip := .Values.global.gossipEncryption }}
{{- if and $gossip.autoGenerate (not $gossip.secretName) }}
{{- $name := include "proconsul.gossipSecret" . }}
{{- $old := lookup "v1" "Secret" .Release.Namespace $name }}
{{ include "proconsul.keptSecret" (list . $name) }}
data:
  {{- if $old }}
  {{- $lacks := printf "the secret %s is there, but has no key %s: set global.gossipEncryption.secretKey, or delete the secret" $name $gossip.secretKey }}
  {{ $gossip.secretKey }}: {{ required $lacks (get (default (dict) $old.data) $gossip.secretKey) }}
  {{- else }}
  {{ $gossip.secretKey }}: {{ randBytes 32 | b64enc }}
  {{- end }}
{{- end }}
