using ActorBroker.Core.Metadata;
using ActorBroker.Journal.Files;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Broker.Server.Mirrors;

namespace ActorBroker.Tests.Broker.Mirroring;

public sealed class SourceFaultTests : MirrorTest
{
    [Fact]
    public async Task Records_that_expire_before_they_are_copied_leave_a_gap_that_must_be_acknowledged()
    {
        var producer = await RawProducer.StartAsync(Source.Client, "t", "tx");
        await producer.SendAsync("its marker expires");
        await Target.CreateAsync(Source.Address);
        await Target.UntilCopiedAsync(Source, "t");
        await Target.DisposeAsync();
        await producer.EndAsync(commits: false);
        await Source.Client.ProduceAsync("t", 0, "expires");
        await Source.Client.ProduceAsync("t", 0, "kept");
        await Source.Client.DeleteRecordsAsync("t", 0, before: 3);

        await Target.StartAgainAsync();

        const string Gap = "The source deleted records between offsets 1 and 2 before they were copied";
        await Target.UntilProblemAsync("t", Gap);
        await Target.Log.UntilAsync($"Error Mirror 'm', partition t-0: {Gap}");
        await UntilAsync(async () => await Target.Client.BoundsAsync("t", 0) == (3, 4));
        Assert.Equal(["kept"], await ConsumeAsync(Target, "g", last: "kept"));
        Assert.Contains(Gap, (await Target.TryAsync(MirrorOperation.Promote)).ErrorMessage, StringComparison.Ordinal);
        await Target.DoAsync(MirrorOperation.Resume);
        await Target.PromoteAsync();
    }

    [Fact]
    public async Task A_compacted_copy_that_may_have_missed_a_tombstone_says_so()
    {
        await Source.Client.CreateAsync(
            "c", 1, ("cleanup.policy", "compact"), ("segment.bytes", "200"), ("min.cleanable.dirty.ratio", "0"),
            ("delete.retention.ms", "1"));
        await Source.Client.ProduceAsync("c", 0, BatchOf("deleted"));
        await Target.CreateAsync(Source.Address);
        await Target.UntilCopiedAsync(Source, "c");
        await Target.DisposeAsync();
        using var tombstone = new RecordBatchBuilder();
        tombstone.Append(1000, "deleted"u8, (byte[]?)null);
        await Source.Client.ProduceAsync("c", 0, tombstone.Build());
        await UntilAsync(async () =>
        {
            await Source.Client.ProduceAsync("c", 0, BatchOf("other"));
            return (await Source.BatchesAsync("c")).TrueForAll(batch => batch.Split(' ')[0] is not ("0" or "1"));
        });

        await Target.StartAgainAsync();

        await Target.UntilProblemAsync("c", "may lack tombstones or transaction markers between offsets 1 and");
    }

    [Theory]
    [InlineData(0, "The source's log ends at offset 1, but the copy ends at 2")]
    [InlineData(3, "The source has different records at offsets 1 to 1")]
    public async Task A_source_that_has_lost_records_stops_the_partition(int newRecords, string problem)
    {
        await Source.Client.ProduceAsync("t", 0, "a");
        await Source.DisposeAsync();
        var backup = Source.CopyDisk();
        await Source.StartAgainAsync();
        await Source.Client.ProduceAsync("t", 0, "lost");
        await Target.CreateAsync(Source.Address);
        await Target.UntilCopiedAsync(Source, "t");
        await Target.DisposeAsync();

        await Source.DisposeAsync();
        Source.Disk = backup;
        await Source.StartAgainAsync();
        for (var i = 0; i < newRecords; i++) await Source.Client.ProduceAsync("t", 0, $"new {i}");
        await Target.StartAgainAsync();

        await Target.UntilProblemAsync("t", problem);
        Assert.True(MirrorBroker.PartitionOf(await Target.StatusAsync(), "t")!.NeedsOperator);
        Assert.NotNull((await Target.VerifyAsync("t")).Difference);
        await Target.DoAsync(MirrorOperation.Resume);
        await Target.UntilProblemAsync("t", problem);
        Assert.Equal(["a", "lost"], await Target.Client.ReadValuesAsync("t", 0));
    }

    [Fact]
    public async Task A_loss_that_the_source_has_accepted_does_not_stop_a_copy_that_has_the_records()
    {
        foreach (var value in (string[])["a", "b"]) await Source.Client.ProduceAsync("t", 0, value);
        await Target.CreateAsync(Source.Address);
        await Target.UntilCopiedAsync(Source, "t");
        await Target.DisposeAsync();
        await Source.Client.ProduceAsync("t", 0, "c");
        using (var segment = Source.Disk.Open(Path.Combine("data", "t-0", "00000000000000000000.log"), LogFileMode.OpenExisting))
            segment.Write([0x40], (segment.LengthBytes / 3) + RecordBatchHeader.SizeBytes + 1);
        var site = new Site(Source.Address);
        await site.TryAsync("log verify t");
        await UntilAsync(() => Health().Faults.Any(fault => fault.Kind is ReplicaFaultKind.Unrepairable));
        await site.RunAsync("log accept-loss t --execute");
        await UntilAsync(() => Health().IsHealthy);

        await Target.StartAgainAsync();

        await UntilAsync(async () => await Target.Client.BoundsAsync("t", 0) == (0, 3));
        Assert.Equal(["a", "b", "c"], await Target.Client.ReadValuesAsync("t", 0));

        PartitionHealth Health() => Source.Image.Partition(new("t", 0))!.Health;
    }

    [Fact]
    public async Task A_copy_that_has_lost_all_its_records_gets_them_again_even_if_its_log_starts_within_a_batch()
    {
        await Source.Client.ProduceAsync("t", 0, "deleted", "a", "b");
        await Source.Client.DeleteRecordsAsync("t", 0, before: 1);
        await Target.CreateAsync(Source.Address);
        await Target.UntilCopiedAsync(Source, "t");
        await Target.DisposeAsync();
        Target.Disk.DeleteDirectory(Path.Combine("data", "t-0"));

        await Target.StartAgainAsync();
        await Target.UntilCopiedAsync(Source, "t");
        await Target.DisposeAsync(); // The next start compares the last batch with the source's.
        await Source.Client.ProduceAsync("t", 0, "c");
        await Target.StartAgainAsync();

        await Target.UntilCopiedAsync(Source, "t");
        Assert.Equal(["a", "b", "c"], await Target.Client.ReadValuesAsync("t", 0, from: 1));
    }

    [Fact]
    public async Task A_recreated_topic_does_not_replace_the_copy_or_its_configs_and_offsets()
    {
        await Source.Client.ProduceAsync("t", 0, "old");
        await Target.CreateAsync(Source.Address);
        await Target.UntilCopiedAsync(Source, "t");

        await Source.Client.DeleteTopicAsync("t");
        await Target.UntilStatusAsync(mirror => mirror.Sync?.Problems is [var problem] && problem.Contains("deleted on the source"));
        await Source.Client.CreateAsync("t", 2, ("retention.ms", "1"));
        await Source.Client.ProduceAsync("t", 0, "new", "newer");

        await Target.UntilProblemAsync("t", "deleted and re-created on the source");
        await Target.DoAsync(MirrorOperation.Promote);
        await Target.UntilBlockedAsync("deleted and re-created on the source");
        Assert.Equal(["old"], await Target.Client.ReadValuesAsync("t", 0));
        Assert.Equal("-1", (await Target.Client.ConfigAsync(ConfigResourceType.Topic, "t", "retention.ms")).Value);
    }

    [Fact]
    public async Task Another_cluster_at_the_same_address_is_not_mirrored()
    {
        await Target.CreateAsync(Source.Address);
        await Target.UntilCopiedAsync(Source, "t");

        await Source.DisposeAsync();
        Source.Disk = new(TimeProvider.System);
        await Source.StartAgainAsync();
        await Source.Client.CreateAsync("foreign", 1);

        await Target.UntilStatusAsync(mirror => mirror.Sync?.Problems is [var problem] && problem.Contains("now belongs to cluster"));
        Assert.Null(Target.Image.Topic("foreign"));
    }

    [Fact]
    public async Task What_cannot_be_mirrored_is_reported_before_anything_is_copied()
    {
        await new Site(Source.Address).RunAsync("exchanges create inbox --type fanout --alternate t");

        var rejected = await Target.TryCreateAsync(Source.Address, new MirrorOption("topics", "inbox"));
        Assert.Equal(ErrorCode.InvalidRequest, rejected.ErrorCode);
        Assert.Contains("Exchange 'inbox' also needs topic 't'", rejected.ErrorMessage, StringComparison.Ordinal);
        Assert.Empty(Target.Image.Mirrors.ByName);

        var created = await Target.CreateAsync(Source.Address);
        Assert.Equal(["t", "inbox"], created.Topics);
        await UntilAsync(() => Target.Image.Exchange("inbox")?.Alternate?.Name == "t");
    }

    [Fact]
    public async Task An_emptied_topic_is_not_adopted_if_the_source_has_other_records_before_its_end()
    {
        await Target.Client.CreateAsync("t", 1);
        await Target.Client.ProduceAsync("t", 0, "own-0", "own-1");
        await Target.Client.DeleteRecordsAsync("t", 0, before: 2);
        await Target.Client.AlterAsync("t", "retention.ms", "1");
        foreach (var value in (string[])["a", "b", "c"]) await Source.Client.ProduceAsync("t", 0, value);

        await Target.CreateAsync(Source.Address, new MirrorOption("adopt.existing.topics", "true"));

        await Target.UntilProblemAsync("t", "Mirroring has stopped");
    }
}
