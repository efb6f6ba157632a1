{{- /* `helm upgrade --reuse-values` from a release without this value leaves it unset. */}}
{{- if dig "create" true (.Values.networkPolicy | default dict) }}
# The operator's metrics name topics and users. Like the brokers' metrics, they are open only to the operator's namespace and to
# labeled namespaces. The kubelet's probes come from the pod's node, which no NetworkPolicy restricts.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "penstock-operator.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "penstock-operator.labels" . | nindent 4 }}
  {{- include "penstock-operator.annotations" (list $ dict) }}
spec:
  podSelector:
    matchLabels:
      {{- include "penstock-operator.selector" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
  - from:
    - namespaceSelector:
        matchLabels:
          penstock.dev/collects-metrics: "true"
    - podSelector: {}
{{- end }}
