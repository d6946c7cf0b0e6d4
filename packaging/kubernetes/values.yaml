# "pgmesh init --kubernetes" writes cluster, namespace, rule, hostsToken and members into a file of its own.
# Put your changes to the values below into a second file. See docs/deploy/kubernetes.md.

# Required: the image that "make container" builds, in your registry.
image: ""
imagePullPolicy: IfNotPresent
imagePullSecrets: []

# A member runs on a node on which this label has the member's site as its value.
siteLabel: topology.kubernetes.io/zone

# Options of node.conf for all members. members.NAME.settings overrides them for one member.
settings:
  # Longer than on a host, because a pod has no real-time priority.
  lease: 1s

# Lines of pg_hba.conf.
pgHba: []

# The name of a Secret whose files are placed next to node.conf, such as certificates and hooks.
filesSecret: ""

# Any user but root works. Set runAsUser, runAsGroup and fsGroup to null where the platform assigns them.
podSecurityContext:
  runAsUser: 999
  runAsGroup: 999
  fsGroup: 999

database:
  # Options of node.conf for database servers only, such as pg.shared_buffers.
  settings: {}
  # These cannot be changed after the installation. An empty class is the default one.
  storage: {size: 10Gi, class: ""}
  # Set no CPU limit: throttling also suspends the agent that renews the lease.
  resources:
    requests: {cpu: 250m, memory: 512Mi}
  sharedMemory: 256Mi
  nodeSelector: {}
  tolerations: []
  priorityClassName: ""
  podAnnotations: {}
  # For backup tools, in Kubernetes' own syntax.
  env: []
  envFrom: []
  volumes: []
  volumeMounts: []

witness:
  storage: {size: 1Gi, class: ""}
  resources:
    requests: {cpu: 50m, memory: 64Mi}
  nodeSelector: {}
  tolerations: []
  priorityClassName: ""
  podAnnotations: {}

# The local port behind the Service that is named after the cluster.
port:
  enabled: true
  replicas: 2
  # Runs one pod on every node instead of the replicas. Applications then use only the pod on their own node.
  everyNode: false
  # Options of host.conf, such as local_port_wait.
  settings: {}
  resources:
    requests: {cpu: 50m, memory: 32Mi}
  nodeSelector: {}
  tolerations: []
  priorityClassName: ""

# The Services CLUSTER-rw and CLUSTER-ro. Without them, the members have no access to the API server.
services:
  enabled: true

upgrade:
  # The time in which "helm upgrade" must have replaced all members.
  timeoutSeconds: 1800

# Objects for the Prometheus operator.
monitoring:
  podMonitor: false
  # The rules cover all clusters, so enable them in only one release for each Prometheus.
  rules: false
  interval: 5s
  # The labels by which your Prometheus selects these objects.
  labels: {}
