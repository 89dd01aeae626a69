using System.Collections.Immutable;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Sinks;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Controller;

/// <summary>Checks the sinks of a topic. A name belongs to one sink in the cluster, because it is also that of a group and a
/// folder.</summary>
internal static class SinkRules
{
    /// <summary>These limits bound the memory that batches need on a broker.</summary>
    public const int MaxPerTopic = 16, MaxInCluster = 256;

    /// <summary>Kafka clients can't read a longer config.</summary>
    private const int MaxLength = short.MaxValue;

    /// <param name="topic">The topic, which need not exist yet.</param>
    /// <param name="changes">The changes of the topic's configs. A null value deletes the key.</param>
    public static Verdict Check(
        MetadataImage image, string topic, ImmutableSortedDictionary<string, string?> changes, BrokerSettings settings)
    {
        if (changes.GetValueOrDefault(Sink.ConfigKey) is not { Length: > 0 } value) return Verdict.Ok;
        if (VersionGate.Needs(image, MetadataVersion.V3, "A sink") is { IsOk: false } tooOld) return tooOld;
        if (TopicImage.IsInternalName(topic)) return Refuse($"{topic} is internal, so it can't have a sink.");
        var texts = ConfigRule.Elements(value);
        if (texts.Length > MaxPerTopic || value.Length > MaxLength)
            return Refuse($"A topic has at most {MaxPerTopic} sinks, with {MaxLength} characters together.");
        var names = NamesOf(image, except: topic);
        var before = Sink.TextsOf(image, topic);
        foreach (var text in texts)
        {
            if (Sink.Read(text, out var sink) is { } problem) return Refuse(problem);
            // The message does not name the other topic, because the client may lack the right to describe it.
            if (!names.Add(sink!.Name)) return Refuse($"There is already a sink {sink.Name}.");
            // An existing sink may have lost its target, which must not prevent the removal of another sink.
            if (!before.Contains(text) && ProblemWithTargets(image, topic, sink, settings) is { } why) return Refuse(why);
        }
        return names.Count > MaxInCluster ? Refuse($"A cluster has at most {MaxInCluster} sinks.") : Verdict.Ok;
    }

    private static HashSet<string> NamesOf(MetadataImage image, string except) =>
    [
        .. image.Configs.Where(configs => configs.Key.Type == ConfigResourceType.Topic && configs.Key.Name != except)
            .SelectMany(configs => Sink.TextsOf(image, configs.Key.Name)).Select(Sink.NameIn),
    ];

    private static string? ProblemWithTargets(MetadataImage image, string topic, Sink sink, BrokerSettings settings)
    {
        if (SinkPolicy.ProblemWith(sink, settings) is { } forbidden) return $"The sink {sink.Name} is not allowed: {forbidden}.";
        if (sink.DeadLetterTopic is not { } letters) return null;
        if (letters == topic) return $"The sink {sink.Name} reads {topic}, so its dead letters need another topic.";
        return DeadLetterTopic.ProblemWith(letters, image) is { } problem
            ? $"'{letters}' can't get dead letters: {problem}. First create a topic with {TopicConfigs.AcceptsDeadLetters}=true."
            : null;
    }

    private static Verdict Refuse(string why) => new(ErrorCode.InvalidConfig, why);
}
