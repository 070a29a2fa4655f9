{{/* The DNS suffix of the Services in the release's namespace. */}}
{{- define "cohort.domain" -}}
{{ .Release.Namespace }}.svc{{ with .Values.clusterDomain }}.{{ . }}{{ end }}
{{- end }}

{{/* The DNS name of coordinator $i. Argument: dict "root" $ "i" $i. */}}
{{- define "cohort.host" -}}
{{ include "cohort.name" .root }}-coordinator-{{ .i }}.{{ include "cohort.name" .root }}-coordinator.{{ include "cohort.domain" .root }}
{{- end }}

{{/* The API addresses of all coordinators, as a JSON list. */}}
{{- define "cohort.addresses" -}}
{{- $all := list }}
{{- range $i := until (int .Values.coordinators.replicas) }}
{{- $all = append $all (printf "%s:7070" (include "cohort.host" (dict "root" $ "i" $i))) }}
{{- end }}
{{- toJson $all }}
{{- end }}

{{/* The configuration keys that all nodes have. Argument: dict "root" $ "role" …. */}}
{{- define "cohort.config.node" -}}
{{- $mode := include "cohort.auth.mode" .root }}
data_dir: /data
gossip: 0.0.0.0:7072
{{- if eq $mode "disabled" }}
insecure: true
tls: {mode: "off"}
{{- else }}
join_token: file:/etc/cohort-auth/{{ .role }}-token
tls: {mode: {{ ternary "on" "both" (eq $mode "required") | quote }}}
{{- end }}
{{- end }}

{{/*
The configuration file of coordinator $i. If authentication is required, several coordinators all have the same join list, and
the first bootstraps the cluster only if all are empty. Otherwise the first coordinator has no join list. If it loses its data,
the others add it back. Argument: dict "root" $ "i" $i.
*/}}
{{- define "cohort.config.coordinator" -}}
{{- $root := .root }}
{{- $file := include "cohort.config.node" (dict "root" $root "role" "coordinator") | fromYaml }}
{{- $file = merge $file (dict "http" "0.0.0.0:7070" "raft" "0.0.0.0:7071" "stream" "0.0.0.0:7073" "routes" "0.0.0.0:7074" "advertise" (include "cohort.host" .)) }}
{{- $all := include "cohort.addresses" $root | fromJsonArray }}
{{- if and (gt (len $all) 1) (eq (include "cohort.auth.mode" $root) "required") }}
{{- $_ := set $file "join" $all }}
{{- else if ne (int .i) 0 }}
{{- $_ := set $file "join" (without $all (index $all .i)) }}
{{- end }}
{{- if include "cohort.auth.plainAPI" $root }}
{{- $_ := set $file.tls "plain_api" true }}
{{- end }}
{{- $file = merge (deepCopy ($root.Values.coordinators.config | default dict)) $file }}
{{- if ne (include "cohort.auth.mode" $root) "disabled" }}
{{- $tokens := dict }}
{{- range list "admin" "coordinator" "worker" }}
{{- $_ := set $tokens . (printf "file:/etc/cohort-auth/%s-token" .) }}
{{- end }}
{{- $file = merge $file (dict "static_tokens" $tokens) }}
{{- $service := include "cohort.name" $root }}
{{- $qualified := printf "%s.%s" $service $root.Release.Namespace }}
{{- $names := list $service $qualified (printf "%s.svc" $qualified) (printf "%s.svc.%s" $qualified ($root.Values.clusterDomain | default "cluster.local")) }}
{{- $_ := set $file.tls "names" (concat $names ($file.tls.names | default list) | uniq) }}
{{- end }}
{{- toYaml $file }}
{{- end }}

{{/* The configuration file of a group of workers. Argument: dict "root" $ "values" …. */}}
{{- define "cohort.config.worker" -}}
{{- $file := include "cohort.config.node" (dict "root" .root "role" "worker") | fromYaml }}
{{- $file = merge $file (dict "listen" "0.0.0.0:7075" "serve" "0.0.0.0:7076" "metrics" "0.0.0.0:7080") }}
{{- $_ := set $file "coordinators" (include "cohort.addresses" .root | fromJsonArray) }}
{{- $_ := set $file "cores" (int .values.cores) }}
{{- with .values.pool }}
{{- $_ := set $file "pool" (toString .) }}
{{- end }}
{{- toYaml (merge (deepCopy (.values.config | default dict)) $file) }}
{{- end }}
