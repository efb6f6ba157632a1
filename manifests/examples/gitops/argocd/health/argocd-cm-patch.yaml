# Adds Penstock's health checks to Argo CD:
#
#   kubectl -n argocd patch configmap argocd-cm --patch-file argocd-cm-patch.yaml
#
# Derived from health.lua by scripts/checks/manifests.py --update.
data:
  resource.customizations.health.penstock.dev_KafkaBackup: &penstock |
    -- The Argo CD health check for all of Penstock's resource kinds.
    -- It needs no useOpenLibs: of the standard libraries, it uses only base, os.time and os.date.
    local os = require("os")

    -- A problem that can resolve itself is Progressing for this long, and Degraded afterwards.
    local grace_seconds = 600

    -- These reasons are Degraded at once, because clients are affected or a request was rejected.
    local failures = {
      DiskFull = true, FeaturesRefused = true, Forbidden = true, NoActiveController = true, PartitionsOffline = true,
      PartitionsUnderMinISR = true, QuorumLost = true, Refused = true, RefusedByBroker = true,
      CertificateIssuanceFailed = true, LoadBalancerFailed = true, RouteRefsUnresolved = true, RouteRefused = true,
      TaskFailed = true,
    }

    -- These reasons are Progressing without a time limit, because the work can take hours.
    local long_running = {
      Copying = true, CuttingOver = true, Mirrored = true, Progressing = true, Queued = true, Reassigning = true, Restoring = true,
      RotationWaits = true, Running = true, TopicsReadOnly = true, WaitingForMirror = true,
    }

    local metadata = obj.metadata or {}
    local status = obj.status or {}
    local conditions = {}
    for _, condition in ipairs(status.conditions or {}) do
      conditions[condition.type] = condition
    end

    local function is_true(condition)
      return condition ~= nil and condition.status == "True"
    end

    -- Argo CD's os.date formats a given time in the local time zone, even with "!". Reading the UTC clock as local time cancels that.
    local utc = os.date("!*t")
    utc.isdst = nil
    local grace_start = os.date("%Y-%m-%dT%H:%M:%SZ", os.time(utc) - grace_seconds)

    -- Kubernetes writes times in UTC and in one format, so they can be compared as strings.
    local function is_overdue(time)
      return time ~= nil and time < grace_start
    end

    local function health(result, condition)
      local message = condition.reason or ""
      if condition.message ~= nil and condition.message ~= "" then
        message = message .. ": " .. condition.message
      end
      return { status = result, message = message }
    end

    local ready, degraded = conditions.Ready, conditions.Degraded

    if metadata.deletionTimestamp ~= nil then
      return { status = "Progressing", message = "The resource is being deleted" }
    end
    if ready == nil or status.observedGeneration == nil then
      return {
        status = is_overdue(metadata.creationTimestamp) and "Degraded" or "Progressing",
        message = "Waiting for the operator. Check that it is running and watches this namespace",
      }
    end
    if status.observedGeneration ~= metadata.generation then
      return { status = "Progressing", message = "Waiting for the operator to observe the latest spec" }
    end
    if ready.reason == "Suspended" or ready.reason == "Hibernated" then
      return health("Suspended", ready)
    end
    if is_true(conditions.Stalled) or failures[ready.reason] then
      return health("Degraded", ready)
    end

    -- A rebalance is Healthy and a scale-down is Progressing, unless it has stopped making progress.
    local balancing = status.balancing or {}
    if balancing.state == "Stalled" and is_overdue(balancing.lastTransitionTime) then
      return health("Degraded", { reason = "BalancingStalled", message = balancing.message })
    end

    if not is_true(ready) then
      if not is_overdue(ready.lastTransitionTime) then
        return health("Progressing", ready)
      end
      -- A change that has left the cluster degraded for the whole grace period is stuck, for example on a wrong image.
      if is_true(degraded) and is_overdue(degraded.lastTransitionTime) then
        return health("Degraded", degraded)
      end
      return health(long_running[ready.reason] and "Progressing" or "Degraded", ready)
    end

    if not is_true(degraded) then
      return health("Healthy", ready)
    end
    -- A node drain takes a broker down, and its replicas then catch up. Every partition stays writable.
    if not is_overdue(degraded.lastTransitionTime) then
      if degraded.reason == "BrokersMissing" then
        return health("Progressing", degraded)
      end
      if degraded.reason == "PartitionsUnderReplicated" then
        return health("Healthy", degraded)
      end
    end
    return health("Degraded", degraded)
  resource.customizations.health.penstock.dev_KafkaCluster: *penstock
  resource.customizations.health.penstock.dev_KafkaConnect: *penstock
  resource.customizations.health.penstock.dev_KafkaConnector: *penstock
  resource.customizations.health.penstock.dev_KafkaMirror: *penstock
  resource.customizations.health.penstock.dev_KafkaRestore: *penstock
  resource.customizations.health.penstock.dev_KafkaTopic: *penstock
  resource.customizations.health.penstock.dev_KafkaUser: *penstock
