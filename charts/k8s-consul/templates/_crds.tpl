{{- /* Sets .Consul.crds. Those that somebody else installed are left alone. */ -}}
{{- define "consul.prepareCrds" -}}
  {{- $crds := list -}}
  {{- if .Values.crds.install -}}
    {{- range $path, $_ := .Files.Glob "files/crds/*.yaml" -}}
      {{- $crd := $.Files.Get $path | fromYaml -}}
      {{- $live := lookup $crd.apiVersion $crd.kind "" $crd.metadata.name -}}
      {{- if include "consul.isForeign" (list $ $live) -}}
        {{- if include "consul.lacksFields" (list (first $crd.spec.versions).schema (first $live.spec.versions).schema) -}}
          {{- $message := "has another owner and lacks fields of this version; upgrade that release, or apply the folder crds/" -}}
          {{- include "consul.warn" (list $ "crds.install" (print $crd.metadata.name " " $message)) -}}
        {{- end -}}
      {{- else if semverCompare "<1.25-0" $.Capabilities.KubeVersion.Version -}}
        {{- include "consul.removeCel" (first $crd.spec.versions).schema -}}
        {{- $crds = append $crds (toYaml $crd) -}}
      {{- else -}}
        {{- $crds = append $crds ($.Files.Get $path) -}}
      {{- end -}}
    {{- end -}}
  {{- end -}}
  {{- $_ := set .Consul "crds" $crds -}}
{{- end -}}

{{- /* Kubernetes before 1.25 does not know validation rules, and Helm refuses unknown fields. */ -}}
{{- define "consul.removeCel" -}}
  {{- range unset . "x-kubernetes-validations" -}}
    {{- if kindIs "map" . }}{{ include "consul.removeCel" . }}{{ end -}}
  {{- end -}}
{{- end -}}

{{- /* For "if": whether the second schema lacks a part of the first. */ -}}
{{- define "consul.lacksFields" -}}
  {{- range $key, $part := first . -}}
    {{- if and $part (kindIs "map" $part) -}}
      {{- $other := get (last $) $key -}}
      {{- if kindIs "map" $other }}{{ include "consul.lacksFields" (list $part $other) }}{{ else }}true{{ end -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
