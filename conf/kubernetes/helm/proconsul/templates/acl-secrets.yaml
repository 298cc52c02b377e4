{{- /* Makes each token's secret once. Each has a Secret of its own, because a
node may read all of a Secret that one of its pods names. */ -}}
{{- if and (include "proconsul.hasACLs" .) (.Values.global.acls).autoGenerate }}
{{- $tokens := list "server" "client" "dns" "metrics" }}
{{- if not (.Values.global.acls.bootstrapToken).secretName }}
{{- $tokens = append $tokens "bootstrap" }}
{{- end }}
{{- range $tokens }}
{{- $ref := include "proconsul.tokenRef" (list $ .) | fromYaml }}
{{- $old := lookup "v1" "Secret" $.Release.Namespace $ref.name }}
---
{{ include "proconsul.keptSecret" (list $ $ref.name) }}
data:
  {{- if $old }}
  {{- $lacks := printf "the secret %s is there, but has no key %s" $ref.name $ref.key }}
  {{ quote $ref.key }}: {{ get ($old.data | default dict) $ref.key | required $lacks }}
  {{- else }}
  {{ quote $ref.key }}: {{ uuidv4 | b64enc }}
  {{- end }}
{{- end }}
{{- end }}
