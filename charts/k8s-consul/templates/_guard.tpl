{{- /*
"helm upgrade --set" drops all earlier values. These templates refuse an upgrade in which a missing value would take something from what
runs. They fail while Helm renders, so nothing is changed. Without a connection they find nothing, and a rollback does not render.
*/ -}}

{{- /* Sets .Consul.given, and replaces null by the defaults of files/guarded.yaml. Takes the root and the chart's defaults. */ -}}
{{- define "consul.fillGuarded" -}}
  {{- $root := first . -}}
  {{- $given := dict -}}
  {{- range $row := $root.Files.Get "files/guarded.yaml" | fromYamlArray -}}
    {{- range $path := compact (list $row.value $row.also) -}}
      {{- if not (hasKey $given $path) -}}
        {{- $_ := set $given $path (ne (include "consul.at" (list $root.Values $path)) "null") -}}
      {{- end -}}
    {{- end -}}
    {{- if hasKey $row "default" -}}
      {{- $default := $row.default -}}
      {{- range splitList "." $row.value | reverse }}{{ $default = dict . $default }}{{ end -}}
      {{- include "consul.fillDefaults" (list $root.Values (deepCopy $default)) -}}
      {{- include "consul.fillDefaults" (list (last $) $default) -}}
    {{- end -}}
  {{- end -}}
  {{- $_ := set $root.Consul "given" $given -}}
{{- end -}}

{{- /* What a map has at a path with dots, as JSON. Takes both. */ -}}
{{- define "consul.at" -}}
  {{- $found := dict "value" (first .) -}}
  {{- range splitList "." (last .) -}}
    {{- $within := kindIs "map" $found.value | ternary $found.value dict -}}
    {{- $_ := set $found "value" (index $within .) -}}
  {{- end -}}
  {{- toJson $found.value -}}
{{- end -}}

{{- define "consul.guard" -}}
  {{- if .Consul.create }}{{ include "consul.guardSpec" . }}{{ end -}}

  {{- /* Only the name of the operator's Deployment depends on no value. */ -}}
  {{- with and .Release.IsUpgrade (lookup "apps/v1" "Deployment" .Release.Namespace (include "consul.operator" .)) -}}
    {{- $former := "" -}}
    {{- range .spec.template.spec.volumes -}}
      {{- if eq .name "cluster" }}{{ $former = trimSuffix "-cluster" .configMap.name }}{{ end -}}
    {{- end -}}
    {{- $isReleased := eq (toString $.Values.cluster.create) "false" -}}
    {{- if and $former (ne $former (include "consul.fullname" $)) (not $.Values.global.name) (not $isReleased) -}}
      {{- $effect := print "abandon the cluster " $former -}}
      {{- include "consul.refuseMissing" (list $ "global.name" $effect $former "cluster.create=false") -}}
    {{- end -}}

    {{- $cluster := $.Consul.cluster | default (dict "name" $former "namespace" $.Release.Namespace) -}}
    {{- if and $cluster.name (not (get $.Consul.given "networkPolicy.enabled")) -}}
      {{- $policy := lookup "networking.k8s.io/v1" "NetworkPolicy" $cluster.namespace $cluster.name -}}
      {{- if and $policy (not (include "consul.isForeign" (list $ $policy))) -}}
        {{- include "consul.refuseMissing" (list $ "networkPolicy.enabled" "delete the NetworkPolicy" "true" "false") -}}
      {{- end -}}
    {{- end -}}

    {{- $runsGateways := contains `"OPERATOR_GATEWAY_API"` (toJson .spec.template.spec.containers) -}}
    {{- if and $runsGateways (not (get $.Consul.given "gatewayApi.enabled")) -}}
      {{- include "consul.refuseMissing" (list $ "gatewayApi.enabled" "leave all Gateways without updates" "true" "false") -}}
    {{- end -}}

    {{- if and (contains `"OPERATOR_CNI"` (toJson .spec.template.spec.containers)) (not (get $.Consul.given "cni.enabled")) -}}
      {{- include "consul.refuseMissing" (list $ "cni.enabled" "take the CNI plugin from running pods" "true" "false") -}}
    {{- end -}}
  {{- end -}}
{{- end -}}

{{- /* Applying a spec overwrites the fields that it has, whoever set them, and removes those that only the former spec had. */ -}}
{{- define "consul.guardSpec" -}}
  {{- $live := include "consul.liveCluster" . | fromJson -}}
  {{- if ne (dig "metadata" "annotations" "k8sconsul.io/values" "" $live) (include "consul.specHash" .) -}}
    {{- $former := include "consul.formerSpec" . | fromJson -}}
    {{- $off := list "null" "false" `"off"` "[]" -}}
    {{- $turnedOff := list -}}
    {{- range $row := .Files.Get "files/guarded.yaml" | fromYamlArray -}}
      {{- if and $row.field (not (has $row.under $turnedOff)) -}}
        {{- $after := include "consul.at" (list $.Consul.spec $row.field) -}}
        {{- $before := include "consul.at" (list (and (ne $after "null") $live.spec | default $former) $row.field) -}}
        {{- $isInSpec := ne (include "consul.at" (list $.Values.cluster.spec $row.field)) "null" -}}
        {{- if or $isInSpec (get $.Consul.given $row.value) (get $.Consul.given ($row.also | default "")) -}}
          {{- if has $after $off }}{{ $turnedOff = append $turnedOff $row.value }}{{ end -}}
        {{- else if or (has $before $off) (eq $before $after) -}}
        {{- else if not $row.loss -}}
          {{- if has $after $off -}}
            {{- include "consul.refuseMissing" (list $ $row.value (print "turn off spec." $row.field) "true" "false") -}}
          {{- end -}}
        {{- else if or (eq $row.loss "any") (lt (int $after) (int $before)) -}}
          {{- $other := eq $after "null" | ternary `""` (trimAll `"` $after) -}}
          {{- $effect := printf "change spec.%s to %s" $row.field $other -}}
          {{- include "consul.refuseMissing" (list $ $row.value $effect (trimAll `"` $before) (empty $row.isFixed | ternary $other "")) -}}
        {{- end -}}
      {{- end -}}
    {{- end -}}
  {{- end -}}
{{- end -}}

{{- /* The spec of the release's last revision, as JSON. Chart 0.1 had none, and ran the servers itself. */ -}}
{{- define "consul.formerSpec" -}}
  {{- $map := lookup "v1" "ConfigMap" .Release.Namespace (print (include "consul.fullname" .) "-cluster") -}}
  {{- $spec := (dig "data" "cluster.yaml" "" $map | fromYaml).spec | default dict -}}
  {{- with include "consul.before" (list . "apps/v1" "StatefulSet" "server") -}}
    {{- $_ := set $spec "servers" (pick (fromJson .).spec "replicas") -}}
  {{- end -}}
  {{- toJson $spec -}}
{{- end -}}

{{- /* Takes the root, the path of a value, what would happen, the setting that prevents it, and the one that confirms it, if any. */ -}}
{{- define "consul.refuseMissing" -}}
  {{- $message := printf "missing, which would %s; pass %s=%s" (index . 2) (index . 1) (index . 3) -}}
  {{- with last . }}{{ $message = printf "%s, or %s if you want that" $message . }}{{ end -}}
  {{- include "consul.refuse" (list (first .) (index . 1) $message) -}}
  {{- $_ := set (first .).Consul "hasMissing" true -}}
{{- end -}}
