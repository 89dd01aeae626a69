using System.Globalization;
using Xunit.Abstractions;

namespace ActorBroker.Tests.Simulation;

/// <summary>
/// Simulates clusters under random faults. <c>ACTORBROKER_SIMULATION_SEEDS=10000</c> runs more seeds,
/// <c>ACTORBROKER_SIMULATION_FROM=300</c> starts with another seed, and <c>ACTORBROKER_SIMULATION_SEED=17</c> runs a single one
/// with a trace in a file.
/// </summary>
public sealed class SimulationTests(Simulators simulators, ITestOutputHelper output) : IClassFixture<Simulators>
{
    private const int DefaultSeeds = 2;
    private const int MinSeedsOfACase = 6;

    /// <summary>A case must end within the test runner's timeout, also on a busy machine.</summary>
    private const int MaxSeedsOfACase = 24;

    /// <summary>First and last seed of each case.</summary>
    public static TheoryData<int, int> Ranges()
    {
        if (Number("ACTORBROKER_SIMULATION_SEED") is { } only) return new() { { only, only } };
        var first = Number("ACTORBROKER_SIMULATION_FROM") ?? 0;
        var end = first + (Number("ACTORBROKER_SIMULATION_SEEDS") ?? DefaultSeeds);
        var ranges = new TheoryData<int, int>();
        // One simulator is idle at the end of each case, so a long run has larger cases.
        var size = Math.Clamp((end - first) / 4, MinSeedsOfACase, MaxSeedsOfACase);
        for (var from = first; from < end; from += size) ranges.Add(from, Math.Min(from + size, end) - 1);
        return ranges;
    }

    [Theory]
    [MemberData(nameof(Ranges))]
    public async Task A_cluster_keeps_its_promises_under_the_faults_of_seeds(int from, int to)
    {
        var isTraced = Number("ACTORBROKER_SIMULATION_SEED") is not null;
        var commands = Enumerable.Range(from, to - from + 1).Select(seed => isTraced ? $"{seed} {TraceOf(seed)}" : $"{seed}");
        var (passed, failed) = await simulators.RunAsync(commands);
        output.WriteLine(passed);
        if (isTraced) output.WriteLine($"Trace: {TraceOf(from)}");
        Assert.True(failed.Length == 0, failed);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Earlier_failures_of_the_simulation_do_not_return()
    {
        var (_, failed) = await simulators.RunAsync(["regressions"]);
        Assert.True(failed.Length == 0, failed);
    }

    /// <summary>So a failure in CI can be reproduced elsewhere.</summary>
    [Theory]
    [InlineData(0)] // This seed has flushes, transactions, delays, compaction and a backup.
    [InlineData(2)] // This seed has members, a share group, an exchange, topic configs and an administrator.
    [InlineData(8)] // This seed has AMQP clients, an exchange, balancing and voter changes.
    [InlineData(13)] // This seed has a backup and its restore, lying disks and a wrong clock.
    [InlineData(17)] // This seed has a mirror, whose client uses the thread pool.
    [Trait("Category", "Slow")]
    public async Task A_seed_gives_the_same_run_in_each_process_with_or_without_a_trace(int seed)
    {
        var trace = Path.GetTempFileName();
        var runs = await simulators.RunEachAsync($"{seed}", $"{seed} {trace}");
        File.Delete(trace);
        Assert.Equal(runs[0], runs[1]);
    }

    private static string TraceOf(int seed) => Path.Combine(Path.GetTempPath(), $"actorbroker-simulation-{seed}.log");

    private static int? Number(string variable) =>
        int.TryParse(Environment.GetEnvironmentVariable(variable), CultureInfo.InvariantCulture, out var number) ? number : null;
}
