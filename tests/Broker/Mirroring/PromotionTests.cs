using System.Text;
using ActorBroker.Client;
using ActorBroker.Journal.Files;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Broker.Acceptance;
using ActorBroker.Tests.Broker.Server.Mirrors;

namespace ActorBroker.Tests.Broker.Mirroring;

public sealed class PromotionTests : MirrorTest
{
    [Fact]
    public async Task A_group_continues_exactly_where_it_stopped()
    {
        await Source.Client.ProduceAsync("t", 0, "a", "b", "c", "d");
        await Target.CreateAsync(Source.Address);
        await Source.Client.FindCoordinatorAsync("g");
        var commit = new OffsetCommitRequest.Partition(0, new(2), new Epoch(7), "note");
        await Source.Client.AskAsync(new OffsetCommitRequest { GroupId = "g", Topics = [new("t", [commit])] }, version: 9);

        await Target.PromoteAsync();

        var copied = await Target.Client.CommittedAsync("g", "t", 0);
        Assert.Equal((2, Epoch.None, "note"), (copied.CommittedOffset.Value, copied.CommittedLeaderEpoch, copied.Metadata));
        await Target.Client.ProduceAsync("t", 0, "e");
        Assert.Equal(["c", "d", "e"], await ConsumeAsync(Target, "g", last: "e"));
        await Target.DoAsync(MirrorOperation.Delete);
        Assert.Equal(["a", "b", "c", "d", "e"], await Target.Client.ReadValuesAsync("t", 0));
    }

    [Fact]
    public async Task A_client_of_the_oldest_Fetch_version_gets_the_final_empty_batch_only_together_with_a_record()
    {
        await Target.CreateAsync(Source.Address);
        await Target.PromoteAsync();
        var fetch = TestKafkaClient.ToFetch("t", new() { Index = 0, PartitionMaxBytes = 1 << 20 });

        Assert.Equal(0, await BytesAsync(version: 4));
        Assert.Equal(RecordBatchHeader.SizeBytes, await BytesAsync(version: 5));
        var batch = BatchOf("new");
        await Target.Client.ProduceAsync("t", 0, batch);
        Assert.Equal(RecordBatchHeader.SizeBytes + batch.Length, await BytesAsync(version: 4));

        async Task<int> BytesAsync(short version) =>
            (await Target.Client.AskAsync(fetch, version)).Responses[0].Partitions[0].Records.Length;
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task New_producers_do_not_collide_with_those_of_the_source(bool restarts)
    {
        var idempotent = await RawProducer.StartAsync(Source.Client, "t");
        var transactional = await RawProducer.StartAsync(Source.Client, "t", "tx");
        await idempotent.SendAsync("old");
        await transactional.SendAsync("committed");
        await transactional.EndAsync(commits: true);
        await transactional.SendAsync("left open");
        await Target.CreateAsync(Source.Address);
        await Target.PromoteAsync();
        if (restarts)
        {
            await Target.DisposeAsync();
            await Target.StartAgainAsync();
        }

        var newIdempotent = await RawProducer.StartAsync(Target.Client, "t");
        var newTransactional = await RawProducer.StartAsync(Target.Client, "t", "tx");
        Assert.Equal((idempotent.Id, transactional.Id), (newIdempotent.Id, newTransactional.Id));
        await newIdempotent.SendAsync("new");
        await newTransactional.SendAsync("last");
        await newTransactional.EndAsync(commits: true);

        Assert.Equal(["old", "committed", "new", "last"], await ConsumeAsync(Target, "g", "last"));
    }

    [Fact]
    public async Task A_promotion_waits_for_a_group_that_is_active_here_and_can_be_cancelled()
    {
        await Source.Client.ProduceAsync("t", 0, "a", "b");
        await Target.CreateAsync(Source.Address);
        await Target.UntilCopiedAsync(Source, "t");
        await using (var client = await ActorBrokerClient.ConnectAsync(Target.Address))
        await using (var consumer = client.CreateConsumer<string>("g", options => options with { OffsetReset = OffsetReset.Earliest }))
        {
            consumer.Subscribe("t");
            await foreach (var _ in consumer.ReadAsync()) break;
            await Source.Client.FindCoordinatorAsync("g");
            await Source.Client.CommitAsync("g", "t", 0, 1, "from the source");

            await Target.DoAsync(MirrorOperation.Promote);
            await Target.UntilBlockedAsync("has active members on this cluster");
            await Target.DoAsync(MirrorOperation.Resume);
        }
        var status = await Target.StatusAsync();
        Assert.Equal((MirrorState.Running, MirrorPhase.Mirroring), (status.State, status.Topics[0].Phase));

        await Target.PromoteAsync();
        Assert.Equal(1, (await Target.Client.CommittedAsync("g", "t", 0)).CommittedOffset.Value);
    }

    [Fact]
    public async Task A_corrupt_last_batch_in_the_only_replica_delays_a_promotion_until_its_loss_is_accepted()
    {
        foreach (var value in (string[])["a", "b"]) await Source.Client.ProduceAsync("t", 0, value);
        await Target.CreateAsync(Source.Address);
        await Target.UntilCopiedAsync(Source, "t");
        await Source.DisposeAsync();
        using (var segment = Target.Disk.Open(Path.Combine("data", "t-0", "00000000000000000000.log"), LogFileMode.OpenExisting))
            segment.Write([0x40], (segment.LengthBytes / 2) + RecordBatchHeader.SizeBytes);

        await Target.DoAsync(MirrorOperation.ForcePromote);

        await Target.UntilProblemAsync("t", "Failed to read offset 1");
        var site = new Site(Target.Address);
        await site.RunAsync("log accept-loss t --execute");
        await Target.UntilStatusAsync(mirror => mirror.Topics.All(topic => topic.Phase is MirrorPhase.Promoted));
        await Target.Client.ProduceAsync("t", 0, "new");
        Assert.Equal("0=a 3=new", await site.RecordsAsync("t"));
    }

    [Fact]
    public async Task Only_a_forced_promotion_completes_without_the_source()
    {
        var producer = await RawProducer.StartAsync(Source.Client, "t", "tx");
        await producer.SendAsync("left open");
        await Target.CreateAsync(Source.Address);
        await Target.UntilCopiedAsync(Source, "t");
        await Source.DisposeAsync();

        await Target.DoAsync(MirrorOperation.Promote);
        await Target.UntilBlockedAsync("Failed to connect");
        Assert.Equal(ErrorCode.InvalidTopicException, await Target.Client.ErrorOfProduceAsync("t", 0, BatchOf("early")));
        await Target.PromoteAsync(MirrorOperation.ForcePromote);

        await Target.Client.ProduceAsync("t", 0, "new");
        Assert.Equal(["new"], await ConsumeAsync(Target, "g", last: "new"));
    }

    [Fact]
    public async Task One_topic_can_be_promoted_while_the_others_keep_following()
    {
        await Source.Client.CreateAsync("later", 1);
        await Target.CreateAsync(Source.Address);
        await Target.UntilCopiedAsync(Source, "t");

        await Target.DoAsync(MirrorOperation.Promote, "t");
        await Target.UntilStatusAsync(mirror => mirror.Topics[1].Phase is MirrorPhase.Promoted);
        await Source.Client.ProduceAsync("t", 0, "too late");
        await Source.Client.ProduceAsync("later", 0, "followed");
        await Target.UntilCopiedAsync(Source, "later");

        await Target.Client.ProduceAsync("t", 0, "own");
        Assert.Equal(["own"], await Target.Client.ReadValuesAsync("t", 0));
        await Target.UntilStatusAsync(mirror => mirror is { State: MirrorState.Running, Sync.Problems: [] });
    }

    [Fact]
    public async Task A_journal_keeps_its_kind_and_its_sequence_numbers()
    {
        await Source.Client.CreateAsync("events", 1, ("compaction.strategy", "sequence"));
        await Source.Client.ProduceAsync("events", 0, EventOf(1));
        await Target.CreateAsync(Source.Address);
        await Target.UntilCopiedAsync(Source, "events");
        await Source.Client.ProduceAsync("events", 0, EventOf(2));

        await Target.PromoteAsync();

        Assert.Equal(TopicKind.Journal, Target.Image.RoleOf("events").Kind);
        Assert.Equal(ErrorCode.InvalidRecord, await Target.Client.ErrorOfProduceAsync("events", 0, EventOf(2)));
        await Target.Client.ProduceAsync("events", 0, EventOf(3));

        static byte[] EventOf(int sequence)
        {
            using var builder = new RecordBatchBuilder();
            builder.Append(1000, "account"u8, "event"u8, [new(KeyHeaders.SequenceName, Encoding.ASCII.GetBytes($"{sequence}"))]);
            return builder.Build();
        }
    }

    [Fact]
    public async Task The_direction_can_be_reversed_without_copying_everything_again()
    {
        var producer = await RawProducer.StartAsync(Source.Client, "t");
        await producer.SendAsync("first");
        await Target.CreateAsync(Source.Address);
        await Target.PromoteAsync();
        await Target.Client.ProduceAsync("t", 0, "second");
        await Target.Client.FindCoordinatorAsync("g");
        await Target.Client.CommitAsync("g", "t", 0, 1);
        var topic = Source.Image.Topic("t")!.Id;

        Assert.Contains("already exists", (await Source.TryCreateAsync(Target.Address)).ErrorMessage, StringComparison.Ordinal);
        await Source.CreateAsync(Target.Address, new MirrorOption("adopt.existing.topics", "true"));
        await Source.UntilCopiedAsync(Target, "t");
        await Source.PromoteAsync();

        await Source.Client.ProduceAsync("t", 0, "third");
        Assert.Equal(["second", "third"], await ConsumeAsync(Source, "g", last: "third"));
        Assert.Equal(topic, Source.Image.Topic("t")!.Id);
    }

    [Theory]
    [InlineData(0, "The source's log ends at offset 2, but the copy ends at 4")]
    [InlineData(5, "The source has different records at offsets 1 to 3")]
    public async Task A_topic_with_records_that_were_never_copied_is_not_adopted(int newRecords, string problem)
    {
        await Source.Client.ProduceAsync("t", 0, "copied");
        await Target.CreateAsync(Source.Address);
        await Target.PromoteAsync();
        await Source.Client.ProduceAsync("t", 0, "only", "on the", "old primary");
        for (var i = 0; i < newRecords; i++) await Target.Client.ProduceAsync("t", 0, $"new {i}");

        await Source.CreateAsync(Target.Address, new MirrorOption("adopt.existing.topics", "true"));

        await Source.UntilProblemAsync("t", problem);
        Assert.Equal(["copied", "only", "on the", "old primary"], await Source.Client.ReadValuesAsync("t", 0));
        Assert.Equal(ErrorCode.None, await Source.Client.DeleteTopicAsync("t"));
        await Source.UntilCopiedAsync(Target, "t");
        Assert.Equal(await Target.BatchesAsync("t"), await Source.BatchesAsync("t"));
    }
}
