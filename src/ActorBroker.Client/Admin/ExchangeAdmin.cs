using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Exchanges;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client.Admin;

/// <summary>Creates, reads and changes exchanges, which are topics with some configs.</summary>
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

    public async Task<Dictionary<string, Exchange>> ListAsync(CancellationToken cancellation)
    {
        var topics = (await new TopicAdmin(client).AllAsync(cancellation)).Select(topic => topic.Name);
        var exchanges = new Dictionary<string, Exchange>();
        foreach (var (name, configs) in await new ConfigAdmin(client).OwnAsync(
            ConfigResourceType.Topic, [.. topics.OfType<string>()], cancellation))
            if (Read(name, configs) is { } exchange) exchanges[name] = exchange;
        return exchanges;
    }

    /// <exception cref="InvalidDataException">There is no such topic, or it is not an exchange.</exception>
    public async Task<Exchange> DescribeAsync(string name, CancellationToken cancellation)
    {
        try
        {
            var configs = await new ConfigAdmin(client).DescribeAsync(ConfigResourceType.Topic, name, cancellation);
            return Read(name, configs.Where(config => config.ConfigSource == ConfigSource.TopicConfig)) ?? throw Missing(null);
        }
        catch (TopicNotFoundException e)
        {
            throw Missing(e);
        }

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
        await new ConfigAdmin(client).AlterAsync(
            ConfigResourceType.Topic, name, [new(Exchange.BindingsKey, isBound ? ConfigOperation.Append : ConfigOperation.Subtract, text)],
            cancellation);
        return true;
    }

    /// <inheritdoc cref="DescribeAsync"/>
    public async Task DeleteAsync(string name, CancellationToken cancellation)
    {
        await DescribeAsync(name, cancellation);
        await new TopicAdmin(client).DeleteAsync(name, cancellation);
    }

    private static Exchange? Read(string name, IEnumerable<DescribeConfigsResponse.Config> own) =>
        Exchange.Read(own.ToDictionary(config => config.Name, config => config.Value ?? ""), out var exchange) is { } problem
            ? throw new InvalidDataException($"{name}: {problem}")
            : exchange;
}
