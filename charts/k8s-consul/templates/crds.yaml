{{- /*
The CRDs are templates because Helm never upgrades its folder crds/. Their annotation keeps them after an uninstall, since deleting them
would delete all clusters.
*/ -}}
{{- include "consul.prepare" . }}
{{- range .Consul.crds }}
---
{{ . }}
{{- end }}
