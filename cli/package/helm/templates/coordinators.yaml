{{- $name := printf "%s-coordinator" (include "cohort.name" .) }}
{{- $values := .Values.coordinators }}
{{- $group := dict "root" . "name" $name "component" "coordinator" }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "cohort.labels" . | nindent 4 }}
  annotations:
    cohort/auth-mode: {{ include "cohort.auth.mode" . }}
spec:
  serviceName: {{ $name }}
  replicas: {{ $values.replicas }}
  podManagementPolicy: Parallel   # a coordinator is not ready until it has found the others
  minReadySeconds: {{ dig "minReadySeconds" 35 $values }}
  selector:
    matchLabels: {{- include "cohort.selector" $group | nindent 6 }}
  template:
    {{- /*
    /serving first succeeds when a new pod has caught up with the leader and votes, so rolling upgrades and drains keep the quorum.
    Unlike /ready, it keeps succeeding without a quorum, so the Service keeps serving predictions.
    */}}
    {{- include "cohort.pod" (dict "root" . "values" $values "component" "coordinator" "role" "coordinator"
          "file" "$(NODE).yaml" "config" (include "cohort.config.coordinator" (dict "root" . "i" 0))
          "tokens" (list "admin-token" "coordinator-token" "worker-token")
          "probePort" "http" "readyPath" "/serving" "image" (include "cohort.image" .)
          "ports" (dict "http" 7070 "raft" 7071 "gossip" 7072 "stream" 7073 "routes" 7074)
          "resources" $values.resources) | nindent 4 }}
  volumeClaimTemplates:
    {{- include "cohort.claim" $values | nindent 4 }}
---
{{ include "cohort.budget" $group }}
