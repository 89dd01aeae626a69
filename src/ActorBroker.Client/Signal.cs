using System.Threading.Channels;

namespace ActorBroker.Client;

/// <summary>Wakes a loop. Several calls of <see cref="Set"/> before the loop waits count as one.</summary>
internal sealed class Signal
{
    private readonly Channel<bool> _channel =
        Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

    public void Set() => _channel.Writer.TryWrite(true);

    /// <summary>Ends the loop, which first sees the last <see cref="Set"/>.</summary>
    public void Complete() => _channel.Writer.TryComplete();

    /// <returns>False if <see cref="Complete"/> was called.</returns>
    public async ValueTask<bool> WaitAsync(CancellationToken cancellation = default) =>
        await _channel.Reader.WaitToReadAsync(cancellation) && _channel.Reader.TryRead(out _);

    /// <summary>Waits at most for <paramref name="limit"/>.</summary>
    public async Task WaitAsync(TimeSpan limit, TimeProvider time, CancellationToken cancellation)
    {
        using var timer = time.CreateTimer(_ => Set(), null, limit, Timeout.InfiniteTimeSpan);
        await WaitAsync(cancellation);
    }

    /// <summary>The next wait does not end because of earlier calls of <see cref="Set"/>.</summary>
    public void Clear() => _channel.Reader.TryRead(out _);
}
