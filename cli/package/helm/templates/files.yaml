apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "cohort.name" . }}-files
  labels: {{- include "cohort.labels" . | nindent 4 }}
  annotations:
    cohort/auth-mode: {{ include "cohort.auth.mode" . }}
data:
  {{- range $i := until (int .Values.coordinators.replicas) }}
  {{ include "cohort.name" $ }}-coordinator-{{ $i }}.yaml: | {{- include "cohort.config.coordinator" (dict "root" $ "i" $i) | nindent 4 }}
  {{- end }}
  {{- range $kind := list "workers" "gpuWorkers" }}
  {{ $kind }}.yaml: | {{- include "cohort.config.worker" (dict "root" $ "values" (get $.Values $kind)) | nindent 4 }}
  {{- end }}
