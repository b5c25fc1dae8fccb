# SPDX-License-Identifier: Apache-2.0
#
# promtool test rules alerts-test.yaml
#
# Series have one sample per minute, from minute 0. A check without exp_alerts demands silence.
rule_files: [alerts.yaml]
evaluation_interval: 1m
tests:
  - name: an election is no outage, a lost majority is
    interval: 1m
    input_series:
      - {series: 'almadia_partitions_without_leader{instance="1"}', values: 0 2 0 2 2 0}
      - {series: 'almadia_partitions_led{instance="1"}', values: 6 4 6 4 4 6}
      - {series: 'almadia_partitions{instance="1"}', values: 6+0x5}
    alert_rule_test:
      - {alertname: AlmadiaNoLeader, eval_time: 1m}
      - {alertname: AlmadiaNoLeader, eval_time: 3m}
      - alertname: AlmadiaNoLeader
        eval_time: 4m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: "Partitions without a leader: 2"
              explain: NO_LEADER
              runbook: docs/alerts.md#no_leader
      - {alertname: AlmadiaNoLeader, eval_time: 5m}

  - name: a cut link leaves all partitions with leaders
    interval: 1m
    input_series:
      - {series: 'almadia_partitions_without_leader{instance="1"}', values: 3+0x5}
      - {series: 'almadia_partitions_without_leader{instance="2"}', values: 3+0x5}
      - {series: 'almadia_partitions_led{instance="1"}', values: 3+0x5}
      - {series: 'almadia_partitions_led{instance="2"}', values: 3+0x5}
      - {series: 'almadia_partitions{instance="1"}', values: 6+0x5}
      - {series: 'almadia_partitions{instance="2"}', values: 6+0x5}
    alert_rule_test:
      - {alertname: AlmadiaNoLeader, eval_time: 5m}

  - name: the last broker loses the metadata leader
    interval: 1m
    input_series:
      - {series: 'almadia_metadata_has_leader{instance="1"}', values: 0+0x5}
      - {series: 'almadia_metadata_has_leader{instance="2"}', values: 1 1 1 0 0 1}
    alert_rule_test:
      - {alertname: AlmadiaMetadataNoLeader, eval_time: 2m}
      - {alertname: AlmadiaMetadataNoLeader, eval_time: 3m}
      - alertname: AlmadiaMetadataNoLeader
        eval_time: 4m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: "The metadata has no leader; topics cannot be created or changed"
              explain: METADATA_NO_LEADER
              runbook: docs/alerts.md#metadata_no_leader
      - {alertname: AlmadiaMetadataNoLeader, eval_time: 5m}

  - name: a cluster without any broker pages, beside a healthy one
    interval: 1m
    input_series:
      - {series: 'up{job="almadia", namespace="failing"}', values: 0+0x5}
      - {series: 'almadia_metadata_has_leader{job="almadia", namespace="gone"}', values: 1 1 stale}
      - {series: 'almadia_metadata_has_leader{job="almadia", namespace="well"}', values: 1+0x5}
    alert_rule_test:
      - alertname: AlmadiaMetadataNoLeader
        eval_time: 4m
        exp_alerts:
          - exp_labels: {severity: critical, job: almadia, namespace: failing}
            exp_annotations: &without-metadata
              summary: "The metadata has no leader; topics cannot be created or changed"
              explain: METADATA_NO_LEADER
              runbook: docs/alerts.md#metadata_no_leader
          - exp_labels: {severity: critical, job: almadia, namespace: gone}
            exp_annotations: *without-metadata

  - name: replicas are missing for longer than a restart
    interval: 1m
    input_series:
      - {series: 'almadia_partitions_under_replicated{instance="1"}', values: 2+0x15 0}
      - {series: 'almadia_partitions_under_replicated{instance="2"}', values: 3+0x15 0}
    alert_rule_test:
      - {alertname: AlmadiaUnderReplicated, eval_time: 14m}
      - alertname: AlmadiaUnderReplicated
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: "Partitions with too few in-sync replicas: 5"
              explain: UNDER_REPLICATED
              runbook: docs/alerts.md#under_replicated
      - {alertname: AlmadiaUnderReplicated, eval_time: 16m}

  - name: a dead broker gives one alert
    interval: 1m
    input_series:
      - {series: 'almadia_broker_reachable{instance="1",job="almadia",peer="3"}', values: 0 0 0 1}
      - {series: 'almadia_broker_reachable{instance="2",job="almadia",peer="3"}', values: 0 0 0 1}
      - {series: 'up{instance="1",job="almadia"}', values: 1+0x3}
      - {series: 'up{instance="2",job="almadia"}', values: 1+0x3}
      - {series: 'up{instance="3",job="almadia"}', values: 0 0 0 1}
    alert_rule_test:
      - {alertname: AlmadiaBrokerUnreachable, eval_time: 1m}
      - alertname: AlmadiaBrokerUnreachable
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: warning, job: "almadia", peer: "3"}
            exp_annotations:
              summary: "Broker 3 does not answer"
              explain: BROKER_UNREACHABLE
              runbook: docs/alerts.md#broker_unreachable
      - {alertname: AlmadiaBrokerUnreachable, eval_time: 3m}

  - name: the only broker dies
    interval: 1m
    input_series:
      - {series: 'up{instance="1",job="almadia"}', values: 0 0 0 1}
      - {series: 'up{instance="1",job="other"}', values: 0+0x3}
    alert_rule_test:
      - {alertname: AlmadiaBrokerUnreachable, eval_time: 1m}
      - alertname: AlmadiaBrokerUnreachable
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: warning, job: "almadia", instance: "1"}
            exp_annotations:
              summary: "Broker 1 does not answer"
              explain: BROKER_UNREACHABLE
              runbook: docs/alerts.md#broker_unreachable
      - {alertname: AlmadiaBrokerUnreachable, eval_time: 3m}

  - name: another cluster does not hide a dead broker
    interval: 1m
    input_series:
      - {series: 'almadia_broker_reachable{instance="1",namespace="a",peer="3"}', values: 0+0x2}
      - {series: 'almadia_broker_reachable{instance="1",namespace="b",peer="3"}', values: 1+0x2}
    alert_rule_test:
      - alertname: AlmadiaBrokerUnreachable
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: "a", peer: "3"}
            exp_annotations:
              summary: "Broker 3 does not answer"
              explain: BROKER_UNREACHABLE
              runbook: docs/alerts.md#broker_unreachable

  - name: a link is down until its broker dies
    interval: 1m
    input_series:
      - {series: 'almadia_broker_reachable{instance="1",peer="3"}', values: 0+0x3}
      - {series: 'almadia_broker_reachable{instance="2",peer="3"}', values: 1 1 1 0}
    alert_rule_test:
      - {alertname: AlmadiaBrokerLinkDown, eval_time: 1m}
      - alertname: AlmadiaBrokerLinkDown
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: warning, instance: "1", peer: "3"}
            exp_annotations:
              summary: "1 cannot reach broker 3, which is running"
              explain: BROKER_LINK_DOWN
              runbook: docs/alerts.md#broker_link_down
      - {alertname: AlmadiaBrokerLinkDown, eval_time: 3m}

  - name: leaders keep changing
    interval: 1m
    input_series:
      - {series: 'almadia_leader_changes_total{instance="1"}', values: 0+0x10 20+20x10 220+0x15}
      - {series: 'almadia_partitions{instance="1"}', values: 9+0x40}
    alert_rule_test:
      - {alertname: AlmadiaLeaderFlapping, eval_time: 16m}
      - alertname: AlmadiaLeaderFlapping
        eval_time: 17m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: "Leaders change more than 3 times per partition in 10 minutes"
              explain: LEADER_FLAPPING
              runbook: docs/alerts.md#leader_flapping
      - {alertname: AlmadiaLeaderFlapping, eval_time: 35m}

  - name: a rolling restart is no flapping
    interval: 1m
    input_series:
      - {series: 'almadia_leader_changes_total{instance="1"}', values: 0+0x10 7 14 20+0x15}
      - {series: 'almadia_partitions{instance="1"}', values: 9+0x30}
    alert_rule_test:
      - {alertname: AlmadiaLeaderFlapping, eval_time: 19m}

  - name: an operation stays blocked under a new metadata leader
    interval: 1m
    input_series:
      - {series: 'almadia_operations_blocked{instance="1"}', values: 1+0x9 0+0x21}
      - {series: 'almadia_operations_blocked{instance="2"}', values: 0+0x9 1+0x20 0}
    alert_rule_test:
      - {alertname: AlmadiaOperationBlocked, eval_time: 29m}
      - alertname: AlmadiaOperationBlocked
        eval_time: 30m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: "An operation is blocked and needs an operator"
              explain: OPERATION_BLOCKED
              runbook: docs/alerts.md#operation_blocked
      - {alertname: AlmadiaOperationBlocked, eval_time: 31m}

  - name: a disk stalls, and is slow afterwards
    interval: 1m
    input_series:
      - {series: 'almadia_disk_stalled{instance="1"}', values: 0 1 0+0x7}
      - {series: 'almadia_disk_wait_seconds{instance="1"}', values: 19 30 0+0x7}
      - {series: 'almadia_disk_slow{instance="1"}', values: 0 0 1+0x6}
    alert_rule_test:
      - {alertname: AlmadiaDiskStalled, eval_time: 0m}
      - alertname: AlmadiaDiskStalled
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: critical, instance: "1"}
            exp_annotations:
              summary: "The disk of 1 does not answer"
              explain: DISK_STALLED
              runbook: docs/alerts.md#disk_stalled
      - {alertname: AlmadiaDiskSlow, eval_time: 6m}
      - alertname: AlmadiaDiskSlow
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: warning, instance: "1"}
            exp_annotations:
              summary: "The disk of 1 is much slower than the others"
              explain: DISK_SLOW
              runbook: docs/alerts.md#disk_slow

  - name: free space falls below the reserve
    interval: 1m
    input_series:
      - {series: 'almadia_disk_free_bytes{instance="1"}', values: 100 99 99 200}
      - {series: 'almadia_disk_reserve_bytes{instance="1"}', values: 100+0x3}
    alert_rule_test:
      - {alertname: AlmadiaDiskLow, eval_time: 1m}
      - alertname: AlmadiaDiskLow
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, instance: "1"}
            exp_annotations:
              summary: "The disk of 1 is full; the broker refuses writes"
              explain: DISK_LOW
              runbook: docs/alerts.md#disk_low
      - {alertname: AlmadiaDiskLow, eval_time: 3m}

  - name: one disk reaches its reserve in 2.8 days, the other in 3.5
    interval: 1m
    input_series:
      - {series: 'almadia_disk_free_bytes{instance="1"}', values: 5000-1x100}
      - {series: 'almadia_disk_free_bytes{instance="2"}', values: 6000-1x100}
      - {series: 'almadia_disk_reserve_bytes{instance="1"}', values: 1000+0x100}
      - {series: 'almadia_disk_reserve_bytes{instance="2"}', values: 1000+0x100}
    alert_rule_test:
      - {alertname: AlmadiaDiskFilling, eval_time: 89m}
      - alertname: AlmadiaDiskFilling
        eval_time: 90m
        exp_alerts:
          - exp_labels: {severity: warning, instance: "1"}
            exp_annotations:
              summary: "The disk of 1 will be full within 3 days"
              explain: DISK_FILLING
              runbook: docs/alerts.md#disk_filling

  - name: a replica stays damaged
    interval: 1m
    input_series:
      - {series: 'almadia_replicas_damaged{instance="1"}', values: 0 1 0}
    alert_rule_test:
      - {alertname: AlmadiaReplicaDamaged, eval_time: 0m}
      - alertname: AlmadiaReplicaDamaged
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: warning, instance: "1"}
            exp_annotations:
              summary: "1 found damaged data on its disk"
              explain: REPLICA_DAMAGED
              runbook: docs/alerts.md#replica_damaged
      - {alertname: AlmadiaReplicaDamaged, eval_time: 2m}

  - name: a replica is rebuilt between two scrapes
    interval: 1m
    input_series:
      - {series: 'almadia_store_corrupt_reads_total{instance="1"}', values: 0 0 1+0x15}
    alert_rule_test:
      - {alertname: AlmadiaReplicaDamaged, eval_time: 1m}
      - alertname: AlmadiaReplicaDamaged
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: warning, instance: "1"}
            exp_annotations:
              summary: "1 found damaged data on its disk"
              explain: REPLICA_DAMAGED
              runbook: docs/alerts.md#replica_damaged
      - {alertname: AlmadiaReplicaDamaged, eval_time: 13m}

  - name: an entry is repaired between two scrapes
    interval: 1m
    input_series:
      - {series: 'almadia_repaired_entries_total{instance="1"}', values: 0 0 1+0x15}
    alert_rule_test:
      - {alertname: AlmadiaReplicaDamaged, eval_time: 1m}
      - alertname: AlmadiaReplicaDamaged
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: warning, instance: "1"}
            exp_annotations:
              summary: "1 found damaged data on its disk"
              explain: REPLICA_DAMAGED
              runbook: docs/alerts.md#replica_damaged
      - {alertname: AlmadiaReplicaDamaged, eval_time: 13m}

  - name: 2 % of the syncs are slow on one broker, 0.5 % on the other
    interval: 1m
    input_series:
      - {series: 'almadia_log_sync_seconds_bucket{instance="1",le="0.1"}', values: 0+980x30}
      - {series: 'almadia_log_sync_seconds_bucket{instance="1",le="0.15"}', values: 0+1000x30}
      - {series: 'almadia_log_sync_seconds_bucket{instance="1",le="+Inf"}', values: 0+1000x30}
      - {series: 'almadia_log_sync_seconds_bucket{instance="2",le="0.1"}', values: 0+995x30}
      - {series: 'almadia_log_sync_seconds_bucket{instance="2",le="0.15"}', values: 0+1000x30}
      - {series: 'almadia_log_sync_seconds_bucket{instance="2",le="+Inf"}', values: 0+1000x30}
    alert_rule_test:
      - {alertname: AlmadiaSyncSlow, eval_time: 10m}
      - alertname: AlmadiaSyncSlow
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: warning, instance: "1"}
            exp_annotations:
              summary: "More than 1 % of the fsyncs of 1 take over 100 ms"
              explain: SYNC_SLOW
              runbook: docs/alerts.md#sync_slow

  - name: 2 % of the writes are slow on one broker, 0.5 % on the other
    interval: 1m
    input_series:
      - {series: 'almadia_produce_seconds_bucket{instance="1",le="1"}', values: 0+980x30}
      - {series: 'almadia_produce_seconds_bucket{instance="1",le="1.5"}', values: 0+1000x30}
      - {series: 'almadia_produce_seconds_bucket{instance="1",le="+Inf"}', values: 0+1000x30}
      - {series: 'almadia_produce_seconds_bucket{instance="2",le="1"}', values: 0+995x30}
      - {series: 'almadia_produce_seconds_bucket{instance="2",le="1.5"}', values: 0+1000x30}
      - {series: 'almadia_produce_seconds_bucket{instance="2",le="+Inf"}', values: 0+1000x30}
    alert_rule_test:
      - {alertname: AlmadiaWritesSlow, eval_time: 10m}
      - alertname: AlmadiaWritesSlow
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: warning, instance: "1"}
            exp_annotations:
              summary: "More than 1 % of the writes through 1 take over 1 s"
              explain: WRITES_SLOW
              runbook: docs/alerts.md#writes_slow

  - name: refusals add up over brokers, not over reasons
    interval: 1m
    input_series:
      - {series: 'almadia_produce_refusals_total{instance="1",reason="DISK_FULL"}', values: 0+33x15}
      - {series: 'almadia_produce_refusals_total{instance="2",reason="DISK_FULL"}', values: 0+33x15}
      - {series: 'almadia_produce_refusals_total{instance="1",reason="THROTTLED"}', values: 0+54x15}
    alert_rule_test:
      - {alertname: AlmadiaWritesRefused, eval_time: 9m}
      - alertname: AlmadiaWritesRefused
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, reason: "DISK_FULL"}
            exp_annotations:
              summary: "More than one write per second is refused with DISK_FULL"
              explain: WRITES_REFUSED
              runbook: docs/alerts.md#writes_refused

  - name: one group stands still while its coordinator moves, another catches up, a third is abandoned
    interval: 1m
    input_series:
      - {series: 'almadia_group_lag_seconds{instance="1",group="billing",topic="orders"}', values: 0+60x7 stale}
      - {series: 'almadia_group_lag_seconds{instance="2",group="billing",topic="orders"}', values: _x8 480+60x3 0}
      - {series: 'almadia_group_lag_seconds{instance="1",group="replay",topic="orders"}', values: 9000-60x12}
      - {series: 'almadia_group_lag_seconds{instance="1",group="abandoned",topic="orders"}', values: 90000+60x12}
      - {series: 'almadia_group_idle_seconds{instance="1",group="abandoned",topic="orders"}', values: 90000+60x12}
    alert_rule_test:
      - {alertname: AlmadiaGroupLagging, eval_time: 10m}
      - alertname: AlmadiaGroupLagging
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: warning, group: "billing", topic: "orders"}
            exp_annotations:
              summary: "Group billing is 11m 0s behind in orders, rising"
              explain: GROUP_LAGGING
              runbook: docs/alerts.md#group_lagging
      - {alertname: AlmadiaGroupLagging, eval_time: 12m}

  - name: a member hangs
    interval: 1m
    input_series:
      - {series: 'almadia_group_stalled_members{instance="1"}', values: 1+0x10 0}
    alert_rule_test:
      - {alertname: AlmadiaMemberStalled, eval_time: 9m}
      - alertname: AlmadiaMemberStalled
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, instance: "1"}
            exp_annotations:
              summary: "A consumer connected to 1 holds records and makes no progress"
              explain: MEMBER_STALLED
              runbook: docs/alerts.md#member_stalled
      - {alertname: AlmadiaMemberStalled, eval_time: 11m}

  - name: a transaction stays open
    interval: 1m
    input_series:
      - {series: 'almadia_transaction_oldest_staged_seconds{instance="1"}', values: 0+60x7 0}
    alert_rule_test:
      - {alertname: AlmadiaTransactionLongRunning, eval_time: 6m}
      - alertname: AlmadiaTransactionLongRunning
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: warning, instance: "1"}
            exp_annotations:
              summary: "An open transaction on 1 holds readers back or keeps disk space in use"
              explain: TRANSACTION_LONG_RUNNING
              runbook: docs/alerts.md#transaction_long_running
      - {alertname: AlmadiaTransactionLongRunning, eval_time: 8m}

  - name: a Kafka transaction stays open, and later a staged one too; another broker has short ones
    interval: 1m
    input_series:
      - {series: 'almadia_transaction_oldest_kafka_seconds{instance="1"}', values: 0+60x9 0}
      - {series: 'almadia_transaction_oldest_staged_seconds{instance="1"}', values: 0 0 0+60x7 0}
      - {series: 'almadia_transaction_oldest_kafka_seconds{instance="2"}', values: 2+0x10}
    alert_rule_test:
      - {alertname: AlmadiaTransactionLongRunning, eval_time: 6m}
      - &long-running
        alertname: AlmadiaTransactionLongRunning
        eval_time: 7m
        exp_alerts:
          - exp_labels: {severity: warning, instance: "1"}
            exp_annotations:
              summary: "An open transaction on 1 holds readers back or keeps disk space in use"
              explain: TRANSACTION_LONG_RUNNING
              runbook: docs/alerts.md#transaction_long_running
      - {<<: *long-running, eval_time: 8m}
      - {alertname: AlmadiaTransactionLongRunning, eval_time: 10m}

  - name: one release waits for minutes, others for seconds
    interval: 1m
    input_series:
      - {series: 'almadia_transaction_pending_seconds{instance="1"}', values: 0+60x3 0}
      - {series: 'almadia_transaction_pending_seconds{instance="2"}', values: 2+0x4}
    alert_rule_test:
      - {alertname: AlmadiaTransactionPending, eval_time: 2m}
      - alertname: AlmadiaTransactionPending
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: warning, instance: "1"}
            exp_annotations:
              summary: "A transaction that 1 committed waits for a partition"
              explain: TRANSACTION_PENDING
              runbook: docs/alerts.md#transaction_pending
      - {alertname: AlmadiaTransactionPending, eval_time: 4m}

  - name: transactions expire again and again
    interval: 1m
    input_series:
      - {series: 'almadia_transaction_expired_total{instance="1"}', values: 0+1x31 31+0x15}
    alert_rule_test:
      - {alertname: AlmadiaTransactionsExpiring, eval_time: 30m}
      - alertname: AlmadiaTransactionsExpiring
        eval_time: 31m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: "Transactions keep expiring before they are committed"
              explain: TRANSACTIONS_EXPIRING
              runbook: docs/alerts.md#transactions_expiring
      - {alertname: AlmadiaTransactionsExpiring, eval_time: 45m}

  - name: one client crashes
    interval: 1m
    input_series:
      - {series: 'almadia_transaction_expired_total{instance="1"}', values: 0 5+0x35}
    alert_rule_test:
      - {alertname: AlmadiaTransactionsExpiring, eval_time: 5m}
      - {alertname: AlmadiaTransactionsExpiring, eval_time: 31m}

  - name: records are lost, and the broker restarts later
    interval: 1m
    input_series:
      - {series: 'almadia_transaction_lost_records_total{instance="1"}', values: 0 0 3+0x11 0 0}
    alert_rule_test:
      - {alertname: AlmadiaTransactionRecordsLost, eval_time: 1m}
      - alertname: AlmadiaTransactionRecordsLost
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, instance: "1"}
            exp_annotations:
              summary: "A committed transaction lost records; the log of 1 names it"
              explain: TRANSACTION_RECORDS_LOST
              runbook: docs/alerts.md#transaction_records_lost
      - {alertname: AlmadiaTransactionRecordsLost, eval_time: 13m}
      - {alertname: AlmadiaTransactionRecordsLost, eval_time: 15m}

  - name: a certificate nears its end, and is renewed
    interval: 1m
    input_series:
      - {series: 'almadia_certificate_expiry_seconds{instance="1", kind="broker"}', values: 2592000 2591000x5 604000x5 9000000}
      - {series: 'almadia_certificate_expiry_seconds{instance="1", kind="ca"}', values: 90000000x13}
    alert_rule_test:
      - {alertname: AlmadiaCertificateExpires, eval_time: 0m}
      - alertname: AlmadiaCertificateExpires
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, instance: "1", kind: broker}
            exp_annotations:
              summary: "The broker certificate of 1 expires within 30 days"
              explain: CERTIFICATE_EXPIRES
              runbook: docs/alerts.md#certificate_expires
      - alertname: AlmadiaCertificateExpires
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: warning, instance: "1", kind: broker}
            exp_annotations:
              summary: "The broker certificate of 1 expires within 30 days"
              explain: CERTIFICATE_EXPIRES
              runbook: docs/alerts.md#certificate_expires
          - exp_labels: {severity: critical, instance: "1", kind: broker}
            exp_annotations:
              summary: "The broker certificate of 1 expires within 7 days"
              explain: CERTIFICATE_EXPIRES
              runbook: docs/alerts.md#certificate_expires
      - {alertname: AlmadiaCertificateExpires, eval_time: 13m}

  - name: one broker has wrong files, and another saw a half-copied pair once
    interval: 1m
    input_series:
      - {series: 'almadia_certificate_reload_failures_total{instance="1"}', values: 0+6x20}
      - {series: 'almadia_certificate_reload_failures_total{instance="2"}', values: 0 1x19}
    alert_rule_test:
      - {alertname: AlmadiaCertificateReloadFailed, eval_time: 5m}
      - alertname: AlmadiaCertificateReloadFailed
        eval_time: 16m
        exp_alerts:
          - exp_labels: {severity: warning, instance: "1"}
            exp_annotations:
              summary: "1 cannot use its new certificate files"
              explain: CERTIFICATE_RELOAD_FAILED
              runbook: docs/alerts.md#certificate_reload_failed

  - name: one broker cannot use the store, and another failed once
    interval: 1m
    input_series:
      - {series: 'almadia_object_failures_total{instance="1"}', values: 0+6x20}
      - {series: 'almadia_object_failures_total{instance="2"}', values: 0 1x19}
    alert_rule_test:
      - {alertname: AlmadiaObjectStoreFailing, eval_time: 5m}
      - alertname: AlmadiaObjectStoreFailing
        eval_time: 12m
        exp_alerts:
          - exp_labels: {severity: warning, instance: "1"}
            exp_annotations:
              summary: "1 cannot use the object store"
              explain: OBJECT_STORE_FAILING
              runbook: docs/alerts.md#object_store_failing

  - name: the uploads of one broker stand still
    interval: 1m
    input_series:
      - {series: 'almadia_upload_late_seconds{instance="1"}', values: 0+60x20}
      - {series: 'almadia_upload_late_seconds{instance="2"}', values: 30x20}
    alert_rule_test:
      - {alertname: AlmadiaUploadsLate, eval_time: 12m}
      - alertname: AlmadiaUploadsLate
        eval_time: 17m
        exp_alerts:
          - exp_labels: {severity: warning, instance: "1"}
            exp_annotations:
              summary: "The uploads of 1 are over ten minutes late"
              explain: UPLOADS_LATE
              runbook: docs/alerts.md#uploads_late

  - name: a segment is lost until its records are trimmed
    interval: 1m
    input_series:
      - {series: 'almadia_segments_lost{instance="1"}', values: 0 0 1 1 0}
    alert_rule_test:
      - {alertname: AlmadiaSegmentLost, eval_time: 1m}
      - alertname: AlmadiaSegmentLost
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, instance: "1"}
            exp_annotations:
              summary: "1 finds no intact copy of a segment"
              explain: SEGMENT_LOST
              runbook: docs/alerts.md#segment_lost
      - {alertname: AlmadiaSegmentLost, eval_time: 4m}

  - name: compaction is due for seventy minutes, then runs
    interval: 1m
    input_series:
      - {series: 'almadia_compaction_late_seconds{instance="1"}', values: 0+60x70 0}
    alert_rule_test:
      - {alertname: AlmadiaCompactionLate, eval_time: 65m}
      - alertname: AlmadiaCompactionLate
        eval_time: 67m
        exp_alerts:
          - exp_labels: {severity: warning, instance: "1"}
            exp_annotations:
              summary: "A partition on 1 has waited for compaction for over an hour"
              explain: COMPACTION_LATE
              runbook: docs/alerts.md#compaction_late
      - {alertname: AlmadiaCompactionLate, eval_time: 71m}

  - name: one broker misses an object
    interval: 1m
    input_series:
      - {series: 'almadia_objects_lost_total{instance="1"}', values: 0 0 0 1x17}
      - {series: 'almadia_objects_lost_total{instance="2"}', values: 0x20}
    alert_rule_test:
      - {alertname: AlmadiaObjectLost, eval_time: 2m}
      - alertname: AlmadiaObjectLost
        eval_time: 4m
        exp_alerts:
          - exp_labels: {severity: critical, instance: "1"}
            exp_annotations:
              summary: "1 has found a missing or damaged object"
              explain: OBJECT_LOST
              runbook: docs/alerts.md#object_lost

  - name: a queue stays at its open limit while the leader moves
    interval: 1m
    input_series:
      - series: 'almadia_queue_blocked_partitions{instance="1",group="mail",topic="jobs",cause="open_limit"}'
        values: 1 1 1 stale
      - series: 'almadia_queue_blocked_partitions{instance="2",group="mail",topic="jobs",cause="open_limit"}'
        values: _ _ _ 1x5 0x11
      - {series: 'almadia_queue_blocked_partitions{instance="1",group="sms",topic="jobs",cause="dead_letters"}', values: 1x20}
    alert_rule_test:
      - {alertname: AlmadiaQueueOpenLimit, eval_time: 4m}
      - alertname: AlmadiaQueueOpenLimit
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, group: mail, topic: jobs}
            exp_annotations:
              summary: "Queue group mail is at its open limit in jobs"
              explain: QUEUE_OPEN_LIMIT
              runbook: docs/alerts.md#queue_open_limit
      - {alertname: AlmadiaQueueOpenLimit, eval_time: 16m}

  - name: dead letters stay stuck while the leader moves
    interval: 1m
    input_series:
      - series: 'almadia_queue_blocked_partitions{instance="1",group="mail",topic="jobs",cause="dead_letters"}'
        values: 1 1 1 stale
      - series: 'almadia_queue_blocked_partitions{instance="2",group="mail",topic="jobs",cause="dead_letters"}'
        values: _ _ _ 1x5 0x11
      - {series: 'almadia_queue_blocked_partitions{instance="1",group="sms",topic="jobs",cause="open_limit"}', values: 1x20}
    alert_rule_test:
      - {alertname: AlmadiaQueueDeadLettersStuck, eval_time: 4m}
      - alertname: AlmadiaQueueDeadLettersStuck
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, group: mail, topic: jobs}
            exp_annotations:
              summary: "Queue group mail cannot write the dead letters of jobs"
              explain: QUEUE_DEAD_LETTERS_STUCK
              runbook: docs/alerts.md#queue_dead_letters_stuck
      - {alertname: AlmadiaQueueDeadLettersStuck, eval_time: 16m}

  - name: a job grows old and is finished, and another queue only waits for a schedule
    interval: 1m
    input_series:
      - {series: 'almadia_queue_oldest_due_seconds{instance="1",group="mail",topic="jobs"}', values: 0+60x19 0x5}
      - {series: 'almadia_queue_oldest_due_seconds{instance="1",group="later",topic="jobs"}', values: 0x25}
      - {series: 'almadia_queue_oldest_seconds{instance="1",group="later",topic="jobs"}', values: 9000+60x25}
    alert_rule_test:
      - {alertname: AlmadiaQueueJobOld, eval_time: 16m}
      - alertname: AlmadiaQueueJobOld
        eval_time: 17m
        exp_alerts:
          - exp_labels: {severity: warning, group: mail, topic: jobs}
            exp_annotations:
              summary: "Queue group mail has a job of jobs that has been due for more than 15 minutes"
              explain: QUEUE_JOB_OLD
              runbook: docs/alerts.md#queue_job_old
      - {alertname: AlmadiaQueueJobOld, eval_time: 20m}

  - name: workers leave and return, and other queues are paused, scheduled, or known to another broker
    interval: 1m
    input_series:
      - {series: 'almadia_queue_ready_records{instance="1",group="mail",topic="jobs"}', values: 5x15}
      - {series: 'almadia_queue_oldest_due_seconds{instance="1",group="mail",topic="jobs"}', values: 9x15}
      - {series: 'almadia_queue_workers{instance="1",group="mail",topic="jobs"}', values: 2 0x9 1x5}
      - {series: 'almadia_queue_records{instance="1",group="mail",topic="jobs",state="leased"}', values: 0x15}
      - {series: 'almadia_queue_ready_records{instance="1",group="paused",topic="jobs"}', values: 0x15}
      - {series: 'almadia_queue_oldest_due_seconds{instance="1",group="paused",topic="jobs"}', values: 9x15}
      - {series: 'almadia_queue_workers{instance="1",group="paused",topic="jobs"}', values: 0x15}
      - {series: 'almadia_queue_records{instance="1",group="paused",topic="jobs",state="leased"}', values: 0x15}
      - {series: 'almadia_queue_ready_records{instance="1",group="later",topic="jobs"}', values: 5x15}
      - {series: 'almadia_queue_oldest_due_seconds{instance="1",group="later",topic="jobs"}', values: 0x15}
      - {series: 'almadia_queue_workers{instance="1",group="later",topic="jobs"}', values: 0x15}
      - {series: 'almadia_queue_records{instance="1",group="later",topic="jobs",state="leased"}', values: 0x15}
      - {series: 'almadia_queue_ready_records{instance="1",group="held",topic="jobs"}', values: 5x15}
      - {series: 'almadia_queue_oldest_due_seconds{instance="1",group="held",topic="jobs"}', values: 9x15}
      - {series: 'almadia_queue_workers{instance="1",group="held",topic="jobs"}', values: 0x15}
      - {series: 'almadia_queue_records{instance="1",group="held",topic="jobs",state="leased"}', values: 1x15}
      - {series: 'almadia_queue_ready_records{instance="1",group="spread",topic="jobs"}', values: 5x15}
      - {series: 'almadia_queue_oldest_due_seconds{instance="1",group="spread",topic="jobs"}', values: 9x15}
      - {series: 'almadia_queue_workers{instance="1",group="spread",topic="jobs"}', values: 0x15}
      - {series: 'almadia_queue_records{instance="1",group="spread",topic="jobs",state="leased"}', values: 0x15}
      - {series: 'almadia_queue_workers{instance="2",group="spread",topic="jobs"}', values: 1x15}
    alert_rule_test:
      - {alertname: AlmadiaQueueNoWorkers, eval_time: 5m}
      - alertname: AlmadiaQueueNoWorkers
        eval_time: 6m
        exp_alerts:
          - exp_labels: {severity: warning, group: mail, topic: jobs}
            exp_annotations:
              summary: "Queue group mail has ready jobs of jobs and no workers"
              explain: QUEUE_NO_WORKERS
              runbook: docs/alerts.md#queue_no_workers
      - {alertname: AlmadiaQueueNoWorkers, eval_time: 11m}

  - name: dead letters grow once, and another queue only accepts
    interval: 1m
    input_series:
      - {series: 'almadia_queue_finished_total{instance="1",group="mail",topic="jobs",how="dead_lettered"}', values: 0x14 2x20}
      - {series: 'almadia_queue_finished_total{instance="1",group="sms",topic="jobs",how="accepted"}', values: 0+9x30}
    alert_rule_test:
      - {alertname: AlmadiaQueueDeadLettersGrowing, eval_time: 14m}
      - alertname: AlmadiaQueueDeadLettersGrowing
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, group: mail, topic: jobs}
            exp_annotations:
              summary: "Queue group mail wrote dead letters of jobs"
              explain: QUEUE_DEAD_LETTERS_GROWING
              runbook: docs/alerts.md#queue_dead_letters_growing
      - {alertname: AlmadiaQueueDeadLettersGrowing, eval_time: 26m}

  - name: a new leader counts losses before its first scrape and later, and another queue only accepts
    interval: 1m
    input_series:
      - {series: 'almadia_queue_finished_total{instance="1",group="mail",topic="jobs",how="lost"}', values: _x5 3x14 4x15}
      - {series: 'almadia_queue_finished_total{instance="1",group="sms",topic="jobs",how="accepted"}', values: 0+9x20}
    alert_rule_test:
      - {alertname: AlmadiaQueueRecordsLost, eval_time: 4m}
      - alertname: AlmadiaQueueRecordsLost
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: critical, group: mail, topic: jobs}
            exp_annotations:
              summary: "Queue group mail lost unfinished records of jobs"
              explain: QUEUE_RECORDS_LOST
              runbook: docs/alerts.md#queue_records_lost
      - {alertname: AlmadiaQueueRecordsLost, eval_time: 16m}
      - alertname: AlmadiaQueueRecordsLost
        eval_time: 20m
        exp_alerts:
          - exp_labels: {severity: critical, group: mail, topic: jobs}
            exp_annotations:
              summary: "Queue group mail lost unfinished records of jobs"
              explain: QUEUE_RECORDS_LOST
              runbook: docs/alerts.md#queue_records_lost
      - {alertname: AlmadiaQueueRecordsLost, eval_time: 31m}

  - name: a mirror stops briefly, then across a change of leader, until its topic is promoted
    interval: 1m
    input_series:
      - {series: 'almadia_mirror_stopped_partitions{instance="1",mirror="old",topic="orders"}', values: 0 1 0 1 stale}
      - {series: 'almadia_mirror_stopped_partitions{instance="2",mirror="old",topic="orders"}', values: _x4 1 1 stale}
      - {series: 'almadia_mirror_stopped_partitions{instance="1",mirror="old",topic="bills"}', values: 0x6}
    alert_rule_test:
      - {alertname: AlmadiaMirrorStopped, eval_time: 2m}
      - {alertname: AlmadiaMirrorStopped, eval_time: 4m}
      - alertname: AlmadiaMirrorStopped
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, mirror: old, topic: orders}
            exp_annotations:
              summary: "Mirror old has stopped copying orders"
              explain: MIRROR_STOPPED
              runbook: docs/alerts.md#mirror_stopped
      - {alertname: AlmadiaMirrorStopped, eval_time: 6m}

  - name: a mirror lags on one broker until it catches up, and another topic stays at the limit
    interval: 1m
    input_series:
      - {series: 'almadia_mirror_lag_seconds{instance="1",mirror="old",topic="orders"}', values: 0+60x11 1}
      - {series: 'almadia_mirror_lag_seconds{instance="2",mirror="old",topic="orders"}', values: 1x12}
      - {series: 'almadia_mirror_lag_seconds{instance="1",mirror="old",topic="bills"}', values: 300x12}
    alert_rule_test:
      - {alertname: AlmadiaMirrorLagging, eval_time: 5m}
      - {alertname: AlmadiaMirrorLagging, eval_time: 10m}
      - alertname: AlmadiaMirrorLagging
        eval_time: 11m
        exp_alerts:
          - exp_labels: {severity: warning, mirror: old, topic: orders}
            exp_annotations:
              summary: "Mirror old is over 5 minutes behind in orders"
              explain: MIRROR_LAGGING
              runbook: docs/alerts.md#mirror_lagging
      - {alertname: AlmadiaMirrorLagging, eval_time: 12m}

  - name: a mirror has all records, and cannot copy its groups for a long time
    interval: 1m
    input_series:
      - {series: 'almadia_mirror_lag_seconds{instance="1",mirror="old",topic="*"}', values: 0x22}
      - {series: 'almadia_mirror_incomplete_seconds{instance="1",mirror="old",topic="*"}', values: 0+60x21 stale}
    alert_rule_test:
      - {alertname: AlmadiaMirrorLagging, eval_time: 20m}
      - alertname: AlmadiaMirrorLagging
        eval_time: 21m
        exp_alerts:
          - exp_labels: {severity: warning, mirror: old, topic: "*"}
            exp_annotations:
              summary: "Mirror old is over 5 minutes behind in *"
              explain: MIRROR_LAGGING
              runbook: docs/alerts.md#mirror_lagging
      - {alertname: AlmadiaMirrorLagging, eval_time: 22m}

  - name: an incident is reported for ten minutes
    interval: 1m
    input_series:
      - {series: 'almadia_incidents_total{instance="1"}', values: 0x14 1x15}
      - {series: 'up{instance="1"}', values: 1x30}
      - {series: 'almadia_incidents_total{instance="2"}', values: _x15 0x15}
    alert_rule_test:
      - {alertname: AlmadiaInternal, eval_time: 14m}
      - alertname: AlmadiaInternal
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, instance: "1"}
            exp_annotations:
              summary: "1 has hit a bug; its log has the incident"
              explain: INTERNAL
              runbook: docs/alerts.md#internal
      - {alertname: AlmadiaInternal, eval_time: 26m}

  - name: an incident before the first scrape is reported
    interval: 1m
    input_series:
      - {series: 'almadia_incidents_total{instance="1"}', values: _x15 1x15}
      - {series: 'up{instance="1"}', values: _x15 1x15}
      - {series: 'almadia_incidents_total{instance="2"}', values: _x15 0x15}
    alert_rule_test:
      - {alertname: AlmadiaInternal, eval_time: 14m}
      - alertname: AlmadiaInternal
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, instance: "1"}
            exp_annotations:
              summary: "1 has hit a bug; its log has the incident"
              explain: INTERNAL
              runbook: docs/alerts.md#internal
      - {alertname: AlmadiaInternal, eval_time: 26m}

  - name: an incident during a restart is reported, although the count is the same as before
    interval: 1m
    input_series:
      - {series: 'almadia_incidents_total{instance="1"}', values: 1x13 stale 1x15}
      - {series: 'up{instance="1"}', values: 1x13 0 1x15}
      - {series: 'almadia_incidents_total{instance="2"}', values: _x15 0x15}
    alert_rule_test:
      - {alertname: AlmadiaInternal, eval_time: 13m}
      - alertname: AlmadiaInternal
        eval_time: 15m
        exp_alerts:
          - exp_labels: {severity: warning, instance: "1"}
            exp_annotations:
              summary: "1 has hit a bug; its log has the incident"
              explain: INTERNAL
              runbook: docs/alerts.md#internal
      - {alertname: AlmadiaInternal, eval_time: 26m}

  - name: groups fill their memory, beside a full cache
    interval: 1m
    input_series:
      - {series: 'almadia_memory_used_bytes{instance="1",bound="group-memory-bytes"}', values: 79x10 81x10}
      - {series: 'almadia_memory_limit_bytes{instance="1",bound="group-memory-bytes"}', values: 100x21}
      - {series: 'almadia_memory_used_bytes{instance="1",bound="cache-memory-bytes"}', values: 100x21}
      - {series: 'almadia_memory_limit_bytes{instance="1",bound="cache-memory-bytes"}', values: 100x21}
    alert_rule_test:
      - {alertname: AlmadiaMemoryNearlyFull, eval_time: 14m}
      - alertname: AlmadiaMemoryNearlyFull
        eval_time: 17m
        exp_alerts:
          - exp_labels: {severity: warning, instance: "1", bound: group-memory-bytes}
            exp_annotations:
              summary: "1 uses over 80 % of group-memory-bytes"
              explain: MEMORY_NEARLY_FULL
              runbook: docs/alerts.md#memory_nearly_full
