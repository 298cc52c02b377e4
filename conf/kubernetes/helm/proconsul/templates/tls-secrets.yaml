{{- /* Makes the CA once, and signs here, so that no pod needs its key. */ -}}

{{- /* Returns one key of an existing secret, in base64. Takes the top, the
secret's name, the key, and what to do if there is none. */ -}}
{{- define "proconsul.caPart" -}}
{{- $data := (lookup "v1" "Secret" .top.Release.Namespace .name).data | default dict -}}
{{- get $data .key | required (printf "no secret %s with the key %s is seen in the cluster: %s" .name .key .remedy) -}}
{{- end -}}

{{- if include "proconsul.hasTLS" . }}
{{- $name := include "proconsul.fullname" . }}
{{- $namespace := .Release.Namespace }}
{{- $tls := .Values.global.tls }}
{{- $given := (.Values.server.serverCert).secretName }}

{{- /* The certificates to sign, by role. */}}
{{- $wanted := dict }}
{{- if not $given }}
{{- $hosts := list (print "server." (include "proconsul.zone" .)) "localhost" }}
{{- range list $name (print "*." $name) (print $name "-ui") }}
{{- $hosts = concat $hosts (list . (print . "." $namespace) (print . "." $namespace ".svc")) }}
{{- end }}
{{- $hosts = concat $hosts ($tls.serverAdditionalDNSSANs | default list) }}
{{- $addresses := prepend ($tls.serverAdditionalIPSANs | default list) "127.0.0.1" }}
{{- $_ := set $wanted "server" (dict "hosts" $hosts "addresses" $addresses) }}
{{- else if or $tls.serverAdditionalDNSSANs $tls.serverAdditionalIPSANs }}
{{- fail "global.tls.serverAdditionalDNSSANs and serverAdditionalIPSANs cannot be added to the certificate of server.serverCert.secretName" }}
{{- end }}
{{- if and .Values.client.enabled (not $tls.enableAutoEncrypt) }}
{{- $hosts := list (print "client." (include "proconsul.zone" .)) "localhost" }}
{{- $_ := set $wanted "client" (dict "hosts" $hosts "addresses" (list "127.0.0.1")) }}
{{- end }}

{{- $ca := dict }}
{{- if ($tls.caCert).secretName }}
{{- if $wanted }}
{{- $without := "set server.serverCert.secretName and, for clients, global.tls.enableAutoEncrypt" }}
{{- $keySecret := ($tls.caKey).secretName | required (print "global.tls.caKey.secretName is needed to sign certificates. To do without it, " $without) }}
{{- $remedy := print "check global.tls.caCert and caKey. `helm template` and Argo CD see no secrets; with them, " $without }}
{{- $cert := include "proconsul.caPart" (dict "top" . "name" $tls.caCert.secretName "key" ($tls.caCert.secretKey | default "tls.crt") "remedy" $remedy) }}
{{- $key := include "proconsul.caPart" (dict "top" . "name" $keySecret "key" ($tls.caKey.secretKey | default "tls.key") "remedy" $remedy) }}
{{- $ca = buildCustomCert $cert $key }}
{{- end }}
{{- else if or $given ($tls.caKey).secretName ($tls.caKey).secretKey ($tls.caCert).secretKey }}
{{- fail "global.tls.caCert.secretName is needed with global.tls.caCert.secretKey, global.tls.caKey or server.serverCert" }}
{{- else }}
{{- $certSecret := print $name "-ca-cert" }}
{{- $keySecret := print $name "-ca-key" }}
{{- if or (lookup "v1" "Secret" $namespace $certSecret) (lookup "v1" "Secret" $namespace $keySecret) }}
{{- $remedy := "put it back. Another CA would cut the running agents off" }}
{{- $cert := include "proconsul.caPart" (dict "top" . "name" $certSecret "key" "tls.crt" "remedy" $remedy) }}
{{- $key := include "proconsul.caPart" (dict "top" . "name" $keySecret "key" "tls.key" "remedy" $remedy) }}
{{- $ca = buildCustomCert $cert $key }}
{{- else }}
{{- $ca = genCAWithKey (print "Consul Agent CA " (randNumeric 20)) 3650 (genPrivateKey "ecdsa") }}
{{- end }}
---
{{ include "proconsul.keptSecret" (list . $certSecret) }}
data:
  tls.crt: {{ $ca.Cert | b64enc }}
---
{{ include "proconsul.keptSecret" (list . $keySecret) }}
data:
  tls.key: {{ $ca.Key | b64enc }}
{{- end }}

{{- /* A certificate lasts two years. It stays until its names or its CA change,
or it is a year old. Templates cannot read one, so annotations tell. */}}
{{- range $role, $names := $wanted }}
{{- $secret := printf "%s-%s-cert" $name $role }}
{{- $old := lookup "v1" "Secret" $namespace $secret }}
{{- $notes := ($old.metadata).annotations | default dict }}
{{- $for := list $names $ca.Cert | toJson | sha256sum }}
{{- $at := get $notes "proconsul/issued-at" | int64 }}
{{- $data := $old.data }}
{{- if or (ne $for (get $notes "proconsul/issued-for")) (lt $at (now | dateModify "-8760h" | unixEpoch | int64)) }}
{{- $made := genSignedCertWithKey (first $names.hosts) $names.addresses $names.hosts 730 $ca (genPrivateKey "ecdsa") }}
{{- $data = dict "tls.crt" (b64enc $made.Cert) "tls.key" (b64enc $made.Key) }}
{{- $at = now | unixEpoch }}
{{- end }}
---
apiVersion: v1
kind: Secret
type: kubernetes.io/tls
metadata:
  name: {{ $secret }}
  labels:
    {{- include "proconsul.labels" $ | nindent 4 }}
    component: {{ $role }}
  annotations:
    proconsul/issued-for: {{ quote $for }}
    proconsul/issued-at: {{ quote $at }}
data:
  {{- toYaml $data | nindent 2 }}
{{- end }}
{{- end }}
