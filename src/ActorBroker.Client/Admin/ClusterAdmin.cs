using System.Globalization;
using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client.Admin;

/// <summary>The result of a request for one of its partitions.</summary>
/// <param name="Message">The broker's explanation of the error, if any.</param>
internal sealed record PartitionOutcome(TopicPartition Partition, ErrorCode Error, string? Message);

/// <summary>Sends requests about brokers, replicas and leaders. Any broker accepts them and forwards them to the controller.</summary>
internal sealed class ClusterAdmin(KafkaClient client)
{
    public const string MinInSyncKey = "min.insync.replicas";

    private static readonly TimeSpan ProbeTimeout = TimeSpan.FromSeconds(3);

    public QuorumAdmin Quorum => new(client);

    public HealthAdmin Health => new(client);

    private int TimeoutMs => (int)client.Options.RequestTimeout.TotalMilliseconds;

    /// <summary>Returns all brokers, including fenced brokers if the answering broker supports that.</summary>
    public async Task<DescribeClusterResponse> DescribeAsync(CancellationToken cancellation)
    {
        var response = await client.SendToAnyAsync(new DescribeClusterRequest { IncludeFencedBrokers = true }, cancellation);
        KafkaException.ThrowIfError(response.ErrorCode, response.ErrorMessage);
        return response;
    }

    /// <summary>Connects to each of these brokers and returns those that do not answer.</summary>
    public async Task<BrokerId[]> SilentAsync(DescribeClusterResponse.Broker[] brokers, CancellationToken cancellation)
    {
        var options = client.Options with { ConnectTimeout = ProbeTimeout };
        var answers = await Task.WhenAll(brokers.Select(async broker =>
        {
            try
            {
                await using var connection = await BrokerConnection.ConnectAsync(new(broker.Host, broker.Port), options, cancellation);
                return true;
            }
            catch (IOException)
            {
                return false;
            }
        }));
        return [.. brokers.Where((_, i) => !answers[i]).Select(b => b.BrokerId).OrderBy(b => b.Value)];
    }

    /// <summary>Returns partitions with their eligible leader replicas, or none if the broker lacks DescribeTopicPartitions.</summary>
    /// <param name="topics">The topics to describe. An empty list means all topics.</param>
    public async Task<Dictionary<TopicPartition, DescribeTopicPartitionsResponse.Partition>> PartitionsAsync(
        IEnumerable<string> topics, CancellationToken cancellation)
    {
        var found = new Dictionary<TopicPartition, DescribeTopicPartitionsResponse.Partition>();
        var connection = await Retry.RunAsync(client.Options, client.AnyAsync, cancellation);
        if (!connection.Versions.Supports(ApiKey.DescribeTopicPartitions)) return found;
        var request = new DescribeTopicPartitionsRequest([.. topics.Order(StringComparer.Ordinal)]);
        while (true)
        {
            var page = await client.SendToAnyAsync(request, cancellation);
            foreach (var topic in page.Topics)
                foreach (var partition in topic.Partitions)
                    found[new TopicPartition(topic.Name!, partition.Index)] = partition;
            if (page.NextCursor is not { } next) return found;
            request = request with { Cursor = next };
        }
    }

    /// <summary>The value of min.insync.replicas for each topic.</summary>
    public async Task<Dictionary<string, int>> MinInSyncAsync(IEnumerable<string> topics, CancellationToken cancellation)
    {
        var resources = topics.Select(t => new DescribeConfigsRequest.Resource(ConfigResourceType.Topic, t, [MinInSyncKey]));
        var response = await client.SendToAnyAsync(new DescribeConfigsRequest([.. resources]), cancellation);
        return response.Results.Where(r => r.ErrorCode == ErrorCode.None).ToDictionary(
            r => r.ResourceName,
            r => int.Parse(r.Configs.Single(c => c.Name == MinInSyncKey).Value!, CultureInfo.InvariantCulture));
    }

    /// <param name="partitions">Null means all partitions. The result then contains only the partitions that need an election.</param>
    public async Task<List<PartitionOutcome>> ElectAsync(
        sbyte type, IReadOnlyCollection<TopicPartition>? partitions, CancellationToken cancellation)
    {
        var topics = partitions?.GroupBy(p => p.Topic, StringComparer.Ordinal)
            .Select(t => new ElectLeadersRequest.Topic(t.Key, [.. t.Select(p => p.Partition)]));
        var response = await client.SendToAnyAsync(new ElectLeadersRequest(type, topics?.ToArray(), TimeoutMs), cancellation);
        KafkaException.ThrowIfError(response.ErrorCode);
        return [.. response.Topics.SelectMany(t => t.Partitions.Select(p =>
            new PartitionOutcome(new TopicPartition(t.Name, p.Index), p.ErrorCode, p.ErrorMessage)))];
    }

    /// <param name="moves">The new replicas of each partition, or null to cancel its reassignment.</param>
    public async Task<List<PartitionOutcome>> ReassignAsync(
        IEnumerable<KeyValuePair<TopicPartition, BrokerId[]?>> moves, CancellationToken cancellation)
    {
        var topics = moves.GroupBy(m => m.Key.Topic, StringComparer.Ordinal)
            .Select(t => new AlterPartitionReassignmentsRequest.Topic(
                t.Key, [.. t.Select(m => new AlterPartitionReassignmentsRequest.Partition(m.Key.Partition, m.Value))]));
        var response = await client.SendToAnyAsync(
            new AlterPartitionReassignmentsRequest([.. topics], TimeoutMs), cancellation);
        KafkaException.ThrowIfError(response.ErrorCode, response.ErrorMessage);
        return [.. response.Topics.SelectMany(t => t.Partitions.Select(p =>
            new PartitionOutcome(new TopicPartition(t.Name, p.Index), p.ErrorCode, p.ErrorMessage)))];
    }

    /// <summary>The reassignments in progress, of all topics.</summary>
    public async Task<ListPartitionReassignmentsResponse.Topic[]> MovingAsync(CancellationToken cancellation)
    {
        var response = await client.SendToAnyAsync(new ListPartitionReassignmentsRequest(null, TimeoutMs), cancellation);
        KafkaException.ThrowIfError(response.ErrorCode, response.ErrorMessage);
        return response.Topics;
    }

    /// <param name="cancel">True to cancel the decommission.</param>
    /// <returns>The number of replicas that are moving away from the broker.</returns>
    public async Task<int> DecommissionAsync(BrokerId broker, bool cancel, CancellationToken cancellation)
    {
        var response = await client.SendToAnyAsync(new DecommissionBrokerRequest(broker, TimeoutMs, cancel), cancellation);
        KafkaException.ThrowIfError(response.ErrorCode, response.ErrorMessage);
        return response.Moving;
    }

    /// <summary>Removes a broker that is permanently gone.</summary>
    public async Task UnregisterAsync(BrokerId broker, CancellationToken cancellation)
    {
        var response = await client.SendToAnyAsync(new UnregisterBrokerRequest(broker), cancellation);
        KafkaException.ThrowIfError(response.ErrorCode, response.ErrorMessage);
    }
}
