using System.Collections.Immutable;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Queues;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Exchanges;

namespace ActorBroker.Core.Exchanges;

/// <summary>The queues, exchanges and bindings of all protocols, as a part of the <see cref="MetadataImage"/>.</summary>
/// <remarks>Invariants: the target of each binding exists, because the controller removes bindings first. The configs <c>exchange.*</c> of
/// an exchange's own topic show exactly its bindings to topics and actors. The journal stores these bindings as changes of the configs,
/// which older releases can read.</remarks>
internal sealed record RouteTable
{
    public static readonly RouteTable Empty = new();

    /// <summary>A binding counts once more for each this many characters, so that the limit of bindings also limits their memory.</summary>
    private const int LengthPerBinding = 256;

    public ImmutableDictionary<string, QueueImage> Queues { get; private init; } =
        ImmutableDictionary.Create<string, QueueImage>(NameComparer.Instance);

    public ImmutableDictionary<string, ExchangeImage> Exchanges { get; private init; } =
        ImmutableDictionary.Create<string, ExchangeImage>(NameComparer.Instance);

    /// <summary>All bindings, and the alternates from configs, in the order of their targets.</summary>
    private ImmutableSortedSet<Route> ByTarget { get; init; } = ImmutableSortedSet.Create<Route>(Route.Order);

    private ImmutableDictionary<string, RouteUsage> Usage { get; init; } = ImmutableDictionary<string, RouteUsage>.Empty;

    public static int WeightOf(BindingImage binding) => 1 + (binding.Length / LengthPerBinding);

    public RouteUsage UsageOf(string user) => Usage.GetValueOrDefault(user);

    /// <summary>A binding counts for the user of its target, because many users bind their queues to one exchange.</summary>
    /// <remarks>A missing target must not throw, because no broker could read a snapshot with that binding.</remarks>
    public string UserOf(Target target) => target.Kind switch
    {
        TargetKind.Queue => Queues.GetValueOrDefault(target.Name)?.User ?? "",
        TargetKind.Exchange => Exchanges.GetValueOrDefault(target.Name)?.User ?? "",
        _ => "",
    };

    /// <summary>Returns the exchange whose inbox the topic is, or null.</summary>
    public ExchangeImage? OfInbox(string topic) =>
        Exchanges.GetValueOrDefault(topic) is { HasOwnTopic: true } exchange ? exchange : OfDelayTopic(topic);

    public ExchangeImage? OfDelayTopic(string topic) => topic.StartsWith(ExchangeImage.DelayPrefix, StringComparison.Ordinal)
        && Exchanges.GetValueOrDefault(topic[ExchangeImage.DelayPrefix.Length..]) is { Delays: true } exchange ? exchange : null;

    public IEnumerable<Route> To(Target target)
    {
        for (var i = ~ByTarget.IndexOf(new(target, "", null)); i < ByTarget.Count && ByTarget[i].Target == target; i++)
            yield return ByTarget[i];
    }

    public RouteTable Apply(MetadataEvent.RoutesChanged change) => change switch
    {
        MetadataEvent.QueueDeclared(var queue) => Count(queue.User, queues: 1) with { Queues = Queues.Add(queue.Name, queue) },
        MetadataEvent.QueueDeleted(var name) => Count(Queues[name].User, queues: -1) with { Queues = Queues.Remove(name) },
        MetadataEvent.ExchangeDeclared(var exchange) => Count(exchange.User, exchanges: 1).With(exchange),
        MetadataEvent.ExchangeDeleted(var name) => Count(Exchanges[name].User, exchanges: -1).Without(name),
        MetadataEvent.BindingChanged e => WithBinding(e.Exchange, e.Binding, e.IsBound),
        _ => throw new ArgumentOutOfRangeException(nameof(change), change, "An event that this version does not know."),
    };

    /// <summary>One event deletes a topic and its durable queue, so that no image has only one of them.</summary>
    public RouteTable WithoutTopic(string topic) => Queues.GetValueOrDefault(topic) is { IsDurable: true }
        ? Apply(new MetadataEvent.QueueDeleted(topic))
        : WithConfigs(topic, ImmutableSortedDictionary<string, string>.Empty);

    /// <summary>Makes the exchange of a topic agree with the topic's configs.</summary>
    public RouteTable WithConfigs(string topic, ImmutableSortedDictionary<string, string> configs)
    {
        _ = Exchange.Read(configs, out var given); // A part of a snapshot may have the bindings before the type.
        var exchange = Exchanges.GetValueOrDefault(topic);
        if (given is null && exchange is not { HasOwnTopic: true }) return this;
        exchange ??= new ExchangeImage(
            topic, QueueNames.DefaultHost, topic, given!.Type, Alternate: null, IsDurable: true, AutoDelete: false, IsInternal: false,
            Delays: false, User: "", Declaration: "").With(ExchangeOrigins.None);
        exchange = exchange.With(given is null ? exchange.Origins & ~ExchangeOrigins.Topic : exchange.Origins | ExchangeOrigins.Topic);
        var table = exchange.IsDeclared
            ? With(exchange)
            : WithAlternate(exchange with { Type = given?.Type ?? exchange.Type }, given?.Alternate);
        if (exchange.Origins == ExchangeOrigins.None) return table.Without(topic);

        var added = (given?.Bindings ?? []).Select(BindingImage.Of).ToHashSet();
        foreach (var binding in exchange.Bindings)
            if (binding.Target.FitsConfigs && !added.Remove(binding)) table = table.WithBinding(topic, binding, isBound: false);
        return added.Aggregate(table, (next, binding) => next.WithBinding(topic, binding, isBound: true));
    }

    /// <summary>The events of a snapshot that come before the topics.</summary>
    public IEnumerable<MetadataEvent> Declarations() =>
    [
        .. Queues.Values.OrderBy(q => q.Name, StringComparer.Ordinal).Select(q => new MetadataEvent.QueueDeclared(q)),
        .. Exchanges.Values.Where(e => e.IsDeclared).OrderBy(e => e.Name, StringComparer.Ordinal)
            .Select(e => new MetadataEvent.ExchangeDeclared(e.AsDeclared())),
    ];

    /// <summary>The events of a snapshot that come after the configs.</summary>
    public IEnumerable<MetadataEvent> BindingsBesideConfigs() => ByTarget
        .Where(route => !Exchanges[route.Exchange].ShowsInConfigs(route.Target))
        .Select(route => new MetadataEvent.BindingChanged(route.Exchange, route.Binding!, IsBound: true));

    private RouteTable With(ExchangeImage exchange) => this with { Exchanges = Exchanges.SetItem(exchange.Name, exchange) };

    private RouteTable Without(string name) =>
        Exchanges[name].Bindings.Aggregate(this, (table, binding) => table.Indexed(name, binding, isBound: false)) with
        {
            Exchanges = Exchanges.Remove(name),
        };

    private RouteTable WithAlternate(ExchangeImage exchange, string? name)
    {
        var routes = exchange.Alternate is { } before ? ByTarget.Remove(new(before, exchange.Name, null)) : ByTarget;
        exchange = exchange with { Alternate = name is null ? null : Target.Parse(name) };
        return With(exchange) with { ByTarget = exchange.Alternate is { } now ? routes.Add(new(now, exchange.Name, null)) : routes };
    }

    private RouteTable WithBinding(string name, BindingImage binding, bool isBound)
    {
        var exchange = Exchanges[name];
        var bindings = isBound ? exchange.Bindings.Add(binding) : exchange.Bindings.Remove(binding);
        Invariant.Holds(bindings.Count != exchange.Bindings.Count);
        return Indexed(name, binding, isBound).With(exchange.With(bindings));
    }

    private RouteTable Indexed(string exchange, BindingImage binding, bool isBound)
    {
        var route = new Route(binding.Target, exchange, binding);
        var counted = Count(UserOf(binding.Target), bindings: isBound ? WeightOf(binding) : -WeightOf(binding));
        return counted with { ByTarget = isBound ? ByTarget.Add(route) : ByTarget.Remove(route) };
    }

    private RouteTable Count(string user, int queues = 0, int exchanges = 0, int bindings = 0)
    {
        var before = UsageOf(user);
        var now = new RouteUsage(before.Queues + queues, before.Exchanges + exchanges, before.Bindings + bindings);
        return this with { Usage = now == default ? Usage.Remove(user) : Usage.SetItem(user, now) };
    }

    /// <param name="Binding">The binding, or null if the target is the exchange's alternate.</param>
    internal sealed record Route(Target Target, string Exchange, BindingImage? Binding)
    {
        public static readonly Comparer<Route> Order = Comparer<Route>.Create(static (a, b) =>
        {
            var order = string.CompareOrdinal(a.Target.Name, b.Target.Name);
            if (order == 0) order = a.Target.Kind - b.Target.Kind;
            if (order == 0) order = string.CompareOrdinal(a.Exchange, b.Exchange);
            if (order == 0) order = (a.Binding is not null).CompareTo(b.Binding is not null);
            return order != 0 || a.Binding is null ? order : BindingImage.Order.Compare(a.Binding, b.Binding);
        });
    }
}

/// <summary>What counts for the limits of one user.</summary>
internal readonly record struct RouteUsage(int Queues, int Exchanges, int Bindings);
