- name: Concepts
  href: index.md
- href: guarantees.md
- href: cluster.md
- href: positions.md
- href: ports.md
- href: logs-and-queues.md
- href: performance.md
- href: scaling.md
- href: maturity.md
