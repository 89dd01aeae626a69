using ActorBroker.Client;

namespace ActorBroker.Server.Commands;

/// <summary>The stored client properties for one cluster. They always include its addresses, and may include secrets.</summary>
internal sealed record Profile(Dictionary<string, string> Properties)
{
    public const string ServersKey = "bootstrap.servers";

    /// <summary>Returns the brokers that these properties name, under any alias of the key, or null if they name none.</summary>
    /// <exception cref="ClientConfigException">A property name is not recognized.</exception>
    public static string? ServersOf(IEnumerable<KeyValuePair<string, string>> properties) =>
        SettingsOf(properties).Given.FirstOrDefault(given => given.Key == ServersKey).Value;

    /// <summary>Creates a profile, in which a later property replaces an earlier one.</summary>
    /// <exception cref="ClientConfigException">A property name is not recognized.</exception>
    public static Profile Of(IEnumerable<KeyValuePair<string, string>> properties) =>
        new(SettingsOf(properties).Given.ToDictionary(given => given.Key, given => Portable(given.Key, given.Value ?? "")));

    /// <summary>Commands use a profile from any directory, so it needs absolute paths.</summary>
    private static string Portable(string key, string value) =>
        key.EndsWith(".location", StringComparison.Ordinal) && value.Length > 0 ? Path.GetFullPath(value) : value;

    private static ClientSettings SettingsOf(IEnumerable<KeyValuePair<string, string>> properties)
    {
        var settings = new ClientSettings();
        foreach (var (key, value) in properties) settings[key] = value;
        return settings;
    }
}
