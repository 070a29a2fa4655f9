# One coordinator and one worker, for a local Kubernetes cluster.
coordinators:
  replicas: 1
  storage: 2Gi
  resources: {requests: {cpu: 100m, memory: 256Mi}}
workers: {replicas: 1, cores: 1, memory: 1Gi, storage: 2Gi}
networkPolicy: {enabled: false}
