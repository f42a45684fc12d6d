{{- /* Sets .Consul.installer, the name of the Deployment in installer.yaml. */ -}}
{{- define "consul.prepareInstaller" -}}
  {{- if .Consul.create -}}
    {{- $name := include "consul.usualInstaller" . -}}
    {{- if and .Release.IsUpgrade (lookup "apps/v1" "Deployment" .Release.Namespace $name) -}}
      {{- $live := include "consul.liveCluster" . | fromJson -}}
      {{- if or (not $live) $live.metadata.deletionTimestamp -}}
        {{- /* Kubernetes has not yet collected the installer of the deleted cluster, and only a new one runs. */ -}}
        {{- $name = printf "%s-%d" $name .Release.Revision -}}
      {{- end -}}
    {{- end -}}
    {{- $_ := set .Consul "installer" $name -}}
  {{- end -}}
{{- end -}}

{{- define "consul.usualInstaller" -}}
{{- include "consul.fullname" . }}-installer
{{- end -}}

{{- /*
The init container "cluster" of the operator and of the installer. It applies the release's ConsulCluster if the spec has changed, and
creates it only for an installer that has had none yet. So a pod that starts during an uninstall does not bring it back.
Takes the root, the installer's name, and the lines of shell to run.
*/ -}}
{{- define "consul.clusterContainer" -}}
{{- $root := first . -}}
name: cluster
{{ include "consul.container" $root }}
command: [sh, -euc]
args:
  - |
    {{- include "consul.clusterCalls" $root | nindent 4 }}
    installer=$api/apis/apps/v1/namespaces/{{ $root.Release.Namespace }}/deployments/{{ index . 1 }}
    apply() {
      case $(answer "$cluster") in
        200)
          applied=$(jq -r '.metadata.annotations["k8sconsul.io/values"]' /tmp/answer)
          {{- if and $root.Consul.inferred (not (include "consul.isConnected" $root)) }}
          if [ "$applied" = null ]; then
            echo "The ConsulCluster is not this release's, and is left alone. Set cluster.create=true to take it over."
            return
          fi
          {{- end }}
          if [ "$applied" = {{ include "consul.specHash" $root }} ]; then
            return
          fi ;;
        404)
          status=$(answer "$installer")
          [ "$status" = 200 ] || [ "$status" = 404 ] || refused
          if [ "$status" = 404 ] || jq -e '.metadata.ownerReferences' /tmp/answer >/dev/null; then
            echo "The ConsulCluster was deleted. The next upgrade or sync of the release creates it again."
            return
          fi ;;
        *) refused ;;
      esac
      case $(answer -X PATCH -H 'Content-Type: application/apply-patch+yaml' --data-binary @/cluster/cluster.yaml "$cluster?fieldManager=helm&force=true") in
        200 | 201) ;;
        *) refused ;;
      esac
    }
    cluster_has() {
      [ "$(answer "$cluster")" = 200 ] && jq -e "$1" /tmp/answer >/dev/null
    }
    is_ours='.metadata | .annotations["k8sconsul.io/values"] and (.deletionTimestamp | not)'
    patch_installer() {
      [ "$(answer -X PATCH -H 'Content-Type: application/merge-patch+json' -d "$1" "$installer")" = 200 ]
    }
    # Makes the cluster in the last answer the installer's owner.
    own_installer() {
      patch_installer "$(jq -c '{metadata: {ownerReferences: [{apiVersion, kind, name: .metadata.name, uid: .metadata.uid}]}}' /tmp/answer)"
    }
    # The API server needs a moment to serve a kind that this release has just installed.
    for _ in $(seq 60); do
      [ "$(answer "${cluster%/*}?limit=1")" = 200 ] && break
      sleep 1
    done
    {{- last . | nindent 4 }}
resources:
  {{- toYaml $root.Values.operator.resources | nindent 2 }}
volumeMounts:
  - {name: cluster, mountPath: /cluster}
  - {name: temporary, mountPath: /tmp}
{{- end -}}

{{- /* A backup tool restores the installer without its owner. The operator must start even if it cannot repair that. */ -}}
{{- define "consul.operatorScript" -}}
apply
if cluster_has "$is_ours"; then
  own_installer || echo "The installer's owner is unchanged: $(cat /tmp/answer)"
fi
{{- end -}}

{{- define "consul.installerScript" -}}
while cluster_has .metadata.deletionTimestamp; do
  sleep 2
done
apply
[ "$(answer "$cluster")" = 200 ] || refused
if jq -e "$is_ours" /tmp/answer >/dev/null; then
  created=$(jq .metadata.creationTimestamp /tmp/answer)
  own_installer || refused
  {{- if and .Release.IsInstall .Values.operator.replicas }}
  # "helm template" calls every revision an installation, so a cluster that is older than its installer is not waited for.
  if jq -e ".metadata.creationTimestamp <= $created" /tmp/answer >/dev/null; then
    echo "Waiting until the ConsulCluster {{ .Consul.cluster.name }} is ready."
    until cluster_has '.status.phase == "Hibernated" or any(.status.conditions[]?; .type == "Ready" and .status == "True")'; do
      sleep 2
    done
  fi
  {{- end }}
fi
patch_installer '{"spec": {"replicas": 0}}' || refused
{{- end -}}
