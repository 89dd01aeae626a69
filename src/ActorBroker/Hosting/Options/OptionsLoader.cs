using System.Collections.Immutable;
using ActorBroker.Configuration;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Groups;
using ActorBroker.Protocol.Configs;
using Akka.Configuration;

namespace ActorBroker.Hosting.Options;

/// <summary>Combines the parts of a configuration, and collects all their problems.</summary>
internal sealed class OptionsLoader
{
    private const string CommandLine = "--set";

    private readonly Dictionary<string, GivenValue> _given = new(StringComparer.Ordinal);
    private readonly List<string> _problems = [];
    private readonly List<string> _warnings = [];
    private Config _akka = Config.Empty;

    /// <summary>Loads a configuration. Individual keys override variables, variables override the file, and the file overrides the defaults
    /// of reference.conf.</summary>
    /// <param name="file">The path of a HOCON file or of a Kafka server.properties, or null for no file.</param>
    /// <param name="keys">Individual keys, as given by <c>--set</c>. The value null restores the default.</param>
    /// <param name="variables">Environment variables. Only those of Kafka's images count, such as <c>KAFKA_NUM_PARTITIONS</c>.</param>
    /// <exception cref="BrokerConfigException">The configuration is invalid.</exception>
    public static BrokerOptions Load(
        string? file = null, IEnumerable<KeyValuePair<string, string?>>? keys = null,
        IReadOnlyDictionary<string, string>? variables = null) =>
        new OptionsLoader().Combine(file, keys ?? [], variables ?? ImmutableDictionary<string, string>.Empty);

    private BrokerOptions Combine(
        string? file, IEnumerable<KeyValuePair<string, string?>> keys, IReadOnlyDictionary<string, string> variables)
    {
        if (file is not null) Take(ConfigDocument.Read(file));
        // The listeners in the container image's own files are only defaults.
        var hasListeners = _given.ContainsKey("listeners")
            && Path.GetFileName(file) is not ("standalone.conf" or "cluster.conf" or "kubernetes.conf");
        Take(new KafkaVariables(variables, _warnings, _problems).Read(hasListeners));
        Take([.. keys.Select(key => new GivenValue(key.Key, key.Value, CommandLine))]);
        ThrowIfInvalid(); // Only valid values may be parsed.

        var valid = _given.Values.Where(v => v.Value is not null)
            .ToImmutableDictionary(v => v.Key, v => v.Value!, StringComparer.Ordinal);
        var (settings, akka) = new KafkaCluster(Reference.Settings with { Given = valid }, _warnings, Problem).Translate(_akka);
        GroupSettings.Check(settings, Problem);
        var options = BrokerOptions.From(settings, akka.WithFallback(Reference.Document.Akka), [.. _warnings], Problem);
        ThrowIfInvalid();
        return options;
    }

    private void Take(ConfigDocument document)
    {
        _problems.AddRange(document.Problems);
        _akka = document.Akka;
        Take(document.Values);
    }

    /// <summary>Adds the keys of one source, which override the keys of earlier sources.</summary>
    private void Take(IReadOnlyList<GivenValue> source)
    {
        var node = source.LastOrDefault(v => v.Key == "node.id");
        var broker = source.LastOrDefault(v => v.Key == "broker.id");
        if (node.Value is not null && broker.Value is not null && node.Value.Trim() != broker.Value.Trim())
            _problems.Add($"{node.Where}: node.id = {node.Value} and broker.id = {broker.Value} are conflicting values for the same "
                + "setting. Remove one of them.");
        foreach (var given in source)
        {
            if (ConfigDocument.IsOfAkka(given.Key)) _akka = ConfigDocument.WithAkka(_akka, given, _problems);
            else Take(given);
        }
    }

    private void Take(GivenValue given)
    {
        var name = given.Key.StartsWith(ConfigDocument.Root + ".", StringComparison.Ordinal)
            ? given.Key[(ConfigDocument.Root.Length + 1)..]
            : given.Key;
        if (name == "node.id") name = "broker.id"; // node.id is Kafka's newer name.
        if (BrokerConfigs.Find(name) is not { } key)
        {
            if (ForeignKeys.WhyIgnored(name) is { } why)
            {
                _warnings.Add($"{given.Where}: {name} has no effect: {why}.");
                _given[name] = given with { Key = name }; // DescribeConfigs lists the ignored key.
            }
            else if (ForeignKeys.WhyRefused(name) is { } what)
                _problems.Add(
                    $"{given.Where}: {name} configures {what}, which ActorBroker does not support yet. Remove the setting only if you "
                    + "don't need this feature.");
            else
            {
                var advice = SimilarNames.Suggest(name, BrokerConfigs.All.Select(k => k.Name)) ?? "See reference.conf for the valid keys.";
                _problems.Add(
                    $"{given.Where}: unknown key {name}{(BrokerConfigs.IsSecret(name) ? "" : $" (value '{given.Value}')")}. {advice}");
            }
            return;
        }
        if (given.Value is { } value && key.Problem(value) is { } problem)
        {
            _problems.Add($"{given.Where}: {problem}");
            return;
        }
        _given[name] = given with { Key = name, Value = given.Value is null ? null : key.Normalize(given.Value) };
    }

    private void Problem(string key, string what) =>
        _problems.Add(
            _given.TryGetValue(key, out var given) ? $"{given.Where}: {key}{Shown(key, given.Value)}: {what}" : $"{key}: {what}");

    private static string Shown(string key, string? value) => BrokerConfigs.IsSecret(key) ? "" : $" = '{value}'";

    private void ThrowIfInvalid()
    {
        if (_problems.Count > 0) throw new BrokerConfigException(_problems);
    }
}

/// <summary>The configuration is invalid. Each problem includes the location, the key, the value and the allowed values.</summary>
public sealed class BrokerConfigException : Exception
{
    public BrokerConfigException(IEnumerable<string> problems) : this([.. problems])
    {
    }

    private BrokerConfigException(ImmutableArray<string> problems) : base(string.Join(Environment.NewLine, problems)) =>
        Problems = problems;

    public ImmutableArray<string> Problems { get; }
}
