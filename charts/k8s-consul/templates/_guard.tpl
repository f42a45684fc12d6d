{{- /*
"helm upgrade --set" drops all earlier values. These templates refuse an upgrade in which a missing value would take something from what
runs. They fail while Helm renders, so nothing is changed. Without a connection they find nothing, and a rollback does not render.
*/ -}}

{{- /* Sets .Consul.given, and replaces null by the defaults of files/guarded.yaml. Takes the root and the chart's defaults. */ -}}
{{- define "consul.fillGuarded" -}}
  {{- $root := first . -}}
  {{- $given := dict -}}
  {{- range $row := $root.Files.Get "files/guarded.yaml" | fromYamlArray -}}
    {{- $_ := set $given $row.value (ne (include "consul.at" (list $root.Values $row.value)) "null") -}}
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

{{- /* For "if". Takes JSON. */ -}}
{{- define "consul.isOn" -}}
  {{- if not (has . (list "null" "false" `"off"` `""` "[]")) }}true{{ end -}}
{{- end -}}

{{- /* For the annotation k8sconsul.io/enabled: the guarded values outside of the spec that differ from their default. */ -}}
{{- define "consul.enabledValues" -}}
  {{- $paths := list -}}
  {{- range .Files.Get "files/guarded.yaml" | fromYamlArray -}}
    {{- $value := include "consul.at" (list $.Values .value) -}}
    {{- if and .effect (ne $value (toJson .default)) (include "consul.isInUse" (list $ .)) }}{{ $paths = append $paths .value }}{{ end -}}
  {{- end -}}
  {{- join "," $paths -}}
{{- end -}}

{{- /* For "if": whether the switch that a row is under is on. Takes the root and the row. */ -}}
{{- define "consul.isInUse" -}}
  {{- $under := (last .).under -}}
  {{- if or (not $under) (include "consul.at" (list (first .).Values $under) | include "consul.isOn") }}true{{ end -}}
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
      {{- include "consul.refuseMissing" (list $ "global.name" $effect (toJson $former) "cluster.create=false") -}}
    {{- end -}}

    {{- $enabled := include "consul.formerEnabledValues" (list $ . $former) | splitList "," -}}
    {{- range $.Files.Get "files/guarded.yaml" | fromYamlArray -}}
      {{- if and (has .value $enabled) (not (get $.Consul.given .value)) (include "consul.isInUse" (list $ .)) -}}
        {{- include "consul.refuseMissing" (list $ .value .effect (kindIs "bool" .default | ternary "true" "[]") (toJson .default)) -}}
      {{- end -}}
    {{- end -}}
  {{- end -}}
{{- end -}}

{{- /* Takes the root, the operator's Deployment and the name of its cluster. Up to chart 2.1, only the objects themselves tell. */ -}}
{{- define "consul.formerEnabledValues" -}}
  {{- $root := first . -}}
  {{- $operator := index . 1 -}}
  {{- $annotations := dig "metadata" "annotations" dict $operator -}}
  {{- if hasKey $annotations "k8sconsul.io/enabled" -}}
    {{- get $annotations "k8sconsul.io/enabled" -}}
  {{- else -}}
    {{- $containers := toJson $operator.spec.template.spec.containers -}}
    {{- range (first $operator.spec.template.spec.containers).env -}}
      {{- if eq .name "OPERATOR_GATEWAY_API" -}}
        {{- $former := dict "gatewayApi" (set (fromJson .value) "enabled" true) -}}
        {{- range $root.Files.Get "files/guarded.yaml" | fromYamlArray -}}
          {{- if not (has (include "consul.at" (list $former .value)) (list "null" (toJson .default))) }}{{ .value }},{{ end -}}
        {{- end -}}
      {{- end -}}
    {{- end -}}
    {{- if contains "--watch-namespaces=" $containers }}operator.watchNamespaces,{{ end -}}
    {{- with last . -}}
      {{- $policy := lookup "networking.k8s.io/v1" "NetworkPolicy" $root.Release.Namespace . -}}
      {{- if and $policy (not (include "consul.isForeign" (list $root $policy))) }}networkPolicy.enabled,{{ end -}}
      {{- if lookup "apps/v1" "Deployment" $root.Release.Namespace (print . "-sync-catalog") }}syncCatalog.enabled{{ end -}}
    {{- end -}}
  {{- end -}}
{{- end -}}

{{- /* Applying a spec overwrites the fields that it has, whoever set them, and removes those that only the former spec had. */ -}}
{{- define "consul.guardSpec" -}}
  {{- $live := include "consul.liveCluster" . | fromJson -}}
  {{- if ne (dig "metadata" "annotations" "k8sconsul.io/values" "" $live) (include "consul.specHash" .) -}}
    {{- $former := include "consul.formerSpec" . | fromJson -}}
    {{- $turnedOff := list -}}
    {{- range $row := .Files.Get "files/guarded.yaml" | fromYamlArray -}}
      {{- if has $row.under $turnedOff -}}
        {{- $turnedOff = append $turnedOff $row.value -}}
      {{- else if $row.field -}}
        {{- $after := include "consul.at" (list $.Consul.spec $row.field) -}}
        {{- $before := include "consul.at" (list (and (ne $after "null") $live.spec | default $former) $row.field) -}}
        {{- $isInSpec := ne (include "consul.at" (list $.Values.cluster.spec $row.field)) "null" -}}
        {{- $hasOther := and $row.also (include "consul.at" (list $.Values $row.also) | include "consul.isOn") -}}
        {{- $hasOwnRow := and $row.unless (include "consul.at" (list $former $row.unless) | include "consul.isOn") -}}
        {{- $wasSet := and (or (include "consul.isOn" $before) (eq $before `""`)) (ne $before (toJson $row.default)) -}}
        {{- if or $isInSpec $hasOther (get $.Consul.given $row.value) -}}
          {{- if not (include "consul.isOn" $after) }}{{ $turnedOff = append $turnedOff $row.value }}{{ end -}}
        {{- else if and $wasSet (ne $before $after) (not $hasOwnRow) -}}
          {{- include "consul.guardField" (dict "root" $ "row" $row "before" $before "after" $after) -}}
        {{- end -}}
      {{- end -}}
    {{- end -}}
  {{- end -}}
{{- end -}}

{{- /* Refuses the change of a field if its row calls that a loss. Takes root, row, and before and after as JSON. */ -}}
{{- define "consul.guardField" -}}
  {{- $row := .row -}}
  {{- $other := hasKey $row "default" | ternary (toJson $row.default) (eq .after "null" | ternary `""` .after) -}}
  {{- $effect := "" -}}
  {{- if not $row.loss -}}
    {{- if not (include "consul.isOn" .after) }}{{ $effect = print "turn off spec." $row.field }}{{ end -}}
  {{- else if eq $row.loss "names" -}}
    {{- range fromJsonArray .before -}}
      {{- if ne .name (first $row.default).name }}{{ $effect = print "delete the gateway " .name }}{{ end -}}
    {{- end -}}
  {{- else if and $row.only (ne .before (toJson $row.only)) -}}
  {{- else if eq .after "null" -}}
    {{- $effect = print "remove spec." $row.field -}}
  {{- else if or (eq $row.loss "any") (lt (int .after) (int .before)) -}}
    {{- $effect = printf "change spec.%s to %s" $row.field (trimAll `"` .after) -}}
  {{- end -}}
  {{- if $effect -}}
    {{- $keep := empty $row.loss | ternary "true" .before -}}
    {{- include "consul.refuseMissing" (list .root $row.value $effect $keep (empty $row.isFixed | ternary $other "")) -}}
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

{{- /* Takes the root, the path of a value, what would happen, the setting that prevents it as JSON, and the one that confirms it, if any. */ -}}
{{- define "consul.refuseMissing" -}}
  {{- $keep := regexMatch `^[\[{]` (index . 3) | ternary " as before" (print "=" (trimAll `"` (index . 3))) -}}
  {{- $message := printf "missing, which would %s; pass %s%s" (index . 2) (index . 1) $keep -}}
  {{- with last . }}{{ $message = printf "%s, or %s if you want that" $message (trimAll `"` . | default .) }}{{ end -}}
  {{- include "consul.refuse" (list (first .) (index . 1) $message) -}}
  {{- $_ := set (first .).Consul "hasMissing" true -}}
{{- end -}}
