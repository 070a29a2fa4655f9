{{- /* The first coordinator bootstraps the cluster, and the others join it. If it later loses its data, the others add it back. */ -}}
{{- $root := . }}
{{- $all := list }}
{{- range $i := until (int .Values.coordinators.replicas) }}
{{- $all = append $all (printf "%s:7070" (include "cohort.host" (dict "root" $root "i" $i))) }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "cohort.name" . }}-files
  labels: {{- include "cohort.labels" . | nindent 4 }}
data:
  {{- range $i := until (int .Values.coordinators.replicas) }}
  {{- $file := dict "data_dir" "/data" "http" "0.0.0.0:7070" "raft" "0.0.0.0:7071" "gossip" "0.0.0.0:7072" "stream" "0.0.0.0:7073" "routes" "0.0.0.0:7074" "insecure" true "advertise" (include "cohort.host" (dict "root" $root "i" $i)) }}
  {{- if gt $i 0 }}
  {{- $_ := set $file "join" (without $all (index $all $i)) }}
  {{- end }}
  {{ include "cohort.name" $root }}-coordinator-{{ $i }}.yaml: | {{- toYaml (merge (deepCopy $root.Values.coordinators.config) $file) | nindent 4 }}
  {{- end }}
  {{- range $kind := list "workers" "gpuWorkers" }}
  {{- $of := get $root.Values $kind }}
  {{- $file := dict "data_dir" "/data" "coordinators" $all "insecure" true "cores" (int $of.cores) "listen" "0.0.0.0:7075" "serve" "0.0.0.0:7076" "gossip" "0.0.0.0:7072" "metrics" "0.0.0.0:7080" }}
  {{ $kind }}.yaml: | {{- toYaml (merge (deepCopy $of.config) $file) | nindent 4 }}
  {{- end }}
