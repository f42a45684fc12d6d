{{- include "consul.prepare" . }}
{{- range $kind, $version := dict "Service" "v1" "Ingress" "networking.k8s.io/v1" }}
{{- with get ($.Consul.ui | default dict) (lower $kind) }}
---
apiVersion: {{ $version }}
kind: {{ $kind }}
metadata:
  {{- include "consul.metadata" (dict "root" $ "component" "ui" "name" $.Consul.ui.name "namespace" $.Consul.cluster.namespace) }}
  {{- with .annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- toYaml .spec | nindent 2 }}
{{- end }}
{{- end }}
