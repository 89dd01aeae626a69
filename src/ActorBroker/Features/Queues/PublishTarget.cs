using System.Globalization;
using System.Runtime.InteropServices;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Queues;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Queues;

/// <summary>A message that a <see cref="QueuePublisher"/> is sending.</summary>
internal sealed class Publication(RecordCopy record, long ticket, long bytes)
{
    public RecordCopy Record => record;

    public long Ticket => ticket;

    public long Bytes => bytes;

    /// <summary>The number of targets that have not answered.</summary>
    public int Targets { get; set; }

    public ApiResult Result { get; set; } = ApiResult.Ok;
}

/// <summary>The pending messages of a publisher for one target. One batch is in flight at a time, so a retry keeps the order.</summary>
internal abstract class PublishTarget(QueuePublisher publisher, (TopicId, int) key)
{
    /// <summary>With its header, such a batch is one append of a <see cref="Appending.RecordWriter"/>.</summary>
    private const int BatchBytes = 500 << 10;

    private readonly List<Publication> _pending = [];
    private int _count;
    private long _bytes;

    /// <summary>True if the target had no room for any message of the last batch.</summary>
    private bool _isBlocked;

    public (TopicId, int) Key => key;

    public bool IsEmpty => _pending.Count == 0;

    protected QueuePublisher Publisher => publisher;

    protected ReadOnlySpan<Publication> Batch => CollectionsMarshal.AsSpan(_pending)[.._count];

    public void Add(Publication publication) => _pending.Add(publication);

    /// <summary>Makes the oldest messages the <see cref="Batch"/>, and returns its bytes. A blocked target is offered only
    /// one.</summary>
    public long NextBatch()
    {
        _count = 1;
        _bytes = _pending[0].Record.MaxBytes;
        while (!_isBlocked && _count < _pending.Count && _bytes + _pending[_count].Record.MaxBytes <= BatchBytes)
            _bytes += _pending[_count++].Record.MaxBytes;
        return _bytes;
    }

    /// <summary>Sends the batch. <see cref="End(int, bool)"/> must follow, at once or later.</summary>
    public abstract void Send();

    /// <summary>The first messages of the batch have their results. The others are sent again.</summary>
    protected void End(int count, bool pauses = false)
    {
        foreach (var publication in Batch[..count]) publisher.Complete(publication);
        _pending.RemoveRange(0, count);
        publisher.Release(this, _bytes, pauses);
    }

    /// <summary>Ends the batch with an error for the messages from this index on.</summary>
    protected void Refuse(int from, ApiResult result)
    {
        foreach (var publication in Batch[from..]) publication.Result = result;
        End(_count);
    }

    /// <summary>Ends the batch and all later messages with an error.</summary>
    protected void RefuseAll(ApiResult result)
    {
        _count = _pending.Count;
        SetBlocked(false);
        Refuse(0, result);
    }

    /// <summary>Ends the batch as a queue has decided: it has accepted the first messages, deferred the last, and rejected those in
    /// between. If it has deferred all, the publisher is blocked.</summary>
    protected void End(QueueImage queue, QueueResponse answer)
    {
        var decided = _count - answer.Deferred;
        foreach (var publication in Batch[(int)answer.Messages..decided]) publication.Result = RejectionBy(queue, answer);
        SetBlocked(decided == 0);
        End(decided, pauses: decided == 0);
    }

    /// <summary>Ends the batch, because the target no longer exists.</summary>
    protected void EndDeleted()
    {
        foreach (var publication in Batch) publisher.MarkDeleted(publication);
        SetBlocked(false);
        End(_count);
    }

    /// <summary>Makes the batch end after this many messages.</summary>
    protected void Shorten(int count) => _count = count;

    protected RecordCopy[] Records()
    {
        var records = new RecordCopy[_count];
        for (var i = 0; i < _count; i++) records[i] = _pending[i].Record;
        return records;
    }

    protected void SetBlocked(bool isBlocked)
    {
        if (isBlocked != _isBlocked) publisher.BlockedTargets += isBlocked ? 1 : -1;
        _isBlocked = isBlocked;
    }

    private static ApiResult RejectionBy(QueueImage queue, QueueResponse answer) => answer.IsTooLarge
        ? new(ErrorCode.MessageTooLarge, $"The message exceeds the memory limit of queue '{queue.Label}'. Use a durable queue.")
        : new(ErrorCode.PolicyViolation, $"Queue '{queue.Label}' is full.");
}

/// <summary>Sends messages to a temporary queue. If the queue has no memory for them, it offers them again after a pause.</summary>
internal sealed class MemoryTarget(QueuePublisher publisher, QueueImage queue) : PublishTarget(publisher, (queue.Id, 0))
{
    public override void Send() => Publisher.Requests.Ask(
        () => QueuePlace.Of(queue, Publisher.Queues.Image),
        id => new QueueMessage.Enqueue(id, IsReply: false, Records()) { AreDeadLetters = Publisher.MovesMessages },
        TimeSpan.MaxValue, (answer, _) =>
        {
            if (answer.Error is not QueueError.None) EndDeleted();
            else if (answer.Deferred == Batch.Length && Publisher.TakesBack?.Invoke(queue, Batch[0].Record) == true)
                RefuseAll(new(QueuePublisher.TakenBack, $"Queue '{queue.Label}' reached its memory limit (queue.memory.bytes)."));
            else End(queue, answer);
        });
}

/// <summary>Sends replies to a <see cref="QueueClient"/>, at most once, because the client may be gone.</summary>
internal sealed class ReplyTarget(QueuePublisher publisher, QueueAddress client) : PublishTarget(publisher, (client.Id, -1))
{
    public const string Prefix = "amq.rabbitmq.reply-to.";

    public static string KeyOf(QueueAddress client) => $"{Prefix}{client.Broker.Value}.{client.Id.Value:x32}";

    /// <returns>Null if the routing key is no address for replies.</returns>
    public static QueueAddress? AddressOf(string key) =>
        key.StartsWith(Prefix, StringComparison.Ordinal) && key[Prefix.Length..].Split('.') is [var broker, var id]
        && int.TryParse(broker, NumberStyles.None, CultureInfo.InvariantCulture, out var brokerId)
        && UInt128.TryParse(id, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var clientId)
            ? new(new(brokerId), new(clientId))
            : null;

    public override void Send() => Publisher.Requests.Ask(
        () => new(client), id => new QueueMessage.Enqueue(id, IsReply: true, Records()), TimeSpan.Zero, (_, _) => End(Batch.Length));
}
