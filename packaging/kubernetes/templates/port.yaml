{{- if and .Values.cluster .Values.port.enabled }}
{{- $cluster := .Values.cluster }}
{{- $port := .Values.port }}
{{- $kinds := get (dict "true" (list "DaemonSet") "prepare" (list "Deployment" "DaemonSet")) (toString $port.everyNode) | default (list "Deployment") }}
apiVersion: v1
kind: Service
metadata:
  name: {{ quote $cluster }}
  labels: {{- include "pgmesh.labels" . | nindent 4 }}
  {{- with ($port.service).annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  type: {{ ($port.service).type | default "ClusterIP" }}
  selector: {pgmesh/cluster: {{ quote $cluster }}, pgmesh/role: port}
  internalTrafficPolicy: {{ has "Deployment" $kinds | ternary "Cluster" "Local" }}
  ports:
    - {name: primary, port: 5432}
    - {name: replicas, port: 5433}
{{- range $kind := $kinds }}
{{- $everyNode := eq $kind "DaemonSet" }}
---
apiVersion: apps/v1
kind: {{ $kind }}
metadata:
  name: {{ $cluster }}-port
  labels: {{- include "pgmesh.labels" $ | nindent 4 }}
spec:
  {{- if not $everyNode }}
  replicas: {{ if $.Values.development }}1{{ else }}{{ $port.replicas }}{{ end }}
  {{- end }}
  {{ ternary "updateStrategy" "strategy" $everyNode }}: {type: RollingUpdate, rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}
  selector:
    matchLabels: {pgmesh/cluster: {{ quote $cluster }}, pgmesh/role: port}
  template:
    metadata:
      labels: {{- include "pgmesh.podLabels" (list $ "port" $port.podLabels) | nindent 8 }}
      # This part of the token is its keys. The rest names the relays, which running pods learn without a restart.
      annotations: {{ merge (dict "pgmesh/token-checksum" ($.Values.hostsToken | default "" | trunc 121 | trunc -107 | sha256sum)) ($port.podAnnotations | default dict) | toJson }}
    spec:
      {{- include "pgmesh.pod" $ | nindent 6 }}
      automountServiceAccountToken: false
      priorityClassName: {{ quote $port.priorityClassName }}
      tolerations: {{ toJson $port.tolerations }}
      nodeSelector: {{ toJson $port.nodeSelector }}
      {{- $isSpread := and (not $everyNode) (not $.Values.development) }}
      {{- if $isSpread }}
      {{- with $port.topologySpreadConstraints }}
      topologySpreadConstraints: {{ toJson . }}
      {{- else }}
      # While only one site can take pods, the second one waits, because it would stay in that site for good.
      topologySpreadConstraints:
        - topologyKey: {{ quote $.Values.siteLabel }}
          maxSkew: 1
          minDomains: 2
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          matchLabelKeys: [pod-template-hash]
          labelSelector:
            matchLabels: {pgmesh/cluster: {{ quote $cluster }}, pgmesh/role: port}
      {{- end }}
      {{- end }}
      {{- $affinity := $port.affinity | default dict }}
      {{- if or $isSpread $affinity }}
      affinity:
        {{- range $key, $rules := $affinity }}
        {{ $key }}: {{ toJson $rules }}
        {{- end }}
        {{- if and $isSpread (not (hasKey $affinity "podAntiAffinity")) }}
        podAntiAffinity:
          # A pod that dies with the primary's node cannot reset its clients' connections.
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {pgmesh/cluster: {{ quote $cluster }}, pgmesh/role: database}
        {{- end }}
        # These pods can be scheduled before the database servers are, so they also avoid those sites. Members that were
        # added later have no vote in the values, and are left out so that adding one does not replace these pods.
        {{- $sites := list }}
        {{- range $.Values.members }}{{ if and .votes (eq .role "database") }}{{ $sites = append $sites .site }}{{ end }}{{ end }}
        {{- if and $isSpread $sites (not (hasKey $affinity "nodeAffinity")) }}
        nodeAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 50
              preference:
                matchExpressions: [{key: {{ quote $.Values.siteLabel }}, operator: NotIn, values: {{ $sites | uniq | toJson }}}]
        {{- end }}
      {{- end }}
      containers:
        - name: port
          {{- include "pgmesh.container" $ | nindent 10 }}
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
          env: [{{ include "pgmesh.namespaceVariable" $ }}]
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
{{- end }}
{{- if not (or $port.everyNode .Values.development) }}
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
