# Alerts for a cluster that prometheus.yml scrapes. alerts.test.yml tests them: promtool test rules ops/prometheus/alerts.test.yml
groups:
  - name: kafka
    rules:
      - alert: KafkaBrokerDown
        expr: up{job="kafka"} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: Broker {{ $labels.broker }} does not answer.

      - alert: KafkaNoController
        expr: sum by (instance) (kafka_controller_kafkacontroller_activecontrollercount) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: No broker is the controller, so no leader can be elected and no topic created. A majority of the voters must run.

      - alert: KafkaNoLeader
        expr: sum by (instance) (kafka_controller_kafkacontroller_offlinepartitionscount) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $value }} partitions have no leader. "actorbroker cluster status" names the brokers that they wait for.'

      - alert: KafkaWritesRefused
        expr: sum by (instance, topic) (kafka_cluster_partition_underminisr) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: Topic {{ $labels.topic }} has fewer replicas in sync than min.insync.replicas, so producers with acks=all are refused.

      - alert: KafkaUnderReplicated
        expr: sum by (instance, topic) (kafka_topic_partition_under_replicated_partition) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $value }} partitions of topic {{ $labels.topic }} have replicas that are not in sync.'

      # Both in records and in time: a group that reads a large backlog has a lag, but catches up.
      - alert: KafkaBacklogGrows
        expr: |
          deriv(sum by (instance, consumergroup, topic) (kafka_consumergroup_lag_sum)[15m:1m]) > 0
          and max by (instance, consumergroup, topic) (actorbroker_consumergroup_lag_seconds) > 300
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Group {{ $labels.consumergroup }} falls further behind in topic {{ $labels.topic }}, by {{ $value | humanize }} records/s.

      # The lag omits the partitions without a committed offset, so the previous alert misses a consumer that is stuck at its first record.
      - alert: KafkaGroupNotCommitting
        expr: |
          deriv(sum by (instance, consumergroup, topic) (actorbroker_consumergroup_uncommitted_records)[15m:1m]) > 0
          and on (instance, consumergroup) kafka_consumergroup_members > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Records keep arriving in partitions of topic {{ $labels.topic }} in which group {{ $labels.consumergroup }} has no offset.

      - alert: KafkaPositionFallsBehind
        expr: |
          deriv(sum by (instance, kind, owner) (actorbroker_position_lag)[15m:1m]) > 0
          and max by (instance, kind, owner) (actorbroker_position_lag_seconds) > 300
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The {{ $labels.kind }} {{ $labels.owner }} falls further behind, by {{ $value | humanize }} records/s.

      - alert: KafkaOffsetsSkipped
        expr: increase(actorbroker_skipped_offsets_total[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: Records were deleted or unreadable before their consumer ({{ $labels.consumer }}) had them. See the log of broker {{ $labels.broker }}.

      - alert: KafkaDiskFullSoon
        expr: predict_linear(actorbroker_disk_free_bytes[6h], 3 * 86400) < 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: The disk with {{ $labels.directory }} of broker {{ $labels.broker }} will be full within 3 days.

      - alert: KafkaDiskAlmostFull
        expr: actorbroker_disk_free_bytes / actorbroker_disk_size_bytes < 0.05
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: The disk with {{ $labels.directory }} of broker {{ $labels.broker }} has {{ $value | humanizePercentage }} free space.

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
          summary: >-
            Broker {{ $labels.broker_id }} is repairing {{ $value }} corrupt replicas from other brokers. Check its disk.

      # Most repairs end between two scrapes, so the previous alert misses them.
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
            {{ $value }} replicas on broker {{ $labels.broker_id }} have corrupt records that no running replica has. Start brokers that
            are down, or let consumers continue with "actorbroker log accept-loss".

      - alert: KafkaReplicaIncomplete
        expr: sum by (instance, broker_id) (actorbroker_faulty_replicas{fault=~"truncated|disk_replaced|rolled_back"}) > 0
        labels: { severity: warning }
        annotations:
          summary: >-
            {{ $value }} replicas on broker {{ $labels.broker_id }} were truncated, replaced or rolled back, and are catching up. Check
            its disk, and stop no other broker meanwhile.

      - alert: KafkaReplicaDiverged
        expr: sum by (instance, broker_id) (actorbroker_faulty_replicas{fault="diverged"}) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: >-
            {{ $value }} replicas on broker {{ $labels.broker_id }} keep committed records that their leaders lack. "actorbroker log
            accept-loss" moves these records to quarantine.

      - alert: KafkaLogComparisonWaiting
        expr: sum by (instance) (actorbroker_log_comparison_partitions) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: >-
            {{ $value }} partitions have no leader until their logs can be compared. Start the brokers that "actorbroker cluster status"
            names, or run an unclean election.

      - alert: KafkaDataLoss
        expr: sum by (instance) (actorbroker_data_loss_partitions) > 0
        labels: { severity: critical }
        annotations:
          summary: >-
            {{ $value }} partitions have lost records. "actorbroker cluster status" names the offsets, and "actorbroker log accept-loss"
            acknowledges the loss.

      - alert: KafkaRecordsLost
        expr: increase(actorbroker_lost_records_total[1h]) > 0
        labels: { severity: critical }
        annotations:
          summary: Broker {{ $labels.broker }} has lost records after an unclean election. Its log names them.

      - alert: KafkaClockSkew
        expr: abs(actorbroker_clock_skew_seconds) > 5
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The clock of broker {{ $labels.broker }} differs from the cluster's by {{ $value }} s. Check time synchronization (NTP).

      - alert: KafkaDeadLettersWaiting
        expr: min_over_time(actorbroker_dead_letters_waiting[10m]) > 0 and on (broker, source) increase(actorbroker_dead_letter_failures_total[5m]) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The dead letters of {{ $labels.source }} {{ $labels.name }} can't be stored. The log of broker {{ $labels.broker }} says why.

      - alert: KafkaDeadLettersLost
        expr: increase(actorbroker_dead_letters_lost_total[1h]) > 0
        labels: { severity: critical }
        annotations:
          summary: Records were deleted before their dead letters were stored. The log of broker {{ $labels.broker }} names them.

      # Exclude the queues for delays and dead letters here, which have no consumers by design: queue!~"PATTERN".
      - alert: QueueWithoutConsumers
        expr: actorbroker_queue_messages_ready > 0 and actorbroker_queue_consumers == 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: Queue {{ $labels.queue }} in virtual host {{ $labels.vhost }} has {{ $value }} ready messages and no consumer.

      - alert: QueueConsumersStuck
        expr: |
          actorbroker_queue_messages_ready > 0 and actorbroker_queue_messages_unacked > 0
          and increase(actorbroker_queue_messages_acked_total[10m]) == 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: The consumers of queue {{ $labels.queue }} in virtual host {{ $labels.vhost }} hold messages but acknowledge none.

      - alert: QueueDeadLettersDropped
        expr: increase(actorbroker_queue_dropped_letters_total[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: Queue {{ $labels.queue }} in virtual host {{ $labels.vhost }} has dropped dead letters. Check its dead-letter exchange.

      # QueueWithoutConsumers reports the other queues. Set the age that your applications tolerate.
      - alert: QueueMessagesOld
        expr: actorbroker_queue_head_message_age_seconds > 900 and actorbroker_queue_consumers > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: >-
            The next message of queue {{ $labels.queue }} in virtual host {{ $labels.vhost }} has waited for
            {{ $value | humanizeDuration }}. Add consumers, or find out why they are slow.

      - alert: QueuePublishersBlocked
        expr: actorbroker_listener_blocked_connections > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: >-
            Broker {{ $labels.broker }} is blocking {{ $value }} AMQP connections. "actorbroker connections list" shows them, and the
            broker's log names the full queue or memory pool.

      # A burst may reach a share briefly. That is ordinary back-pressure.
      - alert: KafkaMemoryShareReached
        expr: increase(actorbroker_memory_limit_reached_total[5m]) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: >-
            Broker {{ $labels.broker }} keeps delaying or rejecting clients that have used their share of the memory pool
            {{ $labels.pool }}. Its log names the user.

      # One user gets at most half of a pool, so this usually takes several. Little is left for the next one.
      - alert: KafkaMemoryPoolAlmostFull
        expr: actorbroker_memory_used_bytes / actorbroker_memory_limit_bytes > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: >-
            The memory pool {{ $labels.pool }} of broker {{ $labels.broker }} is {{ $value | humanizePercentage }} full. Raise
            memory.budget.bytes, or add brokers.
