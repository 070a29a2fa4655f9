{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "cohort.name" . }}
  labels: {{- include "cohort.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "cohort.labels" . | nindent 6 }}
  policyTypes: [Ingress]
  ingress:
    - from:   # nodes can reach each other on all ports
        - podSelector:
            matchLabels: {{- include "cohort.labels" . | nindent 14 }}
    - ports:  # the API, and the workers' metrics
        - {port: 7070, protocol: TCP}
        - {port: 7080, protocol: TCP}
      {{- with .Values.networkPolicy.from }}
      from: {{- toYaml . | nindent 8 }}
      {{- end }}
{{- end }}
