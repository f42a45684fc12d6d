{{- include "consul.prepare" . }}
{{- $account := dict "root" . "component" "operator" "name" (include "consul.operator" .) "namespace" .Release.Namespace }}
{{- $qualified := print $account.namespace ":" $account.name }}
{{- $watched := .Values.operator.watchNamespaces }}
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "consul.metadata" $account }}

{{- /* A Role in each watched namespace, or one ClusterRole. */}}
{{- range $watched | default (list "") | uniq }}
{{ include "consul.role" (list $account . $qualified) }}
  - apiGroups: [k8sconsul.io]
    resources: [consulclusters, consulbackups, consulrestores]
    verbs: [get, list, watch, patch]
  # The operator deletes the clusters of a terminating namespace, while it still runs.
  - {apiGroups: [k8sconsul.io], resources: [consulclusters], verbs: [delete]}
  # Some API servers require this for owner references with blockOwnerDeletion.
  - apiGroups: [k8sconsul.io]
    resources: [consulclusters/finalizers, consulbackups/finalizers, consulrestores/finalizers]
    verbs: [update]
  - apiGroups: [k8sconsul.io]
    resources: [consulclusters/status, consulbackups/status, consulrestores/status]
    verbs: [patch]
  - apiGroups: [k8sconsul.io]
    resources: [consulpolicies, consulroles, consultokens, consulbindings, consulkeys, consulqueries]
    verbs: [list, watch]
  - apiGroups: [k8sconsul.io]
    resources:
      [consulpolicies/status, consulroles/status, consultokens/status, consulbindings/status, consulkeys/status, consulqueries/status]
    verbs: [patch]
  # For the finalizer of deletionPolicy: Delete.
  - {apiGroups: [k8sconsul.io], resources: [consulkeys], verbs: [patch]}
  - {apiGroups: [apps], resources: [daemonsets, statefulsets], verbs: [get, list, watch, create, patch, delete]}
  - {apiGroups: [batch], resources: [jobs], verbs: [get, list, watch, create, patch, delete]}
  - {apiGroups: [""], resources: [configmaps, secrets, serviceaccounts], verbs: [get, create, patch, delete]}
  - {apiGroups: [""], resources: [persistentvolumeclaims, services], verbs: [get, list, watch, create, patch, delete]}
  - {apiGroups: [policy], resources: [poddisruptionbudgets], verbs: [get, list, create, patch, delete]}
  - {apiGroups: [""], resources: [pods], verbs: [get, list, watch, delete]}
  # Only for dry runs, which show whether a pod's successor would be admitted. The operator can create pods through Jobs anyway.
  - {apiGroups: [""], resources: [pods], verbs: [create]}
  # Servers stop through their disruption budget, so that a drain cannot stop a second one at the same moment.
  - {apiGroups: [""], resources: [pods/eviction], verbs: [create]}
  # Pods and sidecars get the requests and limits that their namespace demands.
  - {apiGroups: [""], resources: [limitranges, resourcequotas], verbs: [list, watch]}
  - {apiGroups: [""], resources: [events], verbs: [create, patch]}
  # For agents and registrators. Kubernetes lets the operator grant only what it holds itself.
  - {apiGroups: [""], resources: [pods/status], verbs: [patch]}
  - {apiGroups: [rbac.authorization.k8s.io], resources: [rolebindings, roles], verbs: [get, create, patch, delete]}
  {{- if $watched }}
  - {apiGroups: [""], resources: [namespaces], verbs: [get]}
  {{- else }}
  - {apiGroups: [rbac.authorization.k8s.io], resources: [clusterrolebindings, clusterroles], verbs: [get, create, patch, delete]}
  - {apiGroups: [""], resources: [namespaces], verbs: [get, list, watch]}
  # "list" finds the nodes without an agent, so that the operator need not read the pods of all others.
  - {apiGroups: [""], resources: [nodes], verbs: [get, list]}
  # Tells whether the operator of another namespace still runs.
  - {apiGroups: [coordination.k8s.io], resources: [leases], resourceNames: [consul-operator], verbs: [get]}
  {{- end }}
{{- end }}

{{ include "consul.role" (list $account $account.namespace $account.name) }}
  - {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, create, update]}
  - {apiGroups: [""], resources: [namespaces], verbs: [get]}
  {{- if .Consul.create }}
  # The release's own cluster.
  - {apiGroups: [k8sconsul.io], resources: [consulclusters], verbs: [create]}
  # Some API servers require "delete" for a change of owner references.
  - apiGroups: [apps]
    resources: [deployments]
    resourceNames: {{ list (include "consul.usualInstaller" .) .Consul.installer | uniq | toJson }}
    verbs: [get, patch, delete]
  {{- end }}

{{- if and $watched .Values.operator.manageClusterDns }}
{{ include "consul.role" (list $account "kube-system" (print $qualified ":dns")) }}
  - {apiGroups: [""], resources: [configmaps], resourceNames: [coredns, coredns-custom], verbs: [get, patch]}
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [kube-dns, node-local-dns, nodelocaldns, rke2-coredns-rke2-coredns]
    verbs: [get]
  # For coredns-custom: RBAC cannot limit "create" to a name.
  - {apiGroups: [""], resources: [configmaps], verbs: [create]}
  - {apiGroups: [""], resources: [pods], verbs: [list]}
{{- end }}
