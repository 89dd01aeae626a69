using System.Text;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Simulation.Simulator.Clients;

namespace ActorBroker.Tests.Simulation.Simulator.Mirrors;

/// <summary>A group's committed offset for one partition.</summary>
internal sealed record GroupOffset(string Group, TopicPartition Partition, Offset Offset, Epoch Epoch, string? Metadata);

/// <summary>The requests that the clients of both clusters send.</summary>
internal static class Requests
{
    public const int TimeoutMs = 2000;

    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(10);

    private const short ProduceVersion = 12;
    private const short InitVersion = 4;
    private const short OffsetFetchVersion = 8;

    /// <summary>The default of <c>transaction.max.timeout.ms</c>, which is longer than a run.</summary>
    private const int TransactionTimeoutMs = 900_000;

    public static async Task WaitUntilAsync(this ClusterClient cluster, Func<bool> condition)
    {
        while (!condition()) await cluster.PauseAsync(0.3);
    }

    /// <returns>False if the attempt returned false or a connection failed.</returns>
    public static async Task<bool> TryAsync(Func<Task<bool>> attempt)
    {
        try
        {
            return await attempt();
        }
        catch (IOException)
        {
            return false;
        }
    }

    public static async Task RetryAsync(this ClusterClient cluster, Func<Task<bool>> attempt)
    {
        while (!await TryAsync(attempt)) await cluster.PauseAsync(0.5);
    }

    /// <exception cref="IOException">The connection failed.</exception>
    public static async Task<TResponse> AskAnyAsync<TRequest, TResponse>(
        this ClusterClient cluster, IRequest<TRequest, TResponse> request, short version)
        where TRequest : IRequest<TRequest, TResponse>
        where TResponse : IWireValue<TResponse>
    {
        using var link = await cluster.ConnectAnyAsync();
        return await link.AskAsync(request, version, MaxWait);
    }

    /// <exception cref="IOException">The leader is unknown or unreachable.</exception>
    public static async Task<Link> ConnectToLeaderAsync(this ClusterClient cluster, TopicPartition partition)
    {
        await cluster.RefreshAsync(partition.Topic);
        return cluster.TryLeader(partition, out var leader, out _)
            ? await cluster.ConnectAsync(leader)
            : throw new IOException($"The leader of {partition} is unknown.");
    }

    /// <summary>Sends one record, whose key is also its value.</summary>
    /// <inheritdoc cref="ConnectToLeaderAsync" path="/exception"/>
    public static async Task<ErrorCode> ProduceAsync(
        this ClusterClient cluster, TopicPartition partition, string value, RecordBatchOptions options, string? transactionalId = null)
    {
        using var link = await cluster.ConnectToLeaderAsync(partition);
        using var builder = new RecordBatchBuilder(options);
        var text = Encoding.UTF8.GetBytes(value);
        builder.Append(cluster.Node.Time.GetUtcNow().ToUnixTimeMilliseconds(), text, text);
        var request = new ProduceRequest
        {
            TransactionalId = transactionalId,
            Acks = -1,
            TimeoutMs = TimeoutMs,
            TopicData = [new(partition.Topic, default, [new(partition.Partition, builder.Build())])],
        };
        var error = (await link.AskAsync(request, ProduceVersion, MaxWait)).Responses[0].PartitionResponses[0].ErrorCode;
        cluster.Say($"{error} for '{value}' in {partition}");
        return error;
    }

    /// <summary>Retries until the transactional ID has a producer ID and a new epoch.</summary>
    public static async Task<(long Id, short Epoch)> InitProducerAsync(this ClusterClient cluster, string transactionalId)
    {
        var request = new InitProducerIdRequest(transactionalId, TransactionTimeoutMs);
        (long, short) producer = default;
        await cluster.RetryAsync(async () =>
        {
            using var link = await new Coordinator(cluster, CoordinatorType.Transaction).LinkAsync(transactionalId);
            if (link is null) return false;
            var response = await link.AskAsync(request, InitVersion, MaxWait);
            producer = (response.ProducerId, response.ProducerEpoch);
            return response.ErrorCode is ErrorCode.None;
        });
        return producer;
    }

    /// <summary>Retries until the coordinator returns the group's stable offsets, one for each partition.</summary>
    /// <param name="partitions">Partitions of one topic.</param>
    public static async Task<List<GroupOffset>> OffsetsAsync(this ClusterClient cluster, string group, TopicPartition[] partitions)
    {
        var topic = partitions[0].Topic;
        var request = new OffsetFetchRequest([new(group, [new(topic, [.. partitions.Select(p => p.Partition)])])], RequireStable: true);
        List<GroupOffset> offsets = [];
        await cluster.RetryAsync(async () =>
        {
            using var link = await new Coordinator(cluster).LinkAsync(group);
            if (link is null) return false;
            var found = (await link.AskAsync(request, OffsetFetchVersion, MaxWait)).Groups[0];
            if (found.ErrorCode is not ErrorCode.None || found.Topics[0].Partitions.Any(p => p.ErrorCode is not ErrorCode.None))
                return false;
            foreach (var each in found.Topics[0].Partitions)
                offsets.Add(new(group, new(topic, each.Index), each.CommittedOffset, each.CommittedLeaderEpoch, each.Metadata));
            return true;
        });
        return offsets;
    }
}
