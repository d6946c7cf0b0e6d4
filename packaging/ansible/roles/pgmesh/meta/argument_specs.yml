---
# "make docs" writes docs/reference/ansible-variables.md from this file. The comments between the options become its headings.
# There is no entry "main", because Ansible would check it before the facts are known, and quote a secret that it cannot evaluate.
argument_specs:
  variables:
    short_description: Create, change or rebuild a PostgreSQL cluster under pgmesh
    description: These are the variables of the whole role. See docs/deploy/ansible.md.
    options:
      # The cluster
      pgmesh_group:
        type: str
        description: The inventory group of the cluster's hosts.
      pgmesh_cluster:
        type: str
        description: The cluster's name; by default that of the group.
      pgmesh_packages:
        type: str
        description: The directory with pgmesh's packages; by default C(build/deb) in the source tree.
      pgmesh_repository:
        type: str
        description: The URL of a repository with pgmesh's packages, instead of pgmesh_packages.
      pgmesh_postgresql:
        type: raw
        description: The major version of PostgreSQL for a new cluster; by default an installed one, or that of the system.
      pgmesh_keys:
        type: str
        description: The directory on your machine that holds the cluster's keys.
      pgmesh_settings:
        type: list
        elements: str
        description: C(OPTION=VALUE) entries for C(node.conf), applied by a reload.
      pgmesh_init_options:
        type: list
        elements: str
        description: Further options of C(pgmesh init), such as C(--lease-max=5s). They apply only to a new or rebuilt cluster.
      pgmesh_durability:
        type: str
        description: C(async), C(sync) or C(strict). If it is unset, the cluster keeps its mode, also in a rebuild.
      pgmesh_parameters:
        type: dict
        description: Cluster-wide parameters. The value C(null) unsets one.
      pgmesh_hba:
        type: raw
        description: The list of all cluster-wide pg_hba rules; others are removed. The value C(null) leaves the rules as they are.
      pgmesh_databases:
        type: dict
        description: Databases, with their owners.
      pgmesh_backup_schedules:
        type: dict
        description: Options of C(pgmesh backup schedule) for each type; C(null) removes one. By default a tested C(full) on Sundays, and otherwise C(diff).
      pgmesh_dashboard:
        type: bool
        description: Whether each member serves the read-only dashboard on port 8008, without a login.
      pgmesh_dashboard_tls:
        type: bool
        description: Whether that port uses HTTPS, also for health checks and metrics. It needs pgmesh_tls.
      pgmesh_keep_wal:
        type: raw
        description: The size of the witness log, such as C(8GB); by default the witness keeps no WAL.
      pgmesh_wait:
        type: int
        description: Seconds to wait for the cluster to be ready.
      # TLS
      pgmesh_tls:
        type: bool
        description: Whether the servers use and verify TLS.
      pgmesh_tls_ca:
        type: str
        description: The certificate of your own authority, followed by any others up to its root.
      pgmesh_tls_ca_key:
        type: str
        description: The key of your own authority.
      pgmesh_tls_cert:
        type: str
        description: A certificate that your authority has issued for this host, instead of pgmesh_tls_ca_key.
      pgmesh_tls_key:
        type: str
        description: The key of that certificate.
      pgmesh_tls_alt_names:
        type: list
        elements: str
        description: Further names in the certificates.
      pgmesh_tls_days:
        type: int
        description: The lifetime of a certificate, in days.
      pgmesh_tls_renew_days:
        type: int
        description: How many days before its expiry a certificate is renewed.
      # Options of one play
      pgmesh_upgrade:
        type: bool
        description: Whether to upgrade pgmesh.
      pgmesh_restart:
        type: bool
        description: Whether the play may restart PostgreSQL.
      pgmesh_drill:
        type: bool
        description: Whether to switch over and back.
      pgmesh_replace:
        type: list
        elements: str
        description: Lost members whose names now belong to empty hosts.
      pgmesh_remove:
        type: list
        elements: str
        description: Members to remove.
      pgmesh_restore:
        type: raw
        description: Rebuilds a cluster that has lost all database servers, up to this time or to C(latest).
      # Each host
      pgmesh_name:
        type: str
        description: The member's name; by default the short inventory name.
      pgmesh_role:
        type: str
        choices: [database, witness, observer, application]
        description: What runs on this host.
      pgmesh_relay:
        type: bool
        description: Whether this witness or observer runs a relay. Application hosts need one.
      pgmesh_site:
        type: str
        description: The host's site.
      pgmesh_address:
        type: str
        description: The address at which the other hosts reach this one; by default ansible_host.
      pgmesh_member_options:
        type: str
        description: Further fields for a new member's --member option, such as C(data=/srv/orders).
      pgmesh_local_port:
        type: int
        description: An application host's port to the primary.
      pgmesh_pgbouncer:
        type: bool
        description: Whether an application host runs PgBouncer on port 6432, for the roles in pgmesh_users.
      pgmesh_host_settings:
        type: list
        elements: str
        description: C(OPTION=VALUE) entries for C(host.conf), applied by a reload.
      pgmesh_ssh:
        type: str
        description: A command that runs its arguments as root on this host; by default derived from Ansible's settings.
      # Secrets
      pgmesh_root_passphrase:
        type: str
        description: The passphrase of the root key, needed only when members change.
      pgmesh_operator_passphrase:
        type: str
        description: The passphrase of the operator's key.
      pgmesh_tls_ca_passphrase:
        type: str
        description: The passphrase of the authority's key.
      pgmesh_passphrase:
        type: str
        description: The passphrase of each key that has none of its own.
      pgmesh_users:
        type: dict
        description: Roles, with their passwords.
      pgmesh_backup:
        type: dict
        description: The options of pgBackRest, for shared storage or an object store.
