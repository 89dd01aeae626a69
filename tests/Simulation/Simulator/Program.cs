using System.Globalization;
using System.Reflection;
using ActorBroker.Tests.Simulation.Simulator.ActorSystems;

namespace ActorBroker.Tests.Simulation.Simulator;

/// <summary>
/// Runs simulations. A command is <c>17</c> (one seed), <c>17 FILE</c> (with a trace in a file), <c>300-999</c> (a range of
/// seeds), <c>lying-disks 300-999</c>, <c>windows 300-999</c>, <c>mirrors 300-999</c> or <c>backups 300-999</c> (only the seeds with
/// that feature), <c>aimed 300-999</c> (<see cref="Features.IsAimedAt"/>), <c>partitions 100000</c> (<see cref="ManyPartitions"/>) or
/// <c>regressions [PART OF A NAME]</c>. The last line of the output is <see cref="Passed"/>, or starts with <see cref="Failed"/> and
/// names the failed seeds.
/// </summary>
/// <remarks>The command is on the command line, and the exit code is 0 or 1. Without arguments, commands are read from standard
/// input, one in each line, so that a test can run many seeds in one process.</remarks>
internal static class Program
{
    private const string Passed = "passed";
    private const string Failed = "failed";

    public static int Main(string[] arguments)
    {
        StableHashes.Use();
        if (arguments.Length > 0) return Run(arguments) ? 0 : 1;
        while (Console.ReadLine() is { } order) Run(order.Split(' ', 2));
        return 0;
    }

    private static bool Run(string[] order)
    {
        var failed = order switch
        {
            ["regressions"] => RunRegressions(""),
            ["regressions", var part] => RunRegressions(part),
            ["aimed", var seeds] => RunSeeds([.. seeds.Split('-').Select(Number)], Features.IsAimedAt),
            ["lying-disks", var seeds] => RunSeeds([.. seeds.Split('-').Select(Number)], seed => Features.Of(seed).LyingDisks),
            ["windows", var seeds] => RunSeeds([.. seeds.Split('-').Select(Number)], seed => Features.Of(seed).Windows),
            ["mirrors", var seeds] => RunSeeds([.. seeds.Split('-').Select(Number)], seed => Features.Of(seed).Mirror),
            ["backups", var seeds] => RunSeeds([.. seeds.Split('-').Select(Number)], seed => Features.Of(seed).Backups),
            ["partitions", var count] => ManyPartitions.Run(Number(count)) ? [] : [count],
            [var seed, var trace] => RunSeed(Number(seed), trace) ? [] : [seed],
            [var seeds] => RunSeeds([.. seeds.Split('-').Select(Number)], _ => true),
            _ => throw new ArgumentException($"No order: {string.Join(' ', order)}"),
        };
        Console.WriteLine(failed.Count == 0 ? Passed : $"{Failed}: {string.Join(", ", failed)}");
        return failed.Count == 0;
    }

    private static List<string> RunSeeds(int[] range, Func<int, bool> isSelected)
    {
        var failed = new List<string>();
        for (var seed = range[0]; seed <= range[^1]; seed++)
            if (isSelected(seed) && !RunSeed(seed, trace: null)) failed.Add(seed.ToString(CultureInfo.InvariantCulture));
        return failed;
    }

    private static bool RunSeed(int seed, string? trace)
    {
        var passed = false;
        OnOwnThread(() => passed = Passes(seed, trace));
        return passed;
    }

    /// <summary>Akka.NET's thread-local caches keep references to actor systems. So each seed runs on a new thread, or the
    /// process would run out of memory after hundreds of seeds.</summary>
    private static void OnOwnThread(Action run)
    {
        var thread = new Thread(() => run());
        thread.Start();
        thread.Join();
    }

    private static bool Passes(int seed, string? trace)
    {
        using var file = trace is null ? null : new StreamWriter(trace);
        using var run = new ClusterRun(seed, file is null ? null : file.WriteLine);
        var why = run.TryExecute();
        Console.WriteLine(run);
        if (why is not null) Console.WriteLine(why);
        return why is null;
    }

    private static List<string> RunRegressions(string partOfName)
    {
        var regressions = Array.FindAll(
            typeof(Regressions).GetMethods(BindingFlags.Public | BindingFlags.Static),
            regression => regression.Name.Contains(partOfName, StringComparison.Ordinal));
        if (regressions.Length == 0) return [$"no regression has '{partOfName}' in its name"];
        var failed = new List<string>();
        foreach (var regression in regressions)
        {
            try
            {
                regression.Invoke(null, null);
                Console.WriteLine(regression.Name);
            }
            catch (TargetInvocationException e)
            {
                Console.WriteLine($"{regression.Name}: {e.InnerException}");
                failed.Add(regression.Name);
            }
        }
        return failed;
    }

    private static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);
}
