{{- if and (include "proconsul.hasACLs" .) (.Values.global.acls).createAuthMethodRole }}
{{- $name := print (include "proconsul.fullname" .) "-auth-method" }}
{{- /* Roles of the cluster are in no namespace, so their names tell it. */}}
{{- $role := print $name ":" .Release.Namespace }}
# The account as which servers ask Kubernetes about a login. No pod runs as it.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  labels:
    {{- include "proconsul.labels" . | nindent 4 }}
    component: auth-method
automountServiceAccountToken: false
---
# Kubernetes fills in `ca.crt`, and a `token` that does not expire.
apiVersion: v1
kind: Secret
type: kubernetes.io/service-account-token
metadata:
  name: {{ $name }}
  labels:
    {{- include "proconsul.labels" . | nindent 4 }}
    component: auth-method
  annotations:
    kubernetes.io/service-account.name: {{ $name }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $role }}
  labels:
    {{- include "proconsul.labels" . | nindent 4 }}
    component: auth-method
rules:
  - {apiGroups: [authentication.k8s.io], resources: [tokenreviews], verbs: [create]}
  # An annotation of the account may replace its name.
  - {apiGroups: [""], resources: [serviceaccounts], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $role }}
  labels:
    {{- include "proconsul.labels" . | nindent 4 }}
    component: auth-method
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ $role }}
subjects:
  - kind: ServiceAccount
    name: {{ $name }}
    namespace: {{ quote .Release.Namespace }}
{{- end }}
