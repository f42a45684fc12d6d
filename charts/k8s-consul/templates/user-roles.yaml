{{- /* Kubernetes adds these rules to its roles view, edit and admin. Each of those includes the one before. */ -}}
{{- include "consul.prepare" . }}
{{- if (.Values.rbac).aggregateClusterRoles }}
{{- $readable := dict }}
{{- range $path, $_ := .Files.Glob "files/crds/**.yaml" }}
  {{- $crd := ($.Files.Get $path | fromYaml).spec }}
  {{- if eq $crd.scope "Namespaced" }}
    {{- $_ := set $readable $crd.group (append (get $readable $crd.group | default list) $crd.names.plural) }}
  {{- end }}
{{- end }}
{{- range $role, $verbs := dict "view" "get, list, watch" "edit" "create, update, patch, delete, deletecollection" }}
{{- $name := printf "%s:%s:%s" $.Release.Namespace (include "consul.operator" $) $role }}
{{- $labels := dict (print "rbac.authorization.k8s.io/aggregate-to-" $role) "true" }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  {{- include "consul.metadata" (dict "root" $ "component" "user-roles" "name" $name "namespace" "" "labels" $labels) }}
rules:
  {{- range $group, $kinds := $readable }}
  {{- /* A ConsulCluster reaches beyond its namespace: it chooses the image of sidecars, and its agents read the pods of all. */}}
  - apiGroups: [{{ $group }}]
    resources: [{{ eq $role "view" | ternary $kinds (without $kinds "consulclusters") | join ", " }}]
    verbs: [{{ $verbs }}]
  {{- end }}
{{- end }}
{{- end }}
