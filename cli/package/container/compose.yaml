# Three coordinators and two workers on one machine. In the repository root, run:
#   make image && docker compose -f cli/package/container/compose.yaml up --build
# The web UI is at http://localhost:7070. The configuration files are in the "nodes" directory.
# Each node sizes its caches from the whole machine's memory, unless its service has a mem_limit; see "cohort docs memory".
name: cohort
x-node: &node
  image: cohort
  pull_policy: never
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  restart: unless-stopped
  stop_grace_period: 1m
services:
  c1:
    <<: *node
    # Only this service builds the image, because concurrent builds of one tag conflict.
    build: {context: ../../.., dockerfile: cli/package/container/Dockerfile}
    command: [coordinator, --config, /etc/cohort/c1.yaml]
    volumes: ["./nodes:/etc/cohort:ro", "c1:/home/nonroot"]
    ports: ["127.0.0.1:7070:7070"]
  c2:
    <<: *node
    command: [coordinator, --config, /etc/cohort/c2.yaml]
    volumes: ["./nodes:/etc/cohort:ro", "c2:/home/nonroot"]
    ports: ["127.0.0.1:7170:7070"]
  c3:
    <<: *node
    command: [coordinator, --config, /etc/cohort/c3.yaml]
    volumes: ["./nodes:/etc/cohort:ro", "c3:/home/nonroot"]
    ports: ["127.0.0.1:7270:7070"]
  w1:
    <<: *node
    command: [worker, --config, /etc/cohort/w1.yaml]
    volumes: ["./nodes:/etc/cohort:ro", "w1:/home/nonroot"]
  w2:
    <<: *node
    command: [worker, --config, /etc/cohort/w2.yaml]
    volumes: ["./nodes:/etc/cohort:ro", "w2:/home/nonroot"]
volumes: {c1: , c2: , c3: , w1: , w2: }
