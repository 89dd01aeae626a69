using System.Globalization;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Configs;

/// <summary>Pairs each of Kafka's types with the type in which code reads the value. A key without a rule allows all values.</summary>
internal static class ConfigTypes
{
    /// <summary>The longest time of .NET's timers is 49 days.</summary>
    private const long LongestTimerMs = uint.MaxValue - 1;

    public static ConfigKey<bool> Flag(string name, ConfigRule? rule = null) => Key(name, ConfigType.Boolean, rule, text => text == "true");

    public static ConfigKey<int> Short(string name, ConfigRule rule) => Int(name, rule) with { Type = ConfigType.Short };

    public static ConfigKey<int> Int(string name, ConfigRule rule) => Key(name, ConfigType.Int, rule, text => (int)WholeOf(name, text));

    public static ConfigKey<long> Long(string name, ConfigRule rule) => Key(name, ConfigType.Long, rule, text => WholeOf(name, text));

    public static ConfigKey<double> Number(string name, ConfigRule rule) =>
        Key(name, ConfigType.Double, rule, text => double.Parse(Required(name, text), CultureInfo.InvariantCulture));

    /// <summary>Declares a time of 32 bits, in the unit at the end of the name: ms, seconds or minutes. A value in ms is limited to 49
    /// days; Kafka's users set larger values to mean "never".</summary>
    public static ConfigKey<TimeSpan> Time(string name, ConfigRule rule) =>
        Key<TimeSpan>(name, ConfigType.Int, rule, name[(name.LastIndexOf('.') + 1)..] switch
        {
            "ms" => text => TimeSpan.FromMilliseconds(Math.Min(WholeOf(name, text), LongestTimerMs)),
            "seconds" => text => TimeSpan.FromSeconds(WholeOf(name, text)),
            "minutes" => text => TimeSpan.FromMinutes(WholeOf(name, text)),
            _ => throw new ArgumentException($"{name} does not end with a time unit.", nameof(name)),
        });

    /// <summary>A <see cref="Time"/> of 64 bits.</summary>
    public static ConfigKey<TimeSpan> LongTime(string name, ConfigRule rule) => Time(name, rule) with { Type = ConfigType.Long };

    /// <summary>Declares a list, which is empty if the config has no value.</summary>
    public static ConfigKey<string[]> Items(string name, ConfigRule? rule = null) =>
        Key(name, ConfigType.List, rule, text => ConfigRule.Elements(text ?? ""));

    public static ConfigKey<string> Text(string name, ConfigRule? rule = null) =>
        Key(name, ConfigType.String, rule, text => Required(name, text));

    public static ConfigKey<string?> OptionalText(string name, ConfigRule? rule = null) => Key(name, ConfigType.String, rule, text => text);

    /// <summary>Declares a secret. No response and no message shows its value.</summary>
    public static ConfigKey<string?> Secret(string name) => OptionalText(name) with { Type = ConfigType.Password };

    /// <summary>Lets a number be null, if it has no default.</summary>
    public static ConfigKey<T?> Optional<T>(ConfigKey<T> key)
        where T : struct => new(key.Name, key.Type, key.Rule, text => text is null ? null : key.Parse(text));

    private static ConfigKey<T> Key<T>(string name, ConfigType type, ConfigRule? rule, Func<string?, T> parse) =>
        new(name, type, rule ?? ConfigRule.Any, parse);

    private static long WholeOf(string name, string? text) => long.Parse(Required(name, text), CultureInfo.InvariantCulture);

    private static string Required(string name, string? text) =>
        text ?? throw new KeyNotFoundException($"Setting '{name}' has no value and no default.");
}
