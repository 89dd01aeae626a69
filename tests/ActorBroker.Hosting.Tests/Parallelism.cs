// Many of these tests wait for a session to expire or a record to become due, which needs no processor time.
[assembly: CollectionBehavior(MaxParallelThreads = 4)]
