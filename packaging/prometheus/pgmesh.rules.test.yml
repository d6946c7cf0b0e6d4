# `promtool test rules` on pgmesh.rules.yml: for each alert what must make it fire, and what must not.
rule_files: [pgmesh.rules.yml]
evaluation_interval: 10s
tests:
  - name: "PostgresDown fires"
    interval: 1m
    input_series:
      - {series: 'pg_up{cluster="orders",member="db1"}', values: '0+0x20'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PostgresDown", alertstate="firing"}) or vector(0)'
        eval_time: 2m
        exp_samples: [{labels: '{}', value: 1}]
  - name: "PostgresDown stays quiet"
    interval: 1m
    input_series:
      - {series: 'pg_up{cluster="orders",member="db1"}', values: '1+0x4 0 1+0x20'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PostgresDown", alertstate="firing"}) or vector(0)'
        eval_time: 2m
        exp_samples: [{labels: '{}', value: 0}]
  - name: "PostgresHighConnections fires"
    interval: 1m
    input_series:
      - {series: 'pg_connections{cluster="orders",member="db1"}', values: '85+0x40'}
      - {series: 'pg_connections_max{cluster="orders",member="db1"}', values: '100+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PostgresHighConnections", alertstate="firing"}) or vector(0)'
        eval_time: 5m
        exp_samples: [{labels: '{}', value: 1}]
  - name: "PostgresHighConnections stays quiet"
    interval: 1m
    input_series:
      - {series: 'pg_connections{cluster="orders",member="db1"}', values: '80+0x40'}
      - {series: 'pg_connections_max{cluster="orders",member="db1"}', values: '100+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PostgresHighConnections", alertstate="firing"}) or vector(0)'
        eval_time: 5m
        exp_samples: [{labels: '{}', value: 0}]
  - name: "PostgresReplicationSlow fires"
    interval: 1m
    input_series:
      - {series: 'pg_replication_lag{cluster="orders",member="db1",standby="db2"}', values: '11+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PostgresReplicationSlow", alertstate="firing"}) or vector(0)'
        eval_time: 5m
        exp_samples: [{labels: '{}', value: 1}]
  - name: "PostgresReplicationSlow stays quiet"
    interval: 1m
    input_series:
      - {series: 'pg_replication_lag{cluster="orders",member="db1",standby="db2"}', values: '10+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PostgresReplicationSlow", alertstate="firing"}) or vector(0)'
        eval_time: 5m
        exp_samples: [{labels: '{}', value: 0}]
  - name: "PostgresReplicationLag fires"
    interval: 1m
    input_series:
      - {series: 'pg_replication_lag{cluster="orders",member="db1",standby="db2"}', values: '31+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PostgresReplicationLag", alertstate="firing"}) or vector(0)'
        eval_time: 5m
        exp_samples: [{labels: '{}', value: 1}]
  - name: "PostgresReplicationLag stays quiet"
    interval: 1m
    input_series:
      - {series: 'pg_replication_lag{cluster="orders",member="db1",standby="db2"}', values: '30+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PostgresReplicationLag", alertstate="firing"}) or vector(0)'
        eval_time: 5m
        exp_samples: [{labels: '{}', value: 0}]
  - name: "PostgresReplicationLagCritical fires"
    interval: 1m
    input_series:
      - {series: 'pg_replication_lag{cluster="orders",member="db1",standby="db2"}', values: '61+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PostgresReplicationLagCritical", alertstate="firing"}) or vector(0)'
        eval_time: 5m
        exp_samples: [{labels: '{}', value: 1}]
  - name: "PostgresReplicationLagCritical stays quiet"
    interval: 1m
    input_series:
      - {series: 'pg_replication_lag{cluster="orders",member="db1",standby="db2"}', values: '60+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PostgresReplicationLagCritical", alertstate="firing"}) or vector(0)'
        eval_time: 5m
        exp_samples: [{labels: '{}', value: 0}]
  - name: "a standby that is late on purpose raises no alert about its lag"
    interval: 1m
    input_series:
      - {series: 'pg_replication_lag{cluster="orders",member="db1",standby="db3"}', values: '3600+0x40'}
      - {series: 'pgmesh_standby_delay_seconds{cluster="orders",member="db1",standby="db3"}', values: '3600+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname=~"PostgresReplication.*", alertstate="firing"}) or vector(0)'
        eval_time: 5m
        exp_samples: [{labels: '{}', value: 0}]
  - name: "one that is later than that does"
    interval: 1m
    input_series:
      - {series: 'pg_replication_lag{cluster="orders",member="db1",standby="db3"}', values: '3631+0x40'}
      - {series: 'pgmesh_standby_delay_seconds{cluster="orders",member="db1",standby="db3"}', values: '3600+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PostgresReplicationLag", alertstate="firing"}) or vector(0)'
        eval_time: 5m
        exp_samples: [{labels: '{}', value: 1}]
  - name: "PrimaryDatabaseDown fires"
    interval: 1m
    input_series:
      - {series: 'failover_primary_healthy{cluster="orders",member="db1"}', values: '0+0x40'}
      - {series: 'failover_primary_healthy{cluster="orders",member="db2"}', values: '0+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PrimaryDatabaseDown", alertstate="firing"}) or vector(0)'
        eval_time: 2m
        exp_samples: [{labels: '{}', value: 1}]
  - name: "PrimaryDatabaseDown stays quiet"
    interval: 1m
    input_series:
      - {series: 'failover_primary_healthy{cluster="orders",member="db1"}', values: '0+0x40'}
      - {series: 'failover_primary_healthy{cluster="orders",member="db2"}', values: '1+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PrimaryDatabaseDown", alertstate="firing"}) or vector(0)'
        eval_time: 2m
        exp_samples: [{labels: '{}', value: 0}]
  - name: "AllDatabasesDown fires"
    interval: 1m
    input_series:
      - {series: 'failover_primary_healthy{cluster="orders",member="db1"}', values: '0+0x40'}
      - {series: 'failover_standby_healthy{cluster="orders",member="db1",standby="db2"}', values: '0+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="AllDatabasesDown", alertstate="firing"}) or vector(0)'
        eval_time: 2m
        exp_samples: [{labels: '{}', value: 1}]
  - name: "AllDatabasesDown stays quiet"
    interval: 1m
    input_series:
      - {series: 'failover_primary_healthy{cluster="orders",member="db1"}', values: '0+0x40'}
      - {series: 'failover_standby_healthy{cluster="orders",member="db1",standby="db2"}', values: '1+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="AllDatabasesDown", alertstate="firing"}) or vector(0)'
        eval_time: 2m
        exp_samples: [{labels: '{}', value: 0}]
  - name: "FailoverOccurred fires"
    interval: 1m
    input_series:
      - {series: 'failover_total{cluster="orders",member="db1"}', values: '0+0x4 1+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="FailoverOccurred", alertstate="firing"}) or vector(0)'
        eval_time: 10m
        exp_samples: [{labels: '{}', value: 1}]
  - name: "FailoverOccurred stays quiet"
    interval: 1m
    input_series:
      - {series: 'failover_total{cluster="orders",member="db1"}', values: '3+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="FailoverOccurred", alertstate="firing"}) or vector(0)'
        eval_time: 10m
        exp_samples: [{labels: '{}', value: 0}]
  - name: "ManyFailovers fires"
    interval: 1m
    input_series:
      - {series: 'failover_total{cluster="orders",member="db1"}', values: '0+0x40 1 2 3 4+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="ManyFailovers", alertstate="firing"}) or vector(0)'
        eval_time: 55m
        exp_samples: [{labels: '{}', value: 1}]
  - name: "crashes of PostgreSQL count as failovers"
    interval: 1m
    input_series:
      - {series: 'failover_total{cluster="orders",member="db1"}', values: '0+0x60'}
      - {series: 'pgmesh_unplanned_changes_total{cluster="orders",member="db1"}', values: '0+0x40 1 2 3+0x20'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname=~"FailoverOccurred|ManyFailovers", alertstate="firing"}) or vector(0)'
        eval_time: 45m
        exp_samples: [{labels: '{}', value: 2}]
  - name: "ManyFailovers stays quiet"
    interval: 1m
    input_series:
      - {series: 'failover_total{cluster="orders",member="db1"}', values: '0+0x40 1+0x60'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="ManyFailovers", alertstate="firing"}) or vector(0)'
        eval_time: 55m
        exp_samples: [{labels: '{}', value: 0}]
  - name: "FailoverSlow fires"
    interval: 1m
    input_series:
      - {series: 'pg_failover_time_count{cluster="orders",member="db1"}', values: '0+0x4 1+0x40'}
      - {series: 'pg_failover_time_bucket{cluster="orders",member="db1",le="2"}', values: '0+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="FailoverSlow", alertstate="firing"}) or vector(0)'
        eval_time: 10m
        exp_samples: [{labels: '{}', value: 1}]
  - name: "FailoverSlow stays quiet"
    interval: 1m
    input_series:
      - {series: 'pg_failover_time_count{cluster="orders",member="db1"}', values: '0+0x4 1+0x40'}
      - {series: 'pg_failover_time_bucket{cluster="orders",member="db1",le="2"}', values: '0+0x4 1+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="FailoverSlow", alertstate="firing"}) or vector(0)'
        eval_time: 10m
        exp_samples: [{labels: '{}', value: 0}]
  - name: "PgmeshMemberUnanswering fires"
    interval: 1m
    input_series:
      - {series: 'pgmesh_up{cluster="orders",member="db1"}', values: '0+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshMemberUnanswering", alertstate="firing"}) or vector(0)'
        eval_time: 3m
        exp_samples: [{labels: '{}', value: 1}]
  - name: "PgmeshMemberUnanswering stays quiet"
    interval: 1m
    input_series:
      - {series: 'pgmesh_up{cluster="orders",member="db1"}', values: '1+0x2 0 1+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshMemberUnanswering", alertstate="firing"}) or vector(0)'
        eval_time: 3m
        exp_samples: [{labels: '{}', value: 0}]
  - name: "PgmeshMemberDown fires"
    interval: 1m
    input_series:
      - {series: 'pgmesh_member_up{cluster="orders",member="db1",peer="wit1"}', values: '0+0x40'}
      - {series: 'pgmesh_member_up{cluster="orders",member="db2",peer="wit1"}', values: '0+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshMemberDown", alertstate="firing"}) or vector(0)'
        eval_time: 3m
        exp_samples: [{labels: '{}', value: 1}]
  - name: "PgmeshMemberDown stays quiet"
    interval: 1m
    input_series:
      - {series: 'pgmesh_member_up{cluster="orders",member="db1",peer="wit1"}', values: '0+0x40'}
      - {series: 'pgmesh_member_up{cluster="orders",member="db2",peer="wit1"}', values: '1+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshMemberDown", alertstate="firing"}) or vector(0)'
        eval_time: 3m
        exp_samples: [{labels: '{}', value: 0}]
  - name: "a member in maintenance is missed by nobody"
    interval: 1m
    input_series:
      - {series: 'pgmesh_member_maintenance{cluster="orders",member="db1",peer="db2"}', values: '1+0x40'}
      - {series: 'pgmesh_member_maintenance{cluster="orders",member="db1",peer="db1"}', values: '0+0x40'}
      - {series: 'pgmesh_member_up{cluster="orders",member="db1",peer="db2"}', values: '0+0x40'}
      - {series: 'pgmesh_up{cluster="orders",member="db2"}', values: '0+0x40'}
      - {series: 'pg_up{cluster="orders",member="db2"}', values: '0+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname=~"PgmeshMemberDown|PgmeshMemberUnanswering|PostgresDown", alertstate="firing"}) or vector(0)'
        eval_time: 10m
        exp_samples: [{labels: '{}', value: 0}]
  - name: "PgmeshQuorumLost fires"
    interval: 1m
    input_series:
      - {series: 'pgmesh_quorum{cluster="orders",member="db1"}', values: '0+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshQuorumLost", alertstate="firing"}) or vector(0)'
        eval_time: 2m
        exp_samples: [{labels: '{}', value: 1}]
  - name: "PgmeshQuorumLost stays quiet"
    interval: 1m
    input_series:
      - {series: 'pgmesh_quorum{cluster="orders",member="db1"}', values: '0+0x40'}
      - {series: 'pgmesh_quorum{cluster="orders",member="db2"}', values: '1+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshQuorumLost", alertstate="firing"}) or vector(0)'
        eval_time: 2m
        exp_samples: [{labels: '{}', value: 0}]
  - name: "PgmeshCutOff fires"
    interval: 1m
    input_series:
      - {series: 'pgmesh_quorum{cluster="orders",member="db1"}', values: '0+0x40'}
      - {series: 'pgmesh_quorum{cluster="orders",member="db2"}', values: '1+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshCutOff", alertstate="firing"}) or vector(0)'
        eval_time: 3m
        exp_samples: [{labels: '{}', value: 1}]
  - name: "PgmeshCutOff stays quiet"
    interval: 1m
    input_series:
      - {series: 'pgmesh_quorum{cluster="orders",member="db1"}', values: '1+0x40'}
      - {series: 'pgmesh_quorum{cluster="orders",member="db2"}', values: '1+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshCutOff", alertstate="firing"}) or vector(0)'
        eval_time: 3m
        exp_samples: [{labels: '{}', value: 0}]
  - name: "PgmeshVoterMissing fires"
    interval: 1m
    input_series:
      - {series: 'pgmesh_voters{cluster="orders",member="db1"}', values: '3+0x40'}
      - {series: 'pgmesh_votes{cluster="orders",member="db1"}', values: '2+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshVoterMissing", alertstate="firing"}) or vector(0)'
        eval_time: 5m
        exp_samples: [{labels: '{}', value: 1}]
  - name: "PgmeshVoterMissing stays quiet"
    interval: 1m
    input_series:
      - {series: 'pgmesh_voters{cluster="orders",member="db1"}', values: '3+0x40'}
      - {series: 'pgmesh_votes{cluster="orders",member="db1"}', values: '2+0x40'}
      - {series: 'pgmesh_voters{cluster="orders",member="db2"}', values: '3+0x40'}
      - {series: 'pgmesh_votes{cluster="orders",member="db2"}', values: '3+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshVoterMissing", alertstate="firing"}) or vector(0)'
        eval_time: 5m
        exp_samples: [{labels: '{}', value: 0}]
  - name: "a voter is missed although a member in maintenance is away, too"
    interval: 1m
    input_series: # of four databases one is in maintenance: the members tell what is left of the voters
      - {series: 'pgmesh_voters{cluster="orders",member="db1"}', values: '3+0x40'}
      - {series: 'pgmesh_votes{cluster="orders",member="db1"}', values: '2+0x40'}
      - {series: 'pgmesh_member_maintenance{cluster="orders",member="db1",peer="db4"}', values: '1+0x40'}
      - {series: 'pgmesh_member_up{cluster="orders",member="db1",peer="db4"}', values: '0+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshVoterMissing", alertstate="firing"}) or vector(0)'
        eval_time: 5m
        exp_samples: [{labels: '{}', value: 1}]
  - name: "PgmeshNoTakeover fires"
    interval: 1m
    input_series:
      - {series: 'pgmesh_takeover_possible{cluster="orders",member="db1"}', values: '0+0x40'}
      - {series: 'failover_primary_healthy{cluster="orders",member="db1"}', values: '1+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshNoTakeover", alertstate="firing"}) or vector(0)'
        eval_time: 3m
        exp_samples: [{labels: '{}', value: 1}]
  - name: "PgmeshNoTakeover stays quiet"
    interval: 1m
    input_series:
      - {series: 'pgmesh_takeover_possible{cluster="orders",member="db1"}', values: '0+0x40'}
      - {series: 'failover_primary_healthy{cluster="orders",member="db1"}', values: '0+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshNoTakeover", alertstate="firing"}) or vector(0)'
        eval_time: 3m
        exp_samples: [{labels: '{}', value: 0}]
  - name: "PgmeshCommitsWait fires"
    interval: 10s
    input_series:
      - {series: 'pgmesh_commits_wait{cluster="orders",member="db1"}', values: '1+0x10'}
      - {series: 'pgmesh_primary{cluster="orders",member="db1"}', values: '1+0x10'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshCommitsWait", alertstate="firing"}) or vector(0)'
        eval_time: 1m
        exp_samples: [{labels: '{}', value: 1}]
  - name: "PgmeshCommitsWait stays quiet"
    interval: 10s
    input_series:
      - {series: 'pgmesh_commits_wait{cluster="orders",member="db1"}', values: '1+0x10'}
      - {series: 'pgmesh_primary{cluster="orders",member="db1"}', values: '0+0x10'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshCommitsWait", alertstate="firing"}) or vector(0)'
        eval_time: 1m
        exp_samples: [{labels: '{}', value: 0}]
  - name: "PgmeshSyncEmpty fires"
    interval: 1m
    input_series:
      - {series: 'pgmesh_sync_standbys{cluster="orders",member="db1"}', values: '0+0x40'}
      - {series: 'pgmesh_durability{cluster="orders",member="db1",mode="async"}', values: '0+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshSyncEmpty", alertstate="firing"}) or vector(0)'
        eval_time: 3m
        exp_samples: [{labels: '{}', value: 1}]
  - name: "a member that is cut off hides no alert"
    interval: 1m
    input_series:
      - {series: 'pgmesh_quorum{cluster="orders",member="db1"}', values: '1+0x40'}
      - {series: 'pgmesh_quorum{cluster="orders",member="db2"}', values: '0+0x40'}
      - {series: 'pgmesh_sync_standbys{cluster="orders",member="db1"}', values: '0+0x40'}
      - {series: 'pgmesh_sync_standbys{cluster="orders",member="db2"}', values: '1+0x40'}
      - {series: 'pgmesh_durability{cluster="orders",member="db1",mode="async"}', values: '0+0x40'}
      - {series: 'pgmesh_backup_failed{cluster="orders",member="db1",schedule="full"}', values: '1+0x40'}
      - {series: 'pgmesh_backup_failed{cluster="orders",member="db2",schedule="full"}', values: '0+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname=~"PgmeshSyncEmpty|PgmeshBackupFailed", alertstate="firing"})'
        eval_time: 4m
        exp_samples: [{labels: '{}', value: 2}]
  - name: "PgmeshSyncEmpty stays quiet"
    interval: 1m
    input_series:
      - {series: 'pgmesh_sync_standbys{cluster="orders",member="db1"}', values: '0+0x40'}
      - {series: 'pgmesh_durability{cluster="orders",member="db1",mode="async"}', values: '1+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshSyncEmpty", alertstate="firing"}) or vector(0)'
        eval_time: 3m
        exp_samples: [{labels: '{}', value: 0}]
  - name: "PgmeshWitnessStandsIn fires"
    interval: 1m
    input_series:
      - {series: 'pgmesh_witness_stands_in{cluster="orders",member="db1"}', values: '1+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshWitnessStandsIn", alertstate="firing"}) or vector(0)'
        eval_time: 4m
        exp_samples: [{labels: '{}', value: 1}]
  - name: "PgmeshWitnessStandsIn stays quiet"
    interval: 1m
    input_series:
      - {series: 'pgmesh_witness_stands_in{cluster="orders",member="db1"}', values: '0+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshWitnessStandsIn", alertstate="firing"}) or vector(0)'
        eval_time: 4m
        exp_samples: [{labels: '{}', value: 0}]
  - name: "PgmeshWitnessLogFilling fires"
    interval: 1m
    input_series:
      - {series: 'pgmesh_witness_log_used_bytes{cluster="orders",member="db1"}', values: '60+0x40'}
      - {series: 'pgmesh_witness_log_size_bytes{cluster="orders",member="db1"}', values: '100+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshWitnessLogFilling", alertstate="firing"}) or vector(0)'
        eval_time: 4m
        exp_samples: [{labels: '{}', value: 1}]
  - name: "PgmeshWitnessLogFilling stays quiet"
    interval: 1m
    input_series:
      - {series: 'pgmesh_witness_log_used_bytes{cluster="orders",member="db1"}', values: '40+0x40'}
      - {series: 'pgmesh_witness_log_size_bytes{cluster="orders",member="db1"}', values: '100+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshWitnessLogFilling", alertstate="firing"}) or vector(0)'
        eval_time: 4m
        exp_samples: [{labels: '{}', value: 0}]
  - name: "PgmeshWitnessLogUnusable fires"
    interval: 1m
    input_series:
      - {series: 'pgmesh_witness_log_usable{cluster="orders",member="db1"}', values: '0+0x40'}
      - {series: 'pgmesh_primary{cluster="orders",member="db1"}', values: '1+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshWitnessLogUnusable", alertstate="firing"}) or vector(0)'
        eval_time: 4m
        exp_samples: [{labels: '{}', value: 1}]
  - name: "PgmeshWitnessLogUnusable stays quiet"
    interval: 1m
    input_series:
      - {series: 'pgmesh_witness_log_usable{cluster="orders",member="db1"}', values: '1+0x40'}
      - {series: 'pgmesh_primary{cluster="orders",member="db1"}', values: '1+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshWitnessLogUnusable", alertstate="firing"}) or vector(0)'
        eval_time: 4m
        exp_samples: [{labels: '{}', value: 0}]
  - name: "PgmeshOneSite fires"
    interval: 1m
    input_series:
      - {series: 'pgmesh_commit_sites_wanted{cluster="orders",member="db1"}', values: '2+0x40'}
      - {series: 'pgmesh_commit_sites{cluster="orders",member="db1"}', values: '1+0x40'}
      - {series: 'pgmesh_primary{cluster="orders",member="db1"}', values: '1+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshOneSite", alertstate="firing"}) or vector(0)'
        eval_time: 3m
        exp_samples: [{labels: '{}', value: 1}]
  - name: "PgmeshOneSite stays quiet"
    interval: 1m
    input_series:
      - {series: 'pgmesh_commit_sites_wanted{cluster="orders",member="db1"}', values: '1+0x40'}
      - {series: 'pgmesh_commit_sites{cluster="orders",member="db1"}', values: '1+0x40'}
      - {series: 'pgmesh_primary{cluster="orders",member="db1"}', values: '1+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshOneSite", alertstate="firing"}) or vector(0)'
        eval_time: 3m
        exp_samples: [{labels: '{}', value: 0}]
  - name: "PgmeshPaused fires"
    interval: 1m
    input_series:
      - {series: 'pgmesh_paused{cluster="orders",member="db1"}', values: '1+0x80'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshPaused", alertstate="firing"}) or vector(0)'
        eval_time: 62m
        exp_samples: [{labels: '{}', value: 1}]
  - name: "PgmeshPaused stays quiet"
    interval: 1m
    input_series:
      - {series: 'pgmesh_paused{cluster="orders",member="db1"}', values: '1+0x50 0 1+0x20'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshPaused", alertstate="firing"}) or vector(0)'
        eval_time: 62m
        exp_samples: [{labels: '{}', value: 0}]
  - name: "PgmeshLeaseShort fires"
    interval: 1m
    input_series:
      - {series: 'pgmesh_primary{cluster="orders",member="db1"}', values: '1+0x40'}
      - {series: 'pgmesh_lease_left_seconds{cluster="orders",member="db1"}', values: '0.1+0x40'}
      - {series: 'pgmesh_lease_seconds{cluster="orders",member="db1"}', values: '0.6+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshLeaseShort", alertstate="firing"}) or vector(0)'
        eval_time: 3m
        exp_samples: [{labels: '{}', value: 1}]
  - name: "PgmeshLeaseShort stays quiet"
    interval: 1m
    input_series:
      - {series: 'pgmesh_primary{cluster="orders",member="db1"}', values: '0+0x40'}
      - {series: 'pgmesh_lease_left_seconds{cluster="orders",member="db1"}', values: '0+0x40'}
      - {series: 'pgmesh_lease_seconds{cluster="orders",member="db1"}', values: '0.6+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshLeaseShort", alertstate="firing"}) or vector(0)'
        eval_time: 3m
        exp_samples: [{labels: '{}', value: 0}]
  - name: "PgmeshLoopLate fires"
    interval: 1m
    input_series:
      - {series: 'pgmesh_loop_late_seconds{cluster="orders",member="db1"}', values: '0.3+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshLoopLate", alertstate="firing"}) or vector(0)'
        eval_time: 8m
        exp_samples: [{labels: '{}', value: 1}]
  - name: "PgmeshLoopLate stays quiet"
    interval: 1m
    input_series:
      - {series: 'pgmesh_loop_late_seconds{cluster="orders",member="db1"}', values: '0.05+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshLoopLate", alertstate="firing"}) or vector(0)'
        eval_time: 8m
        exp_samples: [{labels: '{}', value: 0}]
  - name: "PgmeshForeignKey fires"
    interval: 1m
    input_series:
      - {series: 'pgmesh_frames_refused_total{cluster="orders",member="db1",reason="refused_key"}', values: '0+0x4 2+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshForeignKey", alertstate="firing"}) or vector(0)'
        eval_time: 10m
        exp_samples: [{labels: '{}', value: 1}]
  - name: "PgmeshForeignKey stays quiet"
    interval: 1m
    input_series:
      - {series: 'pgmesh_frames_refused_total{cluster="orders",member="db1",reason="refused_key"}', values: '2+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshForeignKey", alertstate="firing"}) or vector(0)'
        eval_time: 10m
        exp_samples: [{labels: '{}', value: 0}]
  - name: "PgmeshTokenReused fires"
    interval: 1m
    input_series:
      - {series: 'pgmesh_http_joins_total{cluster="orders",member="db1",result="used"}', values: '0+0x4 1+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshTokenReused", alertstate="firing"}) or vector(0)'
        eval_time: 10m
        exp_samples: [{labels: '{}', value: 1}]
  - name: "PgmeshTokenReused stays quiet"
    interval: 1m
    input_series:
      - {series: 'pgmesh_http_joins_total{cluster="orders",member="db1",result="used"}', values: '1+0x40'}
      - {series: 'pgmesh_http_joins_total{cluster="orders",member="db1",result="given"}', values: '0+0x4 1+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshTokenReused", alertstate="firing"}) or vector(0)'
        eval_time: 10m
        exp_samples: [{labels: '{}', value: 0}]
  - name: "PgmeshFlushSlow fires"
    interval: 1m
    input_series:
      - {series: 'pgmesh_flush_seconds{cluster="orders",member="db1"}', values: '0.2+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshFlushSlow", alertstate="firing"}) or vector(0)'
        eval_time: 4m
        exp_samples: [{labels: '{}', value: 1}]
  - name: "PgmeshFlushSlow stays quiet"
    interval: 1m
    input_series:
      - {series: 'pgmesh_flush_seconds{cluster="orders",member="db1"}', values: '0.01 0.2 0.01+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshFlushSlow", alertstate="firing"}) or vector(0)'
        eval_time: 4m
        exp_samples: [{labels: '{}', value: 0}]
  - name: "PgmeshRoundTripLong fires"
    interval: 1m
    input_series:
      - {series: 'pgmesh_round_trip_seconds{cluster="orders",member="db1",peer="wit1"}', values: '0.2+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshRoundTripLong", alertstate="firing"}) or vector(0)'
        eval_time: 4m
        exp_samples: [{labels: '{}', value: 1}]
  - name: "PgmeshRoundTripLong stays quiet"
    interval: 1m
    input_series:
      - {series: 'pgmesh_round_trip_seconds{cluster="orders",member="db1",peer="wit1"}', values: '0.02+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshRoundTripLong", alertstate="firing"}) or vector(0)'
        eval_time: 4m
        exp_samples: [{labels: '{}', value: 0}]
  - name: "PgmeshReplicationFar fires"
    interval: 1m
    input_series:
      - {series: 'pgmesh_replication_lag_bytes{cluster="orders",member="db1",standby="db2"}', values: '5000000000+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshReplicationFar", alertstate="firing"}) or vector(0)'
        eval_time: 4m
        exp_samples: [{labels: '{}', value: 1}]
  - name: "PgmeshReplicationFar stays quiet"
    interval: 1m
    input_series:
      - {series: 'pgmesh_replication_lag_bytes{cluster="orders",member="db1",standby="db2"}', values: '3000000000+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshReplicationFar", alertstate="firing"}) or vector(0)'
        eval_time: 4m
        exp_samples: [{labels: '{}', value: 0}]
  - name: "PgmeshRelaySilent fires"
    interval: 1m
    input_series:
      - {series: 'pgmesh_relay_up{cluster="orders",member="db1",peer="wit1"}', values: '1 0x10'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshRelaySilent", alertstate="firing"}) or vector(0)'
        eval_time: 5m
        exp_samples: [{labels: '{}', value: 1}]
  - name: "PgmeshRelaySilent stays quiet"
    interval: 1m
    input_series:
      - {series: 'pgmesh_relay_up{cluster="orders",member="db1",peer="wit1"}', values: '1 0 1x10'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshRelaySilent", alertstate="firing"}) or vector(0)'
        eval_time: 2m
        exp_samples: [{labels: '{}', value: 0}]
  - name: "PgmeshHostsVanished fires"
    interval: 1m
    input_series:
      - {series: 'pgmesh_relay_lost_hosts{cluster="orders",member="db1",peer="wit1"}', values: '0 2x10'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshHostsVanished", alertstate="firing"}) or vector(0)'
        eval_time: 8m
        exp_samples: [{labels: '{}', value: 1}]
  - name: "PgmeshHostsVanished stays quiet"
    interval: 1m
    input_series:
      - {series: 'pgmesh_relay_lost_hosts{cluster="orders",member="db1",peer="wit1"}', values: '0 2x2 0x10'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshHostsVanished", alertstate="firing"}) or vector(0)'
        eval_time: 6m
        exp_samples: [{labels: '{}', value: 0}]
  - name: "PgmeshHostsCutOff fires"
    interval: 1m
    input_series:
      - {series: 'pgmesh_hosts{cluster="orders",member="wit1",site="fra",state="connected"}', values: '3000+0x40'}
      - {series: 'pgmesh_hosts{cluster="orders",member="wit1",site="fra",state="stalled"}', values: '0+0x40'}
      - {series: 'pgmesh_hosts{cluster="orders",member="wit1",site="ams",state="connected"}', values: '70+0x40'}
      - {series: 'pgmesh_hosts{cluster="orders",member="wit1",site="ams",state="stalled"}', values: '20+0x40'}
      - {series: 'pgmesh_hosts{cluster="orders",member="wit1",site="ams",state="connecting"}', values: '10+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshHostsCutOff", alertstate="firing", site="ams"}) or vector(0)'
        eval_time: 5m
        exp_samples: [{labels: '{}', value: 1}]
  - name: "PgmeshHostsCutOff stays quiet"
    interval: 15s
    input_series:
      - {series: 'pgmesh_hosts{cluster="orders",member="wit1",site="fra",state="connected"}', values: '80x10 0x2 80x40'}
      - {series: 'pgmesh_hosts{cluster="orders",member="wit1",site="fra",state="connecting"}', values: '20x10 100x2 20x40'}
      - {series: 'pgmesh_hosts{cluster="orders",member="wit1",site="ams",state="none"}', values: '9x52'}
      - {series: 'pgmesh_hosts{cluster="orders",member="wit1",site="ams",state="stalled"}', values: '0x52'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshHostsCutOff", alertstate="firing"}) or vector(0)'
        eval_time: 3m15s
        exp_samples: [{labels: '{}', value: 0}]
  - name: "PgmeshCertificateEnds fires"
    interval: 1m
    input_series:
      - {series: 'pgmesh_certificate_end_seconds{cluster="orders",member="db1",peer="wit1"}', values: '1000000+0x40'}
      - {series: 'pgmesh_certificate_end_seconds{cluster="orders",member="db1",peer="db2"}', values: '100000000+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshCertificateEnds", alertstate="firing"}) or vector(0)'
        eval_time: 4m
        exp_samples: [{labels: '{}', value: 1}]
  - name: "PgmeshCertificateEnds stays quiet"
    interval: 1m
    input_series:
      - {series: 'pgmesh_certificate_end_seconds{cluster="orders",member="db1",peer="wit1"}', values: '4000000+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshCertificateEnds", alertstate="firing"}) or vector(0)'
        eval_time: 4m
        exp_samples: [{labels: '{}', value: 0}]
  - name: "PgmeshHttpCertificateEnds fires"
    interval: 1m
    input_series:
      - {series: 'pgmesh_http_certificate_end_seconds{cluster="orders",member="db1"}', values: '1000000+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshHttpCertificateEnds", alertstate="firing"}) or vector(0)'
        eval_time: 4m
        exp_samples: [{labels: '{}', value: 1}]
  - name: "PgmeshHttpCertificateEnds stays quiet"
    interval: 1m
    input_series:
      - {series: 'pgmesh_http_certificate_end_seconds{cluster="orders",member="db1"}', values: '4000000+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshHttpCertificateEnds", alertstate="firing"}) or vector(0)'
        eval_time: 4m
        exp_samples: [{labels: '{}', value: 0}]
  - name: "PgmeshArchiveLate fires"
    interval: 1m
    input_series:
      - {series: 'pgmesh_archive_waiting_seconds{cluster="orders",member="db1"}', values: '0+60x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshArchiveLate", alertstate="firing"}) or vector(0)'
        eval_time: 7m
        exp_samples: [{labels: '{}', value: 1}]
  - name: "PgmeshArchiveLate stays quiet"
    interval: 1m
    input_series:
      - {series: 'pgmesh_archive_waiting_seconds{cluster="orders",member="db1"}', values: '0 60 120 180 240 0+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshArchiveLate", alertstate="firing"}) or vector(0)'
        eval_time: 7m
        exp_samples: [{labels: '{}', value: 0}]
  - name: "PgmeshBackupOverdue fires"
    interval: 1m
    input_series:
      - {series: 'pgmesh_backup_age_seconds{cluster="orders",member="db1",schedule="diff"}', values: '90000+0x20'}
      - {series: 'pgmesh_backup_overdue{cluster="orders",member="db1",schedule="diff"}', values: '1+0x20'}
      - {series: 'pgmesh_backup_overdue{cluster="orders",member="db1",schedule="full"}', values: '1+0x20'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshBackupOverdue", alertstate="firing"}) or vector(0)'
        eval_time: 7m
        exp_samples: [{labels: '{}', value: 2}]
    alert_rule_test:
      - eval_time: 7m
        alertname: PgmeshBackupOverdue
        exp_alerts:
          - exp_labels: {severity: critical, cluster: orders, schedule: diff}
            exp_annotations:
              summary: "Backup schedule diff of orders has no recent good backup"
              description: "A scheduled backup has failed, did not start, or has run for more than a day. Run `pgmesh backup` to see the state of each schedule."
              runbook: "docs/guides/backup.md"
          - exp_labels: {severity: critical, cluster: orders, schedule: full}
            exp_annotations:
              summary: "Backup schedule full of orders has no recent good backup"
              description: "A scheduled backup has failed, did not start, or has run for more than a day. Run `pgmesh backup` to see the state of each schedule."
              runbook: "docs/guides/backup.md"
  - name: "PgmeshBackupOverdue stays quiet"
    interval: 1m
    input_series:
      - {series: 'pgmesh_backup_age_seconds{cluster="orders",member="db1",schedule="diff"}', values: '60+60x20'}
      - {series: 'pgmesh_backup_overdue{cluster="orders",member="db1",schedule="diff"}', values: '0+0x20'}
      - {series: 'pgmesh_backup_age_seconds{cluster="orders",member="wit1",schedule="diff"}', values: '90000+60x20'}
      - {series: 'pgmesh_backup_overdue{cluster="orders",member="wit1",schedule="diff"}', values: '1+0x20'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshBackupOverdue", alertstate="firing"}) or vector(0)'
        eval_time: 7m
        exp_samples: [{labels: '{}', value: 0}]
  - name: "PgmeshNoGoodBackup fires"
    interval: 1m
    input_series:
      - {series: 'pgmesh_backup_none_good{cluster="orders",member="db1"}', values: '0 1+0x20'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshNoGoodBackup", alertstate="firing"}) or vector(0)'
        eval_time: 7m
        exp_samples: [{labels: '{}', value: 1}]
  - name: "PgmeshNoGoodBackup stays quiet"
    interval: 1m
    input_series:
      - {series: 'pgmesh_backup_none_good{cluster="orders",member="db1"}', values: '0 1 1 1 0+0x20'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshNoGoodBackup", alertstate="firing"}) or vector(0)'
        eval_time: 7m
        exp_samples: [{labels: '{}', value: 0}]
  - name: "PgmeshBackupFailed fires"
    interval: 1m
    input_series:
      - {series: 'pgmesh_backup_failed{cluster="orders",member="db1",schedule="diff"}', values: '0 1+0x20'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshBackupFailed", alertstate="firing"}) or vector(0)'
        eval_time: 7m
        exp_samples: [{labels: '{}', value: 1}]
  - name: "PgmeshBackupFailed stays quiet"
    interval: 1m
    input_series:
      - {series: 'pgmesh_backup_failed{cluster="orders",member="db1",schedule="diff"}', values: '0 0 0 0 0 0 1 1 0'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshBackupFailed", alertstate="firing"}) or vector(0)'
        eval_time: 7m
        exp_samples: [{labels: '{}', value: 0}]
  - name: "PgmeshRestoreUnproven fires"
    interval: 1m
    input_series:
      - {series: 'pgmesh_restore_test_failing{cluster="orders",member="db1",schedule="full"}', values: '1+0x20'}
      - {series: 'pgmesh_restore_test_age_seconds{cluster="orders",member="db1",schedule="full"}', values: '7200+0x20'}
      - {series: 'pgmesh_restore_test_duration_seconds{cluster="orders",member="db1",schedule="full"}', values: '90+0x20'}
    alert_rule_test:
      - eval_time: 7m
        alertname: PgmeshRestoreUnproven
        exp_alerts:
          - exp_labels: {severity: warning, cluster: orders, schedule: full}
            exp_annotations:
              summary: "The test restore of backup full of orders has failed or is overdue"
              description: "Run `pgmesh backup` to see the reason."
              last_proven: "2h 0m 0s ago, took 1m 30s"
              runbook: "docs/guides/backup.md"
  - name: "PgmeshRestoreUnproven stays quiet"
    interval: 1m
    input_series:
      - {series: 'pgmesh_restore_test_failing{cluster="orders",member="db1",schedule="full"}', values: '0 1 1 0+0x20'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshRestoreUnproven", alertstate="firing"}) or vector(0)'
        eval_time: 7m
        exp_samples: [{labels: '{}', value: 0}]
  - name: "PgmeshArchiveFar fires"
    interval: 1m
    input_series:
      - {series: 'pgmesh_archive_waiting_bytes{cluster="orders",member="db1"}', values: '0+1e9x40'}
      - {series: 'pgmesh_archive_kept_bytes{cluster="orders",member="db1"}', values: '8e9+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshArchiveFar", alertstate="firing"}) or vector(0)'
        eval_time: 5m
        exp_samples: [{labels: '{}', value: 1}]
  - name: "PgmeshArchiveFar stays quiet"
    interval: 1m
    input_series:
      - {series: 'pgmesh_archive_waiting_bytes{cluster="orders",member="db1"}', values: '0+1e9x40'}
      - {series: 'pgmesh_archive_kept_bytes{cluster="orders",member="db1"}', values: '8e9+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshArchiveFar", alertstate="firing"}) or vector(0)'
        eval_time: 3m
        exp_samples: [{labels: '{}', value: 0}]
  - name: "PgmeshArchiveGap fires"
    interval: 1m
    input_series:
      - {series: 'pgmesh_archive_missing{cluster="orders",member="db1"}', values: '0 1+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshArchiveGap", alertstate="firing"}) or vector(0)'
        eval_time: 2m
        exp_samples: [{labels: '{}', value: 1}]
  - name: "PgmeshArchiveGap stays quiet"
    interval: 1m
    input_series:
      - {series: 'pgmesh_archive_missing{cluster="orders",member="db1"}', values: '0+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshArchiveGap", alertstate="firing"}) or vector(0)'
        eval_time: 2m
        exp_samples: [{labels: '{}', value: 0}]
  - name: "PgmeshCannotWrite fires"
    interval: 1m
    input_series:
      - {series: 'pgmesh_finding{cluster="orders",member="wit1",peer="db1",finding="cannot_write"}', values: '0 1+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshCannotWrite", alertstate="firing"}) or vector(0)'
        eval_time: 2m
        exp_samples: [{labels: '{}', value: 1}]
  - name: "PgmeshCannotWrite stays quiet"
    interval: 1m
    input_series:
      - {series: 'pgmesh_finding{cluster="orders",member="wit1",peer="db1",finding="cannot_write"}', values: '0+0x40'}
      - {series: 'pgmesh_finding{cluster="orders",member="wit1",peer="db1",finding="unlogged"}', values: '1+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshCannotWrite", alertstate="firing"}) or vector(0)'
        eval_time: 2m
        exp_samples: [{labels: '{}', value: 0}]
  - name: "PgmeshDiskSick fires"
    interval: 1m
    input_series:
      - {series: 'pgmesh_finding{cluster="orders",member="db1",peer="wit1",finding="state_disk"}', values: '0 1+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshDiskSick", alertstate="firing"}) or vector(0)'
        eval_time: 7m
        exp_samples: [{labels: '{}', value: 1}]
  - name: "PgmeshDiskSick stays quiet"
    interval: 1m
    input_series:
      - {series: 'pgmesh_finding{cluster="orders",member="db1",peer="wit1",finding="state_disk"}', values: '0+0x5 1 1 0'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshDiskSick", alertstate="firing"}) or vector(0)'
        eval_time: 7m
        exp_samples: [{labels: '{}', value: 0}]
  - name: "PgmeshPagesDamaged fires"
    interval: 1m
    input_series:
      - {series: 'pgmesh_finding{cluster="orders",member="wit1",peer="db1",finding="checksum"}', values: '0 1+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshPagesDamaged", alertstate="firing"}) or vector(0)'
        eval_time: 7m
        exp_samples: [{labels: '{}', value: 1}]
  - name: "PgmeshPagesDamaged stays quiet"
    interval: 1m
    input_series:
      - {series: 'pgmesh_finding{cluster="orders",member="wit1",peer="db1",finding="checksum"}', values: '0+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshPagesDamaged", alertstate="firing"}) or vector(0)'
        eval_time: 7m
        exp_samples: [{labels: '{}', value: 0}]
  - name: "PgmeshScrubOverdue fires"
    interval: 1m
    input_series:
      - {series: 'pgmesh_scrub_overdue{cluster="orders",member="db1"}', values: '1+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshScrubOverdue", alertstate="firing"}) or vector(0)'
        eval_time: 35m
        exp_samples: [{labels: '{}', value: 1}]
  - name: "PgmeshScrubOverdue stays quiet"
    interval: 1m
    input_series:
      - {series: 'pgmesh_scrub_overdue{cluster="orders",member="db1"}', values: '0+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshScrubOverdue", alertstate="firing"}) or vector(0)'
        eval_time: 35m
        exp_samples: [{labels: '{}', value: 0}]
  - name: "PgmeshWraparoundNear fires"
    interval: 1m
    input_series:
      - {series: 'pgmesh_finding{cluster="orders",member="wit1",peer="db1",finding="xid_age"}', values: '0 1+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshWraparoundNear", alertstate="firing"}) or vector(0)'
        eval_time: 7m
        exp_samples: [{labels: '{}', value: 1}]
  - name: "PgmeshWraparoundNear stays quiet"
    interval: 1m
    input_series:
      - {series: 'pgmesh_finding{cluster="orders",member="wit1",peer="db1",finding="xid_age"}', values: '0+0x40'}
      - {series: 'pgmesh_finding{cluster="orders",member="wit1",peer="db1",finding="unlogged"}', values: '1+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshWraparoundNear", alertstate="firing"}) or vector(0)'
        eval_time: 7m
        exp_samples: [{labels: '{}', value: 0}]
  - name: "PgmeshProgramReplaced fires"
    interval: 1m
    input_series:
      - {series: 'pgmesh_finding{cluster="orders",member="wit1",peer="db1",finding="program_replaced"}', values: '0 1+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshProgramReplaced", alertstate="firing"}) or vector(0)'
        eval_time: 17m
        exp_samples: [{labels: '{}', value: 1}]
  - name: "PgmeshProgramReplaced stays quiet"
    interval: 1m
    input_series:
      - {series: 'pgmesh_finding{cluster="orders",member="wit1",peer="db1",finding="program_replaced"}', values: '0+0x40'}
      - {series: 'pgmesh_finding{cluster="orders",member="wit1",peer="db1",finding="unlogged"}', values: '1+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshProgramReplaced", alertstate="firing"}) or vector(0)'
        eval_time: 17m
        exp_samples: [{labels: '{}', value: 0}]
  - name: "PgmeshTlsCertificateEnds fires"
    interval: 1m
    input_series:
      - {series: 'pgmesh_finding{cluster="orders",member="wit1",peer="db1",finding="certificate"}', values: '0 1+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshTlsCertificateEnds", alertstate="firing"}) or vector(0)'
        eval_time: 7m
        exp_samples: [{labels: '{}', value: 1}]
  - name: "PgmeshTlsCertificateEnds stays quiet"
    interval: 1m
    input_series:
      - {series: 'pgmesh_finding{cluster="orders",member="wit1",peer="db1",finding="certificate"}', values: '0+0x40'}
      - {series: 'pgmesh_finding{cluster="orders",member="wit1",peer="db1",finding="unlogged"}', values: '1+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshTlsCertificateEnds", alertstate="firing"}) or vector(0)'
        eval_time: 7m
        exp_samples: [{labels: '{}', value: 0}]
  - name: "PgmeshTlsCertificateExpired fires"
    interval: 1m
    input_series:
      - {series: 'pgmesh_finding{cluster="orders",member="wit1",peer="db1",finding="certificate_expired"}', values: '0 1+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshTlsCertificateExpired", alertstate="firing"}) or vector(0)'
        eval_time: 3m
        exp_samples: [{labels: '{}', value: 1}]
  - name: "PgmeshTlsCertificateExpired stays quiet"
    interval: 1m
    input_series:
      - {series: 'pgmesh_finding{cluster="orders",member="wit1",peer="db1",finding="certificate_expired"}', values: '0+0x40'}
      - {series: 'pgmesh_finding{cluster="orders",member="wit1",peer="db1",finding="unlogged"}', values: '1+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshTlsCertificateExpired", alertstate="firing"}) or vector(0)'
        eval_time: 3m
        exp_samples: [{labels: '{}', value: 0}]
  - name: "PgmeshTlsCertificateRefused fires"
    interval: 1m
    input_series:
      - {series: 'pgmesh_finding{cluster="orders",member="wit1",peer="db1",finding="certificate_refused"}', values: '0 1+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshTlsCertificateRefused", alertstate="firing"}) or vector(0)'
        eval_time: 7m
        exp_samples: [{labels: '{}', value: 1}]
  - name: "PgmeshTlsCertificateRefused stays quiet"
    interval: 1m
    input_series:
      - {series: 'pgmesh_finding{cluster="orders",member="wit1",peer="db1",finding="certificate_refused"}', values: '0+0x40'}
      - {series: 'pgmesh_finding{cluster="orders",member="wit1",peer="db1",finding="unlogged"}', values: '1+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshTlsCertificateRefused", alertstate="firing"}) or vector(0)'
        eval_time: 7m
        exp_samples: [{labels: '{}', value: 0}]
  - name: "PgmeshRoleBroken fires"
    interval: 1m
    input_series:
      - {series: 'pgmesh_finding{cluster="orders",member="wit1",peer="db1",finding="roles"}', values: '0 1+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshRoleBroken", alertstate="firing"}) or vector(0)'
        eval_time: 7m
        exp_samples: [{labels: '{}', value: 1}]
  - name: "PgmeshRoleBroken stays quiet"
    interval: 1m
    input_series:
      - {series: 'pgmesh_finding{cluster="orders",member="wit1",peer="db1",finding="roles"}', values: '0+0x40'}
      - {series: 'pgmesh_finding{cluster="orders",member="wit1",peer="db1",finding="unlogged"}', values: '1+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshRoleBroken", alertstate="firing"}) or vector(0)'
        eval_time: 7m
        exp_samples: [{labels: '{}', value: 0}]
  - name: "PgmeshSubscriptionAtRisk fires"
    interval: 1m
    input_series:
      - {series: 'pgmesh_finding{cluster="orders",member="wit1",peer="db1",finding="subscription"}', values: '0 1+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshSubscriptionAtRisk", alertstate="firing"}) or vector(0)'
        eval_time: 17m
        exp_samples: [{labels: '{}', value: 1}]
  - name: "PgmeshSubscriptionAtRisk stays quiet"
    interval: 1m
    input_series:
      - {series: 'pgmesh_finding{cluster="orders",member="wit1",peer="db1",finding="subscription"}', values: '0+0x40'}
      - {series: 'pgmesh_finding{cluster="orders",member="wit1",peer="db1",finding="unlogged"}', values: '1+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshSubscriptionAtRisk", alertstate="firing"}) or vector(0)'
        eval_time: 17m
        exp_samples: [{labels: '{}', value: 0}]
  - name: "PgmeshCannotArchive fires"
    interval: 1m
    input_series:
      - {series: 'pgmesh_finding{cluster="orders",member="wit1",peer="db1",finding="archive_setup"}', values: '0 1+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshCannotArchive", alertstate="firing"}) or vector(0)'
        eval_time: 7m
        exp_samples: [{labels: '{}', value: 1}]
  - name: "PgmeshCannotArchive stays quiet"
    interval: 1m
    input_series:
      - {series: 'pgmesh_finding{cluster="orders",member="wit1",peer="db1",finding="archive_setup"}', values: '0+0x40'}
      - {series: 'pgmesh_finding{cluster="orders",member="wit1",peer="db1",finding="unlogged"}', values: '1+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshCannotArchive", alertstate="firing"}) or vector(0)'
        eval_time: 7m
        exp_samples: [{labels: '{}', value: 0}]
  - name: "PgmeshReloadRefused fires"
    interval: 1m
    input_series:
      - {series: 'pgmesh_finding{cluster="orders",member="wit1",peer="db1",finding="reload_refused"}', values: '0 1+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshReloadRefused", alertstate="firing"}) or vector(0)'
        eval_time: 7m
        exp_samples: [{labels: '{}', value: 1}]
  - name: "PgmeshReloadRefused stays quiet"
    interval: 1m
    input_series:
      - {series: 'pgmesh_finding{cluster="orders",member="wit1",peer="db1",finding="reload_refused"}', values: '0+0x40'}
      - {series: 'pgmesh_finding{cluster="orders",member="wit1",peer="db1",finding="unlogged"}', values: '1+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshReloadRefused", alertstate="firing"}) or vector(0)'
        eval_time: 7m
        exp_samples: [{labels: '{}', value: 0}]
  - name: "PgmeshConfigurationInvalid fires"
    interval: 1m
    input_series:
      - {series: 'pgmesh_finding{cluster="orders",member="wit1",peer="db1",finding="configuration"}', values: '0 1+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshConfigurationInvalid", alertstate="firing"}) or vector(0)'
        eval_time: 7m
        exp_samples: [{labels: '{}', value: 1}]
  - name: "PgmeshConfigurationInvalid stays quiet"
    interval: 1m
    input_series:
      - {series: 'pgmesh_finding{cluster="orders",member="wit1",peer="db1",finding="configuration"}', values: '0+0x40'}
      - {series: 'pgmesh_finding{cluster="orders",member="wit1",peer="db1",finding="unlogged"}', values: '1+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshConfigurationInvalid", alertstate="firing"}) or vector(0)'
        eval_time: 7m
        exp_samples: [{labels: '{}', value: 0}]
  - name: "PgmeshSlotKeepsWal fires"
    interval: 1m
    input_series:
      - {series: 'pgmesh_slot_wal_bytes{cluster="orders",member="db1"}', values: '2e9+1e8x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshSlotKeepsWal", alertstate="firing"}) or vector(0)'
        eval_time: 16m
        exp_samples: [{labels: '{}', value: 1}]
  - name: "PgmeshSlotKeepsWal stays quiet"
    interval: 1m
    input_series:
      - {series: 'pgmesh_slot_wal_bytes{cluster="orders",member="db1"}', values: '2e9x8 0+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshSlotKeepsWal", alertstate="firing"}) or vector(0)'
        eval_time: 16m
        exp_samples: [{labels: '{}', value: 0}]
  - name: "PgmeshTargetDown fires"
    interval: 10s
    input_series:
      - {series: 'up{job="pgmesh",instance="10.0.1.1:8008"}', values: '0+0x40'}
      - {series: 'up{job="pgmesh",instance="10.0.2.1:8008"}', values: '1+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshTargetDown", alertstate="firing"}) or vector(0)'
        eval_time: 2m
        exp_samples: [{labels: '{}', value: 1}]
  - name: "a target of a job with another name"
    interval: 10s
    input_series:
      - {series: 'up{job="ha",instance="10.0.1.1:8008"}', values: '1x5 0x40'}
      - {series: 'up{job="ha",instance="10.0.2.1:8008"}', values: '1x45'}
      - {series: 'pgmesh_quorum{cluster="orders",member="db1",job="ha",instance="10.0.1.1:8008"}', values: '1x5 stale'}
      - {series: 'pgmesh_quorum{cluster="orders",member="db2",job="ha",instance="10.0.2.1:8008"}', values: '1x45'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshTargetDown", alertstate="firing", instance="10.0.1.1:8008"}) or vector(0)'
        eval_time: 4m
        exp_samples: [{labels: '{}', value: 1}]
  - name: "PgmeshTargetDown stays quiet"
    interval: 10s
    input_series:
      - {series: 'up{job="pgmesh",instance="10.0.1.1:8008"}', values: '1x5 0x2 1x40'}
      - {series: 'up{job="node",instance="10.0.1.1:9100"}', values: '0+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshTargetDown", alertstate="firing"}) or vector(0)'
        eval_time: 2m
        exp_samples: [{labels: '{}', value: 0}]
  - name: "PgmeshAllTargetsDown fires"
    interval: 10s
    input_series:
      - {series: 'up{job="pgmesh",instance="10.0.1.1:8008"}', values: '0+0x40'}
      - {series: 'up{job="pgmesh",instance="10.0.2.1:8008"}', values: '0+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshAllTargetsDown", alertstate="firing"}) or vector(0)'
        eval_time: 2m
        exp_samples: [{labels: '{}', value: 1}]
  - name: "PgmeshAllTargetsDown stays quiet"
    interval: 10s
    input_series:
      - {series: 'up{job="pgmesh",instance="10.0.1.1:8008"}', values: '0+0x40'}
      - {series: 'up{job="pgmesh",instance="10.0.2.1:8008"}', values: '1+0x40'}
    promql_expr_test:
      - expr: 'count(ALERTS{alertname="PgmeshAllTargetsDown", alertstate="firing"}) or vector(0)'
        eval_time: 2m
        exp_samples: [{labels: '{}', value: 0}]

  # ---- what happens to a whole cluster: which alerts fire, and that no other does ----

  - name: "all hosts are gone"
    interval: 10s
    input_series:
      - {series: 'up{job="pgmesh",instance="db1:8008"}', values: '1x12 0x1000'}
      - {series: 'up{job="pgmesh",instance="db2:8008"}', values: '1x12 0x1000'}
      - {series: 'pgmesh_up{cluster="orders",member="db1",job="pgmesh",instance="db1:8008"}', values: '1x12 stale'}
      - {series: 'pgmesh_up{cluster="orders",member="db2",job="pgmesh",instance="db2:8008"}', values: '1x12 stale'}
      - {series: 'pg_up{cluster="orders",member="db1",job="pgmesh",instance="db1:8008"}', values: '1x12 stale'}
      - {series: 'pg_up{cluster="orders",member="db2",job="pgmesh",instance="db2:8008"}', values: '1x12 stale'}
      - {series: 'pgmesh_quorum{cluster="orders",member="db1",job="pgmesh",instance="db1:8008"}', values: '1x12 stale'}
      - {series: 'pgmesh_quorum{cluster="orders",member="db2",job="pgmesh",instance="db2:8008"}', values: '1x12 stale'}
      - {series: 'failover_primary_healthy{cluster="orders",member="db1",job="pgmesh",instance="db1:8008"}', values: '1x12 stale'}
      - {series: 'failover_primary_healthy{cluster="orders",member="db2",job="pgmesh",instance="db2:8008"}', values: '1x12 stale'}
      - {series: 'failover_standby_healthy{cluster="orders",member="db1",standby="db2",job="pgmesh",instance="db1:8008"}', values: '1x12 stale'}
    promql_expr_test:
      - expr: 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 2m
      - expr: &firing 'count by (alertname) (ALERTS{alertstate="firing"})'
        eval_time: 15m
        exp_samples: &all_down
          - {labels: '{alertname="PostgresDown"}', value: 2}
          - {labels: '{alertname="PrimaryDatabaseDown"}', value: 1}
          - {labels: '{alertname="AllDatabasesDown"}', value: 1}
          - {labels: '{alertname="PgmeshQuorumLost"}', value: 1}
          - {labels: '{alertname="PgmeshTargetDown"}', value: 2}
          - {labels: '{alertname="PgmeshAllTargetsDown"}', value: 1}
      - expr: *firing
        eval_time: 2h30m
        exp_samples: *all_down
  - name: "all hosts are gone, and their series come without a target's labels"
    interval: 10s
    input_series:
      - {series: 'failover_primary_healthy{cluster="orders",member="db1"}', values: '1x12 stale'}
      - {series: 'pgmesh_quorum{cluster="orders",member="db1"}', values: '1x12 stale'}
      - {series: 'pg_up{cluster="orders",member="db1"}', values: '1x12 stale'}
    promql_expr_test:
      - expr: *firing
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="PostgresDown"}', value: 1}
          - {labels: '{alertname="PrimaryDatabaseDown"}', value: 1}
          - {labels: '{alertname="AllDatabasesDown"}', value: 1}
          - {labels: '{alertname="PgmeshQuorumLost"}', value: 1}
  - name: "the hosts are on, and no member answers"
    interval: 10s
    input_series:
      - {series: 'up{job="pgmesh",instance="db1:8008"}', values: '1x200'}
      - {series: 'pgmesh_up{cluster="orders",member="db1",job="pgmesh",instance="db1:8008"}', values: '1x12 0x200'}
      - {series: 'failover_primary_healthy{cluster="orders",member="db1",job="pgmesh",instance="db1:8008"}', values: '1x12 stale'}
    promql_expr_test:
      - expr: *firing
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="PrimaryDatabaseDown"}', value: 1}
          - {labels: '{alertname="AllDatabasesDown"}', value: 1}
          - {labels: '{alertname="PgmeshMemberUnanswering"}', value: 1}
  - name: "a cluster was taken down for good: its hosts are targets no more, or serve another one"
    interval: 10s
    input_series:
      - {series: 'up{job="pgmesh",instance="db1:8008"}', values: '1x12 stale'}
      - {series: 'up{job="pgmesh",instance="db2:8008"}', values: '1x200'}
      - {series: 'pg_up{cluster="old",member="db1",job="pgmesh",instance="db1:8008"}', values: '1x12 stale'}
      - {series: 'failover_primary_healthy{cluster="old",member="db1",job="pgmesh",instance="db1:8008"}', values: '1x12 stale'}
      - {series: 'failover_primary_healthy{cluster="old",member="db2",job="pgmesh",instance="db2:8008"}', values: '1x12 stale'}
      - {series: 'pgmesh_up{cluster="new",member="db2",job="pgmesh",instance="db2:8008"}', values: '_x13 1x200'}
      - {series: 'failover_primary_healthy{cluster="new",member="db2",job="pgmesh",instance="db2:8008"}', values: '_x13 1x200'}
    promql_expr_test:
      - {expr: *firing, eval_time: 15m}
  - name: "one site is gone"
    interval: 10s
    input_series:
      - {series: 'up{job="pgmesh",instance="db1:8008"}', values: '1x200'}
      - {series: 'up{job="pgmesh",instance="db2:8008"}', values: '1x12 0x200'}
      - {series: 'pgmesh_up{cluster="orders",member="db1",job="pgmesh",instance="db1:8008"}', values: '1x200'}
      - {series: 'pgmesh_up{cluster="orders",member="db2",job="pgmesh",instance="db2:8008"}', values: '1x12 stale'}
      - {series: 'pg_up{cluster="orders",member="db1",job="pgmesh",instance="db1:8008"}', values: '1x200'}
      - {series: 'pg_up{cluster="orders",member="db2",job="pgmesh",instance="db2:8008"}', values: '1x12 stale'}
      - {series: 'pgmesh_quorum{cluster="orders",member="db1",job="pgmesh",instance="db1:8008"}', values: '1x200'}
      - {series: 'pgmesh_quorum{cluster="orders",member="db2",job="pgmesh",instance="db2:8008"}', values: '1x12 stale'}
      - {series: 'failover_primary_healthy{cluster="orders",member="db1",job="pgmesh",instance="db1:8008"}', values: '1x200'}
      - {series: 'failover_primary_healthy{cluster="orders",member="db2",job="pgmesh",instance="db2:8008"}', values: '1x12 stale'}
      - {series: 'pgmesh_member_up{cluster="orders",member="db1",peer="db2",job="pgmesh",instance="db1:8008"}', values: '1x12 0x200'}
    promql_expr_test:
      - expr: *firing
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="PostgresDown"}', value: 1}
          - {labels: '{alertname="PgmeshTargetDown"}', value: 1}
          - {labels: '{alertname="PgmeshMemberDown"}', value: 1}
  - name: "the host of a member in maintenance is off"
    interval: 10s
    input_series:
      - {series: 'up{job="pgmesh",instance="db1:8008"}', values: '1x500'}
      - {series: 'up{job="pgmesh",instance="db2:8008"}', values: '1x12 0x500'}
      - {series: 'pgmesh_up{cluster="orders",member="db1",job="pgmesh",instance="db1:8008"}', values: '1x500'}
      - {series: 'pgmesh_up{cluster="orders",member="db2",job="pgmesh",instance="db2:8008"}', values: '1x12 stale'}
      - {series: 'pg_up{cluster="orders",member="db2",job="pgmesh",instance="db2:8008"}', values: '1x12 stale'}
      - {series: 'pgmesh_quorum{cluster="orders",member="db1",job="pgmesh",instance="db1:8008"}', values: '1x500'}
      - {series: 'pgmesh_quorum{cluster="orders",member="db2",job="pgmesh",instance="db2:8008"}', values: '1x12 stale'}
      - {series: 'pgmesh_member_up{cluster="orders",member="db1",peer="db2",job="pgmesh",instance="db1:8008"}', values: '1x12 0x500'}
      - {series: 'pgmesh_voters{cluster="orders",member="db1",job="pgmesh",instance="db1:8008"}', values: '2x500'} # without db2
      - {series: 'pgmesh_votes{cluster="orders",member="db1",job="pgmesh",instance="db1:8008"}', values: '2x500'}
      - {series: 'pgmesh_member_maintenance{cluster="orders",member="db1",peer="db2",job="pgmesh",instance="db1:8008"}', values: '1x500'}
    promql_expr_test:
      - {expr: *firing, eval_time: 15m}
      - {expr: *firing, eval_time: 80m}
  - name: "a host restarts: pgmesh-http is there before its member; the counts are missing for a while, or 0 from an older version"
    interval: 5s
    input_series:
      - {series: 'failover_total{cluster="orders",member="db1"}', values: '4x60 _x12 4x600'}
      - {series: 'failover_total{cluster="orders",member="db2"}', values: '4x60 0x2 4x600'}
      - {series: 'pg_failover_time_count{cluster="orders",member="db1"}', values: '4x60 _x12 4x600'}
      - {series: 'pg_failover_time_bucket{cluster="orders",member="db1",le="2"}', values: '1x60 _x12 1x600'}
    promql_expr_test:
      - {expr: *firing, eval_time: 5m30s}
      - {expr: *firing, eval_time: 8m}
      - {expr: *firing, eval_time: 40m}
  - name: "the same, long after: the window begins where it was 0"
    interval: 1m
    input_series:
      - {series: 'failover_total{cluster="orders",member="db1"}', values: '4x10 0x2 4x60'}
      - {series: 'pg_failover_time_count{cluster="orders",member="db1"}', values: '4x10 0x2 4x60'}
      - {series: 'pg_failover_time_bucket{cluster="orders",member="db1",le="2"}', values: '1x10 0x2 1x60'}
    promql_expr_test:
      - {expr: *firing, eval_time: 14m}
      - {expr: *firing, eval_time: 22m}
      - {expr: *firing, eval_time: 27m}
  - name: "a member that lost its state counts from 0, and sees a slow failover"
    interval: 1m
    input_series:
      - {series: 'failover_total{cluster="orders",member="db1"}', values: '3x10 0x10 1x40'}
      - {series: 'pg_failover_time_count{cluster="orders",member="db1"}', values: '3x10 0x10 1x40'}
      - {series: 'pg_failover_time_bucket{cluster="orders",member="db1",le="2"}', values: '3x10 0x40'}
    promql_expr_test:
      - {expr: *firing, eval_time: 15m}
      - expr: *firing
        eval_time: 24m
        exp_samples:
          - {labels: '{alertname="FailoverOccurred"}', value: 1}
          - {labels: '{alertname="FailoverSlow"}', value: 1}
  - name: "several failovers between two scrapes"
    interval: 1m
    input_series:
      - {series: 'failover_total{cluster="orders",member="db1"}', values: '1x10 _x5 4x40'}
    promql_expr_test:
      - expr: *firing
        eval_time: 18m
        exp_samples:
          - {labels: '{alertname="FailoverOccurred"}', value: 1}
          - {labels: '{alertname="ManyFailovers"}', value: 1}
  - name: "a host was off during a failover, and learns of it hours later"
    interval: 10s
    input_series:
      - {series: 'failover_total{cluster="orders",member="db1"}', values: '3x12 4x200'}
      - {series: 'failover_total{cluster="orders",member="db2"}', values: '4x212'}
      - {series: 'pgmesh_term{cluster="orders",member="db1"}', values: '7x12 8x200'}
      - {series: 'pgmesh_term{cluster="orders",member="db2"}', values: '8x212'}
    promql_expr_test:
      - {expr: *firing, eval_time: 5m}
  - name: "a journal turns over, as an older version counts it"
    interval: 5s
    input_series:
      - {series: 'failover_total{cluster="orders",member="db1"}', values: '10x60 7x600'}
      - {series: 'pg_failover_time_count{cluster="orders",member="db1"}', values: '10x60 7x600'}
      - {series: 'pg_failover_time_bucket{cluster="orders",member="db1",le="2"}', values: '6x60 5x600'}
    promql_expr_test:
      - {expr: *firing, eval_time: 6m}
      - {expr: *firing, eval_time: 20m}
  - name: "two failovers within an hour are not more than two, whatever is extrapolated"
    interval: 5s
    input_series:
      - {series: 'failover_total{cluster="orders",member="db1"}', values: '0x60 1x60 2x600'}
      - {series: 'pgmesh_term{cluster="orders",member="db1"}', values: '1x60 2x60 3x600'}
    promql_expr_test:
      - expr: *firing
        eval_time: 12m
        exp_samples: [{labels: '{alertname="FailoverOccurred"}', value: 1}]
  - name: "an idle primary, and servers that are not ours, as postgres_exporter tells of them"
    interval: 10s
    input_series:
      - {series: 'pg_replication_lag{job="postgres",instance="db1:9187",server="db1:5432"}', values: '0+10x200'}
      - {series: 'pg_replication_lag{job="postgres",instance="db1:9187",cluster="orders"}', values: '0+10x200'}
      - {series: 'pg_replication_lag{cluster="orders",member="db1",standby="db2"}', values: '0x200'}
      - {series: 'pg_up{job="postgres",instance="other:9187",server="other:5432"}', values: '0x200'}
      - {series: 'pg_up{job="postgres",instance="other:9187",cluster="orders"}', values: '0x200'}
    promql_expr_test:
      - {expr: *firing, eval_time: 20m}
  - name: "a slow failover, as Prometheus 3 writes the bounds"
    interval: 15s
    input_series:
      - {series: 'pg_failover_time_count{cluster="orders",member="db1"}', values: '0x4 1x40'}
      - {series: 'pg_failover_time_bucket{cluster="orders",member="db1",le="2.0"}', values: '0x44'}
    promql_expr_test:
      - expr: *firing
        eval_time: 5m
        exp_samples: [{labels: '{alertname="FailoverSlow"}', value: 1}]
  - name: "a quick failover while Prometheus 2 becomes 3"
    interval: 15s
    input_series:
      - {series: 'pg_failover_time_count{cluster="orders",member="db1"}', values: '0x4 1x40'}
      - {series: 'pg_failover_time_bucket{cluster="orders",member="db1",le="2"}', values: '0x3 stale'}
      - {series: 'pg_failover_time_bucket{cluster="orders",member="db1",le="2.0"}', values: '_x3 0 1x40'}
    promql_expr_test:
      - {expr: *firing, eval_time: 5m}
