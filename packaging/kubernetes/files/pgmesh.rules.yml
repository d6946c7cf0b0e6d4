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
          summary: "PostgreSQL on {{ $labels.member }} of {{ $labels.cluster }} is not responding"
          description: "Run `pgmesh status`. If this server was the primary, check that a standby has been promoted."
          runbook: "docs/runbooks/README.md"

      - alert: PostgresHighConnections
        expr: pg_connections{cluster!="",member!=""} / pg_connections_max > 0.8
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the connections to {{ $labels.member }} of {{ $labels.cluster }} are in use"
          description: "New sessions are refused at 100%. Look for idle sessions in pg_stat_activity, or use a pooler."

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
          description: "The lag is more than 10 s. Lag never causes a failover."

      - alert: PostgresReplicationLag
        expr: pgmesh:replication_late_seconds > 30
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.standby }} of {{ $labels.cluster }} is {{ $value | humanizeDuration }} behind"
          description: "The lag is more than 30 s. Check the standby's disk and network, and look for queries that block replay."
          runbook: "docs/runbooks/high-lag.md"

      - alert: PostgresReplicationLagCritical
        expr: pgmesh:replication_late_seconds > 60
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.standby }} of {{ $labels.cluster }} is {{ $value | humanizeDuration }} behind"
          description: "The lag is more than 60 s. Reads from this standby are stale, and promoting it would be slow."
          runbook: "docs/runbooks/high-lag.md"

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
          summary: "No primary of {{ $labels.cluster }} accepts writes"
          description: "An automatic failover has not happened. Run `pgmesh status` and `pgmesh why-not` to find out why."
          runbook: "docs/runbooks/standby-not-promoted.md"

      - alert: AllDatabasesDown
        expr: max by (cluster) (pgmesh:failover_primary_healthy:told) == 0 unless on (cluster) max by (cluster) (failover_standby_healthy) == 1
        for: 10s
        labels: {severity: critical}
        annotations:
          summary: "No database server of {{ $labels.cluster }} is healthy"
          description: "No member sees a primary or a streaming standby."
          runbook: "docs/runbooks/total-outage.md"

      - alert: FailoverOccurred
        expr: >
          round(max by (cluster) (
            delta(pgmesh_unplanned_changes_total[10m]) unless resets(pgmesh_unplanned_changes_total[1h]) > 0
            or delta(failover_total[10m]) unless resets(failover_total[1h]) > 0
            or changes(failover_total[10m]) - resets(failover_total[10m]) unless failover_total == max_over_time(failover_total[1h])
          )) > 0
          unless on (cluster) delta(max by (cluster) (pgmesh_term)[10m:]) == 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }} failed over to another primary"
          description: "Run `pgmesh why` to see the cause, and check that the old primary has rejoined as a standby."
          runbook: "docs/runbooks/primary-down.md"

      - alert: ManyFailovers
        expr: >
          round(max by (cluster) (
            delta(pgmesh_unplanned_changes_total[1h]) unless resets(pgmesh_unplanned_changes_total[1h]) > 0
            or delta(failover_total[1h]) unless resets(failover_total[1h]) > 0
            or changes(failover_total[1h]) - resets(failover_total[1h]) unless failover_total == max_over_time(failover_total[1h])
          )) > 2
          unless on (cluster) delta(max by (cluster) (pgmesh_term)[1h:]) == 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cluster }} failed over {{ $value | humanize }} times within an hour"
          description: "Check the network, disks and memory. To stop automatic failover while you investigate, run `pgmesh pause`."
          runbook: "docs/runbooks/many-failovers.md"

      - alert: FailoverSlow
        expr: >
          round(max by (cluster) (
            max by (cluster, member) (delta(pg_failover_time_count[15m])
              unless (resets(pg_failover_time_count[1h]) > 0 and pg_failover_time_count == max_over_time(pg_failover_time_count[1h])))
            - max by (cluster, member) (delta(pg_failover_time_bucket{le=~"2([.]0)?"}[15m]))
          )) > 0
        labels: {severity: warning}
        annotations:
          summary: "A failover of {{ $labels.cluster }} took more than two seconds after the failure was detected"
          description: "Run `pgmesh why` to see which phase was slow."

  - name: pgmesh
    rules:
      - record: pgmesh:pgmesh_quorum:told
        expr: >
          pgmesh_quorum
          or 0 * (pgmesh:pgmesh_quorum:told and on (job, instance) up unless on (job, instance) pgmesh_up == 1)
          or 0 * (max_over_time(pgmesh:pgmesh_quorum:told{job=""}[1h]) == 1)

      # What these members last heard must not hide what the majority has learned since.
      - record: pgmesh:cut_off
        expr: pgmesh_quorum == 0 and on (cluster) max by (cluster) (pgmesh_quorum) == 1

      - alert: PgmeshTargetDown
        expr: >
          (up{job=~".*pgmesh.*"} == 0 or up == 0 and on (job, instance) pgmesh:pgmesh_quorum:told)
          unless on (job, instance) (pgmesh:pgmesh_quorum:told and on (cluster, member) pgmesh:maintenance)
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Prometheus cannot scrape {{ $labels.instance }}"
          description: "Check that the host is reachable, that `pgmesh-http` is running, and that Prometheus has a token if one is required. Alerts that depend on this member cannot fire."

      - alert: PgmeshAllTargetsDown
        expr: max by (job) (up{job=~".*pgmesh.*"}) == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "Prometheus cannot scrape any member of the job {{ $labels.job }}"
          description: "All hosts are down, or Prometheus cannot reach them. The state of the cluster is unknown."
          runbook: "docs/runbooks/total-outage.md"

      - alert: PgmeshMemberUnanswering
        expr: pgmesh_up == 0 unless on (cluster, member) pgmesh:maintenance
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Member {{ $labels.member }} of {{ $labels.cluster }} is not responding on its own host"
          description: "The member's process has stopped or is hanging. Check the member's log."

      - alert: PgmeshMemberDown
        expr: max by (cluster, peer) (pgmesh_member_up) == 0 unless on (cluster, peer) pgmesh:maintenance
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "No other member of {{ $labels.cluster }} can reach {{ $labels.peer }}"
          description: "Run `pgmesh ready` to see whether the cluster can tolerate another failure."

      - alert: PgmeshQuorumLost
        expr: max by (cluster) (pgmesh:pgmesh_quorum:told) == 0
        for: 10s
        labels: {severity: critical}
        annotations:
          summary: "No member of {{ $labels.cluster }} can reach a quorum"
          description: "Without a quorum of the voters, no server can accept writes. Restart the missing voters, or repair their network."
          runbook: "docs/runbooks/lost-majority.md"

      - alert: PgmeshCutOff
        expr: pgmesh:cut_off
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.member }} of {{ $labels.cluster }} is cut off from the majority"
          description: "The other members still have a quorum. Run `pgmesh links` to see which links have failed."
          runbook: "docs/runbooks/partition.md"

      - alert: PgmeshVoterMissing
        expr: min by (cluster) (pgmesh_voters - pgmesh_votes) > 0 # neither counts a member in maintenance
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} voters of {{ $labels.cluster }} are not voting"
          description: "These members are down or unreachable, or have lost the file that stores their votes. Run `pgmesh members` to see which members are affected."

      - alert: PgmeshNoTakeover
        expr: max by (cluster) (pgmesh_takeover_possible) == 0 and on (cluster) max by (cluster) (failover_primary_healthy) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "If the primary of {{ $labels.cluster }} failed now, no standby would be promoted"
          description: "Failover is paused, too few voters are reachable, or no standby has every commit. Run `pgmesh status` to see the reason."

      - alert: PgmeshCommitsWait
        expr: max by (cluster) (pgmesh_commits_wait and on (cluster, member) pgmesh_primary == 1) == 1
        for: 10s
        labels: {severity: critical}
        annotations:
          summary: "Commits in {{ $labels.cluster }} are blocked because too few standbys acknowledge them"
          description: "In strict mode, commits wait until a standby returns. To let the primary continue without a standby, run `pgmesh durability sync`."

      - alert: PgmeshSyncEmpty
        expr: >
          max by (cluster) (pgmesh_sync_standbys unless on (cluster, member) pgmesh:cut_off) == 0
          and on (cluster) max by (cluster) (pgmesh_durability{mode="async"} unless on (cluster, member) pgmesh:cut_off) == 0
          unless on (cluster) (pgmesh_witness_stands_in == 1 unless on (cluster, member) pgmesh:cut_off)
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }} has no synchronous standby"
          description: "Commits are not protected by a standby, and automatic failover is not possible."

      - alert: PgmeshWitnessStandsIn
        expr: max by (cluster) (pgmesh_witness_stands_in) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "the second copy of each commit of {{ $labels.cluster }} is on the witness"
          description: "A failover needs the standby, so bring it back. `pgmesh status` shows how long the witness log will last, and whether a failover could use it."
          runbook: "docs/guides/witness-wal.md"

      - alert: PgmeshWitnessLogFilling
        expr: max by (cluster) (pgmesh_witness_log_used_bytes / pgmesh_witness_log_size_bytes) > 0.5
        labels: {severity: critical}
        annotations:
          summary: "the witness log of {{ $labels.cluster }} is more than half full"
          description: "When the log is full, commits wait in strict mode, and have only one copy in sync mode. Bring the standby back."
          runbook: "docs/guides/witness-wal.md"

      - alert: PgmeshWitnessLogUnusable
        expr: max by (cluster) (pgmesh_witness_log_usable and on (cluster, member) pgmesh_primary == 1) == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "the witness of {{ $labels.cluster }} cannot stand in for a standby"
          description: "`pgmesh status` shows the reason."
          runbook: "docs/guides/witness-wal.md"

      - alert: PgmeshOneSite
        expr: >
          max by (cluster) (pgmesh_commit_sites_wanted and on (cluster, member) pgmesh_primary == 1)
          > max by (cluster) (pgmesh_commit_sites and on (cluster, member) pgmesh_primary == 1)
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Commits in {{ $labels.cluster }} are stored in only one site, although two are configured"
          description: "No standby outside the primary's site is acknowledging commits. If the primary's site is lost, there is no automatic failover."

      - alert: PgmeshPaused
        expr: max by (cluster) (pgmesh_paused) == 1
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "Automatic failover of {{ $labels.cluster }} has been paused for more than an hour"
          description: "Run `pgmesh status` to see the reason, and `pgmesh resume` to end the pause."

      - alert: PgmeshLeaseShort
        expr: pgmesh_primary == 1 and pgmesh_lease_left_seconds / pgmesh_lease_seconds < 0.3
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The lease of {{ $labels.member }} of {{ $labels.cluster }} is being renewed late"
          description: "Less than a third of the primary's lease remains. If the lease expires, the primary is stopped. Check for a slow network or an overloaded host."

      - alert: PgmeshLoopLate
        expr: pgmesh_loop_late_seconds > 0.2
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.member }} of {{ $labels.cluster }} waited {{ $value | humanizeDuration }} for CPU time"
          description: "The host is overloaded. On the primary, a slightly longer delay would let the default lease expire and cause a failover."

      - alert: PgmeshForeignKey
        expr: increase(pgmesh_frames_refused_total{reason="refused_key"}[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "A peer connected to {{ $labels.member }} of {{ $labels.cluster }} with an unknown key"
          description: "The connection was refused. It came from a member with outdated files or from an outsider."

      - alert: PgmeshTokenReused
        expr: increase(pgmesh_http_joins_total{result="used"}[10m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "A single-use join token was presented to {{ $labels.member }} of {{ $labels.cluster }} a second time"
          description: "The token may have been stolen. Run `pgmesh member invite --list` to see which address used it first. If that address is not yours, revoke the invited member."
          runbook: "docs/runbooks/stolen-key.md"

      - alert: PgmeshFlushSlow
        expr: pgmesh_flush_seconds > 0.1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Flushing a small test write to disk on {{ $labels.member }} of {{ $labels.cluster }} takes {{ $value | humanizeDuration }}"
          description: "Every commit takes at least that long. If the test write takes longer than answer_timeout on the primary, pgmesh may fail over to a standby."

      - alert: PgmeshArchiveLate
        expr: pgmesh_archive_waiting_seconds > 300
        labels: {severity: critical}
        annotations:
          summary: "WAL of {{ $labels.cluster }} has been waiting to be archived for {{ $value | humanizeDuration }}"
          description: "archive_command on {{ $labels.member }} is failing, hanging or too slow. Recent WAL cannot be restored, and pg_wal keeps growing."
          runbook: "docs/guides/backup.md"

      # The value is the age of the last good backup, or -1 if there has never been one.
      - alert: PgmeshBackupOverdue
        expr: >
          (min by (cluster, schedule) (pgmesh_backup_age_seconds) or -min by (cluster, schedule) (pgmesh_backup_overdue))
          and min by (cluster, schedule) (pgmesh_backup_overdue) == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Backup schedule {{ $labels.schedule }} of {{ $labels.cluster }} has no recent good backup"
          description: "A scheduled backup has failed, did not start, or has run for more than a day. Run `pgmesh backup` to see the state of each schedule."
          runbook: "docs/guides/backup.md"

      - alert: PgmeshNoGoodBackup
        expr: min by (cluster) (pgmesh_backup_none_good unless on (cluster, member) pgmesh:cut_off) == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "No backup of {{ $labels.cluster }} is known to lead to the present data"
          description: "Run `pgmesh backup` to see the reason, and whether a new backup is running."
          runbook: "docs/guides/backup.md"

      - alert: PgmeshBackupFailed
        expr: min by (cluster, schedule) (pgmesh_backup_failed unless on (cluster, member) pgmesh:cut_off) == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Backup {{ $labels.schedule }} of {{ $labels.cluster }} failed"
          description: "Run `pgmesh backup` to see where it ran, and read `state/backup.log` on that host."
          runbook: "docs/guides/backup.md"

      # The value is the age of the last proven restore, or -1 if there has never been one.
      - alert: PgmeshRestoreUnproven
        expr: >
          (min by (cluster, schedule) (pgmesh_restore_test_age_seconds) or -min by (cluster, schedule) (pgmesh_restore_test_failing))
          and min by (cluster, schedule) (pgmesh_restore_test_failing unless on (cluster, member) pgmesh:cut_off) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The test restore of backup {{ $labels.schedule }} of {{ $labels.cluster }} has failed or is overdue"
          description: "Run `pgmesh backup` to see the reason."
          last_proven: >-
            {{ if lt $value 0.0 }}never{{ else }}{{ $value | humanizeDuration }} ago
            {{- with printf "max(pgmesh_restore_test_duration_seconds{cluster='%s',schedule='%s'})" $labels.cluster $labels.schedule | query -}}
            , took {{ . | first | value | humanizeDuration }}{{ end }}{{ end }}
          runbook: "docs/guides/backup.md"

      - alert: PgmeshArchiveFar
        expr: pgmesh_archive_waiting_bytes > pgmesh_archive_kept_bytes / 2
        labels: {severity: critical}
        annotations:
          summary: "{{ $value | humanize1024 }}B of WAL of {{ $labels.cluster }} is not archived, more than half of what standbys retain"
          description: "Standbys retain unarchived WAL only up to max_slot_wal_keep_size. If the backlog exceeds that limit and {{ $labels.member }} is lost, the archive will have a gap. Fix archive_command."
          runbook: "docs/guides/backup.md"

      - alert: PgmeshArchiveGap
        expr: pgmesh_archive_missing > 0
        labels: {severity: critical}
        annotations:
          summary: "The WAL archive of {{ $labels.cluster }} has a gap"
          description: "Older backups cannot be restored past the gap, so take a base backup now. Run `pgmesh status` to see which segments are missing."
          runbook: "docs/guides/backup.md"

      - alert: PgmeshCannotWrite
        expr: max by (cluster, peer) (pgmesh_finding{finding="cannot_write"}) == 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "PostgreSQL on {{ $labels.peer }} of {{ $labels.cluster }} refuses to write"
          description: "Applications cannot commit, and a failover would not help. Run `pgmesh status` to see PostgreSQL's error."
          runbook: "docs/runbooks/cannot-write.md"

      - alert: PgmeshDiskSick
        expr: max by (cluster, peer, finding) (pgmesh_finding{finding=~"(state|data|wal|log)_disk|disk_untested"}) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A disk of {{ $labels.peer }} of {{ $labels.cluster }} does not pass its test"
          description: "A failover may have to wait for it. The event `disk_sick` in its log names the disk and the reason."
          runbook: "docs/reference/faults.md"

      - alert: PgmeshPagesDamaged
        expr: max by (cluster, peer) (pgmesh_finding{finding="checksum"}) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.peer }} of {{ $labels.cluster }} has damaged pages"
          description: "Run `pgmesh status` for the remedy. The event `page_damaged` in its log names the file."
          runbook: "docs/guides/maintenance.md"

      - alert: PgmeshScrubOverdue
        expr: pgmesh_scrub_overdue == 1
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "A scrub of {{ $labels.member }} of {{ $labels.cluster }} has been due for a week"
          description: "Damaged pages can go unnoticed. Look for `scrub_failed` in its log, or raise `scrub_rate`."
          runbook: "docs/guides/maintenance.md"

      - alert: PgmeshWraparoundNear
        expr: max by (cluster, peer) (pgmesh_finding{finding="xid_age"}) == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.peer }} of {{ $labels.cluster }} is approaching transaction ID wraparound"
          description: "PostgreSQL will stop accepting writes unless `VACUUM` freezes the oldest rows. Find what holds it back."
          runbook: "docs/runbooks/cannot-write.md"

      - alert: PgmeshProgramReplaced
        expr: max by (cluster, peer) (pgmesh_finding{finding="program_replaced"}) == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "PostgreSQL's programs on {{ $labels.peer }} of {{ $labels.cluster }} were replaced while it was running"
          description: "A standby may be unable to reconnect until it is restarted. Run `pgmesh restart`."
          runbook: "docs/guides/upgrades.md"

      - alert: PgmeshTlsCertificateEnds
        expr: max by (cluster, peer) (pgmesh_finding{finding="certificate"}) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A TLS certificate of PostgreSQL on {{ $labels.peer }} of {{ $labels.cluster }} expires within three weeks"
          description: "Clients and standbys that verify it will be unable to connect. The event `certificate_ends` in its log names the file."
          runbook: "docs/security/tls.md"

      - alert: PgmeshTlsCertificateExpired
        expr: max by (cluster, peer) (pgmesh_finding{finding="certificate_expired"}) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "A TLS certificate of PostgreSQL on {{ $labels.peer }} of {{ $labels.cluster }} has expired"
          description: "Clients and standbys that verify it cannot connect. The event `certificate_ends` in its log names the file."
          runbook: "docs/security/tls.md"

      - alert: PgmeshTlsCertificateRefused
        expr: max by (cluster, peer) (pgmesh_finding{finding="certificate_refused"}) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The other servers would reject the new TLS certificate of {{ $labels.peer }} of {{ $labels.cluster }}"
          description: "A restart of PostgreSQL would load it. The event `certificate_refused` in its log gives the reason."
          runbook: "docs/security/tls.md"

      - alert: PgmeshRoleBroken
        expr: max by (cluster, peer) (pgmesh_finding{finding="roles"}) == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "A role of pgmesh cannot log in on {{ $labels.peer }} of {{ $labels.cluster }}"
          description: "pgmesh could not repair a role that a failover needs, or the server's `pg.pass` is outdated. The event `roles_failed` in its log gives the reason."

      - alert: PgmeshSubscriptionAtRisk
        expr: max by (cluster, peer) (pgmesh_finding{finding="subscription"}) == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "A subscription on {{ $labels.peer }} of {{ $labels.cluster }} does not wait for a standby"
          description: "A failover can lose its rows permanently. Run `ALTER SUBSCRIPTION name SET (synchronous_commit = on)`."
          runbook: "docs/guides/logical-replication.md"

      - alert: PgmeshCannotArchive
        expr: max by (cluster, peer) (pgmesh_finding{finding="archive_setup"}) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "pgBackRest cannot archive on {{ $labels.peer }} of {{ $labels.cluster }}"
          description: "As the primary, this server would archive no WAL. The event `archive_unusable` in its log gives the reason."
          runbook: "docs/guides/backup.md"

      - alert: PgmeshReloadRefused
        expr: max by (cluster, peer) (pgmesh_finding{finding="reload_refused"}) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.peer }} of {{ $labels.cluster }} refused to reload its configuration"
          description: "No change to its files takes effect until they are corrected. The event `reload_refused` in its log gives the reason."
          runbook: "docs/guides/configuration.md"

      - alert: PgmeshConfigurationInvalid
        expr: max by (cluster, peer) (pgmesh_finding{finding="configuration"}) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "PostgreSQL on {{ $labels.peer }} of {{ $labels.cluster }} would not start again"
          description: "Its configuration files are invalid. `pgmesh doctor` on its host gives the reason."
          runbook: "docs/guides/configuration.md"

      - alert: PgmeshSlotKeepsWal
        expr: pgmesh_slot_wal_bytes > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "A replication slot on {{ $labels.member }} of {{ $labels.cluster }} retains {{ $value | humanize1024 }}B of WAL"
          description: "Its consumer is gone or far behind. PostgreSQL will invalidate the slot when its WAL exceeds max_slot_wal_keep_size. Run `pgmesh status` on that host to see the slot's name."

      - alert: PgmeshRoundTripLong
        expr: pgmesh_round_trip_seconds > 0.1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The round trip from {{ $labels.member }} to {{ $labels.peer }} of {{ $labels.cluster }} takes {{ $value | humanizeDuration }}"
          description: "On slow links the primary extends its lease, which makes the next failover slower."

      - alert: PgmeshReplicationFar
        expr: max by (cluster, standby) (pgmesh_replication_lag_bytes) > 4e9
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.standby }} of {{ $labels.cluster }} is {{ $value | humanize1024 }}B behind"
          description: "If the lag exceeds max_slot_wal_keep_size (8 GB by default), the standby must be re-cloned."

      - alert: PgmeshCertificateEnds
        expr: max by (cluster, peer) (pgmesh_certificate_end_seconds) - time() < 30 * 86400
        labels: {severity: warning}
        annotations:
          summary: "The certificate of {{ $labels.peer }} of {{ $labels.cluster }} expires in {{ $value | humanizeDuration }}"
          description: "A member cannot start with an expired certificate. Run `pgmesh member renew`."

      - alert: PgmeshHttpCertificateEnds
        expr: pgmesh_http_certificate_end_seconds - time() < 21 * 86400
        labels: {severity: warning}
        annotations:
          summary: "The certificate of pgmesh-http on {{ $labels.member }} of {{ $labels.cluster }} expires in {{ $value | humanizeDuration }}"
          description: "Health checks and scrapes that verify it will fail. Replace the file in `http_tls_cert`, and reload `pgmesh-http`."

      - alert: PgmeshRelaySilent
        expr: max by (cluster, peer) (pgmesh_relay_up) == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The relay on {{ $labels.peer }} of {{ $labels.cluster }} is silent"
          description: "Without any relay, application hosts depend on reaching the members. In Kubernetes, check the pod. On a host, run `systemctl start pgmesh-relay@{{ $labels.peer }}`, or `pgmesh hosts relay off` if the relay is no longer wanted."
          runbook: "docs/guides/application-hosts.md"

      - alert: PgmeshHostsVanished
        expr: max by (cluster, peer) (pgmesh_relay_lost_hosts) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} application hosts of {{ $labels.cluster }} have vanished from the relay on {{ $labels.peer }}"
          description: "They crashed, were cut off, or have a revoked key, and may not follow a failover. `pgmesh status` names them."
          runbook: "docs/guides/application-hosts.md"

      - alert: PgmeshHostsCutOff
        expr: |
          max by (cluster, site) (sum by (cluster, site, member) (pgmesh_hosts{state=~"stalled|connecting"}) / sum by (cluster, site, member) (pgmesh_hosts)) > 0.2
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the application hosts in {{ $labels.site }} cannot reach the primary of {{ $labels.cluster }}"
          description: "Check the network between the sites, and the primary's max_connections. To list the hosts, run `pgmesh hosts --site {{ $labels.site }} --state stalled` on a host that runs a relay."
          runbook: "docs/guides/application-hosts.md"
