using System.Collections.Immutable;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Controller;

/// <summary>A command sent to the controller. Each command declares its response type as a nested type.</summary>
[MessageFamily]
internal abstract partial record ControllerCommand
{
    /// <summary>Creates topics. An invalid topic does not prevent the others.</summary>
    [Message("create-topics")]
    public sealed record CreateTopics(ImmutableArray<NewTopic> Topics, bool ValidateOnly = false) : ControllerCommand
    {
        /// <summary>The roles of those topics that are managed or auto-created.</summary>
        [Tag(0)]
        public ImmutableArray<NamedRole> Roles { get; init; } = [];

        [Message("create-topics")]
        public sealed record Answer(ImmutableArray<TopicResult> Topics) : ControllerResponse;
    }

    [Message("delete-topics")]
    public sealed record DeleteTopics(ImmutableArray<TopicRef> Topics) : ControllerCommand
    {
        [Message("delete-topics")]
        public sealed record Answer(ImmutableArray<TopicResult> Topics) : ControllerResponse;
    }

    [Message("create-partitions")]
    public sealed record CreatePartitions(ImmutableArray<MorePartitions> Topics, bool ValidateOnly = false) : ControllerCommand
    {
        /// <summary>True if the request is marked as that of the topics' owner.</summary>
        [Tag(0)]
        public bool AsOwner { get; init; }

        [Message("create-partitions")]
        public sealed record Answer(ImmutableArray<TopicResult> Topics) : ControllerResponse;
    }

    [Message("change-configs")]
    public sealed record ChangeConfigs(ImmutableArray<ConfigChange> Resources, bool ValidateOnly = false) : ControllerCommand
    {
        [Message("change-configs")]
        public sealed record Answer(ImmutableArray<ConfigResult> Resources) : ControllerResponse;
    }

    /// <summary>Sets the kind of a topic, or removes it with <see cref="TopicKind.Plain"/>.</summary>
    [Message("change-topic-kind")]
    public sealed record ChangeTopicKind(string Topic, TopicKind Kind, string Owner) : ControllerCommand
    {
        [Message("change-topic-kind")]
        public sealed record Answer(ApiResult Result) : ControllerResponse;
    }

    /// <param name="NewId">A random id for a new sink.</param>
    [Message("change-sink")]
    public sealed record ChangeSink(
        SinkOperation Operation, string Name, string Topic, TopicId NewId, ImmutableSortedDictionary<string, string> Options)
        : ControllerCommand
    {
        [Message("change-sink")]
        public sealed record Answer(ApiResult Result) : ControllerResponse;
    }

    /// <summary>Allocates a block of producer ids for one broker.</summary>
    [Message("allocate-producer-ids")]
    public sealed record AllocateProducerIds(BrokerId Broker, int Count) : ControllerCommand
    {
        [Message("allocate-producer-ids")]
        public sealed record Answer(long First, int Count) : ControllerResponse;
    }
}

/// <summary>A command that changes nothing, but must not be answered from the state of a controller that has been replaced. The controller
/// responds only after a majority of the voters has confirmed that it still leads.</summary>
internal interface ILinearizableRead;

/// <summary>The controller's answer to a command.</summary>
[MessageFamily]
internal abstract partial record ControllerResponse;

/// <summary>The events that follow from a command, to be committed and applied in this order, and its answer.</summary>
internal sealed record Decision(ImmutableArray<MetadataEvent> Events, ControllerResponse Answer);

/// <summary>The result for one topic, partition or resource of a command.</summary>
/// <param name="Message">A sentence that says what to do, or null if there is no error.</param>
internal readonly record struct ApiResult(ErrorCode Error, string? Message)
{
    public static readonly ApiResult Ok = new(ErrorCode.None, null);

    public bool IsOk => Error == ErrorCode.None;
}

/// <param name="Id">The random id that the sender has chosen.</param>
/// <param name="Partitions">The number of partitions, or -1 for the broker's default.</param>
/// <param name="ReplicationFactor">The number of replicas, or -1 for the broker's default.</param>
/// <param name="Assignment">The replicas of each partition by its index. If it is empty, the controller chooses the replicas.</param>
internal sealed record NewTopic(
    string Name, TopicId Id, int Partitions, int ReplicationFactor,
    ImmutableSortedDictionary<int, ImmutableArray<BrokerId>> Assignment,
    ImmutableArray<KeyValuePair<string, string?>> Configs)
{
    /// <summary>A topic with the broker's defaults for everything else.</summary>
    public static NewTopic Named(
        string name, TopicId id, int partitions = -1, int replicationFactor = -1,
        params KeyValuePair<string, string?>[] configs) =>
        new(
            name, id, partitions, replicationFactor, ImmutableSortedDictionary<int, ImmutableArray<BrokerId>>.Empty,
            [.. configs]);
}

internal sealed record NamedRole(string Topic, TopicRole Role);

/// <summary>A topic by its name, or by its id where the name is null.</summary>
internal readonly record struct TopicRef(string? Name, TopicId Id);

/// <param name="Count">The new number of partitions.</param>
/// <param name="Assignment">The replicas of each new partition in order. If it is default, the controller chooses the replicas.</param>
internal sealed record MorePartitions(string Topic, int Count, ImmutableArray<ImmutableArray<BrokerId>> Assignment);

/// <param name="Name">The name, or null if the command named the topic by an unknown id.</param>
/// <param name="Topic">The topic after the command, or before its deletion. It is null after an error.</param>
internal sealed record TopicResult(string? Name, TopicId Id, ApiResult Result, TopicImage? Topic = null)
{
    /// <summary>The topic without the health of its partitions, which no answer carries to another broker.</summary>
    public TopicImage? Topic { get; init; } = Topic is null || Topic.Partitions.All(p => p.Health.IsHealthy)
        ? Topic
        : Topic with { Partitions = [.. Topic.Partitions.Select(p => p with { Health = PartitionHealth.Healthy })] };
}

internal readonly record struct ConfigEdit(string Key, ConfigOperation Operation, string? Value);

/// <param name="Replace">True if the other keys get their defaults (AlterConfigs), false if they stay (IncrementalAlterConfigs).</param>
internal sealed record ConfigChange(ConfigResource Resource, ImmutableArray<ConfigEdit> Edits, bool Replace);

internal sealed record ConfigResult(ConfigResource Resource, ApiResult Result);
