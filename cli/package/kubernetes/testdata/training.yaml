# A training run that needs two workers that can reach each other.
name: again
data: {events: events.csv}
model: {kind: dkt, hidden: 8}
train: {workers: 2, epochs: 3}
