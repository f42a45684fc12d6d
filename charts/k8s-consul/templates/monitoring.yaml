{{- include "consul.prepare" . }}
{{- $name := include "consul.operator" . }}
{{- $dashboard := .Values.monitoring.dashboard }}
{{- $alerts := .Values.monitoring.alerts }}
{{- if $dashboard.enabled }}
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "consul.metadata" (dict "root" . "component" "monitoring" "name" (print $name "-dashboard") "labels" $dashboard.labels) }}
data:
  k8sconsul.json: |
    {{- .Files.Get "files/dashboard.json" | nindent 4 }}
{{- end }}
{{- $meta := dict "root" . "component" "monitoring" "name" (print $name "-alerts") "labels" $alerts.labels }}
{{- if eq $alerts.kind "PrometheusRule" }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- include "consul.metadata" $meta }}
spec:
  {{- .Files.Get "files/alerts.yaml" | nindent 2 }}
{{- else if eq $alerts.kind "ConfigMap" }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  {{- include "consul.metadata" $meta }}
data:
  k8sconsul.yaml: |
    {{- .Files.Get "files/alerts.yaml" | nindent 4 }}
{{- end }}
