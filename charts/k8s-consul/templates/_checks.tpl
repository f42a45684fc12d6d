{{- /* Both take the root, the path of a value and a message. */ -}}
{{- define "consul.refuse" -}}
  {{- $state := (first .).Consul -}}
  {{- $_ := set $state "errors" (append $state.errors (join ": " (rest .))) -}}
{{- end -}}

{{- define "consul.warn" -}}
  {{- $state := (first .).Consul -}}
  {{- /* On one line, since it is printed in a YAML comment. */ -}}
  {{- $_ := set $state "warnings" (append $state.warnings (regexReplaceAll `[\pC\pZ]` (join ": " (rest .)) " ")) -}}
{{- end -}}

{{- /* Reports unsupported and unknown values, and fills .Consul.changed. Takes the root and the defaults. */ -}}
{{- define "consul.checkKeys" -}}
  {{- $root := first . -}}
  {{- $unsupported := dict -}}
  {{- range $root.Files.Get "files/unsupported.yaml" | fromYamlArray }}{{ $_ := set $unsupported .value . }}{{ end -}}
  {{- /* _gateways.tpl checks these. */ -}}
  {{- $values := omit $root.Values "meshGateway" "terminatingGateways" "ingressGateways" -}}
  {{- include "consul.checkSection" (dict "root" $root "unsupported" $unsupported "prefix" "" "values" $values "defaults" (last .)) -}}
{{- end -}}

{{- define "consul.checkSection" -}}
  {{- range $key, $value := .values -}}
    {{- $path := print $.prefix $key -}}
    {{- $default := index $.defaults $key -}}
    {{- $isKnown := hasKey $.defaults $key -}}
    {{- $isBlank := has (toJson $value) (list "null" `""` "{}" "[]") -}}
    {{- $isFreeForm := and $isKnown (or (not (kindIs "map" $default)) (empty $default) (has $key (list "resources" "labels"))) -}}
    {{- if hasKey $.unsupported $path -}}
      {{- $row := get $.unsupported $path -}}
      {{- if or (empty $value) (has (toString $value) (list "-" "false" (toString $row.unless))) -}}
      {{- else if $row.harmless -}}
        {{- include "consul.warn" (list $.root $path (print "ignored; " $row.why)) -}}
      {{- else -}}
        {{- include "consul.refuse" (list $.root $path $row.why) -}}
      {{- end -}}
    {{- else if $isBlank -}}
    {{- else if and (kindIs "map" $value) (not $isFreeForm) -}}
      {{- /* Of a missing feature, only its switch is worth a message. */ -}}
      {{- $hasSwitch := and (hasKey $.unsupported (print $path ".enabled")) (hasKey $value "enabled") -}}
      {{- $section := dict "root" $.root "unsupported" $.unsupported "prefix" (print $path ".") "defaults" ($default | default dict) -}}
      {{- $_ := set $section "isStrict" $.isStrict -}}
      {{- include "consul.checkSection" (set $section "values" ($hasSwitch | ternary (pick $value "enabled") $value)) -}}
    {{- else if and (not $isKnown) $.isStrict -}}
      {{- if $value }}{{ include "consul.refuse" (list $.root $path "this chart has no such value") }}{{ end -}}
    {{- else if not $isKnown -}}
      {{- include "consul.warn" (list $.root $path "ignored; this chart has no such value") -}}
    {{- else if ne (toJson $value) (toJson $default) -}}
      {{- $_ := set $.root.Consul.changed $path $value -}}
    {{- end -}}
  {{- end -}}
{{- end -}}

{{- define "consul.checkImages" -}}
  {{- $used := include "consul.clusterImage" . | default (include "consul.image" .) -}}
  {{- range $section := list "global" "server" "client" -}}
    {{- $image := index $.Values $section "image" -}}
    {{- if or (not $image) (eq $image $used) -}}
    {{- else if include "consul.isHashicorpImage" $image -}}
      {{- $message := printf "ignored; %s is HashiCorp's image, so %s is used (see operator.image)" $image $used -}}
      {{- include "consul.warn" (list $ (print $section ".image") $message) -}}
    {{- else -}}
      {{- include "consul.refuse" (list $ (print $section ".image") "servers and agents have one image: global.image") -}}
    {{- end -}}
  {{- end -}}
{{- end -}}

{{- define "consul.checkAddOns" -}}
  {{- $policy := .Values.networkPolicy -}}
  {{- $monitor := .Values.monitoring.podMonitor -}}
  {{- if not .Consul.cluster -}}
    {{- range list "networkPolicy.enabled" "syncCatalog.enabled" "ui.ingress.enabled" -}}
      {{- if eq (toString (get $.Consul.changed .)) "true" -}}
        {{- include "consul.refuse" (list $ . "it needs a cluster; set cluster.create or cluster.existing.name") -}}
      {{- end -}}
    {{- end -}}
    {{- if $monitor.enabled -}}
      {{- include "consul.warn" (list . "monitoring.podMonitor" "only the operator is scraped; see cluster.existing.name") -}}
    {{- end -}}
  {{- end -}}
  {{- if and $policy.enabled (not $policy.membersFrom) (or (.Consul.spec).federation ((.Consul.spec).agents).join) -}}
    {{- include "consul.refuse" (list . "networkPolicy.membersFrom" "list the servers elsewhere, or the policy would block them") -}}
  {{- end -}}
  {{- if ((.Consul.spec).machines).enabled -}}
    {{- $spec := .Consul.spec -}}
    {{- if not (and .Consul.cluster.tls (ne (toString $spec.tls.verify) "false") .Consul.cluster.acls $spec.gossip.encryption) -}}
      {{- $message := "it needs global.tls.enabled with verify, global.acls.manageSystemACLs and global.gossipEncryption" -}}
      {{- include "consul.refuse" (list . "machines.enabled" $message) -}}
    {{- end -}}
    {{- if and $policy.enabled (not $policy.membersFrom) -}}
      {{- include "consul.refuse" (list . "networkPolicy.membersFrom" "list the machines' networks, or the policy would block them") -}}
    {{- end -}}
  {{- end -}}
  {{- if and $policy.enabled $monitor.enabled (not $policy.metricsFrom) -}}
    {{- include "consul.warn" (list . "networkPolicy.metricsFrom" "it is empty, so the policy blocks Prometheus") -}}
  {{- end -}}
{{- end -}}

{{- /* Warns of values that are set while what they configure is off. A rule is a pattern of paths, a condition and its description. */ -}}
{{- define "consul.checkUnused" -}}
  {{- $v := .Values -}}
  {{- $ofOwnCluster := join "|" (list
    `server|client|dns|federation|machines|registrator|cluster\.spec`
    `global\.(name|datacenter|log|recursors|gossip|secretsBackend|metrics|compat|acls\.bootstrap|tls\.(verify|ca|server))`) -}}
  {{- $mayEditDns := or (not $v.operator.watchNamespaces) $v.operator.manageClusterDns -}}
  {{- $hasMesh := and .Consul.create (include "consul.injects" .) -}}
  {{- $rules := list
    (list $ofOwnCluster .Consul.create "a cluster of the release (cluster.create)")
    (list `ui|global\.(domain|acls|tls)|cluster\.existing` .Consul.cluster "a cluster (cluster.create or cluster.existing.name)")
    (list `client|registrator` (include "consul.enabled" (list . "client")) "client.enabled")
    (list `dns` (include "consul.enabled" (list . "dns")) "dns.enabled")
    (list `dns\.forwarding` (or $mayEditDns (ne (toString $v.dns.forwarding) "manage")) "operator.manageClusterDns")
    (list `global\.tls|server\.serverCert|client\.clientCert` $v.global.tls.enabled "global.tls.enabled")
    (list `global\.secretsBackend` (($v.global.secretsBackend).vault).enabled "global.secretsBackend.vault.enabled")
    (list `global\.acls` $v.global.acls.manageSystemACLs "global.acls.manageSystemACLs")
    (list `global\.gossipEncryption\.secretKey` $v.global.gossipEncryption.secretName "global.gossipEncryption.secretName")
    (list `global\.metrics` ((.Consul.spec).metrics).enabled "both global.metrics.enabled and global.metrics.enableAgentMetrics")
    (list `ui\.(service|ingress)` .Consul.ui "the chart's UI Service (ui.enabled, ui.service.enabled)")
    (list `ui\.service\.nodePort` (has $v.ui.service.type (list "NodePort" "LoadBalancer")) "ui.service.type NodePort or LoadBalancer")
    (list `ui\.service\.(port|nodePort)\.https` (.Consul.cluster).tls "global.tls.enabled")
    (list `ui\.service\.(port|nodePort)\.http$` (.Consul.cluster).http "HTTP (global.tls.httpsOnly)")
    (list `ui\.ingress` (.Consul.ui).ingress "ui.ingress.enabled")
    (list `connectInject\.(default|k8s|identities|transparent|sidecar)` $hasMesh "connectInject.enabled and a cluster of the release")
    (list `connectInject\.namespaceSelector` (and $hasMesh $v.connectInject.default) "connectInject.default")
    (list `global\.peering` (.Consul.spec).peering "global.peering.enabled")
    (list `syncCatalog` .Consul.sync "syncCatalog.enabled")
    (list `cni` $v.cni.enabled "cni.enabled")
    (list `cni\.enabled` .Consul.mesh.possible "a mesh (connectInject.enabled)")
    (list `gatewayApi` $v.gatewayApi.enabled "gatewayApi.enabled")
    (list `networkPolicy` $v.networkPolicy.enabled "networkPolicy.enabled")
    (list `monitoring\.podMonitor` $v.monitoring.podMonitor.enabled "monitoring.podMonitor.enabled")
  -}}
  {{- range $path, $value := .Consul.changed -}}
    {{- $needs := "" -}}
    {{- range $rules -}}
      {{- if and (not $needs) (not (index . 1)) (regexMatch (printf "^(%s)" (first .)) $path) }}{{ $needs = last . }}{{ end -}}
    {{- end -}}
    {{- if and $needs (or $value (not (hasSuffix ".enabled" $path))) -}}
      {{- include "consul.warn" (list $ $path (print "no effect without " $needs)) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
