using Confluent.Kafka;

namespace ActorBroker.Tests.Benchmarks.Clients;

/// <summary>Confluent.Kafka with its defaults for many records (linger.ms=5), and another producer with linger.ms=0 for single
/// ones.</summary>
internal sealed class ConfluentProducer : IProducer, IDisposable
{
    private const string Topic = "theirs";

    /// <summary>As many as fit into the buffer of our client.</summary>
    private const int BufferedBytes = 32 << 20;

    /// <summary>Acknowledgements after which a waiting sender looks for room again.</summary>
    private const int ProgressStep = 1000;

    private readonly IProducer<Null, byte[]> _many;
    private readonly IProducer<Null, byte[]> _single;
    private readonly AutoResetEvent _progress = new(false);
    private int _acknowledged;
    private int _failed;

    /// <param name="issuer">PEM file of the issuer of the broker's certificate; null: no TLS.</param>
    public ConfluentProducer(int port, string? issuer = null)
    {
        var config = new ProducerConfig
        {
            BootstrapServers = $"127.0.0.1:{port}",
            Acks = Acks.All,
            EnableIdempotence = true,
            QueueBufferingMaxMessages = 1_000_000,
            DeliveryReportFields = "none",
            SecurityProtocol = issuer is null ? SecurityProtocol.Plaintext : SecurityProtocol.Ssl,
            SslCaLocation = issuer,
        };
        _many = new ProducerBuilder<Null, byte[]>(config).Build();
        _single = new ProducerBuilder<Null, byte[]>(new ProducerConfig(config) { LingerMs = 0 }).Build();
    }

    public override string ToString() => "Confluent.Kafka";

    public Task SendAllAsync(byte[] value, int records)
    {
        _acknowledged = 0;
        var window = BufferedBytes / value.Length;
        for (var i = 0; i < records; i++)
        {
            while (i - Volatile.Read(ref _acknowledged) >= window) _progress.WaitOne();
            _many.Produce(Topic, new() { Value = value }, Acknowledged);
        }
        _many.Flush(CancellationToken.None);
        return _failed == 0 ? Task.CompletedTask : throw new InvalidOperationException($"{_failed} records were not delivered");
    }

    public Task SendAsync(byte[] value) => _single.ProduceAsync(Topic, new() { Value = value });

    public void Dispose()
    {
        _many.Dispose();
        _single.Dispose();
        _progress.Dispose();
    }

    private void Acknowledged(DeliveryReport<Null, byte[]> report)
    {
        if (report.Error.IsError) _failed++;
        Volatile.Write(ref _acknowledged, _acknowledged + 1);
        if (_acknowledged % ProgressStep == 0) _progress.Set();
    }
}
