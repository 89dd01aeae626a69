using ActorBroker.Core.Quotas;
using ActorBroker.Kafka;
using ActorBroker.Security;
using ActorBroker.Sockets;

namespace ActorBroker.Amqp.Connections;

/// <summary>What the channels of one connection share. Thread-safe.</summary>
/// <param name="Owner">Identifies the connection in its exclusive queues.</param>
internal sealed record Session(AmqpServer Server, ClientConnection Client, User User, Handshake Agreed, string Owner, ClientMemory Memory)
{
    private int _consumers;
    private int _blockedChannels;

    /// <inheritdoc cref="ClientSocket.Status"/>
    public ConnectionStatus? Status { get; init; }

    /// <summary>True if a channel has declared an exclusive queue. It is final when the channels have ended.</summary>
    public bool OwnsQueues { get; set; }

    /// <summary>True while a queue has no memory for a message of this connection.</summary>
    public bool HasBlockedChannels => Volatile.Read(ref _blockedChannels) > 0;

    public void AddBlockedChannels(int count) => Interlocked.Add(ref _blockedChannels, count);

    /// <returns>The number of the connection's consumers.</returns>
    public int AddConsumers(int count)
    {
        Server.Counts.Add(Counted.Consumers, count);
        return Interlocked.Add(ref _consumers, count);
    }
}
