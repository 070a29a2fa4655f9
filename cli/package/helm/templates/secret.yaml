{{- if and (ne (include "cohort.auth.mode" .) "disabled") (not (.Values.auth).existingSecret) }}
{{- $name := include "cohort.auth.secret" . }}
{{- $installed := (lookup "v1" "Secret" .Release.Namespace $name).data | default dict }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  labels: {{- include "cohort.labels" . | nindent 4 }}
  annotations:
    helm.sh/resource-policy: keep   # like the volumes, the tokens outlive "helm uninstall"
    kubernetes.io/description: >-
      "helm upgrade" keeps these tokens. Argo CD and "helm template" cannot read them, and generate new tokens
      on every render. Set auth.existingSecret there.
type: Opaque
data:
  {{- range list "admin-token" "coordinator-token" "worker-token" }}
  {{ . }}: {{ get $installed . | default (randAlphaNum 48 | b64enc) | quote }}
  {{- end }}
{{- end }}
