using System.Collections.Immutable;
using System.Globalization;
using ActorBroker.Controller;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Kinds;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Schemas;
using ActorBroker.Modules;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.SchemaRegistry.Rules;
using Microsoft.Extensions.Logging;

namespace ActorBroker.SchemaRegistry.Storage;

/// <summary>Creates or takes over the registry's topic. That happens only at the first change, so that a mirror or a restore can create
/// the topic instead.</summary>
internal sealed class RegistryTopic(BrokerParts parts, IController controller, ILogger log)
{
    /// <summary>The largest schema must fit, even if JSON escapes each of its characters.</summary>
    private const int MaxBatchBytes = 16 << 20;

    /// <summary>Brokers read the whole log when they start, and the active segment is never compacted.</summary>
    private const int SegmentBytes = 64 << 20;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    private readonly InternalReplication _replication =
        SchemaTopicRules.ReplicationOf(BrokerConfigs.SchemaRegistryTopic.Of(parts.Options.Settings), parts.Options.Settings);
    private readonly TopicIds _ids = new(parts.Environment.NewId);

    public string Name => _replication.Topic;

    /// <summary>Asks the controller if this broker doesn't know the topic, because another broker may just have created it.</summary>
    public async Task<bool> ExistsAsync(CancellationToken cancellation)
    {
        if (parts.Metadata.Current.Topic(Name) is not null) return true;
        var probe = new ControllerCommand.CreateTopics([NewTopic.Named(Name, _ids.Next(), 1, 1, [])], ValidateOnly: true);
        var answer = await AskAsync<ControllerCommand.CreateTopics.Answer>(probe, cancellation).ConfigureAwait(false);
        return answer.Topics[0].Result.Error is ErrorCode.TopicAlreadyExists;
    }

    /// <summary>Makes the topic exist with the kind <see cref="TopicKind.Schemas"/>.</summary>
    /// <exception cref="RegistryException">The topic is a mirror's read-only copy, or the controller has rejected the change.</exception>
    public async Task EnsureWritableAsync(CancellationToken cancellation)
    {
        var image = parts.Metadata.Current;
        if (MirroredTopics.Rejection(image, Name, "change the schema registry") is { } mirrored)
            throw new RegistryException(RegistryError.NotPermitted, mirrored);
        var kind = image.RoleOf(Name).Kind;
        if (kind is TopicKind.Schemas) return;
        if (!image.Allows(MetadataVersion.V9)) Require(VersionGate.Requires(MetadataVersion.V9, "The schema registry"));
        if (kind is not TopicKind.Plain) Require(new(ErrorCode.InvalidTopicException, $"Its kind is {kind.Name()}."));
        if (image.Topic(Name) is { } topic) await AdoptAsync(image, topic, cancellation).ConfigureAwait(false);
        else await CreateAsync(image, cancellation).ConfigureAwait(false);
    }

    private async Task CreateAsync(MetadataImage image, CancellationToken cancellation)
    {
        var replicas = Math.Clamp(Placement.UsableBrokers(image), 1, _replication.Replicas);
        var topic = NewTopic.Named(Name, _ids.Next(), 1, replicas, [.. ConfigsFor(replicas)]);
        var command = new ControllerCommand.CreateTopics([topic]) { Roles = [new(Name, new(TopicKind.Schemas, ""))] };
        var result = (await AskAsync<ControllerCommand.CreateTopics.Answer>(command, cancellation).ConfigureAwait(false)).Topics[0].Result;
        // Another broker was faster, or a broker has just failed. The caller tries again.
        if (result.Error is not (ErrorCode.TopicAlreadyExists or ErrorCode.InvalidReplicationFactor)) Require(result);
    }

    /// <summary>The topic comes from another registry, usually through a mirror, or a consumer has auto-created it.</summary>
    private async Task AdoptAsync(MetadataImage image, TopicImage topic, CancellationToken cancellation)
    {
        var resource = ConfigResource.Topic(Name);
        var own = image.ConfigsOf(resource);
        var defaults = ConfigsFor(topic.ReplicationFactor)
            .Where(config => config.Key != TopicConfigs.MinInSyncReplicas || !own.ContainsKey(config.Key));
        var configs = TopicKindRules.Complete(TopicKind.Schemas, defaults.ToImmutableSortedDictionary());
        var change = new ConfigChange(resource, [.. configs.Select(c => new ConfigEdit(c.Key, ConfigOperation.Set, c.Value))], false);
        var changed = await AskAsync<ControllerCommand.ChangeConfigs.Answer>(new ControllerCommand.ChangeConfigs([change]), cancellation)
            .ConfigureAwait(false);
        Require(changed.Resources[0].Result);
        var command = new ControllerCommand.ChangeTopicKind(Name, TopicKind.Schemas, "");
        Require((await AskAsync<ControllerCommand.ChangeTopicKind.Answer>(command, cancellation).ConfigureAwait(false)).Result);
        Log.Adopted(log, Name);
    }

    private KeyValuePair<string, string?>[] ConfigsFor(int replicas) =>
    [
        new(TopicConfigs.MaxMessageBytes, Text(MaxBatchBytes)),
        new(TopicConfigs.SegmentBytes, Text(SegmentBytes)),
        new(TopicConfigs.MinInSyncReplicas, Text(Math.Min(_replication.MinInSync ?? 1, replicas))),
        // Every broker writes to the topic, and their clocks may differ.
        new(TopicConfigs.MessageTimestampType, "LogAppendTime"),
    ];

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);

    private void Require(ApiResult result)
    {
        if (!result.IsOk)
            throw new RegistryException(RegistryError.StoreError, $"Can't store schemas in topic '{Name}'. {result.Message}");
    }

    private async Task<T> AskAsync<T>(ControllerCommand command, CancellationToken cancellation)
        where T : ControllerResponse => (T)await controller.AskAsync(command, Timeout).WaitAsync(cancellation).ConfigureAwait(false);
}
