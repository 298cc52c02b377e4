{{- if .Values.tests.enabled }}
{{- $name := include "proconsul.fullname" . }}
# `helm test`: as many servers are alive as there should be.
apiVersion: v1
kind: Pod
metadata:
  name: {{ $name }}-test
  labels:
    {{- include "proconsul.labels" . | nindent 4 }}
    component: test
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  enableServiceLinks: false
  {{- with .Values.global.imagePullSecrets }}
  imagePullSecrets:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  securityContext:
    runAsNonRoot: true
    runAsUser: 100
    runAsGroup: 1000
    seccompProfile: {type: RuntimeDefault}
  containers:
    - name: members
      {{- include "proconsul.image" . | nindent 6 }}
      args:
        - sh
        - -ec
        - |
          alive=$(consul members | grep -c 'alive *server') || true
          echo "$alive of {{ .Values.server.replicas }} servers are alive"
          [ "$alive" -eq {{ .Values.server.replicas }} ]
      env:
        {{- if include "proconsul.hasTLS" . }}
        - {name: CONSUL_HTTP_ADDR, value: "https://{{ $name }}:8501"}
        - {name: CONSUL_CACERT, value: /consul/tls/ca/tls.crt}
        - {name: CONSUL_TLS_SERVER_NAME, value: server.{{ include "proconsul.zone" . }}}
        {{- else }}
        - {name: CONSUL_HTTP_ADDR, value: "{{ $name }}:8500"}
        {{- end }}
        {{- if include "proconsul.hasACLs" . }}
        # The token of DNS may read nodes, and write nothing.
        - name: CONSUL_HTTP_TOKEN
          valueFrom:
            secretKeyRef:
              {{- include "proconsul.tokenRef" (list . "dns") | nindent 14 }}
        {{- end }}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: {drop: [ALL]}
  {{- if include "proconsul.hasTLS" . }}
      volumeMounts:
        - {name: ca, mountPath: /consul/tls/ca, readOnly: true}
  volumes:
    {{- include "proconsul.caVolume" . | nindent 4 }}
  {{- end }}
{{- end }}
