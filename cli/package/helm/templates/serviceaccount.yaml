{{- if (.Values.serviceAccount).create }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "cohort.serviceAccount" . | quote }}
  labels: {{- include "cohort.labels" . | nindent 4 }}
  {{- with .Values.serviceAccount.annotations }}
  annotations: {{- include "cohort.strings" . | nindent 4 }}
  {{- end }}
automountServiceAccountToken: false
{{- end }}
