using ActorBroker.Amqp.Wire;
using ActorBroker.Core.Queues;
using ActorBroker.Core.Quotas;

namespace ActorBroker.Amqp.Channels;

/// <summary>The publishes and acknowledgements of a channel in transaction mode since its last commit or rollback.</summary>
/// <remarks>A commit first stores the publishes, and only then applies the acknowledgements. So a failure in between repeats messages, and
/// never loses one. As in RabbitMQ, a commit is not atomic: one that fails may have reached some queues.</remarks>
/// <param name="memory">The channel's account.</param>
internal sealed class Transaction(MemoryAccount memory)
{
    private readonly List<Action> _publishes = [];
    private readonly List<(Outstanding Delivery, Settlement Settlement)> _settlements = [];
    private long _bytes;

    /// <summary>True from <see cref="BeginCommit"/> until the queues have answered all publishes.</summary>
    public bool IsCommitting { get; private set; }

    /// <summary>The first rejection of a publish of the commit, or null. The commit fails when all publishes are answered, because a
    /// closing channel requeues its deliveries, which could take the room of the remaining publishes.</summary>
    public AmqpException? Failure { get; set; }

    /// <param name="publish">Sends the message, or returns it to the client.</param>
    /// <param name="bytes">The memory that the message takes until then.</param>
    /// <exception cref="AmqpException">The transaction exceeds the user's share of the memory budget.</exception>
    public void Add(Action publish, long bytes)
    {
        if (!memory.TryReserve(bytes))
            throw ReplyCode.PreconditionFailed.Because(
                $"transaction memory limit exceeded at {_bytes} bytes. Commit more often, or increase memory.budget.bytes");
        _bytes += bytes;
        _publishes.Add(publish);
    }

    public void Add(in Outstanding delivery, Settlement settlement) => _settlements.Add((delivery, settlement));

    public void BeginCommit()
    {
        IsCommitting = true;
        foreach (var publish in _publishes) publish();
    }

    /// <summary>All publishes are stored.</summary>
    public void EndCommit(Deliveries deliveries)
    {
        foreach (var (delivery, settlement) in _settlements) deliveries.Apply([delivery], settlement);
        Reset();
    }

    /// <summary>Discards the publishes. The deliveries are unacknowledged again, but are not requeued.</summary>
    public void Rollback(Deliveries deliveries)
    {
        foreach (var (delivery, _) in _settlements) deliveries.Restore(delivery);
        Reset();
    }

    private void Reset()
    {
        _publishes.Clear();
        _settlements.Clear();
        memory.Release(_bytes);
        _bytes = 0;
        IsCommitting = false;
    }
}
