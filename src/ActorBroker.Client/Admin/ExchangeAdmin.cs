using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Exchanges;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client.Admin;

/// <summary>Creates, reads and changes exchanges.</summary>
/// <remarks>Until an upgrade is finalized, a cluster changes exchanges only by the configs of their topics. So the class falls back to
/// these configs if it gets UNSUPPORTED_VERSION.</remarks>
internal sealed class ExchangeAdmin(KafkaClient client)
{
    private const string RetentionConsumed = "retention.consumed";

    public Task CreateAsync(string name, ExchangeType type, string? alternate, TopicOptions options, CancellationToken cancellation)
    {
        // The exchange does not need to keep records that it has forwarded.
        var configs = new Dictionary<string, string> { [RetentionConsumed] = "true", [Exchange.TypeKey] = Exchange.TypeNames[(int)type] };
        if (alternate is not null) configs[Exchange.AlternateKey] = alternate;
        foreach (var (key, value) in options.Configs) configs[key] = value;
        // Time retention could delete records with old timestamps, such as replayed records, before they are forwarded.
        if (configs[RetentionConsumed] == "true") configs.TryAdd("retention.ms", "-1");
        return new TopicAdmin(client).CreateAsync((options with { Configs = configs }).RequestFor(name), cancellation);
    }

    /// <param name="name">The name of one exchange or queue, or null for all.</param>
    public async Task<DescribeExchangesResponse> RoutesAsync(string? name, CancellationToken cancellation)
    {
        try
        {
            return await client.SendAsync(client.AnyAsync, new DescribeExchangesRequest(name), _ => { }, cancellation);
        }
        catch (KafkaException e) when (e.Code == ErrorCode.UnsupportedVersion)
        {
            var topics = name is null ? (await new TopicAdmin(client).AllAsync(cancellation)).Select(topic => topic.Name) : [name];
            var configs = await new ConfigAdmin(client).OwnAsync(ConfigResourceType.Topic, [.. topics.OfType<string>()], cancellation);
            return new([.. configs.OrderBy(each => each.Key, StringComparer.Ordinal).SelectMany(each => Read(each.Key, each.Value))], []);
        }
    }

    public async Task<Dictionary<string, Exchange>> ListAsync(CancellationToken cancellation) =>
        (await RoutesAsync(null, cancellation)).Exchanges.ToDictionary(each => each.Name, ExchangeOf);

    /// <exception cref="InvalidDataException">There is no such exchange.</exception>
    public async Task<Exchange> DescribeAsync(string name, CancellationToken cancellation) =>
        ExchangeOf(await FindAsync(name, cancellation));

    /// <inheritdoc cref="DescribeAsync"/>
    public async Task<DescribeExchangesResponse.Exchange> FindAsync(string name, CancellationToken cancellation)
    {
        if ((await RoutesAsync(name, cancellation)).Exchanges is [var found]) return found;
        try
        {
            // The list omits an exchange that the user may not describe. This request needs the same right, and reports its lack.
            await new ConfigAdmin(client).DescribeAsync(ConfigResourceType.Topic, name, cancellation);
        }
        catch (TopicNotFoundException e)
        {
            throw Missing(e);
        }
        throw Missing(null);

        InvalidDataException Missing(Exception? cause) => new($"There is no exchange {name}", cause);
    }

    /// <summary>Adds or removes one binding, so that concurrent changes of other clients are kept.</summary>
    /// <param name="found">The exchange, from <see cref="DescribeAsync"/>.</param>
    /// <returns>False if the binding to remove does not exist.</returns>
    public async Task<bool> ChangeAsync(string name, Exchange found, Binding binding, bool isBound, CancellationToken cancellation)
    {
        // The text of a binding has either a key or headers, so the other part would be lost silently.
        if (found.Type == ExchangeType.Headers ? binding.Key.Length > 0 : !binding.Headers.IsEmpty)
            throw new KafkaException(ErrorCode.InvalidConfig, $"{name} has the type {Exchange.TypeNames[(int)found.Type]}, "
                + $"so its bindings have no {(found.Type == ExchangeType.Headers ? "key" : "headers")}");
        if (binding.Target.AsSpan().ContainsAny(',', '?'))
            throw new KafkaException(
                ErrorCode.InvalidConfig, $"'{binding.Target}' is neither the name of a topic nor the path of an actor");
        var text = binding.ToText(found.Type);
        if (!isBound && !found.Bindings.Any(each => each.ToText(found.Type) == text)) return false;
        try
        {
            var request = new AlterBindingRequest(name, binding with { Headers = [.. binding.Headers.Distinct()] }, isBound);
            await client.SendAsync(client.ControllerAsync, request, r => ThrowIfError(r.ErrorCode, r.ErrorMessage), cancellation);
        }
        catch (KafkaException e) when (e.Code == ErrorCode.UnsupportedVersion)
        {
            var operation = isBound ? ConfigOperation.Append : ConfigOperation.Subtract;
            await new ConfigAdmin(client).AlterAsync(
                ConfigResourceType.Topic, name, [new(Exchange.BindingsKey, operation, text)], cancellation);
        }
        return true;
    }

    /// <inheritdoc cref="DescribeAsync"/>
    public async Task DeleteAsync(string name, CancellationToken cancellation)
    {
        var found = await FindAsync(name, cancellation);
        try
        {
            await client.SendAsync(
                client.ControllerAsync, new DeleteExchangeRequest(name), r => ThrowIfError(r.ErrorCode, r.ErrorMessage), cancellation);
        }
        catch (KafkaException e) when (e.Code == ErrorCode.UnsupportedVersion && found.HasTopic)
        {
            await new TopicAdmin(client).DeleteAsync(name, cancellation);
        }
    }

    /// <summary>The controller knows all names, so the client must not retry if a target is missing.</summary>
    private static void ThrowIfError(ErrorCode error, string? message) =>
        KafkaException.ThrowIfError(error == ErrorCode.UnknownTopicOrPartition ? ErrorCode.InvalidConfig : error, message);

    private static Exchange ExchangeOf(DescribeExchangesResponse.Exchange found) => new(found.Type, [.. found.Bindings], found.Alternate);

    private static DescribeExchangesResponse.Exchange[] Read(string name, IEnumerable<DescribeConfigsResponse.Config> own) =>
        Exchange.Read(own.ToDictionary(config => config.Name, config => config.Value ?? ""), out var exchange) is { } problem
            ? throw new InvalidDataException($"{name}: {problem}")
        : exchange is null ? []
        : [new(name, "/", name, exchange.Type, HasTopic: true, Delays: false, exchange.Alternate, [.. exchange.Bindings])];
}
