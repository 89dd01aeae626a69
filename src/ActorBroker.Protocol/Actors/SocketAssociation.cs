using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Text;
using ActorBroker.Protocol.Kafka;
using Akka.Actor;
using Akka.Remote.Transport;
using Google.Protobuf;

namespace ActorBroker.Protocol.Actors;

/// <summary>A TCP connection of Akka.Remote, which also carries the streams of sessions (<see cref="StreamFrame"/>). Owns its stream.</summary>
/// <remarks>A reader that waits for bytes of a stream continues on the thread that receives them, so it must not block.</remarks>
public sealed class SocketAssociation : AssociationHandle
{
    private const int SizeBytes = sizeof(int);

    /// <summary>Buffers start small, because there may be thousands of idle connections. Larger ones than this are only for larger frames.</summary>
    private const int MaxBufferBytes = 256 << 10;
    private const int MinBufferBytes = 4 << 10;

    private const int AliveMs = 1000;

    /// <summary>Akka's mailboxes have no limit, so a client may send only this much before its first login.</summary>
    private const int MaxBytesBeforeLogin = 1 << 20;

    /// <summary>The last frames of a closed connection are dropped if the other side does not take them within this time.</summary>
    private static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Akka's message by which a connection shows that it is alive.</summary>
    private static readonly ByteString Heartbeat = ByteString.CopyFrom(0x12, 0x02, 0x08, 0x03);

    private static long _last;

    private readonly Stream _stream;
    private readonly int _maxFrameBytes;
    private readonly FrameSender _sender;
    private readonly ConcurrentDictionary<int, SessionStream> _streams = new();
    private readonly TaskCompletionSource _loggedIn = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Action<SocketAssociation, string>? _identified;
    private readonly AkkaAllowList _allowList;
    private long _aliveAt; // The time of the last heartbeat for Akka, in milliseconds.

    /// <param name="identified">Called once on the broker's side, with the name of the client's actor system.</param>
    internal SocketAssociation(
        Address local, Address remote, Stream stream, int maxFrameBytes, Action<SocketAssociation, string>? identified = null)
        : base(local, remote)
    {
        (_stream, _maxFrameBytes, _identified) = (stream, maxFrameBytes, identified);
        (_sender, _allowList) = (new FrameSender(stream), new AkkaAllowList(local.System));
        ReadHandlerSource.Task.ContinueWith(listener => ReceiveAsync(listener.Result), TaskScheduler.Default);
    }

    /// <summary>Later connections have higher numbers.</summary>
    internal long Number { get; } = Interlocked.Increment(ref _last);

    /// <summary>The address from which the other side has connected. Its Akka address is only what it says about itself.</summary>
    public string RemoteHost { get; init; } = "";

    /// <summary>The user that the client's certificate names; null: it has none.</summary>
    public string? User { get; init; }

    /// <summary>Open sessions.</summary>
    public int SessionCount => _streams.Count;

    /// <summary>Completes when the client has logged in to a session, or has opened one that needs no login.</summary>
    public Task LoggedIn => _loggedIn.Task;

    /// <summary>Completes when the connection has ended.</summary>
    public Task Closed => _closed.Task;

    /// <summary>Why this side has ended the connection, if the other side has sent a frame that is not allowed.</summary>
    public string? Refusal { get; private set; }

    /// <summary>Called when the connection has ended.</summary>
    internal Action? Ended { get; set; }

    public bool HasSession(int id) => _streams.ContainsKey(id);

    /// <summary>Starts a session that both sides have agreed on.</summary>
    /// <param name="id">That of <see cref="Session.Open"/>.</param>
    /// <param name="sendWindowBytes">Bytes that the other side accepts before it has read any.</param>
    /// <param name="receiveWindowBytes">Received bytes that may wait for their reader.</param>
    public DuplexStream OpenStream(int id, int sendWindowBytes, int receiveWindowBytes)
    {
        var stream = new SessionStream(this, id, sendWindowBytes, receiveWindowBytes);
        _streams[id] = stream;
        if (Closed.IsCompleted) FailStreams();
        return stream;
    }

    /// <summary>Completes <see cref="LoggedIn"/>.</summary>
    public void ConfirmLogin() => _loggedIn.TrySetResult();

    /// <returns><c>false</c>: the connection is closed.</returns>
    public override bool Write(ByteString payload) => _sender.Send([], payload.Span);

    [Obsolete("Akka calls it.")]
    public override void Disassociate() => Close();

    internal void Close()
    {
        _sender.Close();
        _ = Task.Delay(CloseTimeout).ContinueWith(_ => _stream.Dispose(), TaskScheduler.Default);
    }

    internal void Send(StreamFrame kind, int session, ReadOnlySpan<byte> content)
    {
        Span<byte> header = stackalloc byte[StreamFrameHeader.SizeBytes];
        new StreamFrameHeader(kind, session).Write(header);
        _sender.Send(header, content); // If the connection is closed, ReceiveAsync fails the stream.
    }

    /// <summary>The session has ended on this side.</summary>
    internal void Remove(int session) => _streams.TryRemove(session, out _);

    private async Task ReceiveAsync(IHandleEventListener listener)
    {
        try
        {
            await ReceiveFramesAsync(listener).ConfigureAwait(false);
        }
        catch (WireException e)
        {
            Refusal = e.Message;
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException)
        {
            // Akka and the streams need no reason.
        }
        _stream.Dispose();
        _closed.SetResult();
        Ended?.Invoke();
        FailStreams();
        listener.Notify(new Disassociated(DisassociateInfo.Unknown));
    }

    private void FailStreams()
    {
        foreach (var (_, stream) in _streams) stream.Fail("the other side has disconnected");
    }

    /// <summary>Returns at the end of the connection.</summary>
    /// <exception cref="WireException">The other side has sent a frame that is not allowed.</exception>
    private async Task ReceiveFramesAsync(IHandleEventListener listener)
    {
        var buffer = new byte[MinBufferBytes];
        var (start, end, total) = (0, 0, 0L);
        while (await _stream.ReadAsync(buffer.AsMemory(end)).ConfigureAwait(false) is var received and > 0)
        {
            end += received;
            if (_identified is not null && !LoggedIn.IsCompleted && (total += received) > MaxBytesBeforeLogin)
                throw new WireException("the client sends too much before its login");
            var missing = 0; // The size of an incomplete frame.
            while (missing == 0 && end - start >= SizeBytes)
            {
                var size = BinaryPrimitives.ReadInt32LittleEndian(buffer.AsSpan(start));
                if (size < 0 || size > _maxFrameBytes) throw new WireException("the bytes are no frame of Akka.Remote");
                if (end - start < SizeBytes + size) missing = SizeBytes + size;
                else
                {
                    var frame = buffer.AsMemory(start + SizeBytes, size);
                    if (StreamFrameHeader.Starts(frame.Span)) Receive(frame, listener);
                    else PassToAkka(frame.Span, listener);
                    start += SizeBytes + size;
                }
            }
            // A full buffer means that many bytes arrive.
            var capacity = Math.Max(missing, end == buffer.Length ? Math.Min(2 * buffer.Length, MaxBufferBytes) : 0);
            var next = capacity > buffer.Length ? new byte[capacity] : buffer;
            buffer.AsSpan(start, end - start).CopyTo(next);
            (buffer, start, end) = (next, 0, end - start);
        }
    }

    private void PassToAkka(ReadOnlySpan<byte> frame, IHandleEventListener listener)
    {
        _allowList.Admit(frame);
        listener.Notify(new InboundPayload(ByteString.CopyFrom(frame)));
    }

    private void Receive(ReadOnlyMemory<byte> frame, IHandleEventListener listener)
    {
        var header = StreamFrameHeader.Read(frame.Span);
        var content = frame[StreamFrameHeader.SizeBytes..];
        if (_streams.TryGetValue(header.Session, out var stream))
        {
            stream.Receive(header.Kind, content);
            if (Environment.TickCount64 - _aliveAt < AliveMs) return;
            _aliveAt = Environment.TickCount64;
            listener.Notify(new InboundPayload(Heartbeat)); // On a slow network, Akka's own ones wait behind these bytes.
        }
        else if (header.Kind == StreamFrame.Client)
        {
            var name = Encoding.UTF8.GetString(content.Span);
            _allowList.AdmitName(name);
            _identified?.Invoke(this, name);
        }
        else if (header.Kind == StreamFrame.Bytes && !_sender.HasBacklog) // The next frame gets an answer, if this one does not.
            Send(StreamFrame.Close, header.Session, "the session does not exist"u8);
    }
}
