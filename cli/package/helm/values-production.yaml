secrets: [cohort]            # must contain MASK_KEY, BACKUP_KEY, SLACK_URL and the credentials for the bucket
coordinators:
  storage: 100Gi
  resources:
    requests: {cpu: "2", memory: 2Gi}
    limits: {memory: 8Gi}
  config:
    mask: {key: "env:MASK_KEY"}
    backup: {to: "s3://backups/cohort", every: 24h, keep: 720h, key: "env:BACKUP_KEY"}
    alerts:
      receivers: [{name: chat, kind: slack, url: "env:SLACK_URL"}]
workers: {replicas: 4, cores: 8, memory: 32Gi, storage: 100Gi}
ingress: {enabled: true, className: nginx, host: cohort.example.org, tlsSecret: cohort-tls}
