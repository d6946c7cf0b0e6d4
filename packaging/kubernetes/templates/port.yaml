{{- $cluster := .Values.cluster }}
{{- $port := .Values.port }}
# The join token of application hosts, for the pods below and for sidecars.
apiVersion: v1
kind: Secret
metadata:
  name: {{ $cluster }}.token
  labels: {{- include "pgmesh.labels" . | nindent 4 }}
data: {token: {{ .Values.hostsToken | default "" | b64enc | quote }}}
{{- if $port.enabled }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ quote $cluster }}
  labels: {{- include "pgmesh.labels" . | nindent 4 }}
spec:
  selector: {pgmesh/cluster: {{ quote $cluster }}, pgmesh/role: port}
  internalTrafficPolicy: {{ ternary "Local" "Cluster" $port.everyNode }}
  ports:
    - {name: primary, port: 5432}
    - {name: replicas, port: 5433}
---
apiVersion: apps/v1
kind: {{ ternary "DaemonSet" "Deployment" $port.everyNode }}
metadata:
  name: {{ $cluster }}-port
  labels: {{- include "pgmesh.labels" . | nindent 4 }}
spec:
  {{- if not $port.everyNode }}
  replicas: {{ $port.replicas }}
  {{- end }}
  {{ ternary "updateStrategy" "strategy" $port.everyNode }}: {type: RollingUpdate, rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}
  selector:
    matchLabels: {pgmesh/cluster: {{ quote $cluster }}, pgmesh/role: port}
  template:
    metadata:
      labels:
        {{- include "pgmesh.labels" . | nindent 8 }}
        pgmesh/role: port
      annotations: {pgmesh/token-checksum: {{ .Values.hostsToken | default "" | sha256sum | quote }}}
    spec:
      {{- include "pgmesh.pod" . | nindent 6 }}
      automountServiceAccountToken: false
      priorityClassName: {{ quote $port.priorityClassName }}
      tolerations: {{ toJson $port.tolerations }}
      nodeSelector: {{ toJson $port.nodeSelector }}
      {{- if not $port.everyNode }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              matchLabelKeys: [pod-template-hash]
              labelSelector:
                matchLabels: {pgmesh/cluster: {{ quote $cluster }}, pgmesh/role: port}
          # A pod that dies with the primary's node cannot reset its clients' connections.
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {pgmesh/cluster: {{ quote $cluster }}, pgmesh/role: database}
        # These pods can be scheduled before the database servers are, so they also avoid those sites. Members that were
        # added later have no vote in the values, and are left out so that adding one does not replace these pods.
        {{- $sites := list }}
        {{- range .Values.members }}{{ if and .votes (eq .role "database") }}{{ $sites = append $sites .site }}{{ end }}{{ end }}
        {{- if $sites }}
        nodeAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 50
              preference:
                matchExpressions: [{key: {{ quote .Values.siteLabel }}, operator: NotIn, values: {{ $sites | uniq | toJson }}}]
        {{- end }}
      {{- end }}
      containers:
        - name: port
          {{- include "pgmesh.container" . | nindent 10 }}
          args:
            - host
            - /token/token
            - --local-port
            - "5432"
            - --set
            - local_port_replicas=5433
            - --set
            - local_port_listen=*
            {{- range $option, $value := $port.settings }}
            - --set
            - {{ printf "%s=%s" $option (include "pgmesh.text" $value) | replace "$" "$$" | quote }}
            {{- end }}
          resources: {{ toJson $port.resources }}
          # Only the start is checked: during a failover the port must stay in the Service, to hold new connections.
          startupProbe:
            exec: {command: [pgmesh, where]}
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 900
          # The nodes need a moment to take the pod out of the Service.
          lifecycle: {preStop: {sleep: {seconds: 3}}}
          volumeMounts:
            - {name: state, mountPath: /var/lib/pgmesh}
            - {name: token, mountPath: /token, readOnly: true}
      volumes:
        - {name: state, emptyDir: {}}
        - {name: token, secret: {secretName: {{ $cluster }}.token, defaultMode: 288}}
{{- if not $port.everyNode }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $cluster }}-port
  labels: {{- include "pgmesh.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {pgmesh/cluster: {{ quote $cluster }}, pgmesh/role: port}
{{- end }}
{{- end }}
