using System.Net;
using System.Net.Sockets;

namespace ActorBroker.Client.Tests.Persistence;

/// <summary>Stands before a broker, and can close a connection instead of passing on an answer.</summary>
internal sealed class LossyRelay : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private int _toLose;
    private int _lost;

    public LossyRelay() => _listener.Start();

    public string Address => $"{_listener.LocalEndpoint}";

    public int Lost => _lost;

    public void LoseNextAnswer() => _toLose = 1;

    /// <summary>Starts a broker that advertises this relay's address.</summary>
    public async Task<EmbeddedBroker> StartBrokerAsync()
    {
        var port = Ports.Free();
        var broker =
            await EmbeddedBroker.StartAsync(new() { Port = port, Configs = { ["advertised.listeners"] = $"PLAINTEXT://{Address}" } });
        _ = AcceptAsync(port);
        return broker;
    }

    public void Dispose() => _listener.Dispose();

    private async Task AcceptAsync(int port)
    {
        while (true) _ = RelayAsync(await _listener.AcceptTcpClientAsync(), port);
    }

    private async Task RelayAsync(TcpClient accepted, int port)
    {
        using var client = accepted;
        using var broker = new TcpClient();
        await broker.ConnectAsync(IPAddress.Loopback, port);
        await Task.WhenAny(client.GetStream().CopyToAsync(broker.GetStream()), AnswerAsync());

        async Task AnswerAsync()
        {
            var buffer = new byte[1 << 16];
            while (await broker.GetStream().ReadAsync(buffer) is > 0 and var count)
            {
                if (Interlocked.Exchange(ref _toLose, 0) == 1)
                {
                    Interlocked.Increment(ref _lost);
                    return;
                }
                await client.GetStream().WriteAsync(buffer.AsMemory(0, count));
            }
        }
    }
}
