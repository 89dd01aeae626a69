using ActorBroker.Core.Configs;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Kinds;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Sinks;

/// <summary>The controller's rules for sinks. A name belongs to one sink in the cluster, because it is also that of a folder.</summary>
internal sealed class SinkRules : IControllerRules
{
    /// <summary>These limits bound the memory that batches need on a broker.</summary>
    public const int MaxPerTopic = 16, MaxInCluster = 256;

    /// <summary>The most characters in the options of one sink.</summary>
    private const int MaxOptionsLength = 8192;

    public Decision? Decide(ClusterState state, ControllerCommand command, ControllerPolicy policy) =>
        command is ControllerCommand.ChangeSink change ? Change(state.Image, change, policy.Settings) : null;

    private static Decision Change(MetadataImage image, ControllerCommand.ChangeSink command, BrokerSettings settings)
    {
        var result = Check(image, command, settings, out var change);
        return new(result.IsOk && change is not null ? [change] : [], new ControllerCommand.ChangeSink.Answer(result));
    }

    private static ApiResult Check(
        MetadataImage image, ControllerCommand.ChangeSink command, BrokerSettings settings, out MetadataEvent? change)
    {
        change = null;
        if (image.Topic(command.Topic) is not { } topic)
            return new(ErrorCode.UnknownTopicOrPartition, $"Topic '{command.Topic}' does not exist.");
        // The client's permissions were checked for the topic of the command, so a sink of another topic must stay untouched.
        var current = image.SinksOf(topic.Id).FirstOrDefault(sink => sink.Name == command.Name);
        switch (command.Operation)
        {
            case SinkOperation.Create or SinkOperation.Update when current is not null && HasOptionsOf(current, command):
            case SinkOperation.Delete when current is null:
                return ApiResult.Ok;
            case SinkOperation.Create:
                change = new MetadataEvent.SinkChanged(new(command.NewId, command.Name, topic.Id, Revision: 0, command.Options));
                return CheckNew(image, topic, command.Name) is { IsOk: false } refusal ? refusal : CheckOptions(image, command, settings);
            case SinkOperation.Update when current is null:
                return new(ErrorCode.ResourceNotFound, $"Topic '{topic.Name}' has no sink '{command.Name}'.");
            case SinkOperation.Update:
                change = new MetadataEvent.SinkChanged(current with { Revision = current.Revision + 1, Options = command.Options });
                return CheckOptions(image, command, settings);
            case SinkOperation.Delete:
                change = new MetadataEvent.SinkDeleted(command.Name);
                return ApiResult.Ok;
            default:
                return new(ErrorCode.InvalidRequest, $"Unknown sink operation {command.Operation}.");
        }
    }

    private static bool HasOptionsOf(SinkImage sink, ControllerCommand.ChangeSink command) =>
        sink.Options.Count == command.Options.Count && command.Options.All(sink.Options.Contains);

    private static ApiResult CheckNew(MetadataImage image, TopicImage topic, string name) =>
        // The message does not name the other sink's topic, because the client may lack the permission to describe it.
        image.Sink(name) is not null ? new(ErrorCode.DuplicateResource, $"Sink '{name}' already exists.")
        : image.SinksOf(topic.Id).Length >= MaxPerTopic ? new(ErrorCode.PolicyViolation, $"A topic can have at most {MaxPerTopic} sinks.")
        : image.Sinks.ByName.Count >= MaxInCluster ? new(ErrorCode.PolicyViolation, $"A cluster can have at most {MaxInCluster} sinks.")
        : TopicKindRules.Check(image, topic.Name, TopicOperation.AddSink, ErrorCode.PolicyViolation);

    private static ApiResult CheckOptions(MetadataImage image, ControllerCommand.ChangeSink command, BrokerSettings settings)
    {
        if (command.Options.Sum(option => option.Key.Length + option.Value.Length) > MaxOptionsLength)
            return new(ErrorCode.InvalidConfig, $"Sink options must not exceed {MaxOptionsLength} characters in total.");
        var problem = Sink.Read(command.Name, command.Options, out var sink) ?? ProblemWithTargets(image, command.Topic, sink!, settings);
        return problem is null ? ApiResult.Ok : new(ErrorCode.InvalidConfig, problem);
    }

    private static string? ProblemWithTargets(MetadataImage image, string topic, Sink sink, BrokerSettings settings)
    {
        if (sink.Bucket is not null && !image.Allows(MetadataVersion.V8))
            return VersionGate.Requires(MetadataVersion.V8, "A sink that writes to object storage").Message;
        if (sink.Subjects.Count > 0 && !image.Allows(MetadataVersion.V9))
            return VersionGate.Requires(MetadataVersion.V9, "A sink with typed columns").Message;
        if (SinkPolicy.ProblemWith(sink, settings) is { } forbidden) return $"Sink '{sink.Name}' is not allowed: {forbidden}.";
        if (sink.DeadLetterTopic is not { } deadLetterTopic) return null;
        if (deadLetterTopic == topic) return $"Sink '{sink.Name}' can't use its source topic '{topic}' as its dead-letter topic.";
        return DeadLetterTopic.ProblemWith(deadLetterTopic, image) is { } problem
            ? $"Can't use '{deadLetterTopic}' as a dead-letter topic: {problem}. "
                + $"Create a topic with {TopicConfigs.AcceptsDeadLetters}=true first."
            : null;
    }
}
