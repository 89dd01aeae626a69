using System.Net;
using System.Net.Sockets;
using ActorBroker.Tests.Interop.Clients;
using ActorBroker.Tests.Interop.Processes;

namespace ActorBroker.Tests.Interop;

/// <summary>Brokers with a low <c>ulimit -n</c>. .NET aborts the process if it can't open a file itself.</summary>
public sealed class FileHandleTests
{
    /// <summary>ApiVersions, version 0, without a client id.</summary>
    private static readonly byte[] _apiVersionsRequest = [0, 0, 0, 10, 0, 18, 0, 0, 0, 0, 0, 1, 255, 255];

    [SkippableFact]
    public async Task Connections_beyond_the_limit_of_file_handles_are_closed_and_the_others_are_served()
    {
        ExternalClient.Kcat.OrSkip();
        using var folder = new TempFolder();
        await using var broker = await BrokerProcess.StartLimitedAsync(folder["data"], maxOpenFiles: 400);
        var clients = new List<Socket>();
        try
        {
            for (var n = 0; n < 600; n++) clients.Add(await ConnectAsync(broker.Port));
            await UntilAsync(() => broker.Log.Contains("ulimit -n", StringComparison.Ordinal), () => broker.Log);
            await clients[0].SendAsync(_apiVersionsRequest);
            Assert.InRange(await clients[0].ReceiveAsync(new byte[1000]), 1, 1000);
            // kcat gives up if its connection is closed, which happens until the broker has noticed the end of the others.
            foreach (var client in clients) await EndAsync(client).WaitAsync(ChildProcess.MaxWait);
        }
        finally
        {
            foreach (var client in clients) client.Dispose();
        }
        await ExternalClient.Kcat.ProduceAsync(broker.Bootstrap, "t", [new SentRecord("k", "after", 0)]);
        Assert.Single(await ExternalClient.Kcat.ConsumeAsync(broker.Bootstrap, "t", 1));
        Assert.False(broker.HasExited, broker.Log);
    }

    [SkippableFact]
    public async Task A_broker_can_have_more_partitions_than_file_handles()
    {
        const int Records = 5000; // Their keys spread them over all partitions.
        ExternalClient.Kcat.OrSkip();
        using var folder = new TempFolder();
        await using var broker = await BrokerProcess.StartLimitedAsync(folder["data"], maxOpenFiles: 600);
        await ChildProcess.RunAsync(
            Repository.Broker, ["topics", "create", "--topic", "t", "--partitions", "1000", "-b", broker.Bootstrap]);
        for (var round = 0; round < 2; round++)
        {
            await ExternalClient.Kcat.ProduceAsync(
                broker.Bootstrap, "t", Enumerable.Range(0, Records).Select(i => new SentRecord($"{i}", "value")));
            await broker.KillAsync();
            await broker.StartAgainAsync();
        }
        Assert.Equal(2 * Records, (await ExternalClient.Kcat.ConsumeAsync(broker.Bootstrap, "t", 2 * Records)).Count);
    }

    [Fact]
    public async Task A_limit_of_file_handles_that_is_too_low_exits_with_2()
    {
        await using var broker = ChildProcess.Start("sh", ["-c", "ulimit -n 200; exec \"$0\" serve", Repository.Broker]);
        Assert.Equal(2, await broker.ExitAsync());
        Assert.Contains("ulimit -n is 200", broker.Errors, StringComparison.Ordinal);
    }

    /// <summary>Returns when the broker has closed its side of the connection too.</summary>
    private static async Task EndAsync(Socket client)
    {
        try
        {
            client.Shutdown(SocketShutdown.Send);
            while (await client.ReceiveAsync(new byte[1000]) > 0) { }
        }
        catch (SocketException)
        {
            // The broker has reset the connection.
        }
    }

    private static async Task<Socket> ConnectAsync(int port)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPAddress.Loopback, port);
        return socket;
    }
}
