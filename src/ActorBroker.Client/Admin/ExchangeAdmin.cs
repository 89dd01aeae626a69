using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Exchanges;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client.Admin;

/// <summary>Creates, reads and changes exchanges.</summary>
internal sealed class ExchangeAdmin(KafkaClient client)
{
    public Task CreateAsync(CreateExchangeRequest request, CancellationToken cancellation) =>
        client.SendAsync(client.ControllerAsync, request, r => ThrowIfError(r.ErrorCode, r.ErrorMessage), cancellation);

    /// <param name="name">The name of one exchange or queue, or null for all.</param>
    public Task<DescribeExchangesResponse> RoutesAsync(string? name, CancellationToken cancellation) =>
        client.SendToAnyAsync(new DescribeExchangesRequest(name), cancellation);

    public async Task<Dictionary<string, Exchange>> ListAsync(CancellationToken cancellation) =>
        (await RoutesAsync(null, cancellation)).Exchanges.ToDictionary(each => each.Name, ExchangeOf);

    /// <exception cref="InvalidDataException">There is no such exchange.</exception>
    public async Task<Exchange> DescribeAsync(string name, CancellationToken cancellation) =>
        ExchangeOf(await FindAsync(name, cancellation));

    /// <inheritdoc cref="DescribeAsync"/>
    public async Task<DescribeExchangesResponse.Exchange> FindAsync(string name, CancellationToken cancellation)
    {
        try
        {
            return await TryFindAsync(name, cancellation) ?? throw Missing(null);
        }
        catch (TopicNotFoundException e)
        {
            throw Missing(e);
        }

        InvalidDataException Missing(Exception? cause) => new($"Exchange '{name}' does not exist", cause);
    }

    /// <returns>Null if the name is that of a topic without an exchange.</returns>
    /// <exception cref="TopicNotFoundException">Neither an exchange nor a topic has this name.</exception>
    public async Task<DescribeExchangesResponse.Exchange?> TryFindAsync(string name, CancellationToken cancellation)
    {
        if ((await RoutesAsync(name, cancellation)).Exchanges is [var found]) return found;
        // The list omits an exchange that the user may not describe. This request needs the same right, and reports its lack.
        await new ConfigAdmin(client).DescribeAsync(ConfigResourceType.Topic, name, cancellation);
        return null;
    }

    /// <summary>Adds or removes one binding, so that concurrent changes of other clients are kept.</summary>
    /// <param name="found">The exchange, from <see cref="DescribeAsync"/>.</param>
    /// <returns>False if the binding to remove does not exist.</returns>
    public async Task<bool> ChangeAsync(string name, Exchange found, Binding binding, bool isBound, CancellationToken cancellation)
    {
        // The text of a binding has either a key or headers, so the other part would be lost silently.
        if (found.Type == ExchangeType.Headers ? binding.Key.Length > 0 : !binding.Headers.IsEmpty)
            throw new KafkaException(ErrorCode.InvalidConfig, $"Exchange '{name}' is of type {Exchange.TypeNames[(int)found.Type]}, so its "
                + $"bindings can't specify {(found.Type == ExchangeType.Headers ? "a key" : "headers")}");
        var text = binding.ToText(found.Type);
        if (!isBound && !found.Bindings.Any(each => each.ToText(found.Type) == text)) return false;
        var request = new AlterBindingRequest(name, binding with { Headers = [.. binding.Headers.Distinct()] }, isBound);
        await client.SendAsync(client.ControllerAsync, request, r => ThrowIfError(r.ErrorCode, r.ErrorMessage), cancellation);
        return true;
    }

    /// <inheritdoc cref="DescribeAsync"/>
    public async Task DeleteAsync(string name, CancellationToken cancellation)
    {
        await FindAsync(name, cancellation);
        await client.SendAsync(
            client.ControllerAsync, new DeleteExchangeRequest(name), r => ThrowIfError(r.ErrorCode, r.ErrorMessage), cancellation);
    }

    /// <summary>The controller knows all names, so the client must not retry if a target is missing.</summary>
    private static void ThrowIfError(ErrorCode error, string? message) =>
        KafkaException.ThrowIfError(error == ErrorCode.UnknownTopicOrPartition ? ErrorCode.InvalidConfig : error, message);

    private static Exchange ExchangeOf(DescribeExchangesResponse.Exchange found) => new(found.Type, [.. found.Bindings], found.Alternate);
}
