using ActorBroker.Tests.Interop.Clients;
using ActorBroker.Tests.Interop.Processes;

namespace ActorBroker.Tests.Interop;

/// <summary>Runs the commands that a page shows after a prompt. Each must print the lines that follow it there.</summary>
public sealed class ShownCommandsTests
{
    private const string Prompt = "    $ ";

    [Fact]
    public Task The_commands_for_users_of_other_brokers_print_what_the_page_shows() => FollowAsync(Repository.OtherBrokers);

    [SkippableFact]
    public Task The_commands_of_the_first_tutorial_print_what_the_page_shows()
    {
        Skip.If(new Kcat().Missing is not null, "kcat is not installed");
        return FollowAsync(Repository.PathOf("docs", "tutorials", "first-broker.md"));
    }

    private static Task FollowAsync(string file) =>
        FollowAsync(file, Repository.Broker, Repository.PathOf("ops", "bin"), serverOverride: Repository.Broker);

    /// <param name="file">The page.</param>
    /// <param name="executable">The broker to start.</param>
    /// <param name="directory">The directory that provides the page's commands.</param>
    /// <param name="serverOverride">The executable for the scripts to run, or empty to let them locate it.</param>
    internal static async Task FollowAsync(string file, string executable, string directory, string serverOverride = "")
    {
        using var folder = new TempFolder();
        await using var broker = await BrokerProcess.StartAsync(
            folder["data"], $"127.0.0.1:{Ports.Free()}", "", [], executable: executable);
        var environment = new Dictionary<string, string>
        {
            ["ACTORBROKER_SERVER"] = serverOverride,
            ["ACTORBROKER_BOOTSTRAP_SERVERS"] = broker.Bootstrap,
            ["PATH"] = $"{directory}:{Environment.GetEnvironmentVariable("PATH")}",
        };
        var page = await File.ReadAllLinesAsync(file);
        var commands = page.Index().Where(line => line.Item.StartsWith(Prompt, StringComparison.Ordinal)).ToList();
        Assert.NotEmpty(commands);
        foreach (var (at, line) in commands)
        {
            var output = page.Skip(at + 1).TakeWhile(
                next => next.StartsWith("    ", StringComparison.Ordinal) && !next.StartsWith(Prompt, StringComparison.Ordinal));
            var command = line[Prompt.Length..].Replace("127.0.0.1:9092", broker.Bootstrap, StringComparison.Ordinal);
            var printed = await ChildProcess.RunAsync("bash", ["-c", command], environment: environment);
            Assert.Equal([line, .. output], [line, .. printed.Select(text => "    " + text)]);
        }
    }
}
