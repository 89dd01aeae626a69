using System.Net.Sockets;
using ActorBroker.Client.Connections;
using ActorBroker.Protocol.Connections;
using ActorBroker.Tests.Simulation.Simulator.World;

namespace ActorBroker.Tests.Simulation.Simulator.Network;

/// <summary>A connection of the .NET client on the simulated network.</summary>
/// <remarks>The client also uses .NET's thread pool. That work runs at the end of the step that queued it (<see cref="PoolGate"/>), and
/// everything it can wait for is an event of its process. So a paused or crashed process does nothing.</remarks>
internal sealed class SimulatedStream(SimulatedSocket socket) : DuplexStream
{
    public static Connect ConnectorOf(SimulatedNode node) => async (address, cancellation) =>
        new SimulatedStream(new(node, await node.ConnectAsync(address.Host, address.Port, cancellation).ConfigureAwait(false)));

    public override async ValueTask<int> ReceiveAsync(Memory<byte> buffer)
    {
        try
        {
            return await socket.ReceiveAsync(buffer).ConfigureAwait(false);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            throw new IOException(e.Message, e);
        }
    }

    public override async ValueTask SendAsync(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            await socket.SendAllAsync(bytes).ConfigureAwait(false);
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            throw new IOException(e.Message, e);
        }
    }

    public override void Dispose() => socket.Dispose();
}
