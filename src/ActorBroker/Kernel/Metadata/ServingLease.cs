using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Threads;

namespace ActorBroker.Metadata;

/// <summary>The time until which this broker may serve the partitions that it leads, according to <see cref="BrokerLease"/>. Each request
/// checks it, on any thread, at the cost of reading the clock. So the first request after a pause of the process already detects that the
/// lease has ended.</summary>
internal sealed class ServingLease
{
    /// <summary>The lease of a broker without a cluster. It never ends, because no other broker can replace that broker.</summary>
    public static readonly ServingLease Always = new(BrokerId.None, TimeSpan.MaxValue, null);

    private readonly TimeProvider? _time;
    private readonly long _started;
    private readonly Promise<bool> _begun;
    private long _untilTicks = long.MinValue;
    private long _confirmedTicks = long.MinValue;

    /// <param name="self">This broker.</param>
    /// <param name="limit">How long an answer of the controller or of other brokers counts.</param>
    /// <param name="time">A clock that keeps running while the process is paused.</param>
    /// <param name="pool">Runs the continuations that await <see cref="Begun"/>.</param>
    public ServingLease(BrokerId self, TimeSpan limit, TimeProvider? time, WorkPool? pool = null)
    {
        _begun = new Promise<bool>(pool);
        Self = self;
        Limit = limit;
        _time = time;
        _started = time?.GetTimestamp() ?? 0;
        if (time is null) Publish(TimeSpan.MaxValue);
    }

    public BrokerId Self { get; }

    public TimeSpan Limit { get; }

    public bool CanEnd => _time is not null;

    public bool IsHeld => _time is null || Now.Ticks <= Volatile.Read(ref _untilTicks);

    /// <inheritdoc cref="BrokerLease.ConfirmedUntil"/>
    public bool IsConfirmed => _time is null || Now.Ticks <= Volatile.Read(ref _confirmedTicks);

    /// <summary>Ends when the lease is held for the first time.</summary>
    public Task Begun => _begun.Task;

    public TimeSpan Now => _time?.GetElapsedTime(_started) ?? TimeSpan.Zero;

    /// <summary>Publishes the times of the <see cref="BrokerLease"/>. Only its owner calls this method.</summary>
    /// <param name="confirmedUntil">With null, the lease is confirmed as long as it is held.</param>
    public void Publish(TimeSpan heldUntil, TimeSpan? confirmedUntil = null)
    {
        Volatile.Write(ref _confirmedTicks, (confirmedUntil ?? heldUntil).Ticks);
        Volatile.Write(ref _untilTicks, heldUntil.Ticks);
        if (IsHeld) _begun.Set(true);
    }

    /// <summary>Returns the partition's leader for clients, or none while the leader can't serve them.</summary>
    public BrokerId LeaderOf(PartitionImage partition, MetadataImage image) =>
        image.IsServing(partition.Leader) && (partition.Leader != Self || IsHeld) ? partition.Leader : BrokerId.None;
}
