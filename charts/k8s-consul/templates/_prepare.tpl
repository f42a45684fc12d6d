{{- /*
Every template begins with this. It reads the values once, fails with all errors together, and leaves the result in .Consul:

  changed          the paths of known values that differ from their defaults, with those values
  given            for the paths of files/guarded.yaml, whether the user has set them
  create           whether the release has a ConsulCluster, and spec, its spec
  inferred         whether only the presence of server values asks for that cluster
  cluster          name, namespace, tls, http, acls and domain of the release's or an existing ConsulCluster; absent without one
  crds, ui, sync   what their templates render; absent if they are off
  mesh             see _mesh.tpl
  gatewayApi       see _gateway-api.tpl
  installer        see _installer.tpl
  errors, warnings
*/ -}}
{{- define "consul.prepare" -}}
  {{- if not .Consul -}}
    {{- $_ := set . "Consul" (dict "changed" dict "errors" list "warnings" list) -}}
    {{- $defaults := .Files.Get "files/defaults.yaml" | fromYaml -}}
    {{- if not (hasKey .Values.operator "manageClusterDns") -}}
      {{- /* "helm upgrade --reuse-values" brings the defaults of chart 0.2.0, which must not look like a request for servers. */ -}}
      {{- $_ := mergeOverwrite $defaults.server (dict "replicas" 1 "storage" "10Gi") -}}
    {{- end -}}
    {{- include "consul.fillGuarded" (list . $defaults) -}}
    {{- include "consul.checkKeys" (list . $defaults) -}}

    {{- /* With --reuse-values, Helm also leaves out the defaults of sections that chart 0.2.0 did not have. */ -}}
    {{- include "consul.fillDefaults" (list .Values (pick $defaults "cluster" "syncCatalog" "networkPolicy" "connectInject")) -}}
    {{- if not (hasKey .Values.cni "priorityClassName") -}}
      {{- /* These values are from a chart without the section, so the amounts are missing and were not removed. */ -}}
      {{- $_ := set .Values.cni "resources" (.Values.cni.resources | default $defaults.cni.resources) -}}
    {{- end -}}
    {{- include "consul.fillDefaults" (list .Values (pick $defaults "gatewayApi" "cni")) -}}
    {{- include "consul.fillDefaults" (list .Values.global (pick $defaults.global "peering")) -}}
    {{- include "consul.fillDefaults" (list .Values.ui (pick $defaults.ui "service" "ingress")) -}}
    {{- include "consul.fillDefaults" (list .Values.monitoring (pick $defaults.monitoring "podMonitor")) -}}
    {{- $_ := set .Values.server "replicas" (.Values.server.replicas | default .Values.server.bootstrapExpect | default 1) -}}
    {{- $_ := set .Values.server "storage" (.Values.server.storage | default "10Gi") -}}
    {{- $_ := set .Values.global "imagePullPolicy" (.Values.global.imagePullPolicy | default "IfNotPresent") -}}

    {{- $steps := list "decideCluster" "prepareCluster" "prepareMesh" "prepareCrds" "prepareMeshCrds" "prepareUi" "prepareSync" -}}
    {{- $checks := list "checkImages" "checkAddOns" "checkGateways" "checkUnused" "guard" -}}
    {{- range concat $steps (list "prepareGatewayApi" "prepareInstaller") $checks -}}
      {{- include (print "consul." .) $ -}}
    {{- end -}}
    {{- with .Consul.errors -}}
      {{- $lines := list "these values cannot be installed:" -}}
      {{- if $.Consul.hasMissing -}}
        {{- $command := printf "helm get values %s -n %s -o yaml" $.Release.Name $.Release.Namespace -}}
        {{- $lines = append $lines (print "An upgrade drops all values that it is not given. Pass them with -f; this prints them: " $command) -}}
      {{- end -}}
      {{- range . }}{{ $lines = append $lines (print "ERROR: " .) }}{{ end -}}
      {{- range $.Consul.warnings }}{{ $lines = append $lines (print "WARNING: " .) }}{{ end -}}
      {{- fail (join "\n" $lines) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}

{{- /* Takes values and their defaults. Absent resources stay absent: null is how a user removes a limit. */ -}}
{{- define "consul.fillDefaults" -}}
  {{- $values := first . -}}
  {{- range $key, $default := omit (last .) "resources" -}}
    {{- if kindIs "invalid" (index $values $key) -}}
      {{- $_ := set $values $key $default -}}
    {{- else if and (kindIs "map" $default) (kindIs "map" (get $values $key)) -}}
      {{- include "consul.fillDefaults" (list (get $values $key) $default) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}

{{- /* Sets .Consul.create and .Consul.inferred. */ -}}
{{- define "consul.decideCluster" -}}
  {{- $name := include "consul.fullname" . -}}
  {{- $create := .Values.cluster.create -}}

  {{- /* Running servers are never dropped because a value is missing. */ -}}
  {{- $running := or
    (lookup "v1" "ConfigMap" .Release.Namespace (print $name "-cluster"))
    (include "consul.before" (list . "apps/v1" "StatefulSet" "server")) -}}
  {{- if .Values.cluster.existing.name -}}
    {{- if or $create (and $running (kindIs "invalid" $create)) -}}
      {{- include "consul.refuse" (list . "cluster.existing.name" "the release has its own cluster; set cluster.create to false") -}}
    {{- end -}}
  {{- else if kindIs "invalid" $create -}}
    {{- $create = or .Values.global.image $running -}}
    {{- if and (not $create) (include "consul.configuresCluster" .) -}}
      {{- $live := include "consul.liveCluster" . | fromJson -}}
      {{- $create = or (not $live) (dig "metadata" "annotations" "k8sconsul.io/values" "" $live) -}}
      {{- $_ := set .Consul "inferred" true -}}
      {{- if not $create -}}
        {{- include "consul.warn" (list . "cluster.create" (printf "the ConsulCluster %s has another owner and is left alone" $name)) -}}
      {{- end -}}
    {{- end -}}
  {{- end -}}
  {{- $hasPods := or (include "consul.enabled" (list . "server")) (include "consul.enabled" (list . "client")) -}}
  {{- $_ := set .Consul "create" (not (empty (and $create $hasPods))) -}}
{{- end -}}

{{- /* The ConsulCluster that has the name of the release's, as JSON. Empty if there is none. */ -}}
{{- define "consul.liveCluster" -}}
  {{- $live := dict -}}
  {{- if .Capabilities.APIVersions.Has "k8sconsul.io/v1alpha1/ConsulCluster" -}}
    {{- $live = lookup "k8sconsul.io/v1alpha1" "ConsulCluster" .Release.Namespace (include "consul.fullname" .) -}}
  {{- end -}}
  {{- toJson $live -}}
{{- end -}}

{{- /* For "if": whether a value asks for something that only a cluster has. */ -}}
{{- define "consul.configuresCluster" -}}
  {{- include "consul.injects" . -}}
  {{- $sections := `server|client|ui|dns|federation|machines|syncCatalog\.enabled|cluster\.spec` -}}
  {{- $globals := `name|datacenter|domain|recursors|gossipEncryption|acls|tls|peering\.enabled` -}}
  {{- range $path, $value := .Consul.changed -}}
    {{- if and $value (regexMatch (printf `^(%s|global\.(%s))(\.|$)` $sections $globals) $path) }}true{{ end -}}
  {{- end -}}
{{- end -}}
