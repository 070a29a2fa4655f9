# A model that trains in seconds. Its quality does not matter, so the thresholds are off.
name: small
kind: pipeline
course: simulated
data: {events: events.csv}
model: {kind: rekt}
train: {workers: 2, epochs: 2}
gates: {auc: 0, accuracy: 0}
register: {model: tutor, promote: true}
deploy: {replicas: 2}
