# Resource requests with which several installations fit on one node with two cores.
coordinators:
  resources:
    requests: {cpu: 20m, memory: 128Mi}
workers:
  cores: 0.02
  memory: 1Gi
  config: {cores: 1}
