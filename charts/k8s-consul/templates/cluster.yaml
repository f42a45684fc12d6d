{{- include "consul.prepare" . }}
{{- if .Consul.create }}
# Helm refuses a manifest with a ConsulCluster as long as the cluster does not know that kind, and this release brings the kind. So the operator's
# pods apply it, when they start and the spec has changed.
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "consul.metadata" (dict "root" . "component" "cluster" "name" (print (include "consul.fullname" .) "-cluster")) }}
data:
  cluster.yaml: |
    apiVersion: k8sconsul.io/v1alpha1
    kind: ConsulCluster
    metadata:
      name: {{ quote .Consul.cluster.name }}
      namespace: {{ quote .Release.Namespace }}
      annotations:
        k8sconsul.io/operator: {{ quote .Release.Namespace }}
        k8sconsul.io/values: {{ include "consul.specHash" . | quote }}
    spec:
      {{- toYaml .Consul.spec | nindent 6 }}
{{- end }}
