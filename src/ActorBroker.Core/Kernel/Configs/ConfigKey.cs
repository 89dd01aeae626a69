using System.Globalization;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Configs;

/// <summary>The name, type and allowed values of a config. Only hocon/reference.conf has the defaults.</summary>
/// <param name="IsDynamic">True if clients can change this config of a broker while the broker runs.</param>
internal record ConfigKey(string Name, ConfigType Type, ConfigRule Rule, bool IsDynamic = false)
{
    /// <summary>The allowed values as text, for example "a 64-bit integer, at least -1".</summary>
    public string Allowed => (Type switch
    {
        ConfigType.Boolean => "true or false",
        ConfigType.Int => "a 32-bit integer",
        ConfigType.Short => "a 16-bit integer",
        ConfigType.Long => "a 64-bit integer",
        ConfigType.Double => "a number",
        ConfigType.List => "a comma-separated list",
        _ => "a string",
    }) + (Rule.Describe.Length == 0 ? "" : ", " + Rule.Describe);

    private string Shown(string value) => Type == ConfigType.Password ? "" : $" '{value}'";

    /// <summary>Returns a value as it is stored and described. As in Kafka, a boolean is accepted in any case and described in lowercase,
    /// so code that reads a stored boolean may compare it with "true".</summary>
    public string Normalize(string value) => Type == ConfigType.Boolean ? value.Trim().ToLowerInvariant() : value.Trim();

    /// <summary>Returns null for an allowed value, and otherwise a sentence with the key, the value and the allowed values.</summary>
    public string? Problem(string value)
    {
        var text = Normalize(value);
        var typed = Type switch
        {
            ConfigType.Boolean => text is "true" or "false",
            ConfigType.Int => int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out _),
            ConfigType.Short => short.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out _),
            ConfigType.Long => long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out _),
            ConfigType.Double => double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out _),
            _ => true,
        };
        return typed && Rule.Allows(text) ? null : $"Invalid value{Shown(value)} for '{Name}'. Expected {Allowed}.";
    }
}

/// <param name="Parse">Converts a checked value. Its argument is null if the config has no value.</param>
internal sealed record ConfigKey<T>(string Name, ConfigType Type, ConfigRule Rule, Func<string?, T> Parse) : ConfigKey(Name, Type, Rule);
