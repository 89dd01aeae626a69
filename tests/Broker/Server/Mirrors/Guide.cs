using ActorBroker.Tests.Broker.Server.Support;

namespace ActorBroker.Tests.Broker.Server.Mirrors;

/// <summary>Runs the <c>actorbroker</c> commands of a how-to guide in this process.</summary>
/// <param name="variables">The values of the guide's shell variables, keyed by names such as <c>$B</c>.</param>
internal sealed class Guide(string page, Dictionary<string, string> variables)
{
    private const string Prompt = "    actorbroker ";

    /// <summary>Runs the commands between a heading and the next one. Each must succeed.</summary>
    /// <returns>Their output.</returns>
    public async Task<string> FollowAsync(string heading)
    {
        var lines = await File.ReadAllLinesAsync(Repository.PathOf($"docs/how-to/{page}"));
        var commands = lines.SkipWhile(line => line != heading).Skip(1).TakeWhile(line => !line.StartsWith('#'))
            .Where(line => line.StartsWith(Prompt, StringComparison.Ordinal)).ToList();
        Assert.NotEmpty(commands);
        List<string> outputs = [];
        foreach (var command in commands)
        {
            var words = command[Prompt.Length..].Split(' ', StringSplitOptions.RemoveEmptyEntries).TakeWhile(word => word != "#")
                .Select(word => word.StartsWith('$') ? variables[word] : word.Trim('\'')).ToList();
            if (words is ["mirror", "create", ..]) words.AddRange(["--refresh-interval-ms", "100"]);
            if (words is ["backup", "create", ..]) words.AddRange(["--interval-ms", "100", "--retention-ms", "3600000"]);
            var (exit, io) = await TestIo.RunAsync("", [.. words]);
            Assert.True(exit == 0, $"{command}\n{io.Out}{io.Error}");
            outputs.Add(io.Out);
        }
        return string.Concat(outputs);
    }
}
