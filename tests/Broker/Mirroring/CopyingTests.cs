using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Tests.Broker.Mirroring;

public sealed class CopyingTests : MirrorTest
{
    [Fact]
    public async Task Batches_keep_their_offsets_timestamps_codecs_and_markers()
    {
        foreach (var codec in Enum.GetValues<CompressionCodec>())
            await Source.Client.ProduceAsync("t", 0, BatchOf(codec, 1000, "a", "b", "c"));
        await Source.Client.DeleteRecordsAsync("t", 0, before: 4);
        var producer = await RawProducer.StartAsync(Source.Client, "t", "tx");
        await producer.SendAsync("aborted");
        await producer.EndAsync(commits: false);
        await Source.Client.AlterAsync("t", "message.timestamp.type", "LogAppendTime");
        await Source.Client.AlterAsync("t", "compression.type", "zstd");

        Assert.Equal(["t"], (await Target.CreateAsync(Source.Address)).Topics);
        await Target.UntilCopiedAsync(Source, "t");
        await producer.SendAsync("committed");
        await producer.EndAsync(commits: true);
        await Target.UntilCopiedAsync(Source, "t");

        var batches = await Source.BatchesAsync("t");
        Assert.Equal(batches, await Target.BatchesAsync("t"));
        Assert.DoesNotContain("aborted", await ConsumeAsync(Target, "g", last: "committed"));
        var verified = await Target.VerifyAsync("t");
        Assert.Equal((ErrorCode.None, null, batches.Count), (verified.ErrorCode, verified.Difference, verified.IdenticalBatches));
        Assert.Equal(verified.SourceEndOffset, verified.NextOffset);
    }

    /// <summary>Responses arrive in reused buffers, which must stay intact until every partition has appended its part.</summary>
    [Fact]
    public async Task Partitions_that_share_large_responses_are_copied_intact()
    {
        const int Partitions = 8;
        await Source.Client.CreateAsync("big", Partitions);
        var random = new Random(1);
        for (var batch = 0; batch < 40 * Partitions; batch++)
            await Source.Client.ProduceAsync("big", batch % Partitions, random.GetHexString(random.Next(300_000)));

        await Target.CreateAsync(Source.Address);

        for (var partition = 0; partition < Partitions; partition++)
        {
            await Target.UntilCopiedAsync(Source, "big", partition);
            Assert.Equal(await Source.BatchesAsync("big", partition), await Target.BatchesAsync("big", partition));
        }
    }

    [Fact]
    public async Task A_compacted_topic_keeps_its_gaps()
    {
        await Source.Client.CreateAsync(
            "c", 1, ("cleanup.policy", "compact"), ("segment.bytes", "400"), ("min.cleanable.dirty.ratio", "0"));
        for (var i = 0; i < 60; i++) await Source.Client.ProduceAsync("c", 0, i % 7 == 0 ? BatchOf("same", $"own {i}") : BatchOf("same"));
        await UntilAsync(async () => (await Source.BatchesAsync("c")).Count < 20);

        await Target.CreateAsync(Source.Address);
        await Target.UntilCopiedAsync(Source, "c");

        var copied = await Target.Client.ReadAsync("c", 0);
        Assert.InRange(copied.Count, 10, 40);
        Assert.Subset(copied.ToHashSet(), (await Source.Client.ReadAsync("c", 0)).ToHashSet());
        var verified = await Target.VerifyAsync("c");
        Assert.Equal((ErrorCode.None, null), (verified.ErrorCode, verified.Difference));
    }

    [Fact]
    public async Task The_mirror_follows_new_topics_partitions_and_effective_configs()
    {
        await Target.CreateAsync(Source.Address, new("topics", "t|new.*"), new("topics.exclude", ".*private"));
        foreach (var name in (string[])["other", "new-private", "new"]) await Source.Client.CreateAsync(name, 1, ("segment.ms", "5000"));
        await Source.Client.AskAsync(new CreatePartitionsRequest([new("t", 3, null)], 60_000));
        await Source.Client.ProduceAsync("t", 2, "late");
        await Source.Client.AlterAsync("new", "max.message.bytes", "5000000");

        await Target.UntilCopiedAsync(Source, "t", partition: 2);
        await UntilAsync(
            () => Target.Image.ConfigsOf(new(ConfigResourceType.Topic, "new")).GetValueOrDefault("max.message.bytes") == "5000000");
        Assert.Equal(["new", "t"], (await Target.StatusAsync()).Topics.Select(topic => topic.Name));
        Assert.Equal("5000", (await Target.Client.ConfigAsync(ConfigResourceType.Topic, "new", "segment.ms")).Value);
        // The source has this value only as a broker-wide default.
        Assert.Equal("-1", (await Target.Client.ConfigAsync(ConfigResourceType.Topic, "t", "retention.ms")).Value);
    }

    [Fact]
    public async Task A_copy_keeps_expired_records_as_long_as_its_source_does()
    {
        // Only the target checks its retention within the time of this test.
        await Source.Client.CreateAsync("old", 1, ("retention.ms", "1"), ("segment.bytes", "100"));
        for (var i = 0; i < 3; i++) await Source.Client.ProduceAsync("old", 0, BatchOf(CompressionCodec.None, 1000, "k"));
        await Target.CreateAsync(Source.Address);
        await Target.UntilCopiedAsync(Source, "old");

        await Target.Client.CreateAsync("witness", 1, ("retention.ms", "1"));
        await Target.Client.ProduceAsync("witness", 0, BatchOf(CompressionCodec.None, 1000, "k"));
        await UntilAsync(async () => await Target.Client.BoundsAsync("witness", 0) == (1, 1));
        Assert.Equal(await Source.Client.BoundsAsync("old", 0), await Target.Client.BoundsAsync("old", 0));

        await Source.Client.DeleteRecordsAsync("old", 0, before: 2);
        await Target.UntilCopiedAsync(Source, "old");
    }

    [Fact]
    public async Task A_mirrored_topic_is_read_only()
    {
        await Source.Client.ProduceAsync("t", 0, "a");
        await Target.CreateAsync(Source.Address);
        await Target.UntilCopiedAsync(Source, "t");
        var client = Target.Client;

        var produced = await client.TryProduceAsync("t", 0, BatchOf("b"));
        var grown = await client.AskAsync(new CreatePartitionsRequest([new("t", 2, null)], 60_000));
        var configured = await client.AskAsync(
            new IncrementalAlterConfigsRequest([new(ConfigResourceType.Topic, "t", [new("retention.ms", ConfigOperation.Set, "1")])]));
        var bound = await client.AskAsync(new CreateExchangeRequest(new() { Name = "x" }, Type: default, Alternate: null, [new("t")]));
        var kind = await client.AskAsync(new AlterTopicKindRequest("t", TopicKind.Changelog, "app"));

        Assert.All(
            [
                produced.ErrorMessage, grown.Results[0].ErrorMessage, configured.Responses[0].ErrorMessage, bound.ErrorMessage,
                kind.ErrorMessage,
            ],
            message => Assert.Contains("read-only copy that belongs to mirror 'm'", message, StringComparison.Ordinal));
        Assert.Equal(ErrorCode.PolicyViolation, (await client.DeleteRecordsAsync("t", 0, before: 1)).ErrorCode);
        Assert.Contains("has read-only topics", (await Target.TryAsync(MirrorOperation.Delete)).ErrorMessage, StringComparison.Ordinal);
        Assert.Equal(["a"], await client.ReadValuesAsync("t", 0));
    }

    [Fact]
    public async Task Copying_continues_after_a_pause_and_after_restarts_on_both_sides()
    {
        await Source.Client.ProduceAsync("t", 0, "a");
        await Target.CreateAsync(Source.Address);
        await Target.UntilCopiedAsync(Source, "t");

        await Target.DoAsync(MirrorOperation.Pause);
        await Target.UntilStatusAsync(mirror => MirrorBroker.PartitionOf(mirror, "t")!.SourceEndOffset.IsNone);
        await Source.Client.ProduceAsync("t", 0, "b");
        await Target.DisposeAsync();
        await Target.StartAgainAsync();
        Assert.Equal(["a"], await Target.Client.ReadValuesAsync("t", 0));
        await Target.DoAsync(MirrorOperation.Resume);
        await Target.UntilCopiedAsync(Source, "t");

        await Source.DisposeAsync();
        await Target.UntilProblemAsync("t", "Failed to connect");
        Assert.True(MirrorBroker.PartitionOf(await Target.StatusAsync(), "t")!.SourceEndOffset.IsNone);
        await Target.UntilStatusAsync(mirror => mirror.Sync?.Problems.Length > 0);
        await Source.StartAgainAsync();
        await Source.Client.ProduceAsync("t", 0, "c");
        await Target.UntilCopiedAsync(Source, "t");
        Assert.Equal(["a", "b", "c"], await Target.Client.ReadValuesAsync("t", 0));
    }

    [Fact]
    public async Task The_throttle_limits_the_rate_and_group_offsets_never_pass_what_has_arrived()
    {
        for (var i = 0; i < 40; i++) await Source.Client.ProduceAsync("t", 0, new string('x', 100_000));
        await Source.Client.FindCoordinatorAsync("g");
        await Source.Client.CommitAsync("g", "t", 0, 40);
        await Target.Client.FindCoordinatorAsync("g");

        // Copying all of this at that rate would take an hour.
        await Target.CreateAsync(Source.Address, new MirrorOption("throttle.bytes.per.second", "1024"));
        await Target.UntilStatusAsync(mirror => MirrorBroker.PartitionOf(mirror, "t")?.EndOffset.Value > 0);
        await UntilAsync(async () => (await Target.Client.CommittedAsync("g", "t", 0)).CommittedOffset.Value > 0);
        var committed = (await Target.Client.CommittedAsync("g", "t", 0)).CommittedOffset.Value;
        Assert.InRange((await Target.Client.BoundsAsync("t", 0)).End, committed, 5);

        var update = new AlterMirrorRequest(MirrorOperation.Update, "m") { Options = [new("throttle.bytes.per.second", null)] };
        Assert.Equal(ErrorCode.None, (await Target.Client.AskAsync(update)).ErrorCode);
        await UntilAsync(async () => (await Target.Client.CommittedAsync("g", "t", 0)).CommittedOffset.Value == 40);
    }
}
