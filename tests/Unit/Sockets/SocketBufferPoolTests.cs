using ActorBroker.Sockets;

namespace ActorBroker.Tests.Unit.Sockets;

public sealed class SocketBufferPoolTests
{
    private const int Small = SocketBufferPool.Smallest;

    [Fact]
    public void A_buffer_is_reused_only_after_its_last_release()
    {
        var pool = new SocketBufferPool(maxIdleBytes: 4 * Small);
        var buffer = pool.Rent(Small);
        buffer.Hold();

        buffer.Release();
        Assert.NotSame(buffer, pool.Rent(Small));
        buffer.Release();
        Assert.Same(buffer, pool.Rent(Small));
    }

    [Fact]
    public void Idle_buffers_of_one_size_make_room_for_another_size()
    {
        var pool = new SocketBufferPool(maxIdleBytes: 4 * Small);
        SocketBuffer[] burst = [.. Enumerable.Range(0, 4).Select(_ => pool.Rent(Small))];
        foreach (var buffer in burst) buffer.Release();

        var large = pool.Rent(2 * Small);
        large.Release();

        Assert.Same(large, pool.Rent(2 * Small));
        Assert.Equal(2, Enumerable.Range(0, 4).Count(_ => burst.Contains(pool.Rent(Small))));
    }
}
