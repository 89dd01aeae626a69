using System.Buffers;
using ActorBroker.Core.Queues;
using ActorBroker.Diagnostics;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Threads;
using Akka.Actor;

namespace ActorBroker.Queues;

/// <summary>A message of <see cref="RemoteQueues"/>.</summary>
[MessageFamily]
internal partial interface IRemoteQueueMessage;

/// <summary>A message between a queue and a client, with both addresses.</summary>
[Message("letter")]
internal sealed record QueueEnvelope(QueueAddress From, QueueAddress To, QueueMessage Message) : ISignal, IRemoteQueueMessage;

/// <summary><c>/user/broker/queue-letters</c>: carries envelopes to and from other brokers, in order and at most once.</summary>
/// <remarks>
/// Akka.Remote limits the size of a message and has no back-pressure, so envelopes travel in pieces, within a window. The credit of
/// sessions and the windows of publishers limit the envelopes that wait here.
/// </remarks>
internal sealed class RemoteQueues : ReceiveActor, IWithTimers
{
    private const int PieceBytes = 256 << 10;
    private const int WindowBytes = 2 << 20;

    /// <summary>If a full window does not move for this long, the waiting letters are dropped. Their senders repeat them.</summary>
    private static readonly TimeSpan StallLimit = TimeSpan.FromSeconds(3);

    private readonly LocalQueues _queues;
    private readonly Func<BrokerId, ICanTell?> _brokerAt;
    private readonly Dictionary<BrokerId, Peer> _peers = [];
    private readonly RepeatedEvent _drops;

    /// <param name="Position">The number of bytes that the sender has sent to this broker before.</param>
    [Message("piece")]
    public sealed record Piece(BrokerId From, long Position, bool IsFirst, bool IsLast, ReadOnlyMemory<byte> Bytes) : IRemoteQueueMessage;

    /// <summary>The bytes before the position no longer count for the window.</summary>
    [Message("receipt")]
    public sealed record Receipt(BrokerId From, long Position) : IRemoteQueueMessage;

    /// <summary>The broker answers with <see cref="ImageReached"/> when it has published this version of the metadata.</summary>
    [Message("await-image")]
    public sealed record AwaitImage(long Version) : IRemoteQueueMessage;

    [Message("image-reached")]
    public sealed record ImageReached(long Version) : IRemoteQueueMessage;

    /// <summary>The state for one other broker. It is also the key and the message of the timer for a stall.</summary>
    private sealed class Peer(BrokerId id)
    {
        public BrokerId Id => id;

        public Queue<QueueEnvelope> Unsent { get; } = new();

        /// <summary>The unsent bytes of the envelope that is being sent.</summary>
        public ReadOnlyMemory<byte> Rest { get; set; }

        public long Sent { get; set; }

        public long Confirmed { get; set; }

        /// <summary>The pieces of the letter that is being received, or null if one of them was lost.</summary>
        public ArrayBufferWriter<byte>? Incoming { get; set; }

        public long Received { get; set; }
    }

    public static Props Props(LocalQueues queues, Func<BrokerId, ICanTell?> brokerAt) =>
        Akka.Actor.Props.Create(() => new RemoteQueues(queues, brokerAt));

    public RemoteQueues(LocalQueues queues, Func<BrokerId, ICanTell?> brokerAt)
    {
        _queues = queues;
        _brokerAt = brokerAt;
        _drops = new(queues.Parts.Environment.ClientTime);
        Receive<QueueEnvelope>(envelope =>
        {
            var peer = PeerOf(envelope.To.Broker);
            peer.Unsent.Enqueue(envelope);
            Send(peer);
        });
        Receive<Piece>(Collect);
        Receive<Receipt>(receipt =>
        {
            var peer = PeerOf(receipt.From);
            peer.Confirmed = Math.Clamp(receipt.Position, peer.Confirmed, peer.Sent);
            Timers.Cancel(peer);
            Send(peer);
        });
        Receive<Peer>(Drop);
        Receive<AwaitImage>(wait =>
        {
            queues.Parts.Metadata.WhenAtLeastAsync(wait.Version).PipeTo(Sender, success: () => new ImageReached(wait.Version));
        });
    }

    public ITimerScheduler Timers { get; set; } = null!; // Akka sets it after the constructor.

    private Peer PeerOf(BrokerId broker) => _peers.TryGetValue(broker, out var peer) ? peer : _peers[broker] = new(broker);

    private void Send(Peer peer)
    {
        if (_brokerAt(peer.Id) is not { } broker)
        {
            Drop(peer);
            return;
        }

        while (peer.Sent - peer.Confirmed < WindowBytes)
        {
            var isFirst = peer.Rest.IsEmpty;
            if (isFirst && peer.Unsent.Count == 0) return;
            var rest = isFirst ? BytesOf(peer.Unsent.Dequeue()) : peer.Rest;
            var bytes = Math.Min(PieceBytes, rest.Length);
            broker.Tell(new Piece(_queues.Self, peer.Sent, isFirst, IsLast: bytes == rest.Length, rest[..bytes]), Self);
            peer.Sent = peer.Sent + bytes;
            peer.Rest = bytes == rest.Length ? default : rest[bytes..];
        }

        if (!Timers.IsTimerActive(peer)) Timers.StartSingleTimer(peer, peer, StallLimit);
    }

    private static byte[] BytesOf(QueueEnvelope envelope) =>
        WireWriter.ToBytes(wire => IRemoteQueueMessage.Codec.WriteWithName(wire, envelope));

    private void Drop(Peer peer)
    {
        if (peer.Unsent.Count > 0 && _drops.Occurred(out var count)) Log.PeerStalled(_queues.Log, peer.Id, count);
        while (peer.Unsent.TryDequeue(out var envelope)) _queues.Refuse(envelope);
        peer.Rest = default;
        peer.Confirmed = peer.Sent;
    }

    private void Collect(Piece piece)
    {
        var peer = PeerOf(piece.From);
        var pieces = piece.IsFirst ? new() : piece.Position == peer.Received ? peer.Incoming : null;
        peer.Received = piece.Position + piece.Bytes.Length;
        peer.Incoming = piece.IsLast ? null : pieces;
        if (peer.Received / PieceBytes != piece.Position / PieceBytes) Sender.Tell(new Receipt(_queues.Self, peer.Received));
        pieces?.Write(piece.Bytes.Span);
        if (!piece.IsLast || pieces is null) return;
        try
        {
            var wire = new WireReader(pieces.WrittenSpan);
            // Another broker may have had this node's address before.
            if (IRemoteQueueMessage.Codec.ReadWithName(ref wire) is QueueEnvelope envelope && envelope.To.Broker == _queues.Self)
                _queues.Send(envelope);
        }
        catch (Exception e) when (e is WireException or RecordFormatException)
        {
            Log.UnreadableMessage(_queues.Log, piece.From, e.Message);
        }
    }
}
