{{- /* Sets the fields that spec.servers and spec.agents share. Takes the root, "server" or "client", and the target. */ -}}
{{- define "consul.pods" -}}
  {{- $root := first . -}}
  {{- $part := index . 1 -}}
  {{- $pods := set (last .) "resources" dict -}}
  {{- $values := get $root.Values $part -}}
  {{- $kinds := dict "resources" "map" "nodeSelector" "strings" "annotations" "strings" "tolerations" "slice" -}}
  {{- include "consul.copy" (list $root $part $pods $kinds) -}}
  {{- if and (eq $part "client") (eq (toJson $values.tolerations) "[]") }}{{ $_ := set $pods "tolerations" list }}{{ end -}}
  {{- with include "consul.extraConfig" (list $root $part) | fromJson }}{{ $_ := set $pods "config" . }}{{ end -}}
  {{- with $values.priorityClassName }}{{ $_ := set $pods "priorityClassName" . }}{{ end -}}

  {{- $spec := dict -}}
  {{- $placement := dict -}}
  {{- if eq $part "server" -}}
    {{- include "consul.copy" (list $root $part $placement (dict "affinity" "map" "topologySpreadConstraints" "slice")) -}}
    {{- $_ := merge $pods $placement -}}
  {{- else -}}
    {{- include "consul.copy" (list $root $part $spec (dict "affinity" "map")) -}}
    {{- with $values.dnsPolicy }}{{ $_ := set $spec "dnsPolicy" . }}{{ end -}}
  {{- end -}}

  {{- $extra := dict "extraLabels" dict "extraContainers" list -}}
  {{- $kinds = dict "extraEnvironmentVars" "strings" "extraLabels" "strings" "extraContainers" "slice" "securityContext" "map" -}}
  {{- include "consul.copy" (list $root $part $extra $kinds) -}}
  {{- with $extra.extraEnvironmentVars }}{{ $_ := set $pods "env" . }}{{ end -}}

  {{- /* Rules written for HashiCorp's chart select servers by its labels, and would match no pod without them. */ -}}
  {{- if or ($root.Values.global.compat).legacyLabels (regexMatch `"(app|release|component)"` (toJson $placement)) -}}
    {{- $_ := merge $extra.extraLabels (dict "app" (include "consul.name" $root) "release" $root.Release.Name "component" $part) -}}
  {{- end -}}
  {{- with $extra.extraLabels }}{{ $_ := set $pods "labels" . }}{{ end -}}

  {{- /* HashiCorp's default is also the operator's, and must not pin the UID on OpenShift. */ -}}
  {{- $usual := dict "runAsNonRoot" true "runAsUser" 100 "runAsGroup" 1000 "fsGroup" 1000 -}}
  {{- if and $extra.securityContext (ne (toJson $extra.securityContext) (toJson $usual)) -}}
    {{- $_ := set $spec "securityContext" $extra.securityContext -}}
  {{- end -}}
  {{- $consul := dict -}}
  {{- with get ($values.containerSecurityContext | default dict) $part }}{{ $_ := set $consul "securityContext" . }}{{ end -}}
  {{- if has "0" (list (toJson ($spec.securityContext).runAsUser) (toJson ($consul.securityContext).runAsUser)) -}}
    {{- /* The image's entry point would change from root to its own user, which needs capabilities that the container has dropped. */ -}}
    {{- $_ := set $pods "env" (set ($pods.env | default dict) "CONSUL_DISABLE_PERM_MGMT" "true") -}}
  {{- end -}}
  {{- range $values.extraVolumes -}}
    {{- include "consul.extraVolume" (dict "volume" . "pods" $pods "spec" $spec "container" $consul) -}}
  {{- end -}}
  {{- $containers := $extra.extraContainers -}}
  {{- with $consul }}{{ $containers = prepend $containers (set . "name" "consul") }}{{ end -}}
  {{- with $containers }}{{ $_ := set $spec "containers" . }}{{ end -}}
  {{- with $spec }}{{ $_ := set $pods "podTemplate" (dict "spec" .) }}{{ end -}}
{{- end -}}

{{- /* Mounts a Secret or ConfigMap where HashiCorp's chart does, since users' configuration names these paths. */ -}}
{{- define "consul.extraVolume" -}}
  {{- $name := print "userconfig-" .volume.name | replace "." "-" | trunc 63 | trimSuffix "-" -}}
  {{- $path := print "/consul/userconfig/" .volume.name -}}
  {{- $source := set (pick .volume "items") (eq .volume.type "secret" | ternary "secretName" "name") .volume.name -}}
  {{- $mount := dict "name" $name "mountPath" $path "readOnly" true -}}
  {{- $_ := set .spec "volumes" (append (.spec.volumes | default list) (dict "name" $name .volume.type $source)) -}}
  {{- $_ := set .container "volumeMounts" (append (.container.volumeMounts | default list) $mount) -}}
  {{- if .volume.load -}}
    {{- $_ := set .pods "extraArgs" (append (.pods.extraArgs | default list) (print "-config-dir=" $path)) -}}
  {{- end -}}
{{- end -}}
