using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Producing;

namespace ActorBroker.Tests.Benchmarks.Clients;

internal sealed class OurProducer : IProducer, IAsyncDisposable
{
    private readonly string _topic;
    private readonly KafkaClient _client;
    private readonly RecordProducer _records;
    private readonly Producer<byte[]> _producer;

    public OurProducer(string topic, ClientOptions options)
    {
        _topic = topic;
        _client = new(options);
        _records = new(_client, new());
        _producer = new(_records, Serializers.Default<byte[]>());
    }

    public static OurProducer OverTcp(int port) => new("tcp", new([new("127.0.0.1", port)]));

    /// <param name="issuer">PEM file of the issuer of the broker's certificate.</param>
    public static OurProducer OverTls(int port, string issuer) => new("tls", new(new ClientSettings
    {
        ["bootstrap.servers"] = $"127.0.0.1:{port}",
        ["security.protocol"] = "SSL",
        ["ssl.truststore.location"] = issuer,
    }));

    public static OurProducer InProcess(EmbeddedBroker broker) =>
        new("embedded", new([InProcessConnector.Address])
        {
            Connect = new InProcessConnector(broker.Gateway, TcpTransport.ConnectAsync, user: null).ConnectAsync,
        });

    public override string ToString() => $"ActorBroker.Client, {_topic}";

    public async Task SendAllAsync(byte[] value, int records)
    {
        for (var i = 0; i < records; i++) await _producer.EnqueueAsync(new(_topic, null, value));
        await _producer.FlushAsync();
        if (_records.FailedRecords > 0) throw new InvalidOperationException($"{_records.FailedRecords} records were not delivered");
    }

    public Task SendAsync(byte[] value) => _producer.SendAsync(new(_topic, null, value));

    public async ValueTask DisposeAsync()
    {
        await _records.DisposeAsync();
        await _client.DisposeAsync();
    }
}
