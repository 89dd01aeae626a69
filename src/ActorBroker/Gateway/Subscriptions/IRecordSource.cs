using ActorBroker.Client.Consuming;
using ActorBroker.Client.Shares;
using ActorBroker.Messages;

namespace ActorBroker.Gateway.Subscriptions;

/// <summary>A record that a source has given out.</summary>
/// <param name="Acquired">It is null in a consumer group.</param>
internal readonly record struct TakenRecord(ConsumedRecord Record, AcquiredRange? Acquired = null);

/// <summary>The membership of one subscriber in its group. Only the connection's actor calls it. Its disposal commits what is settled, and
/// leaves the group.</summary>
internal interface IRecordSource : IAsyncDisposable
{
    /// <summary>Ends when the group has accepted the member, and fails if it refuses it.</summary>
    Task JoinedAsync(CancellationToken cancellation);

    /// <returns><c>false</c>: there is no record at the moment.</returns>
    /// <exception cref="Exception">The source can't read. After an error that can be retried, the next call tries again.</exception>
    bool TryTake(out TakenRecord taken);

    /// <summary>Waits until <see cref="TryTake"/> may have records. One wait at a time.</summary>
    Task WaitAsync(CancellationToken cancellation);

    void Settle(TakenRecord taken, Outcome outcome);

    /// <summary>Called every second.</summary>
    void Tick();

    /// <summary>Ends when the group has stored what was settled before.</summary>
    Task CommitAsync(CancellationToken cancellation);
}
