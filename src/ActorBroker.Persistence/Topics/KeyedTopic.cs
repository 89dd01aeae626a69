using System.Globalization;
using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Partitioning;
using Akka.Configuration;
using Akka.Persistence;

namespace ActorBroker.Persistence.Topics;

/// <summary>A thread-safe handle for a plugin's topic with a key index. The first use creates the topic, or checks its configs.</summary>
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

    /// <exception cref="ConfigurationException">The topic exists with other partitions or configs than the plugin needs.</exception>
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
            var reason = e is OperationCanceledException ? client.Outage?.Message ?? "no leader has answered in time." : e.Message;
            return new(PersistenceHealthStatus.Unhealthy, $"{options.Name} can't be read: {reason}", e);
        }
    }

    /// <summary>Requests the metadata of a topic. A new topic of the same name has other offsets, and may lack the key index.</summary>
    /// <exception cref="InvalidOperationException">The topic has another id now.</exception>
    public static async Task<TopicId> RefreshAsync(KafkaClient client, string name, TopicId id, CancellationToken cancellation) =>
        (await client.RefreshAsync([name], cancellation)).RequireTopic(name).TopicId == id
            ? id
            : throw new InvalidOperationException($"{name} was deleted and created again. Restart the program.");

    public async ValueTask DisposeAsync()
    {
        await _closing.CancelAsync().ConfigureAwait(false);
        await client.DisposeAsync().ConfigureAwait(false);
    }

    private async Task<OpenTopic> OpenNowAsync()
    {
        try
        {
            return await FindOrCreateAsync();
        }
        catch (KafkaException e) when (e.Code == ErrorCode.TopicAuthorizationFailed) // The broker's message does not name the topic.
        {
            throw new KafkaException(e.Code, $"The user needs Read, Write, DescribeConfigs and, at first, Create for {options.Name}.", e);
        }
    }

    private async Task<OpenTopic> FindOrCreateAsync()
    {
        var closing = _closing.Token;
        await new OwnedTopics(client).EnsureAsync(options.Name, options.Kind, "Akka.Persistence", NewTopicAsync, closing);
        var (topic, configs) = await Retry.RunAsync(client.Options, DescribeAsync, closing);
        if (topic.Partitions.Length != options.Partitions)
            throw new ConfigurationException(
                $"{options.Name} has {topic.Partitions.Length} partitions, but the plugin's configuration has {options.Partitions}. "
                + "With another number, persistence ids would not find their records.");
        configs["compaction.strategy"] = configs.GetValueOrDefault("compaction.strategy") ?? "offset";
        if (Missing(options.Required) is { Length: > 0 } required)
            throw new ConfigurationException(
                $"{options.Name} lacks {required}. If a client has created it by reading, delete it, and the plugin creates it anew. "
                + "Otherwise choose another topic.");
        var wanted = options.ConfigsFor(topic.Partitions[0].ReplicaNodes.Length);
        if (Missing(wanted.Where(config => IsWeaker(config.Key, config.Value))) is { Length: > 0 } durable)
            Log.LessDurable(client.Options.Logging.CreateLogger(typeof(ActorBrokerPersistence).ToString()), options.Name, durable);
        var maxBatchBytes = Math.Min(Number("max.message.bytes"), Number("segment.bytes"));
        return new(
            topic.TopicId, maxBatchBytes,
            [.. topic.Partitions.Select(each => new PartitionWriter(client, new(options.Name, each.Index), topic.TopicId, closing))]);

        int Number(string name) => int.Parse(configs[name]!, CultureInfo.InvariantCulture);

        bool IsWeaker(string name, string expected) =>
            long.TryParse(expected, CultureInfo.InvariantCulture, out var number)
            && long.TryParse(configs.GetValueOrDefault(name), CultureInfo.InvariantCulture, out var actual)
                ? (name is "flush.messages" && actual > number) || (name is "min.insync.replicas" && actual < number)
                : name is "flush.messages" or "min.insync.replicas";

        string Missing(IEnumerable<KeyValuePair<string, string>> expected) => string.Join(
            ", ", expected.Where(each => configs.GetValueOrDefault(each.Key) != each.Value).Select(each => $"{each.Key}={each.Value}"));
    }

    /// <summary>Returns the replication factor. Brokers that are down count too, or a start during their outage would leave the journal
    /// with fewer replicas permanently.</summary>
    private async Task<int> DefaultReplicasAsync() =>
        Math.Min((await new ClusterAdmin(client).DescribeAsync(_closing.Token)).Brokers.Count(broker => !broker.IsDraining), 3);

    private async Task<CreateTopicsRequest.Topic> NewTopicAsync()
    {
        var replicas = options.ReplicationFactor > 0 ? options.ReplicationFactor : await DefaultReplicasAsync();
        return new()
        {
            Name = options.Name,
            NumPartitions = options.Partitions,
            ReplicationFactor = (short)replicas,
            Configs = [.. options.ConfigsFor(replicas).Select(config => new CreateTopicsRequest.Config(config.Key, config.Value))],
        };
    }

    private async Task<(MetadataResponse.Topic, Dictionary<string, string?>)> DescribeAsync(CancellationToken cancellation)
    {
        var topic = (await client.RefreshAsync([options.Name], cancellation)).RequireTopic(options.Name);
        try
        {
            var configs = await new ConfigAdmin(client).DescribeAsync(ConfigResourceType.Topic, options.Name, cancellation);
            return (topic, configs.ToDictionary(config => config.Name, config => config.Value));
        }
        catch (TopicNotFoundException e)
        {
            throw new KafkaException(ErrorCode.UnknownTopicOrPartition, "This broker does not know the new topic yet.", e);
        }
    }
}

/// <param name="MaxBatchBytes">The size of the largest batch that the topic accepts.</param>
/// <param name="Writers">One writer for each partition.</param>
internal sealed record OpenTopic(TopicId Id, int MaxBatchBytes, PartitionWriter[] Writers);
