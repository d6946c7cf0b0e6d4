{{- $monitoring := .Values.monitoring }}
{{- $labels := merge (include "pgmesh.labels" . | fromYaml) $monitoring.labels }}
{{- if $monitoring.podMonitor }}
---
# The name becomes the job's, in which the alerts look for "pgmesh".
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ .Values.cluster }}-pgmesh
  labels: {{ toJson $labels }}
spec:
  selector: {{- include "pgmesh.memberSelector" . | nindent 4 }}
  podMetricsEndpoints:
    - port: http
      path: /metrics
      interval: {{ $monitoring.interval }}
      # The rules follow a member by its instance, and a pod's address changes.
      relabelings:
        - {action: replace, sourceLabels: [__meta_kubernetes_pod_name], targetLabel: instance}
        - {action: keep, sourceLabels: [__meta_kubernetes_pod_name], regex: .*-0}
{{- end }}
{{- if $monitoring.rules }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ .Values.cluster }}-pgmesh
  labels: {{ toJson $labels }}
spec: {{- .Files.Get "files/pgmesh.rules.yml" | fromYaml | toYaml | nindent 2 }}
{{- end }}
