using ActorBroker.Amqp.Wire;
using ActorBroker.Core.Quotas;
using ActorBroker.Protocol;

namespace ActorBroker.Amqp.Connections;

/// <summary>Charges the received bytes of a connection to its user, until they are stored.</summary>
/// <remarks>A message is reserved as a whole at its header, so it can always be completed. A connection that has no incomplete message
/// waits in line for the reservation. A connection that has one must not, because the rest of that message is behind the waiting frame:
/// it retries instead, and its caller gives up after a timeout.</remarks>
/// <param name="admitted">Is called on any thread when a wait has ended. <see cref="Admitted"/> must follow.</param>
internal sealed class IncomingMemory(ClientMemory memory, Action admitted)
{
    /// <summary>Incomplete messages up to this size are part of the connection's own memory, so small messages never wait.</summary>
    public const int FreeBytes = 8 << 10;

    /// <summary>The reservation for incomplete messages.</summary>
    private long _reservedBytes;

    /// <summary>The reservation for which the connection waits in line, or 0.</summary>
    private long _awaitedBytes;

    /// <summary>The reservation for complete commands.</summary>
    private long _backlogBytes;

    /// <summary>The announced sizes of the incomplete messages of all channels.</summary>
    public long IncompleteBytes
    {
        get;
        set
        {
            if (value < field) Completed++;
            field = value;
        }
    }

    /// <summary>The number of incomplete messages that have been completed or discarded.</summary>
    public long Completed { get; private set; }

    /// <summary>True if other connections may be waiting until this one completes its messages.</summary>
    public bool HoldsIncomplete => IncompleteBytes > FreeBytes;

    /// <summary>True if the connection must not read until its backlog is stored. Without a backlog it may always read, so that
    /// acknowledgements get through.</summary>
    public bool IsFull => _backlogBytes > 0 && memory.Requests.IsExhausted;

    /// <summary>Reserves memory before the incomplete messages grow by this many bytes.</summary>
    /// <returns>False if the frame must wait.</returns>
    /// <exception cref="AmqpException">The messages will never fit together.</exception>
    public bool TryGrow(long bytes)
    {
        var needed = IncompleteBytes + bytes - FreeBytes;
        if (bytes == 0 || needed <= _reservedBytes) return true;
        if (_awaitedBytes > 0) return false;
        var account = memory.Requests;
        if (HoldsIncomplete)
        {
            if (needed > account.MaxBytes)
                throw ReplyCode.ResourceError.Because(
                    $"incomplete messages across all channels exceed {account.MaxBytes} bytes (queued.max.request.bytes)");
            if (!account.TryReserve(needed - _reservedBytes)) return false;
        }
        else
        {
            ReleaseUnused();
            if (!account.TryAdmit(needed))
            {
                _awaitedBytes = needed;
                account.AdmitLater(needed, admitted);
                return false;
            }
        }

        _reservedBytes = needed;
        return true;
    }

    public void Admitted()
    {
        Invariant.Holds(_awaitedBytes > 0);
        _reservedBytes += _awaitedBytes;
        _awaitedBytes = 0;
    }

    /// <summary>Charges the complete commands, and releases the reservations of the messages that are complete or discarded.</summary>
    public void Update(long backlogBytes)
    {
        memory.Requests.Add(backlogBytes - _backlogBytes);
        _backlogBytes = backlogBytes;
        ReleaseUnused();
    }

    private void ReleaseUnused()
    {
        var needed = Math.Max(0, IncompleteBytes - FreeBytes);
        Invariant.Holds(needed <= _reservedBytes);
        memory.Requests.Release(_reservedBytes - needed);
        _reservedBytes = needed;
    }
}
