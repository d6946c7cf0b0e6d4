{{- if .Values.cluster }}
{{- $name := printf "%s-upgrade" .Values.cluster }}
{{- $pods := include "pgmesh.podNames" (list . "database" "witness") }}
{{- $application := include "pgmesh.application" . | fromJson }}
{{- $keepsPassword := and $application (not .Values.existingSecrets) }}
{{- $portSettings := list }}
{{- if .Values.port.enabled }}
{{- range $option, $value := .Values.port.settings }}
{{- $portSettings = append $portSettings (printf "%s=%s" $option (include "pgmesh.text" $value)) }}
{{- end }}
{{- end }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  labels: {{- include "pgmesh.labels" . | nindent 4 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  labels: {{- include "pgmesh.labels" . | nindent 4 }}
rules:
  - {apiGroups: [apps], resources: [statefulsets], verbs: [list]}
  - {apiGroups: [""], resources: [pods], verbs: [list]}
  - {apiGroups: [""], resources: [pods], resourceNames: {{ $pods }}, verbs: [delete, patch]}
  - {apiGroups: [""], resources: [pods/log], resourceNames: {{ $pods }}, verbs: [get]}
  - {apiGroups: [""], resources: [pods/eviction], resourceNames: {{ $pods }}, verbs: [create]}
  {{- if $keepsPassword }}
  - {apiGroups: [""], resources: [secrets], resourceNames: [{{ .Values.cluster }}.app, {{ .Values.cluster }}.app-latest], verbs: [get, patch]}
  {{- end }}
{{- with $application.secretUid }}
---
# A rollback leaves this hook as it is. Its owner takes it along when the release is uninstalled.
apiVersion: v1
kind: Secret
metadata:
  name: {{ $.Values.cluster }}.app-latest
  labels: {{- include "pgmesh.labels" $ | nindent 4 }}
  annotations: {helm.sh/hook: pre-upgrade}
  ownerReferences: [{apiVersion: v1, kind: Secret, name: {{ $.Values.cluster }}.app, uid: {{ quote . }}}]
data: {password: {{ b64enc $application.password | quote }}}
{{- end }}
---
{{ include "pgmesh.roleBinding" (list . $name) }}
---
# It runs the new image, so an image that cannot be pulled replaces no member.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}
  labels: {{- include "pgmesh.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: post-upgrade,post-rollback
    helm.sh/hook-delete-policy: before-hook-creation
    helm.sh/hook-output-log-policy: hook-failed
    # Argo CD would run a post-upgrade hook only once all pods are ready, which after a bad commit depends on this Job.
    argocd.argoproj.io/hook: Sync
    argocd.argoproj.io/hook-delete-policy: BeforeHookCreation
spec:
  podFailurePolicy:
    rules: [{action: FailJob, onExitCodes: {containerName: upgrade, operator: In, values: [3]}}]
  activeDeadlineSeconds: {{ int .Values.upgrade.timeoutSeconds }}
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      labels: {{- include "pgmesh.podLabels" (list . "upgrade" .Values.upgrade.podLabels) | nindent 8 }}
      {{- with .Values.upgrade.podAnnotations }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      {{- include "pgmesh.pod" . | nindent 6 }}
      serviceAccountName: {{ $name }}
      restartPolicy: Never
      terminationGracePeriodSeconds: 1
      tolerations: {{ toJson .Values.database.tolerations }}
      nodeSelector: {{ toJson .Values.database.nodeSelector }}
      containers:
        - name: upgrade
          {{- include "pgmesh.container" . | nindent 10 }}
          # Kubernetes expands "$(NAME)" in a command, and "$$" stands for "$".
          command: [sh, -c, {{ .Files.Get "files/upgrade.sh" | replace "$" "$$" | toJson }}, upgrade, {{ quote .Release.Namespace }}, {{ quote .Values.cluster }}]
          args:
            {{- range $member, $values := .Values.members }}
            {{- if not $values.external }}
            - {{ $.Values.cluster }}-{{ $member }}-0={{ include "pgmesh.settings" (list $ $values) | sha256sum }}
            {{- end }}
            {{- end }}
          resources: {{ .Values.upgrade.resources | default (dict "requests" (dict "cpu" "10m" "memory" "32Mi")) | toJson }}
          env:
            - {name: KEEP_PASSWORD, value: {{ if $keepsPassword }}"on"{{ else }}"off"{{ end }}}
          {{- with $portSettings }}
            - {name: PORT_SETTINGS, value: {{ join "\n" . | replace "$" "$$" | toJson }}}
          volumeMounts:
            - {name: scratch, mountPath: /scratch}
            - {name: token, mountPath: /token, readOnly: true}
      volumes:
        - {name: scratch, emptyDir: {}}
        - {name: token, secret: {secretName: {{ $.Values.cluster }}.token, defaultMode: 288}}
          {{- end }}
{{- end }}
