using System.Diagnostics;
using System.Globalization;
using ActorBroker.Client;
using ActorBroker.Tests.Broker.Client.Support;

namespace ActorBroker.Tests.Broker.Client.Forwarding;

/// <summary>Kills a program that stores records, and stops the broker, at random moments.</summary>
[Trait("Category", "Process")]
public sealed class KilledProgramTests : IDisposable
{
    private static readonly TimeSpan Duration =
        TimeSpan.FromSeconds(
            int.Parse(Environment.GetEnvironmentVariable("ACTORBROKER_STORE_SECONDS") ?? "10", CultureInfo.InvariantCulture));

    private readonly string _directory = Directory.CreateTempSubdirectory("store").FullName;
    private readonly int _port = Ports.Free();

    [Fact]
    public async Task Each_stored_record_reaches_the_topic_once_and_in_order()
    {
        List<long> stored = [];
        var kills = 0;
        using (var end = new CancellationTokenSource(Duration))
        {
            var outages = StopAndStartBrokerAsync(end.Token);
            for (var first = 0L; kills < 2 || !end.IsCancellationRequested; kills++)
            {
                using var program = Start($"{first}");
                // Every other program is killed soon after its start, perhaps while it recovers the store.
                var firstLine = kills % 2 == 0 ? await program.StandardOutput.ReadLineAsync() + "\n" : "";
                var otherLines = program.StandardOutput.ReadToEndAsync();
                await Task.Delay(Random.Shared.Next(1000));
                program.Kill();
                var lines = (firstLine + await otherLines).Split('\n')[..^1]; // The last line may be torn.
                await program.WaitForExitAsync(); // Until then it holds the lock of the store.
                stored.AddRange(lines.Select(line => long.Parse(line, CultureInfo.InvariantCulture)));
                first = Math.Max(first, stored.DefaultIfEmpty(0).Max()) + 1_000_000; // Above those that were stored and not printed.
            }
            await outages;
        }

        await using var broker = await StartBrokerAsync();
        using (var program = Start())
        {
            await program.WaitForExitAsync().WaitAsync(TimeSpan.FromMinutes(1));
            Assert.Equal(0, program.ExitCode);
        }
        var found = await StoredTopic.ReadAsync(new("127.0.0.1", _port), NumberProgram.Topic);
        Assert.NotEmpty(stored);
        Assert.Empty(stored.Except(found.Select(NumberOf)));
        Assert.Empty(found.GroupBy(NumberOf).Where(same => same.Count() > 1).SelectMany(same => same));
        foreach (var key in found.GroupBy(record => record.Key)) Assert.Equal(key.Select(NumberOf).Order(), key.Select(NumberOf));
    }

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    private static long NumberOf(StoredRecord record) => long.Parse(record.Value, CultureInfo.InvariantCulture);

    private async Task StopAndStartBrokerAsync(CancellationToken end)
    {
        while (!end.IsCancellationRequested)
        {
            await using (await StartBrokerAsync()) await WaitAsync(2000);
            await WaitAsync(1000);
        }

        async Task WaitAsync(int maxMs) =>
            await Task.Delay(Random.Shared.Next(maxMs), end).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private Task<EmbeddedBroker> StartBrokerAsync() => EmbeddedBroker.StartAsync(new()
    {
        Port = _port,
        DataDirectory = Path.Combine(_directory, "broker"),
        Configs = { ["num.partitions"] = "3" },
    });

    private Process Start(params string[] first) => Process.Start(
        new ProcessStartInfo(
            "dotnet", [typeof(NumberProgram).Assembly.Location, $"{_port}", Path.Combine(_directory, "store"), .. first])
        {
            RedirectStandardOutput = true,
        })!;
}
