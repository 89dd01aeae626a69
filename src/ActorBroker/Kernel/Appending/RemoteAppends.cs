using ActorBroker.Core;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Replicas;
using ActorBroker.Threads;
using Akka.Actor;

namespace ActorBroker.Appending;

/// <summary>A message of <see cref="RemoteAppends"/> that each release understands.</summary>
[MessageFamily]
internal partial interface IAppendMessage;

/// <summary><c>/user/broker/appends</c>: sends batches to the leaders on other brokers, and appends those that other brokers
/// send.</summary>
/// <remarks>Akka.Remote limits the size of a message and has no back-pressure, and its connection also carries the cluster's heartbeats. So
/// a large batch is sent in parts, and at most about <see cref="WindowBytes"/> unconfirmed bytes are in flight to each broker.</remarks>
internal sealed class RemoteAppends : ReceiveActor, IWithTimers
{
    /// <summary>With this size of a part, a batch of Kafka's default maximum size needs only one message.</summary>
    public const int PartBytes = (1 << 20) + 1024;

    public const int WindowBytes = 4 << 20;

    /// <summary>A smaller batch gets no <see cref="Received"/>, and does not count for the window.</summary>
    private const int SmallBytes = 32 << 10;

    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(1);

    private readonly LogAppender _appender;
    private readonly Func<BrokerId, ICanTell?> _brokerAt;
    private readonly TimeProvider _time;
    private readonly SortedDictionary<long, Outgoing> _unanswered = [];
    private readonly Dictionary<BrokerId, Link> _links = [];

    /// <summary>For each other broker, the parts of the batch that it is sending.</summary>
    private readonly Dictionary<Address, (long Ticket, List<byte[]> Parts)> _incoming = [];
    private long _lastTicket;

    /// <summary>This broker's <see cref="LogAppender"/> asks to send a batch to the leader.</summary>
    public sealed record Forward(AppendRequest Request, TopicPartition Partition, BrokerId Leader);

    /// <summary>The next bytes of a batch whose <see cref="AppendBatch"/> follows. The answer is <see cref="Received"/>.</summary>
    [Message("part")]
    public sealed record BatchPart(long Ticket, byte[] Bytes) : IAppendMessage;

    /// <summary>Asks another broker to append a batch. That broker answers with <see cref="BatchAppended"/>.</summary>
    /// <param name="Batch">The bytes after those of the last <see cref="BatchPart"/>.</param>
    /// <param name="TransactionalId">The first batch of this transaction adds the partition to it. Null means no transaction.</param>
    [Message("append")]
    public sealed record AppendBatch(
        long Ticket,
        TopicPartition Partition,
        short Acks,
        [Codec(typeof(Milliseconds))] TimeSpan Timeout,
        byte[] Batch,
        [Tag(0, Always = true)] AppendOrigin Origin,
        [Tag(0)] string? TransactionalId,
        [Tag(1)] bool IsDeadLetter = false) : IAppendMessage;

    /// <summary>Confirms that the bytes have arrived, so that they no longer count for the window.</summary>
    [Message("received")]
    public sealed record Received(long Ticket, int Bytes) : IAppendMessage;

    [Message("appended")]
    public sealed record BatchAppended(long Ticket, ErrorCode Error, string? Message) : IAppendMessage;

    private sealed record CheckDeadlines
    {
        public static readonly CheckDeadlines Instance = new();
    }

    private sealed record Outgoing(long Ticket, Forward Forward, TimeSpan Deadline)
    {
        public int SentBytes { get; set; }

        public int UnconfirmedBytes { get; set; }
    }

    /// <summary>The batches for one broker that are not sent completely, in order.</summary>
    private sealed class Link
    {
        public Queue<Outgoing> Unsent { get; } = new();

        public int UnconfirmedBytes { get; set; }
    }

    /// <param name="brokerAt">Returns the <see cref="RemoteAppends"/> of another broker, or null if its node is not known.</param>
    public static Props Props(LogAppender appender, Func<BrokerId, ICanTell?> brokerAt, TimeProvider time) =>
        Akka.Actor.Props.Create(() => new RemoteAppends(appender, brokerAt, time));

    public RemoteAppends(LogAppender appender, Func<BrokerId, ICanTell?> brokerAt, TimeProvider time)
    {
        _appender = appender;
        _brokerAt = brokerAt;
        _time = time;
        Receive<Forward>(Enqueue);
        Receive<BatchPart>(Collect);
        Receive<AppendBatch>(Append);
        Receive<Received>(received =>
        {
            if (!_unanswered.TryGetValue(received.Ticket, out var outgoing)) return;
            Confirm(outgoing, Math.Min(received.Bytes, outgoing.UnconfirmedBytes));
            SendTo(outgoing.Forward.Leader);
        });
        Receive<BatchAppended>(answer =>
        {
            if (!_unanswered.TryGetValue(answer.Ticket, out var outgoing)) return;
            Answer(outgoing, answer.Error, answer.Message);
            SendTo(outgoing.Forward.Leader);
        });
        Receive<CheckDeadlines>(_ => Refuse(each => each.Deadline <= Now, ErrorCode.RequestTimedOut));
        // A refused batch may be in the log. If the producer retries it, the next leader detects the duplicate.
        Receive<MetadataImage>(image =>
            Refuse(each => image.Partition(each.Forward.Partition)?.Leader != each.Forward.Leader, ErrorCode.NotEnoughReplicas));
    }

    public ITimerScheduler Timers { get; set; } = null!; // Akka sets it after the constructor.

    private TimeSpan Now => _time.MonotonicNow();

    protected override void PreStart()
    {
        _appender.Others = Self;
        Timers.StartPeriodicTimer(CheckDeadlines.Instance, CheckDeadlines.Instance, CheckInterval);
    }

    protected override void PostStop()
    {
        _appender.Others = ActorRefs.Nobody;
        Refuse(static _ => true, ErrorCode.NotEnoughReplicas);
    }

    private void Enqueue(Forward forward)
    {
        var outgoing = new Outgoing(++_lastTicket, forward, Now + forward.Request.Timeout + CheckInterval);
        _unanswered.Add(outgoing.Ticket, outgoing);
        if (!_links.TryGetValue(forward.Leader, out var link)) _links.Add(forward.Leader, link = new());
        link.Unsent.Enqueue(outgoing);
        SendTo(forward.Leader);
    }

    private void SendTo(BrokerId broker)
    {
        var link = _links[broker];
        while (link.UnconfirmedBytes < WindowBytes && link.Unsent.TryPeek(out var next))
        {
            if (!_unanswered.ContainsKey(next.Ticket)) link.Unsent.Dequeue();
            else if (_brokerAt(broker) is { } leader) SendPart(link, next, leader);
            else Answer(next, ErrorCode.NotEnoughReplicas, $"Broker {broker}, which leads {next.Forward.Partition}, is not reachable.");
        }
    }

    private void SendPart(Link link, Outgoing outgoing, ICanTell leader)
    {
        var (request, partition, _) = outgoing.Forward;
        var bytes = request.Batch.Slice(outgoing.SentBytes, Math.Min(PartBytes, request.Batch.Length - outgoing.SentBytes)).ToArray();
        outgoing.SentBytes += bytes.Length;
        if (bytes.Length >= SmallBytes) Confirm(outgoing, -bytes.Length);
        if (outgoing.SentBytes < request.Batch.Length)
        {
            leader.Tell(new BatchPart(outgoing.Ticket, bytes), Self);
            return;
        }
        link.Unsent.Dequeue();
        var append = new AppendBatch(
            outgoing.Ticket, partition, request.Acks, request.Timeout, bytes, request.Origin, request.TransactionalId,
            request.IsDeadLetter);
        leader.Tell(append, Self);
    }

    private void Confirm(Outgoing outgoing, int bytes)
    {
        outgoing.UnconfirmedBytes -= bytes;
        _links[outgoing.Forward.Leader].UnconfirmedBytes -= bytes;
    }

    private void Collect(BatchPart part)
    {
        var from = Sender.Path.Address;
        if (!_incoming.TryGetValue(from, out var batch) || batch.Ticket != part.Ticket) _incoming[from] = batch = (part.Ticket, []);
        batch.Parts.Add(part.Bytes);
        Sender.Tell(new Received(part.Ticket, part.Bytes.Length));
    }

    /// <summary>If a part was lost, the appender refuses the bytes as corrupt, and the sender retries the batch.</summary>
    private void Append(AppendBatch append)
    {
        if (append.Batch.Length >= SmallBytes) Sender.Tell(new Received(append.Ticket, append.Batch.Length));
        var bytes = append.Batch;
        if (_incoming.Remove(Sender.Path.Address, out var earlier) && earlier.Ticket == append.Ticket)
            bytes = Joined([.. earlier.Parts, bytes]);
        _appender.Append(
            new FromOther(append.Origin, Sender, append.Ticket)
            {
                Batch = bytes,
                Acks = append.Acks,
                Timeout = append.Timeout,
                TransactionalId = append.TransactionalId,
                AddsPartition = true,
                IsDeadLetter = append.IsDeadLetter,
            },
            append.Partition);
    }

    private static byte[] Joined(List<byte[]> parts)
    {
        var all = new byte[parts.Sum(static part => part.Length)];
        var at = 0;
        foreach (var part in parts)
        {
            part.CopyTo(all, at);
            at += part.Length;
        }
        return all;
    }

    private void Refuse(Func<Outgoing, bool> which, ErrorCode error)
    {
        foreach (var outgoing in _unanswered.Values.Where(which).ToList()) Answer(outgoing, error, null);
        foreach (var broker in _links.Keys) SendTo(broker);
    }

    private void Answer(Outgoing outgoing, ErrorCode error, string? message)
    {
        _unanswered.Remove(outgoing.Ticket);
        Confirm(outgoing, outgoing.UnconfirmedBytes);
        if (error == ErrorCode.None) outgoing.Forward.Request.Appended(Offset.None, Offset.None);
        else outgoing.Forward.Request.Refused(error, message);
    }

    private sealed class FromOther(AppendOrigin origin, IActorRef sender, long ticket) : AppendRequest(origin)
    {
        protected override void Answered() => sender.Tell(new BatchAppended(ticket, Error, Message), ActorRefs.NoSender);
    }
}
