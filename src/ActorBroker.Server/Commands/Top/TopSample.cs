using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Server.Monitoring;

namespace ActorBroker.Server.Commands;

/// <summary>Offsets and sizes of all topics and groups at one time. Two samples give rates.</summary>
/// <param name="Sizes">Bytes of each topic, all replicas together.</param>
internal sealed record TopSample(DateTimeOffset Time, LogRanges Logs, IReadOnlyDictionary<string, long> Sizes, List<ConsumerLag> Groups)
{
    /// <exception cref="IOException">Some groups could not be read.</exception>
    public static async Task<TopSample> ReadAsync(KafkaClient client, CancellationToken cancellation)
    {
        var metadata = (await new TopicAdmin(client).ListAsync(null, cancellation)).Response;
        string? failure = null;
        var queries = new BrokerQueries(client, client.Options.RetryTimeout, reason => failure = reason);
        var consumers = await Retry.RunAsync(client.Options, async token =>
        {
            var brokers = (await client.RefreshAsync([], token)).Response.Brokers.Select(broker => broker.NodeId);
            var read = await ConsumerReader.ReadAsync(queries, brokers, token);
            return read.IsComplete ? read.Consumers : throw new IOException($"Could not read some groups: {failure}");
        }, cancellation);
        var logs = await LogRanges.ReadAsync(queries, metadata.Topics, skipped: [], cancellation);
        var sizes = (await new LogDirsAdmin(client).DescribeAsync(null, null, cancellation))
            .SelectMany(b => b.Directories).SelectMany(d => d.Topics)
            .GroupBy(t => t.Name, t => t.Partitions.Sum(p => p.PartitionSize)).ToDictionary(t => t.Key, t => t.Sum());
        var groups = consumers.Where(consumer => consumer.IsGroup).Select(group => LagReader.Measure(group, logs, ageOf: (_, _) => null));
        return new(client.Options.Time.GetUtcNow(), logs, sizes, [.. groups]);
    }
}
