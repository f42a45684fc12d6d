{{- /* What the operator needs for the Gateway API beyond its usual permissions. The CRDs are not ours, and may be absent. */ -}}
{{- include "consul.prepare" . }}
{{- with .Consul.gatewayApi }}
{{- $account := dict "root" $ "component" "operator" "name" (include "consul.operator" $) "namespace" $.Release.Namespace }}
{{- $reported := list "gatewayclasses" "gateways" "listenersets" "httproutes" "grpcroutes" "tlsroutes" "tcproutes" "backendtlspolicies" }}
{{ include "consul.role" (list $account "" .owner) }}
  - apiGroups: [gateway.networking.k8s.io]
    resources: [{{ join ", " $reported }}, referencegrants]
    verbs: [list, watch]
  - apiGroups: [gateway.networking.k8s.io]
    resources: [{{ join "/status, " $reported }}/status]
    verbs: [patch]
  {{- with .className }}
  # Server-side apply names the object, so resourceNames limits "create" too.
  - {apiGroups: [gateway.networking.k8s.io], resources: [gatewayclasses], resourceNames: [{{ quote . }}], verbs: [create, patch]}
  {{- end }}
  - apiGroups: [consul.hashicorp.com]
    resources: [meshservices, routeauthfilters, gatewaypolicies, jwtproviders, servicerouters]
    verbs: [list, watch]
  - {apiGroups: [k8sconsul.io], resources: [gatewayparameters, routeprotectionfilters], verbs: [list, watch]}
  - {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list, watch]}
  - {apiGroups: [apps], resources: [deployments], verbs: [get, list, watch, create, patch, delete]}
  # Each gateway watches its own ConfigMap. Kubernetes lets the operator grant only what it holds itself.
  - {apiGroups: [""], resources: [services, configmaps], verbs: [list, watch]}
{{- end }}
