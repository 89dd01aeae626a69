# Alerting rules for a cluster scraped with prometheus.yml. To test them, run: promtool test rules ops/prometheus/alerts.test.yml
groups:
  - name: kafka
    rules:
      - alert: KafkaBrokerDown
        expr: up{job="kafka"} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: Broker {{ $labels.broker }} is not responding.

      - alert: KafkaNoController
        expr: sum by (instance) (kafka_controller_kafkacontroller_activecontrollercount) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: There is no controller, so leaders cannot be elected and topics cannot be created. A majority of voters must be running.

      - alert: KafkaNoLeader
        expr: sum by (instance) (kafka_controller_kafkacontroller_offlinepartitionscount) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: No leader is available for {{ $value }} partition(s). Run "actorbroker cluster status" to see which brokers are needed.

      - alert: KafkaWritesRefused
        expr: sum by (instance, topic) (kafka_cluster_partition_underminisr) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: Topic {{ $labels.topic }} is below min.insync.replicas, so writes with acks=all are being rejected.

      - alert: KafkaUnderReplicated
        expr: sum by (instance, topic) (kafka_topic_partition_under_replicated_partition) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Topic {{ $labels.topic }} has {{ $value }} under-replicated partition(s).

      # Checks lag in both records and time, so that a group catching up on a large backlog does not trigger the alert.
      - alert: KafkaBacklogGrows
        expr: |
          deriv(sum by (instance, consumergroup, topic) (kafka_consumergroup_lag_sum)[15m:1m]) > 0
          and max by (instance, consumergroup, topic) (actorbroker_consumergroup_lag_seconds) > 300
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Group {{ $labels.consumergroup }} is falling behind on topic {{ $labels.topic }} by {{ $value | humanize }} records/s.

      # Lag excludes partitions without a committed offset, so the previous alert misses a consumer that is stuck at its first record.
      - alert: KafkaGroupNotCommitting
        expr: |
          deriv(sum by (instance, consumergroup, topic) (actorbroker_consumergroup_uncommitted_records)[15m:1m]) > 0
          and on (instance, consumergroup) kafka_consumergroup_members > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: >-
            Group {{ $labels.consumergroup }} has not committed offsets for partitions of topic {{ $labels.topic }} that are receiving
            records.

      - alert: KafkaPositionFallsBehind
        expr: |
          deriv(sum by (instance, kind, owner) (actorbroker_position_lag)[15m:1m]) > 0
          and max by (instance, kind, owner) (actorbroker_position_lag_seconds) > 300
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The {{ $labels.kind }} {{ $labels.owner }} is falling behind by {{ $value | humanize }} records/s.

      - alert: KafkaOffsetsSkipped
        expr: increase(actorbroker_skipped_offsets_total[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: >-
            A consumer ({{ $labels.consumer }}) skipped records that were deleted or unreadable. See the log on broker {{ $labels.broker }}.

      - alert: KafkaDiskFullSoon
        expr: predict_linear(actorbroker_disk_free_bytes[6h], 3 * 86400) < 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: The disk for {{ $labels.directory }} on broker {{ $labels.broker }} is projected to fill up within 3 days.

      - alert: KafkaDiskAlmostFull
        expr: actorbroker_disk_free_bytes / actorbroker_disk_size_bytes < 0.05
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: The disk for {{ $labels.directory }} on broker {{ $labels.broker }} has {{ $value | humanizePercentage }} free space.

      - alert: KafkaDiskFailed
        expr: kafka_log_logmanager_offlinelogdirectorycount > 0
        labels: { severity: critical }
        annotations:
          summary: Broker {{ $labels.broker }} can't use {{ $value }} of its data directories. Repair the disk and restart the broker.

      - alert: KafkaDiskStalled
        expr: actorbroker_disk_stalled > 0
        labels: { severity: critical }
        annotations:
          summary: >-
            Writes or flushes to {{ $labels.directory }} on broker {{ $labels.broker }} have stalled. Check the disk and its load.

      - alert: KafkaLeaderUnreachable
        expr: sum by (instance, broker_id) (actorbroker_faulty_replicas{fault="unreachable"}) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: >-
            Followers can't reach broker {{ $labels.broker_id }}. Check firewalls and the advertised address of its inter-broker listener.

      - alert: KafkaReplicaCorrupt
        expr: sum by (instance, broker_id) (actorbroker_faulty_replicas{fault="corrupt"}) > 0
        labels: { severity: warning }
        annotations:
          summary: Broker {{ $labels.broker_id }} is repairing {{ $value }} corrupt replica(s) from other brokers. Check its disk.

      # Most repairs finish between scrapes, so the previous alert misses them.
      - alert: KafkaSegmentsRepaired
        expr: increase(actorbroker_repaired_segments_total[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: >-
            Broker {{ $labels.broker }} has repaired corrupt segments in the last hour. Check its disk.

      - alert: KafkaRecordsUnrepairable
        expr: sum by (instance, broker_id) (actorbroker_faulty_replicas{fault="unrepairable"}) > 0
        labels: { severity: critical }
        annotations:
          summary: >-
            Broker {{ $labels.broker_id }} has {{ $value }} replica(s) with corrupt records and no intact copy online. Start any brokers
            that are down, or run "actorbroker log accept-loss" to let consumers continue.

      - alert: KafkaReplicaIncomplete
        expr: sum by (instance, broker_id) (actorbroker_faulty_replicas{fault=~"truncated|disk_replaced|rolled_back"}) > 0
        labels: { severity: warning }
        annotations:
          summary: >-
            Broker {{ $labels.broker_id }} is catching up on {{ $value }} truncated, replaced or rolled-back replica(s). Check its disk, and
            do not stop any other brokers in the meantime.

      - alert: KafkaReplicaDiverged
        expr: sum by (instance, broker_id) (actorbroker_faulty_replicas{fault="diverged"}) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: >-
            Broker {{ $labels.broker_id }} has {{ $value }} replica(s) with committed records that are missing from the leader. Run
            "actorbroker log accept-loss" to quarantine these records.

      - alert: KafkaLogComparisonWaiting
        expr: sum by (instance) (actorbroker_log_comparison_partitions) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: >-
            Leader election for {{ $value }} partition(s) is waiting for a log comparison. Start the brokers listed by "actorbroker cluster
            status", or run an unclean election.

      - alert: KafkaDataLoss
        expr: sum by (instance) (actorbroker_data_loss_partitions) > 0
        labels: { severity: critical }
        annotations:
          summary: >-
            Records were lost in {{ $value }} partition(s). Run "actorbroker cluster status" to see the offsets and "actorbroker log
            accept-loss" to accept the loss.

      - alert: KafkaRecordsLost
        expr: increase(actorbroker_lost_records_total[1h]) > 0
        labels: { severity: critical }
        annotations:
          summary: Broker {{ $labels.broker }} lost records after an unclean election. See its log for details.

      - alert: KafkaClockSkew
        expr: abs(actorbroker_clock_skew_seconds) > 5
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: >-
            The clock on broker {{ $labels.broker }} is off by {{ $value }} s relative to the cluster. Check time synchronization (NTP).

      - alert: KafkaDeadLettersWaiting
        expr: min_over_time(actorbroker_dead_letters_waiting[10m]) > 0 and on (broker, source) increase(actorbroker_dead_letter_failures_total[5m]) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: >-
            Dead letters from {{ $labels.source }} {{ $labels.name }} cannot be stored. See the log on broker {{ $labels.broker }} for the
            cause.

      - alert: KafkaDeadLettersLost
        expr: increase(actorbroker_dead_letters_lost_total[1h]) > 0
        labels: { severity: critical }
        annotations:
          summary: Records were deleted before they could be dead-lettered. See the log on broker {{ $labels.broker }} for details.

      # Exclude delay and dead-letter queues, which have no consumers by design, with queue!~"PATTERN".
      - alert: QueueWithoutConsumers
        expr: actorbroker_queue_messages_ready > 0 and actorbroker_queue_consumers == 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: Queue {{ $labels.queue }} in virtual host {{ $labels.vhost }} has {{ $value }} ready message(s) and no consumers.

      - alert: QueueConsumersStuck
        expr: |
          actorbroker_queue_messages_ready > 0 and actorbroker_queue_messages_unacked > 0
          and increase(actorbroker_queue_messages_acked_total[10m]) == 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: >-
            Consumers of queue {{ $labels.queue }} in virtual host {{ $labels.vhost }} are holding messages without acknowledging any.

      - alert: QueueDeadLettersDropped
        expr: increase(actorbroker_queue_dropped_dead_letters_total[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: Queue {{ $labels.queue }} in virtual host {{ $labels.vhost }} has dropped dead letters. Check its dead-letter exchange.

      # Queues with no consumers are covered by QueueWithoutConsumers. Adjust the age threshold to suit your applications.
      - alert: QueueMessagesOld
        expr: actorbroker_queue_head_message_age_seconds > 900 and actorbroker_queue_consumers > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: >-
            The next message in queue {{ $labels.queue }} in virtual host {{ $labels.vhost }} has been waiting for
            {{ $value | humanizeDuration }}. Add consumers, or find out why they are slow.

      - alert: QueuePublishersBlocked
        expr: actorbroker_listener_blocked_connections > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: >-
            Broker {{ $labels.broker }} is blocking {{ $value }} AMQP connection(s). Run "actorbroker connections list" to see them, and
            check the broker log to find which queue or memory pool is full.

      # A burst can briefly exhaust a user's share; that is normal backpressure.
      - alert: KafkaMemoryShareReached
        expr: increase(actorbroker_memory_limit_reached_total[5m]) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: >-
            Broker {{ $labels.broker }} keeps delaying or rejecting clients that have exhausted their share of the {{ $labels.pool }} memory
            pool. Check its log to identify the user.

      # A single user is limited to half of a pool, so this usually means that several users are leaving little for anyone else.
      - alert: KafkaMemoryPoolAlmostFull
        expr: actorbroker_memory_used_bytes / actorbroker_memory_limit_bytes > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: >-
            The {{ $labels.pool }} memory pool on broker {{ $labels.broker }} is {{ $value | humanizePercentage }} full. Increase
            memory.budget.bytes or add brokers.

      # Only brokers that serve the registry report this metric.
      - alert: SchemaRegistryUnavailable
        expr: actorbroker_schema_registry_available == 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: >-
            Broker {{ $labels.broker }} can't read the schema registry's topic, so clients can't register schemas there. Run
            "actorbroker topics describe _schemas" and check the broker log.

      - alert: MirrorPartitionsFailing
        expr: sum by (instance, mirror) (actorbroker_mirror_failing_partitions) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: >-
            Mirror {{ $labels.mirror }} has {{ $value }} partition(s) that are stalled, have stopped or have a gap. Run
            "actorbroker mirror status {{ $labels.mirror }}" for details.

      - alert: MirrorSyncFailing
        expr: max by (instance, mirror) (actorbroker_mirror_sync_problems) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: >-
            Mirror {{ $labels.mirror }} can't copy some topics, configs, group offsets or ACLs. Run
            "actorbroker mirror status {{ $labels.mirror }}" for details.

      # A mirror that is catching up doesn't trigger this. Adjust the threshold to the number of records that you can afford to lose.
      - alert: MirrorLagGrowing
        expr: >-
          sum by (instance, mirror) (actorbroker_mirror_lag) > 10000
          and sum by (instance, mirror) (deriv(actorbroker_mirror_lag[10m])) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: Mirror {{ $labels.mirror }} keeps falling further behind its source. Check its throttle and the network.

      # Every broker reports the byte counter of every mirror, but omits the lag while it is unknown.
      - alert: MirrorLagUnknown
        expr: count by (instance, mirror) (actorbroker_mirror_bytes_total unless actorbroker_mirror_lag)
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: The lag of mirror {{ $labels.mirror }} is unknown, because it is paused or can't read its source.

      - alert: BackupFailing
        expr: max by (instance, backup) (actorbroker_backup_failing) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: Backup {{ $labels.backup }} is failing. Run "actorbroker backup status {{ $labels.backup }}" for details.

      # Every broker reports the interval, but only the coordinator reports the age, and only once there is a recovery point.
      - alert: BackupOverdue
        expr: >-
          max by (instance, backup) (actorbroker_backup_interval_seconds) unless
          min by (instance, backup) (actorbroker_backup_age_seconds) <= 2 * max by (instance, backup) (actorbroker_backup_interval_seconds)
        for: 15m
        labels: { severity: critical }
        annotations:
          summary: Backup {{ $labels.backup }} has no recent recovery point. Check its target and its throttle.

      - alert: BackupHasGaps
        expr: max by (instance, backup) (actorbroker_backup_losses) > 0
        labels: { severity: warning }
        annotations:
          summary: Some recovery points of backup {{ $labels.backup }} lack records. Run "actorbroker backup status" for details.
