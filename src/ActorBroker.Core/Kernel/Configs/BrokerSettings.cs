using System.Collections.Immutable;

namespace ActorBroker.Core.Configs;

/// <summary>
/// The configs with which a broker started: those of its configuration file, and the defaults of reference.conf. All values are checked.
/// Keys whose value is null are in neither dictionary.
/// </summary>
/// <param name="Doc">Returns the documentation of a key.</param>
internal sealed record BrokerSettings(
    ImmutableDictionary<string, string> Given, ImmutableDictionary<string, string> Defaults, Func<string, string> Doc)
{
    /// <summary>The text of a config. The fields of <see cref="BrokerConfigs"/> read it with its type.</summary>
    public string? this[string key] => Given.TryGetValue(key, out var value) ? value : Defaults.GetValueOrDefault(key);

    /// <summary>The configs of a listener: those that start with <c>listener.name.NAME.</c> replace the common ones.</summary>
    public BrokerSettings OfListener(string name)
    {
        var prefix = $"{BrokerConfigs.ListenerPrefix}{name.ToLowerInvariant()}.";
        var own = Given.Where(given => given.Key.StartsWith(prefix, StringComparison.OrdinalIgnoreCase));
        return this with { Given = Given.SetItems(own.Select(given => KeyValuePair.Create(given.Key[prefix.Length..], given.Value))) };
    }
}
