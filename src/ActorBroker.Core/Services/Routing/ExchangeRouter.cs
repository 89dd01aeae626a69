using ActorBroker.Core.Metadata;
using ActorBroker.Protocol.Exchanges;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Core.Routing;

/// <summary>
/// Resolves a record's targets, following exchange-to-exchange bindings. Each exchange and target is visited once, so cycles are harmless.
/// A result is valid until the next call. Not thread-safe.
/// </summary>
/// <remarks>No record circulates through inboxes. A record from a delay topic enters no other inbox. A record from an exchange's own topic
/// enters another such topic only by a binding to that topic, among which the controller refuses circles.</remarks>
internal sealed class ExchangeRouter
{
    public const string TooCostly = "matching the routing keys against the wildcard bindings takes too many steps";

    /// <summary>Many wildcards and many keys multiply the work, so a small message could hold a thread for minutes.</summary>
    private const int MaxSteps = 500_000;

    private readonly BindingSearch _search = new();
    private readonly List<ExchangeImage> _exchanges = [];
    private readonly HashSet<Target> _seen = [];
    private readonly List<Target> _targets = [];

    private enum Source
    {
        Publisher,
        OwnTopic,
        DelayTopic,

        /// <summary>A delay topic, in which the record has waited again for one of its targets.</summary>
        Deferred,
    }

    /// <summary>The work of the last search.</summary>
    public long Steps => MaxSteps - _search.StepsLeft;

    /// <summary>True if the last search has given up and returned no targets. The caller must reject or keep the record.</summary>
    public bool WasTooCostly => _search.StepsLeft < 0;

    /// <summary>The routing key: the header <see cref="Exchange.RoutingKeyHeader"/>, or else the record's key.</summary>
    public static ReadOnlySpan<byte> KeyOf(scoped in RecordView record)
    {
        var key = record.Key;
        foreach (var header in record.Headers)
            if (header.Key.SequenceEqual("ab-routing-key"u8)) key = header.Value;
        return key.Length > Exchange.MaxKeyBytes ? [] : key;
    }

    /// <summary>Returns the queues and topics for a publisher's record. An exchange that must delay the record
    /// yields its inbox in place of its bindings.</summary>
    /// <param name="moreKeys">Further routing keys. An alternate gets the record only if none of the keys matches.</param>
    public List<Target> Route(
        MetadataImage image, ExchangeImage exchange, ReadOnlySpan<char> key, in RecordView record,
        ReadOnlySpan<string> moreKeys = default) => Walk(image, exchange, Source.Publisher, key, moreKeys, record);

    /// <summary>Returns the queues and topics for a record from an inbox of the exchange.</summary>
    public List<Target> Forward(MetadataImage image, ExchangeImage exchange, string inbox, ReadOnlySpan<char> key, in RecordView record) =>
        Walk(image, exchange, inbox == exchange.Name ? Source.OwnTopic : Source.DelayTopic, key, [], record);

    /// <summary>Returns the target of a record from a delay topic that was routed to it before, or nothing if it is no longer bound. The
    /// search follows every alternate, because a binding that was added since then must not take the record away.</summary>
    public List<Target> ForwardAgain(
        MetadataImage image, ExchangeImage exchange, Target target, ReadOnlySpan<char> key, in RecordView record)
    {
        var isBound = Walk(image, exchange, Source.Deferred, key, [], record).Contains(target);
        _targets.Clear();
        if (isBound) _targets.Add(target);
        return _targets;
    }

    private List<Target> Walk(
        MetadataImage image, ExchangeImage first, Source source, ReadOnlySpan<char> key, ReadOnlySpan<string> moreKeys,
        in RecordView record)
    {
        _targets.Clear();
        _seen.Clear();
        _search.StepsLeft = MaxSteps;
        _seen.Add(new(TargetKind.Exchange, first.Name));
        _exchanges.Add(first);
        for (var i = 0; i < _exchanges.Count && !WasTooCostly; i++)
        {
            var exchange = _exchanges[i];
            if (exchange.Delays && source is Source.Publisher or Source.OwnTopic && HasDelay(record))
            {
                Add(image, new(TargetKind.Topic, exchange.DelayTopic!));
                continue;
            }
            var found = Match(exchange, key, moreKeys, record);
            if ((found.Count == 0 || source == Source.Deferred) && exchange.EffectiveAlternate() is { } alternate) found.Add(alternate);
            if (source == Source.Publisher && exchange.HasOwnTopic && InboxDelays(image, exchange, record))
            {
                Add(image, new(TargetKind.Topic, exchange.Name));
                continue;
            }
            var entersInboxes = source == Source.Publisher || (source == Source.OwnTopic && i == 0);
            foreach (var target in found) Add(image, Resolve(image, target, entersInboxes));
        }
        _exchanges.Clear(); // An idle router must not keep old bindings in memory.
        if (WasTooCostly) _targets.Clear();
        return _targets;
    }

    private List<Target> Match(ExchangeImage exchange, ReadOnlySpan<char> key, ReadOnlySpan<string> moreKeys, in RecordView record)
    {
        var found = _search.Found;
        found.Clear();
        var index = BindingIndex.Of(exchange);
        index.Find(exchange.Type, key, record, _search);
        if (exchange.Type is ExchangeType.Direct or ExchangeType.Topic && !moreKeys.IsEmpty)
        {
            // Each key may match all bindings, so the list would grow with the product of both numbers.
            var distinct = found.ToHashSet();
            foreach (var other in moreKeys)
            {
                var count = found.Count;
                index.Find(exchange.Type, other, record, _search);
                if ((_search.StepsLeft -= found.Count - count + 1) < 0) break;
                for (var i = count; i < found.Count; i++)
                    if (distinct.Add(found[i])) found[count++] = found[i];
                found.RemoveRange(count, found.Count - count);
            }
        }
        return found;
    }

    private void Add(MetadataImage image, Target target)
    {
        if (!_seen.Add(target)) return;
        if (target.Kind != TargetKind.Exchange) _targets.Add(target);
        else if (image.Exchange(target.Name) is { } next) _exchanges.Add(next);
    }

    /// <summary>A bound topic may belong to a queue or to an exchange.</summary>
    private static Target Resolve(MetadataImage image, Target target, bool entersInboxes) =>
        target.Kind != TargetKind.Topic ? target
        : image.Queue(target.Name) is { IsDurable: true } ? target with { Kind = TargetKind.Queue }
        : !entersInboxes && image.Exchange(target.Name) is { HasOwnTopic: true } ? target with { Kind = TargetKind.Exchange }
        : target;

    /// <summary>True if the exchange's own topic would delay the record.</summary>
    private static bool InboxDelays(MetadataImage image, ExchangeImage exchange, in RecordView record) =>
        image.ConfigsOf(ConfigResource.Topic(exchange.Name)).TryGetValue(DeliveryHeaders.DelayConfig, out var delay)
        && delay != "-1" && (delay != "0" || HasDelay(record));

    private static bool HasDelay(in RecordView record)
    {
        foreach (var header in record.Headers)
            if (header.Key.SequenceEqual("ab-deliver-after"u8)) return true;
        return false;
    }
}
