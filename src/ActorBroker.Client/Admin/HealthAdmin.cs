using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client.Admin;

/// <summary>Reads the faults of replicas and brokers, and accepts data loss. Kafka lacks these APIs.</summary>
internal sealed class HealthAdmin(KafkaClient client)
{
    /// <summary>Returns the unhealthy partitions, or null if the broker lacks DescribeHealth.</summary>
    /// <param name="topics">Null means all topics.</param>
    public async Task<DescribeHealthResponse.Partition[]?> PartitionsAsync(string[]? topics, CancellationToken cancellation)
    {
        List<DescribeHealthResponse.Partition> found = [];
        var request = new DescribeHealthRequest(topics);
        while (true)
        {
            var page = await Retry.RunAsync(
                client.Options, async token => await TrySendAsync(await client.AnyAsync(token), request, token), cancellation);
            if (page is null) return null;
            found.AddRange(page.Partitions);
            if (page is not { HasMore: true, Partitions: [.., var last] }) return [.. found];
            request = request with { StartTopic = last.Topic, StartPartition = last.Index + 1 };
        }
    }

    /// <summary>Asks each of these brokers about itself. Brokers that do not respond, or lack DescribeHealth, are left out.</summary>
    public async Task<DescribeHealthResponse.BrokerState[]> BrokersAsync(IEnumerable<BrokerId> brokers, CancellationToken cancellation)
    {
        List<DescribeHealthResponse.BrokerState> states = [];
        foreach (var broker in brokers)
        {
            try
            {
                var connection = await client.BrokerAsync(broker, Purpose.General, cancellation);
                if (await TrySendAsync(connection, new DescribeHealthRequest([]), cancellation) is { } response)
                    states.Add(response.Broker);
            }
            catch (Exception e) when (e is IOException or KafkaException { Code: ErrorCode.BrokerNotAvailable })
            {
                // The broker has just stopped, which the caller's next check of the brokers shows.
            }
        }
        return [.. states];
    }

    public async Task<List<PartitionOutcome>> AcceptLossAsync(IEnumerable<TopicPartition> partitions, CancellationToken cancellation)
    {
        List<PartitionOutcome> outcomes = [];
        var all = partitions.Select(partition => new AcceptDataLossRequest.Partition(partition.Topic, partition.Partition));
        foreach (var some in all.Chunk(AcceptDataLossRequest.MaxPartitions))
        {
            var request = new AcceptDataLossRequest(some, (int)client.Options.RequestTimeout.TotalMilliseconds);
            var response = await client.SendToAnyAsync(request, cancellation);
            KafkaException.ThrowIfError(response.ErrorCode, response.ErrorMessage);
            outcomes.AddRange(response.Partitions.Select(p => new PartitionOutcome(new(p.Topic, p.Index), p.ErrorCode, p.ErrorMessage)));
        }
        return outcomes;
    }

    private static async Task<DescribeHealthResponse?> TrySendAsync(
        BrokerConnection connection, DescribeHealthRequest request, CancellationToken cancellation) =>
        connection.Versions.Supports(ApiKey.DescribeHealth) ? await connection.SendAsync(request, cancellation) : null;
}
