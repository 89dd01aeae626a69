using System.Net;
using System.Net.Sockets;
using ActorBroker.Tests.Interop.Clients;
using ActorBroker.Tests.Interop.Processes;

namespace ActorBroker.Tests.Interop;

/// <summary>Idle connections need little memory and do not disturb other clients.</summary>
public class ManyConnectionsTests
{
    [SkippableFact]
    public async Task A_broker_with_two_thousand_idle_connections_serves_other_clients()
    {
        ExternalClient.Kcat.OrSkip();
        using var folder = new TempFolder();
        await using var broker = await BrokerProcess.StartAsync(folder["data"]);
        var before = ResidentBytes(broker);
        var idle = new List<Socket>();
        try
        {
            for (var n = 0; n < 2000; n++)
            {
                var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
                idle.Add(socket);
                await socket.ConnectAsync(IPAddress.Loopback, broker.Port);
                await socket.SendAsync(new byte[] { 0, 0, 0 }); // An incomplete request.
            }

            await ExternalClient.Kcat.ProduceAsync(broker.Bootstrap, "busy", [new SentRecord("k", "v", 0)]);
            Assert.Single(await ExternalClient.Kcat.ConsumeAsync(broker.Bootstrap, "busy", 1));
            Assert.True(ResidentBytes(broker) - before < 200_000_000,
                $"{(ResidentBytes(broker) - before) / 1e6} MB for 2,000 idle connections");
        }
        finally
        {
            foreach (var socket in idle) socket.Dispose();
        }
    }

    private static long ResidentBytes(BrokerProcess broker)
    {
        using var process = System.Diagnostics.Process.GetProcessById(broker.ProcessId);
        return process.WorkingSet64;
    }
}
