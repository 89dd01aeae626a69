using System.Net;
using System.Net.Sockets;
using System.Text;
using ActorBroker.Server.Commands;
using ActorBroker.Tests.Broker.Server.Support;

namespace ActorBroker.Tests.Broker.Server.EndToEnd;

public sealed class ServeTests : IDisposable
{
    private const string ReadyLine = "ActorBroker ready: kafka://127.0.0.1:";

    private readonly string _folder = Directory.CreateTempSubdirectory("actorbroker-serve-").FullName;

    [Fact]
    public async Task A_stop_signal_ends_a_broker_that_has_served_clients_with_0()
    {
        await using (var broker = await ServingAsync())
        {
            var (exit, _) = await TestIo.RunAsync("kept\n", "produce", "--topic", "t", "--bootstrap-server", broker.Address);
            Assert.Equal(ExitCode.Ok, exit);
            Assert.Equal(ExitCode.Ok, await broker.StopAsync());
        }
    }

    [Fact]
    public async Task Records_are_kept_over_a_restart()
    {
        await using (var broker = await ServingAsync())
            await TestIo.RunAsync("kept\n", "produce", "--topic", "t", "--bootstrap-server", broker.Address);

        await using var again = await ServingAsync();
        var (_, io) = await TestIo.RunAsync(
            "", "consume", "--topic", "t", "--from-beginning", "--max-messages", "1", "--bootstrap-server", again.Address);
        Assert.Equal("kept\n", io.Out);
    }

    [Fact]
    public async Task A_data_directory_in_use_exits_with_1_and_is_named()
    {
        await using var broker = await ServingAsync();
        var (exit, io) = await TestIo.RunAsync(
            "", "serve", "--no-http", "--data", _folder, "--listen", "127.0.0.1:0", "--log-level", "None");
        Assert.Equal(ExitCode.Failed, exit);
        Assert.Contains(_folder, io.Error, StringComparison.Ordinal);
    }

    /// <summary>systemd does not start a broker again that ended with 2.</summary>
    [Fact]
    public async Task A_port_in_use_exits_with_1()
    {
        using var other = new TcpListener(IPAddress.Loopback, 0);
        other.Start();
        var address = other.LocalEndpoint.ToString()!;
        var (exit, io) = await TestIo.RunAsync("", "serve", "--no-http", "--data", _folder, "--listen", address, "--log-level", "None");
        Assert.Equal(ExitCode.Failed, exit);
        Assert.Contains(address, io.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--set", "num.partition=3", "num.partitions")]
    [InlineData("--set", "num.partitions=many", "num.partitions")]
    [InlineData("--config", "/no/such/file", "/no/such/file")]
    [InlineData("--listen", "nowhere:port", "--listen")]
    public async Task A_wrong_configuration_exits_with_2_and_names_the_key(string flag, string value, string named)
    {
        var (exit, io) = await TestIo.RunAsync("", "serve", "--no-http", "--data", _folder, flag, value);
        Assert.Equal(ExitCode.Usage, exit);
        Assert.Contains(named, io.Error, StringComparison.Ordinal);
        Assert.Empty(io.Out);
    }

    [Fact]
    public async Task The_flag_listen_does_not_replace_a_listener_with_a_login()
    {
        var file = Path.Combine(_folder, "server.properties");
        await File.WriteAllTextAsync(file, "listeners=SASL_PLAINTEXT://127.0.0.1:0\nsasl.users.admin=secret\n");
        var (exit, io) = await TestIo.RunAsync("", "serve", "--no-http", "--data", _folder, "--config", file, "--listen", "127.0.0.1:0");
        Assert.Equal(ExitCode.Usage, exit);
        Assert.Contains("--listen would replace", io.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_server_properties_of_Kafka_can_be_the_configuration()
    {
        var file = Path.Combine(_folder, "server.properties");
        await File.WriteAllTextAsync(
            file, $"broker.id=7\nlog.dirs={Paths.WithSlashes(_folder)}/logs\nlisteners=PLAINTEXT://127.0.0.1:0\nnum.partitions=5\n");
        await using var broker = await ServingAsync("--config", file);
        await TestIo.RunAsync("", "topics", "create", "--topic", "five", "--bootstrap-server", broker.Address);
        var (_, io) = await TestIo.RunAsync(
            "", "topics", "describe", "--topic", "five", "--json", "--bootstrap-server", broker.Address);
        Assert.Equal(5, io.Json[0].GetProperty("partitions").GetArrayLength());
        Assert.Equal(7, io.Json[0].GetProperty("partitions")[0].GetProperty("leader").GetInt32());
    }

    [Fact]
    public async Task A_stop_signal_ends_a_broker_that_is_waiting_for_its_cluster()
    {
        var port = Ports.Free();
        var unused = Ports.Free();
        using var stop = new CancellationTokenSource();
        var serving = Cli.RunAsync(
            ["serve", "--no-http", "--log-level", "None", "--data", _folder, "--listen", "127.0.0.1:0", "--set",
                "akka.actor.provider=cluster",
                "--set", "akka.remote.dot-netty.tcp.hostname=\"127.0.0.1\"", "--set", $"akka.remote.dot-netty.tcp.port={port}",
                "--set", $"akka.cluster.seed-nodes=[\"akka.tcp://actorbroker@127.0.0.1:{unused}\"]",
                "--set", $"controller.quorum.voters=1@127.0.0.1:{unused}"],
            new(Stream.Null, Stream.Null, TextWriter.Null, InIsTerminal: false, ErrorIsTerminal: false), stop.Token);
        await UntilListeningAsync(port).WaitAsync(TimeSpan.FromSeconds(120));
        Assert.False(serving.IsCompleted);
        await stop.CancelAsync();
        Assert.Equal(ExitCode.Ok, await serving.WaitAsync(TimeSpan.FromSeconds(120)));
    }

    private static async Task UntilListeningAsync(int port)
    {
        using var pause = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        while (await pause.WaitForNextTickAsync())
        {
            using var client = new TcpClient();
            try
            {
                await client.ConnectAsync(IPAddress.Loopback, port);
                return;
            }
            catch (SocketException)
            {
                // Not yet.
            }
        }
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private Task<Serving> ServingAsync(params string[] flags) =>
        Serving.StartAsync(
            ["serve", "--no-http", "--log-level", "None", .. flags is [] ? ["--data", _folder, "--listen", "127.0.0.1:0"] : flags]);

    /// <summary><c>serve</c> in this process.</summary>
    private sealed class Serving : IAsyncDisposable
    {
        private readonly CancellationTokenSource _stop = new();
        private readonly ReadyStream _out = new();
        private readonly StringWriter _error = new();
        private readonly Task<int> _running;

        private Serving(string[] args) =>
            _running = Cli.RunAsync(
                args, new(Stream.Null, _out, _error, InIsTerminal: false, ErrorIsTerminal: false), _stop.Token);

        public string Address { get; private set; } = "";

        public static async Task<Serving> StartAsync(string[] args)
        {
            var serving = new Serving(args);
            var first = await Task.WhenAny(serving._out.FirstLine, serving._running).WaitAsync(TimeSpan.FromSeconds(120));
            Assert.True(first == serving._out.FirstLine, serving._error.ToString());
            var line = await serving._out.FirstLine;
            Assert.StartsWith(ReadyLine, line, StringComparison.Ordinal);
            serving.Address = line["ActorBroker ready: kafka://".Length..].Trim();
            return serving;
        }

        public async Task<int> StopAsync()
        {
            await _stop.CancelAsync();
            return await _running.WaitAsync(TimeSpan.FromSeconds(120));
        }

        public async ValueTask DisposeAsync() => await StopAsync();
    }

    /// <summary>Completes <see cref="FirstLine"/> when the broker has written its ready line.</summary>
    private sealed class ReadyStream : MemoryStream
    {
        private readonly TaskCompletionSource<string> _line = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task<string> FirstLine => _line.Task;

        public override void Flush()
        {
            if (Length > 0) _line.TrySetResult(Encoding.UTF8.GetString(ToArray()));
        }
    }
}
