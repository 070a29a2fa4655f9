{{- range $kind, $suffix := dict "workers" "worker" "gpuWorkers" "gpu-worker" }}
{{- $values := get $.Values $kind }}
{{- $autoscaled := ($values.autoscaling).enabled }}
{{- if or $autoscaled (gt (int $values.replicas) 0) }}
{{- $name := printf "%s-%s" (include "cohort.name" $) $suffix }}
{{- $group := dict "root" $ "name" $name "component" (lower $kind) }}
{{- $config := include "cohort.config.worker" (dict "root" $ "values" $values) }}
{{- $resources := dict "requests" (dict "cpu" (toString $values.cores) "memory" $values.memory) "limits" (dict "memory" $values.memory) }}
{{- $image := include "cohort.image" $ }}
{{- $readyPath := "/ready" }}
{{- if eq $kind "gpuWorkers" }}
{{- $readyPath = "/ready?gpu=required" }}
{{- /* The standard image has no GPU support. An image that is named for GPUs serves all pods. */}}
{{- if not (contains "gpu" (base $image)) }}
{{- $image = printf "%s-gpu:%v" $.Values.image.repository $.Values.image.tag }}
{{- end }}
{{- $_ := set $resources.limits ($values.resourceName | default "nvidia.com/gpu") $values.gpus }}
{{- end }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "cohort.labels" $ | nindent 4 }}
spec:
  serviceName: {{ $name }}
  {{- if not $autoscaled }}
  replicas: {{ $values.replicas }}
  {{- end }}
  podManagementPolicy: Parallel
  minReadySeconds: {{ dig "minReadySeconds" 35 $values }}
  selector:
    matchLabels: {{- include "cohort.selector" $group | nindent 6 }}
  template:
    {{- include "cohort.pod" (dict "root" $ "values" $values "component" $group.component "role" "worker"
          "file" (printf "%s.yaml" $kind) "config" $config "tokens" (list "worker-token")
          "probePort" "metrics" "readyPath" $readyPath "image" ($values.image | default $image)
          "ports" (dict "members" 7075 "serve" 7076 "gossip" 7072 "metrics" (splitList ":" (fromYaml $config).metrics | last))
          "resources" $resources) | nindent 4 }}
  volumeClaimTemplates:
    {{- include "cohort.claim" $values | nindent 4 }}
---
{{ include "cohort.budget" $group }}
{{- end }}
{{- end }}
