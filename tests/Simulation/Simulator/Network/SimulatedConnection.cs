using ActorBroker.Tests.Simulation.Simulator.World;

namespace ActorBroker.Tests.Simulation.Simulator.Network;

/// <summary>One end of a connection, with its outgoing data.</summary>
internal sealed class SimulatedConnection(SimulatedNetwork network, SimulatedNode node, string peerHost) : IConnection
{
    private static readonly int RetransmitTicks = (int)TimeSpan.FromMilliseconds(500).Ticks;

    private readonly SimulatedNetwork.Link _link = network.LinkOf(node.Name, peerHost);
    private readonly SimulatedNetwork.Link _back = network.LinkOf(peerHost, node.Name);
    private readonly FrameCutter _cutter = new();
    private readonly Queue<Packet> _inFlight = new(); // In order; the network has an event for the first one.
    private readonly Queue<Packet> _unread = new();   // Arrived before the process reads.
    private SimulatedConnection _peer = null!;
    private IFrameReceiver? _receiver;
    private TaskCompletionSource? _waitingForRoom;
    private long _lastArrival;
    private int _bytesUnderWay;
    private int _bytesUnacknowledged; // The peer has read them, but its acknowledgement did not arrive.
    private bool _arrivalPlanned;
    private bool _closed;
    private Exception? _cause;

    /// <summary>The host that dialed, and the address that it dialed. Both ends have the same route.</summary>
    public required (string From, string Host, int Port) Route { get; init; }

    public SimulatedNode Node => node;
    public string PeerHost => peerHost;
    public string Peer => peerHost;
    public bool IsClosed => _closed;
    private SimulatedWorld World => node.World;

    public bool Joins(string a, string b) =>
        (node.Name == a && peerHost == b) || (node.Name == b && peerHost == a);

    public void Join(SimulatedConnection peer)
    {
        _peer = peer;
        peer._peer = this;
        network.Add(this);
        network.Add(peer);
    }

    public void Start(IFrameReceiver receiver)
    {
        _receiver = receiver;
        if (_unread.Count > 0) Later(ReadUnread);
        if (_closed) Later(TellClosed);
    }

    public ValueTask SendAsync(IList<ArraySegment<byte>> bytes)
    {
        if (_closed) return ValueTask.FromException(_cause ?? HasEnded());
        var packet = new Packet();
        try
        {
            foreach (var segment in bytes)
            {
                packet.Bytes += segment.Count;
                _cutter.Add(segment, packet.Frames);
            }
        }
        catch (InvalidDataException e)
        {
            Break($"closed because of an invalid frame: {e.Message}"); // As the reader would do.
            return ValueTask.FromException(_cause!);
        }
        _bytesUnderWay += packet.Bytes;
        Send(packet);
        if (_bytesUnderWay <= SimulatedNetwork.WindowBytes) return ValueTask.CompletedTask;
        _waitingForRoom = new TaskCompletionSource();
        return new ValueTask(_waitingForRoom.Task);
    }

    public void Close() => End(null, tellPeer: true);

    /// <summary>Closes both ends with an error, without sending data.</summary>
    public void Break(string why)
    {
        End(new IOException($"The connection to {peerHost} was {why}."), tellPeer: false);
        _peer.End(new IOException($"The connection to {node.Name} was {why}."), tellPeer: false);
    }

    /// <summary>The link to the peer works again.</summary>
    public void Retransmit()
    {
        if (_inFlight.Count > 0 && !_arrivalPlanned) PlanArrival(World.NowTicks + network.Random.Next(RetransmitTicks));
    }

    /// <summary>The link from the peer works again.</summary>
    public void TakeLateAcknowledgements()
    {
        _bytesUnderWay -= _bytesUnacknowledged;
        _bytesUnacknowledged = 0;
        WakeSender();
    }

    private void End(Exception? cause, bool tellPeer)
    {
        if (_closed) return;
        _closed = true;
        _cause = cause;
        if (tellPeer) Send(new Packet { IsEnd = true });
        else if (!tellPeer) _inFlight.Clear();
        if (_receiver is not null) Later(TellClosed);
        if (_waitingForRoom is not null) WakeSender();
        if (!tellPeer || _inFlight.Count == 0) network.Remove(this);
    }

    private void TellClosed()
    {
        var receiver = _receiver;
        _receiver = null;
        receiver?.Closed(_cause);
    }

    private void Send(Packet packet)
    {
        if (node is { IsMute: true, State: not NodeState.Ended } || network.IsBlocked(Route)) return;
        _lastArrival = packet.Arrival = Math.Max(_lastArrival, World.NowTicks + network.DelayOf(_link));
        _inFlight.Enqueue(packet);
        if (!_arrivalPlanned && !_link.IsCut) PlanArrival(packet.Arrival);
    }

    // Runs in the reader's process, so not while that is paused, and never after it has ended.
    private void PlanArrival(long at)
    {
        _arrivalPlanned = true;
        World.Add(new ActionEvent(_peer.Node, Arrive), at - World.NowTicks);
    }

    private void Arrive()
    {
        _arrivalPlanned = false;
        if (_link.IsCut || !_inFlight.TryDequeue(out var packet)) return;
        if (_inFlight.TryPeek(out var next)) PlanArrival(next.Arrival);
        else if (_closed) network.Remove(this);
        _peer.Take(packet);
    }

    private void Take(Packet packet)
    {
        if (_closed) return;
        if (_receiver is null) _unread.Enqueue(packet);
        else Read(packet);
    }

    private void ReadUnread()
    {
        while (!_closed && _unread.TryDequeue(out var packet)) Read(packet);
    }

    private void Read(Packet packet)
    {
        if (packet.IsEnd)
        {
            End(null, tellPeer: !_peer._closed);
            return;
        }
        _peer.HasRead(packet.Bytes);
        if (packet.Frames.Count == 0) return;
        var receiver = _receiver!;
        foreach (var frame in packet.Frames)
        {
            if (_closed) return;
            receiver.Received(frame);
        }
        if (!_closed) receiver.ReceivedAll();
    }

    private void HasRead(int bytes)
    {
        if (_back.IsCut) _bytesUnacknowledged += bytes;
        else
        {
            _bytesUnderWay -= bytes;
            WakeSender();
        }
    }

    private void WakeSender()
    {
        if (_waitingForRoom is not { } waiting || (!_closed && _bytesUnderWay > SimulatedNetwork.WindowBytes)) return;
        _waitingForRoom = null;
        Later(() =>
        {
            if (_closed) waiting.SetException(_cause ?? HasEnded());
            else waiting.SetResult();
        });
    }

    private IOException HasEnded() => new($"The connection to {peerHost} has ended.");

    private void Later(Action action) => World.Add(new ActionEvent(node, action), 0);

    private sealed class Packet
    {
        public List<byte[]> Frames { get; } = [];
        public int Bytes { get; set; }
        public long Arrival { get; set; }
        public bool IsEnd { get; init; }
    }
}
