using ActorBroker.Core.Shares;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records.Compression;
using ActorBroker.Replicas;
using ActorBroker.Threads;
using Akka.Actor;

namespace ActorBroker.Shares;

/// <summary>A request of a member to a share partition, which completes its task.</summary>
internal abstract class ShareRequest(ShareKey key, string member) : IAwaitedRequest
{
    public ShareKey Key => key;

    public string Member => member;

    /// <summary>Answers with an error, because this broker does not lead the partition.</summary>
    public abstract void Refuse(ErrorCode error);

    void IAwaitedRequest.RefuseUndelivered(ErrorCode error, IActorRef sender) => Refuse(error);
}

/// <summary>The member acknowledges records. The request is answered when the acknowledgements are stored.</summary>
internal sealed class AcknowledgeRecords(ShareKey key, string member, AcknowledgementBatch[] batches, WorkPool? pool = null)
    : ShareRequest(key, member)
{
    private readonly Promise<ErrorCode> _answer = new(pool);

    public AcknowledgementBatch[] Batches => batches;

    public Task<ErrorCode> Answer => _answer.Task;

    public void Complete(ErrorCode error) => _answer.Set(error);

    public override void Refuse(ErrorCode error) => Complete(error);
}

/// <summary>The member requests records. The request is answered at once, even if there are none.</summary>
/// <param name="maxRecords">The number of records. The last batch may exceed it, as far as <see cref="Size"/> allows.</param>
/// <param name="maxBytes">The most bytes to return. The first batch may exceed this size.</param>
internal sealed class AcquireRecords(ShareKey key, string member, int maxRecords, int maxBytes, WorkPool? pool = null)
    : ShareRequest(key, member)
{
    private readonly Promise<Acquisition> _answer = new(pool);

    /// <inheritdoc cref="ShareFetchRequest.StartsAtOldest"/>
    public bool StartsAtOldest { get; init; }

    public int MaxRecords => maxRecords;

    public int MaxBytes => maxBytes;

    /// <summary>Counts the records of the member's whole response. It belongs to the share partition until the answer.</summary>
    public DeliverySize Size { get; init; } = new();

    /// <summary>The preferred number of records in a range of the answer.</summary>
    public int RangeSize { get; init; } = int.MaxValue;

    /// <summary>True if the member will wait if it gets no records. Then the members that already wait come first.</summary>
    public bool CanWait { get; init; }

    /// <summary>True if the member has left since it sent the request.</summary>
    public bool IsCancelled { get; set; }

    public Task<Acquisition> Answer => _answer.Task;

    public void Complete(Acquisition answer) => _answer.Set(answer);

    public override void Refuse(ErrorCode error) => Complete(new(error, default, []));
}

/// <param name="Batches">Whole batches. The member has only the records in <paramref name="Records"/>. The receiver of the answer
/// disposes the buffer. It is pooled, because new arrays of this size cause full garbage collections.</param>
internal readonly record struct Acquisition(ErrorCode Error, PooledBuffer? Batches, AcquiredRecords[] Records)
{
    public static readonly Acquisition None = new(ErrorCode.None, default, []);
}

/// <summary>The member waits until one of its partitions may have records for it.</summary>
internal sealed class AwaitRecords(ShareKey key, string member, ShareWait wait) : ShareRequest(key, member)
{
    public ShareWait Wait => wait;

    public override void Refuse(ErrorCode error) => wait.End();
}

/// <summary>The wait of one ShareFetch for all its partitions.</summary>
internal sealed class ShareWait(WorkPool? pool = null)
{
    private readonly Promise<ShareKey?> _ended = new(pool);
    private int _isOver;

    public bool IsOver => Volatile.Read(ref _isOver) == 1;

    /// <summary>The result is the partition in which the member has the turn, if there is one (<see cref="WaitingMembers"/>).</summary>
    public Task<ShareKey?> Ended => _ended.Task;

    /// <returns>False if the wait was over already.</returns>
    public bool End(ShareKey? caller = null)
    {
        if (Interlocked.Exchange(ref _isOver, 1) == 1) return false;
        _ended.Set(caller);
        return true;
    }
}

/// <summary>The member's session with this broker has ended. Other members get its records.</summary>
internal sealed class LeavePartition(ShareKey key, string member) : ShareRequest(key, member)
{
    /// <summary>Does nothing, because another leader does not know that the member had records.</summary>
    public override void Refuse(ErrorCode error) { }
}
