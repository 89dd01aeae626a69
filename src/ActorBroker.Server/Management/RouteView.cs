using System.Text.Json.Nodes;
using ActorBroker.Amqp.Management;
using ActorBroker.Amqp.Messages;
using ActorBroker.Amqp.Topology;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol.Exchanges;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Management;

/// <summary>An exchange as AMQP clients declare it.</summary>
internal sealed record ExchangeView(
    string Host, string Name, string Type, bool IsDurable = true, bool AutoDelete = false, bool IsInternal = false, string Declaration = "",
    string? Policy = null)
{
    public JsonObject ToJson() => new()
    {
        ["name"] = Name,
        ["vhost"] = Host,
        ["type"] = Type,
        ["durable"] = IsDurable,
        ["auto_delete"] = AutoDelete,
        ["internal"] = IsInternal,
        ["arguments"] = DeclaredArguments.Parse(Declaration),
    };
}

/// <summary>A binding as AMQP clients create it.</summary>
/// <param name="Fingerprint">The hash of the original arguments, or empty if there were none.</param>
internal sealed record BindingView(
    string Host, string Source, Resource Destination, string Key, JsonObject Arguments, string Fingerprint = "")
{
    /// <summary>Identifies the binding among those with the same source and destination, in RabbitMQ's notation.</summary>
    public string PropertiesKey => Key.Length + Fingerprint.Length == 0 ? "~"
        : Uri.EscapeDataString(Key).Replace("~", "%7E", StringComparison.Ordinal) + (Fingerprint.Length == 0 ? "" : $"~{Fingerprint}");

    public bool Has(string propertiesKey)
    {
        var parts = propertiesKey.Split('~', 2);
        return Uri.UnescapeDataString(parts[0]) == Key && (parts.ElementAtOrDefault(1) ?? "") == Fingerprint;
    }

    public JsonObject ToJson() => new()
    {
        ["source"] = Source,
        ["vhost"] = Host,
        ["destination"] = Destination.Label,
        ["destination_type"] = Destination.Kind is TargetKind.Queue ? "queue" : "exchange",
        ["routing_key"] = Key,
        ["arguments"] = Arguments.DeepClone(),
    };
}

/// <summary>The virtual hosts, exchanges and bindings that a user may describe, by the names that AMQP clients use.</summary>
internal sealed class RouteView(DescribeExchangesResponse routes)
{
    private readonly Dictionary<Target, (string Host, string Label)> _labels = new(
    [
        .. routes.Queues.Select(q => KeyValuePair.Create(new Target(TargetKind.Queue, q.Name), (q.VirtualHost, q.Label))),
        .. routes.Exchanges.Select(e => KeyValuePair.Create(new Target(TargetKind.Exchange, e.Name), (e.VirtualHost, e.Label))),
    ]);

    /// <summary>The default host, and the hosts that have a queue or an exchange.</summary>
    public IEnumerable<string> Hosts =>
        _labels.Values.Select(each => each.Host).Append(QueueAdmin.DefaultHost).Distinct().Order(StringComparer.Ordinal);

    public static async Task<RouteView> ReadAsync(KafkaClient client, CancellationToken cancellation) =>
        new(await new ExchangeAdmin(client).RoutesAsync(null, cancellation));

    /// <returns>The virtual host and label of a queue or an exchange, or null for a topic or a hidden target.</returns>
    public (string Host, string Label)? LabelOf(Target target) => _labels.TryGetValue(target, out var found) ? found : null;

    /// <summary>Returns the exchanges of one host or of all, including the default and standard exchanges.</summary>
    public IEnumerable<ExchangeView> Exchanges(string? host)
    {
        var declared = routes.Exchanges.Where(each => host is null || each.VirtualHost == host).Select(each => new ExchangeView(
            each.VirtualHost, each.Label, each.Delays ? Declarations.Delayed : Exchange.TypeNames[(int)each.Type], !each.IsTransient,
            each.AutoDelete, each.IsInternal, each.Declaration ?? "", each.Policy));
        var standard = (host is null ? Hosts : [host]).SelectMany(name => VirtualHost.StandardExchanges
            .Select(each => new ExchangeView(name, each.Key, Exchange.TypeNames[(int)each.Value])).Append(new(name, "", "direct")));
        return declared.UnionBy(standard, each => (each.Host, each.Name))
            .OrderBy(each => each.Host, StringComparer.Ordinal).ThenBy(each => each.Name, StringComparer.Ordinal);
    }

    /// <summary>Returns the bindings of one host or of all, including the implicit ones of the default exchange. AMQP can't express a
    /// binding to a topic or to another host, so those are omitted.</summary>
    public IEnumerable<BindingView> Bindings(string? host)
    {
        foreach (var queue in routes.Queues.Where(each => host is null || each.VirtualHost == host))
            yield return new(queue.VirtualHost, "", Resource.Queue(queue.Label), queue.Label, []);
        foreach (var exchange in routes.Exchanges.Where(each => host is null || each.VirtualHost == host))
            foreach (var (index, binding) in exchange.Bindings.Index())
            {
                var target = Target.Parse(binding.Target);
                if (LabelOf(target) is not { } found || found.Host != exchange.VirtualHost) continue;
                var fingerprint = exchange.Fingerprints?[index] ?? "";
                var arguments = exchange.Type is ExchangeType.Headers ? ArgumentsOf(binding, fingerprint) : [];
                yield return new(found.Host, exchange.Label, new(target.Kind, found.Label), binding.Key, arguments, fingerprint);
            }
    }

    /// <summary>The metadata keeps the conditions of a binding and a hash of its arguments. This finds the spelling of <c>x-match</c> that
    /// gives the same hash, so that an import finds the binding again. Otherwise it returns equivalent arguments.</summary>
    private static JsonObject ArgumentsOf(Binding binding, string fingerprint)
    {
        var match = binding.MatchesAny ? "any" : "all";
        var needsX = binding.Headers.Any(header => header.Name.StartsWith("x-", StringComparison.Ordinal));
        string?[] spellings = needsX ? [$"{match}-with-x"] : [match, $"{match}-with-x", null];
        var candidates = Array.ConvertAll(spellings, With);
        return candidates is [var only] ? only : Array.Find(candidates, HasFingerprint) ?? candidates[0];

        JsonObject With(string? spelling)
        {
            JsonObject arguments = [];
            foreach (var (name, value) in binding.Headers) arguments[HeaderNames.Unescape(name)] = value;
            if (spelling is not null) arguments["x-match"] = spelling;
            return arguments;
        }

        bool HasFingerprint(JsonObject arguments) => fingerprint.Length > 0
            ? DeclaredArguments.ToBytes(arguments) is { Length: <= JsonFields.MaxBytes } json && binding.Headers.All(IsShort)
                && Amqp.Topology.Bindings.BindingOf(ExchangeType.Direct, default, "", JsonFields.ToTable(json)).Declaration == fingerprint
            : arguments.Count == 0 && !binding.MatchesAny;

        static bool IsShort(HeaderCondition header) => System.Text.Encoding.UTF8.GetByteCount(header.Name) <= byte.MaxValue;
    }
}
