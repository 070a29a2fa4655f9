apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: {x509: {clientCAFile: /var/lib/kubernetes/pki/ca.crt}}
containerRuntimeEndpoint: unix:///run/containerd/containerd.sock
cgroupDriver: cgroupfs
failCgroupV1: false
volumePluginDir: /var/lib/volume-plugins

clusterDNS: [10.200.0.1]
clusterDomain: cluster.local
resolvConf: ""

# The kubelet must not change sysctls or firewall rules.
protectKernelDefaults: true
makeIPTablesUtilChains: false

# Root may lack CAP_SYS_RESOURCE.
oomScoreAdj: 0
maxOpenFiles: 20000

# There is no registry from which a deleted image could be pulled, and the host's disk may be nearly full.
imageGCHighThresholdPercent: 100
evictionHard: {memory.available: 100Mi, nodefs.available: 1%, imagefs.available: 1%}
