using ActorBroker.Protocol;
using Akka.Actor;

namespace ActorBroker.Replicas;

/// <summary>Requests to replicas that are not on the hot path.</summary>
internal static class ReplicaRequests
{
    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(30);

    public static TimeSpan TimeoutOf(int timeoutMs) =>
        timeoutMs > 0 ? TimeSpan.FromMilliseconds(Math.Min(timeoutMs, DefaultTimeout.TotalMilliseconds)) : DefaultTimeout;

    /// <summary>Returns the replica's answer, or the result of <paramref name="failed"/> if this broker has no such replica, has no lease,
    /// or gets no answer in time.</summary>
    public static async Task<T> AskAsync<T>(
        this LocalReplicas replicas, string topic, int partition, object question, Func<ErrorCode, T> failed, int timeoutMs = 0)
    {
        if (!replicas.TryFind(topic, partition, out var replica)) return failed(replicas.WhyMissing(topic, partition));
        if (!replicas.Lease.IsHeld) return failed(ErrorCode.NotLeaderOrFollower);
        try
        {
            return await replica.Actor.Ask<T>(question, TimeoutOf(timeoutMs)).ConfigureAwait(false);
        }
        catch (AskTimeoutException)
        {
            return failed(ErrorCode.RequestTimedOut);
        }
    }
}
