{{/* All resource names start with the release name. */}}
{{- define "cohort.name" -}}
{{ .Release.Name | trunc 40 | trimSuffix "-" }}
{{- end }}

{{- define "cohort.labels" -}}
app.kubernetes.io/name: cohort
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{/* The DNS name of coordinator $i. Argument: dict "root" $ "i" $i. */}}
{{- define "cohort.host" -}}
{{ include "cohort.name" .root }}-coordinator-{{ .i }}.{{ include "cohort.name" .root }}-coordinator.{{ .root.Release.Namespace }}.svc
{{- end }}

{{/* A node's pod spec. Argument: dict "root" $ "image" … "kind" … "file" … "ports" … "resources" … "probes" …. */}}
{{- define "cohort.pod" -}}
terminationGracePeriodSeconds: 60
automountServiceAccountToken: false
{{- with .root.Values.image.pullSecrets }}
imagePullSecrets: {{ range . }}[{name: {{ . | quote }}}]{{ end }}
{{- end }}
securityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  seccompProfile: {type: RuntimeDefault}
containers:
  - name: cohort
    image: {{ .image | quote }}
    imagePullPolicy: {{ .root.Values.image.pullPolicy }}
    args: [{{ .kind }}, --config, {{ .file | quote }}, --node-id, $(NODE)]
    env:
      - name: NODE
        valueFrom: {fieldRef: {fieldPath: metadata.name}}
    {{- with .root.Values.secrets }}
    envFrom:
      {{- range . }}
      - secretRef: {name: {{ . | quote }}}
      {{- end }}
    {{- end }}
    ports:
      {{- range $name, $port := .ports }}
      - {name: {{ $name }}, containerPort: {{ $port }}}
      {{- end }}
    {{- with .probes }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
    resources: {{- toYaml .resources | nindent 6 }}
    securityContext:
      allowPrivilegeEscalation: false
      readOnlyRootFilesystem: true
      capabilities: {drop: [ALL]}
    volumeMounts:
      - {name: data, mountPath: /data}
      - {name: files, mountPath: /etc/cohort, readOnly: true}
      - {name: tmp, mountPath: /tmp}
volumes:
  - name: files
    configMap: {name: {{ include "cohort.name" .root }}-files}
  - name: tmp
    emptyDir: {}
{{- end }}

{{/* The volume claim for a node's data directory. Argument: dict "size" … "class" …. */}}
{{- define "cohort.claim" -}}
- metadata: {name: data}
  spec:
    accessModes: [ReadWriteOnce]
    {{- with .class }}
    storageClassName: {{ . | quote }}
    {{- end }}
    resources: {requests: {storage: {{ .size | quote }}}}
{{- end }}
