{{/*
A node's pod template. The argument is a dict:
  root       the chart's root context
  values     the values of the coordinators or workers
  component  the value of the label app.kubernetes.io/component
  role       coordinator or worker
  file       the name of the configuration file
  config     the text of the configuration; a change replaces the pods
  tokens     the keys of the Secret that the pod may read
  probePort, readyPath, image, ports, resources
*/}}
{{- define "cohort.pod" -}}
{{- $all := .root.Values }}
{{- $mode := include "cohort.auth.mode" .root -}}
metadata:
  labels: {{- merge (include "cohort.selector" . | fromYaml) ($all.podLabels | default dict) | include "cohort.strings" | nindent 4 }}
  annotations: {{- merge (dict "checksum/files" (sha256sum .config)) ($all.podAnnotations | default dict) | include "cohort.strings" | nindent 4 }}
spec:
  terminationGracePeriodSeconds: 60
  automountServiceAccountToken: false
  {{- with include "cohort.serviceAccount" .root }}
  serviceAccountName: {{ . | quote }}
  {{- end }}
  {{- with $all.image.pullSecrets }}
  imagePullSecrets:
    {{- range . }}
    - name: {{ . | quote }}
    {{- end }}
  {{- end }}
  {{- with .values.runtimeClassName }}
  runtimeClassName: {{ . | quote }}
  {{- end }}
  {{- with .values.nodeSelector }}
  nodeSelector: {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- with .values.tolerations }}
  tolerations: {{- toYaml . | nindent 4 }}
  {{- end }}
  affinity:
    {{- if .values.affinity }}
    {{- toYaml .values.affinity | nindent 4 }}
    {{- else }}
    podAntiAffinity:
      preferredDuringSchedulingIgnoredDuringExecution:
        - weight: 100
          podAffinityTerm:
            topologyKey: kubernetes.io/hostname
            labelSelector:
              matchLabels: {{- include "cohort.selector" . | nindent 16 }}
    {{- end }}
  securityContext:
    runAsNonRoot: true
    runAsUser: 65532
    runAsGroup: 65532
    fsGroup: 65532
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile: {type: RuntimeDefault}
  containers:
    - name: cohort
      image: {{ .image | quote }}
      imagePullPolicy: {{ $all.image.pullPolicy }}
      args: [{{ .role }}, --config, "/etc/cohort/{{ .file }}", --node-id, $(NODE)]
      env:
        - name: NODE
          valueFrom: {fieldRef: {fieldPath: metadata.name}}
      {{- with $all.secrets }}
      envFrom:
        {{- range . }}
        - secretRef: {name: {{ . | quote }}}
        {{- end }}
      {{- end }}
      ports:
        {{- range $name, $port := .ports }}
        - {name: {{ $name }}, containerPort: {{ $port }}}
        {{- end }}
      {{- /* In the mode "optional", a node may not have a certificate yet. */}}
      {{- $scheme := ternary "HTTPS" "HTTP" (eq $mode "required") }}
      {{- /* A node opens its ports only after it has joined the cluster, so the startup probe allows 30 minutes. */}}
      startupProbe:
        httpGet: {path: /live, port: {{ .probePort }}, scheme: {{ $scheme }}}
        periodSeconds: 2
        timeoutSeconds: 5
        failureThreshold: 900
      livenessProbe:
        httpGet: {path: /live, port: {{ .probePort }}, scheme: {{ $scheme }}}
        periodSeconds: 10
        timeoutSeconds: 5
        failureThreshold: 6
      readinessProbe:
        httpGet: {path: {{ .readyPath | quote }}, port: {{ .probePort }}, scheme: {{ $scheme }}}
        periodSeconds: 5
        timeoutSeconds: 5
      {{- /* The pause lets the Service drop the pod first. The image has no shell, and the sleep action needs Kubernetes 1.30. */}}
      {{- if and (eq .role "coordinator") (semverCompare ">=1.30-0" .root.Capabilities.KubeVersion.Version) }}
      lifecycle: {preStop: {sleep: {seconds: 5}}}
      {{- end }}
      resources: {{- toYaml .resources | nindent 8 }}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: {drop: [ALL]}
      volumeMounts:
        - {name: data, mountPath: /data}
        - {name: files, mountPath: /etc/cohort, readOnly: true}
        - {name: tmp, mountPath: /tmp}
        {{- if ne $mode "disabled" }}
        - {name: auth, mountPath: /etc/cohort-auth, readOnly: true}
        {{- end }}
        {{- with $all.extraVolumeMounts }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumes:
    - name: files
      configMap: {name: {{ include "cohort.name" .root }}-files}
    - name: tmp
      emptyDir: {}
    {{- if ne $mode "disabled" }}
    - name: auth
      secret:
        secretName: {{ include "cohort.auth.secret" .root | quote }}
        defaultMode: 288   # 0440
        items:
          {{- range .tokens }}
          - {key: {{ . }}, path: {{ . }}}
          {{- end }}
    {{- end }}
    {{- with $all.extraVolumes }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}

{{/* A map of labels or annotations. The values are quoted, because --set parses "true" and "7070" as other types. */}}
{{- define "cohort.strings" -}}
{{- $quoted := dict }}
{{- range $key, $value := . }}
{{- $_ := set $quoted $key (toString $value) }}
{{- end }}
{{- toYaml $quoted }}
{{- end }}
