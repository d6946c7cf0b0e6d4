{{- if and .Values.cluster (not .Values.existingSecrets) }}
{{- $cluster := .Values.cluster }}
{{- $secrets := dict (printf "%s.token" $cluster) (dict "token" (.Values.hostsToken | default "" | b64enc)) }}
{{- range $name, $member := .Values.members }}
{{- if not $member.external }}{{ $_ := set $secrets (printf "%s-%s" $cluster $name) $member.files }}{{ end }}
{{- end }}
{{- $application := include "pgmesh.application" . | fromJson }}
{{- with $application }}
{{- /* The host has no namespace, or the applications in a copy of the namespace would write to the original. */}}
{{- $host := printf "%s%s" $cluster (ternary "" "-rw" $.Values.port.enabled) }}
{{- $uri := printf "postgresql://%s:%s@%s:5432/%s" .owner (urlquery .password | replace "+" "%20") $host .database }}
{{- $data := dict }}
{{- range $key, $value := dict "username" .owner "password" .password "dbname" .database "host" $host "port" "5432" "uri" $uri }}
{{- $_ := set $data $key (b64enc $value) }}
{{- end }}
{{- $_ := set $secrets (printf "%s.app" $cluster) $data }}
{{- end }}
{{- range $name, $data := $secrets }}
---
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  namespace: {{ quote $.Release.Namespace }}
  labels: {{- include "pgmesh.labels" $ | nindent 4 }}
  {{- with get ($data | default dict) "pg.pass" }}
  annotations: {pgmesh/passwords-checksum: {{ sha256sum . | quote }}}
  {{- end }}
  {{- if eq $name (printf "%s.app" $cluster) }}
  annotations: {pgmesh/values-checksum: {{ quote $application.checksum }}}
  {{- end }}
data: {{ toJson $data }}
{{- end }}
{{- end }}
