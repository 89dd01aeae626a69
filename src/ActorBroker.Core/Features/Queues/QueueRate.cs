namespace ActorBroker.Core.Queues;

/// <summary>The rate of a counter between its last two samples. One thread takes the samples, and any thread reads the rate.</summary>
internal sealed class QueueRate
{
    public const double Unknown = -1;

    /// <summary>The previous sample, or null before the first.</summary>
    private (long Total, TimeSpan At)? _last;

    /// <summary>The increase per second, or <see cref="Unknown"/> until there are two samples.</summary>
    public double PerSecond { get; private set; } = Unknown;

    public void Sample(long total, TimeSpan now)
    {
        if (_last is { } last && now > last.At) PerSecond = Math.Max(total - last.Total, 0) / (now - last.At).TotalSeconds;
        _last = (total, now);
    }
}
