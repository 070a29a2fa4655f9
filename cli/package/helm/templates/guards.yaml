{{- /* This file renders no object. It stops an unsafe installation or upgrade before Helm changes anything. */}}
{{- $auth := .Values.auth | default dict }}
{{- $mode := include "cohort.auth.mode" . }}
{{- $installed := include "cohort.auth.installedMode" . }}
{{- $steps := include "cohort.auth.steps" . }}

{{- /* Nodes that require TLS cannot talk to nodes without TLS, so an upgrade may only move to an adjacent mode. */}}
{{- if and (not $auth.mode) (has $installed (list "legacy" "disabled" "optional")) }}
{{- fail (printf "auth.mode is not set, and this installation accepts requests without a token. The default, required, would lock out its callers. Nothing was changed.\n%s" $steps) }}
{{- end }}
{{- if or (and (eq $installed "legacy") (ne $mode "disabled")) (and (eq $installed "disabled") (eq $mode "required")) }}
{{- fail (printf "auth.mode=%s skips a step: this installation runs without TLS, and the upgrade would split the cluster. Nothing was changed.\n%s" $mode $steps) }}
{{- end }}
{{- if and (eq $installed "required") (eq $mode "disabled") }}
{{- fail "auth.mode=disabled skips a step: this installation requires TLS, and the upgrade would split the cluster. Upgrade with auth.mode=optional first." }}
{{- end }}

{{- /* Every pod must have reached the mode "optional" or "disabled" before the next step starts. */}}
{{- if has (list $installed $mode) (list (list "disabled" "optional") (list "optional" "required")) }}
{{- range $suffix := list "coordinator" "worker" "gpu-worker" }}
{{- with lookup "apps/v1" "StatefulSet" $.Release.Namespace (printf "%s-%s" (include "cohort.name" $) $suffix) }}
{{- if or (lt (int (dig "status" "updatedReplicas" 0 .)) (int .spec.replicas)) (lt (int (dig "status" "observedGeneration" 0 .)) (int .metadata.generation)) }}
{{- fail (printf "auth.mode cannot change to %s yet, because the previous upgrade is still in progress. Wait for \"kubectl -n %s rollout status statefulset/%s\", and try again." $mode $.Release.Namespace .metadata.name) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- if and .Values.ingress.enabled (ne $mode "required") (not $auth.allowUnauthenticatedIngress) }}
{{- fail (printf "auth.mode=%s cannot be combined with an Ingress: anyone who reaches %s would be an admin. Set ingress.enabled=false, or accept the risk with auth.allowUnauthenticatedIngress=true." $mode .Values.ingress.host) }}
{{- end }}

{{- /* The config values override the generated configuration, so they could disable authentication unnoticed. */}}
{{- if ne $mode "disabled" }}
{{- range $kind := list "coordinators" "workers" "gpuWorkers" }}
{{- $tls := ((get $.Values $kind).config).tls | default dict }}
{{- if and (hasKey $tls "mode") (ne (toString $tls.mode) (ternary "on" "both" (eq $mode "required"))) }}
{{- fail (printf "%s.config.tls.mode conflicts with auth.mode=%s. Remove the key, and select the mode with auth.mode." $kind $mode) }}
{{- end }}
{{- end }}
{{- end }}
