using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Messages;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Gateway.Requests;

/// <summary>Executes the requests of one connection that need no subscription. Only one caller at a time may start requests.</summary>
/// <inheritdoc cref="PeerProducer" path="/param"/>
internal sealed class PeerRequests : IAsyncDisposable
{
    private readonly KafkaClient _client;
    private readonly PeerProducer _producer;
    private readonly PeerFetcher _fetcher;
    private readonly CancellationTokenSource _closed = new();

    public PeerRequests(Func<KafkaClient> clients, Func<ReaderSlots.Slot> takeSlot, ProduceOutcomes outcomes, string owner)
    {
        _client = clients();
        _producer = new(_client, outcomes, owner);
        _fetcher = new(clients, takeSlot);
    }

    public Task<Produced> ProduceAsync(Produce request) => _producer.ProduceAsync(request);

    public Task<Fetched> FetchAsync(Fetch request, PeerRef peer) => _fetcher.FetchAsync(request, peer, _closed.Token);

    public Task<ProducerInitialized> InitProducerAsync(InitProducer request) => Retry.RunAsync(_client.Options, async token =>
    {
        var connection = await _client.AnyAsync(token).ConfigureAwait(false);
        var response = await connection.SendAsync(new InitProducerIdRequest(TransactionalId: null, int.MaxValue), token)
            .ConfigureAwait(false);
        KafkaException.ThrowIfError(response.ErrorCode);
        return new ProducerInitialized(request.Id, response.ProducerId);
    }, _closed.Token);

    public async Task<TopicCreated> CreateAsync(CreateTopic request)
    {
        // Kafka's protocol allows no longer text, and a broker would close the connection.
        Failures.Require(
            request.Configs.All(config => Math.Max(SizeOf(config.Key), SizeOf(config.Value)) <= short.MaxValue),
            "A config entry is too long.");
        var topic = new CreateTopicsRequest.Topic
        {
            Name = request.Topic,
            NumPartitions = request.Partitions,
            ReplicationFactor = request.ReplicationFactor,
            Configs = [.. request.Configs.Select(config => new CreateTopicsRequest.Config(config.Key, config.Value))],
        };
        await new TopicAdmin(_client).CreateAsync(topic, _closed.Token).ConfigureAwait(false);
        return new(request.Id);

        static int SizeOf(string text) => System.Text.Encoding.UTF8.GetByteCount(text);
    }

    public async Task<TopicDescribed> DescribeAsync(DescribeTopic request)
    {
        var metadata = await new TopicAdmin(_client).ListAsync([request.Topic], _closed.Token).ConfigureAwait(false);
        return new(request.Id, Array.ConvertAll(metadata.RequireTopic(request.Topic).Partitions, partition => new PartitionDescription(
            partition.LeaderId.Value, Array.ConvertAll(partition.ReplicaNodes, id => id.Value),
            Array.ConvertAll(partition.IsrNodes, id => id.Value))));
    }

    public async ValueTask DisposeAsync()
    {
        await _closed.CancelAsync().ConfigureAwait(false);
        await _fetcher.DisposeAsync().ConfigureAwait(false);
        await _producer.DisposeAsync().ConfigureAwait(false);
        await _client.DisposeAsync().ConfigureAwait(false);
        _closed.Dispose();
    }
}
