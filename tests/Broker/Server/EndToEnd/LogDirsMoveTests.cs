using ActorBroker.Tests.Broker.Server.Support;

namespace ActorBroker.Tests.Broker.Server.EndToEnd;

/// <summary>Moves of replicas on a broker with two data directories.</summary>
[Trait("Category", "Slow")]
public sealed class LogDirsMoveTests : IAsyncLifetime
{
    private const string Rate = "replica.alter.log.dirs.io.max.bytes.per.second";

    private readonly string _folder = Directory.CreateTempSubdirectory("moves").FullName;
    private EmbeddedBroker _broker = null!; // Set before each test.

    public async Task InitializeAsync() =>
        _broker = await EmbeddedBroker.StartAsync(new() { DataDirectory = $"{_folder}/a,{_folder}/b" });

    public async Task DisposeAsync()
    {
        await _broker.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    /// <param name="maxWrites">During one move. A writer that starts a segment with each write is faster than a disk with slow flushes
    /// can copy them, and then a move ends only when the writer pauses.</param>
    [Theory]
    [InlineData("segment.bytes=20000", 50)]
    [InlineData("flush.messages=1", int.MaxValue)]
    [InlineData("cleanup.policy=compact", int.MaxValue)]
    public async Task A_leader_moves_back_and_forth_while_it_is_written_and_read(string config, int maxWrites)
    {
        await RunAsync($"topics create t --config {config}");
        List<string> lines = [];
        foreach (var directory in "babab")
        {
            var move = RunAsync($"log-dirs move t --broker 0 --to {_folder}/{directory} --wait");
            for (var writes = 0; writes < maxWrites && !move.IsCompleted; writes++)
            {
                string[] next = [.. Enumerable.Range(lines.Count, 200).Select(i => $"{i}:{new string('x', 100)}")];
                var reading = RunAsync($"consume t --partition 0 --offset {lines.Count} --max-messages 200");
                await RunAsync("produce t --acks all --key-separator :", string.Join('\n', next));
                Assert.Equal(200, (await reading).Lines.Length);
                lines.AddRange(next);
            }
            await move;
        }

        await _broker.DisposeAsync();
        await InitializeAsync();
        var read = await RunAsync(
            $"consume t --from-beginning --max-messages {lines.Count} --property print.key=true --property key.separator=:");
        Assert.Equal(lines, read.Lines);
        Assert.Equal((false, true), (Directory.Exists($"{_folder}/a/t-0"), Directory.Exists($"{_folder}/b/t-0")));
    }

    [Fact]
    public async Task A_throttled_move_is_shown_and_can_be_cancelled()
    {
        await RunAsync("topics create t");
        await RunAsync($"configs alter broker 0 --add {Rate}=0");
        await RunAsync($"log-dirs move t --broker 0 --to {_folder}/b");
        Assert.Contains($"Broker 0 is moving t-0 to {_folder}/b", (await RunAsync("log-dirs describe")).Out, StringComparison.Ordinal);
        await RunAsync($"log-dirs move t --broker 0 --to {_folder}/a --wait");
        Assert.DoesNotContain("is moving t-0", (await RunAsync("log-dirs describe")).Out, StringComparison.Ordinal);

        var (exit, io) = await TestIo.RunAsync(
            "", "log-dirs", "move", "t", "--broker", "0", "--to", "/nowhere", "-b", _broker.BootstrapServers);
        Assert.Equal(1, exit);
        Assert.Contains("no such data directory", io.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_file_of_a_reassignment_names_directories()
    {
        await RunAsync("topics create t");
        await RunAsync("produce t", "record\n");
        var target = Paths.WithSlashes($"{_folder}/b");
        await File.WriteAllTextAsync(
            $"{_folder}/plan.json",
            $$"""{"version":1,"partitions":[{"topic":"t","partition":0,"replicas":[0],"log_dirs":["{{target}}"]}]}""");
        var reassign = $"kafka-reassign-partitions.sh --reassignment-json-file {_folder}/plan.json";
        var (exit, io) = await TestIo.RunAsync("", [.. TestIo.Split(reassign), "--verify", "-b", _broker.BootstrapServers]);
        Assert.Equal((1, true), (exit, io.Out.Contains(" is not in ", StringComparison.Ordinal)));
        await RunAsync($"{reassign} --execute --wait");
        await RunAsync($"{reassign} --verify");
        Assert.True(Directory.Exists($"{_folder}/b/t-0"));
    }

    private async Task<TestIo> RunAsync(string commandLine, string input = "")
    {
        var (exit, io) = await TestIo.RunAsync(input, [.. TestIo.Split(commandLine), "-b", _broker.BootstrapServers]);
        Assert.True(exit == 0, $"{commandLine}: {io.Out}{io.Error}");
        return io;
    }
}
