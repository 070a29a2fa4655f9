{{- if .Values.ingress.enabled }}
{{- $name := include "cohort.name" . }}
{{- /* By default, nginx rejects uploads above 1 MB, and stores each upload before cohort can check its token. */}}
{{- $defaults := dict "nginx.ingress.kubernetes.io/proxy-body-size" "0" "nginx.ingress.kubernetes.io/proxy-request-buffering" "off" }}
{{- if and (eq (include "cohort.auth.mode" .) "required") (not (include "cohort.auth.plainAPI" .)) }}
{{- $_ := set $defaults "nginx.ingress.kubernetes.io/backend-protocol" "HTTPS" }}
{{- end }}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: {{ $name }}
  labels: {{- include "cohort.labels" . | nindent 4 }}
  annotations: {{- include "cohort.strings" (merge (deepCopy (.Values.ingress.annotations | default dict)) $defaults) | nindent 4 }}
spec:
  {{- with .Values.ingress.className }}
  ingressClassName: {{ . }}
  {{- end }}
  {{- with .Values.ingress.tlsSecret }}
  tls: [{hosts: [{{ $.Values.ingress.host | quote }}], secretName: {{ . | quote }}}]
  {{- end }}
  rules:
    - host: {{ .Values.ingress.host | quote }}
      http:
        paths:
          - path: /
            pathType: Prefix
            backend: {service: {name: {{ $name }}, port: {name: http}}}
{{- end }}
