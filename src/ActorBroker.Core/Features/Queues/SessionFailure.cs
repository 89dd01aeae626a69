using ActorBroker.Protocol;

namespace ActorBroker.Core.Queues;

/// <summary>Why a session between a queue and a client on another broker ended unexpectedly. The side that detects the failure reports it,
/// because clients see nothing but redeliveries.</summary>
/// <param name="Peer">The broker at the other end of the session.</param>
internal readonly record struct SessionFailure(BrokerId Peer, SessionFailureCause Cause)
{
    public override string ToString() => Cause switch
    {
        SessionFailureCause.MessageLost => $"a message from broker {Peer} was lost",
        SessionFailureCause.HeartbeatTimeout => $"broker {Peer} missed {QueueSessions.MaxSilence} heartbeats",
        SessionFailureCause.RequestRetried => $"a request to broker {Peer} had to be retried",
        _ => $"broker {Peer} has stopped or been fenced",
    };
}

internal enum SessionFailureCause
{
    /// <summary>The message numbers have a gap, typically because the connection between the brokers was reset.</summary>
    MessageLost,
    HeartbeatTimeout,
    RequestRetried,
    BrokerUnavailable,
}
