apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication:
  anonymous: {enabled: false}
  x509: {clientCAFile: "@RUN@/pki/ca.crt"}
  webhook: {enabled: true}
authorization: {mode: Webhook}
tlsCertFile: "@RUN@/pki/kubelet.crt"
tlsPrivateKeyFile: "@RUN@/pki/kubelet.key"
containerRuntimeEndpoint: "unix://@RUN@/containerd.sock"
clusterDNS: [10.96.0.10]
clusterDomain: cluster.local
resolvConf: "@RUN@/resolv.conf"
# What a machine with cgroup v1 and without CAP_SYS_RESOURCE allows.
cgroupDriver: cgroupfs
failCgroupV1: false
featureGates: {KubeletInUserNamespace: true}
oomScoreAdj: 0
maxOpenFiles: 20000
enforceNodeAllocatable: []
localStorageCapacityIsolation: @MEASURES_DISKS@
failSwapOn: false
# Images come from nowhere but `cluster load`, so none may be collected.
imageGCHighThresholdPercent: 100
evictionHard: {memory.available: 100Mi}
syncFrequency: 10s
