# The default values of the chart 1.0.0, which "helm upgrade --reuse-values" uses instead of the current defaults.
image:
  repository: cohort
  tag: latest
  pullPolicy: IfNotPresent
  pullSecrets: []
coordinators:
  replicas: 3
  storage: 20Gi
  storageClass: ""
  resources:
    requests: {cpu: 500m, memory: 512Mi}
    limits: {memory: 2Gi}
  config: {}
workers:
  replicas: 2
  cores: 2
  memory: 4Gi
  storage: 20Gi
  storageClass: ""
  nodeSelector: {}
  tolerations: []
  config: {}
gpuWorkers:
  replicas: 0
  gpus: 1
  cores: 4
  memory: 16Gi
  storage: 20Gi
  storageClass: ""
  nodeSelector: {}
  tolerations: []
  config: {}
  image: ""
secrets: []
service:
  type: ClusterIP
  annotations: {}
ingress:
  enabled: false
  className: ""
  host: cohort.example.org
  annotations: {}
  tlsSecret: ""
networkPolicy:
  enabled: true
  from: []
