# Argo CD's health checks for Redoubt's kinds: a patch for its ConfigMap argocd-cm (docs/operating/gitops.md).
apiVersion: v1
kind: ConfigMap
metadata:
  name: argocd-cm
data:
  resource.customizations.health.redoubt.dev_DatabaseCluster: &health |
    local status = obj.status or {}
    if obj.metadata.deletionTimestamp ~= nil then
      return {status = "Progressing", message = "Being deleted"}
    end
    if status.observedGeneration ~= obj.metadata.generation then
      return {status = "Progressing", message = "Waiting for the operator to see this spec"}
    end

    local conditions = {}
    for _, condition in ipairs(status.conditions or {}) do
      conditions[condition.type] = condition
    end
    local function is(name, value)
      return conditions[name] ~= nil and conditions[name].status == value
    end

    if is("Stalled", "True") then
      return {status = "Degraded", message = conditions.Stalled.message}
    end
    if obj.spec ~= nil and obj.spec.paused then
      return {status = "Suspended", message = status.message}
    end
    if is("Reconciling", "True") then
      return {status = "Progressing", message = conditions.Reconciling.message}
    end
    if is("Ready", "True") or is("Expired", "True") or is("Detached", "True") then
      return {status = "Healthy", message = status.message}
    end
    return {status = "Progressing", message = status.message}
  resource.customizations.health.redoubt.dev_DatabaseBranch: *health
  resource.customizations.health.redoubt.dev_ChangeStream: *health
  resource.customizations.health.redoubt.dev_DatabaseSnapshot: *health
  resource.customizations.health.redoubt.dev_SnapshotSchedule: *health
  resource.customizations.health.redoubt.dev_StoragePool: *health
