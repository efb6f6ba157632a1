# For `promtool test rules`: what Strimzi's panels of memory and CPU get of series that are labelled as a kubelet's are. Beside the broker
# there are its pod as a whole, a sidecar, the same figure from /metrics/resource, and somebody else's container of the same name.
rule_files: [../../charts/penstock-operator/monitoring/strimzi.yaml]
evaluation_interval: 30s
tests:
- interval: 30s
  input_series:
  - {series: 'up{namespace="n",pod="demo-0",penstock_cluster="demo"}', values: 1x40}
  - {series: 'up{namespace="n",pod="demo-mqtt"}', values: 1x40}
  - {series: 'container_memory_usage_bytes{job="kubelet",namespace="n",pod="demo-0",container="broker",id="/p/a"}', values: 100x40}
  - {series: 'container_memory_usage_bytes{job="kubelet",namespace="n",pod="demo-0",container="proxy",id="/p/c"}', values: 20x40}
  - {series: 'container_memory_usage_bytes{job="kubelet",namespace="n",pod="demo-0",id="/p"}', values: 120x40}
  - {series: 'container_memory_usage_bytes{job="kubelet",namespace="n",pod="demo-mqtt",container="broker",id="/q/a"}', values: 7x40}
  # Half a core; after ten minutes it restarts, and takes a quarter.
  - {series: 'container_cpu_usage_seconds_total{job="kubelet",namespace="n",pod="demo-0",container="broker",id="/p/a",cpu="total"}', values: 9000+15x20}
  - {series: 'container_cpu_usage_seconds_total{job="kubelet",namespace="n",pod="demo-0",container="broker",id="/p/b",cpu="total"}', values: _x20 0+7.5x20}
  - {series: 'container_cpu_usage_seconds_total{job="resource",namespace="n",pod="demo-0",container="broker"}', values: 9000+15x20}
  promql_expr_test:
  - eval_time: 9m
    expr: sum by (pod) (container_memory_usage_bytes{namespace="n",pod=~"demo-.*",container="kafka"})
    exp_samples: [{labels: '{pod="demo-0"}', value: 100}]
  - eval_time: 9m
    expr: &cpu sum by (pod) (rate(container_cpu_usage_seconds_total{namespace="n",pod=~"demo-.*",container="kafka"}[5m]))
    exp_samples: [{labels: '{pod="demo-0"}', value: 0.5}]
  - {eval_time: 16m, expr: *cpu, exp_samples: [{labels: '{pod="demo-0"}', value: 0.25}]}
  - eval_time: 9m
    expr: sum(container_memory_usage_bytes{job="kubelet",pod="demo-0",container!=""})
    exp_samples: [{labels: '{}', value: 120}]
- name: a kubelet that names no containers
  interval: 30s
  input_series:
  - {series: 'up{namespace="n",pod="demo-0",penstock_cluster="demo"}', values: 1x10}
  - {series: 'container_memory_usage_bytes{job="kubelet",namespace="n",pod="demo-0",id="/p"}', values: 120x10}
  - {series: 'container_memory_usage_bytes{job="kubelet",id="/p/a"}', values: 100x10}
  promql_expr_test:
  - {eval_time: 3m, expr: 'sum by (pod) (container_memory_usage_bytes{container="kafka"})', exp_samples: [{labels: '{pod="demo-0"}', value: 120}]}
