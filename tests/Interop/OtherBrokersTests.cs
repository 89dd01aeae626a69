using ActorBroker.Tests.Interop.Processes;

namespace ActorBroker.Tests.Interop;

/// <summary>Runs the commands of docs/how-to/from-other-brokers.md. Each must print the lines that follow it there.</summary>
public sealed class OtherBrokersTests
{
    private const string Prompt = "    $ ";

    [Fact]
    public async Task The_commands_for_users_of_other_brokers_print_what_the_page_shows()
    {
        using var folder = new TempFolder();
        await using var broker = await BrokerProcess.StartAsync(folder["data"]);
        var environment = new Dictionary<string, string>
        {
            ["ACTORBROKER_SERVER"] = Repository.Broker,
            ["ACTORBROKER_BOOTSTRAP_SERVERS"] = broker.Bootstrap,
            ["PATH"] = $"{Path.GetDirectoryName(Repository.Script("actorbroker"))}:{Environment.GetEnvironmentVariable("PATH")}",
        };
        var page = await File.ReadAllLinesAsync(Repository.OtherBrokers);
        var commands = page.Index().Where(line => line.Item.StartsWith(Prompt, StringComparison.Ordinal)).ToList();
        Assert.NotEmpty(commands);
        foreach (var (at, line) in commands)
        {
            var output = page.Skip(at + 1).TakeWhile(
                next => next.StartsWith("    ", StringComparison.Ordinal) && !next.StartsWith(Prompt, StringComparison.Ordinal));
            var printed = await ChildProcess.RunAsync("bash", ["-c", line[Prompt.Length..]], environment: environment);
            Assert.Equal([line, .. output], [line, .. printed.Select(text => "    " + text)]);
        }
    }
}
