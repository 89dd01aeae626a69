using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Partitioning;
using Akka.Configuration;
using Akka.Persistence;

namespace ActorBroker.Persistence.Topics;

/// <summary>A thread-safe handle for a plugin's topic with a key index. Its first use runs the <see cref="TopicSetup"/>.</summary>
internal sealed class KeyedTopic(KafkaClient client, PluginTopic options) : IAsyncDisposable
{
    /// <summary>A probe would give up long before the client's retries end, and never show the reason.</summary>
    private static readonly TimeSpan HealthTimeout = TimeSpan.FromSeconds(5);

    private readonly CancellationTokenSource _closing = new();
    private readonly object _gate = new();
    private Task<OpenTopic>? _opening;

    public PluginTopic Options => options;

    public ClientOptions ClientOptions => client.Options;

    /// <summary>The partition that Kafka's Java producer would choose.</summary>
    public int PartitionOf(ReadOnlySpan<byte> key) => Murmur2.PartitionOf(key, options.Partitions);

    /// <exception cref="ConfigurationException">The topic differs from the settings, and can't be changed.</exception>
    /// <exception cref="KafkaException">The client may not create the topic, or not describe its configs.</exception>
    public Task<OpenTopic> OpenAsync(CancellationToken cancellation)
    {
        if (_opening is { IsCompletedSuccessfully: true } open) return open;
        lock (_gate)
        {
            if (_opening is null or { IsFaulted: true }) _opening = Task.Run(OpenNowAsync, CancellationToken.None);
            return _opening.WaitAsync(cancellation);
        }
    }

    /// <summary>Prepares a request for a key. The key of a snapshot's part is in the partition of another key.</summary>
    public ReadKeyRequest Request(byte[] key, int? partition = null) => new(options.Name, partition ?? PartitionOf(key), key);

    public async Task<ReadKeyResponse> ReadAsync(ReadKeyRequest request, CancellationToken cancellation)
    {
        await OpenAsync(cancellation).ConfigureAwait(false);
        return await KeyReads.ReadAsync(client, request, cancellation).ConfigureAwait(false);
    }

    /// <summary>Returns the high watermark of each partition.</summary>
    public async Task<long[]> EndsAsync(CancellationToken cancellation)
    {
        await OpenAsync(cancellation);
        var partitions = Enumerable.Range(0, options.Partitions).Select(index => new TopicPartition(options.Name, index)).ToList();
        var ends = await OffsetQueries.ListAsync(client, partitions.ToDictionary(each => each, _ => OffsetQueries.Latest), cancellation);
        await RequireSameTopicAsync(cancellation);
        return [.. partitions.Select(partition => ends[partition].Value)];
    }

    /// <exception cref="InvalidOperationException">The topic was deleted and created again.</exception>
    public async Task RequireSameTopicAsync(CancellationToken cancellation)
    {
        var id = (await OpenAsync(cancellation)).Id;
        await Retry.RunAsync(client.Options, token => RefreshAsync(client, options.Name, id, token), cancellation);
    }

    /// <summary>Reads from each partition. Akka's own check only asks the circuit breaker, which these plugins never open.</summary>
    public async Task<PersistenceHealthCheckResult> CheckHealthAsync(CancellationToken cancellation)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(HealthTimeout);
        try
        {
            await Task.WhenAll(Enumerable.Range(0, options.Partitions)
                .Select(partition => ReadAsync(Request([], partition) with { MaxBytes = 0 }, limit.Token))).ConfigureAwait(false);
            return new(PersistenceHealthStatus.Healthy);
        }
        catch (Exception e) // The result carries the cause.
        {
            var reason = e is OperationCanceledException ? client.Outage?.Message ?? "no leader responded in time." : e.Message;
            return new(PersistenceHealthStatus.Unhealthy, $"Failed to read topic '{options.Name}': {reason}", e);
        }
    }

    /// <summary>Requests the metadata of a topic. A new topic of the same name has other offsets, and may lack the key index.</summary>
    /// <exception cref="InvalidOperationException">The topic has another id now.</exception>
    public static async Task<TopicId> RefreshAsync(KafkaClient client, string name, TopicId id, CancellationToken cancellation) =>
        (await client.RefreshAsync([name], cancellation)).RequireTopic(name).TopicId == id
            ? id
            : throw new InvalidOperationException($"Topic '{name}' was deleted and re-created. Restart the application.");

    public async ValueTask DisposeAsync()
    {
        await _closing.CancelAsync().ConfigureAwait(false);
        await client.DisposeAsync().ConfigureAwait(false);
    }

    private async Task<OpenTopic> OpenNowAsync()
    {
        try
        {
            return await new TopicSetup(client, options, _closing.Token).OpenAsync();
        }
        catch (KafkaException e) when (e.Code == ErrorCode.TopicAuthorizationFailed) // The broker's message does not name the topic.
        {
            throw new KafkaException(e.Code,
                $"The user needs Read, Write and DescribeConfigs on topic '{options.Name}', plus Create on first use.", e);
        }
    }
}

/// <param name="MaxBatchBytes">The size of the largest batch that the topic accepts.</param>
/// <param name="Writers">One writer for each partition.</param>
internal sealed record OpenTopic(TopicId Id, int MaxBatchBytes, PartitionWriter[] Writers);
