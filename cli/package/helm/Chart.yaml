apiVersion: v2
name: cohort
description: Trains, evaluates and serves knowledge-tracing models
type: application
version: "2.31.0"
appVersion: "1.31.0"
