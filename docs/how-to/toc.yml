- name: How-to guides
  href: index.md
- name: Build .NET applications
  expanded: true
  items:
    - href: install.md
    - href: client.md
    - href: choosing-a-consumer.md
    - href: serialization.md
    - href: schema-registry.md
    - href: workers.md
    - href: streams.md
    - href: stateful-streams.md
    - href: changing-a-topology.md
    - href: transactions.md
    - href: persistence.md
    - href: migrate-journal.md
    - href: store-and-forward.md
    - href: amqp.md
    - href: priorities-and-limits.md
    - href: policies.md
    - href: queues.md
    - href: from-rabbitmq.md
    - href: gateway.md
    - href: embed.md
    - href: testing.md
    - href: aspire.md
- name: Use broker features from any client
  expanded: true
  items:
    - href: command-line.md
    - href: consuming.md
    - href: share-groups.md
    - href: dead-letters.md
    - href: delayed.md
    - href: exchanges.md
    - href: sinks.md
    - href: keys.md
    - href: http.md
- name: Operate brokers
  expanded: true
  items:
    - href: deploy.md
    - href: windows.md
    - href: configure.md
    - href: security.md
    - href: permissions.md
    - href: dashboard.md
    - href: monitoring.md
    - href: maintenance.md
    - href: disks.md
    - href: corruption.md
    - href: balancing.md
    - href: voters.md
    - href: upgrading.md
    - href: backup.md
    - href: copy-data-directories.md
    - href: disasters.md
- name: Work with other systems
  expanded: true
  items:
    - href: migrate-from-kafka.md
    - href: from-kafka.md
    - href: from-other-brokers.md
    - href: log-shippers.md
    - href: kafka-eagle.md
    - href: big-data.md
