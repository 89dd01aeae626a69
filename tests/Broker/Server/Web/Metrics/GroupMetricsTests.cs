using System.Net.Http.Json;
using System.Text.Json;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Replicas;

namespace ActorBroker.Tests.Broker.Server.Web.Metrics;

public sealed class GroupMetricsTests(WebFixture web) : IClassFixture<WebFixture>
{
    /// <summary>Earlier versions stored compressed batches unread, so a log can have one that no consumer can decompress.</summary>
    [Fact]
    public async Task The_lag_at_a_damaged_batch_has_the_time_of_its_header()
    {
        await web.RunAsync("", "topics", "create", "damaged", "--partitions", "1");
        await ProduceDamagedAsync("damaged", DateTimeOffset.UtcNow.AddMinutes(-5).ToUnixTimeMilliseconds());
        await GroupOffsets.CommitAsync(
            new(web.Client, "stuck"), Committer.NoMember,
            new Dictionary<TopicPartition, Offset> { [new("damaged", 0)] = Offset.Zero }, default);
        const string Lag = """actorbroker_consumergroup_lag_seconds{consumergroup="stuck",topic="damaged",partition="0"}""";
        Assert.InRange((await Scrape.ReadAsync(web.Http, Lag))[Lag], 300, 600);
        var group = await web.Http.GetFromJsonAsync<JsonElement>("/api/groups/stuck");
        Assert.InRange(group.GetProperty("partitions")[0].GetProperty("lagSeconds").GetDouble(), 300, 600);
    }

    [Fact]
    public async Task Share_groups_have_a_lag()
    {
        await web.RunAsync("", "topics", "create", "tasks", "--partitions", "1");
        await web.RunAsync("", "groups", "alter", "team", "--config", "share.auto.offset.reset=earliest");
        await web.RunAsync("1\n2\n3\n", "produce", "tasks");
        await web.RunAsync("", "consume", "tasks", "--share-group", "team", "--max-messages", "1");
        const string Lag = """kafka_consumergroup_lag{consumergroup="team",topic="tasks",partition="0"}""";
        Assert.Equal(2, (await Scrape.ReadAsync(web.Http, Lag))[Lag]);
        using var dashboard = new StreamReader(await web.Http.GetStreamAsync("/api/dashboard/live/groups?filter=team"));
        await UntilAsync(async () => (await dashboard.ReadLineAsync())!.Contains("\"lag\":2", StringComparison.Ordinal));
    }

    private async Task ProduceDamagedAsync(string topic, long timestampMs)
    {
        using var builder = new RecordBatchBuilder();
        builder.Append(timestampMs, OptionalBytes.Null, "not compressed"u8);
        var batch = builder.Build();
        RecordBatchHeader.TryRead(batch, out var header);
        header = header with { Attributes = header.Attributes.With(CompressionCodec.Gzip) };
        header.Write(batch);
        (header with { Crc = RecordBatchHeader.ComputeCrc(batch) }).Write(batch);
        Assert.True(web.Broker.Host.Replicas.TryFind(topic, 0, out var replica));
        var append = new UncheckedAppend { Batch = batch, Header = header, Acks = 1 };
        replica.Actor.Tell(append, null);
        await UntilAsync(() => append.IsAnswered);
    }

    private sealed class UncheckedAppend() : AppendRequest(AppendOrigin.Producer)
    {
        protected override void Answered()
        {
            // The test waits for IsAnswered.
        }
    }
}
