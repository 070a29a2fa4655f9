# Three coordinators, as in production, but only one worker.
workers: {replicas: 1}
coordinators:
  config:
    retention: {jobs: 720h, newest: 100}
