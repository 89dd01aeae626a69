- name: Samples
  href: index.md
- href: Actors/README.md
- href: Services/README.md
- href: Pipelines/README.md
- href: Saga/README.md
- href: IdempotentConsumer/README.md
- href: EncryptedRecords/README.md
- href: Accounts/README.md
- href: JournalMigration/README.md
