using ActorBroker.Protocol.Connections;

namespace ActorBroker.Tests.Unit.Protocol.Connections;

public sealed class InProcessStreamTests
{
    private readonly DuplexStream _client;
    private readonly DuplexStream _broker;

    public InProcessStreamTests() => (_client, _broker) = InProcessStream.Create();

    [Fact]
    public async Task Bytes_arrive_in_order_whatever_the_sizes_of_the_buffers()
    {
        const int Total = 1_000_000;
        var sending = Task.Run(async () =>
        {
            var random = new Random(1);
            var buffer = new byte[5000];
            for (var sent = 0; sent < Total;)
            {
                var count = Math.Min(random.Next(1, buffer.Length), Total - sent);
                for (var i = 0; i < count; i++) buffer[i] = (byte)((sent + i) % 251);
                await _client.SendAsync(buffer.AsMemory(0, count)); // Then the buffer may be used again.
                sent += count;
            }
            _client.Dispose();
        });
        var random = new Random(2);
        var buffer = new byte[7000];
        var received = 0;
        while (await _broker.ReceiveAsync(buffer.AsMemory(0, random.Next(1, buffer.Length))) is var count and > 0)
            for (var i = 0; i < count; i++) Assert.Equal((byte)(received++ % 251), buffer[i]);
        Assert.Equal(Total, received);
        await sending;
    }

    [Fact]
    public async Task An_empty_buffer_waits_for_bytes_without_taking_them()
    {
        var waiting = _broker.ReceiveAsync(Memory<byte>.Empty);
        Assert.False(waiting.IsCompleted);
        var sending = _client.SendAsync(new byte[] { 5 });
        Assert.Equal(0, await waiting);
        Assert.False(sending.IsCompleted);
        var buffer = new byte[10];
        Assert.Equal((1, 5), (await _broker.ReceiveAsync(buffer), buffer[0]));
        await sending;
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Disposal_of_either_side_ends_all_waits(bool ofSender)
    {
        var sending = _client.SendAsync(new byte[1]).AsTask();
        var receiving = _client.ReceiveAsync(new byte[1]).AsTask();
        (ofSender ? _client : _broker).Dispose();
        await Assert.ThrowsAsync<StreamEndedException>(() => sending);
        Assert.Equal(0, await receiving);
        await Assert.ThrowsAsync<StreamEndedException>(async () => await _client.SendAsync(new byte[1]));
        await Assert.ThrowsAsync<StreamEndedException>(async () => await _broker.ReceiveAsync(new byte[1])); // Its writer has left.
    }
}
