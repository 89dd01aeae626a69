using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Client.Admin;

/// <summary>Creates the managed topics of a library, such as a journal or a changelog, whichever client starts first.</summary>
/// <remarks>A reader that started earlier may have auto-created the topic with the broker's defaults. If it is still empty, it gets the
/// owner's configs. If that is not enough or not permitted, it is deleted and created again. A topic with records keeps its configs: the
/// records are not the owner's, and compaction would destroy them.</remarks>
internal sealed partial class OwnedTopics(KafkaClient client)
{
    /// <summary>A reader can auto-create the topic again between its deletion and its creation.</summary>
    private const int MaxAttempts = 5;

    private readonly ConfigAdmin _configs = new(client);
    private readonly TopicAdmin _topics = new(client);

    /// <summary>Creates the topic, or gives an existing plain topic the kind if its configs fit. The caller must check the kind and the
    /// configs of the topic that it finds afterwards.</summary>
    /// <param name="request">Builds the request, and is called only if the topic is missing, or auto-created and empty.</param>
    /// <exception cref="KafkaException">Taking over an auto-created topic would undo what an operator has set up.</exception>
    public async Task EnsureAsync(
        string name, TopicKind kind, string owner, Func<Task<CreateTopicsRequest.Topic>> request, CancellationToken cancellation)
    {
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            var found = (await _topics.ListAsync([name], cancellation)).Topic(name);
            if (found is { ErrorCode: not ErrorCode.UnknownTopicOrPartition })
            {
                if (found.ErrorCode != ErrorCode.None || found.Kind != TopicKind.Plain) return;
                var isUnused = found.IsAutoCreated && await IsEmptyAsync(found, cancellation);
                if (!isUnused || !await ConfigureOrDeleteAsync(found, await request(), cancellation))
                {
                    await ProtectAsync(name, kind, owner, cancellation);
                    return;
                }
            }
            try
            {
                await _topics.CreateAsync(await request() with { Kind = kind, Owner = owner }, cancellation);
                return;
            }
            catch (KafkaException e) when (e.Code == ErrorCode.TopicAlreadyExists)
            {
                // Another instance of the application, or a reader, has created it meanwhile. The next attempt finds out which.
            }
        }
    }

    /// <summary>True if no partition of an existing topic has any records.</summary>
    public async Task<bool> IsEmptyAsync(MetadataResponse.Topic topic, CancellationToken cancellation)
    {
        var latest = topic.Partitions.ToDictionary(each => new TopicPartition(topic.Name!, each.Index), _ => OffsetQueries.Latest);
        return (await OffsetQueries.ListAsync(client, latest, cancellation)).Values.All(end => end == Offset.Zero);
    }

    /// <returns>True if the topic no longer exists.</returns>
    private async Task<bool> ConfigureOrDeleteAsync(
        MetadataResponse.Topic topic, CreateTopicsRequest.Topic wanted, CancellationToken cancellation)
    {
        var name = wanted.Name;
        var exchange = (await new ExchangeAdmin(client).RoutesAsync(null, cancellation)).Exchanges
            .FirstOrDefault(each => each.Alternate == name || each.Bindings.Any(binding => binding.Target == name));
        if (exchange is not null)
            throw new KafkaException(
                ErrorCode.PolicyViolation,
                $"Exchange '{exchange.Name}' routes records to topic '{name}'. Unbind the topic or use a different one.");
        if (await OwnConfigsAsync(name, cancellation) is not { } own) return true;
        var hasLayout = (wanted.NumPartitions == -1 || wanted.NumPartitions == topic.Partitions.Length)
            && topic.Partitions[0].ReplicaNodes.Length >= wanted.ReplicationFactor;
        if (hasLayout && await TryConfigureAsync(wanted, own, cancellation)) return false;

        var sinks = (await client.SendToAnyAsync(new DescribeSinksRequest(Name: null), cancellation)).Sinks;
        string[] losses =
        [
            .. sinks.Where(sink => sink.Topic == name).Select(sink => $"sink '{sink.Name}'"), .. own.Select(key => $"config '{key}'"),
        ];
        if (losses.Length == 0) return await TryDeleteAsync(topic, cancellation);
        // What was found may belong to a topic that another instance has just created under the same name.
        if ((await _topics.ListAsync([name], cancellation)).Topic(name)?.TopicId != topic.TopicId) return true;
        throw new KafkaException(
            ErrorCode.PolicyViolation,
            $"Topic '{name}' was auto-created, and "
            + $"{(hasLayout ? "the user lacks AlterConfigs on it" : "its partition count or replication factor differs")}. Replacing "
            + $"it would drop {string.Join(", ", losses)}. Delete the topic, start the application, and then add them again.");
    }

    /// <returns>The names of the configs that are set on the topic, or null if another instance has deleted it.</returns>
    private async Task<string[]?> OwnConfigsAsync(string name, CancellationToken cancellation)
    {
        try
        {
            var configs = await _configs.DescribeAsync(ConfigResourceType.Topic, name, cancellation);
            return [.. configs.Where(config => config.ConfigSource == ConfigSource.TopicConfig).Select(config => config.Name)];
        }
        catch (TopicNotFoundException)
        {
            return null;
        }
    }

    /// <summary>Adds the owner's configs, and keeps those that an operator has set.</summary>
    private async Task<bool> TryConfigureAsync(CreateTopicsRequest.Topic wanted, string[] own, CancellationToken cancellation)
    {
        var changes = wanted.Configs.ExceptBy(own, config => config.Name)
            .Select(config => new IncrementalAlterConfigsRequest.Config(config.Name, ConfigOperation.Set, config.Value)).ToArray();
        if (changes.Length == 0) return true;
        try
        {
            await _configs.AlterAsync(ConfigResourceType.Topic, wanted.Name, changes, cancellation);
        }
        catch (KafkaException e) when (e.Code == ErrorCode.TopicAuthorizationFailed)
        {
            return false;
        }
        // The caller checks the configs next, perhaps on a broker that learns of the change later.
        return await Retry.RunAsync(
            client.Options,
            async token => (await OwnConfigsAsync(wanted.Name, token))?.Contains(changes[0].Name) == true
                ? true
                : throw new KafkaException(ErrorCode.UnknownTopicOrPartition,
                    $"The broker returned no configuration for topic '{wanted.Name}'."),
            cancellation);
    }

    private async Task<bool> TryDeleteAsync(MetadataResponse.Topic topic, CancellationToken cancellation)
    {
        // The id protects a topic that another instance has just created under the same name.
        var request = new DeleteTopicsRequest([new(null, topic.TopicId)], (int)client.Options.RequestTimeout.TotalMilliseconds);
        var response = await client.SendAsync(client.ControllerAsync, request, _ => { }, cancellation);
        return response.Responses[0].ErrorCode is ErrorCode.None or ErrorCode.UnknownTopicId;
    }

    private async Task ProtectAsync(string name, TopicKind kind, string owner, CancellationToken cancellation)
    {
        try
        {
            await _topics.SetKindAsync(name, kind, owner, cancellation);
        }
        catch (KafkaException e) // The owner works without the kind, as it does on Kafka.
        {
            LogUnprotected(client.Options.Logging.CreateLogger<OwnedTopics>(), name, kind.Name(), e.Message);
        }
    }

    [LoggerMessage(9603, LogLevel.Warning, "Topic '{Topic}' is unprotected because its kind could not be set to {Kind}: {Why}")]
    private static partial void LogUnprotected(ILogger logger, string topic, string kind, string why);
}
