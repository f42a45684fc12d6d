{{- /* Sets spec.mesh.ca. HashiCorp's chart also reads other secrets from Vault with this switch; this chart does not. */ -}}
{{- define "consul.spec.vault" -}}
  {{- $values := (.Values.global.secretsBackend).vault | default dict -}}
  {{- if $values.enabled -}}
    {{- $prefix := "global.secretsBackend.vault." -}}
    {{- $connect := $values.connectCA | default dict -}}
    {{- $required := dict
      "consulServerRole" $values.consulServerRole
      "connectCA.address" $connect.address
      "connectCA.intermediatePKIPath" $connect.intermediatePKIPath
    -}}
    {{- if not (.Values.federation).primaryDatacenter }}{{ $_ := set $required "connectCA.rootPKIPath" $connect.rootPKIPath }}{{ end -}}
    {{- range $name, $value := $required -}}
      {{- if not $value }}{{ include "consul.refuse" (list $ (print $prefix $name) "required; Vault holds only the mesh's CA") }}{{ end -}}
    {{- end -}}
    {{- if not (has ($connect.additionalConfig | default "" | nospace) (list "" "{}")) -}}
      {{- include "consul.refuse" (list . (print $prefix "connectCA.additionalConfig") "use \"consul connect ca set-config\" instead") -}}
    {{- end -}}

    {{- /* No Secret has a slash in its name, and every path in Vault has one. */ -}}
    {{- $references := dict
      "global.gossipEncryption" .Values.global.gossipEncryption
      "global.acls.bootstrapToken" .Values.global.acls.bootstrapToken
      "global.tls.caCert" .Values.global.tls.caCert
      "global.tls.caKey" .Values.global.tls.caKey
      "server.serverCert" .Values.server.serverCert
    -}}
    {{- range $path, $reference := $references -}}
      {{- if contains "/" (($reference).secretName | default "") -}}
        {{- include "consul.refuse" (list $ (print $path ".secretName") "it is a path in Vault, but secrets come from Kubernetes") -}}
      {{- end -}}
    {{- end -}}

    {{- $vault := dict -}}
    {{- $fields := pick $connect "address" "authMethodPath" "rootPKIPath" "intermediatePKIPath" -}}
    {{- range $name, $value := merge $fields (dict "role" $values.consulServerRole "namespace" $values.vaultNamespace) -}}
      {{- with $value }}{{ $_ := set $vault $name . }}{{ end -}}
    {{- end -}}
    {{- with ($values.ca).secretName -}}
      {{- $_ := set $vault "caCert" (dict "secretName" . "secretKey" ($values.ca.secretKey | default "tls.crt")) -}}
    {{- end -}}
    {{- $_ := set .Consul.spec "mesh" (set (.Consul.spec.mesh | default dict) "ca" (dict "vault" $vault)) -}}
  {{- end -}}
{{- end -}}
