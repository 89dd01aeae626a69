using ActorBroker.Core.Metadata;
using ActorBroker.Core.Routing;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Core.Queues;

/// <summary>Finds the targets of a message in an exchange or in the default exchange. Not thread-safe.</summary>
internal sealed class QueueRoutes
{
    private readonly ExchangeRouter _router = new();
    private readonly List<Target> _targets = [];
    private readonly HashSet<TopicId> _seen = [];

    /// <summary>A name may need a hash, and a publisher mostly repeats its key.</summary>
    private (string? Host, string? Label, string Name) _last;

    /// <summary>Why the last message must be refused, or null. Such a message has no targets.</summary>
    public string? Problem { get; private set; }

    /// <param name="exchange">The exchange, or null for the default exchange, whose routing keys are the labels of queues.</param>
    /// <returns>Each target once. The list is valid until the next call.</returns>
    public List<Target> Find(MetadataImage image, string host, ExchangeImage? exchange, ReadOnlySpan<string> keys, in RecordView record)
    {
        Problem = null;
        if (exchange is not null) return Checked(_router.Route(image, exchange, keys[0], record, keys[1..]), image, keys.Length);
        _targets.Clear();
        _seen.Clear();
        foreach (var key in keys)
            if (image.Queue(NameOf(host, key)) is { } queue && _seen.Add(queue.Id)) _targets.Add(new(TargetKind.Queue, queue.Name));
        return _targets;
    }

    private List<Target> Checked(List<Target> targets, MetadataImage image, int keys)
    {
        if (_router.WasTooCostly) Problem = ExchangeRouter.TooCostly;
        for (var i = 0; keys > 1 && i < targets.Count; i++)
            if (targets[i].Kind is TargetKind.Topic && image.Routes.OfInbox(targets[i].Name) is not null)
                Problem = "a message delayed by an exchange can have only one routing key";
        if (Problem is not null) targets.Clear();
        return targets;
    }

    private string NameOf(string host, string label) =>
        (_last.Host == host && _last.Label == label ? _last : _last = (host, label, QueueNames.Of(host, label))).Name;
}
