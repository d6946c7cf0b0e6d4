# Alerts on what pgmesh-http serves at /metrics. They report; they never drive: whether there is a failover is decided by the
# voters within a second, long before any of these fires. Thresholds are starting points, see docs/guides/monitoring.md.
#
# Every member tells its own view. Where one that is cut off must not cry for all, the best view of the cluster counts (max by).
#
# What a member told ends when it cannot be scraped any more, and a comparison with nothing raises no alert. So the rules named
# pgmesh:...:told go on with 0 for it, as long as Prometheus has it among its targets (`up`) and no member answers there. Series
# that come without the labels of a target go on for an hour.
#
# increase() takes a count that is smaller than before for a new one, and counts all of it again. Members of the first version tell
# such counts after a restart, or when their journal turns over. So failovers are counted by delta(); where a count fell, by how often
# it rose since, unless it only came back to what it was. Nor is there a failover while no member knows of a new term: a host that was
# off learns late of what was.
groups:
  - name: postgres
    rules:
      # Members that an operator has put into maintenance: nobody is woken when they are away.
      - record: pgmesh:maintenance
        expr: label_replace(max by (cluster, peer) (pgmesh_member_maintenance) == 1, "member", "$1", "peer", "(.+)")

      - record: pgmesh:pg_up:told
        expr: >
          pg_up{cluster!="",member!=""}
          or 0 * (pgmesh:pg_up:told and on (job, instance) up unless on (job, instance) pgmesh_up == 1)
          or 0 * (max_over_time(pgmesh:pg_up:told{job=""}[1h]) == 1 unless on (cluster, member) pgmesh_up == 1)

      - alert: PostgresDown
        expr: pgmesh:pg_up:told == 0 unless on (cluster, member) pgmesh:maintenance
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "PostgreSQL on {{ $labels.member }} of {{ $labels.cluster }} does not answer"
          description: "If it was the primary, another has taken over by now: see FailoverOccurred. Otherwise redundancy is less."
          runbook: "docs/runbooks/README.md"

      - alert: PostgresHighConnections
        expr: pg_connections{cluster!="",member!=""} / pg_connections_max > 0.8
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the connections to {{ $labels.member }} of {{ $labels.cluster }} are taken"
          description: "At 100 % new sessions are refused. Use a pooler, or find who holds idle ones: pg_stat_activity."

      # By how much more than its owner wants: a delayed standby is late on purpose.
      - record: pgmesh:replication_late_seconds
        expr: >
          max by (cluster, standby) (pg_replication_lag{cluster!="",standby!=""})
          - (max by (cluster, standby) (pgmesh_standby_delay_seconds) or 0 * max by (cluster, standby) (pg_replication_lag))

      - alert: PostgresReplicationSlow
        expr: pgmesh:replication_late_seconds > 10
        for: 1m
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.standby }} of {{ $labels.cluster }} is {{ $value | humanizeDuration }} behind"
          description: "More than 10 s. A replica's lag never deposes a healthy primary."

      - alert: PostgresReplicationLag
        expr: pgmesh:replication_late_seconds > 30
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.standby }} of {{ $labels.cluster }} is {{ $value | humanizeDuration }} behind"
          description: "More than 30 s. Look at its disk, its network, and long queries that hold replay back."

      - alert: PostgresReplicationLagCritical
        expr: pgmesh:replication_late_seconds > 60
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.standby }} of {{ $labels.cluster }} is {{ $value | humanizeDuration }} behind"
          description: "More than 60 s. Reads from it are old, and it would replay for long before it could serve as primary."

  - name: failover
    rules:
      - record: pgmesh:failover_primary_healthy:told
        expr: >
          failover_primary_healthy{cluster!="",member!=""}
          or 0 * (pgmesh:failover_primary_healthy:told and on (job, instance) up unless on (job, instance) pgmesh_up == 1)
          or 0 * (max_over_time(pgmesh:failover_primary_healthy:told{job=""}[1h]) == 1)

      - alert: PrimaryDatabaseDown
        expr: max by (cluster) (pgmesh:failover_primary_healthy:told) == 0
        for: 10s
        labels: {severity: critical}
        annotations:
          summary: "No primary of {{ $labels.cluster }} serves"
          description: "A failover takes about a second; this one did not happen. pgmesh why-not, pgmesh ready and docs/runbooks/standby-not-promoted.md tell why."
          runbook: "docs/runbooks/standby-not-promoted.md"

      - alert: AllDatabasesDown
        expr: max by (cluster) (pgmesh:failover_primary_healthy:told) == 0 unless on (cluster) max by (cluster) (failover_standby_healthy) == 1
        for: 10s
        labels: {severity: critical}
        annotations:
          summary: "No database of {{ $labels.cluster }} is healthy"
          description: "Neither a primary nor a standby that streams is seen by any member."
          runbook: "docs/runbooks/total-outage.md"

      - alert: FailoverOccurred
        expr: >
          round(max by (cluster) (
            delta(failover_total[10m]) unless resets(failover_total[1h]) > 0
            or changes(failover_total[10m]) - resets(failover_total[10m]) unless failover_total == max_over_time(failover_total[1h])
          )) > 0
          unless on (cluster) delta(max by (cluster) (pgmesh_term)[10m:]) == 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }} failed over to another primary"
          description: "pgmesh why shows the evidence and the proof; pgmesh history the times. Is the old primary back as a standby?"

      - alert: ManyFailovers
        expr: >
          round(max by (cluster) (
            delta(failover_total[1h]) unless resets(failover_total[1h]) > 0
            or changes(failover_total[1h]) - resets(failover_total[1h]) unless failover_total == max_over_time(failover_total[1h])
          )) > 2
          unless on (cluster) delta(max by (cluster) (pgmesh_term)[1h:]) == 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cluster }} failed over {{ $value | humanize }} times within an hour"
          description: "Something is wrong below: network, disk, memory. pgmesh pause stops automatic failovers while you look."

      - alert: FailoverSlow
        expr: >
          round(max by (cluster) (
            max by (cluster, member) (delta(pg_failover_time_count[15m])
              unless (resets(pg_failover_time_count[1h]) > 0 and pg_failover_time_count == max_over_time(pg_failover_time_count[1h])))
            - max by (cluster, member) (delta(pg_failover_time_bucket{le=~"2([.]0)?"}[15m]))
          )) > 0
        labels: {severity: warning}
        annotations:
          summary: "A failover of {{ $labels.cluster }} took more than two seconds from judgement to readiness"
          description: "pgmesh why shows the phases."

  - name: pgmesh
    rules:
      - record: pgmesh:pgmesh_quorum:told
        expr: >
          pgmesh_quorum
          or 0 * (pgmesh:pgmesh_quorum:told and on (job, instance) up unless on (job, instance) pgmesh_up == 1)
          or 0 * (max_over_time(pgmesh:pgmesh_quorum:told{job=""}[1h]) == 1)

      - alert: PgmeshTargetDown
        expr: >
          (up{job=~".*pgmesh.*"} == 0 or up == 0 and on (job, instance) pgmesh:pgmesh_quorum:told)
          unless on (job, instance) (pgmesh:pgmesh_quorum:told and on (cluster, member) pgmesh:maintenance)
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Prometheus cannot scrape {{ $labels.instance }}"
          description: "The host, its network or pgmesh-http is down, or Prometheus needs a token there. What that member would tell is missing in all other alerts."

      - alert: PgmeshAllTargetsDown
        expr: max by (job) (up{job=~".*pgmesh.*"}) == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "Prometheus can scrape no member of the job {{ $labels.job }}"
          description: "All hosts are down, or Prometheus is cut off from them. Nothing is known of the databases."
          runbook: "docs/runbooks/total-outage.md"

      - alert: PgmeshMemberUnanswering
        expr: pgmesh_up == 0 unless on (cluster, member) pgmesh:maintenance
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The member {{ $labels.member }} of {{ $labels.cluster }} does not answer on its own host"
          description: "Its agent or witness is down or hangs. Its log tells more."

      - alert: PgmeshMemberDown
        expr: max by (cluster, peer) (pgmesh_member_up) == 0 unless on (cluster, peer) pgmesh:maintenance
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "No other member of {{ $labels.cluster }} hears {{ $labels.peer }}"
          description: "One more loss may be one too many: pgmesh ready."

      - alert: PgmeshQuorumLost
        expr: max by (cluster) (pgmesh:pgmesh_quorum:told) == 0
        for: 10s
        labels: {severity: critical}
        annotations:
          summary: "No member of {{ $labels.cluster }} sees enough voters to decide"
          description: "No primary can keep its lease and none can be elected. Bring voters or their network back."
          runbook: "docs/runbooks/lost-majority.md"

      - alert: PgmeshCutOff
        expr: pgmesh_quorum == 0 and on (cluster) max by (cluster) (pgmesh_quorum) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.member }} of {{ $labels.cluster }} is cut off from the majority"
          description: "The others go on. pgmesh links shows who hears whom."

      - alert: PgmeshVoterMissing
        expr: min by (cluster) (pgmesh_voters - pgmesh_votes) > 0 # neither counts a member in maintenance
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} voters of {{ $labels.cluster }} do not vote"
          description: "They are down, unheard, or lost their store: pgmesh members."

      - alert: PgmeshNoTakeover
        expr: max by (cluster) (pgmesh_takeover_possible) == 0 and on (cluster) max by (cluster) (failover_primary_healthy) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "If the primary of {{ $labels.cluster }} died now, nobody would take over"
          description: "pgmesh status says why: paused, too few voters, or no standby that has every commit."

      - alert: PgmeshCommitsWait
        expr: max by (cluster) (pgmesh_commits_wait and on (cluster, member) pgmesh_primary == 1) == 1
        for: 10s
        labels: {severity: critical}
        annotations:
          summary: "Commits wait in {{ $labels.cluster }}: too few standbys confirm them"
          description: "With strict they wait until one is back, or until: pgmesh durability sync."

      - alert: PgmeshSyncEmpty
        expr: >
          max by (cluster) (pgmesh_sync_standbys) == 0
          and on (cluster) max by (cluster) (pgmesh_durability{mode="async"}) == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "No standby confirms the commits of {{ $labels.cluster }}"
          description: "The primary goes on alone, and only it may come back by itself."

      - alert: PgmeshOneSite
        expr: >
          max by (cluster) (pgmesh_commit_sites_wanted and on (cluster, member) pgmesh_primary == 1)
          > max by (cluster) (pgmesh_commit_sites and on (cluster, member) pgmesh_primary == 1)
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The commits of {{ $labels.cluster }} are in one site only"
          description: "No standby in another site confirms them. When the primary's site is lost, nobody takes over by itself."

      - alert: PgmeshPaused
        expr: max by (cluster) (pgmesh_paused) == 1
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "Automatic failover of {{ $labels.cluster }} is paused for more than an hour"
          description: "pgmesh status shows why; pgmesh resume ends it."

      - alert: PgmeshLeaseShort
        expr: pgmesh_primary == 1 and pgmesh_lease_left_seconds / pgmesh_lease_seconds < 0.3
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The lease of {{ $labels.member }} of {{ $labels.cluster }} is renewed late"
          description: "Less than a third of it is left when it is looked at: slow links, or a starved host."

      - alert: PgmeshLoopLate
        expr: pgmesh_loop_late_seconds > 0.2
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.member }} of {{ $labels.cluster }} was late by {{ $value | humanizeDuration }}"
          description: "The host gave it no processor time. A lease of 600 ms bears little more."

      - alert: PgmeshForeignKey
        expr: increase(pgmesh_frames_refused_total{reason="refused_key"}[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "Somebody connected to {{ $labels.member }} of {{ $labels.cluster }} with a key that belongs to no member"
          description: "A member with old files, or a stranger. It was refused before a byte of it was read."

      - alert: PgmeshTokenReused
        expr: increase(pgmesh_http_joins_total{result="used"}[10m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "Somebody came to {{ $labels.member }} of {{ $labels.cluster }} with a token that was used already"
          description: "Two have had it, so whoever came first may not be the host that was invited: pgmesh member invite --list shows from where. Revoke that member."
          runbook: "docs/runbooks/stolen-key.md"

      - alert: PgmeshFlushSlow
        expr: pgmesh_flush_seconds > 0.1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "A small write and flush of PostgreSQL on {{ $labels.member }} of {{ $labels.cluster }} takes {{ $value | humanizeDuration }}"
          description: "Each commit takes that long. After answer_timeout (3 s) the primary is failed over."

      - alert: PgmeshArchiveLate
        expr: pgmesh_archive_waiting_seconds > 300
        labels: {severity: critical}
        annotations:
          summary: "WAL of {{ $labels.cluster }} has waited for the archive for {{ $value | humanizeDuration }}"
          description: "archive_command on {{ $labels.member }} fails, hangs or is too slow. No restore gets past that point, and pg_wal grows until the disk is full."
          runbook: "docs/guides/backup.md"

      - alert: PgmeshArchiveFar
        expr: pgmesh_archive_waiting_bytes > pgmesh_archive_kept_bytes / 2
        labels: {severity: critical}
        annotations:
          summary: "{{ $value | humanize1024 }}B of WAL of {{ $labels.cluster }} wait for the archive, and standbys keep little more"
          description: "What is older than max_slot_wal_keep_size will be missing in the archive if {{ $labels.member }} is lost. Mend its archive_command."
          runbook: "docs/guides/backup.md"

      - alert: PgmeshArchiveGap
        expr: pgmesh_archive_missing > 0
        labels: {severity: critical}
        annotations:
          summary: "WAL of {{ $labels.cluster }} is missing in the archive"
          description: "A former primary had not archived it, and no server has it: pgmesh status names the files. A restore of an older backup ends there. Make a base backup now."
          runbook: "docs/guides/backup.md"

      - alert: PgmeshSlotKeepsWal
        expr: pgmesh_slot_wal_bytes > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "A replication slot on {{ $labels.member }} of {{ $labels.cluster }} keeps {{ $value | humanize1024 }}B of WAL that nobody fetches"
          description: "A standby, a subscriber or a backup tool stays away. The WAL goes at max_slot_wal_keep_size, and with it the slot. pgmesh status on that host names the slot."

      - alert: PgmeshRoundTripLong
        expr: pgmesh_round_trip_seconds > 0.1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "From {{ $labels.member }} to {{ $labels.peer }} of {{ $labels.cluster }} and back takes {{ $value | humanizeDuration }}"
          description: "The primary asks for a longer lease on slow links, so that the next failover takes that much longer."

      - alert: PgmeshReplicationFar
        expr: max by (cluster, standby) (pgmesh_replication_lag_bytes) > 4e9
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.standby }} of {{ $labels.cluster }} is {{ $value | humanize1024 }}B behind"
          description: "Its slot keeps WAL on the primary, 8 GB by default (max_slot_wal_keep_size); past that it must be copied anew."

      - alert: PgmeshCertificateEnds
        expr: max by (cluster, peer) (pgmesh_certificate_end_seconds) - time() < 30 * 86400
        labels: {severity: warning}
        annotations:
          summary: "The certificate of {{ $labels.peer }} of {{ $labels.cluster }} ends in {{ $value | humanizeDuration }}"
          description: "Then it is heard no more. pgmesh member renew makes a new one."

      - alert: PgmeshHostsCutOff
        expr: |
          max by (cluster, site) (sum by (cluster, site, member) (pgmesh_hosts{state=~"stalled|connecting"}) / sum by (cluster, site, member) (pgmesh_hosts)) > 0.2
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the application hosts in {{ $labels.site }} do not reach the primary of {{ $labels.cluster }}"
          description: "They are connected to a relay, and their applications' connections to the primary are stalled or cannot be made. Look at the network between that site and the primary's, and at the primary's max_connections. pgmesh hosts --site {{ $labels.site }} --state stalled names them on a relay's host."
          runbook: "docs/guides/application-hosts.md"
