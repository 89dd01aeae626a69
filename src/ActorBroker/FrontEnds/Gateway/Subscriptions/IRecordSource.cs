using ActorBroker.Client.Consuming;
using ActorBroker.Client.Shares;
using ActorBroker.Messages;

namespace ActorBroker.Gateway.Subscriptions;

/// <summary>A record that was taken from a source.</summary>
/// <param name="Acquired">The acquired range in a share group, or null in a consumer group.</param>
internal readonly record struct TakenRecord(ConsumedRecord Record, AcquiredRange? Acquired = null);

/// <summary>The membership of one subscriber in its group. Only the connection's actor calls it. Its disposal commits what is settled, and
/// leaves the group.</summary>
internal interface IRecordSource : IAsyncDisposable
{
    /// <summary>Ends when the group has accepted the member, and fails if the group refuses the member.</summary>
    Task JoinedAsync(CancellationToken cancellation);

    /// <returns>False if there is no record at the moment.</returns>
    /// <exception cref="Exception">The source can't read. After an error that can be retried, the next call tries again.</exception>
    bool TryTake(out TakenRecord taken);

    /// <summary>Waits until <see cref="TryTake"/> may have records. Waits must not overlap.</summary>
    Task WaitAsync(CancellationToken cancellation);

    void Settle(TakenRecord taken, Outcome outcome);

    /// <summary>Runs every second.</summary>
    void Tick();

    /// <summary>Ends when the group has stored what was settled before.</summary>
    Task CommitAsync(CancellationToken cancellation);
}
