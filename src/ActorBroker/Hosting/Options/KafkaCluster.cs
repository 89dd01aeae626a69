using System.Net;
using System.Text.RegularExpressions;
using ActorBroker.Configuration;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using Akka.Configuration;

namespace ActorBroker.Hosting.Options;

/// <summary>Translates the keys by which Kafka's brokers form a cluster into the settings of the actor system, whose port replaces Kafka's
/// controller listener. The user's <c>akka.</c> keys override the result.</summary>
internal sealed partial class KafkaCluster(BrokerSettings settings, List<string> warnings, Action<string, string> problem)
{
    public const string VotersKey = "controller.quorum.voters";

    private const string BootstrapKey = "controller.quorum.bootstrap.servers";
    private const string SeedsKey = "akka.cluster.seed-nodes";
    private const string RolesKey = "process.roles";
    private const string ProviderKey = "akka.actor.provider";
    private const string Tcp = "akka.remote.dot-netty.tcp";

    private readonly int _id = BrokerConfigs.Id.Of(settings);
    private readonly string[] _roles = ConfigRule.Elements(settings[RolesKey] ?? "");
    private readonly (ListenerOptions? Listener, string Name, string Protocol) _controller = ListenerOptions.OfController(settings);

    /// <summary>The listeners' problems are ignored here, and reported when <see cref="BrokerOptions"/> reads them.</summary>
    private readonly ListenerOptions[] _listeners = [.. ListenerOptions.From(settings, static (_, _) => { })];

    private BrokerSettings _settings = settings;

    private VoterAddress[] Voters =>
        [.. ConfigRule.Elements(_settings[VotersKey] ?? "").Select(v => VoterAddress.TryParse(v, out var voter) ? voter : null)
            .OfType<VoterAddress>()];

    /// <param name="akka">The user's settings of the actor system.</param>
    public (BrokerSettings Settings, Config Akka) Translate(Config akka)
    {
        CheckRoles();
        var cause = (_settings[VotersKey] ?? "").Length > 0 ? VotersKey
            : (_settings[BootstrapKey] ?? "").Length > 0 ? BootstrapKey
            : akka.GetStringList(SeedsKey, []).Count > 0 ? SeedsKey
            : null;
        if (cause == SeedsKey) Set(BootstrapKey, string.Join(',', akka.GetStringList(SeedsKey, []).Select(seed => seed.Split('@')[^1])));
        if (cause is BootstrapKey or SeedsKey) FindFirstVoter(cause, akka);
        if (ClusterOptions.HasClusterProvider(akka)) return (WithControllerKeys(), akka.WithFallback(Protection(akka, isAlone: false)));
        if (cause is null)
        {
            if (_roles is ["broker"]) problem(RolesKey, $"a broker that is no controller needs {VotersKey} or {BootstrapKey}.");
            if (_roles is ["controller"]) problem(RolesKey, $"a controller that is no broker needs {VotersKey} or {BootstrapKey}.");
            return (_settings, akka);
        }
        if (akka.HasPath(ProviderKey))
        {
            problem(
                cause, $"asks for a cluster, and {ProviderKey} = {akka.GetString(ProviderKey)} forbids one. Remove one of the two keys.");
            return (_settings, akka);
        }
        var (host, address) = Address();
        var hasOwnAddress = akka.HasPath($"{Tcp}.hostname") || akka.HasPath($"{Tcp}.port");
        AdvertiseAt(akka.GetString($"{Tcp}.hostname", host));
        var isAlone = Voters is [var voter] && voter.Id.Value == _id;
        var translated = Protection(akka, isAlone).WithFallback(hasOwnAddress ? WithoutBinding(address) : address);
        return (WithControllerKeys(), akka.WithFallback(translated).WithFallback(Reference.Cluster));
    }

    private void CheckRoles()
    {
        if (BrokerConfigs.ClusterId.Of(_settings) is { } clusterId && !ClusterId().IsMatch(clusterId))
            problem("cluster.id", "allowed are up to 64 letters, digits, - and _, as of kafka-storage.sh random-uuid.");
        if (_roles is ["broker"] && Voters.Any(voter => voter.Id.Value == _id))
            problem(RolesKey, $"{VotersKey} names this broker, {_id}, so its roles are broker,controller.");
    }

    /// <summary>Kafka's own server.properties has only the address of its controller listener as bootstrap server. No other broker is known
    /// then, so this broker is the first voter. The first of several servers is not, because after the loss of its disk it would start a
    /// second cluster.</summary>
    private void FindFirstVoter(string key, Config akka)
    {
        var servers = ConfigRule.Elements(_settings[BootstrapKey] ?? "");
        var own = akka.HasPath($"{Tcp}.port")
            ? new("", akka.GetString($"{Tcp}.hostname", ""), akka.GetInt($"{Tcp}.port"), null) : _controller.Listener;
        if (own is null || _roles is ["broker"] || Array.Find(servers, server => IsAt(own, server)) is not { } self) return;
        if (servers.Length == 1) Set(VotersKey, $"{_id}@{self}");
        else warnings.Add(
            $"With {key} alone, this broker only joins a cluster that exists. A new cluster needs {VotersKey}=ID@HOST:PORT,...");
    }

    private static bool IsAt(ListenerOptions own, string server) => VoterAddress.TryParse(BrokerId.None, server, out var address)
        && ((address.Host, address.Port) == own.Advertised || (address.Host, address.Port) == (own.Host, own.Port)
            || (own.IsWildcard && own.Port == address.Port && (OpenPorts.IsLoopback(address.Host) || address.Host == Dns.GetHostName())));

    /// <summary>A voter is reached at its entry of the voters. Another broker has the address of its controller listener, or else any free
    /// port at the host of its listener between brokers: Kafka's brokers need no such port, so their files name none.</summary>
    private (string Host, Config Config) Address()
    {
        var own = _controller.Listener;
        var listener = own ?? InterBrokerOptions.ListenerOf(_listeners, _settings) ?? new ListenerOptions("", "", 0, null);
        var (host, port) = Array.Find(Voters, v => v.Id.Value == _id) is { } voter
            ? (voter.Host, voter.Port)
            : (HostOf(listener), own?.Advertised?.Port ?? own?.Port ?? 0);
        // No other machine can use a loopback address, so the port is not opened to them.
        var bound = OpenPorts.IsLoopback(host) ? host : listener.IsWildcard ? "0.0.0.0" : own?.Host ?? host;
        return (host, ConfigurationFactory.ParseString(
            $"{Tcp} {{ hostname = \"{host}\", port = {port}, bind-hostname = \"{bound}\", bind-port = {own?.Port ?? port} }}"));
    }

    private string HostOf(ListenerOptions listener) =>
        listener.Advertised is { Host: { Length: > 0 } advertised } ? advertised
        : !listener.IsWildcard ? listener.Host
        : OtherHosts().FirstOrDefault() is { } other && OpenPorts.IsLoopback(other) ? other // All brokers are on this machine.
        : Dns.GetHostName();

    private IEnumerable<string> OtherHosts() => Voters.Select(voter => voter.Host).Concat(
        ConfigRule.Elements(_settings[BootstrapKey] ?? "").Select(server => server[..Math.Max(0, server.LastIndexOf(':'))].Trim('[', ']')));

    /// <summary>If the user gives a part of the address, Akka opens that address.</summary>
    private static Config WithoutBinding(Config address) => ConfigurationFactory.ParseString(
        $"{Tcp} {{ hostname = \"{address.GetString($"{Tcp}.hostname")}\", port = {address.GetInt($"{Tcp}.port")} }}");

    /// <summary>A listener without a host is advertised at the address that a client has connected to, which is wrong for brokers on other
    /// machines. Kafka uses the machine's name. This method uses the host at which the other brokers reach this broker, which is known to
    /// work.</summary>
    private void AdvertiseAt(string host)
    {
        static bool LacksHost(ListenerOptions l) => l.Advertised is { } given ? given.Host.Length == 0 : l.IsWildcard && l.Port > 0;
        if (OpenPorts.IsLoopback(host) || !_listeners.Any(LacksHost)) return;
        var lacking = Array.FindAll(_listeners, LacksHost);
        var others = BrokerConfigs.AdvertisedListeners.Of(_settings)
            .Where(entry => !lacking.Any(l => entry.StartsWith($"{l.Name}://", StringComparison.OrdinalIgnoreCase)));
        Set("advertised.listeners",
            string.Join(',', others.Concat(lacking.Select(l => $"{l.Name}://{host}:{l.Advertised?.Port ?? l.Port}"))));
    }

    /// <summary>The port is never less protected than the file demands for the controller listener. Brokers authenticate only by
    /// certificates.</summary>
    /// <param name="isAlone">True if this broker is the only voter, so that it works without the port.</param>
    private Config Protection(Config akka, bool isAlone)
    {
        var (_, name, protocol) = _controller;
        if (protocol is "SSL" or "SASL_SSL")
        {
            if (!akka.GetBoolean($"{Tcp}.enable-ssl", true)) problem($"{Tcp}.enable-ssl", $"is off, and the listener {name} asks for TLS.");
            if (protocol == "SASL_SSL") warnings.Add($"At the listener {name}, brokers log in by their certificates instead of SASL.");
            return ConfigurationFactory.ParseString($"{Tcp}.enable-ssl = on");
        }
        if (protocol is not ("PLAINTEXT" or "SASL_PLAINTEXT"))
            problem(
                "listener.security.protocol.map", $"{name} speaks {protocol}: allowed are PLAINTEXT, SSL, SASL_PLAINTEXT and SASL_SSL.");
        if (akka.GetBoolean($"{Tcp}.enable-ssl") || OpenPorts.IsMeant(_settings, ClusterOptions.ListenerName)) return Config.Empty;
        var advice =
            $"Map {name} to SSL in listener.security.protocol.map, or add {name} to {OpenPorts.Key} if the network protects the port.";
        if (isAlone && (protocol == "SASL_PLAINTEXT"
            || _listeners.Append(ListenerOptions.OfHttp(_settings, static (_, _) => { })).Any(l => l.NeedsLogin)))
        {
            warnings.Add($"Brokers on other machines can't join, because the listener {name} would be open without a login. {advice}");
            return ConfigurationFactory.ParseString($"{Tcp}.bind-hostname = \"127.0.0.1\"");
        }
        if (protocol == "SASL_PLAINTEXT")
            problem("listener.security.protocol.map",
                $"brokers log in at {name} by certificates, not by SASL, so its port would be open. {advice}");
        return Config.Empty;
    }

    /// <summary><see cref="ClusterTls"/> finds the TLS keys of the controller listener under its own name.</summary>
    private BrokerSettings WithControllerKeys()
    {
        var prefix = $"{BrokerConfigs.ListenerPrefix}{_controller.Name}.";
        foreach (var (key, value) in _settings.Given.Where(
            given => given.Key.StartsWith(prefix + "ssl.", StringComparison.OrdinalIgnoreCase)))
            if ($"{BrokerConfigs.ListenerPrefix}cluster.{key[prefix.Length..]}" is var own && _settings[own] is null) Set(own, value);
        return _settings;
    }

    private void Set(string key, string value) => _settings = _settings with { Given = _settings.Given.SetItem(key, value) };

    [GeneratedRegex(@"^[A-Za-z0-9_-]{1,64}\z")]
    private static partial Regex ClusterId();
}
