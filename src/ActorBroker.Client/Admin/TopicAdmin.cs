using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client.Admin;

/// <summary>Lists topics, and has the controller create and delete them and add partitions.</summary>
internal sealed class TopicAdmin(KafkaClient client)
{
    private int TimeoutMs => (int)client.Options.RequestTimeout.TotalMilliseconds;

    /// <param name="names">Null: all topics.</param>
    public Task<ClusterMetadata> ListAsync(IReadOnlyCollection<string>? names, CancellationToken cancellation) =>
        Retry.RunAsync(client.Options, token => client.RefreshAsync(names, token), cancellation);

    /// <exception cref="KafkaException">The controller refused to create the topic.</exception>
    public Task<CreateTopicsResponse.Topic> CreateAsync(CreateTopicsRequest.Topic topic, CancellationToken cancellation) =>
        AtControllerAsync(async (connection, token) =>
        {
            var response = await connection.SendAsync(new CreateTopicsRequest([topic], TimeoutMs), token);
            foreach (var result in response.Topics) KafkaException.ThrowIfError(result.ErrorCode, result.ErrorMessage);
            return response.Topics[0];
        }, cancellation);

    public Task DeleteAsync(string name, CancellationToken cancellation) =>
        AtControllerAsync(async (connection, token) =>
        {
            var response = await connection.SendAsync(new DeleteTopicsRequest([new(name)], TimeoutMs), token);
            foreach (var result in response.Responses)
            {
                // This error code is retriable elsewhere, as the topic may be new. Here it means that there is nothing to delete.
                if (result.ErrorCode == ErrorCode.UnknownTopicOrPartition) throw new TopicNotFoundException(name);
                KafkaException.ThrowIfError(result.ErrorCode, result.ErrorMessage);
            }
        }, cancellation);

    /// <param name="count">The new number of partitions.</param>
    public Task AddPartitionsAsync(string name, int count, CancellationToken cancellation) =>
        AtControllerAsync(async (connection, token) =>
        {
            var response = await connection.SendAsync(new CreatePartitionsRequest([new(name, count, null)], TimeoutMs), token);
            foreach (var result in response.Results)
            {
                if (result.ErrorCode == ErrorCode.UnknownTopicOrPartition) throw new TopicNotFoundException(name);
                KafkaException.ThrowIfError(result.ErrorCode, result.ErrorMessage);
            }
        }, cancellation);

    private Task AtControllerAsync(Func<BrokerConnection, CancellationToken, Task> act, CancellationToken cancellation) =>
        AtControllerAsync(async (connection, token) =>
        {
            await act(connection, token);
            return true;
        }, cancellation);

    private Task<T> AtControllerAsync<T>(
        Func<BrokerConnection, CancellationToken, Task<T>> act, CancellationToken cancellation) =>
        Retry.RunAsync(client.Options, async token => await act(await client.ControllerAsync(token), token), cancellation);
}
