{{/* The pods' templates omit the chart's version, so that a new version alone restarts nothing. */}}
{{- define "pgmesh.labels" -}}
app.kubernetes.io/name: pgmesh
app.kubernetes.io/instance: {{ .Release.Name | quote }}
pgmesh/cluster: {{ .Values.cluster | quote }}
{{- end }}

{{- define "pgmesh.memberSelector" -}}
matchLabels: {pgmesh/cluster: {{ .Values.cluster | quote }}}
matchExpressions: [{key: pgmesh/member, operator: Exists}]
{{- end }}

{{/* What all pods share. Pod Security "restricted" accepts it. */}}
{{- define "pgmesh.pod" -}}
{{- $context := dict "runAsNonRoot" true "fsGroupChangePolicy" "OnRootMismatch" "seccompProfile" (dict "type" "RuntimeDefault") -}}
{{- range $key, $value := .Values.podSecurityContext }}
{{- if not (kindIs "invalid" $value) }}{{ $_ := set $context $key $value }}{{ end }}
{{- end -}}
securityContext: {{ toJson $context }}
imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
enableServiceLinks: false
{{- end }}

{{- define "pgmesh.container" -}}
image: {{ .Values.image | quote }}
imagePullPolicy: {{ .Values.imagePullPolicy }}
workingDir: /
securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
{{- end }}

{{/* A setting's value as text. YAML turns on and off into booleans, and Helm prints large numbers with an exponent. */}}
{{- define "pgmesh.text" -}}
{{- if kindIs "bool" . }}{{ ternary "on" "off" . }}{{ else if kindIs "string" . }}{{ . }}{{ else }}{{ toJson . }}{{ end }}
{{- end }}

{{/* One line of node.conf, from a list of the option and its value. */}}
{{- define "pgmesh.line" -}}
{{ index . 0 }} = '{{ include "pgmesh.text" (index . 1) | replace "'" "''" }}'
{{- end }}

{{/* The names of the members' pods, as a JSON list, from a list of the root and the roles to include. */}}
{{- define "pgmesh.podNames" -}}
{{- $root := first . }}{{ $roles := rest . }}{{ $pods := list }}
{{- range $name, $member := $root.Values.members }}
{{- if and (has $member.role $roles) (not $member.external) }}
{{- $pods = append $pods (printf "%s-%s-0" $root.Values.cluster $name) }}
{{- end }}
{{- end }}
{{- toJson $pods }}
{{- end }}

{{/* Binds the Role of a given name to the ServiceAccount of that name, from a list of the root and the name. */}}
{{- define "pgmesh.roleBinding" -}}
{{- $root := first . -}}
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ last . }}
  labels: {{- include "pgmesh.labels" $root | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ last . }}}
subjects: [{kind: ServiceAccount, name: {{ last . }}, namespace: {{ quote $root.Release.Namespace }}}]
{{- end }}
