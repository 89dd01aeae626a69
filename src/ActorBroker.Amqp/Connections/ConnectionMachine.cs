using ActorBroker.Amqp.Wire;
using ActorBroker.Core.Quotas;
using static ActorBroker.Amqp.Wire.Method;

namespace ActorBroker.Amqp.Connections;

/// <summary>What a connection waits for. The phase never moves back.</summary>
internal enum Phase
{
    Greeting,
    StartOk,

    /// <summary>The broker checks the password, and reads nothing meanwhile.</summary>
    Login,
    TuneOk,
    Open,
    Running,

    /// <summary>The client has sent <c>connection.close</c>, and gets the answer when the channels have finished.</summary>
    Closing,

    /// <summary>The broker has sent <c>connection.close</c>. It discards the input until the answer, because closing a socket with unread
    /// bytes resets the connection, and the client might never see the reason. After its own <c>close-ok</c> the broker waits in the
    /// same way until the client closes the socket, because amqplib still writes acknowledgements then.</summary>
    CloseOk,
    Ended,
}

/// <summary>Why a running connection handles no further frames for now.</summary>
internal enum Pause
{
    None,

    /// <summary>The next frame begins a message for which the user's share has no room.</summary>
    ForMemory,

    /// <summary>The broker checks the secret of <c>connection.update-secret</c>.</summary>
    ForSecret,
}

internal interface IConnectionEffects
{
    void Send(ushort channel, Method method);

    /// <summary>Tells a client of another protocol which version the broker speaks.</summary>
    void RefuseProtocol();

    /// <summary><see cref="ConnectionMachine.LoggedIn"/> or <see cref="ConnectionMachine.Fail"/> must follow.</summary>
    void LogIn(ConnectionStartOk login);

    /// <summary><see cref="ConnectionMachine.SecretUpdated"/> or <see cref="ConnectionMachine.Fail"/> must follow.</summary>
    void UpdateSecret(byte[] secret);

    /// <exception cref="AmqpException">The user has no permission in the virtual host.</exception>
    void CheckAccess(string host);

    /// <summary>Is called on any thread. <see cref="IncomingMemory.Admitted"/> must follow.</summary>
    void MemoryAdmitted();

    /// <summary><see cref="ConnectionMachine.ChannelEnded"/> must follow.</summary>
    void Start(ushort channel);

    void Pass(ushort channel, Commands commands);
}

/// <summary>
/// The state machine for a connection: handshake, channel lifecycle and shutdown. It has no socket, clock or actor dependencies.
/// </summary>
internal sealed class ConnectionMachine(ConnectionLimits limits, ClientMemory memory, IConnectionEffects effects)
{
    private const int ConnectionClass = 10;

    private readonly Dictionary<ushort, Channel> _channels = [];
    private readonly List<Channel> _withCommands = [];

    public Phase Phase { get; private set; }

    /// <summary>While the connection is paused, the caller must pass the unused bytes again after each event.</summary>
    public Pause Pause { get; private set; }

    public IncomingMemory Incoming { get; } = new(memory, effects.MemoryAdmitted);

    public Handshake Agreed { get; private set; } = new();

    public bool HasCertificate { get; set; }

    /// <summary>The error with which the broker has closed the connection, or null.</summary>
    public AmqpException? Error { get; private set; }

    /// <summary>The bytes that the channels have received, but have neither executed nor stored.</summary>
    public long BacklogBytes { get; private set; }

    public bool WantsInput => Pause == Pause.None && Phase is not (Phase.Login or Phase.Closing or Phase.Ended);

    /// <summary>Handles all whole frames. The commands before a wrong frame still reach their channels.</summary>
    /// <returns>The number of used bytes. The caller passes the rest again, with more bytes.</returns>
    public int Receive(ReadOnlySpan<byte> bytes)
    {
        if (Pause == Pause.ForMemory || Phase != Phase.Running) Pause = Pause.None;
        var used = Phase == Phase.Greeting ? Greet(bytes) : 0;
        Frame frame = default;
        try
        {
            while (Phase != Phase.Greeting && WantsInput && Frame.TryRead(bytes[used..], Agreed.FrameMax, out frame))
            {
                Receive(frame);
                if (Pause != Pause.ForMemory) used += frame.Length;
            }
        }
        catch (Exception e) when (AmqpException.Of(e) is { } error)
        {
            error.Cause = error.Cause == 0 ? frame.MethodId : error.Cause;
            used = bytes.Length;
            Fail(error);
        }

        foreach (var channel in _withCommands)
        {
            var commands = channel.Inbox.Take();
            AddBacklog(channel.Number, commands.Cost);
            effects.Pass(channel.Number, commands);
        }

        _withCommands.Clear();
        return used;
    }

    public void LoggedIn()
    {
        if (Phase == Phase.Login) Enter(Phase.TuneOk, Handshake.Offer);
    }

    public void SecretUpdated()
    {
        Pause = Pause.None;
        effects.Send(0, new ConnectionUpdateSecretOk());
    }

    /// <summary>Adjusts the reserved memory after an event. The backlog that channels may not have reported is part of their own
    /// memory.</summary>
    public void UpdateMemory() => Incoming.Update(Math.Max(0, BacklogBytes - ((long)_channels.Count * ConnectionLimits.UnreportedBytes)));

    public void AddBacklog(ushort channel, long bytes)
    {
        _channels[channel].BacklogBytes += bytes;
        BacklogBytes += bytes;
    }

    /// <param name="error">The reason, or null if the client or the connection has ended the channel.</param>
    public void ChannelEnded(ushort number, AmqpException? error)
    {
        var channel = _channels[number];
        AddBacklog(number, -channel.BacklogBytes);
        Incoming.IncompleteBytes -= channel.Inbox.IncompleteBytes;
        memory.Connection.Release(ConnectionLimits.ChannelBytes);
        channel.Inbox.Dispose();
        channel.HasEnded = true;
        if (error is { EndsOnlyChannel: false }) Fail(error);
        if (Phase > Phase.Closing) return;
        if (error is null) _channels.Remove(number);
        else effects.Send(number, new ChannelClose((ushort)error.Code, error.Message, error.Cause));
        if (channel.ClientCloses) effects.Send(number, new ChannelCloseOk());
    }

    public void Fail(AmqpException error)
    {
        if (Phase > Phase.Closing) return;
        Error = error;
        if (Phase == Phase.Greeting) End();
        else Enter(Phase.CloseOk, new ConnectionClose((ushort)error.Code, error.Message, error.Cause));
    }

    /// <summary>All channels have ended, and the exclusive queues are deleted.</summary>
    public void Finished()
    {
        if (Phase == Phase.Closing) Enter(Phase.CloseOk, new ConnectionCloseOk());
    }

    public void End() => Phase = Phase.Ended;

    private int Greet(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length < Frame.Greeting.Length) return 0;
        if (bytes.StartsWith(Frame.Greeting)) Enter(Phase.StartOk, Handshake.Start(HasCertificate));
        else
        {
            effects.RefuseProtocol();
            Fail(ReplyCode.FrameError.Because("the client does not speak AMQP 0-9-1"));
        }

        return Frame.Greeting.Length;
    }

    private void Enter(Phase phase, Method method)
    {
        effects.Send(0, method);
        Phase = phase;
    }

    private void Receive(in Frame frame)
    {
        if (Phase == Phase.CloseOk)
        {
            if (frame.MethodId == ConnectionClose.Number) Enter(Phase.Ended, new ConnectionCloseOk());
            else if (frame.MethodId == ConnectionCloseOk.Number) End();
        }
        else if (frame is { Channel: 0, Type: FrameType.Method }) Receive(Read(frame.Payload));
        else if (frame is { Channel: > 0, Type: not FrameType.Heartbeat } && Phase == Phase.Running) ReceiveForChannel(frame);
        else if (frame is not { Channel: 0, Type: FrameType.Heartbeat })
            throw ReplyCode.UnexpectedFrame.Because($"type {(byte)frame.Type} on channel {frame.Channel}");
    }

    private void Receive(Method method)
    {
        switch (Phase, method)
        {
            case (Phase.StartOk, ConnectionStartOk login):
                Agreed = Agreed.With(login);
                Phase = Phase.Login;
                effects.LogIn(login);
                break;
            case (Phase.TuneOk, ConnectionTuneOk tune):
                Agreed = Agreed.With(tune);
                Phase = Phase.Open;
                break;
            case (Phase.Open, ConnectionOpen open):
                Agreed = Agreed.With(open, limits.Hosts);
                effects.CheckAccess(Agreed.Host);
                Enter(Phase.Running, new ConnectionOpenOk());
                break;
            case (Phase.Running, ConnectionUpdateSecret update):
                Pause = Pause.ForSecret;
                effects.UpdateSecret(update.Secret);
                break;
            case (_, ConnectionClose):
                Phase = Phase.Closing;
                break;
            default:
                throw ReplyCode.ChannelError.Because($"unexpected method in connection state {Phase.ToString().ToLowerInvariant()}");
        }
    }

    private void ReceiveForChannel(in Frame frame)
    {
        var id = frame.MethodId;
        if (id >> 16 == ConnectionClass) throw ReplyCode.CommandInvalid.Because("connection methods must be sent on channel 0");
        // If both sides close a channel at once, some clients answer the broker's close, and others don't.
        if (!_channels.TryGetValue(frame.Channel, out var channel) || channel is { HasEnded: true, ClientCloses: true })
        {
            if (id == ChannelOpen.Number) Open(frame.Channel);
            else if (channel is null && id != ChannelCloseOk.Number) throw ReplyCode.ChannelError.Because("expected 'channel.open'");
        }
        else if (channel.HasEnded)
        {
            if (id == ChannelCloseOk.Number) _channels.Remove(frame.Channel);
            channel.ClientCloses = id == ChannelClose.Number;
            if (channel.ClientCloses) effects.Send(frame.Channel, new ChannelCloseOk());
        }
        else if (id == ChannelOpen.Number) throw ReplyCode.ChannelError.Because("second 'channel.open' seen");
        else if (!channel.ClientCloses) Add(channel, frame);
    }

    private void Open(ushort number)
    {
        if (number > Agreed.ChannelMax)
            throw ReplyCode.NotAllowed.Because($"channel {number} exceeds the negotiated channel_max ({Agreed.ChannelMax})");
        if (!memory.Connection.TryReserve(ConnectionLimits.ChannelBytes)) throw ConnectionLimits.NoMemory("another channel");
        _channels[number] = new(number, new(limits.MessageBytes));
        effects.Start(number);
        effects.Send(number, new ChannelOpenOk([]));
    }

    private void Add(Channel channel, in Frame frame)
    {
        if (!Incoming.TryGrow(channel.Inbox.GrowthBy(frame)))
        {
            Pause = Pause.ForMemory;
            return;
        }

        var hadCommands = channel.Inbox.HasCommands;
        var incompleteBefore = channel.Inbox.IncompleteBytes;
        channel.Inbox.Add(frame);
        Incoming.IncompleteBytes += channel.Inbox.IncompleteBytes - incompleteBefore;
        channel.ClientCloses = frame.MethodId == ChannelClose.Number;
        if (!hadCommands && channel.Inbox.HasCommands) _withCommands.Add(channel);
    }

    private sealed record Channel(ushort Number, ChannelInbox Inbox)
    {
        public long BacklogBytes { get; set; }

        /// <summary>True if the client has sent <c>channel.close</c>.</summary>
        public bool ClientCloses { get; set; }

        /// <summary>True if the broker has closed the channel, and waits for the client's answer.</summary>
        public bool HasEnded { get; set; }
    }
}
