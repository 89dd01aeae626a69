namespace ActorBroker.Protocol.Kafka;

/// <summary>Returns queues, with the statistics of those that run on the responding broker. Only ActorBroker has this API.</summary>
/// <param name="VirtualHost">Null means all virtual hosts.</param>
/// <param name="Label">The name that AMQP clients use, or null for all queues.</param>
/// <param name="OnlyLocal">True to omit the queues of other brokers.</param>
[KafkaRequest<DescribeQueuesResponse>(1051, "0", Flexible = "0+")]
internal sealed partial record DescribeQueuesRequest(string? VirtualHost, string? Label, bool OnlyLocal);

internal sealed partial record DescribeQueuesResponse(DescribeQueuesResponse.Queue[] Queues, [First] int ThrottleTimeMs = 0)
{
    /// <param name="Name">The name in the cluster, which ACLs and the queue's topic use.</param>
    /// <param name="Declaration">The arguments, as in the query of a URL.</param>
    /// <param name="Broker">The broker that runs the queue, or none if a durable queue has no leader.</param>
    /// <param name="Statistics">Null if the queue runs on another broker, or is still loading.</param>
    public sealed record Queue(
        string Name, string VirtualHost, string Label, bool IsDurable, bool IsExclusive, bool AutoDelete, string Declaration,
        BrokerId Broker, Statistics? Statistics, [Tag(0)] string? Policy = null);

    /// <param name="HeadAgeMs">The age of the next message to deliver: 0 if the queue is empty, and -1 if it is unknown.</param>
    public sealed record Statistics(
        long Ready, long Unacknowledged, int Consumers, long HeadAgeMs, Counter Published, Counter Delivered, Counter Acknowledged);

    /// <param name="Rate">Messages per second, or -1 until the broker has two samples.</param>
    public sealed record Counter(long Total, double Rate);
}
