secrets: [cohort]            # must contain MASK_KEY, BACKUP_KEY, SLACK_URL and the credentials for the bucket
coordinators:
  storage: 100Gi
  resources:
    requests: {cpu: "2", memory: 2Gi}
    limits: {memory: 8Gi}
  config:
    mask: {key: "env:MASK_KEY"}
    backup: {to: "s3://backups/cohort", every: 24h, keep: 720h, key: "env:BACKUP_KEY"}   # at_rest requires a key here, or none
    # erasure: {deadline: 21d}   # recommended: three intervals of your schedule; see "cohort docs erasure"
    alerts:
      receivers: [{name: chat, kind: slack, url: "env:SLACK_URL"}]
workers: {replicas: 4, cores: 8, memory: 32Gi, storage: 100Gi}
# Any ingress controller must allow request bodies of any size, unbuffered requests and responses that last up to an hour,
# and %2F in paths. It must keep the Host and Authorization headers, and set X-Forwarded-For and X-Forwarded-Proto.
# See "cohort docs kubernetes#ingress".
ingress:
  enabled: true
  className: nginx           # replace it with your controller's class; ingress-nginx is retired
  annotations: {}            # your controller's settings for the requirements above
  host: cohort.example.org
  tlsSecret: cohort-tls
