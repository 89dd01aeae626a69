using System.Globalization;
using Xunit.Abstractions;

namespace ActorBroker.Tests.Simulation;

/// <summary>
/// Simulates clusters under random faults. <c>ACTORBROKER_SIMULATION_SEEDS=10000</c> runs more seeds,
/// <c>ACTORBROKER_SIMULATION_FROM=300</c> starts with another seed, and <c>ACTORBROKER_SIMULATION_SEED=17</c> runs a single one
/// with a trace in a file. <c>ACTORBROKER_SIMULATION_SECONDS=600</c> searches for that long, and prefers seeds with disk faults.
/// With a number of seeds, it is their time limit instead.
/// </summary>
public sealed class SimulationTests(Simulators simulators, ITestOutputHelper output) : IClassFixture<Simulators>
{
    private const int DefaultSeeds = 2;

    [Fact]
    public async Task A_cluster_keeps_its_promises_under_the_faults_of_seeds()
    {
        var first = Number("ACTORBROKER_SIMULATION_FROM") ?? 0;
        if (Number("ACTORBROKER_SIMULATION_SEED") is { } only)
        {
            output.WriteLine($"Trace: {TraceOf(only)}");
            AssertPassed(await simulators.RunAsync([$"{only} {TraceOf(only)}"]));
        }
        else if (Number("ACTORBROKER_SIMULATION_SECONDS") is { } seconds)
        {
            var search = new TimedSearch(TimeSpan.FromSeconds(seconds));
            var reports = await simulators.RunAsync(Number("ACTORBROKER_SIMULATION_SEEDS") is { } count
                ? search.SeedsFrom(first).Take(count).Select(seed => $"{seed}")
                : search.SeedsFrom(first).Select(seed => $"aimed {seed}"));
            simulators.Announce(search.Summary(reports.Passed.Length + reports.Failed.Length, $"simulation seeds (from {first})"));
            AssertPassed(reports);
        }
        else
        {
            var seeds = Enumerable.Range(first, Number("ACTORBROKER_SIMULATION_SEEDS") ?? DefaultSeeds);
            AssertPassed(await simulators.RunAsync(seeds.Select(seed => $"{seed}")));
        }
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task Earlier_failures_of_the_simulation_do_not_return() => AssertPassed(await simulators.RunAsync(["regressions"]));

    /// <summary>So a failure in CI can be reproduced elsewhere.</summary>
    [Theory]
    [InlineData(0)] // This seed has flushes, transactions, delays, compaction and a backup.
    [InlineData(2)] // This seed has members, a share group, an exchange, topic configs and an administrator.
    [InlineData(8)] // This seed has AMQP clients, an exchange, balancing and unclean elections.
    [InlineData(13)] // This seed has a backup and its restore, lying disks and a wrong clock.
    [InlineData(17)] // This seed has a mirror and the schema registry, whose clients use the thread pool.
    [Trait("Category", "Slow")]
    public async Task A_seed_gives_the_same_run_in_each_process_with_or_without_a_trace(int seed)
    {
        var trace = Path.GetTempFileName();
        var runs = await simulators.RunEachAsync($"{seed}", $"{seed} {trace}");
        File.Delete(trace);
        Assert.Equal(runs[0], runs[1]);
    }

    private void AssertPassed((string[] Passed, string[] Failed) reports)
    {
        if (reports.Failed.Length > 0) Assert.Fail(string.Concat(reports.Failed));
        Assert.NotEmpty(reports.Passed);
        output.WriteLine(string.Concat(reports.Passed));
    }

    private static string TraceOf(int seed) => Path.Combine(Path.GetTempPath(), $"actorbroker-simulation-{seed}.log");

    private static int? Number(string variable) =>
        int.TryParse(Environment.GetEnvironmentVariable(variable), CultureInfo.InvariantCulture, out var number) ? number : null;
}
