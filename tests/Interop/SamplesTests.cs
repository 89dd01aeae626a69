using ActorBroker.Tests.Interop.Processes;

namespace ActorBroker.Tests.Interop;

/// <summary>Runs the programs in docs/samples by <c>dotnet run</c>, which also builds them, because the solution does not.</summary>
public sealed class SamplesTests
{
    /// <summary>The sample Accounts needs brokers and commands, so <see cref="AccountsSampleTests"/> runs it. The benchmark
    /// <c>migration</c> runs JournalMigration, which needs PostgreSQL.</summary>
    public static TheoryData<string> Samples { get; } =
    [
        .. Directory.GetFiles(Repository.PathOf("docs", "samples"), "*.csproj", SearchOption.AllDirectories)
            .Select(project => Path.GetFileNameWithoutExtension(project))
            .Where(name => name is not ("Accounts" or "JournalMigration")).Order(),
    ];

    [Theory]
    [MemberData(nameof(Samples))]
    public async Task The_sample_prints_what_its_README_shows(string name)
    {
        var shown = File.ReadLines(Repository.PathOf("docs", "samples", name, "README.md"))
            .SkipWhile(line => line != "```text").Skip(1).TakeWhile(line => line != "```").ToList();
        Assert.NotEmpty(shown);
        Assert.Equal(shown, await RunAsync(name));
    }

    [SkippableFact]
    public async Task The_idempotent_consumer_also_works_with_Redis()
    {
        Skip.IfNot(RedisServer.IsInstalled, "redis-server is not installed");
        using var timeout = new CancellationTokenSource(ChildProcess.MaxWait);
        using var redis = await RedisServer.StartAsync(timeout.Token);
        Assert.Equal(["Received 4 records.", "The revenue with Redis is 1200 cents."], await RunAsync("IdempotentConsumer", redis.Address));
    }

    /// <summary>A build server would outlive the command, and keep its output open.</summary>
    private static Task<IReadOnlyList<string>> RunAsync(string name, params string[] arguments) => ChildProcess.RunAsync(
        "dotnet",
        ["run", "-c", "Release", "--disable-build-servers", "--project", Repository.PathOf("docs", "samples", name), "--", .. arguments]);
}
