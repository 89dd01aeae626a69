using ActorBroker.Replicas.Fetching;

namespace ActorBroker.Tests.Actors.Replicas.Fetching;

public sealed class ResponseBuffersTests
{
    [Fact]
    public void Large_responses_of_all_sizes_reuse_one_buffer_but_never_share_it()
    {
        var buffers = new ResponseBuffers();
        var first = buffers.Rent(10 << 20);
        foreach (var bytes in (int[])[ResponseBuffers.MaxSharedBytes + 1, 1 << 20, 10 << 20])
        {
            buffers.Return(first);
            Assert.Same(first, buffers.Rent(bytes));
        }
        Assert.NotSame(first, buffers.Rent(1 << 20));
        buffers.Return(first);
        Assert.True(buffers.Rent(first.Length + 1).Length > first.Length);
    }
}
