{{- define "proconsul.clientConfig" -}}
data:
  client.json: |
    {
      "datacenter": {{ .Values.global.datacenter | toJson }},
      "domain": {{ .Values.global.domain | toJson }},
      {{- if .Values.client.join }}
      "retry_join": {{ .Values.client.join | toJson }},
      {{- else }}
      "retry_join": {{ include "proconsul.servers" . }},
      {{- end }}
      "retry_interval": "3s",
      "bind_addr": "0.0.0.0",
      "client_addr": "0.0.0.0",
      "leave_on_terminate": true
    }
  {{- include "proconsul.files" (list . "client") | trim | nindent 2 }}
  zz-extra.json: |
    {{- .Values.client.extraConfig | nindent 4 }}
{{- end -}}
{{- if .Values.client.enabled }}
{{- $name := include "proconsul.fullname" . }}
{{- $agent := list . "client" }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-client-config
  labels:
    {{- include "proconsul.labels" . | nindent 4 }}
    component: client
{{ include "proconsul.clientConfig" . }}
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: {{ $name }}-client
  labels:
    {{- include "proconsul.labels" . | nindent 4 }}
    component: client
spec:
  selector:
    matchLabels:
      {{- include "proconsul.clientSelector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "proconsul.clientSelector" . | nindent 8 }}
      annotations:
        # A changed configuration is a new version of the pods.
        checksum/config: {{ include "proconsul.clientConfig" . | sha256sum }}
        {{- with merge (dict) (.Values.client.annotations | default dict) (include "proconsul.scrape" . | fromYaml) }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      serviceAccountName: {{ $name }}-client
      {{- $needsToken := false }}
      {{- range .Values.client.join }}
      {{- if and (regexMatch `provider="?k8s` .) (not (contains "kubeconfig" .)) }}
      {{- $needsToken = true }}
      {{- end }}
      {{- end }}
      automountServiceAccountToken: {{ $needsToken }}
      # Or each service's name would make variables, and some begin with CONSUL_.
      enableServiceLinks: false
      # A client leaves on SIGTERM, which takes a few seconds at most.
      terminationGracePeriodSeconds: 20
      {{- with .Values.global.imagePullSecrets }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.client.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 100
        runAsGroup: 1000
        fsGroup: 1000
        seccompProfile: {type: RuntimeDefault}
      {{- with .Values.client.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.client.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      containers:
        - name: consul
          {{- include "proconsul.image" . | nindent 10 }}
          args:
            - agent
            - -node=$(NODE_NAME)
            - -advertise=$(POD_IP)
            {{- include "proconsul.loads" $agent | trim | nindent 12 }}
          env:
            - name: NODE_NAME
              valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
            # The kubelet opens an emptyDir itself to all users.
            - {name: CONSUL_DATA_DIR, value: /consul/data/agent}
            {{- include "proconsul.environment" $agent | nindent 12 }}
            {{- range $key, $value := .Values.client.extraEnvironmentVars }}
            - name: {{ $key }}
              value: {{ $value | quote }}
            {{- end }}
          ports:
            {{- if include "proconsul.hasHTTP" . }}
            - name: http
              containerPort: 8500
              {{- with .Values.client.hostPort }}
              hostPort: {{ . }}
              {{- end }}
            {{- end }}
            {{- if include "proconsul.hasTLS" . }}
            - name: https
              containerPort: 8501
              {{- with .Values.client.hostPort }}
              hostPort: {{ add1 . }}
              {{- end }}
            {{- end }}
            - {name: serflan-tcp, containerPort: 8301}
            - {name: serflan-udp, containerPort: 8301, protocol: UDP}
            - {name: dns-tcp, containerPort: 8600}
            - {name: dns-udp, containerPort: 8600, protocol: UDP}
          # Ready: it has reached a server.
          readinessProbe:
            httpGet: {path: /v1/status/leader, {{ include "proconsul.probePort" . }}}
            periodSeconds: 10
            timeoutSeconds: 5
          # Alive: HTTP accepts. A restart would not help if the servers are away.
          livenessProbe:
            tcpSocket: {port: {{ include "proconsul.scheme" . }}}
            initialDelaySeconds: 30
            periodSeconds: 10
            failureThreshold: 12
          {{- with .Values.client.resources }}
          resources:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /consul/data}
            - {name: config, mountPath: /consul/config, readOnly: true}
            - {name: run, mountPath: /run}
            - {name: tmp, mountPath: /tmp}
            {{- include "proconsul.mounts" $agent | trim | nindent 12 }}
      volumes:
        # A client gets its data from the servers, so it may go with the pod.
        - name: data
          emptyDir: {}
        - name: config
          configMap:
            name: {{ $name }}-client-config
        - name: run
          emptyDir: {medium: Memory, sizeLimit: 16Mi}
        # For the files of commands such as `snapshot save` and `debug`.
        - name: tmp
          emptyDir: {}
        {{- include "proconsul.volumes" $agent | trim | nindent 8 }}
{{- end }}
