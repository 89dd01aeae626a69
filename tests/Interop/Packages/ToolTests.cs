namespace ActorBroker.Tests.Interop.Packages;

/// <summary>The command <c>actorbroker</c>, installed by <c>dotnet tool install</c>.</summary>
public sealed class ToolTests : IDisposable
{
    private readonly Feed _feed = new();

    public void Dispose() => _feed.Dispose();

    [Fact]
    public async Task The_installed_command_serves_produces_and_consumes()
    {
        await _feed.RunAsync(
            "dotnet", $"tool install ActorBroker.Server --version {Feed.Version} --tool-path tool --add-source \"{Feed.Source}\"");
        // The package has neither librdkafka nor Confluent.Kafka.
        Assert.DoesNotContain(
            Directory.GetFiles(_feed.PathOf("tool"), "*.*", SearchOption.AllDirectories).Select(Path.GetFileName),
            name => name!.StartsWith("librdkafka", StringComparison.Ordinal) || name.StartsWith("Confluent", StringComparison.Ordinal));
        var command = _feed.PathOf("tool/actorbroker");
        using var broker = _feed.Start(command, "serve --config hocon/standalone.conf --listen 127.0.0.1:0 --log-level Error");
        try
        {
            var errors = broker.StandardError.ReadToEndAsync();
            var ready = await broker.StandardOutput.ReadLineAsync() ?? throw new InvalidOperationException(await errors);
            var address = ready[(ready.IndexOf("kafka://", StringComparison.Ordinal) + "kafka://".Length)..];
            await _feed.RunAsync(command, $"produce --topic greetings -b {address}", "hello\n");
            Assert.Equal(
                "hello\n", await _feed.RunAsync(command, $"consume --topic greetings --from-beginning --max-messages 1 -b {address}"));
        }
        finally
        {
            broker.Kill(entireProcessTree: true);
            await broker.WaitForExitAsync();
        }
    }
}
