- name: Tutorials
  href: index.md
- href: first-broker.md
- href: first-akka-application.md
- href: counting.md
- href: schema-evolution.md
- href: cluster.md
