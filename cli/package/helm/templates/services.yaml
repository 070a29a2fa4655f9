{{- $name := include "cohort.name" . }}
{{- /* Coordinators use this headless Service to find each other before they are ready. */}}
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-coordinator
  labels: {{- include "cohort.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "cohort.labels" . | nindent 4 }}
    app.kubernetes.io/component: coordinator
  ports:
    - {name: http, port: 7070}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{- include "cohort.labels" . | nindent 4 }}
  {{- with .Values.service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  selector: {{- include "cohort.labels" . | nindent 4 }}
    app.kubernetes.io/component: coordinator
  ports:
    - {name: http, port: 7070, targetPort: http}
