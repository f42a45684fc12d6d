{{- /* For "if". Earlier charts read "-" as off, and an upgrade must not start a mesh. */ -}}
{{- define "consul.injects" -}}
  {{- if eq (toString .Values.connectInject.enabled) "true" }}true{{ end -}}
{{- end -}}

{{- define "consul.spec.mesh" -}}
  {{- $values := .Values.connectInject -}}
  {{- if include "consul.injects" . -}}
    {{- $mesh := dict "enabled" true "defaultNamespace" $values.defaultNamespace -}}
    {{- $_ := set $mesh "transparentProxy" $values.transparentProxy.defaultEnabled -}}
    {{- $path := "connectInject.transparentProxy.defaultEnabled" -}}
    {{- if and (not (get .Consul.given $path)) (eq (include "consul.at" (list .Values.cluster.spec "mesh.transparentProxy")) "null") -}}
      {{- $message := "off, unlike in HashiCorp's chart, so calls to Services bypass intentions; set it to true or false" -}}
      {{- include "consul.warn" (list . $path $message) -}}
    {{- end -}}
    {{- if $values.default }}{{ $_ := set $mesh "injectByDefault" true }}{{ end -}}
    {{- if and $values.default $values.namespaceSelector -}}
      {{- $_ := set $mesh "namespaceSelector" (include "consul.namespaceSelector" . | fromJson) -}}
    {{- end -}}
    {{- with $values.identities }}{{ $_ := set $mesh "identities" . }}{{ end -}}

    {{- $allowed := $values.k8sAllowNamespaces -}}
    {{- if not (has "*" $allowed) -}}
      {{- range $values.k8sDenyNamespaces }}{{ $allowed = without $allowed . }}{{ end -}}
      {{- $_ := set $mesh "namespaces" $allowed -}}
    {{- else if without $values.k8sDenyNamespaces "kube-system" "kube-public" -}}
      {{- include "consul.refuse" (list . "connectInject.k8sDenyNamespaces" "list the mesh's namespaces in k8sAllowNamespaces instead") -}}
    {{- end -}}

    {{- /* HashiCorp's values have null for each amount that is not set. */ -}}
    {{- range $bound, $amounts := $values.sidecarProxy.resources -}}
      {{- range $name, $amount := $amounts -}}
        {{- with $amount }}{{ $_ := merge $mesh (dict "resources" (dict $bound (dict $name (toJson . | trimAll "\"")))) }}{{ end -}}
      {{- end -}}
    {{- end -}}

    {{- if not .Values.registrator.enabled -}}
      {{- include "consul.refuse" (list . "registrator.enabled" "the registrator registers the pods of the mesh") -}}
    {{- end -}}
    {{- if not (include "consul.enabled" (list . "client")) -}}
      {{- $_ := set .Values.client "enabled" true -}}
      {{- include "consul.warn" (list . "client.enabled" "turned on, because sidecars use the agent of their node") -}}
    {{- end -}}
    {{- $_ := set .Consul.spec "mesh" $mesh -}}
  {{- end -}}
{{- end -}}

{{- /* As JSON. HashiCorp's chart takes the selector as a string of YAML. A misspelt field must not select all namespaces. */ -}}
{{- define "consul.namespaceSelector" -}}
  {{- $selector := .Values.connectInject.namespaceSelector -}}
  {{- if kindIs "string" $selector }}{{ $selector = tpl $selector . | fromYaml }}{{ end -}}
  {{- if omit $selector "matchLabels" "matchExpressions" -}}
    {{- include "consul.refuse" (list . "connectInject.namespaceSelector" "it must be YAML with matchLabels or matchExpressions") -}}
  {{- end -}}
  {{- toJson $selector -}}
{{- end -}}

{{- /*
Sets .Consul.mesh. "wanted": the values ask for a mesh. "possible": the operator gets the webhook and the RBAC for one. These include
cluster-scoped objects, which a release with watchNamespaces gets only on request.
*/ -}}
{{- define "consul.prepareMesh" -}}
  {{- $wanted := or (include "consul.injects" .) ((.Consul.spec).mesh).enabled -}}
  {{- $service := printf "%s-webhook" (.Release.Name | replace "." "-") -}}
  {{- $service = regexMatch "^[a-z]" $service | ternary $service (print "c-" $service) -}}
  {{- $hasGates := or .Values.registrator.readinessGate ((.Consul.spec).registrator).readinessGate -}}
  {{- $possible := or $wanted $hasGates ((.Consul.spec).peering).enabled (not .Values.operator.watchNamespaces) -}}
  {{- $_ := set .Consul "mesh" (dict "wanted" $wanted "possible" $possible "service" $service) -}}
  {{- if eq (toString .Values.connectInject.enabled) "-" -}}
    {{- include "consul.warn" (list . "connectInject.enabled" "the mesh stays off unless this is true") -}}
  {{- end -}}
{{- end -}}

{{- /* Adds consul-k8s's kinds to .Consul.crds. If somebody else owns one, the whole group is theirs: their upgrade may add kinds. */ -}}
{{- define "consul.prepareMeshCrds" -}}
  {{- $isAutomatic := and (kindIs "invalid" .Values.crds.mesh) .Values.crds.install .Consul.mesh.possible -}}
  {{- if or .Values.crds.mesh (and $isAutomatic (include "consul.isConnected" .)) -}}
    {{- $crds := .Consul.crds -}}
    {{- $foreign := "" -}}
    {{- range $path, $_ := .Files.Glob "files/crds/mesh/*.yaml" -}}
      {{- $name := print (base $path | trimSuffix ".yaml") ".consul.hashicorp.com" -}}
      {{- if not $foreign -}}
        {{- $live := lookup "apiextensions.k8s.io/v1" "CustomResourceDefinition" "" $name -}}
        {{- if include "consul.isForeign" (list $ $live) }}{{ $foreign = $name }}{{ end -}}
        {{- $crds = append $crds ($.Files.Get $path) -}}
      {{- end -}}
    {{- end -}}
    {{- if not $foreign -}}
      {{- $_ := set .Consul "crds" $crds -}}
    {{- else if or .Consul.mesh.wanted .Values.crds.mesh -}}
      {{- include "consul.warn" (list . "crds.mesh" (print $foreign " has another owner, so the existing CRDs of its group are used")) -}}
    {{- end -}}
  {{- else if and $isAutomatic .Consul.mesh.wanted -}}
    {{- include "consul.warn" (list . "crds.mesh" "Helm cannot look for consul-k8s's CRDs here; set it to true if the cluster has none") -}}
  {{- end -}}
{{- end -}}

{{- /* Selects the pods that have a sidecar. */ -}}
{{- define "consul.sidecarSelector" -}}
matchLabels: {consul.hashicorp.com/connect-inject-status: injected}
{{- end -}}
