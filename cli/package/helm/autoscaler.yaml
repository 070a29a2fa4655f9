# An example that scales the workers of the release "cohort" with the number of pending tasks.
#
# 1. Install the chart with workers.autoscaling.enabled=true.
# 2. Let Prometheus scrape /metrics on every coordinator pod, with a viewer token. Only the leader exports the metric.
# 3. Publish the metric with this rule of prometheus-adapter:
#
#      externalRules:
#        - seriesQuery: cohort_scheduler_tasks
#          resources: {overrides: {namespace: {resource: namespace}}}
#          metricsQuery: sum(max by (state) (<<.Series>>{<<.LabelMatchers>>}))
#
# 4. Run: kubectl -n learning apply -f autoscaler.yaml
#
# To scale GPU workers that have a pool, set gpuWorkers.autoscaling.enabled=true, and apply a copy of this file. In the copy,
# replace cohort-worker with cohort-gpu-worker, and select the pool with {key: pool, operator: In, values: [NAME]}.
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: cohort-worker
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: StatefulSet, name: cohort-worker}
  minReplicas: 2
  maxReplicas: 8
  metrics:
    - type: External
      external:
        metric:
          name: cohort_scheduler_tasks
          selector:
            matchExpressions:
              # Pending tasks are "waiting" or "tried_again". Without "placed", the autoscaler would remove busy workers.
              - {key: state, operator: In, values: [waiting, tried_again, placed]}
              # These workers cannot run the tasks of a pool. Prometheus treats the other tasks' empty label as absent.
              - {key: pool, operator: DoesNotExist}
        target: {type: AverageValue, averageValue: "1"}   # tasks per worker; a model replica counts as a task
  behavior:
    scaleDown:
      stabilizationWindowSeconds: 600
      policies: [{type: Pods, value: 1, periodSeconds: 60}]   # model replicas move before the next worker stops
