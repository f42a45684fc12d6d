{{- /* What the operator needs once a cluster has a mesh or readiness gates. Until then it registers no webhook. */ -}}
{{- include "consul.prepare" . }}
{{- if .Consul.mesh.possible }}
{{- $account := dict "root" . "component" "operator" "name" (include "consul.operator" .) "namespace" .Release.Namespace }}
{{- $qualified := print $account.namespace ":" $account.name }}
apiVersion: v1
kind: Service
metadata:
  {{- include "consul.metadata" (dict "root" . "component" "operator" "name" .Consul.mesh.service) }}
  annotations:
    consul.hashicorp.com/service-sync: "false"
spec:
  selector:
    {{- include "consul.selectorLabels" $account | nindent 4 }}
  ports:
    - {name: webhook, port: 443, targetPort: webhook, protocol: TCP}

{{- /* Server-side apply names the object, so resourceNames limits "create" too. */}}
{{ include "consul.role" (list $account "" (print $qualified ":webhook")) }}
  - apiGroups: [admissionregistration.k8s.io]
    resources: [mutatingwebhookconfigurations]
    resourceNames: [k8sconsul-{{ .Release.Namespace }}]
    verbs: [get, create, patch, delete]
  # This ClusterRole owns the configuration, so that an uninstall deletes both.
  - {apiGroups: [rbac.authorization.k8s.io], resources: [clusterroles], resourceNames: ["{{ $qualified }}:webhook"], verbs: [get]}
{{ include "consul.role" (list $account $account.namespace (print $qualified ":webhook")) }}
  - {apiGroups: [""], resources: [secrets], resourceNames: [consul-operator-webhook], verbs: [get, create, patch]}
  # Which mesh has included a namespace first.
  - {apiGroups: [""], resources: [configmaps], resourceNames: [consul-operator-meshes], verbs: [get, create, patch, delete]}

{{- $kinds := list }}
{{- range $path, $_ := .Files.Glob "files/crds/mesh/*.yaml" }}{{ $kinds = append $kinds (base $path | trimSuffix ".yaml") }}{{ end }}
{{- range .Values.operator.watchNamespaces | default (list "") | uniq }}
{{ include "consul.role" (list $account . (print $qualified ":mesh")) }}
  # "patch" removes the finalizer that consul-k8s has left.
  - {apiGroups: [consul.hashicorp.com], resources: [{{ join ", " $kinds }}], verbs: [get, list, watch, patch]}
  - {apiGroups: [consul.hashicorp.com], resources: [{{ join "/status, " $kinds }}/status], verbs: [patch]}
  # Notices a deleted copy of the CA bundle, of which every namespace has one.
  - {apiGroups: [""], resources: [configmaps], verbs: [list, watch]}
  # For gateways.
  - {apiGroups: [apps], resources: [deployments], verbs: [get, list, watch, create, patch, delete]}
{{- end }}
{{- end }}
