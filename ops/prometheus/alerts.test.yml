rule_files: [alerts.yml]
evaluation_interval: 1m

tests:
  - name: A cluster with problems
    interval: 1m
    input_series:
      - { series: 'up{job="kafka", instance="kafka", broker="b1"}', values: "0x60" }
      - { series: 'kafka_controller_kafkacontroller_activecontrollercount{instance="kafka", broker="b1"}', values: "0x60" }
      - { series: 'kafka_controller_kafkacontroller_activecontrollercount{instance="kafka", broker="b2"}', values: "0x60" }
      - { series: 'kafka_controller_kafkacontroller_offlinepartitionscount{instance="kafka", broker="b2"}', values: "2x60" }
      - { series: 'kafka_cluster_partition_underminisr{instance="kafka", broker="b2", topic="t", partition="0"}', values: "1x60" }
      - { series: 'kafka_topic_partition_under_replicated_partition{instance="kafka", broker="b2", topic="t", partition="0"}', values: "1x60" }
    alert_rule_test:
      - eval_time: 5m
        alertname: KafkaBrokerDown
        exp_alerts:
          - exp_labels: { severity: critical, job: kafka, instance: kafka, broker: b1 }
            exp_annotations: { summary: "Broker b1 is not responding." }
      - eval_time: 5m
        alertname: KafkaNoController
        exp_alerts:
          - exp_labels: { severity: critical, instance: kafka }
            exp_annotations:
              summary: >-
                There is no controller, so leaders cannot be elected and topics cannot be created. A majority of voters must be running.
      - eval_time: 5m
        alertname: KafkaNoLeader
        exp_alerts:
          - exp_labels: { severity: critical, instance: kafka }
            exp_annotations:
              summary: No leader is available for 2 partition(s). Run "actorbroker cluster status" to see which brokers are needed.
      - eval_time: 5m
        alertname: KafkaWritesRefused
        exp_alerts:
          - exp_labels: { severity: critical, instance: kafka, topic: t }
            exp_annotations:
              summary: Topic t is below min.insync.replicas, so writes with acks=all are being rejected.
      - { eval_time: 5m, alertname: KafkaUnderReplicated, exp_alerts: [] } # A restart takes less than 10 minutes.
      - eval_time: 15m
        alertname: KafkaUnderReplicated
        exp_alerts:
          - exp_labels: { severity: warning, instance: kafka, topic: t }
            exp_annotations: { summary: "Topic t has 1 under-replicated partition(s)." }

  - name: A group that falls behind, and one that catches up, while its coordinator moves to another broker
    interval: 1m
    input_series:
      - { series: 'kafka_consumergroup_lag_sum{instance="kafka", broker="b1", consumergroup="slow", topic="t"}', values: "0+60x30 stale" }
      - { series: 'kafka_consumergroup_lag_sum{instance="kafka", broker="b2", consumergroup="slow", topic="t"}', values: "_x31 1860+60x30" }
      - { series: 'actorbroker_consumergroup_lag_seconds{instance="kafka", broker="b2", consumergroup="slow", topic="t", partition="0"}', values: "900x60" }
      - { series: 'kafka_consumergroup_lag_sum{instance="kafka", broker="b1", consumergroup="fast", topic="t"}', values: "90000-60x60" }
      - { series: 'actorbroker_consumergroup_lag_seconds{instance="kafka", broker="b1", consumergroup="fast", topic="t", partition="0"}', values: "900x60" }
    alert_rule_test:
      - eval_time: 55m
        alertname: KafkaBacklogGrows
        exp_alerts:
          - exp_labels: { severity: warning, instance: kafka, consumergroup: slow, topic: t }
            exp_annotations: { summary: "Group slow is falling behind on topic t by 1 records/s." }

  - name: A group that is stuck before its first commit, and one that started at the end of an idle partition
    interval: 1m
    input_series:
      - { series: 'actorbroker_consumergroup_uncommitted_records{instance="kafka", consumergroup="stuck", topic="t"}', values: "0+60x30" }
      - { series: 'actorbroker_consumergroup_uncommitted_records{instance="kafka", consumergroup="idle", topic="t"}', values: "500x30" }
      - { series: 'kafka_consumergroup_members{instance="kafka", consumergroup="stuck"}', values: "1x30" }
      - { series: 'kafka_consumergroup_members{instance="kafka", consumergroup="idle"}', values: "1x30" }
    alert_rule_test:
      - eval_time: 30m
        alertname: KafkaGroupNotCommitting
        exp_alerts:
          - exp_labels: { severity: warning, instance: kafka, consumergroup: stuck, topic: t }
            exp_annotations: { summary: "Group stuck has not committed offsets for partitions of topic t that are receiving records." }

  - name: A sink that falls behind, and a queue that has lost records
    interval: 1m
    input_series:
      - { series: 'actorbroker_position_lag{instance="kafka", kind="sink", owner="s", topic="t", partition="0"}', values: "0+60x30" }
      - { series: 'actorbroker_position_lag_seconds{instance="kafka", kind="sink", owner="s", topic="t", partition="0"}', values: "0+60x30" }
      - { series: 'actorbroker_skipped_offsets_total{instance="kafka", broker="b1", consumer="queue"}', values: "0 0 5x28" }
      - { series: 'actorbroker_skipped_offsets_total{instance="kafka", broker="b1", consumer="sink"}', values: "0x30" }
    alert_rule_test:
      - eval_time: 30m
        alertname: KafkaPositionFallsBehind
        exp_alerts:
          - exp_labels: { severity: warning, instance: kafka, kind: sink, owner: s }
            exp_annotations: { summary: "The sink s is falling behind by 1 records/s." }
      - eval_time: 30m
        alertname: KafkaOffsetsSkipped
        exp_alerts:
          - exp_labels: { severity: warning, instance: kafka, broker: b1, consumer: queue }
            exp_annotations: { summary: "A consumer (queue) skipped records that were deleted or unreadable. See the log on broker b1." }

  - name: Storage faults, and a broker without any
    interval: 1m
    input_series:
      - { series: 'actorbroker_disk_stalled{instance="kafka", broker="b3", directory="/d"}', values: "1x10" }
      - { series: 'actorbroker_faulty_replicas{instance="kafka", broker="b1", broker_id="3", fault="unreachable"}', values: "2x10" }
      - { series: 'actorbroker_faulty_replicas{instance="kafka", broker="b1", broker_id="3", fault="corrupt"}', values: "2x10" }
      - { series: 'actorbroker_faulty_replicas{instance="kafka", broker="b1", broker_id="3", fault="unrepairable"}', values: "2x10" }
      - { series: 'actorbroker_faulty_replicas{instance="kafka", broker="b1", broker_id="3", fault="rolled_back"}', values: "2x10" }
      - { series: 'actorbroker_faulty_replicas{instance="kafka", broker="b1", broker_id="3", fault="diverged"}', values: "2x10" }
      - { series: 'actorbroker_repaired_segments_total{instance="kafka", broker="b3"}', values: "0 0 1x8" }
      - { series: 'actorbroker_log_comparison_partitions{instance="kafka", broker="b1"}', values: "2x10" }
      - { series: 'actorbroker_data_loss_partitions{instance="kafka", broker="b1"}', values: "2x10" }
      - { series: 'actorbroker_faulty_replicas{instance="kafka", broker="b1", broker_id="2", fault="corrupt"}', values: "0x10" }
    alert_rule_test:
      - eval_time: 5m
        alertname: KafkaDiskStalled
        exp_alerts:
          - exp_labels: { severity: critical, instance: kafka, broker: b3, directory: /d }
            exp_annotations:
              summary: >-
                Writes or flushes to /d on broker b3 have stalled. Check the disk and its load.
      - eval_time: 5m
        alertname: KafkaLeaderUnreachable
        exp_alerts:
          - exp_labels: { severity: critical, instance: kafka, broker_id: "3" }
            exp_annotations:
              summary: >-
                Followers can't reach broker 3. Check firewalls and the advertised address of its inter-broker listener.
      - eval_time: 5m
        alertname: KafkaReplicaCorrupt
        exp_alerts:
          - exp_labels: { severity: warning, instance: kafka, broker_id: "3" }
            exp_annotations:
              summary: Broker 3 is repairing 2 corrupt replica(s) from other brokers. Check its disk.
      - eval_time: 5m
        alertname: KafkaSegmentsRepaired
        exp_alerts:
          - exp_labels: { severity: warning, instance: kafka, broker: b3 }
            exp_annotations:
              summary: >-
                Broker b3 has repaired corrupt segments in the last hour. Check its disk.
      - eval_time: 5m
        alertname: KafkaRecordsUnrepairable
        exp_alerts:
          - exp_labels: { severity: critical, instance: kafka, broker_id: "3" }
            exp_annotations:
              summary: >-
                Broker 3 has 2 replica(s) with corrupt records and no intact copy online. Start any brokers that are down, or run
                "actorbroker log accept-loss" to let consumers continue.
      - eval_time: 5m
        alertname: KafkaReplicaIncomplete
        exp_alerts:
          - exp_labels: { severity: warning, instance: kafka, broker_id: "3" }
            exp_annotations:
              summary: >-
                Broker 3 is catching up on 2 truncated, replaced or rolled-back replica(s). Check its disk, and do not stop any other
                brokers in the meantime.
      - eval_time: 5m
        alertname: KafkaReplicaDiverged
        exp_alerts:
          - exp_labels: { severity: critical, instance: kafka, broker_id: "3" }
            exp_annotations:
              summary: >-
                Broker 3 has 2 replica(s) with committed records that are missing from the leader. Run "actorbroker log accept-loss" to
                quarantine these records.
      - eval_time: 5m
        alertname: KafkaLogComparisonWaiting
        exp_alerts:
          - exp_labels: { severity: critical, instance: kafka }
            exp_annotations:
              summary: >-
                Leader election for 2 partition(s) is waiting for a log comparison. Start the brokers listed by "actorbroker cluster
                status", or run an unclean election.
      - eval_time: 5m
        alertname: KafkaDataLoss
        exp_alerts:
          - exp_labels: { severity: critical, instance: kafka }
            exp_annotations:
              summary: >-
                Records were lost in 2 partition(s). Run "actorbroker cluster status" to see the offsets and "actorbroker log accept-loss"
                to accept the loss.

  - name: A disk that fills by 1 GB an hour, with 50 GB left
    interval: 10m
    input_series:
      - { series: 'actorbroker_disk_free_bytes{instance="kafka", broker="b1", directory="/d"}', values: "60000000000-166666666x60" }
      - { series: 'actorbroker_disk_size_bytes{instance="kafka", broker="b1", directory="/d"}', values: "100000000000x60" }
      - { series: 'actorbroker_disk_free_bytes{instance="kafka", broker="b2", directory="/d"}', values: "60000000000x60" }
      - { series: 'actorbroker_disk_size_bytes{instance="kafka", broker="b2", directory="/d"}', values: "100000000000x60" }
    alert_rule_test:
      - eval_time: 10h
        alertname: KafkaDiskFullSoon
        exp_alerts:
          - exp_labels: { severity: warning, instance: kafka, broker: b1, directory: /d }
            exp_annotations: { summary: "The disk for /d on broker b1 is projected to fill up within 3 days." }
      - { eval_time: 10h, alertname: KafkaDiskAlmostFull, exp_alerts: [] }

  - name: One clock is behind, and one is only slightly off
    interval: 1m
    input_series:
      - { series: 'actorbroker_clock_skew_seconds{instance="kafka", broker="b1"}', values: "-90x10" }
      - { series: 'actorbroker_clock_skew_seconds{instance="kafka", broker="b2"}', values: "0.2x10" }
    alert_rule_test:
      - eval_time: 6m
        alertname: KafkaClockSkew
        exp_alerts:
          - exp_labels: { severity: warning, instance: kafka, broker: b1 }
            exp_annotations: { summary: "The clock on broker b1 is off by 90 s relative to the cluster. Check time synchronization (NTP)." }

  - name: The dead letters of one group can't be stored, and those of a queue are only in flight
    interval: 1m
    input_series:
      - { series: 'actorbroker_dead_letters_waiting{broker="b1", source="share group", name="workers"}', values: "3x20" }
      - { series: 'actorbroker_dead_letter_failures_total{broker="b1", source="share group"}', values: "0+12x20" }
      - { series: 'actorbroker_dead_letters_waiting{broker="b1", source="queue", name="delays"}', values: "5x20" }
      - { series: 'actorbroker_dead_letter_failures_total{broker="b1", source="queue"}', values: "0x20" }
    alert_rule_test:
      - eval_time: 15m
        alertname: KafkaDeadLettersWaiting
        exp_alerts:
          - exp_labels: { severity: warning, broker: b1, source: share group, name: workers }
            exp_annotations: { summary: "Dead letters from share group workers cannot be stored. See the log on broker b1 for the cause." }

  - name: One queue has no consumer, one has stuck consumers, and one is only busy
    interval: 1m
    input_series:
      - { series: 'actorbroker_queue_messages_ready{vhost="shop", queue="idle"}', values: "7x30" }
      - { series: 'actorbroker_queue_consumers{vhost="shop", queue="idle"}', values: "0x30" }
      - { series: 'actorbroker_queue_messages_unacked{vhost="shop", queue="idle"}', values: "0x30" }
      - { series: 'actorbroker_queue_messages_acked_total{vhost="shop", queue="idle"}', values: "0x30" }
      - { series: 'actorbroker_queue_messages_ready{vhost="shop", queue="stuck"}', values: "7x30" }
      - { series: 'actorbroker_queue_consumers{vhost="shop", queue="stuck"}', values: "1x30" }
      - { series: 'actorbroker_queue_messages_unacked{vhost="shop", queue="stuck"}', values: "9x30" }
      - { series: 'actorbroker_queue_messages_acked_total{vhost="shop", queue="stuck"}', values: "50x30" }
      - { series: 'actorbroker_queue_messages_ready{vhost="shop", queue="busy"}', values: "7x30" }
      - { series: 'actorbroker_queue_consumers{vhost="shop", queue="busy"}', values: "1x30" }
      - { series: 'actorbroker_queue_messages_unacked{vhost="shop", queue="busy"}', values: "9x30" }
      - { series: 'actorbroker_queue_messages_acked_total{vhost="shop", queue="busy"}', values: "0+60x30" }
      - { series: 'actorbroker_queue_dropped_dead_letters_total{vhost="shop", queue="busy"}', values: "0+1x30" }
    alert_rule_test:
      - eval_time: 25m
        alertname: QueueWithoutConsumers
        exp_alerts:
          - exp_labels: { severity: warning, vhost: shop, queue: idle }
            exp_annotations: { summary: "Queue idle in virtual host shop has 7 ready message(s) and no consumers." }
      - eval_time: 25m
        alertname: QueueConsumersStuck
        exp_alerts:
          - exp_labels: { severity: warning, vhost: shop, queue: stuck }
            exp_annotations: { summary: "Consumers of queue stuck in virtual host shop are holding messages without acknowledging any." }
      - eval_time: 25m
        alertname: QueueDeadLettersDropped
        exp_alerts:
          - exp_labels: { severity: warning, vhost: shop, queue: busy }
            exp_annotations: { summary: Queue busy in virtual host shop has dropped dead letters. Check its dead-letter exchange. }

  - name: Old messages matter only in a queue with consumers
    interval: 1m
    input_series:
      - { series: 'actorbroker_queue_head_message_age_seconds{vhost="shop", queue="slow"}', values: "1200x10" }
      - { series: 'actorbroker_queue_consumers{vhost="shop", queue="slow"}', values: "1x10" }
      - { series: 'actorbroker_queue_head_message_age_seconds{vhost="shop", queue="parked"}', values: "1200x10" }
      - { series: 'actorbroker_queue_consumers{vhost="shop", queue="parked"}', values: "0x10" }
    alert_rule_test:
      - eval_time: 10m
        alertname: QueueMessagesOld
        exp_alerts:
          - exp_labels: { severity: warning, vhost: shop, queue: slow }
            exp_annotations:
              summary: >-
                The next message in queue slow in virtual host shop has been waiting for 20m 0s. Add consumers, or find out why they are
                slow.

  - name: One broker can't read the schema registry, and another recovered after a failover
    interval: 1m
    input_series:
      - { series: 'actorbroker_schema_registry_available{broker="b1"}', values: "0x10" }
      - { series: 'actorbroker_schema_registry_available{broker="b2"}', values: "1x6 0x1 1x1" }
    alert_rule_test:
      - eval_time: 8m
        alertname: SchemaRegistryUnavailable
        exp_alerts:
          - exp_labels: { severity: critical, broker: b1 }
            exp_annotations:
              summary: >-
                Broker b1 can't read the schema registry's topic, so clients can't register schemas there. Run
                "actorbroker topics describe _schemas" and check the broker log.

  - name: One broker stays short of memory, and another had only a burst
    interval: 1m
    input_series:
      - { series: 'actorbroker_listener_blocked_connections{broker="b1", listener="AMQP"}', values: "3x30" }
      - { series: 'actorbroker_listener_blocked_connections{broker="b2", listener="AMQP"}', values: "0x17 3x13" }
      - { series: 'actorbroker_memory_limit_reached_total{broker="b1", pool="queues"}', values: "0+1x30" }
      - { series: 'actorbroker_memory_limit_reached_total{broker="b2", pool="queues"}', values: "0x17 9x13" }
      - { series: 'actorbroker_memory_used_bytes{broker="b1", pool="queues"}', values: "90x30" }
      - { series: 'actorbroker_memory_limit_bytes{broker="b1", pool="queues"}', values: "100x30" }
      - { series: 'actorbroker_memory_used_bytes{broker="b2", pool="queues"}', values: "50x30" }
      - { series: 'actorbroker_memory_limit_bytes{broker="b2", pool="queues"}', values: "100x30" }
    alert_rule_test:
      - eval_time: 20m
        alertname: QueuePublishersBlocked
        exp_alerts:
          - exp_labels: { severity: critical, broker: b1, listener: AMQP }
            exp_annotations:
              summary: >-
                Broker b1 is blocking 3 AMQP connection(s). Run "actorbroker connections list" to see them, and check the broker log to find
                which queue or memory pool is full.
      - eval_time: 20m
        alertname: KafkaMemoryShareReached
        exp_alerts:
          - exp_labels: { severity: warning, broker: b1, pool: queues }
            exp_annotations:
              summary: >-
                Broker b1 keeps delaying or rejecting clients that have exhausted their share of the queues memory pool. Check its log to
                identify the user.
      - eval_time: 20m
        alertname: KafkaMemoryPoolAlmostFull
        exp_alerts:
          - exp_labels: { severity: warning, broker: b1, pool: queues }
            exp_annotations: { summary: "The queues memory pool on broker b1 is 90% full. Increase memory.budget.bytes or add brokers." }

  - name: mirrors
    interval: 1m
    input_series:
      - { series: 'actorbroker_mirror_failing_partitions{broker="b1", mirror="down"}', values: "2x30" }
      - { series: 'actorbroker_mirror_failing_partitions{broker="b2", mirror="down"}', values: "1x30" }
      - { series: 'actorbroker_mirror_failing_partitions{broker="b1", mirror="slow"}', values: "0x30" }
      - { series: 'actorbroker_mirror_sync_problems{broker="b1", mirror="down"}', values: "1x30" }
      - { series: 'actorbroker_mirror_sync_problems{broker="b1", mirror="slow"}', values: "0x30" }
      - { series: 'actorbroker_mirror_bytes_total{broker="b1", mirror="down"}', values: "5x30" }
      - { series: 'actorbroker_mirror_bytes_total{broker="b1", mirror="slow"}', values: "0+5x30" }
      - { series: 'actorbroker_mirror_lag{broker="b1", mirror="slow"}', values: "20000+1000x30" }
      - { series: 'actorbroker_mirror_lag{broker="b1", mirror="new"}', values: "900000-1000x30" }
    alert_rule_test:
      - eval_time: 20m
        alertname: MirrorPartitionsFailing
        exp_alerts:
          - exp_labels: { severity: critical, mirror: down }
            exp_annotations:
              summary: >-
                Mirror down has 3 partition(s) that are stalled, have stopped or have a gap. Run "actorbroker mirror status down" for
                details.
      - eval_time: 20m
        alertname: MirrorSyncFailing
        exp_alerts:
          - exp_labels: { severity: warning, mirror: down }
            exp_annotations:
              summary: Mirror down can't copy some topics, configs, group offsets or ACLs. Run "actorbroker mirror status down" for details.
      - eval_time: 20m
        alertname: MirrorLagGrowing
        exp_alerts:
          - exp_labels: { severity: warning, mirror: slow }
            exp_annotations: { summary: "Mirror slow keeps falling further behind its source. Check its throttle and the network." }
      - eval_time: 20m
        alertname: MirrorLagUnknown
        exp_alerts:
          - exp_labels: { severity: warning, mirror: down }
            exp_annotations: { summary: "The lag of mirror down is unknown, because it is paused or can't read its source." }

  - name: backups
    interval: 1m
    input_series:
      - { series: 'actorbroker_backup_interval_seconds{broker="b1", backup="good"}', values: "60x30" }
      - { series: 'actorbroker_backup_interval_seconds{broker="b1", backup="hung"}', values: "60x30" }
      - { series: 'actorbroker_backup_interval_seconds{broker="b1", backup="never"}', values: "60x30" }
      - { series: 'actorbroker_backup_age_seconds{broker="b1", backup="good"}', values: "50x30" }
      - { series: 'actorbroker_backup_age_seconds{broker="b1", backup="hung"}', values: "0+60x30" }
      - { series: 'actorbroker_backup_failing{broker="b1", backup="good"}', values: "0x30" }
      - { series: 'actorbroker_backup_failing{broker="b1", backup="never"}', values: "1x30" }
      - { series: 'actorbroker_backup_losses{broker="b1", backup="good"}', values: "1x30" }
    alert_rule_test:
      - eval_time: 20m
        alertname: BackupFailing
        exp_alerts:
          - exp_labels: { severity: critical, backup: never }
            exp_annotations: { summary: Backup never is failing. Run "actorbroker backup status never" for details. }
      - eval_time: 20m
        alertname: BackupOverdue
        exp_alerts:
          - exp_labels: { severity: critical, backup: hung }
            exp_annotations: { summary: Backup hung has no recent recovery point. Check its target and its throttle. }
          - exp_labels: { severity: critical, backup: never }
            exp_annotations: { summary: Backup never has no recent recovery point. Check its target and its throttle. }
      - eval_time: 20m
        alertname: BackupHasGaps
        exp_alerts:
          - exp_labels: { severity: warning, backup: good }
            exp_annotations: { summary: Some recovery points of backup good lack records. Run "actorbroker backup status" for details. }
