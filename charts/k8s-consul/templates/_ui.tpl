{{- /* Sets .Consul.ui: the name, and the annotations and spec of the Service and the Ingress. */ -}}
{{- define "consul.prepareUi" -}}
  {{- $cluster := .Consul.cluster -}}
  {{- if and $cluster (include "consul.enabled" (list . "ui")) .Values.ui.service.enabled -}}
    {{- $name := print $cluster.name "-ui" -}}
    {{- if include "consul.isForeign" (list . (lookup "v1" "Service" $cluster.namespace $name)) -}}
      {{- include "consul.warn" (list . "ui.service" (printf "the Service %s is not this release's, and is left alone" $name)) -}}
    {{- else -}}
      {{- $_ := set .Consul "ui" (dict "name" $name) -}}
      {{- include "consul.prepareUiService" . -}}
      {{- if eq (toString .Values.ui.ingress.enabled) "true" }}{{ include "consul.prepareUiIngress" . }}{{ end -}}
      {{- if and (not $cluster.acls) (or .Consul.ui.ingress (ne .Consul.ui.service.spec.type "ClusterIP")) -}}
        {{- include "consul.warn" (list . "ui" "it is exposed without ACLs, so whoever reaches it can change all data") -}}
      {{- end -}}
    {{- end -}}
  {{- end -}}
{{- end -}}

{{- define "consul.prepareUiService" -}}
  {{- $values := .Values.ui.service -}}
  {{- $type := $values.type | default "ClusterIP" -}}
  {{- $ports := list -}}
  {{- range $name, $isServed := dict "http" .Consul.cluster.http "https" .Consul.cluster.tls -}}
    {{- if $isServed -}}
      {{- $port := dict "name" $name "port" (get $values.port $name) "targetPort" $name "protocol" "TCP" -}}
      {{- with and (ne $type "ClusterIP") (get $values.nodePort $name) }}{{ $_ := set $port "nodePort" . }}{{ end -}}
      {{- $ports = append $ports $port -}}
    {{- end -}}
  {{- end -}}
  {{- $service := dict "additionalSpec" dict -}}
  {{- include "consul.copy" (list . "ui.service" $service (dict "annotations" "strings" "additionalSpec" "map")) -}}
  {{- $selector := dict "k8sconsul.io/cluster" .Consul.cluster.name "app.kubernetes.io/component" "server" -}}
  {{- $spec := mergeOverwrite (dict "type" $type "selector" $selector "ports" $ports) $service.additionalSpec -}}
  {{- $_ := set .Consul.ui "service" (set $service "spec" $spec) -}}
{{- end -}}

{{- define "consul.prepareUiIngress" -}}
  {{- $values := .Values.ui.ingress -}}
  {{- $backend := dict "service" (dict "name" .Consul.ui.name "port" (pick (first .Consul.ui.service.spec.ports) "name")) -}}
  {{- $rules := list -}}
  {{- range $index, $host := $values.hosts -}}
    {{- $paths := list -}}
    {{- range .paths | default (list "/") -}}
      {{- $paths = append $paths (dict "path" . "pathType" $values.pathType "backend" $backend) -}}
    {{- end -}}
    {{- $rules = append $rules (set (pick . "host") "http" (dict "paths" $paths)) -}}
    {{- range $key, $_ := omit . "host" "paths" -}}
      {{- include "consul.warn" (list $ (printf "ui.ingress.hosts[%d].%s" $index $key) "ignored; an entry has host and paths") -}}
    {{- end -}}
  {{- else -}}
    {{- include "consul.refuse" (list . "ui.ingress.hosts" "required, such as [{host: consul.example.org}]") -}}
  {{- end -}}
  {{- $ingress := dict "spec" (dict "rules" $rules) -}}
  {{- range $key := list "ingressClassName" "tls" }}{{ with get $values $key }}{{ $_ := set $ingress.spec $key . }}{{ end }}{{ end -}}
  {{- include "consul.copy" (list . "ui.ingress" $ingress (dict "annotations" "strings")) -}}
  {{- $_ := set .Consul.ui "ingress" $ingress -}}
{{- end -}}
