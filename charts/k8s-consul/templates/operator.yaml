{{- include "consul.prepare" . }}
{{- $meta := dict "root" . "component" "operator" "name" (include "consul.operator" .) }}
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "consul.metadata" $meta }}
spec:
  # One works, and another is ready to go on.
  replicas: {{ .Values.operator.replicas }}
  selector:
    matchLabels:
      {{- include "consul.selectorLabels" $meta | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "consul.podLabels" $meta | nindent 8 }}
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "8080"
        {{- if .Consul.create }}
        # A new one has the pods apply the cluster.
        k8sconsul.io/cluster: {{ include "consul.specHash" . | quote }}
        {{- end }}
    spec:
      {{- include "consul.operatorPod" . | nindent 6 }}
      {{- with include "consul.operatorPriorityClass" . }}
      priorityClassName: {{ quote . }}
      {{- end }}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    {{- include "consul.selectorLabels" $meta | nindent 20 }}
      {{- if .Consul.create }}
      initContainers:
        - name: cluster
          {{- include "consul.container" . | nindent 10 }}
          command: [sh, -euc]
          args:
            - |
              {{- include "consul.clusterCalls" . | nindent 14 }}
              # The API server needs a moment to serve a kind that this release has just installed.
              for _ in $(seq 60); do
                [ "$(answer "${cluster%/*}?limit=1")" = 200 ] && break
                sleep 1
              done
              case $(answer "$cluster") in
                200)
                  applied=$(jq -r '.metadata.annotations["k8sconsul.io/values"]' /tmp/answer)
                  {{- if and .Consul.inferred (not (include "consul.isConnected" .)) }}
                  if [ "$applied" = null ]; then
                    echo "The ConsulCluster is not this release's, and is left alone. Set cluster.create=true to take it over."
                    exit 0
                  fi
                  {{- end }}
                  if [ "$applied" = {{ include "consul.specHash" . }} ]; then
                    exit 0
                  fi ;;
                404) ;;
                *) refused ;;
              esac
              case $(answer -X PATCH -H 'Content-Type: application/apply-patch+yaml' --data-binary @/cluster/cluster.yaml "$cluster?fieldManager=helm&force=true") in
                200 | 201) ;;
                *) refused ;;
              esac
          resources:
            {{- toYaml .Values.operator.resources | nindent 12 }}
          volumeMounts:
            - {name: cluster, mountPath: /cluster}
            - {name: temporary, mountPath: /tmp}
      {{- end }}
      containers:
        - name: operator
          {{- include "consul.container" . | nindent 10 }}
          command: [consul-operator]
          {{- with .Values.operator.watchNamespaces }}
          args: [{{ print "--watch-namespaces=" (uniq . | join ",") | quote }}]
          {{- end }}
          env:
            # Of clusters that name none.
            - name: OPERATOR_IMAGE
              value: {{ include "consul.image" . | quote }}
            {{- if .Consul.mesh.possible }}
            # Not flags, which a pinned older image would refuse.
            - {name: OPERATOR_WEBHOOK_SERVICE, value: {{ quote .Consul.mesh.service }}}
            - {name: OPERATOR_WEBHOOK_OWNER, value: "{{ .Release.Namespace }}:{{ $meta.name }}:webhook"}
            {{- end }}
            {{- if .Values.cni.enabled }}
            - {name: OPERATOR_CNI, value: "true"}
            {{- end }}
            {{- with .Consul.gatewayApi }}
            - {name: OPERATOR_GATEWAY_API, value: {{ toJson . | quote }}}
            {{- end }}
            {{- with .Values.global.tracing.endpoint }}
            - name: OTEL_EXPORTER_OTLP_ENDPOINT
              value: {{ . | quote }}
            {{- end }}
          ports:
            - {name: http, containerPort: 8080, protocol: TCP}
            {{- if .Consul.mesh.possible }}
            - {name: webhook, containerPort: 9443, protocol: TCP}
            {{- end }}
          {{- include "consul.startupProbe" . | nindent 10 }}
          livenessProbe:
            httpGet: {path: /livez, port: http}
            periodSeconds: 10
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 2
          resources:
            {{- toYaml .Values.operator.resources | nindent 12 }}
          volumeMounts:
            - {name: temporary, mountPath: /tmp}
      volumes:
        - name: temporary
          emptyDir: {}
        {{- if .Consul.create }}
        - name: cluster
          configMap: {name: {{ include "consul.fullname" . }}-cluster}
        {{- end }}
