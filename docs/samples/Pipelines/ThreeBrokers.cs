using System.Net;
using System.Net.Sockets;
using ActorBroker;

namespace Pipelines;

/// <summary>A cluster in this process, so that a sample can show replication. A real cluster has a machine for each broker.</summary>
internal sealed class ThreeBrokers(EmbeddedBroker[] brokers, string[] directories) : IAsyncDisposable
{
    public string BootstrapServers => string.Join(',', brokers.Select(broker => broker.BootstrapServers));

    public IReadOnlyList<string> DataDirectories => directories;

    public static async Task<ThreeBrokers> StartAsync(string folder)
    {
        var ports = FreePorts(3);
        string[] directories = [.. ports.Select((_, id) => Path.Combine(folder, $"broker-{id}"))];
        var brokers = await Task.WhenAll(ports.Select((port, id) => EmbeddedBroker.StartAsync(new()
        {
            DataDirectory = directories[id],
            Configs =
            {
                ["broker.id"] = $"{id}",
                ["controller.quorum.voters"] = string.Join(',', ports.Select((voterPort, voter) => $"{voter}@127.0.0.1:{voterPort}")),
                ["akka.actor.provider"] = "cluster",
                ["akka.remote.dot-netty.tcp.hostname"] = "127.0.0.1",
                ["akka.remote.dot-netty.tcp.port"] = $"{port}",
                // The default of 50 partitions would only make the sample slower.
                ["offsets.topic.num.partitions"] = "1",
            },
        })));
        return new(brokers, directories);
    }

    public async ValueTask DisposeAsync() => await Task.WhenAll(brokers.Select(broker => broker.DisposeAsync().AsTask()));

    /// <summary>Each voter must know the ports of the other voters before it starts.</summary>
    private static int[] FreePorts(int count)
    {
        var listeners = Enumerable.Range(0, count).Select(_ => new TcpListener(IPAddress.Loopback, 0)).ToList();
        listeners.ForEach(listener => listener.Start());
        int[] ports = [.. listeners.Select(listener => ((IPEndPoint)listener.LocalEndpoint).Port)];
        listeners.ForEach(listener => listener.Dispose());
        return ports;
    }
}
