{{/*
"helm upgrade --reuse-values" replaces values.yaml with the values of the installed chart. A template must therefore
work when a value that the chart 1.0.0 lacked is absent, and repeats that value's default.
*/}}

{{/* All resource names start with the release name. */}}
{{- define "cohort.name" -}}
{{ .Release.Name | trunc 40 | trimSuffix "-" }}
{{- end }}

{{- define "cohort.labels" -}}
app.kubernetes.io/name: cohort
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{/* The labels that select one kind of pod. Argument: dict "root" $ "component" …. */}}
{{- define "cohort.selector" -}}
{{ include "cohort.labels" .root }}
app.kubernetes.io/component: {{ .component }}
{{- end }}

{{- define "cohort.image" -}}
{{ .Values.image.repository }}:{{ .Values.image.tag }}
{{- end }}

{{/* The name of the pods' ServiceAccount. It is empty if the pods use the namespace's default account. */}}
{{- define "cohort.serviceAccount" -}}
{{- $account := .Values.serviceAccount | default dict }}
{{- $account.name | default (ternary (include "cohort.name" .) "" (not (empty $account.create))) }}
{{- end }}

{{/* The volume claim for a node's data directory. Argument: the values of the coordinators or workers. */}}
{{- define "cohort.claim" -}}
- metadata: {name: data}
  spec:
    accessModes: [ReadWriteOnce]
    {{- with .storageClass }}
    storageClassName: {{ . | quote }}
    {{- end }}
    resources: {requests: {storage: {{ .storage | quote }}}}
{{- end }}

{{/* A disruption budget that lets a drain evict one pod at a time. Argument: dict "root" $ "name" … "component" …. */}}
{{- define "cohort.budget" -}}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .name }}
  labels: {{- include "cohort.labels" .root | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "cohort.selector" . | nindent 6 }}
{{- end }}
