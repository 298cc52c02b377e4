{{- $name := include "proconsul.fullname" . }}
{{- $annotations := include "proconsul.serverAnnotations" . }}
{{- $pod := include "proconsul.serverPod" . }}
{{- $checksum := list (fromYaml $annotations) (fromYaml $pod) | toJson | sha256sum }}
{{- if and .Release.IsUpgrade (not .Values.server.forceUpgrade) }}
{{- include "proconsul.checkUpgrade" (list . $checksum) }}
{{- end }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels:
    {{- include "proconsul.labels" . | nindent 4 }}
    component: server
spec:
  serviceName: {{ $name }}
  replicas: {{ .Values.server.replicas }}
  # All at once, for none is ready before a majority is there.
  podManagementPolicy: Parallel
  # An update goes on when the server before has been well for this long.
  minReadySeconds: 10
  selector:
    matchLabels:
      {{- include "proconsul.serverSelector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "proconsul.serverSelector" . | nindent 8 }}
      annotations:
        # Tells the next upgrade whether it would replace this pod.
        checksum/pod: {{ $checksum | quote }}
        {{- $annotations | nindent 8 }}
    spec:
      {{- $pod | nindent 6 }}
  volumeClaimTemplates:
    - metadata:
        name: data
        labels:
          {{- include "proconsul.serverSelector" . | nindent 10 }}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.server.storageClass }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.server.storage }}
