- name: Explanation
  href: index.md
- href: guarantees.md
- href: cluster.md
- href: ports.md
- href: logs-and-queues.md
- href: performance.md
- href: maturity.md
