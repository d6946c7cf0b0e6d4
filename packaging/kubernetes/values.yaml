# "pgmesh init --kubernetes" writes cluster, namespace, rule, members, hostsToken and applicationPassword into a file.
# Put your changes to the values below into a second file. See docs/deploy/kubernetes.md.

# Required: the image that "make container" builds, in your registry.
image: ""
imagePullPolicy: IfNotPresent
imagePullSecrets: []

# Allows any layout, even one server, and ignores zones. Such a cluster is not highly available.
development: false

# The chart creates no Secret, and uses those with the same names that exist already.
existingSecrets: false

# The application's database and its owner. Their credentials are in the Secret CLUSTER.app.
application:
  enabled: true
  database: app
  owner: app
  # Replaces the password that "pgmesh init" generated. With existingSecrets, change the Secret instead.
  password: ""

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

# Of the members' pods. pgmesh limits its own switchover and shutdown to less than 90 s, so more time helps only a sidecar.
# With less, Kubernetes can kill PostgreSQL during its shutdown, which then needs crash recovery.
terminationGracePeriodSeconds: 90

# For the members' service account, such as a cloud identity for backups.
serviceAccount:
  annotations: {}

database:
  # Options of node.conf for database servers only, such as pg.shared_buffers.
  settings: {}
  # To change the size after the installation, see "Enlarge the volumes" in the guide. An empty class is the default one.
  storage: {size: 10Gi, class: ""}
  # Set no CPU limit: throttling also suspends the agent that renews the lease.
  resources:
    requests: {cpu: 250m, memory: 512Mi}
  sharedMemory: 256Mi
  nodeSelector: {}
  tolerations: []
  priorityClassName: ""
  nodeAffinity: {}
  podAnnotations: {}
  podLabels: {}
  # For backup tools, in Kubernetes' own syntax.
  env: []
  envFrom: []
  volumes: []
  volumeMounts: []

witness:
  # Options of node.conf for witnesses only, such as keep_wal.
  settings: {}
  # A witness log needs 1.1 times keep_wal, plus 128Mi.
  storage: {size: 1Gi, class: ""}
  resources:
    requests: {cpu: 50m, memory: 64Mi}
  nodeSelector: {}
  tolerations: []
  priorityClassName: ""
  nodeAffinity: {}
  podAnnotations: {}
  podLabels: {}

# The local port behind the Service that is named after the cluster.
port:
  enabled: true
  replicas: 2
  # Runs one pod on every node instead of the replicas. Applications then use only the pod on their own node. Set this for a
  # new cluster: a replica can die with the primary's node, and its connections then hang.
  # To change this on a running cluster, first upgrade with "prepare", which runs both kinds of pod.
  everyNode: false
  # Options of host.conf, such as local_port_wait.
  settings: {}
  resources:
    requests: {cpu: 50m, memory: 32Mi}
  nodeSelector: {}
  tolerations: []
  priorityClassName: ""
  podAnnotations: {}
  podLabels: {}
  service: {type: ClusterIP, annotations: {}}
  # Replaces the constraint that keeps the replicas in different sites.
  topologySpreadConstraints: []
  # In Kubernetes' own syntax. nodeAffinity replaces the chart's preference for sites without a database server, and
  # podAntiAffinity its preference for nodes without one.
  affinity: {}

# The Services CLUSTER-rw and CLUSTER-ro. Without them, the members have no access to the API server.
services:
  enabled: true

upgrade:
  # The time in which "helm upgrade" must have replaced all members.
  timeoutSeconds: 1800
  # Of the Job's pod.
  resources:
    requests: {cpu: 10m, memory: 32Mi}
  podAnnotations: {}
  podLabels: {}

# Allows only the traffic that the cluster needs. Peers and rules are in Kubernetes' own syntax.
networkPolicy:
  enabled: false
  # The peers that may connect to PostgreSQL, or run a local port. By default, all pods of the namespace.
  clients: [{podSelector: {}}]
  # The peers that may read the HTTP API and the metrics.
  monitoring: []
  # More egress rules, such as for an outside witness, a backup repository or webhooks.
  egress: []

# Objects for the Prometheus operator.
monitoring:
  podMonitor: false
  # The rules cover all clusters, so enable them in only one release for each Prometheus.
  rules: false
  interval: 5s
  # The labels by which your Prometheus selects these objects.
  labels: {}
