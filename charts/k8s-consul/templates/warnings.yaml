{{- /* As comments, because "helm template" does not print NOTES.txt. */ -}}
{{- include "consul.prepare" . }}
{{- range .Consul.warnings }}
# WARNING: {{ . }}
{{- end }}
