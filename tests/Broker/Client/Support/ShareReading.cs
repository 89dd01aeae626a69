using System.Globalization;
using System.Text;
using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Shares;

namespace ActorBroker.Tests.Broker.Client.Support;

/// <summary>A member of a share group with its own connections, whose records the test acknowledges one by one.</summary>
internal sealed class ShareReading : IAsyncDisposable
{
    private readonly KafkaClient _client;

    public ShareReading(ClientOptions options, string group, params string[] topics)
    {
        _client = new(options);
        Reader = new(_client, new ConsumerOptions(options.Settings) { GroupId = group }, topics);
    }

    public ShareReader Reader { get; }

    public static int NumberOf(AcquiredRange range) =>
        int.Parse(Encoding.UTF8.GetString(range.Record!.Value!), CultureInfo.InvariantCulture);

    public Task<List<AcquiredRange>> ReceiveAsync(CancellationToken cancellation, int maxRecords = 100) =>
        Reader.ReceiveAsync(maxRecords, cancellation);

    public async ValueTask DisposeAsync()
    {
        await Reader.DisposeAsync();
        await _client.DisposeAsync();
    }
}
