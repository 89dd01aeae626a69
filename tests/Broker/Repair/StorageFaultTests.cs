using ActorBroker.Core.Metadata;
using ActorBroker.Journal.Directories;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Integrity;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Broker.Acceptance;
using ActorBroker.Tests.Broker.Hosting;
using ActorBroker.Tests.Broker.Server.Support;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Tests.Broker.Repair;

/// <summary>Whole brokers whose files change behind their backs. The simulation combines these faults with all others.</summary>
[Trait("Category", "Slow")]
public sealed class StorageFaultTests
{
    private const string Topic = "t";
    private const string Folder = "data/t-0";
    private const int Records = 30;

    private static readonly string[] Values = [.. Enumerable.Range(0, Records).Select(i => $"value-{i:00}-{new string('x', 300)}")];
    private static readonly (string, string) Scrubs = ("log.scrub.interval.ms", "500");

    [Fact]
    public async Task The_scrubber_finds_a_flipped_bit_and_only_that_batch_is_copied()
    {
        await using var cluster = await BrokerCluster.StartAsync(2, voters: 1, Scrubs);
        await FillAsync(cluster, 2, 1);
        var intact = BytesOf(cluster, 2);
        Corrupt(cluster, 2, offset: 7);

        await UntilAsync(() => cluster[2].Host.Repairs.RepairedSegments == 1);
        Assert.Equal(intact, BytesOf(cluster, 2));
        Assert.Equal(intact.Length / Records, cluster[2].Host.Repairs.CopiedBytes);
        Assert.True(cluster.LogOf(2).Has("offsets 7 to 7 are corrupt"));
    }

    [Fact]
    public async Task The_scrubber_reads_no_faster_than_its_rate()
    {
        const int BytesPerSecond = 500_000;
        const int StepBytes = 128 << 10;
        await using var cluster = await BrokerCluster.StartAsync(1, Scrubs, ("log.scrub.io.max.bytes.per.second", $"{BytesPerSecond}"));
        using var client = await TestKafkaClient.ConnectAsync(cluster[1]);
        await client.CreateAsync(Topic, partitions: 20);
        for (var partition = 0; partition < 20; partition++) await client.ProduceAsync(Topic, partition, new string('x', 100_000));

        var start = TimeProvider.System.GetTimestamp();
        var before = MetricOf(cluster[1], "actorbroker_scrubbed_bytes_total");
        await UntilAsync(() => MetricOf(cluster[1], "actorbroker_scrubbed_bytes_total") >= before + (2 * BytesPerSecond) + (2 * StepBytes));
        Assert.InRange(TimeProvider.System.GetElapsedTime(start), TimeSpan.FromSeconds(2), TimeSpan.MaxValue);
    }

    [Fact]
    public async Task A_consumer_that_repeats_a_fetch_reveals_a_flipped_bit_without_the_scrubber()
    {
        await using var cluster = await BrokerCluster.StartAsync(2, voters: 1);
        await FillAsync(cluster, 2, 1);
        var intact = BytesOf(cluster, 2);
        Corrupt(cluster, 2, offset: 7);

        await FetchUntilRepairedAsync(cluster[2], offset: 7);
        Assert.Equal(intact, BytesOf(cluster, 2));
    }

    [Fact]
    public async Task A_read_error_of_a_fetch_is_repaired_like_corruption_and_the_disk_stays_in_use()
    {
        await using var cluster = await BrokerCluster.StartAsync(2, voters: 1);
        await FillAsync(cluster, 2, 1);
        var intact = BytesOf(cluster, 2);
        var segment = SegmentsOf(cluster, 2)[0];
        var position = intact.AsSpan().IndexOf("value-07-"u8);
        var repairs = cluster[2].Host.Repairs;
        cluster.FilesOf(2).Watch = call =>
        {
            var readsSector = call.Kind == FileCallKind.Read && call.Position <= position && position < call.Position + call.Bytes;
            if (readsSector && call.Path == segment && repairs.RepairedSegments == 0) throw FaultyFileSystem.InputOutputError(segment);
        };

        await FetchUntilRepairedAsync(cluster[2], offset: 7);
        await cluster.UntilAsync(image => PartitionIn(image) is { Leader.Value: 1, Health.IsHealthy: true, Isr.Length: 2 });
        Assert.Equal(intact, BytesOf(cluster, 2));
    }

    [Fact]
    public async Task Replicas_that_are_all_corrupt_in_different_places_repair_each_other_after_a_crash()
    {
        await using var cluster = await BrokerCluster.StartAsync(3, Scrubs);
        await FillAsync(cluster, 1, 2, 3);
        var intact = BytesOf(cluster, 1);
        for (var id = 1; id <= 3; id++) await cluster.CrashAsync(id);
        cluster.DiskOf(1).DeleteFile(SegmentsOf(cluster, 1)[0]);
        Corrupt(cluster, 1, offset: 20);
        Corrupt(cluster, 2, offset: 20);
        Corrupt(cluster, 2, offset: 1);
        Corrupt(cluster, 3, offset: 2);
        Corrupt(cluster, 3, offset: 29);
        await Task.WhenAll(Enumerable.Range(1, 3).Select(cluster.StartOneAsync));

        await UntilAsync(() => Enumerable.Range(1, 3).All(id => IsIntact(cluster, id, intact)));
        await cluster.UntilAsync(image => PartitionIn(image) is { Health.IsHealthy: true, Isr.Length: 3 });
        Assert.Equal(Values, await ReadAsync(cluster));
    }

    [Fact]
    public async Task Offsets_that_no_replica_has_are_named_and_consumers_pass_them_once_the_loss_is_accepted()
    {
        await using var cluster = await BrokerCluster.StartAsync(2, voters: 1, Scrubs);
        await FillAsync(cluster, 1, 2);
        await cluster.StopAsync(2);
        await cluster.StopAsync(1);
        foreach (var offset in (int[])[6, 7]) Corrupt(cluster, 1, offset);
        foreach (var offset in (int[])[7, 8]) Corrupt(cluster, 2, offset);
        await Task.WhenAll(Enumerable.Range(1, 2).Select(cluster.StartOneAsync));

        await cluster.UntilAsync(image => PartitionIn(image).Health.Faults is { Length: 2 } faults
            && faults.All(fault => fault is { Kind: ReplicaFaultKind.Unrepairable, From.Value: 7, To.Value: 8 }));
        using var client = await ConnectToLeaderAsync(cluster);
        Assert.Equal(ErrorCode.KafkaStorageError, (await client.FetchAsync(Topic, 0, from: 7)).Head.ErrorCode);

        await client.AskAsync(new AcceptDataLossRequest([new(Topic, 0)], TimeoutMs: 30_000));
        await cluster.UntilAsync(image => PartitionIn(image).Health.IsHealthy);
        Assert.Equal(Values.Where((_, offset) => offset != 7), await ReadAsync(cluster));
    }

    [Fact]
    public async Task A_repair_finds_an_intact_copy_behind_more_corrupt_ranges_than_a_replica_reports()
    {
        await using var cluster = await BrokerCluster.StartAsync(2, voters: 1, Scrubs);
        await FillAsync(cluster, 1, 2);
        await cluster.StopAsync(2);
        await cluster.StopAsync(1);
        const int Last = 2 * PartitionHealth.MaxRanges;
        for (var offset = 0; offset <= Last; offset += 2)
            foreach (var id in (int[])[1, 2]) Corrupt(cluster, id, offset);
        Corrupt(cluster, 1, Last + 1);
        await Task.WhenAll(Enumerable.Range(1, 2).Select(cluster.StartOneAsync));

        await cluster.LogOf(1).UntilAsync("t-0: repaired the segment");

        Assert.Contains(Values[Last + 1], System.Text.Encoding.ASCII.GetString(BytesOf(cluster, 1)), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_commands_and_the_log_call_an_unrepairable_offset_a_loss()
    {
        await using var cluster = await BrokerCluster.StartAsync(1, voters: 1, Scrubs, ("group.share.auto.offset.reset", "earliest"));
        await FillAsync(cluster, 1);
        Corrupt(cluster, 1, offset: 7);
        await UntilUnrepairableAsync(cluster, 1);

        var (_, status) = await RunAsync("cluster status");
        var (exit, consumed) = await RunAsync("consume t --from-beginning --timeout-ms 3000");
        var (shareExit, shared) = await RunAsync("consume t --share-group g --timeout-ms 3000");
        await RunAsync("log accept-loss t --execute");
        await cluster.UntilAsync(image => PartitionIn(image).Health.IsHealthy);

        Assert.Multiple(
            () => Assert.Contains("With unresolved data loss: 1", status.Out, StringComparison.Ordinal),
            () => Assert.Equal(Values[..7], consumed.Lines),
            () => Assert.Equal(Values[..7], shared.Lines),
            () => Assert.Equal((1, 1), (exit, shareExit)),
            () => Assert.Single(consumed.Error.Split('\n'), line => line.Contains("can't read t-0 at offset 7", StringComparison.Ordinal)),
            () => Assert.False(cluster.LogOf(1).Has("repaired the segment")));
        await cluster.LogOf(1).UntilAsync("t-0: applied an accepted loss");

        Task<(int Exit, TestIo Io)> RunAsync(string command) =>
            TestIo.RunAsync("", [.. TestIo.Split(command), "-b", cluster[1].BootstrapServers]);
    }

    [Fact]
    public async Task A_loss_is_not_accepted_while_a_broker_that_may_have_the_records_is_down()
    {
        await using var cluster = await BrokerCluster.StartAsync(2, voters: 1, Scrubs);
        await FillAsync(cluster, 1, 2);
        await cluster.StopAsync(2);
        Corrupt(cluster, 1, offset: 7);
        await UntilUnrepairableAsync(cluster, 1);

        string[] command = ["log", "accept-loss", Topic, "--execute", "-b", cluster[1].BootstrapServers];
        var (exit, io) = await TestIo.RunAsync("", command);
        Assert.Equal(1, exit);
        Assert.Contains("broker 2 (currently down) may have intact copies", io.Error, StringComparison.Ordinal);
        Assert.DoesNotContain(PartitionIn(cluster[1].Host.Metadata.Current).Health.Faults, fault => fault.IsAccepted);

        Assert.Equal(0, (await TestIo.RunAsync("", [.. command, "--allow-offline"])).Exit);
        await cluster.UntilAsync(image => PartitionIn(image).Health.IsHealthy);
        Assert.Equal(Values.Where((_, offset) => offset != 7), await ReadAsync(cluster));
    }

    [Fact]
    public async Task The_report_of_a_replica_that_is_down_is_no_loss_and_the_replica_is_repaired_when_it_returns()
    {
        await using var cluster = await BrokerCluster.StartAsync(3, voters: 1, Scrubs);
        await FillAsync(cluster, 1, 2, 3);
        var intact = BytesOf(cluster, 2);
        await cluster.StopAsync(3);
        await MakeUnrepairableOnBrokers1And2Async(cluster, offset: 7);
        await cluster.StopAsync(2);
        await cluster.StartOneAsync(3);
        await cluster.UntilAsync(image => !image.IsServing(new(2)) && PartitionIn(image).Health.Faults is [{ Replica.Value: 2 }]);

        var (_, io) = await TestIo.RunAsync("", ["log", "accept-loss", Topic, "--execute", "-b", cluster[1].BootstrapServers]);
        Assert.Equal(["There is no data loss to accept."], io.Lines);
        await cluster.StartOneAsync(2);
        await cluster.UntilAsync(image => PartitionIn(image).Health.IsHealthy);
        Assert.Equal(intact, BytesOf(cluster, 2));
    }

    [Fact]
    public async Task A_replica_that_was_down_when_a_loss_was_accepted_needs_no_second_decision()
    {
        await using var cluster = await BrokerCluster.StartAsync(2, voters: 1, Scrubs);
        await FillAsync(cluster, 1, 2);
        await MakeUnrepairableOnBrokers1And2Async(cluster, offset: 7);
        await cluster.StopAsync(2);
        await cluster.UntilAsync(image => !image.IsServing(new(2)));

        Assert.Equal(0, (await TestIo.RunAsync("", ["log", "accept-loss", Topic, "--execute", "-b", cluster[1].BootstrapServers])).Exit);
        await cluster.UntilAsync(image => PartitionIn(image).Health.Faults is [{ Replica.Value: 2 }]);
        await cluster.StartOneAsync(2);
        await cluster.UntilAsync(image => PartitionIn(image).Health.IsHealthy);
        Assert.Equal(BytesOf(cluster, 1), BytesOf(cluster, 2));
    }

    [Fact]
    public async Task A_replica_that_restarts_with_an_accepted_loss_first_asks_the_replicas_that_have_returned()
    {
        await using var cluster = await BrokerCluster.StartAsync(3, voters: 1, Scrubs);
        await FillAsync(cluster, 2, 3);
        var intact = BytesOf(cluster, 2);
        await cluster.StopAsync(3);
        Corrupt(cluster, 2, offset: 7);
        await UntilUnrepairableAsync(cluster, 2);
        cluster.SetFreeBytes(2, 0); // The replica can't rewrite its segment before it stops.
        using var admin = await TestKafkaClient.ConnectAsync(cluster[1]);
        await admin.AskAsync(new AcceptDataLossRequest([new(Topic, 0)], TimeoutMs: 30_000));
        await cluster.UntilAsync(image => PartitionIn(image).Health.Faults is [{ IsAccepted: true }]);
        await cluster.CrashAsync(2);

        await cluster.StartOneAsync(3);
        await cluster.StartOneAsync(2);
        await cluster.UntilAsync(image => PartitionIn(image).Health.IsHealthy);
        Assert.Equal(intact, BytesOf(cluster, 2));
    }

    [Fact]
    public async Task The_scrubber_takes_a_replica_offline_whose_folder_is_gone_and_a_restart_copies_it_again()
    {
        await using var cluster = await BrokerCluster.StartAsync(2, voters: 1, Scrubs, ("min.insync.replicas", "1"));
        await FillAsync(cluster, 2, 1);
        var intact = BytesOf(cluster, 2);
        cluster.DiskOf(2).DeleteDirectory(Folder);

        await cluster.UntilAsync(image => PartitionIn(image) is { Leader.Value: 1, Isr: [{ Value: 1 }] });
        Assert.Equal(Values, await ReadAsync(cluster));
        await cluster.StopAsync(2);
        await cluster.StartOneAsync(2);
        await cluster.UntilAsync(image => PartitionIn(image) is { Isr.Length: 2, Health.IsHealthy: true });
        Assert.Equal(intact, BytesOf(cluster, 2));
    }

    [Fact]
    public async Task An_only_replica_that_has_lost_its_flushed_end_serves_and_the_loss_is_recorded()
    {
        await using var cluster = await BrokerCluster.StartAsync(1);
        await FillAsync(cluster, 1);
        await cluster.CrashAsync(1);
        var last = cluster.DiskOf(1).List(Folder).Select(file => $"{Folder}/{file.Name}")
            .Where(path => path.EndsWith(".log", StringComparison.Ordinal)).Order(StringComparer.Ordinal).Last();
        using (var segment = cluster.DiskOf(1).Open(last, LogFileMode.OpenExisting)) segment.SetLength(segment.LengthBytes - 1);
        await cluster.StartOneAsync(1);

        await cluster.UntilAsync(image => PartitionIn(image) is { Leader.IsNone: false, Health.Losses.Length: 1 });
        Assert.Equal(
            new DataLoss(DataLossCause.AllReplicasIncomplete, new(29), new(30)),
            PartitionIn(cluster[1].Host.Metadata.Current).Health.Losses[0]);
        Assert.Equal(Values[..29], await ReadAsync(cluster));
    }

    [Fact]
    public async Task A_replica_that_returns_after_an_unclean_election_moves_its_records_into_the_quarantine_until_the_disk_is_full()
    {
        await using var cluster = await BrokerCluster.StartAsync(3, voters: 1, ("log.retention.check.interval.ms", "100"));
        await FillAsync(cluster, 2, 3);
        var intact = BytesOf(cluster, 2);
        await cluster.StopAsync(3);
        await cluster.StopAsync(2);
        cluster.ReplaceDisk(3, new InMemoryFileSystem(TimeProvider.System));
        await cluster.StartOneAsync(3);
        await cluster.UntilAsync(image => PartitionIn(image).Health.PositionOf(new(3)) is not null);
        Assert.True(PartitionIn(cluster[1].Host.Metadata.Current) is { Leader.IsNone: true } waiting
            && waiting.Health.Has(new(3), ReplicaFaultKind.DiskReplaced));

        using var admin = await TestKafkaClient.ConnectAsync(cluster[1]);
        await admin.AlterAsync(Topic, "unclean.leader.election.enable", "true");
        await cluster.UntilAsync(image => PartitionIn(image).Leader.Value == 3);
        await cluster.StartOneAsync(2);
        await cluster.UntilAsync(image => PartitionIn(image).Health.Losses is [{ From.Value: 0, To.Value: Records }]);

        var disk = cluster.DiskOf(2);
        var quarantine = $"{Folder}/{Quarantine.FolderName}";
        var folder = $"{quarantine}/{Assert.Single(disk.List(quarantine)).Name}";
        var files = disk.List(folder).Select(file => $"{folder}/{file.Name}").Order(StringComparer.Ordinal);
        Assert.Equal(intact, files.SelectMany(path => WholeFile.Read(disk, path)));

        await cluster.UntilAsync(image => PartitionIn(image).Isr.Length == 2);
        cluster.SetFreeBytes(2, 0);
        using var producer = await ConnectToLeaderAsync(cluster);
        await producer.TryProduceAsync(Topic, 0, TestBatch.Of("does not fit"));
        await UntilAsync(() => !disk.DirectoryExists(folder));
    }

    /// <summary>Nothing on the disk shows the loss, so only the follower can notice it.</summary>
    [Fact]
    public async Task A_follower_keeps_committed_records_that_its_leader_has_lost_unnoticed_and_takes_over()
    {
        await using var cluster = await BrokerCluster.StartAsync(3, voters: 1);
        await FillAsync(cluster, 2, 3);
        await UntilAsync(() => cluster[3].Host.Replicas.TryFind(Topic, 0, out var follower) && follower.HighWatermark.Value == Records);
        await cluster.StopAsync(3);
        await cluster.StopAsync(2);
        cluster.DiskOf(2).DeleteDirectory(Folder);
        var superblock = new SuperblockStore(cluster.DiskOf(2), "data", new(new("", default, default)), NullLogger.Instance);
        superblock.Remove(new(Topic, 0));
        superblock.SaveRemoval();
        await cluster.StartOneAsync(2);
        await cluster.UntilAsync(image => PartitionIn(image).Leader.Value == 2);

        await cluster.StartOneAsync(3);
        await cluster.UntilAsync(image => PartitionIn(image) is { Leader.Value: 3, Isr.Length: 2, Health.IsHealthy: true });
        Assert.Equal(Values, await ReadAsync(cluster));
    }

    private static PartitionImage PartitionIn(MetadataImage image) => image.Topic(Topic)!.Partitions[0];

    private static long MetricOf(EmbeddedBroker broker, string name) => Measured.Of(broker).Single(each => each.Name == name).Value;

    /// <summary>Repeats a fetch, as a consumer does after a wrong checksum or a closed connection.</summary>
    private static Task FetchUntilRepairedAsync(EmbeddedBroker broker, long offset) => UntilAsync(async () =>
    {
        using var client = await TestKafkaClient.ConnectAsync(broker);
        try
        {
            await client.FetchAsync(Topic, 0, offset);
        }
        catch (IOException)
        {
            return false; // A read error in the middle of a response closes the connection.
        }
        return broker.Host.Repairs.RepairedSegments == 1;
    });

    private static async Task FillAsync(BrokerCluster cluster, params int[] replicas)
    {
        using var admin = await TestKafkaClient.ConnectAsync(cluster[1]);
        var created = await admin.TryCreateAsync(new()
        {
            Name = Topic,
            NumPartitions = -1,
            ReplicationFactor = -1,
            Assignments = [new(0, [.. replicas.Select(id => new BrokerId(id))])],
            Configs = [new("flush.messages", "1"), new("segment.bytes", "4096"), new("retention.ms", "-1")],
        });
        Assert.Equal(ErrorCode.None, created.ErrorCode);
        await cluster.UntilAsync(image => image.Topic(Topic) is not null);
        using var client = await ConnectToLeaderAsync(cluster);
        foreach (var value in Values) await client.ProduceAsync(Topic, 0, value);
    }

    private static async Task<TestKafkaClient> ConnectToLeaderAsync(BrokerCluster cluster) =>
        await TestKafkaClient.ConnectAsync(cluster[PartitionIn(cluster[1].Host.Metadata.Current).Leader.Value]);

    private static async Task<List<string?>> ReadAsync(BrokerCluster cluster)
    {
        using var client = await ConnectToLeaderAsync(cluster);
        return await client.ReadValuesAsync(Topic, 0);
    }

    private static string[] SegmentsOf(BrokerCluster cluster, int id) =>
    [
        .. cluster.DiskOf(id).List(Folder).Where(file => file.Name.EndsWith(".log", StringComparison.Ordinal))
            .Select(file => Paths.Native($"{Folder}/{file.Name}")).Order(StringComparer.Ordinal),
    ];

    private static byte[] BytesOf(BrokerCluster cluster, int id) =>
        [.. SegmentsOf(cluster, id).SelectMany(path => WholeFile.Read(cluster.DiskOf(id), path))];

    private static bool IsIntact(BrokerCluster cluster, int id, byte[] intact)
    {
        try
        {
            return BytesOf(cluster, id).AsSpan().SequenceEqual(intact);
        }
        catch (FileNotFoundException)
        {
            return false; // A repair is replacing the segment.
        }
    }

    /// <summary>Broker 2 is stopped meanwhile, so that neither replica is repaired before the other is corrupt.</summary>
    private static async Task MakeUnrepairableOnBrokers1And2Async(BrokerCluster cluster, int offset)
    {
        await cluster.StopAsync(2);
        Corrupt(cluster, 2, offset);
        Corrupt(cluster, 1, offset);
        await cluster.StartOneAsync(2);
        await UntilUnrepairableAsync(cluster, 1);
        await UntilUnrepairableAsync(cluster, 2);
    }

    private static Task UntilUnrepairableAsync(BrokerCluster cluster, int id) =>
        cluster.UntilAsync(image => PartitionIn(image).Health.Has(new(id), ReplicaFaultKind.Unrepairable));

    /// <summary>Changes one byte of a record's value.</summary>
    private static void Corrupt(BrokerCluster cluster, int id, int offset)
    {
        var value = System.Text.Encoding.ASCII.GetBytes($"value-{offset:00}-");
        var disk = cluster.DiskOf(id);
        var path = SegmentsOf(cluster, id).Single(each => WholeFile.Read(disk, each).AsSpan().IndexOf(value) >= 0);
        using var file = disk.Open(path, LogFileMode.OpenExisting);
        file.Write("y"u8, WholeFile.Read(disk, path).AsSpan().IndexOf(value) + value.Length);
    }
}
