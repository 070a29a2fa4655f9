apiVersion: v2
name: cohort
description: Trains, evaluates and serves knowledge-tracing models
type: application
version: "2.30.0"
appVersion: "1.30.0"
