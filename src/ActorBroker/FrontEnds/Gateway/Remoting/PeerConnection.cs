using System.Buffers.Binary;
using ActorBroker.Client;
using ActorBroker.Core.Quotas;
using ActorBroker.Messages.Wire;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Security;
using ActorBroker.Sockets;
using Akka.Actor;
using Akka.Remote.Transport;
using Google.Protobuf;

namespace ActorBroker.Gateway.Remoting;

/// <summary>Carries the frames of one peer between its socket and Akka.Remote, through the <see cref="AkkaAllowList"/>.</summary>
/// <remarks>Akka's mailboxes and buffers have no limit. So the connection stops reading while the peer has too many unanswered requests, or
/// does not read the answers.</remarks>
internal sealed class PeerConnection : AssociationHandle, IPeerLink, IDisposable
{
    /// <summary>The memory of an idle connection: its actors, its buffers, and a small window.</summary>
    public const int ConnectionBytes = 96 << 10;

    /// <summary>The limit for the cost of unanswered requests, which is also the limit for the bytes of unread answers. The small window
    /// applies before the login, and while the user's share of the memory is exhausted.</summary>
    private const int WindowBytes = 4 << 20, SmallWindowBytes = 8 << 10;

    /// <summary>The limit for messages that Akka.Remote has not serialized yet.</summary>
    private const int MaxUnwritten = 4096, MaxUnwrittenBeforeLogin = 8;

    private const int ReadBytes = 16 << 10;

    /// <summary>The thread that completes a receive also polls other sockets, so the loop leaves it after this many frames.</summary>
    private const int FramesPerTurn = 128;

    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    /// <summary>After its end, a connection waits this long for its actor and for its last frames.</summary>
    private static readonly TimeSpan Linger = TimeSpan.FromSeconds(5);

    private static readonly byte[] Heartbeat = AkkaFrames.Command(AkkaFrames.Heartbeat);

    private readonly Stream _stream;
    private readonly AkkaAllowList _allowList;
    private readonly PeerOutput _output;
    private readonly ClientMemory _memory;
    private readonly ConnectionStatus? _status;
    private readonly TimeProvider _time;
    private readonly Signal _changed = new();
    // This source has no timer. It is never disposed, because Close may be called late.
    private readonly CancellationTokenSource _closed = new();
    private readonly ITimer _loginLimit;
    private IHandleEventListener? _akka;
    private long _cost;
    private int _unwritten;
    private long _heartbeatAt;
    private volatile bool _isLoggedIn;
    private Exception? _refusal;

    public PeerConnection(
        Stream stream, PeerPaths paths, ulong uid, TimeSpan loginTimeout, TimeProvider time, ClientMemory memory,
        ConnectionStatus? status = null)
        : base(GatewayTransport.OwnAddress, new Address("tcp", PeerPaths.PeerSystem, paths.PeerHost, PeerPaths.Port))
    {
        _stream = stream;
        _allowList = new(paths, uid);
        _output = new(stream, memory, _changed.Set);
        _time = time;
        _memory = memory;
        _status = status;
        _loginLimit = time.CreateTimer(
            _ => Close(new LoginException(
                $"the Akka.Remote handshake or Login was not received within {loginTimeout.TotalSeconds:0.#} s")), null,
            loginTimeout, Timeout.InfiniteTimeSpan);
    }

    public bool IsClosed => _closed.IsCancellationRequested;

    /// <summary>Serves the peer until either side ends the connection.</summary>
    /// <param name="start">Starts the connection's actor for the name of the peer's system.</param>
    /// <returns>Why the gateway has ended the connection, or null if the peer was not at fault.</returns>
    public async Task<Exception?> RunAsync(IAssociationEventListener associations, Func<string, IActorRef> start)
    {
        var sending = SendAsync();
        IActorRef? actor = null;
        try
        {
            var input = new BufferedStream(_stream, ReadBytes);
            var size = new byte[AkkaFrames.SizeBytes];
            for (var frames = 1L; await ReadAsync(input, size).ConfigureAwait(false) is { Ends: false } admission; frames++)
            {
                if (actor is null) // The first admitted frame is the handshake.
                {
                    actor = start(_allowList.PeerSystem!);
                    associations.Notify(new InboundAssociation(this));
                    _akka = await ReadHandlerSource.Task.WaitAsync(_closed.Token).ConfigureAwait(false);
                }
                Pass(admission);
                if (!HasRoom) await RoomAsync().ConfigureAwait(false);
                if (frames % FramesPerTurn == 0) await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            }
        }
        catch (Exception e) // Only this connection fails.
        {
            Close(e is IOException or OperationCanceledException or ObjectDisposedException ? null : e);
        }
        if (actor is not null) await EndAsync(actor).ConfigureAwait(false);
        _output.Complete();
        await sending.WaitAsync(Linger, _time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return _refusal;
    }

    public static LoginException NoMemory() => new("its user or address has reached its share of memory.budget.bytes");

    public void ConfirmLogin(string user)
    {
        if (!_memory.TryAssign(user))
        {
            Close(NoMemory());
            return;
        }

        _isLoggedIn = true;
        _loginLimit.Dispose();
        _changed.Set();
    }

    public void CountSent() => Interlocked.Increment(ref _unwritten);

    public void Release(int cost)
    {
        // The reader is woken when half of the window is free, so that it reads many requests at a time.
        var left = Interlocked.Add(ref _cost, -cost);
        _memory.Requests.Release(cost);
        if (!_isLoggedIn || FellBelow(WindowBytes / 2) || FellBelow(SmallWindowBytes)) _changed.Set();

        bool FellBelow(int bytes) => left < bytes && left + cost >= bytes;
    }

    public void Close(Exception? refusal)
    {
        if (!IsClosed) Interlocked.CompareExchange(ref _refusal, refusal, null);
        _ = _closed.CancelAsync(); // The caller may be an actor, and the connection must not continue on its thread.
    }

    /// <summary>Akka calls this method. It never refuses a frame, because Akka would keep the frame in an unlimited buffer.</summary>
    public override bool Write(ByteString payload)
    {
        if (AkkaFrames.HasMessage(payload.Span)) Interlocked.Decrement(ref _unwritten);
        if (_allowList.Readdress(payload.Span) is { } frame) Send(frame);
        return true;
    }

    /// <summary>Akka calls this method, for example when the peer's heartbeats have stopped.</summary>
    [Obsolete("Akka.Remote marks this method as obsolete, but every transport must still implement it.")]
    public override void Disassociate() => Close(null);

    public void Dispose()
    {
        Close(null);
        _loginLimit.Dispose();
    }

    /// <summary>The buffer grows with the bytes that arrive, so that four bytes of size can't reserve megabytes.</summary>
    internal static async ValueTask<byte[]> ReadFrameAsync(Stream input, int length, CancellationToken cancellation)
    {
        byte[] frame = [];
        while (frame.Length < length)
        {
            var read = frame.Length;
            Array.Resize(ref frame, Math.Min(length, Math.Max(Frames.DefaultBytes, 8 * read)));
            await input.ReadExactlyAsync(frame.AsMemory(read), cancellation).ConfigureAwait(false);
        }
        return frame;
    }

    private bool IsOutputFull => IsFull(_output.WaitingBytes, _memory.Responses);

    private bool HasRoom => !IsFull(Volatile.Read(ref _cost), _memory.Requests) && !IsOutputFull
        && Volatile.Read(ref _unwritten) < (_isLoggedIn ? MaxUnwritten : MaxUnwrittenBeforeLogin);

    private bool IsFull(long bytes, MemoryAccount account) =>
        bytes >= WindowBytes || (bytes >= SmallWindowBytes && (!_isLoggedIn || account.IsExhausted));

    private async ValueTask<Admission> ReadAsync(Stream input, byte[] size)
    {
        await input.ReadExactlyAsync(size, _closed.Token).ConfigureAwait(false);
        var length = BinaryPrimitives.ReadInt32LittleEndian(size);
        if (length is <= 0 or > Frames.MaxBytes || (_akka is null && length > Frames.MinBytes))
        {
            if (_akka is not null) throw new WireException($"frame size {length} exceeds the limit of {Frames.MaxBytes} bytes");
            await StrayKafkaClient.AnswerAsync(input, _stream, size, _closed.Token).ConfigureAwait(false);
            throw new WireException("the client is not using Akka.Remote, or its TLS setting does not match the listener's. Kafka clients "
                + "must use a Kafka listener");
        }
        if (length > Frames.DefaultBytes) await RequireLoginAsync(length).ConfigureAwait(false);
        var account = length > ReadBytes ? await ReserveFrameAsync(length).ConfigureAwait(false) : null;
        var admission = _allowList.Admit(await ReadFrameAsync(input, length, _closed.Token).ConfigureAwait(false));
        _status?.CountReceived(size.Length + length);
        _memory.Requests.Reserve(admission.Cost);
        account?.Release(length);
        return admission;
    }

    /// <returns>The account that holds the frame's bytes.</returns>
    private async ValueTask<MemoryAccount> ReserveFrameAsync(int length)
    {
        // A login replaces the account, which would leave a waiter behind. So the connection waits only after the login.
        var mayWait = _isLoggedIn;
        var account = _memory.Requests;
        if (!mayWait) return account.TryReserve(length) ? account : throw NoMemory();
        if (!account.TryAdmit(length)) await WaitForMemoryAsync(account, length).ConfigureAwait(false);
        return account;
    }

    private async Task WaitForMemoryAsync(MemoryAccount account, int length)
    {
        var admitted = new TaskCompletionSource();
        account.AdmitLater(length, () =>
        {
            admitted.SetResult();
            _changed.Set();
        });
        while (!admitted.Task.IsCompleted)
        {
            await _changed.WaitAsync(Second, _time, _closed.Token).ConfigureAwait(false);
            ShowAlive();
        }
    }

    /// <summary>Waits for the answers to the requests before a large frame, because one of them may be the login.</summary>
    private async ValueTask RequireLoginAsync(int length)
    {
        while (!_isLoggedIn && Volatile.Read(ref _cost) > 0) await _changed.WaitAsync(_closed.Token).ConfigureAwait(false);
        if (!_isLoggedIn) throw new LoginException(
            $"frame size {length} exceeds the limit of {Frames.DefaultBytes} bytes that applies before Login");
    }

    private void Pass(Admission admission)
    {
        if (admission.ToPeer is { } reply) Send(reply);
        Interlocked.Add(ref _cost, admission.Cost);
        if (admission.ToAkka is { } frame) Notify(frame);
        else ShowAlive();
    }

    /// <summary>Waits for room. The peer's heartbeats wait behind its requests, so it counts as alive unless it stops reading.</summary>
    private async Task RoomAsync()
    {
        while (!HasRoom)
        {
            var sent = _output.SentBytes;
            await _changed.WaitAsync(Second, _time, _closed.Token).ConfigureAwait(false);
            if (!IsOutputFull || _output.SentBytes > sent) ShowAlive();
        }
    }

    /// <summary>Akka gets one heartbeat a second at most, so that a peer can't fill a mailbox with them.</summary>
    private void ShowAlive()
    {
        if (_time.GetElapsedTime(_heartbeatAt) < Second) return;
        _heartbeatAt = _time.GetTimestamp();
        Notify(Heartbeat);
    }

    private void Notify(byte[] frame) =>
        _akka?.Notify(new InboundPayload(UnsafeByteOperations.UnsafeWrap(frame.AsMemory(AkkaFrames.SizeBytes))));

    private void Send(byte[] frame)
    {
        _status?.CountSent(frame.Length);
        if (!_output.Add(frame)) Close(new IOException("the client is not reading its messages"));
    }

    private async Task SendAsync()
    {
        await _output.RunAsync(_closed.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Close(null); // The reader sees the same end of the connection.
    }

    /// <summary>The actor gets the requests that the peer has sent before it left, and then stops.</summary>
    private async Task EndAsync(IActorRef actor)
    {
        _akka ??= await HandlerAsync().ConfigureAwait(false);
        Notify(_allowList.Notice(Encoded.Closed).ToAkka!);
        await ((Task)actor.WatchAsync().WaitAsync(Second, _time)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        actor.Tell(PoisonPill.Instance); // Akka delivers no notice if it has ended the association itself.
        // With another reason, Akka would keep the association's actors for days.
        _akka?.Notify(new Disassociated(DisassociateInfo.Shutdown));
    }

    private async Task<IHandleEventListener?> HandlerAsync()
    {
        await ((Task)ReadHandlerSource.Task.WaitAsync(Linger, _time)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return ReadHandlerSource.Task.IsCompletedSuccessfully ? await ReadHandlerSource.Task.ConfigureAwait(false) : null;
    }
}

/// <summary>What a <see cref="PeerActor"/> needs of its connection. Thread-safe.</summary>
internal interface IPeerLink
{
    bool IsClosed { get; }

    /// <summary>Records that the peer has logged in, or needs no login.</summary>
    /// <param name="user">The user that pays for the connection's memory, or the address of an anonymous peer.</param>
    void ConfirmLogin(string user);

    /// <summary>Counts a message for the peer that is about to enter the mailboxes of Akka.Remote.</summary>
    void CountSent();

    /// <summary>Frees this much of the <see cref="Encoded.Cost"/> of a received message for the next messages.</summary>
    void Release(int cost);

    /// <param name="refusal">The peer's fault, for the log, or null if the peer is not at fault.</param>
    void Close(Exception? refusal);
}
