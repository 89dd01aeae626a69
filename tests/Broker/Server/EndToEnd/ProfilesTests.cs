using ActorBroker.Tests.Broker.Server.Support;

namespace ActorBroker.Tests.Broker.Server.EndToEnd;

public sealed class ProfilesTests(RunningBroker broker) : IClassFixture<RunningBroker>, IDisposable
{
    /// <summary>The broker has no authentication, so a command fails if it sends these credentials.</summary>
    private const string Credentials =
        "--property security.protocol=SASL_PLAINTEXT --property sasl.username=alice --property sasl.password=hunter2";

    private readonly string _home = Directory.CreateTempSubdirectory("profiles").FullName;

    private string ProfilesFile => Path.Combine(_home, ".config", "actorbroker", "profiles.json");

    public void Dispose() => Directory.Delete(_home, recursive: true);

    [Fact]
    public async Task Profiles_are_stored_for_their_owner_only_and_listed_without_secrets()
    {
        var saved = await RunAsync($"profiles set prod -b broker1:9093 {Credentials}");
        await RunAsync("profiles use prod");
        var json = await RunAsync("profiles list --json");

        Assert.Equal(
            """[{"name":"prod","isCurrent":true,"bootstrapServers":"broker1:9093","properties":"""
            + """["sasl.password","sasl.username","security.protocol"]}]""",
            json.Lines[0]);
        Assert.DoesNotContain("hunter2", saved.Out + saved.Error + (await RunAsync("profiles list")).Out, StringComparison.Ordinal);
        if (!OperatingSystem.IsWindows()) Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(ProfilesFile));
        await RunAsync("profiles delete prod");
        Assert.Equal("[]\n", (await RunAsync("profiles list --json")).Out);
        Assert.Contains("Profile 'prod' does not exist", (await RunAsync("topics list --profile prod", exit: 2)).Error);
    }

    [Fact]
    public async Task The_flag_overrides_the_variable_which_overrides_the_current_profile()
    {
        await RunAsync($"profiles set up -b {broker.Servers}");
        await RunAsync("profiles set down -b 127.0.0.1:1");
        await RunAsync("profiles use up");
        await RunAsync("topics list");
        Assert.Contains("127.0.0.1:1", (await RunAsync("topics list", exit: 1, ("ACTORBROKER_PROFILE", "down"))).Error);
        await RunAsync("topics list --profile up", exit: 0, ("ACTORBROKER_PROFILE", "down"));
        await RunAsync($"topics list --profile down -b {broker.Servers}");
        await RunAsync("topics list", exit: 2, ("ACTORBROKER_PROFILE", "up"), ("ACTORBROKER_BOOTSTRAP_SERVERS", "other:9092"));
    }

    [Fact]
    public async Task Credentials_go_to_other_brokers_only_if_the_command_line_names_the_profile()
    {
        await RunAsync($"profiles set prod -b broker1:9093 {Credentials}");
        await RunAsync("profiles use prod");
        var file = Path.Combine(_home, "other.properties");
        await File.WriteAllTextAsync(file, $"bootstrap.servers={broker.Servers}");

        await RunAsync($"topics list -b {broker.Servers}");
        await RunAsync($"topics list -b {broker.Servers}", exit: 0, ("ACTORBROKER_PROFILE", "prod"));
        await RunAsync($"topics list --command-config {file}");
        await RunAsync($"produce t --producer-property bootstrap.servers={broker.Servers}");
        await RunAsync($"topics list -b {broker.Servers} --profile prod", exit: 1);
    }

    [Fact]
    public async Task Wrong_input_and_a_malformed_file_are_usage_errors()
    {
        await RunAsync("profiles set prod", exit: 2);
        await RunAsync("profiles set a/b -b broker1:9093", exit: 2);
        await RunAsync("profiles set prod -b broker1:9093 --property sasl.pasword=x", exit: 2);
        await RunAsync("profiles use prod", exit: 2);
        await RunAsync("profiles use --none");
        await File.WriteAllTextAsync(ProfilesFile, """{"profiles":{"prod":thunter2}}""");
        Assert.DoesNotContain("hunter2", (await RunAsync("topics list", exit: 2)).Error, StringComparison.Ordinal);
        Assert.Equal(2, (await TestIo.RunAsync("", "profiles", "list")).Exit);
    }

    [Fact]
    public async Task The_history_of_the_local_broker_is_not_mistaken_for_that_of_a_profile()
    {
        await RunAsync("profiles set far -b far:9092");
        await RunAsync("profiles use far");
        Assert.Contains("Specify --url", (await RunAsync("history", exit: 2)).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Concurrent_changes_lose_no_profile()
    {
        await Task.WhenAll(Enumerable.Range(1, 6).Select(i => Task.Run(() => RunAsync($"profiles set p{i} -b host:{i}"))));
        Assert.Equal(6, (await RunAsync("profiles list --json")).Json.GetArrayLength());
    }

    private async Task<TestIo> RunAsync(string line, int exit = 0, params (string, string)[] variables)
    {
        var (actual, io) = await TestIo.RunAsync([], variables.Append(("HOME", _home)).ToDictionary(), TestIo.Split(line));
        Assert.True(actual == exit, $"{line}: {actual}, {io.Error}");
        return io;
    }
}
