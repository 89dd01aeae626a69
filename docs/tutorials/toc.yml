- name: Tutorials
  href: index.md
- href: first-broker.md
- href: first-akka-program.md
- href: counting.md
- href: cluster.md
