# A pipeline whose data fails validation, which raises an alert.
name: too-few-events
kind: pipeline
data: {events: events.csv}
validate: {min_events: 1000000}
model: {kind: dkt, hidden: 8}
register: {model: rejected}
