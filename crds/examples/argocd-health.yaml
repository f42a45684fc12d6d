# Health checks for Argo CD. This file is a patch, which keeps the other settings of the ConfigMap:
#   kubectl -n argocd patch configmap argocd-cm --type=merge --patch-file crds/examples/argocd-health.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: argocd-cm
data:
  resource.customizations.health.k8sconsul.io_ConsulCluster: |
    local status = obj.status or {}
    if status.observedGeneration ~= obj.metadata.generation then
      return {status = "Progressing", message = "Waiting for the operator"}
    end
    local conditions = {Ready = {}, Degraded = {}, SpecApplied = {}}
    for _, condition in ipairs(status.conditions or {}) do
      conditions[condition.type] = condition
    end
    if status.phase == "Paused" or status.phase == "Hibernated" then
      return {status = "Suspended", message = status.phase}
    elseif conditions.Degraded.status == "True" then
      return {status = "Degraded", message = conditions.Degraded.message}
    elseif conditions.SpecApplied.status == "False" then
      return {status = "Degraded", message = conditions.SpecApplied.message}
    elseif conditions.Ready.status == "True" then
      return {status = "Healthy", message = conditions.Ready.message}
    elseif conditions.Ready.reason == "InvalidSpec" then
      return {status = "Degraded", message = conditions.Ready.message}
    end
    return {status = "Progressing", message = conditions.Ready.message}

  resource.customizations.health.k8sconsul.io_ConsulBackup: &job |
    local status = obj.status or {}
    if status.observedGeneration ~= obj.metadata.generation then
      return {status = "Progressing", message = "Waiting for the operator"}
    end
    local ready = (status.conditions or {})[1] or {}
    -- A schedule is healthy before its first snapshot, unless the status names an obstacle.
    local isScheduled = (obj.spec.schedule or "") ~= "" and (status.phase == "Running" or status.message == nil)
    if status.phase == "Failed" or ready.reason == "InvalidSpec" then
      return {status = "Degraded", message = ready.message}
    elseif status.phase == "Succeeded" or isScheduled then
      return {status = "Healthy", message = ready.message}
    end
    return {status = "Progressing", message = ready.message}
  resource.customizations.health.k8sconsul.io_ConsulRestore: *job

  resource.customizations.health.k8sconsul.io_ConsulPolicy: &synced |
    -- These end by themselves when the cluster, or another resource of the application, is ready.
    local waiting = {Waiting = true, NoCluster = true, NoAddress = true, ConsulAgentError = true}
    for _, condition in ipairs((obj.status or {}).conditions or {}) do
      local isCurrent = (condition.observedGeneration or obj.metadata.generation) == obj.metadata.generation
      if condition.type == "Synced" and isCurrent then
        local failed = waiting[condition.reason] and "Progressing" or "Degraded"
        return {status = condition.status == "True" and "Healthy" or failed, message = condition.message}
      end
    end
    return {status = "Progressing", message = "Waiting for the operator"}
  resource.customizations.health.k8sconsul.io_ConsulBinding: *synced
  resource.customizations.health.k8sconsul.io_ConsulKeys: *synced
  resource.customizations.health.k8sconsul.io_ConsulQuery: *synced
  resource.customizations.health.k8sconsul.io_ConsulRole: *synced
  resource.customizations.health.k8sconsul.io_ConsulToken: *synced
  resource.customizations.health.consul.hashicorp.com_ControlPlaneRequestLimit: *synced
  resource.customizations.health.consul.hashicorp.com_ExportedServices: *synced
  resource.customizations.health.consul.hashicorp.com_IngressGateway: *synced
  resource.customizations.health.consul.hashicorp.com_JWTProvider: *synced
  resource.customizations.health.consul.hashicorp.com_Mesh: *synced
  resource.customizations.health.consul.hashicorp.com_PeeringAcceptor: *synced
  resource.customizations.health.consul.hashicorp.com_PeeringDialer: *synced
  resource.customizations.health.consul.hashicorp.com_ProxyDefaults: *synced
  resource.customizations.health.consul.hashicorp.com_RateLimit: *synced
  resource.customizations.health.consul.hashicorp.com_Registration: *synced
  resource.customizations.health.consul.hashicorp.com_SamenessGroup: *synced
  resource.customizations.health.consul.hashicorp.com_ServiceDefaults: *synced
  resource.customizations.health.consul.hashicorp.com_ServiceIntentions: *synced
  resource.customizations.health.consul.hashicorp.com_ServiceResolver: *synced
  resource.customizations.health.consul.hashicorp.com_ServiceRouter: *synced
  resource.customizations.health.consul.hashicorp.com_ServiceSplitter: *synced
  resource.customizations.health.consul.hashicorp.com_TerminatingGateway: *synced
