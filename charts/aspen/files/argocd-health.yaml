# Health checks for Argo CD, as a merge patch of its ConfigMap:
#   kubectl patch configmap argocd-cm -n argocd --type merge --patch-file argocd-health.yaml
data:
  resource.customizations.health.aspen.io_AspenCluster: |
    local status = obj.status or {}
    if status.observedGeneration ~= obj.metadata.generation then
      return {status = "Progressing", message = "The operator has not seen this generation yet"}
    end
    local conditions = {}
    for _, condition in ipairs(status.conditions or {}) do
      conditions[condition.type] = condition
    end
    -- The first true condition decides. Hibernated is Healthy: Suspended would hold up sync waves.
    for _, rule in ipairs({{"Degraded", "Degraded"}, {"Paused", "Suspended"},
                           {"Hibernated", "Healthy"}, {"Resizing", "Progressing"},
                           {"Ready", "Healthy"}}) do
      local condition = conditions[rule[1]]
      if condition ~= nil and condition.status == "True" then
        return {status = rule[2], message = condition.message}
      end
    end
    return {status = "Progressing", message = (conditions.Ready or {}).message}
  resource.customizations.health.aspen.io_AspenClient: |
    local status = obj.status or {}
    if status.ready then
      return {status = "Healthy"}
    end
    return {status = "Progressing", message = status.message}
