# SPDX-License-Identifier: Apache-2.0
#
# Alert rules for Almadia; see docs/metrics.md. They expect job="almadia", and tell clusters apart by the label `namespace`.
# `explain` is the finding's code, as in `almadia explain CODE`. `runbook` is its recipe in the manual.
groups:
  - name: almadia
    rules:
      # The second condition keeps it silent while all partitions have leaders and only a link is cut.
      - alert: AlmadiaNoLeader
        expr: |
          max by (job, namespace) (almadia_partitions_without_leader) > 0
          and sum by (job, namespace) (almadia_partitions_led) < max by (job, namespace) (almadia_partitions)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Partitions without a leader: {{ $value }}"
          explain: NO_LEADER
          runbook: docs/alerts.md#no_leader

      # Without any broker there is no series. The targets then fail, or have recently left service discovery.
      - alert: AlmadiaMetadataNoLeader
        expr: |
          max by (job, namespace) (almadia_metadata_has_leader) == 0
          or max by (job, namespace) (up{job="almadia"}) == 0
          or (max by (job, namespace) (max_over_time(almadia_metadata_has_leader[6h]))
            unless max by (job, namespace) (almadia_metadata_has_leader))
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The metadata has no leader; topics cannot be created or changed"
          explain: METADATA_NO_LEADER
          runbook: docs/alerts.md#metadata_no_leader

      - alert: AlmadiaUnderReplicated
        expr: sum by (job, namespace) (almadia_partitions_under_replicated) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "Partitions with too few in-sync replicas: {{ $value }}"
          explain: UNDER_REPLICATED
          runbook: docs/alerts.md#under_replicated

      # Other brokers notice a broker that service discovery has dropped. `up` covers the case that none is left to notice.
      - alert: AlmadiaBrokerUnreachable
        expr: |
          max by (job, namespace, peer) (almadia_broker_reachable) == 0
          or on (job, namespace) up{job="almadia"} == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Broker {{ or $labels.peer $labels.instance }} does not answer"
          explain: BROKER_UNREACHABLE
          runbook: docs/alerts.md#broker_unreachable

      - alert: AlmadiaBrokerLinkDown
        expr: |
          almadia_broker_reachable == 0
          and on (job, namespace, peer) almadia_broker_reachable == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot reach broker {{ $labels.peer }}, which is running"
          explain: BROKER_LINK_DOWN
          runbook: docs/alerts.md#broker_link_down

      # The 1 stands for the metadata. A rolling restart moves each leader away and back, which stays below the threshold.
      - alert: AlmadiaLeaderFlapping
        expr: max by (job, namespace) (increase(almadia_leader_changes_total[10m]) / (almadia_partitions + 1)) > 3
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Leaders change more than 3 times per partition in 10 minutes"
          explain: LEADER_FLAPPING
          runbook: docs/alerts.md#leader_flapping

      - alert: AlmadiaOperationBlocked
        expr: max by (job, namespace) (almadia_operations_blocked) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "An operation is blocked and needs an operator"
          explain: OPERATION_BLOCKED
          runbook: docs/alerts.md#operation_blocked

      # The wait covers a stall of all disks. By default a broker exits after a minute, so the alert cannot wait that long.
      - alert: AlmadiaDiskStalled
        expr: almadia_disk_stalled == 1 or almadia_disk_wait_seconds > 20
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} does not answer"
          explain: DISK_STALLED
          runbook: docs/alerts.md#disk_stalled

      - alert: AlmadiaDiskSlow
        expr: almadia_disk_slow == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} is much slower than the others"
          explain: DISK_SLOW
          runbook: docs/alerts.md#disk_slow

      - alert: AlmadiaDiskLow
        expr: almadia_disk_free_bytes < almadia_disk_reserve_bytes
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} is full; the broker refuses writes"
          explain: DISK_LOW
          runbook: docs/alerts.md#disk_low

      # A forecast from less than an hour would mistake the first load of a new broker for a trend.
      - alert: AlmadiaDiskFilling
        expr: |
          predict_linear(almadia_disk_free_bytes[6h], 3 * 86400) < almadia_disk_reserve_bytes
          and almadia_disk_free_bytes offset 1h
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} will be full within 3 days"
          explain: DISK_FILLING
          runbook: docs/alerts.md#disk_filling

      # Caches are meant to be full, and a stalled peer has alerts of its own.
      - alert: AlmadiaMemoryNearlyFull
        expr: almadia_memory_used_bytes{bound!~"(cache|peer)-memory-bytes"} / almadia_memory_limit_bytes > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses over 80 % of {{ $labels.bound }}"
          explain: MEMORY_NEARLY_FULL
          runbook: docs/alerts.md#memory_nearly_full

      # A replica can be repaired between two scrapes. The counters still show that its disk has failed.
      - alert: AlmadiaReplicaDamaged
        expr: >-
          almadia_replicas_damaged > 0
          or increase(almadia_store_corrupt_reads_total[10m]) > 0
          or increase(almadia_repaired_entries_total[10m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} found damaged data on its disk"
          explain: REPLICA_DAMAGED
          runbook: docs/alerts.md#replica_damaged

      # `for` is longer than the window, so that one slow moment gives no alert.
      - alert: AlmadiaSyncSlow
        expr: histogram_quantile(0.99, rate(almadia_log_sync_seconds_bucket[5m])) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "More than 1 % of the fsyncs of {{ $labels.instance }} take over 100 ms"
          explain: SYNC_SLOW
          runbook: docs/alerts.md#sync_slow

      - alert: AlmadiaWritesSlow
        expr: histogram_quantile(0.99, rate(almadia_produce_seconds_bucket[5m])) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "More than 1 % of the writes through {{ $labels.instance }} take over 1 s"
          explain: WRITES_SLOW
          runbook: docs/alerts.md#writes_slow

      - alert: AlmadiaWritesRefused
        expr: sum by (job, namespace, reason) (rate(almadia_produce_refusals_total[5m])) > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "More than one write per second is refused with {{ $labels.reason }}"
          explain: WRITES_REFUSED
          runbook: docs/alerts.md#writes_refused

      # A group's series moves to another broker with its coordinator. A group that is catching up gives no alert.
      # Nor does one that has had no member and no commit for a day.
      - alert: AlmadiaGroupLagging
        expr: |
          max by (job, namespace, group, topic) (almadia_group_lag_seconds) > 300
          and max by (job, namespace, group, topic) (almadia_group_lag_seconds)
            > max by (job, namespace, group, topic) (almadia_group_lag_seconds offset 5m)
          and max by (job, namespace, group, topic) (almadia_group_idle_seconds or 0 * almadia_group_lag_seconds) < 86400
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Group {{ $labels.group }} is {{ $value | humanizeDuration }} behind in {{ $labels.topic }}, rising"
          explain: GROUP_LAGGING
          runbook: docs/alerts.md#group_lagging

      - alert: AlmadiaMemberStalled
        expr: almadia_group_stalled_members > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "A consumer connected to {{ $labels.instance }} holds records and makes no progress"
          explain: MEMBER_STALLED
          runbook: docs/alerts.md#member_stalled

      # A queue's series move between brokers with the leaders. The sums keep an alert alive meanwhile.
      - alert: AlmadiaQueueOpenLimit
        expr: sum by (job, namespace, group, topic) (almadia_queue_blocked_partitions{cause="open_limit"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Queue group {{ $labels.group }} is at its open limit in {{ $labels.topic }}"
          explain: QUEUE_OPEN_LIMIT
          runbook: docs/alerts.md#queue_open_limit

      - alert: AlmadiaQueueDeadLettersStuck
        expr: sum by (job, namespace, group, topic) (almadia_queue_blocked_partitions{cause="dead_letters"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Queue group {{ $labels.group }} cannot write the dead letters of {{ $labels.topic }}"
          explain: QUEUE_DEAD_LETTERS_STUCK
          runbook: docs/alerts.md#queue_dead_letters_stuck

      - alert: AlmadiaQueueJobOld
        expr: max by (job, namespace, group, topic) (almadia_queue_oldest_due_seconds) > 900
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Queue group {{ $labels.group }} has a job of {{ $labels.topic }} that has been due for more than 15 minutes"
          explain: QUEUE_JOB_OLD
          runbook: docs/alerts.md#queue_job_old

      # A failover forgets who holds a lease, so leases count as workers too.
      - alert: AlmadiaQueueNoWorkers
        expr: |
          sum by (job, namespace, group, topic) (almadia_queue_ready_records) > 0
            and max by (job, namespace, group, topic) (almadia_queue_oldest_due_seconds) > 0
            and max by (job, namespace, group, topic) (almadia_queue_workers) == 0
            and sum by (job, namespace, group, topic) (almadia_queue_records{state="leased"}) == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Queue group {{ $labels.group }} has ready jobs of {{ $labels.topic }} and no workers"
          explain: QUEUE_NO_WORKERS
          runbook: docs/alerts.md#queue_no_workers

      # A new series counts in full, as in the next rule.
      - alert: AlmadiaQueueDeadLettersGrowing
        expr: |
          sum by (job, namespace, group, topic) (
            (almadia_queue_finished_total{how="dead_lettered"}
              unless last_over_time(almadia_queue_finished_total{how="dead_lettered"}[10m] offset 10m))
            or increase(almadia_queue_finished_total{how="dead_lettered"}[10m])
          ) > 0
        labels: {severity: warning}
        annotations:
          summary: "Queue group {{ $labels.group }} wrote dead letters of {{ $labels.topic }}"
          explain: QUEUE_DEAD_LETTERS_GROWING
          runbook: docs/alerts.md#queue_dead_letters_growing

      # A new leader may count a loss before its first scrape, which `increase` does not see. So a new series counts in full.
      - alert: AlmadiaQueueRecordsLost
        expr: |
          sum by (job, namespace, group, topic) (
            (almadia_queue_finished_total{how="lost"}
              unless last_over_time(almadia_queue_finished_total{how="lost"}[10m] offset 10m))
            or increase(almadia_queue_finished_total{how="lost"}[10m])
          ) > 0
        labels: {severity: critical}
        annotations:
          summary: "Queue group {{ $labels.group }} lost unfinished records of {{ $labels.topic }}"
          explain: QUEUE_RECORDS_LOST
          runbook: docs/alerts.md#queue_records_lost

      - alert: AlmadiaTransactionLongRunning
        expr: almadia_transaction_oldest_staged_seconds > 300 or almadia_transaction_oldest_kafka_seconds > 300
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "An open transaction on {{ $labels.instance }} holds readers back or keeps disk space in use"
          explain: TRANSACTION_LONG_RUNNING
          runbook: docs/alerts.md#transaction_long_running

      - alert: AlmadiaTransactionPending
        expr: almadia_transaction_pending_seconds > 60
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "A transaction that {{ $labels.instance }} committed waits for a partition"
          explain: TRANSACTION_PENDING
          runbook: docs/alerts.md#transaction_pending

      - alert: AlmadiaTransactionsExpiring
        expr: sum by (job, namespace) (increase(almadia_transaction_expired_total[10m])) > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "Transactions keep expiring before they are committed"
          explain: TRANSACTIONS_EXPIRING
          runbook: docs/alerts.md#transactions_expiring

      - alert: AlmadiaTransactionRecordsLost
        expr: increase(almadia_transaction_lost_records_total[10m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "A committed transaction lost records; the log of {{ $labels.instance }} names it"
          explain: TRANSACTION_RECORDS_LOST
          runbook: docs/alerts.md#transaction_records_lost

      - alert: AlmadiaCertificateExpires
        expr: almadia_certificate_expiry_seconds < 30 * 86400
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The {{ $labels.kind }} certificate of {{ $labels.instance }} expires within 30 days"
          explain: CERTIFICATE_EXPIRES
          runbook: docs/alerts.md#certificate_expires

      - alert: AlmadiaCertificateExpires
        expr: almadia_certificate_expiry_seconds < 7 * 86400
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The {{ $labels.kind }} certificate of {{ $labels.instance }} expires within 7 days"
          explain: CERTIFICATE_EXPIRES
          runbook: docs/alerts.md#certificate_expires

      - alert: AlmadiaCertificateReloadFailed
        expr: increase(almadia_certificate_reload_failures_total[10m]) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot use its new certificate files"
          explain: CERTIFICATE_RELOAD_FAILED
          runbook: docs/alerts.md#certificate_reload_failed

      - alert: AlmadiaSegmentLost
        expr: almadia_segments_lost > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} finds no intact copy of a segment"
          explain: SEGMENT_LOST
          runbook: docs/alerts.md#segment_lost

      - alert: AlmadiaCompactionLate
        expr: almadia_compaction_late_seconds > 3600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A partition on {{ $labels.instance }} has waited for compaction for over an hour"
          explain: COMPACTION_LATE
          runbook: docs/alerts.md#compaction_late

      - alert: AlmadiaObjectStoreFailing
        expr: increase(almadia_object_failures_total[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot use the object store"
          explain: OBJECT_STORE_FAILING
          runbook: docs/alerts.md#object_store_failing

      - alert: AlmadiaUploadsLate
        expr: almadia_upload_late_seconds > 600
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The uploads of {{ $labels.instance }} are over ten minutes late"
          explain: UPLOADS_LATE
          runbook: docs/alerts.md#uploads_late

      - alert: AlmadiaObjectLost
        expr: increase(almadia_objects_lost_total[15m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has found a missing or damaged object"
          explain: OBJECT_LOST
          runbook: docs/alerts.md#object_lost

      - alert: AlmadiaMirrorStopped
        expr: max by (job, namespace, mirror, topic) (almadia_mirror_stopped_partitions) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Mirror {{ $labels.mirror }} has stopped copying {{ $labels.topic }}"
          explain: MIRROR_STOPPED
          runbook: docs/alerts.md#mirror_stopped

      - alert: AlmadiaMirrorLagging
        expr: |
          max by (job, namespace, mirror, topic) (almadia_mirror_lag_seconds) > 300
          or max by (job, namespace, mirror, topic) (almadia_mirror_incomplete_seconds) > 15 * 60
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Mirror {{ $labels.mirror }} is over 5 minutes behind in {{ $labels.topic }}"
          explain: MIRROR_LAGGING
          runbook: docs/alerts.md#mirror_lagging

      # increase() misses what a broker counted before its first scrape. So the whole count is news, unless Prometheus has
      # watched the broker for the whole window.
      - alert: AlmadiaInternal
        expr: |
          increase(almadia_incidents_total[10m]) > 0
          or almadia_incidents_total > 0 unless (
            almadia_incidents_total offset 10m unless on (job, namespace, instance) min_over_time(up[10m]) == 0
          )
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has hit a bug; its log has the incident"
          explain: INTERNAL
          runbook: docs/alerts.md#internal
