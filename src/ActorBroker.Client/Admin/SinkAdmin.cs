using ActorBroker.Client.Connections;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client.Admin;

/// <summary>Lists, creates, updates and deletes sinks.</summary>
internal sealed class SinkAdmin(KafkaClient client)
{
    /// <summary>Returns the sinks of the topics whose configs the user may describe, ordered by name.</summary>
    public async Task<DescribeSinksResponse.Sink[]> ListAsync(CancellationToken cancellation) =>
        (await client.SendToAnyAsync(new DescribeSinksRequest(Name: null), cancellation)).Sinks;

    /// <exception cref="InvalidDataException">There is no such sink, or the user may not describe it.</exception>
    public async Task<DescribeSinksResponse.Sink> FindAsync(string name, CancellationToken cancellation) =>
        (await client.SendToAnyAsync(new DescribeSinksRequest(name), cancellation)).Sinks is [var found]
            ? found
            : throw new InvalidDataException($"Sink '{name}' does not exist");

    /// <exception cref="TopicNotFoundException">The sink's topic does not exist.</exception>
    public Task AlterAsync(AlterSinkRequest request, CancellationToken cancellation) => client.SendAsync(
        client.ControllerAsync, request, r => TopicAdmin.ThrowIfError(request.Topic, r.ErrorCode, r.ErrorMessage), cancellation);
}
