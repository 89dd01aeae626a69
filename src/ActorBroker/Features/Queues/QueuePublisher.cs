using System.Runtime.InteropServices;
using ActorBroker.Appending;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Queues;
using ActorBroker.Core.Quotas;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Partitioning;
using ActorBroker.Protocol.Records;
using ActorBroker.Threads;
using Akka.Actor;

namespace ActorBroker.Queues;

/// <summary>The receivers of a message.</summary>
/// <param name="ReplyTo">The client for a direct reply, or null.</param>
/// <param name="Problem">Why the message must be rejected, or null.</param>
internal readonly record struct Route(List<Target> Targets, QueueAddress? ReplyTo, string? Problem);

/// <summary>
/// Sends messages to queues and topics on any broker, preserving order per target. One actor owns it, like a <see cref="QueueClient"/>.
/// </summary>
/// <remarks>
/// It retries indefinitely across failovers, so the owner must stop publishing when <see cref="PendingBytes"/> is high. A retry can store a
/// message twice.
/// </remarks>
/// <param name="published">Gets each ticket once, when all targets have answered. <see cref="ErrorCode.PolicyViolation"/> means that a
/// queue is full.</param>
internal sealed class QueuePublisher(LocalQueues queues, IActorRef owner, Action<long, ApiResult> published) : IDisposable
{
    /// <summary>The error of the messages that <see cref="TakesBack"/> has taken back.</summary>
    public const ErrorCode TakenBack = ErrorCode.ThrottlingQuotaExceeded;

    /// <summary>Each target needs its own copy of a message while it is being sent, so further targets wait above this limit.</summary>
    private const int MaxSendingBytes = 32 << 20;

    /// <summary>The memory of a pending message for each of its targets.</summary>
    private const int OverheadBytes = 64;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(50);

    private static readonly List<Target> NoTargets = [];

    private readonly QueueRoutes _routes = new();
    private readonly ActorTimer _timer = new(queues.Parts.Environment.ClientTime, owner);

    /// <summary>The targets with pending messages. Each is ready, paused, or has a batch in flight.</summary>
    private readonly Dictionary<(TopicId, int Partition), PublishTarget> _publishTargets = [];
    private readonly Queue<PublishTarget> _ready = new();
    private readonly Queue<PublishTarget> _paused = new();
    private readonly Queue<Publication> _done = new();
    private long _sendingBytes;
    private long _copyBytes;

    /// <summary>If false, a target that is deleted meanwhile counts as having the message, as for RabbitMQ's publishers.</summary>
    public bool FailsForDeletedTargets { get; init; }

    /// <inheritdoc cref="QueueMessage.Enqueue.AreDeadLetters"/>
    public bool MovesMessages { get; init; }

    /// <summary>Is called with the first message for which a temporary queue has no room. If it returns true, that message and all later
    /// ones for the queue end with <see cref="TakenBack"/>. Otherwise, and if it is null, they wait for room.</summary>
    public Func<QueueImage, RecordCopy, bool>? TakesBack { get; init; }

    /// <summary>The number of targets that have no room for their next message.</summary>
    public int BlockedTargets { get; internal set; }

    /// <summary>Pays for the copies that are being sent, or is null. While it is exhausted, one batch is sent at a time.</summary>
    public MemoryAccount? Memory { get; init; }

    public long PendingBytes { get; private set; }

    public bool IsIdle => PendingBytes == 0;

    internal LocalQueues Queues => queues;

    internal IActorRef Owner => owner;

    internal QueueRequests Requests { get; } = new(queues, owner);

    internal KnownRules Rules { get; } = new(queues.Self, queues.Parts.Metadata, queues.Parts.Options.Settings);

    private bool MaySend => _sendingBytes == 0 || (_sendingBytes < MaxSendingBytes && Memory is not { IsExhausted: true });

    /// <summary>Finds the receivers of a message. The result is valid until the next call.</summary>
    /// <param name="exchange">The exchange, or null for the default exchange, which also knows the addresses for replies.</param>
    public Route RouteOf(string virtualHost, ExchangeImage? exchange, ReadOnlySpan<string> keys, RecordCopy record)
    {
        if (exchange is null && ReplyTarget.AddressOf(keys[0]) is { } address)
            return new(NoTargets, queues.MayExist(address) ? address : null, Problem: null);
        var targets = _routes.Find(queues.Image, virtualHost, exchange, keys, record.View);
        return new(targets, ReplyTo: null, _routes.Problem);
    }

    /// <returns>False if the message has no target. Its ticket is then not reported.</returns>
    public bool Publish(in Route route, RecordCopy record, long ticket)
    {
        if (route.ReplyTo is { } address)
        {
            var reply = Begin(record, ticket, targets: 1);
            (_publishTargets.GetValueOrDefault((address.Id, -1)) ?? Open(new ReplyTarget(this, address))).Add(reply);
            return true;
        }

        if (route.Targets.Count > 0) Publish(CollectionsMarshal.AsSpan(route.Targets), record, ticket);
        if (route.Problem is not { } problem) return route.Targets.Count > 0;
        var refused = Begin(record, ticket, targets: 1);
        refused.Result = new(ErrorCode.InvalidRecord, $"The message was rejected: {problem}.");
        Complete(refused);
        return true;
    }

    /// <inheritdoc cref="Publish(in Route, RecordCopy, long)"/>
    public bool Publish(string virtualHost, ExchangeImage? exchange, ReadOnlySpan<string> keys, RecordCopy record, long ticket) =>
        Publish(RouteOf(virtualHost, exchange, keys, record), record, ticket);

    /// <param name="targets">At least one queue or topic.</param>
    public void Publish(ReadOnlySpan<Target> targets, RecordCopy record, long ticket)
    {
        var publication = Begin(record, ticket, targets.Length);
        var image = queues.Image;
        foreach (var target in targets)
        {
            if (PublishTargetOf(target, record, image) is { } publishTarget)
            {
                publishTarget.Add(publication);
                continue;
            }

            MarkDeleted(publication);
            Complete(publication);
        }
    }

    /// <summary>Returns the bytes of the copies beyond the first of each message that was published since the last call. They count for
    /// the publisher's quota.</summary>
    public long TakeCopyBytes()
    {
        var bytes = _copyBytes;
        _copyBytes = 0;
        return bytes;
    }

    public void Receive(ISignal signal)
    {
        Requests.Receive(signal);
        if (signal is LogTarget.Written written && written.Publisher == this) written.PublishTarget.Answered(written.Append);
        if (_timer.Fires(signal))
            while (_paused.TryDequeue(out var target)) _ready.Enqueue(target);
        while (_done.TryDequeue(out var publication))
        {
            PendingBytes -= publication.Bytes;
            published(publication.Ticket, publication.Result);
        }
    }

    /// <summary>Sends a batch to each target that has none in flight. So a single message does not wait, and many make large
    /// batches.</summary>
    public void Flush()
    {
        while (MaySend && _ready.TryDequeue(out var target))
        {
            var bytes = target.NextBatch();
            _sendingBytes += bytes;
            Memory?.Reserve(bytes);
            target.Send();
        }

        if (_done.Count > 0) _timer.FireWithin(TimeSpan.Zero);
    }

    public void Dispose()
    {
        Requests.Dispose();
        _timer.Dispose();
        Memory?.Release(_sendingBytes);
    }

    /// <summary>One target has answered for this message.</summary>
    internal void Complete(Publication publication)
    {
        if (--publication.Targets == 0) _done.Enqueue(publication);
    }

    /// <summary>One target of this message no longer exists.</summary>
    internal void MarkDeleted(Publication publication)
    {
        if (FailsForDeletedTargets) publication.Result = new(ErrorCode.UnknownTopicOrPartition, "The target no longer exists.");
    }

    /// <summary>The target has no batch in flight any more.</summary>
    internal void Release(PublishTarget target, long bytes, bool pauses)
    {
        _sendingBytes -= bytes;
        Memory?.Release(bytes);
        if (target.IsEmpty) _publishTargets.Remove(target.Key);
        else (pauses ? _paused : _ready).Enqueue(target);
        if (pauses) _timer.FireWithin(RetryDelay);
    }

    private Publication Begin(RecordCopy record, long ticket, int targets)
    {
        Invariant.Holds(targets > 0);
        var publication = new Publication(record, ticket, record.MaxBytes + ((long)targets * OverheadBytes)) { Targets = targets };
        PendingBytes += publication.Bytes;
        _copyBytes += (targets - 1L) * record.MaxBytes;
        return publication;
    }

    private PublishTarget? PublishTargetOf(Target target, RecordCopy record, MetadataImage image)
    {
        if (target.Kind is TargetKind.Queue)
            return image.Queue(target.Name) is not { } queue ? null : _publishTargets.GetValueOrDefault((queue.Id, 0))
                ?? Open(queue.IsDurable ? new LogTarget(this, queue.Id, new(queue.Name, 0), queue) : new MemoryTarget(this, queue));
        if (image.Topic(target.Name) is not { } topic) return null;
        // Messages without a key keep their order in one partition, which differs between publishers.
        var view = record.View;
        var count = topic.Partitions.Length;
        var index = view.HasKey ? Murmur2.PartitionOf(view.Key, count) : (int)((uint)Requests.Address.Id.Value % count);
        return _publishTargets.GetValueOrDefault((topic.Id, index))
            ?? Open(new LogTarget(this, topic.Id, new(topic.Name, index), queue: null));
    }

    private PublishTarget Open(PublishTarget target)
    {
        _publishTargets.Add(target.Key, target);
        _ready.Enqueue(target);
        return target;
    }
}
