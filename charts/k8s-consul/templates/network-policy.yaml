{{- include "consul.prepare" . }}
{{- if .Values.networkPolicy.enabled }}
{{- $values := .Values.networkPolicy }}
{{- $cluster := .Consul.cluster }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  {{- include "consul.metadata" (dict "root" . "component" "network-policy" "name" $cluster.name "namespace" $cluster.namespace) }}
spec:
  podSelector:
    {{- include "consul.memberSelector" . | nindent 4 }}
  # Egress stays open: health checks go to any pod, and the API server's address is not known here.
  policyTypes: [Ingress]
  ingress:
    # RPC and gossip.
    - ports:
        - {port: 8300, protocol: TCP}
        - {port: 8301, protocol: TCP}
        - {port: 8301, protocol: UDP}
        - {port: 8302, protocol: TCP}
        - {port: 8302, protocol: UDP}
      from:
        - podSelector:
            {{- include "consul.memberSelector" . | nindent 12 }}
        {{- with $values.membersFrom }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    # The HTTP API, for snapshot Jobs, this release's pods, sidecars and the user's clients.
    - ports: [{port: 8500, protocol: TCP}, {port: 8501, protocol: TCP}]
      from:
        - podSelector:
            matchExpressions: [{key: k8sconsul.io/snapshots-of, operator: Exists}]
        {{- range list $cluster.namespace .Release.Namespace | uniq }}
        - podSelector:
            matchLabels: {app.kubernetes.io/name: {{ $.Chart.Name }}, app.kubernetes.io/instance: {{ quote $.Release.Name }}}
          {{- if ne . $cluster.namespace }}
          namespaceSelector:
            matchLabels: {kubernetes.io/metadata.name: {{ quote . }}}
          {{- end }}
        {{- end }}
        {{- if .Consul.mesh.wanted }}
        - podSelector:
            {{- include "consul.sidecarSelector" . | nindent 12 }}
          {{- with ((.Consul.spec).mesh).namespaces }}
          namespaceSelector:
            matchExpressions: [{key: kubernetes.io/metadata.name, operator: In, values: {{ toJson . }}}]
          {{- else }}
          namespaceSelector: {}
          {{- end }}
        {{- end }}
        {{- if (.Consul.spec).gateways }}
        - podSelector:
            matchExpressions: [{key: k8sconsul.io/gateway, operator: Exists}]
        {{- end }}
        {{- with $values.apiFrom }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    # DNS, from anywhere: the cluster's DNS forwards everybody's queries anyway, often from the node's address.
    - ports: [{port: 8600, protocol: TCP}, {port: 8600, protocol: UDP}]
    {{- with concat ($values.apiFrom | default list) ($values.peersFrom | default list) }}
    # The dedicated port for peering serves a part of the HTTP API.
    - ports: [{port: 8505, protocol: TCP}]
      from:
        {{- toYaml . | nindent 8 }}
    {{- end }}
    {{- with $values.metricsFrom }}
    - ports: [{port: 8500, protocol: TCP}, {port: 8501, protocol: TCP}, {port: 8504, protocol: TCP}]
      from:
        {{- toYaml . | nindent 8 }}
    {{- end }}
{{- end }}
