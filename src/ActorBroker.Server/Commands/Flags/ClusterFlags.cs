using System.CommandLine;
using ActorBroker.Client;
using ActorBroker.Client.Connections;

namespace ActorBroker.Server.Commands;

/// <summary>The flags of every command that connects to a cluster.</summary>
internal sealed class ClusterFlags
{
    /// <summary>The environment variable with the brokers of commands without <c>--bootstrap-server</c>.</summary>
    private const string DefaultServers = "ACTORBROKER_BOOTSTRAP_SERVERS";

    private readonly Option<string?> _bootstrap = new("--bootstrap-server", "--broker-list", "--bootstrap-servers", "-b")
    {
        Description =
            $"Brokers to connect to first, separated by commas; default: {DefaultServers}, or 127.0.0.1:{HostAndPort.DefaultPort}",
        HelpName = "HOST:PORT,...",
    };

    private readonly Option<string?> _zookeeper = new("--zookeeper")
    {
        Description = "Deprecated: there is no ZooKeeper; the command connects to a broker on the same host",
        Hidden = true,
    };

    private readonly Option<string?> _config = new("--command-config", "--consumer.config", "--producer.config")
    {
        Description = "A file of client properties, key=value",
        HelpName = "FILE",
    };

    private readonly Option<bool> _json = new("--json") { Description = "Write JSON, for programs" };

    private static string? ServersOfEnvironment =>
        Environment.GetEnvironmentVariable(DefaultServers) is { Length: > 0 } servers ? servers : null;

    /// <summary>Adds the flags after those of the command, and completes the names of topics and groups in these.</summary>
    public void AddTo(Command command)
    {
        var silent = new CommandIo(Stream.Null, Stream.Null, TextWriter.Null, InIsTerminal: false, ErrorIsTerminal: false);
        NameCompletion.AddTo(command, parsed => Connect(parsed, silent, Settings(parsed)));
        command.Add(_bootstrap);
        command.Add(_zookeeper);
        command.Add(_config);
        command.Add(_json);
    }

    public Output Output(ParseResult parsed, CommandIo io) => new(io, parsed.GetValue(_json));

    /// <summary>The settings of the environment and of the file.</summary>
    /// <param name="flag">A flag with further settings, which override those.</param>
    /// <exception cref="UsageException">The file can't be read, or the flag is not KEY=VALUE.</exception>
    /// <exception cref="ClientConfigException">There is no such key.</exception>
    public ClientSettings Settings(ParseResult parsed, Option<string[]>? flag = null) =>
        SettingsOf(Given(parsed).Concat(flag is null ? [] : KeyValues.Parse(flag.Name, parsed.GetValue(flag))));

    /// <summary>Connects to a second cluster. It gets no settings of the first one, so that no password goes to another cluster.</summary>
    /// <returns>Null if both arguments are null.</returns>
    public static KafkaClient? ConnectToOther(CommandIo io, string? servers, string? file)
    {
        if (servers is null && file is null) return null;
        var settings = SettingsOf(file is null ? [] : KeyValues.ReadFile(file));
        if (servers is not null) settings["bootstrap.servers"] = servers;
        return new(new(settings) { Time = io.Time, IsCommand = true });
    }

    /// <exception cref="UsageException">The bootstrap servers are not a list of addresses.</exception>
    /// <exception cref="ClientConfigException">A value is not allowed.</exception>
    public KafkaClient Connect(ParseResult parsed, CommandIo io, ClientSettings settings)
    {
        if (Servers(parsed, io) is { } servers) settings["bootstrap.servers"] = servers;
        var options = new ClientOptions(settings) { Time = io.Time, IsCommand = true };
        return new KafkaClient(io.Broker is { } broker ? options with { BootstrapServers = broker.BootstrapServers, Connect = broker.Connect, Login = broker.Login } : options);
    }

    private static ClientSettings SettingsOf(IEnumerable<KeyValuePair<string, string>> given)
    {
        var settings = new ClientSettings { ["default.api.timeout.ms"] = "20000" }; // A person waits for the command.
        foreach (var (key, value) in given) settings[key] = value;
        return settings;
    }

    private IEnumerable<KeyValuePair<string, string>> Given(ParseResult parsed)
    {
        if (ServersOfEnvironment is { } servers) yield return new("bootstrap.servers", servers);
        if (parsed.GetValue(_config) is not { } file) yield break;
        foreach (var line in KeyValues.ReadFile(file)) yield return line;
    }

    /// <summary>The brokers that a flag names; null: none does.</summary>
    private string? Servers(ParseResult parsed, CommandIo io)
    {
        var servers = parsed.GetValue(_bootstrap) ?? FromZooKeeper(parsed, io);
        return servers is null || HostAndPort.TryParseList(servers, out _)
            ? servers
            : throw new UsageException($"{_bootstrap.Name}: '{servers}' is not a list of HOST:PORT, separated by commas");
    }

    private string? FromZooKeeper(ParseResult parsed, CommandIo io)
    {
        if (parsed.GetValue(_zookeeper) is not { } text) return null;
        if (!HostAndPort.TryParse(text.Split(',')[0].Split('/')[0], out var address))
            throw new UsageException($"--zookeeper: '{text}' is not HOST:PORT");
        var broker = ServersOfEnvironment ?? $"{address with { Port = HostAndPort.DefaultPort }}";
        io.Warn($"--zookeeper is deprecated, as there is no ZooKeeper. Connecting to the broker {broker}; "
            + $"use --bootstrap-server {broker} instead.");
        return broker;
    }
}
