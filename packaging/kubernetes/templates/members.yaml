{{- include "pgmesh.checkGenerated" . }}
{{- if .Values.cluster }}
{{- include "pgmesh.checkValues" . }}
{{- if not .Values.development }}{{ include "pgmesh.checkLayout" . }}{{ end }}
{{- include "pgmesh.checkInstalled" . }}
{{- $cluster := .Values.cluster }}
{{- $application := include "pgmesh.application" . | fromJson }}
{{- range $name, $member := .Values.members }}
{{- if not $member.external }}
{{- $full := printf "%s-%s" $cluster $name }}
{{- $isDatabase := eq $member.role "database" }}
{{- $role := get $.Values $member.role }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $full }}
  labels: {{- include "pgmesh.labels" $ | nindent 4 }}
data:
  settings.conf: {{ include "pgmesh.settings" (list $ $member) | toJson }}
---
# Its address outlives the pod, so the members need no DNS once they have met.
apiVersion: v1
kind: Service
metadata:
  name: {{ $full }}
  labels: {{- include "pgmesh.labels" $ | nindent 4 }}
spec:
  publishNotReadyAddresses: true
  selector: {pgmesh/cluster: {{ quote $cluster }}, pgmesh/member: {{ quote $name }}, statefulset.kubernetes.io/pod-name: {{ $full }}-0}
  # UDP 7400 is not listed, because a client-side patch would merge it with TCP 7400. Local ports send it to the pod's address.
  ports:
    - {name: mesh, port: 7400}
    - {name: relay, port: 7410}
    - {name: http, port: 8008}
    {{- if $isDatabase }}
    - {name: postgresql, port: 5432}
    {{- else }}
    - {name: wal, port: 17400}
    {{- end }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $full }}
  labels: {{- include "pgmesh.labels" $ | nindent 4 }}
spec:
  # The default is one replica. If that were stated here, an upgrade would start a member that was stopped on purpose.
  serviceName: {{ $full }}
  # Rolling updates ignore the disruption budget, and would replace all members at once. See upgrade.yaml.
  updateStrategy: {type: OnDelete}
  selector:
    matchLabels: {pgmesh/cluster: {{ quote $cluster }}, pgmesh/member: {{ quote $name }}}
  # The votes and the data share a volume, so that neither can be lost or restored without the other.
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        volumeMode: Filesystem
        resources: {requests: {storage: {{ quote $role.storage.size }}}}
        {{- with $role.storage.class }}
        storageClassName: {{ quote . }}
        {{- end }}
  # Nothing in here may depend on the other members, or adding one would restart them all.
  template:
    metadata:
      labels:
        {{- include "pgmesh.podLabels" (list $ $member.role $role.podLabels) | nindent 8 }}
        pgmesh/member: {{ quote $name }}
      # kubectl would choose the first container, which may be an injected sidecar.
      annotations: {{ merge dict ($role.podAnnotations | default dict) (dict "kubectl.kubernetes.io/default-container" "member") | toJson }}
    spec:
      {{- include "pgmesh.pod" $ | nindent 6 }}
      serviceAccountName: {{ $cluster }}-member
      automountServiceAccountToken: {{ and $isDatabase $.Values.services.enabled }}
      terminationGracePeriodSeconds: {{ $.Values.terminationGracePeriodSeconds | default 90 | int }}
      priorityClassName: {{ quote $role.priorityClassName }}
      tolerations: {{ toJson $role.tolerations }}
      nodeSelector: {{ toJson (merge (empty $.Values.development | ternary (dict $.Values.siteLabel $member.site) dict) $role.nodeSelector) }}
      {{- if or $role.nodeAffinity (not $.Values.development) }}
      affinity:
        {{- with $role.nodeAffinity }}
        nodeAffinity: {{ toJson . }}
        {{- end }}
        {{- if not $.Values.development }}
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector: {{- include "pgmesh.memberSelector" $ | nindent 16 }}
              {{- if semverCompare ">=1.31.0-0" $.Capabilities.KubeVersion.Version }}
              # An idle second replica must not keep a member from its node.
              matchLabelKeys: [apps.kubernetes.io/pod-index]
              {{- end }}
        {{- end }}
      {{- end }}
      containers:
        - name: member
          {{- include "pgmesh.container" $ | nindent 10 }}
          args: [pod]
          resources: {{ toJson $role.resources }}
          env:
            - {{ include "pgmesh.namespaceVariable" . }}
            - {name: PGMESH_POD, valueFrom: {fieldRef: {apiVersion: v1, fieldPath: metadata.name}}}
          {{- if $isDatabase }}
            - {name: PGMESH_MEMORY_REQUEST, valueFrom: {resourceFieldRef: {resource: requests.memory, divisor: "1"}}}
            {{- with $application }}
            - {name: PGMESH_APPLICATION_DATABASE, value: {{ quote .database }}}
            - {name: PGMESH_APPLICATION_OWNER, value: {{ quote .owner }}}
            {{- end }}
            - {name: PGMESH_SERVICES, value: {{ ternary "on" "off" $.Values.services.enabled | quote }}}
            {{- range $role.env }}
            - {{ toJson . }}
            {{- end }}
          envFrom: {{ toJson $role.envFrom }}
          {{- end }}
          ports: [{name: http, containerPort: 8008}]
          # There is no liveness probe, because a restart by kubelet would be a failover that the voters did not decide.
          readinessProbe:
            httpGet: {path: "/readiness{{ if not $.Values.development }}?whole{{ end }}", port: http}
            periodSeconds: 1
            failureThreshold: 1
            timeoutSeconds: 2
          volumeMounts:
            - {name: data, mountPath: /var/lib/pgmesh}
            - {name: member, mountPath: /member, readOnly: true}
            - {name: run, mountPath: /run}
            - {name: tmp, mountPath: /tmp}
            {{- if $isDatabase }}
            - {name: shm, mountPath: /dev/shm}
            {{- if $application }}
            - {name: pgmesh-application, mountPath: /application, readOnly: true}
            {{- end }}
            {{- range $role.volumeMounts }}
            - {{ toJson . }}
            {{- end }}
            {{- end }}
      volumes:
        - name: member
          projected:
            defaultMode: 288 # 0440
            sources:
              - secret: {name: {{ $full }}}
              - configMap: {name: {{ $full }}}
              - downwardAPI:
                  items: [{path: .request, fieldRef: {apiVersion: v1, fieldPath: "metadata.annotations['pgmesh/request']"}}]
              {{- with $.Values.filesSecret }}
              - secret: {name: {{ quote . }}}
              {{- end }}
        - {name: run, emptyDir: {}}
        - {name: tmp, emptyDir: {}}
        {{- if $isDatabase }}
        - {name: shm, emptyDir: {medium: Memory, sizeLimit: {{ quote $role.sharedMemory }}}}
        {{- if $application }}
        - {name: pgmesh-application, secret: {secretName: {{ $cluster }}.app, optional: true, defaultMode: 288}}
        {{- end }}
        {{- range $role.volumes }}
        - {{ toJson . }}
        {{- end }}
        {{- end }}
{{- end }}
{{- end }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $cluster }}-member
  labels: {{- include "pgmesh.labels" . | nindent 4 }}
  {{- with (.Values.serviceAccount).annotations }}
  annotations: {{ toJson . }}
  {{- end }}
{{- if not .Values.development }}
---
# A pod is ready only while the cluster can spare a member, so this never allows an eviction that stops writes.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $cluster }}-members
  labels: {{- include "pgmesh.labels" . | nindent 4 }}
spec:
  # maxUnavailable would count an idle second replica as a missing member.
  {{- $pods := include "pgmesh.podNames" (list . "database" "witness") }}
  minAvailable: {{ sub (fromJsonArray $pods | len) 1 }}
  selector:
    matchExpressions: [{key: statefulset.kubernetes.io/pod-name, operator: In, values: {{ $pods }}}]
{{- end }}
{{- end }}
