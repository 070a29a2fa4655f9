{{/* The authentication mode: required, optional or disabled. */}}
{{- define "cohort.auth.mode" -}}
{{ (.Values.auth).mode | default "required" }}
{{- end }}

{{/* The name of the Secret that holds the tokens. */}}
{{- define "cohort.auth.secret" -}}
{{ (.Values.auth).existingSecret | default (printf "%s-auth" (include "cohort.name" .)) }}
{{- end }}

{{/* "true" if the API accepts plain connections that carry a token, and otherwise empty. */}}
{{- define "cohort.auth.plainAPI" -}}
{{- $value := (.Values.auth).plainAPI }}
{{- if and (eq (include "cohort.auth.mode" .) "required") (ternary $value .Values.ingress.enabled (kindIs "bool" $value)) }}true{{ end }}
{{- end }}

{{/*
The mode of the installed release. It is "legacy" for the chart 1.0.0, which had no authentication. It is empty for a new
installation, and whenever Helm renders without a cluster, as under Argo CD. The ConfigMap is the fallback because
administrators delete and recreate a StatefulSet to resize its volumes.
*/}}
{{- define "cohort.auth.installedMode" -}}
{{- $name := include "cohort.name" . }}
{{- with or (lookup "apps/v1" "StatefulSet" .Release.Namespace (printf "%s-coordinator" $name)) (lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-files" $name)) }}
{{- dig "metadata" "annotations" "cohort/auth-mode" "legacy" . }}
{{- end }}
{{- end }}

{{- define "cohort.auth.steps" -}}
To enable authentication, run one "helm upgrade --reuse-values --wait" for each step:
  1. --set auth.mode=disabled, together with the new image. To keep running without authentication, stop here.
  2. --set auth.mode=optional. Then give every application a token.
  3. --set auth.mode=required
With an Ingress, steps 1 and 2 also need --set auth.allowUnauthenticatedIngress=true. See "cohort docs kubernetes".
{{- end }}
