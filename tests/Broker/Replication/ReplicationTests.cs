using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Broker.Acceptance;

namespace ActorBroker.Tests.Broker.Replication;

/// <summary>Brokers that replicate over sockets.</summary>
public sealed class ReplicationTests
{
    private const string Topic = "orders";

    /// <summary>Short, because tests wait until a stopped follower leaves the ISR; but longer than a busy machine
    /// pauses.</summary>
    private static readonly (string Key, string Value) ShortLag = ("replica.lag.time.max.ms", "2000");

    [Fact]
    public async Task Followers_have_the_leaders_log_byte_for_byte()
    {
        await using var cluster = await ReplicationCluster.StartAsync(3);
        await cluster.CreateAsync(Topic, [1, 2, 3], ("segment.bytes", "4096"));
        using var client = await cluster.LeaderOfAsync(Topic);
        for (var i = 0; i < 100; i++) Assert.Equal(i * 2, await client.ProduceAsync(Topic, 0, $"a{i}", new string('b', i * 10)));
        await cluster.WhenLogsAreEqualAsync(Topic);
        Assert.Equal("1,2,3", cluster.InSync(Topic));
        Assert.True(cluster[2].LogOf(Topic).SegmentCount > 5);
        Assert.Equal(new Epoch(0), cluster[2].LogOf(Topic).Epochs.Latest);
        await UntilAsync(() => cluster[3].LogOf(Topic).HighWatermark == new Offset(200));
    }

    /// <summary>A stopped follower leaves the ISR, and joins it again when it has caught up.</summary>
    [Fact]
    public async Task With_acks_all_a_produce_waits_for_the_whole_ISR()
    {
        await using var cluster = await ReplicationCluster.StartAsync(2, ShortLag);
        await cluster.CreateAsync(Topic, [1, 2]);
        using var client = await cluster.LeaderOfAsync(Topic);
        await client.ProduceAsync(Topic, 0, "first");
        await cluster.KillAsync(2);
        Assert.Equal(1, await client.ProduceAsync(Topic, 0, "second")); // Answered when the follower has left the ISR.
        Assert.Equal("1", cluster.InSync(Topic));

        await cluster.StartAsync(2);
        await client.ProduceAsync(Topic, 0, "third");
        await UntilAsync(() => cluster.InSync(Topic) == "1,2");
        await cluster.WhenLogsAreEqualAsync(Topic);
    }

    [Fact]
    public async Task A_fetch_of_a_follower_returns_the_high_watermark_of_the_end_of_its_wait()
    {
        await using var cluster = await ReplicationCluster.StartAsync(3);
        for (var id = 2; id <= 3; id++) await cluster.KillAsync(id); // The test fetches in their place.
        await cluster.CreateAsync(Topic, [1, 2, 3]);
        using var producer = await cluster.LeaderOfAsync(Topic);
        await producer.ProduceAsync(Topic, 0, TestBatch.Of("x"), acks: 1);
        var first = HighWatermarkAsync(follower: 2, maxWaitMs: 60_000);
        await HighWatermarkAsync(follower: 3, maxWaitMs: 0);
        await producer.ProduceAsync(Topic, 0, TestBatch.Of("y"), acks: 1); // Ends the wait.
        Assert.Equal(new Offset(1), await first);

        async Task<Offset> HighWatermarkAsync(int follower, int maxWaitMs)
        {
            using var client = await cluster.LeaderOfAsync(Topic);
            var fetch = TestKafkaClient.ToFetch(Topic, new() { FetchOffset = new(1), PartitionMaxBytes = 1 });
            var answer = await client.AskAsync(fetch with { ReplicaId = new(follower), MaxWaitMs = maxWaitMs }, version: 12);
            return answer.Responses[0].Partitions[0].Head.HighWatermark;
        }
    }

    /// <summary>Consumers do not get records that only the leader has.</summary>
    [Fact]
    public async Task Below_min_insync_replicas_acks_all_is_refused_and_the_high_watermark_stays()
    {
        await using var cluster = await ReplicationCluster.StartAsync(2, ShortLag);
        await cluster.CreateAsync(Topic, [1, 2], ("min.insync.replicas", "2"));
        using var client = await cluster.LeaderOfAsync(Topic);
        await WriteAsync(client, "first");
        await cluster.KillAsync(2);
        await client.ProduceAsync(Topic, 0, TestBatch.Of("only here"), acks: 1);
        await UntilAsync(() => cluster.InSync(Topic) == "1");
        await cluster.WhenMetadataIsAppliedAsync();
        Assert.Equal(ErrorCode.NotEnoughReplicas, await client.ErrorOfProduceAsync(Topic, 0, TestBatch.Of("refused")));
        Assert.Equal(["first"], await client.ReadValuesAsync(Topic, 0));

        await cluster.StartAsync(2);
        await UntilAsync(() => cluster.InSync(Topic) == "1,2");
        await cluster.WhenMetadataIsAppliedAsync();
        await WriteAsync(client, "last");
        Assert.Equal(["first", "only here", "last"], await client.ReadValuesAsync(Topic, 0));
        await cluster.WhenLogsAreEqualAsync(Topic);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Too_few_replicas_in_sync_have_one_error_before_the_append_and_another_after_it()
    {
        await using var cluster = await ReplicationCluster.StartAsync(3);
        await cluster.CreateAsync(Topic, [1, 2, 3], ("min.insync.replicas", "2"));
        using var client = await cluster.LeaderOfAsync(Topic);
        await client.ProduceAsync(Topic, 0, "first");
        var log = cluster[1].LogOf(Topic);
        foreach (var follower in new[] { 2, 3 }) await cluster.KillAsync(follower);
        // The test makes the ISR too small before this timeout.
        var request = TestKafkaClient.ToProduce(Topic, 0, TestBatch.Of("second")) with { TimeoutMs = 8000 };
        var waiting = client.AskAsync(request, 12);
        await UntilAsync(() => log.LogEndOffset == new Offset(2));
        foreach (var follower in new[] { 2, 3 }) cluster.Fence(follower);
        await cluster.WhenMetadataIsAppliedAsync();
        Assert.Equal("1", cluster.InSync(Topic));
        Assert.Equal(ErrorCode.NotEnoughReplicasAfterAppend, (await waiting).Responses[0].PartitionResponses[0].ErrorCode);
        Assert.Equal((new Offset(2), new Offset(1)), (log.LogEndOffset, log.HighWatermark));

        Assert.Equal(ErrorCode.NotEnoughReplicas, await client.ErrorOfProduceAsync(Topic, 0, TestBatch.Of("third")));
        Assert.Equal(new Offset(2), log.LogEndOffset); // Nothing was appended.
        Assert.Equal(["first"], await client.ReadValuesAsync(Topic, 0));
        Assert.Equal(2, await client.ProduceAsync(Topic, 0, TestBatch.Of("unsafe"), acks: 1)); // The leader alone is enough.

        await cluster.StartAsync(2);
        await UntilAsync(() => cluster.InSync(Topic) == "1,2");
        await cluster.WhenMetadataIsAppliedAsync();
        Assert.Equal(3, await client.ProduceAsync(Topic, 0, "fourth"));
        Assert.Equal(["first", "second", "unsafe", "fourth"], await client.ReadValuesAsync(Topic, 0));
    }

    [Fact]
    public async Task A_produce_waits_while_the_ISR_is_too_small_and_succeeds_when_it_has_recovered()
    {
        await using var cluster = await ReplicationCluster.StartAsync(2, ShortLag);
        await cluster.CreateAsync(Topic, [1, 2], ("min.insync.replicas", "2"));
        using var client = await cluster.LeaderOfAsync(Topic);
        await WriteAsync(client, "first");
        await UntilAsync(() => cluster.InSync(Topic) == "1,2");
        await cluster.WhenMetadataIsAppliedAsync();
        cluster.IsSilent = true; // The ISR does not change before the leader has the record.
        await cluster.KillAsync(2);
        var waiting = client.ErrorOfProduceAsync(Topic, 0, TestBatch.Of("second"));
        await UntilAsync(() => cluster[1].LogOf(Topic).LogEndOffset == new Offset(2));
        cluster.IsSilent = false;
        await UntilAsync(() => cluster.InSync(Topic) == "1");
        Assert.False(waiting.IsCompleted);
        await cluster.StartAsync(2);
        Assert.Equal(ErrorCode.None, await waiting);
    }

    [Fact]
    public async Task After_the_leader_fails_the_next_one_has_all_acknowledged_records()
    {
        await using var cluster = await ReplicationCluster.StartAsync(3);
        await cluster.CreateAsync(Topic, [1, 2, 3], ("min.insync.replicas", "2"));
        var id = 77L;
        var sequence = 0;
        byte[] Batch(string value, int at) =>
            TestBatch.Of(new RecordBatchOptions { ProducerId = id, ProducerEpoch = 0, BaseSequence = at }, value);
        using (var client = await cluster.LeaderOfAsync(Topic))
            for (; sequence < 20; sequence++) await client.ProduceAsync(Topic, 0, Batch($"v{sequence}", sequence));
        await cluster.KillAsync(1);
        cluster.Fence(1);
        await cluster.WhenMetadataIsAppliedAsync();
        Assert.NotEqual(new BrokerId(1), cluster.Partition(Topic).Leader);
        using (var client = await cluster.LeaderOfAsync(Topic))
        {
            // The producer got no response to its last batch, and sends it again: a duplicate.
            Assert.Equal(19, await client.ProduceAsync(Topic, 0, Batch("v19", 19)));
            // The previous leader may have the missing batches, so the first error is retriable. The second one is not.
            Assert.Equal(ErrorCode.NotEnoughReplicas, await client.ErrorOfProduceAsync(Topic, 0, Batch("gap", 25)));
            Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, await client.ErrorOfProduceAsync(Topic, 0, Batch("gap", 25)));
            Assert.Equal(20, await client.ProduceAsync(Topic, 0, Batch("v20", 20)));
            Assert.Equal(Enumerable.Range(0, 21).Select(i => $"v{i}"), await client.ReadValuesAsync(Topic, 0));
        }
        await cluster.StartAsync(1);
        await UntilAsync(() => cluster.Partition(Topic).Isr.Length == 3);
        await cluster.WhenLogsAreEqualAsync(Topic);
        var epochs = cluster[1].LogOf(Topic).Epochs.Entries.Select(e => $"{e.Epoch}@{e.StartOffset}");
        Assert.Equal("0@0, 1@20", string.Join(", ", epochs));
    }

    /// <summary>A replaced leader loses records that it accepted with acks=1. With acks=all the producer gets
    /// an error.</summary>
    [Fact]
    public async Task A_leader_that_does_not_know_that_it_was_replaced_truncates_its_own_records_later()
    {
        await using var cluster = await ReplicationCluster.StartAsync(3);
        await cluster.CreateAsync(Topic, [1, 2, 3]);
        using var replaced = await cluster.LeaderOfAsync(Topic);
        await replaced.ProduceAsync(Topic, 0, "common");
        cluster[1].IsCutOff = true;
        cluster.Fence(1);
        await cluster.WhenMetadataIsAppliedAsync();
        using var client = await cluster.LeaderOfAsync(Topic);
        await replaced.ProduceAsync(Topic, 0, TestBatch.Of("lost", "lost"), acks: 1);
        var unacknowledged = replaced.ErrorOfProduceAsync(Topic, 0, TestBatch.Of("never acknowledged"));
        Assert.Equal(1, await client.ProduceAsync(Topic, 0, "kept"));
        await client.ProduceAsync(Topic, 0, "kept too");
        Assert.False(unacknowledged.IsCompleted);

        cluster.Unfence(1);
        cluster.Reconnect(1);
        Assert.Equal(ErrorCode.NotLeaderOrFollower, await unacknowledged);
        await UntilAsync(() => cluster.Partition(Topic).Isr.Length == 3);
        await cluster.WhenLogsAreEqualAsync(Topic);
        Assert.Equal(["common", "kept", "kept too"], await client.ReadValuesAsync(Topic, 0));

        cluster.Elect(Topic);
        await cluster.WhenMetadataIsAppliedAsync();
        using var again = await cluster[1].ConnectAsync();
        Assert.Equal(["common", "kept", "kept too"], await again.ReadValuesAsync(Topic, 0));
        Assert.Equal(3, await again.ProduceAsync(Topic, 0, "after"));
        await cluster.WhenLogsAreEqualAsync(Topic);
    }

    [Fact]
    public async Task A_follower_whose_log_ends_before_the_leaders_log_start_restarts_there()
    {
        await using var cluster = await ReplicationCluster.StartAsync(2, ShortLag);
        await cluster.CreateAsync(Topic, [1, 2]);
        using var client = await cluster.LeaderOfAsync(Topic);
        await client.ProduceAsync(Topic, 0, "0");
        await cluster.WhenLogsAreEqualAsync(Topic);
        await cluster.KillAsync(2);
        await client.ProduceAsync(Topic, 0, TestBatch.Of("1", "2", "3"));
        await client.ProduceAsync(Topic, 0, TestBatch.Of("4", "5"));
        Assert.Equal(ErrorCode.None, (await client.DeleteRecordsAsync(Topic, 0, 3)).ErrorCode); // Within a batch.
        await cluster.StartAsync(2);
        await UntilAsync(() => cluster.InSync(Topic) == "1,2");
        await UntilAsync(() => cluster[2].LogOf(Topic).LogStartOffset == new Offset(3));
        await client.ProduceAsync(Topic, 0, "6");
        await cluster.WhenLogsAreEqualAsync(Topic);
    }

    [Fact]
    public async Task DeleteRecords_also_deletes_the_records_of_followers()
    {
        await using var cluster = await ReplicationCluster.StartAsync(2);
        await cluster.CreateAsync(Topic, [1, 2]);
        using var client = await cluster.LeaderOfAsync(Topic);
        for (var i = 0; i < 10; i++) await client.ProduceAsync(Topic, 0, $"{i}");
        Assert.Equal(new Offset(7), (await client.DeleteRecordsAsync(Topic, 0, 7)).LowWatermark);
        await UntilAsync(() => cluster[2].LogOf(Topic).LogStartOffset == new Offset(7));
    }

    [Fact]
    public async Task With_flush_messages_followers_flush_before_they_acknowledge()
    {
        await using var cluster = await ReplicationCluster.StartAsync(2);
        await cluster.CreateAsync(Topic, [1, 2], ("flush.messages", "1"));
        using var client = await cluster.LeaderOfAsync(Topic);
        for (var i = 0; i < 20; i++) await client.ProduceAsync(Topic, 0, $"{i}");
        Assert.Equal(new Offset(20), cluster[2].LogOf(Topic).RecoveryPoint);
        // Roles change while flushes run.
        await client.ProduceAsync(Topic, 0, TestBatch.Of("more"), acks: 1);
        cluster.Fence(1);
        cluster.Unfence(1);
        await cluster.WhenMetadataIsAppliedAsync();
        using var next = await cluster.LeaderOfAsync(Topic);
        await next.ProduceAsync(Topic, 0, "last");
        await UntilAsync(() => cluster.Partition(Topic).Isr.Length == 2);
        await cluster.WhenLogsAreEqualAsync(Topic);
    }

    /// <summary>The replaced leader has more records than the new one.</summary>
    [Fact]
    public async Task A_follower_with_a_longer_log_than_its_leader_truncates_it()
    {
        await using var cluster = await ReplicationCluster.StartAsync(2);
        await cluster.CreateAsync(Topic, [1, 2]);
        using var old = await cluster.LeaderOfAsync(Topic);
        await old.ProduceAsync(Topic, 0, "common");
        cluster[1].IsCutOff = true;
        cluster.Fence(1);
        await cluster.WhenMetadataIsAppliedAsync();
        using var client = await cluster.LeaderOfAsync(Topic);
        for (var i = 0; i < 10; i++) await old.ProduceAsync(Topic, 0, TestBatch.Of($"only here {i}"), acks: 1);
        await client.ProduceAsync(Topic, 0, "kept");
        Assert.Equal(new Offset(11), cluster[1].LogOf(Topic).LogEndOffset);
        Assert.Equal(new Offset(2), cluster[2].LogOf(Topic).LogEndOffset);
        cluster.Unfence(1);
        cluster.Reconnect(1);
        await UntilAsync(() => cluster.Partition(Topic).Isr.Length == 2);
        await cluster.WhenLogsAreEqualAsync(Topic);
        Assert.Equal(new Offset(2), cluster[1].LogOf(Topic).LogEndOffset);
        Assert.Equal(["common", "kept"], await client.ReadValuesAsync(Topic, 0));
    }

    /// <summary>Only a replica in sync is elected. With unclean.leader.election.enable another one can be, and the records
    /// that it lacks are lost.</summary>
    [Fact]
    public async Task A_replica_out_of_sync_is_elected_only_if_the_topic_allows_it()
    {
        await using var cluster = await ReplicationCluster.StartAsync(2, ShortLag);
        await cluster.CreateAsync(Topic, [1, 2]);
        using (var client = await cluster.LeaderOfAsync(Topic))
        {
            await client.ProduceAsync(Topic, 0, "both");
            await cluster.WhenLogsAreEqualAsync(Topic); // Even if the follower was out of sync for a moment.
            await cluster.KillAsync(2);
            Assert.Equal(1, await client.ProduceAsync(Topic, 0, "one")); // Answered when the follower has left the ISR.
        }
        await cluster.KillAsync(1);
        cluster.Fence(1);
        await cluster.StartAsync(2);
        Assert.True(cluster.Partition(Topic).Leader.IsNone);
        cluster.Do(new ControllerCommand.ChangeConfigs([new(
            ConfigResource.Topic(Topic),
            [new ConfigEdit("unclean.leader.election.enable", ConfigOperation.Set, "true")], Replace: false)]));
        await UntilAsync(() => !cluster.Partition(Topic).Leader.IsNone); // The election waits for the replica to report its log end.
        await cluster.WhenMetadataIsAppliedAsync();
        Assert.Equal(new BrokerId(2), cluster.Partition(Topic).Leader);
        using (var client = await cluster.LeaderOfAsync(Topic)) Assert.Equal(["both"], await client.ReadValuesAsync(Topic, 0));
        await cluster.StartAsync(1);
        await UntilAsync(() => cluster.Partition(Topic).Isr.Length == 2);
        await cluster.WhenLogsAreEqualAsync(Topic);
    }

    [Fact]
    public async Task A_consumer_with_a_rack_reads_from_the_replica_in_that_rack()
    {
        await using var cluster = await ReplicationCluster.StartAsync(3);
        await cluster.CreateAsync(Topic, [1, 2, 3]);
        using var leader = await cluster.LeaderOfAsync(Topic);
        await leader.ProduceAsync(Topic, 0, "first");
        var asked = TestKafkaClient.ToFetch(Topic, new() { PartitionMaxBytes = 1 << 20 }) with { RackId = "rack-3" };
        async Task<FetchResponse.Partition> Fetch(TestKafkaClient client, FetchRequest request) =>
            (await client.AskAsync(request, 12)).Responses[0].Partitions[0];
        var sent = await Fetch(leader, asked);
        Assert.Equal((new BrokerId(3), 0), (sent.Head.PreferredReadReplica, sent.Records.Length));
        Assert.Equal(BrokerId.None, (await Fetch(leader, asked with { RackId = "rack-1" })).Head.PreferredReadReplica);
        Assert.False((await Fetch(leader, asked with { RackId = "rack-9" })).Records.IsEmpty);

        await UntilAsync(() => cluster[3].LogOf(Topic).HighWatermark == new Offset(1));
        using var nearest = await cluster[3].ConnectAsync();
        var read = await Fetch(nearest, asked);
        Assert.Equal((ErrorCode.None, BrokerId.None), (read.Head.ErrorCode, read.Head.PreferredReadReplica));
        Assert.False(read.Records.IsEmpty);
        // A fetch from the follower waits for new records. The maximum wait is longer than the client waits for a response.
        var next = TestKafkaClient.ToFetch(Topic, new() { FetchOffset = new(1), PartitionMaxBytes = 1 << 20 });
        var waiting = Fetch(nearest, next with { RackId = "rack-3", MaxWaitMs = 600_000 });
        await leader.ProduceAsync(Topic, 0, "second");
        Assert.False((await waiting).Records.IsEmpty);
    }

    [Fact]
    public async Task The_offsets_that_an_unclean_election_loses_are_recorded()
    {
        await using var cluster = await ReplicationCluster.StartAsync(2, ShortLag);
        await cluster.CreateAsync(Topic, [1, 2], ("unclean.leader.election.enable", "true"));
        using (var client = await cluster.LeaderOfAsync(Topic))
        {
            await client.ProduceAsync(Topic, 0, "on both");
            await cluster.WhenLogsAreEqualAsync(Topic);
            await cluster.KillAsync(2);
            cluster.Fence(2);
            for (var i = 0; i < 3; i++) await client.ProduceAsync(Topic, 0, $"on 1 only {i}");
        }
        await cluster.KillAsync(1);
        cluster.Fence(1);
        await cluster.StartAsync(2);
        await UntilAsync(() => !cluster.Partition(Topic).Leader.IsNone); // The election waits for the replica to report its log end.
        await cluster.WhenMetadataIsAppliedAsync();
        Assert.Equal(new BrokerId(2), cluster.Partition(Topic).Leader);
        using (var client = await cluster.LeaderOfAsync(Topic)) await client.ProduceAsync(Topic, 0, "instead");
        await cluster.StartAsync(1);
        await UntilAsync(() => cluster.Partition(Topic).Isr.Length == 2);
        await cluster.WhenLogsAreEqualAsync(Topic);
        await UntilAsync(() => cluster.Events.Any(e => e is MetadataEvent.RecordsLost));
        var lost = Assert.Single(cluster.Events.OfType<MetadataEvent.RecordsLost>());
        Assert.Equal((new BrokerId(1), new Offset(1), new Offset(4)), (lost.Replica, lost.From, lost.To));
        Assert.Single(cluster.Events.OfType<MetadataEvent.UncleanElection>());
    }

    [Fact]
    public async Task While_the_controller_is_silent_leaders_serve_and_repeat_their_proposals()
    {
        await using var cluster = await ReplicationCluster.StartAsync(3, ShortLag);
        await cluster.CreateAsync(Topic, [1, 2, 3]);
        using var client = await cluster.LeaderOfAsync(Topic);
        await client.ProduceAsync(Topic, 0, "zeroth");
        cluster.IsSilent = true;
        await cluster.KillAsync(3);
        var waiting = client.ProduceAsync(Topic, 0, "first");
        await UntilAsync(() => cluster[1].LogOf(Topic).LogEndOffset == new Offset(2)); // The leader appends "first" before "second".
        using var other = await cluster.LeaderOfAsync(Topic);
        await other.ProduceAsync(Topic, 0, TestBatch.Of("second"), acks: 1);
        Assert.False(waiting.IsCompleted);
        cluster.IsSilent = false;
        Assert.Equal(1, await waiting);
        await UntilAsync(() => cluster.InSync(Topic) == "1,2"); // Broker 2 may have lagged too.
    }

    /// <summary>Retries like a producer, because on a busy machine the follower may be out of sync for a moment.</summary>
    private static async Task WriteAsync(TestKafkaClient client, string value)
    {
        var error = ErrorCode.None;
        await UntilAsync(async () =>
            (error = await client.ErrorOfProduceAsync(Topic, 0, TestBatch.Of(value))) != ErrorCode.NotEnoughReplicas);
        Assert.Equal(ErrorCode.None, error);
    }
}
