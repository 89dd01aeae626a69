using ActorBroker.Core.Configs;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Kinds;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Security.Sasl;
using ActorBroker.Core.Sinks;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Mirroring;

/// <summary>Selects what a restore creates besides topics. For single topics that is only their own exchanges, bindings and sinks, and for
/// a renamed topic it is nothing.</summary>
/// <param name="image">This cluster's current metadata.</param>
internal sealed class RestoredDefinitions(RestorePlan plan, RestoreSettings settings, MetadataImage image)
{
    private readonly CopiedDefinitions _missing = new(plan.Source, image);
    private readonly HashSet<string> _topics = settings.NewName is null ? [.. plan.Topics.Select(topic => topic.Name)] : [];

    /// <summary>Returns what must exist before the topics.</summary>
    /// <param name="secret">See <see cref="CopiedDefinitions.Settings"/>.</param>
    public IEnumerable<Definition> BeforeTopics(ScramCredential secret) =>
    [
        .. settings.IsWholeCluster ? _missing.Settings(secret).Concat(_missing.Policies(_ => true)) : [],
        .. _missing.Exchanges(IsRestored),
    ];

    /// <summary>Returns the bindings that should exist as soon as the topics do. Without them, a publisher's messages would be dropped as
    /// unroutable, instead of being rejected until the restore is complete.</summary>
    public IEnumerable<Definition> AfterTopics() => _missing.Bindings(
        (exchange, target) => IsWanted(exchange, target) && !HasRunningInbox(exchange.Name), _missing.Exists, new());

    /// <summary>Returns the sinks, the groups' dead-letter topics, and the bindings that would stall a running exchange until the records
    /// are complete.</summary>
    /// <param name="findings">Receives what can't be restored on this cluster. The result is the same before the topics exist.</param>
    public List<Definition> AfterRecords(BrokerSettings broker, Func<TopicId> newId, Findings findings) =>
    [
        .. _missing.Bindings(IsWanted, WillExist, findings),
        .. Sinks(broker, newId, findings),
        .. settings.IsWholeCluster ? _missing.DeadLetterTopics(_topics.Contains, findings) : [],
    ];

    private bool IsWanted(ExchangeImage exchange, Target target) => IsRestored(exchange) || IsRestored(target);

    private bool HasRunningInbox(string name) => image.Exchange(name) is { } exchange
        && ((exchange.HasOwnTopic && image.MirrorOf(name) is null) || (exchange.DelayTopic is { } inbox && image.MirrorOf(inbox) is null));

    private bool IsRestored(ExchangeImage exchange) =>
        settings.IsWholeCluster || (exchange.HasOwnTopic && _topics.Contains(exchange.Name)) || _topics.Contains(exchange.DelayTopic ?? "");

    private bool IsRestored(Target target) => target.Kind is TargetKind.Exchange
        ? plan.Source.Exchange(target.Name) is { } exchange && IsRestored(exchange)
        : _topics.Contains(target.Name);

    private bool WillExist(Target target) => IsRestored(target) || _missing.Exists(target);

    private IEnumerable<Definition> Sinks(BrokerSettings broker, Func<TopicId> newId, Findings findings)
    {
        foreach (var topic in plan.Topics.Where(topic => _topics.Contains(topic.Name)))
        {
            foreach (var sink in plan.Source.SinksOf(topic.Id))
            {
                if (image.Sink(sink.Name) is { } existing && existing.Topic == image.Topic(topic.Name)?.Id) continue;
                if (ProblemWith(sink, broker) is { } problem) findings.Warn($"Skipping sink '{sink.Name}': {problem.TrimEnd('.')}.");
                else
                    yield return new(
                        $"sink '{sink.Name}'",
                        new ControllerCommand.ChangeSink(SinkOperation.Create, sink.Name, topic.Name, newId(), sink.Options));
            }
        }
    }

    private string? ProblemWith(SinkImage stored, BrokerSettings broker)
    {
        if (image.Sink(stored.Name) is not null) return "another topic has a sink with that name";
        if (Sink.Read(stored.Name, stored.Options, out var sink) is { } invalid) return invalid;
        if (SinkPolicy.ProblemWith(sink!, broker) is { } forbidden) return forbidden;
        return sink!.DeadLetterTopic is { } topic && !_topics.Contains(topic) && DeadLetterTopic.ProblemWith(topic, image) is { } unusable
            ? $"its dead-letter topic '{topic}' can't be used, because {unusable}"
            : null;
    }
}
