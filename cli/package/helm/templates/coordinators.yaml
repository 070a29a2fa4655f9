{{- $name := printf "%s-coordinator" (include "cohort.name" .) }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "cohort.labels" . | nindent 4 }}
spec:
  serviceName: {{ $name }}
  replicas: {{ .Values.coordinators.replicas }}
  podManagementPolicy: Parallel   # a coordinator is not ready until it has found the others
  selector:
    matchLabels: {{- include "cohort.labels" . | nindent 6 }}
      app.kubernetes.io/component: coordinator
  template:
    metadata:
      labels: {{- include "cohort.labels" . | nindent 8 }}
        app.kubernetes.io/component: coordinator
      annotations:
        checksum/files: {{ toJson .Values.coordinators | sha256sum }}
    spec:
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- include "cohort.labels" . | nindent 20 }}
                    app.kubernetes.io/component: coordinator
      {{- $live := dict "httpGet" (dict "path" "/live" "port" "http") "periodSeconds" 10 "timeoutSeconds" 5 "failureThreshold" 6 }}
      {{- $ready := dict "httpGet" (dict "path" "/ready" "port" "http") "periodSeconds" 5 "timeoutSeconds" 5 }}
      {{- include "cohort.pod" (dict "root" . "kind" "coordinator" "file" "/etc/cohort/$(NODE).yaml"
            "image" (printf "%s:%s" .Values.image.repository .Values.image.tag)
            "ports" (dict "http" 7070 "raft" 7071 "gossip" 7072 "stream" 7073 "routes" 7074)
            "resources" .Values.coordinators.resources "probes" (dict "livenessProbe" $live "readinessProbe" $ready)) | nindent 6 }}
  volumeClaimTemplates:
    {{- include "cohort.claim" (dict "size" .Values.coordinators.storage "class" .Values.coordinators.storageClass) | nindent 4 }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  labels: {{- include "cohort.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "cohort.labels" . | nindent 6 }}
      app.kubernetes.io/component: coordinator
