using System.Buffers.Binary;
using ActorBroker.Tests.Simulation.Simulator.Network;
using ActorBroker.Tests.Simulation.Simulator.World;
using Akka.Actor;
using Akka.Configuration;
using Akka.Remote.Transport;
using Google.Protobuf;

namespace ActorBroker.Tests.Simulation.Simulator.ActorSystems;

/// <summary>The transport of Akka.Remote on the <see cref="SimulatedNetwork"/>, for
/// <c>akka.remote.enabled-transports</c>.</summary>
internal sealed class SimulatedTransport : Transport
{
    private readonly SimulatedNode _node = SimulatedNode.Current!;
    private readonly TaskCompletionSource<IAssociationEventListener> _listener = new();
    private readonly int _port;
    private readonly List<Handle> _handles = [];
    private IDisposable? _listening;
    private Address? _address;

    public SimulatedTransport(ActorSystem system, Config config)
    {
        System = system;
        Config = config;
        SchemeIdentifier = "tcp";
        MaximumPayloadBytes = system.Settings.Config.GetByteSize("akka.remote.dot-netty.tcp.maximum-frame-size", null) ?? 128000;
        _port = system.Settings.Config.GetInt("akka.remote.dot-netty.tcp.port", 0);
        _node.Adopt(system);
    }

    public override bool IsResponsibleFor(Address remote) => true;

    public override Task<(Address, TaskCompletionSource<IAssociationEventListener>)> Listen()
    {
        _address = new Address(SchemeIdentifier, System.Name, _node.Name, _port);
        _listening = _node.Listen(_port, connection =>
        {
            var handle = Remember(new Handle(_address, new Address(SchemeIdentifier, System.Name, connection.Peer, 1), connection));
            _listener.Task.ContinueWith(
                listener => listener.Result.Notify(new InboundAssociation(handle)), TaskContinuationOptions.ExecuteSynchronously);
        });
        return Task.FromResult((_address, _listener));
    }

    public override async Task<AssociationHandle> Associate(Address remoteAddress)
    {
        try
        {
            var connection = await _node.ConnectAsync(remoteAddress.Host!, remoteAddress.Port ?? 0, CancellationToken.None)
                .ConfigureAwait(false);
            return Remember(new Handle(_address!, remoteAddress, connection));
        }
        catch (IOException e)
        {
            throw new InvalidAssociationException(e.Message, e);
        }
    }

    public override Task<bool> Shutdown()
    {
        _listening?.Dispose();
        foreach (var handle in _handles) handle.Close();
        return Task.FromResult(true);
    }

    private Handle Remember(Handle handle)
    {
        _handles.Add(handle);
        return handle;
    }

    private sealed class Handle : AssociationHandle, IFrameReceiver
    {
        private readonly IConnection _connection;
        private IHandleEventListener? _reader;
        private Task _sent = Task.CompletedTask;

        public Handle(Address local, Address remote, IConnection connection)
            : base(local, remote)
        {
            _connection = connection;
            ReadHandlerSource.Task.ContinueWith(
                reader =>
                {
                    _reader = reader.Result;
                    connection.Start(this);
                },
                TaskContinuationOptions.ExecuteSynchronously);
        }

        public override bool Write(ByteString payload)
        {
            if (!_sent.IsCompleted) return false;
            var frame = new byte[sizeof(int) + payload.Length];
            BinaryPrimitives.WriteInt32LittleEndian(frame, payload.Length);
            payload.CopyTo(frame, sizeof(int));
            _sent = _connection.SendAsync([frame]).AsTask();
            return !_sent.IsFaulted;
        }

        [Obsolete("As the base has it.")]
        public override void Disassociate() => Close();

        public void Close() => _connection.Close();

        public void Received(ReadOnlyMemory<byte> frame) => _reader!.Notify(new InboundPayload(ByteString.CopyFrom(frame.Span)));

        public void ReceivedAll()
        {
        }

        public void Closed(Exception? cause) => _reader!.Notify(new Disassociated(DisassociateInfo.Unknown));
    }
}
