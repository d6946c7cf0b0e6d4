{{/* "helm upgrade --reuse-values" passes none of a newer chart's defaults, so templates must work if a newer value is missing. */}}

{{- define "pgmesh.labels" -}}
{{ include "pgmesh.stableLabels" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service | quote }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" | quote }}
{{- end }}

{{/* A pod's labels omit the chart's version, so that a new version alone restarts nothing. Takes a list of the root, the role
and the user's labels, which cannot replace those that selectors use. */}}
{{- define "pgmesh.podLabels" -}}
{{- $own := dict "pgmesh/role" (index . 1) "app.kubernetes.io/component" (index . 1) }}
{{- merge (include "pgmesh.stableLabels" (first .) | fromYaml) $own (omit (index . 2 | default dict) "pgmesh/member" "pgmesh/reader") | toYaml }}
{{- end }}

{{- define "pgmesh.stableLabels" -}}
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

{{- define "pgmesh.namespaceVariable" -}}
{name: PGMESH_NAMESPACE, valueFrom: {fieldRef: {apiVersion: v1, fieldPath: metadata.namespace}}}
{{- end }}

{{/* The application's database, owner and password as JSON, or an empty object if the chart is not to create them. After a
rollback, the values have a password that the server refuses. So the Secret's stays until the one in the values changes. */}}
{{- define "pgmesh.application" -}}
{{- $given := .Values.application | default dict }}
{{- $password := $given.password | default .Values.applicationPassword }}
{{- if and (dig "enabled" true $given) (or $password .Values.existingSecrets) }}
{{- $checksum := sha256sum ($password | default "") }}
{{- $secret := dict }}
{{- if not .Values.existingSecrets }}{{ $secret = lookup "v1" "Secret" .Release.Namespace (printf "%s.app" .Values.cluster) }}{{ end }}
{{- if eq $checksum (dig "metadata" "annotations" "pgmesh/values-checksum" "" $secret) }}
{{- $password = dig "data" "password" "" $secret | b64dec | default $password }}
{{- end }}
{{- dict "database" ($given.database | default "app") "owner" ($given.owner | default "app") "password" $password
    "checksum" $checksum "secretUid" (dig "metadata" "uid" "" $secret) | toJson }}
{{- else }}{}{{ end }}
{{- end }}

{{/* A member's settings.conf, from a list of the root and the member. */}}
{{- define "pgmesh.settings" -}}
{{- $values := (first .).Values }}{{ $member := last . }}{{ $settings := dict }}
{{- range list $values.settings (get $values $member.role).settings $member.settings }}
{{- range $option, $value := . }}{{ $_ := set $settings $option $value }}{{ end }}
{{- end -}}
# Written by Helm.
{{ range $option, $value := $settings }}{{ include "pgmesh.line" (list $option $value) }}
{{ end }}
{{- if eq $member.role "database" }}
{{- range $values.pgHba }}{{ include "pgmesh.line" (list "pg_hba" .) }}
{{ end }}
{{- end }}
{{- end }}

{{/* The last value of an option, from a list of its name and the lines of a node.conf. */}}
{{- define "pgmesh.option" -}}
{{- regexFindAll (printf "(?m)^%s *=[^#\n]*" (first .)) (last .) -1 | last | default "" | splitList "=" | last | trimAll " '" }}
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
