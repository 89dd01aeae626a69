using System.CommandLine;
using ActorBroker.Client;
using ActorBroker.Client.Connections;

namespace ActorBroker.Server.Commands;

/// <summary>A verb that connects to a cluster. The flags for the connection follow the verb's own flags.</summary>
internal sealed class ClusterVerb(CommandIo io, string name, string description) : Verb(name, description)
{
    /// <summary>The environment variable with the brokers of commands without <c>--bootstrap-server</c>.</summary>
    public const string DefaultServers = "ACTORBROKER_BOOTSTRAP_SERVERS";

    // The method Runs sets these fields before any code reads them.
    // The common flags are added after a command's own flags, so that they come last in its help. That happens before any parsing.
    private Flag<string?> _bootstrap = null!, _zookeeper = null!, _config = null!;
    private Flag<string?> _profile = null!;
    private Flag<bool> _json = null!;

    public bool IsJson => _json.Value;

    private static string? ServersOfEnvironment =>
        Environment.GetEnvironmentVariable(DefaultServers) is { Length: > 0 } servers ? servers : null;

    /// <summary>Runs with a client that has the <see cref="Settings"/> of the command line.</summary>
    /// <param name="run">Returns the <see cref="ExitCode"/>.</param>
    public Command Runs(Func<KafkaClient, Output, CancellationToken, Task<int>> run) => Runs(async cancellation =>
    {
        await using var client = Connect(Settings());
        return await run(client, new(io, IsJson), cancellation);
    });

    /// <summary>Runs a command that fails only by an exception.</summary>
    public Command Runs(Func<KafkaClient, Output, CancellationToken, Task> run) => Runs(async (client, output, cancellation) =>
    {
        await run(client, output, cancellation);
        return ExitCode.Ok;
    });

    /// <summary>Runs a command that calls <see cref="Connect(ClientSettings)"/> itself, because its flags change the settings.</summary>
    public override Command Runs(Func<CancellationToken, Task<int>> run)
    {
        NameCompletion.AddTo(this, unfinished =>
        {
            Parsed = unfinished;
            return Connect(Settings(), io with { Error = TextWriter.Null });
        });
        _bootstrap = Flag<string?>(
            "--bootstrap-server, --broker-list, --bootstrap-servers, -b",
            $"Comma-separated list of bootstrap brokers; default: {DefaultServers}, or 127.0.0.1:{HostAndPort.DefaultPort}",
            "HOST:PORT,...");
        _zookeeper = Flag<string?>(
            "--zookeeper", "Deprecated. ActorBroker does not use ZooKeeper; the command connects to a broker on the specified host "
                + "instead", hidden: true);
        _config = Flag<string?>("--command-config, --consumer.config, --producer.config", "Client properties file (key=value)", "FILE");
        _profile = Flag<string?>(
            "--profile", $"Saved connection profile; default: {ProfileChoice.Variable}, or the one selected with 'profiles use'", "NAME");
        _json = Switch("--json", "Print output as JSON");
        return base.Runs(run);
    }

    /// <summary>The settings of the environment, the profile and the file.</summary>
    /// <param name="flag">A flag with further settings, which override those of the environment and the file.</param>
    /// <exception cref="UsageException">The file can't be read, or the flag is not KEY=VALUE.</exception>
    /// <exception cref="ClientConfigException">There is no such key.</exception>
    public ClientSettings Settings(Flag<string[]>? flag = null)
    {
        List<KeyValuePair<string, string>> given = [.. KeyValues.ReadFile(_config.Value), .. flag is null ? [] : KeyValues.Of(flag)];
        var namesServers = (_bootstrap.Value ?? _zookeeper.Value) is not null || Profile.ServersOf(given) is not null;
        var profile = ProfileChoice.Of(io.Variables, _profile.Value, namesServers);
        return SettingsOf(ServersOfEnvironment, [.. profile?.Properties ?? [], .. given]);
    }

    /// <exception cref="UsageException">The bootstrap servers are not a list of addresses.</exception>
    /// <exception cref="ClientConfigException">A value is not allowed.</exception>
    public KafkaClient Connect(ClientSettings settings) => Connect(settings, io);

    /// <summary>Connects to a second cluster. It gets no settings of the first cluster, so that no password goes to another
    /// cluster.</summary>
    /// <returns>Null if both arguments are null.</returns>
    public KafkaClient? ConnectToOther(string? servers, string? file)
    {
        if (servers is null && file is null) return null;
        var settings = SettingsOf(null, KeyValues.ReadFile(file));
        if (servers is not null) settings["bootstrap.servers"] = servers;
        return new(new(settings) { Time = io.Time, IsCommand = true });
    }

    private KafkaClient Connect(ClientSettings settings, CommandIo warnings)
    {
        if ((_bootstrap.Value ?? FromZooKeeper(warnings)) is { } servers)
            settings["bootstrap.servers"] = HostAndPort.TryParseList(servers, out _)
                ? servers
                : throw new UsageException($"{_bootstrap.Name}: invalid value '{servers}'. Expected a comma-separated list of HOST:PORT");
        var options = new ClientOptions(settings) { Time = io.Time, IsCommand = true };
        if (io.Broker is not { } broker) return new(options);
        return new(options with { BootstrapServers = broker.BootstrapServers, Connect = broker.Connect, Login = broker.Login });
    }

    private static ClientSettings SettingsOf(string? defaultServers, IEnumerable<KeyValuePair<string, string>> given)
    {
        // The timeout is short, because a person waits for the command.
        var settings = new ClientSettings { ["default.api.timeout.ms"] = "20000" };
        if (defaultServers is not null) settings["bootstrap.servers"] = defaultServers;
        foreach (var (key, value) in given) settings[key] = value;
        return settings;
    }

    private string? FromZooKeeper(CommandIo warnings)
    {
        if (_zookeeper.Value is not { } text) return null;
        var broker = ServersOfEnvironment ?? ZooKeeperLookup.Find(text, Serving.LocalBrokers.OfUser(io.Variables)?.Running() ?? []);
        warnings.Warn($"--zookeeper is deprecated because ActorBroker does not use ZooKeeper. Connecting to the broker at {broker}; use "
            + $"--bootstrap-server {broker} instead.");
        return broker;
    }
}
