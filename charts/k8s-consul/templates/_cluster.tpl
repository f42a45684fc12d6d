{{- /* Sets .Consul.spec and .Consul.cluster. */ -}}
{{- define "consul.prepareCluster" -}}
  {{- $global := .Values.global -}}
  {{- if .Consul.create -}}
    {{- $_ := set .Consul "spec" dict -}}
    {{- range list "common" "gossip" "acl" "mesh" "gateways" "peering" "vault" "tls" "servers" "agents" "dns" -}}
      {{- include (print "consul.spec." .) $ -}}
    {{- end -}}
    {{- $spec := mergeOverwrite .Consul.spec (deepCopy .Values.cluster.spec) -}}
    {{- $tls := has ($spec.tls).mode (list "auto" "secret") -}}
    {{- $_ := set .Consul "cluster" (dict
      "name" (include "consul.fullname" .) "namespace" .Release.Namespace
      "tls" $tls "http" (not (and $tls ($spec.tls).httpsOnly)) "acls" ($spec.acl).enabled "domain" $spec.domain) -}}
    {{- if not (regexMatch `^[a-z]([-a-z0-9]*[a-z0-9])?$` .Consul.cluster.name) -}}
      {{- $message := printf "%q must begin with a letter and hold only a-z, 0-9 and '-'" .Consul.cluster.name -}}
      {{- include "consul.refuse" (list . "global.name" $message) -}}
    {{- end -}}
    {{- if not (has .Release.Namespace (.Values.operator.watchNamespaces | default (list .Release.Namespace))) -}}
      {{- include "consul.refuse" (list . "operator.watchNamespaces" "must include the release's namespace, where its cluster is") -}}
    {{- end -}}
  {{- else if .Values.cluster.existing.name -}}
    {{- $_ := set .Consul "cluster" (dict
      "name" .Values.cluster.existing.name "namespace" (.Values.cluster.existing.namespace | default .Release.Namespace)
      "tls" (not (empty $global.tls.enabled)) "http" (not (and $global.tls.enabled $global.tls.httpsOnly))
      "acls" $global.acls.manageSystemACLs "domain" $global.domain) -}}
  {{- end -}}
{{- end -}}

{{- /* The cluster is applied again only when this changes, so that an upgrade with the same values keeps a "kubectl scale". */ -}}
{{- define "consul.specHash" -}}
  {{- toJson .Consul.spec | sha256sum -}}
{{- end -}}

{{- define "consul.spec.common" -}}
  {{- $global := .Values.global -}}
  {{- $hasMetrics := or .Values.monitoring.podMonitor.enabled (and $global.metrics.enabled $global.metrics.enableAgentMetrics) -}}
  {{- $always := dict
    "imagePullPolicy" $global.imagePullPolicy
    "datacenter" $global.datacenter
    "domain" $global.domain
    "logLevel" ($global.logLevel | default "info" | lower)
    "logJson" $global.logJSON
    "metrics" (dict "enabled" $hasMetrics "retentionTime" $global.metrics.agentMetricsRetentionTime)
    "ui" (dict "enabled" (not (empty (include "consul.enabled" (list . "ui")))))
    "registrator" (dict "enabled" .Values.registrator.enabled)
  -}}
  {{- if .Values.registrator.readinessGate }}{{ $_ := set $always.registrator "readinessGate" true }}{{ end -}}
  {{- $unlessEmpty := dict
    "image" (include "consul.clusterImage" .)
    "imagePullSecrets" $global.imagePullSecrets
    "recursors" $global.recursors
    "labels" $global.extraLabels
    "openShift" ($global.openshift).enabled
    "federation" .Values.federation
    "machines" .Values.machines
    "migration" .Values.migration
    "externalChecks" .Values.externalChecks
    "audit" .Values.audit
    "tracing" (and $global.tracing.endpoint (pick $global.tracing "endpoint"))
  -}}
  {{- range $key, $value := $always }}{{ $_ := set $.Consul.spec $key $value }}{{ end -}}
  {{- range $key, $value := $unlessEmpty }}{{ with $value }}{{ $_ := set $.Consul.spec $key (deepCopy .) }}{{ end }}{{ end -}}
{{- end -}}

{{- define "consul.spec.gossip" -}}
  {{- $values := .Values.global.gossipEncryption -}}
  {{- $gossip := dict "encryption" (or (not (empty $values.secretName)) $values.autoGenerate) -}}
  {{- include "consul.copySecretRef" (list . "global.gossipEncryption" $values $gossip) -}}
  {{- $_ := set .Consul.spec "gossip" $gossip -}}
{{- end -}}

{{- define "consul.spec.acl" -}}
  {{- if .Values.global.acls.manageSystemACLs -}}
    {{- $acl := dict "enabled" true -}}
    {{- include "consul.copySecretRef" (list . "global.acls.bootstrapToken" .Values.global.acls.bootstrapToken $acl) -}}
    {{- $_ := set .Consul.spec "acl" $acl -}}
  {{- end -}}
{{- end -}}

{{- define "consul.spec.tls" -}}
  {{- $values := .Values.global.tls -}}
  {{- if $values.enabled -}}
    {{- $tls := dict -}}
    {{- with (.Values.server.serverCert).secretName }}{{ $_ := set $tls "serverSecretName" . }}{{ end -}}
    {{- with (.Values.client.clientCert).secretName }}{{ $_ := set $tls "agentSecretName" . }}{{ end -}}
    {{- range $name, $key := dict "caCert" "tls.crt" "caKey" "tls.key" -}}
      {{- $ref := get $values $name | default dict -}}
      {{- with $ref.secretName }}{{ $_ := set $tls $name (dict "secretName" . "secretKey" ($ref.secretKey | default $key)) }}{{ end -}}
    {{- end -}}
    {{- if and $tls (not $tls.caKey) -}}
      {{- $message := "required, unless global.tls.caKey lets the operator issue this certificate" -}}
      {{- if not $tls.serverSecretName }}{{ include "consul.refuse" (list . "server.serverCert.secretName" $message) }}{{ end -}}
      {{- if and (include "consul.enabled" (list . "client")) (not .Values.client.join) (not $tls.agentSecretName) -}}
        {{- include "consul.refuse" (list . "client.clientCert.secretName" $message) -}}
      {{- end -}}
    {{- else if and $tls.caKey (not $tls.caCert) -}}
      {{- include "consul.refuse" (list . "global.tls.caCert.secretName" "required with global.tls.caKey") -}}
    {{- end -}}
    {{- $_ := set $tls "mode" (empty $tls | ternary "auto" "secret") -}}
    {{- range list "verify" "httpsOnly" }}{{ $_ := set $tls . (index $values .) }}{{ end -}}
    {{- range $from, $to := dict "serverAdditionalDNSSANs" "extraDnsNames" "serverAdditionalIPSANs" "extraIpAddresses" -}}
      {{- if and (get $values $from) $tls.serverSecretName -}}
        {{- include "consul.warn" (list $ (print "global.tls." $from) "ignored; the certificate comes from server.serverCert") -}}
      {{- else if get $values $from -}}
        {{- $_ := set $tls $to (get $values $from) -}}
      {{- end -}}
    {{- end -}}
    {{- $_ := set .Consul.spec "tls" $tls -}}
  {{- end -}}
{{- end -}}

{{- define "consul.spec.servers" -}}
  {{- $values := .Values.server -}}
  {{- $storage := dict "size" $values.storage -}}
  {{- with $values.storageClass }}{{ $_ := set $storage "storageClassName" . }}{{ end -}}
  {{- $servers := dict "replicas" (int $values.replicas) "storage" $storage "updatePartition" (int $values.updatePartition) -}}
  {{- include "consul.pods" (list . "server" $servers) -}}
  {{- if not $values.disruptionBudget.enabled -}}
    {{- $_ := set $servers "maxUnavailable" $servers.replicas -}}
  {{- else if not (kindIs "invalid" $values.disruptionBudget.maxUnavailable) -}}
    {{- $_ := set $servers "maxUnavailable" (int $values.disruptionBudget.maxUnavailable) -}}
  {{- end -}}
  {{- if and $values.bootstrapExpect (ne (int $values.bootstrapExpect) $servers.replicas) -}}
    {{- include "consul.refuse" (list . "server.bootstrapExpect" "the first election waits for all server.replicas; remove it") -}}
  {{- end -}}
  {{- if not (include "consul.enabled" (list . "server")) -}}
    {{- include "consul.refuse" (list . "server.enabled" "a ConsulCluster cannot consist of agents only") -}}
  {{- end -}}
  {{- $_ := set .Consul.spec "servers" $servers -}}
{{- end -}}

{{- define "consul.spec.agents" -}}
  {{- $agents := dict "enabled" false -}}
  {{- if include "consul.enabled" (list . "client") -}}
    {{- $agents = dict "enabled" true "hostPort" .Values.client.hostPort -}}
    {{- include "consul.pods" (list . "client" $agents) -}}
    {{- with .Values.client.dataDirectoryHostPath }}{{ $_ := set $agents "dataDirectoryHostPath" . }}{{ end -}}
    {{- with .Values.client.join }}{{ $_ := set $agents "join" . }}{{ end -}}
    {{- include "consul.spec.agentPace" (list . $agents) -}}
  {{- end -}}
  {{- $_ := set .Consul.spec "agents" $agents -}}
{{- end -}}

{{- /* Takes the root and spec.agents. Earlier releases ignored client.updateStrategy, so what cannot be followed is only a warning. */ -}}
{{- define "consul.spec.agentPace" -}}
  {{- $values := dict -}}
  {{- include "consul.copy" (list (first .) "client" $values (dict "updateStrategy" "map")) -}}
  {{- with $values.updateStrategy -}}
    {{- $rolling := kindIs "map" .rollingUpdate | ternary .rollingUpdate dict -}}
    {{- $pace := hasKey $rolling "maxUnavailable" | ternary (toString $rolling.maxUnavailable) "1" -}}
    {{- $isRolling := and (eq (toString (.type | default "RollingUpdate")) "RollingUpdate") (not $rolling.maxSurge) -}}
    {{- if and $isRolling (regexMatch `^([1-9][0-9]{0,4}|([1-9][0-9]?|100)%)$` $pace) -}}
      {{- $_ := set (last $) "maxUnavailable" (hasSuffix "%" $pace | ternary $pace (int $pace)) -}}
    {{- else -}}
      {{- $message := "ignored; only rollingUpdate.maxUnavailable is supported, as a positive number or percentage" -}}
      {{- include "consul.warn" (list (first $) "client.updateStrategy" $message) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}

{{- define "consul.spec.dns" -}}
  {{- $dns := set (pick .Values.dns "type" "forwarding") "enabled" (not (empty (include "consul.enabled" (list . "dns")))) -}}
  {{- /* YAML reads an unquoted off as false. */ -}}
  {{- if kindIs "bool" $dns.forwarding }}{{ $_ := set $dns "forwarding" "off" }}{{ end -}}
  {{- with .Values.dns.clusterIP }}{{ $_ := set $dns "clusterIP" . }}{{ end -}}
  {{- include "consul.copy" (list . "dns" $dns (dict "annotations" "strings")) -}}
  {{- $_ := set .Consul.spec "dns" $dns -}}
{{- end -}}
