using ActorBroker.Client.Connections;
using ActorBroker.Protocol.Connections;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Broker.Client.Support;

namespace ActorBroker.Tests.Broker.Client;

public sealed class ResponseMemoryTests
{
    /// <summary>The larger response doesn't fit in the receive buffer, and the small reads split its length and correlation ID.</summary>
    [Theory]
    [InlineData(10, int.MaxValue)]
    [InlineData(30_000, int.MaxValue)]
    [InlineData(30_000, 5)]
    public async Task A_response_is_received_into_the_memory_that_its_caller_provides(int clusterIdLength, int maxReadBytes)
    {
        await using var broker = new FakeBroker();
        var clusterId = new string('c', clusterIdLength);
        broker.On<MetadataRequest, MetadataResponse>(_ => new() { ClusterId = clusterId });
        var options = broker.ClientOptions with
        {
            Connect = async (address, token) => new ShortReads(await TcpTransport.ConnectAsync(address, token), maxReadBytes),
        };
        await using var connection = await BrokerConnection.ConnectAsync(broker.Address, options, CancellationToken.None);
        List<byte[]> allocated = [];

        var response = await connection.SendAsync(new MetadataRequest(), CancellationToken.None, allocate: length =>
        {
            allocated.Add(new byte[length]);
            return allocated[^1];
        });

        Assert.Equal(clusterId, response.ClusterId);
        Assert.InRange(Assert.Single(allocated).Count(value => value == 'c'), clusterIdLength, int.MaxValue);
    }

    private sealed class ShortReads(DuplexStream transport, int maxBytes) : DuplexStream
    {
        public override ValueTask<int> ReceiveAsync(Memory<byte> buffer) =>
            transport.ReceiveAsync(buffer[..Math.Min(buffer.Length, maxBytes)]);

        public override ValueTask SendAsync(ReadOnlyMemory<byte> bytes) => transport.SendAsync(bytes);

        public override void Dispose() => transport.Dispose();
    }
}
