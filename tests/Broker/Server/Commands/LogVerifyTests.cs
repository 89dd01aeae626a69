using System.Buffers.Binary;
using System.Text.Json;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Inspection;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Server.Commands;
using ActorBroker.Tests.Broker.Acceptance;
using ActorBroker.Tests.Broker.Hosting;
using ActorBroker.Tests.Broker.Server.Support;

namespace ActorBroker.Tests.Broker.Server.Commands;

[Trait("Category", "Slow")]
public sealed class LogVerifyTests
{
    private const string Segment = "data/t-0/00000000000000000000.log";
    private const int Records = 5;
    private const int CrcPosition = 17;

    [Fact]
    public async Task Corruption_on_a_follower_is_reported_and_repaired()
    {
        await using var cluster = await StartAsync();
        var follower = FollowerOf(cluster);
        Change(cluster, follower, offset: 2, keepsCrcValid: false);

        var (exit, io) = await RunAsync(cluster[1], $"log verify t --partition 0 --broker {follower}");

        Assert.Equal(ExitCode.Failed, exit);
        Assert.Equal([$"t-0 on broker {follower}: corrupt offsets 2 to 2"], io.Lines);
        await Waiting.UntilAsync(async () => (await RunAsync(cluster[1], "log verify")).Exit == ExitCode.Ok);
        (exit, io) = await RunAsync(cluster[1], "log verify t --compare");
        Assert.Equal(ExitCode.Ok, exit);
        Assert.Equal("t-0 on broker 1: ok (offsets 0 to 4)", io.Lines[0]);
        Assert.Equal("t-0: offsets 0 to 4 are identical on brokers 1,2,3", io.Lines[^1]);
    }

    [Fact]
    public async Task A_comparison_finds_the_offsets_that_differ_and_a_stopped_broker_is_unverified()
    {
        await using var cluster = await StartAsync();
        await cluster.StopAsync(3);
        Change(cluster, broker: 3, offset: 1, keepsCrcValid: true);
        Change(cluster, broker: 3, offset: 3, keepsCrcValid: true);
        cluster.DiskOf(3).DeleteFile(Path.ChangeExtension(Segment, ".frames")); // They would show the broker itself what has changed.
        await cluster.StartOneAsync(3);
        await cluster.UntilAsync(image => image.IsServing(new(3)) && image.Topic("t")!.Partitions[0].Isr.Length == 3);
        Assert.Equal(ExitCode.Ok, (await RunAsync(cluster[1], "log verify t")).Exit);

        var (exit, io) = await RunAsync(cluster[1], "log verify t --compare");

        Assert.Equal(ExitCode.Failed, exit);
        Assert.Equal("t-0: replicas differ in the batches that end at offsets 1 to 3 (brokers 1,2 vs. 3)", io.Lines[^1]);

        await cluster.StopAsync(3);
        await cluster.UntilAsync(image => !image.IsServing(new(3)));
        (exit, io) = await RunAsync(cluster[1], "log verify t --compare --json");
        var lines = Array.ConvertAll(io.Lines, line => JsonElement.Parse(line));
        Assert.Equal(ExitCode.Failed, exit);
        Assert.Equal(["ok", "ok", "unverified"], lines[..3].Select(line => $"{line.GetProperty("status")}"));
        Assert.Equal("identical", lines[3].GetProperty("comparison").GetString());
    }

    [Fact]
    public async Task A_compacted_topic_is_verified_but_not_compared_and_wrong_selections_fail()
    {
        await using var broker = await EmbeddedBroker.StartAsync(new EmbeddedBrokerOptions { InMemory = true });
        Assert.Equal(ExitCode.Ok, (await RunAsync(broker, "topics create t --partitions 1 --config cleanup.policy=compact")).Exit);

        var (exit, io) = await RunAsync(broker, "log verify t --compare");

        Assert.Equal(ExitCode.Ok, exit);
        Assert.StartsWith("t-0: verified but not compared", io.Lines[^1], StringComparison.Ordinal);
        Assert.Equal(ExitCode.Failed, (await RunAsync(broker, "log verify missing")).Exit);
        Assert.Equal(ExitCode.Failed, (await RunAsync(broker, "log verify t --partition 1")).Exit);
        Assert.Equal(ExitCode.Failed, (await RunAsync(broker, "log verify --broker 99")).Exit);
        Assert.Equal(ExitCode.Usage, (await RunAsync(broker, "log verify --partition 0")).Exit);
        Assert.Equal(ExitCode.Usage, (await RunAsync(broker, "log verify --broker 1 --compare")).Exit);
    }

    [Fact]
    public async Task A_large_log_takes_several_requests_whose_digests_add_up()
    {
        const int Count = 80;
        await using var broker = await EmbeddedBroker.StartAsync(new EmbeddedBrokerOptions { InMemory = true });
        Assert.Equal(ExitCode.Ok, (await RunAsync(broker, "topics create t --partitions 1")).Exit);
        var input = string.Concat(Enumerable.Repeat(new string('x', 500_000) + "\n", Count));
        Assert.Equal(ExitCode.Ok, (await RunAsync(broker, "produce t --compression-codec none", input)).Exit);
        using var client = await TestKafkaClient.ConnectAsync(broker);

        var first = await client.AskAsync(new VerifyLogRequest("t", 0, Offset.Zero, new(Count)));

        Assert.InRange(first.NextOffset.Value, 1, Count - 1);
        var digest = 0L;
        for (var offset = Offset.Zero; offset < first.NextOffset; offset += 1)
            digest += (await client.AskAsync(new VerifyLogRequest("t", 0, offset, offset + 1))).Digest;
        Assert.Equal(first.Digest, digest);
        var (exit, io) = await RunAsync(broker, "log verify t --json");
        Assert.Equal(ExitCode.Ok, exit);
        Assert.True(io.Json.GetProperty("bytesRead").GetInt64() >= input.Length);
    }

    /// <summary>Starts three brokers with one record per batch in topic 't', and waits until each knows that all are committed.</summary>
    private static async Task<BrokerCluster> StartAsync()
    {
        var cluster = await BrokerCluster.StartAsync(3, BrokerCluster.NoBrokerCrashes);
        await cluster.UntilAsync(image => Enumerable.Range(1, 3).All(id => image.IsServing(new(id))));
        Assert.Equal(ExitCode.Ok, (await RunAsync(cluster[1], "topics create t --partitions 1 --replication-factor 3")).Exit);
        await cluster.UntilAsync(image => image.Topic("t") is not null);
        for (var i = 0; i < Records; i++) Assert.Equal(ExitCode.Ok, (await RunAsync(cluster[1], "produce t", $"value {i}\n")).Exit);
        foreach (var broker in cluster.Running)
        {
            using var client = await TestKafkaClient.ConnectAsync(broker);
            await Waiting.UntilAsync(
                async () => (await client.AskAsync(new VerifyLogRequest("t", 0, Offset.Zero, Offset.Zero))).HighWatermark.Value == Records);
        }
        return cluster;
    }

    private static int FollowerOf(BrokerCluster cluster) =>
        (cluster[1].Host.Metadata.Current.Topic("t")!.Partitions[0].Leader.Value % 3) + 1;

    /// <summary>Flips a bit in the value of a record on the broker's disk.</summary>
    private static void Change(BrokerCluster cluster, int broker, int offset, bool keepsCrcValid)
    {
        var disk = cluster.DiskOf(broker);
        var batch = SegmentDump.Batches(disk, Segment).Single(each => each.Header.BaseOffset.Value == offset);
        batch.Bytes[^2] ^= 1;
        if (keepsCrcValid)
            BinaryPrimitives.WriteUInt32BigEndian(batch.Bytes.AsSpan(CrcPosition), RecordBatchHeader.ComputeCrc(batch.Bytes));
        using var file = disk.Open(Segment, LogFileMode.OpenExisting);
        file.Write(batch.Bytes, batch.Position);
    }

    private static Task<(int Exit, TestIo Io)> RunAsync(EmbeddedBroker broker, string command, string input = "") =>
        TestIo.RunAsync(input, [.. TestIo.Split(command), "-b", broker.BootstrapServers]);
}
