# Default values for the cohort chart.

image:
  repository: cohort         # built from cli/package/container/Dockerfile
  tag: latest
  pullPolicy: IfNotPresent
  pullSecrets: []            # names of image pull secrets

coordinators:
  replicas: 3                # 1 or 3; three coordinators tolerate the loss of one
  storage: 20Gi
  storageClass: ""           # empty uses the default StorageClass
  resources:
    requests: {cpu: 500m, memory: 512Mi}
    limits: {memory: 2Gi}
  config: {}                 # extra configuration, such as backup, alerts or login; see "cohort job init coordinator"

workers:
  replicas: 2
  cores: 2                   # CPU cores that each worker offers to jobs; also the pod's CPU request
  memory: 4Gi
  storage: 20Gi
  storageClass: ""
  nodeSelector: {}
  tolerations: []
  config: {}                 # extra configuration; see "cohort job init worker"

gpuWorkers:                  # workers with dedicated GPUs; their image needs the binary from "make build-gpu"
  replicas: 0
  gpus: 1
  cores: 4
  memory: 16Gi
  storage: 20Gi
  storageClass: ""
  nodeSelector: {}
  tolerations: []
  config: {}
  image: ""                  # such as cohort-gpu:latest; empty uses image.repository and image.tag

# Secrets to expose as environment variables on all nodes. Refer to a variable in the configuration as, for example, env:MASK_KEY.
secrets: []

service:
  type: ClusterIP            # type of the Service for the API and the web UI (port 7070)
  annotations: {}

ingress:
  enabled: false
  className: ""
  host: cohort.example.org
  annotations: {}
  tlsSecret: ""              # name of the Secret with the TLS certificate for the host

# Traffic between nodes does not use TLS, so this NetworkPolicy allows only cohort pods to reach the internal ports.
# It requires a network plugin that enforces NetworkPolicies.
networkPolicy:
  enabled: true
  from: []                   # NetworkPolicy peers that can reach the API; empty allows all pods and the ingress
