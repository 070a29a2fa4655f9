# Default values for the cohort chart.

image:
  repository: cohort         # see "cohort docs docker"
  tag: latest                # set the release's number, because an upgrade replaces no pod while the tag stays the same
  pullPolicy: IfNotPresent
  pullSecrets: []            # names of image pull secrets

auth:
  # required: nodes use TLS, and every request needs a token.
  # optional: nodes use TLS, but also accept plain connections without a token. This mode is a migration step.
  # disabled: there is no TLS, and everyone who reaches the API is an admin.
  # Empty means required, but makes the upgrade of an installation in another mode fail. See "cohort docs kubernetes".
  mode: ""
  # A Secret with the keys admin-token, coordinator-token and worker-token, each a different random string of at least
  # 32 characters. If empty, the chart creates the Secret RELEASE-auth. Argo CD and "helm template" need this value,
  # because they generate new tokens on every render.
  existingSecret: ""
  # In the mode required, also accept plain HTTP on the API port, for a proxy that terminates TLS. Requests still need
  # a token. The default, null, enables this only if the Ingress is enabled.
  plainAPI: null
  allowUnauthenticatedIngress: false   # allow an Ingress in the modes optional and disabled

coordinators:
  replicas: 3                # 1 or 3; three coordinators tolerate the loss of one
  storage: 20Gi
  storageClass: ""           # empty uses the default StorageClass
  resources:
    requests: {cpu: 500m, memory: 512Mi}
    limits: {memory: 2Gi}
  minReadySeconds: 35        # pause between pods in a rolling upgrade; keep it above the TTL of the cluster's DNS records
  nodeSelector: {}
  tolerations: []
  affinity: {}               # replaces the default, which prefers a different node for each pod
  config: {}                 # extra configuration, such as backup, alerts, login or trusted_proxies; see "cohort job init coordinator"

workers:
  replicas: 2
  cores: 2                   # CPU cores that each worker offers to jobs; also the pod's CPU request
  memory: 4Gi
  storage: 20Gi
  storageClass: ""
  autoscaling:
    enabled: false           # ignore "replicas" and leave the number to an autoscaler; see autoscaler.yaml
  minReadySeconds: 35        # pause between pods in a rolling upgrade, in which model replicas start again
  nodeSelector: {}
  tolerations: []
  affinity: {}               # replaces the default, which prefers a different node for each pod
  config: {}                 # extra configuration; see "cohort job init worker"

gpuWorkers:                  # workers with dedicated GPUs; see "cohort docs gpu"
  replicas: 0
  image: ""                  # needs the binary from "make build-gpu"; empty appends -gpu to image.repository
  runtimeClassName: ""       # for example nvidia, unless the NVIDIA runtime is the nodes' default
  pool: ""                   # reserves these workers for the jobs that have this pool; see "cohort docs sharing"
  gpus: 1
  resourceName: nvidia.com/gpu # or a MIG resource, such as nvidia.com/mig-1g.10gb
  cores: 4
  memory: 16Gi
  storage: 20Gi
  storageClass: ""
  autoscaling:
    enabled: false
  minReadySeconds: 35
  nodeSelector: {}
  tolerations: []
  affinity: {}
  config: {}

# Secrets to expose as environment variables on all nodes. Refer to a variable in the configuration as, for example, env:MASK_KEY.
secrets: []

# The account of all pods, for example for a cloud's workload identity. cohort does not call the Kubernetes API.
serviceAccount:
  create: false
  name: ""                   # empty uses the release name if "create" is true, and otherwise the default account
  annotations: {}

# Additions to all pods. Use an extra volume to mount the certificate of a private CA, for example.
podLabels: {}
podAnnotations: {}
extraVolumes: []
extraVolumeMounts: []

# The cluster's DNS domain, such as cluster.local. If empty, nodes resolve names through the pod's DNS search path, and
# the API's certificate assumes cluster.local.
clusterDomain: ""

service:
  type: ClusterIP            # type of the Service for the API and the web UI (port 7070)
  annotations: {}

# "cohort docs kubernetes#ingress" lists what the ingress controller must allow.
ingress:
  enabled: false
  className: ""              # empty selects the cluster's default IngressClass
  host: cohort.example.org
  annotations: {}            # your controller's settings; they override the chart's annotations for ingress-nginx
  tlsSecret: ""              # name of the Secret with the TLS certificate for the host

# This NetworkPolicy allows only cohort pods to reach the internal ports.
# It requires a network plugin that enforces NetworkPolicies.
networkPolicy:
  enabled: true
  from: []                   # NetworkPolicy peers that can reach the API; empty allows all pods and the ingress
