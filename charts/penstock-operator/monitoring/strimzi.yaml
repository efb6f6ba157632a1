# For "Memory Usage" and "CPU Usage" of Strimzi's dashboards, which ask for the kubelet's figures of a container named kafka. Ours is named
# broker: these are its figures once more, under that name. Without the kubelet's there are none. Where it names no container of a pod,
# as with some runtimes, they are those of the pod as a whole.
#
# They have no job, image or node, by which Kubernetes' own rules and dashboards select, so those count nothing twice. The id stays: a
# container that has restarted is another counter.
groups:
- name: penstock.strimzi
  rules:
  - record: container_memory_usage_bytes
    expr: |
      max by (namespace, pod, id) (
        container_memory_usage_bytes{container="broker", id!=""}
          or (container_memory_usage_bytes{container="", image="", id!=""} unless on (namespace, pod) container_memory_usage_bytes{container!~"|kafka", id!=""})
      ) and on (namespace, pod) up{penstock_cluster!=""}
    labels: {container: kafka}
  - record: container_cpu_usage_seconds_total
    expr: |
      max by (namespace, pod, id, cpu) (
        container_cpu_usage_seconds_total{container="broker", id!=""}
          or (container_cpu_usage_seconds_total{container="", image="", id!=""} unless on (namespace, pod) container_cpu_usage_seconds_total{container!~"|kafka", id!=""})
      ) and on (namespace, pod) up{penstock_cluster!=""}
    labels: {container: kafka}
