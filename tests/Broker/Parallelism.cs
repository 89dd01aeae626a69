// These tests mostly wait until a session expires or a cluster detects a crashed broker, which needs no processor time.
[assembly: CollectionBehavior(MaxParallelThreads = 6)]
