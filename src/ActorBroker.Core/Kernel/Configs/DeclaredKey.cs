using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Configs;

/// <summary>A field of <see cref="BrokerConfigs"/> or <see cref="TopicConfigs"/>. As text it is the name of its config.</summary>
/// <remarks>Each read parses the value, so a hot path keeps the value in a field.</remarks>
internal abstract class DeclaredKey(string name)
{
    public string Name => name;

    public static implicit operator string(DeclaredKey key) => key.Name;

    public override string ToString() => name;
}

/// <summary>A config of the broker that is fixed when the broker starts.</summary>
internal sealed class BrokerKey<T>(ConfigKey<T> key) : DeclaredKey(BrokerConfigs.Declare(key))
{
    public T Of(BrokerSettings settings) => key.Parse(settings[Name]);
}

/// <summary>A config of the broker that clients can change while the broker runs. Each read therefore needs the metadata.</summary>
internal sealed class DynamicKey<T>(ConfigKey<T> key) : DeclaredKey(BrokerConfigs.Declare(key with { IsDynamic = true }))
{
    public T Of(MetadataImage image, BrokerId broker, BrokerSettings settings) =>
        key.Parse(ConfigLayers.OfBroker(Name, image, broker, settings).FirstOrDefault()?.Value);
}

/// <summary>A config of each group, and the config of the broker that is its default.</summary>
/// <param name="key">The config of the broker, whose name starts with <c>group.</c>.</param>
/// <param name="name">The name in a group. By default it is the name of <paramref name="key"/> without <c>group.</c>.</param>
internal sealed class GroupKey<T>(ConfigKey<T> key, string? name = null)
    : DeclaredKey(BrokerConfigs.Declare(key, nameInGroup: name ?? key.Name["group.".Length..]))
{
    /// <param name="own">The configs of the group itself.</param>
    public T Of(IReadOnlyDictionary<string, string> own, BrokerSettings settings) =>
        key.Parse(own.GetValueOrDefault(Name) ?? settings[key.Name]);

    /// <summary>Returns <paramref name="otherwise"/> if the group does not set the config.</summary>
    public T Of(IReadOnlyDictionary<string, string> own, T otherwise) => own.TryGetValue(Name, out var text) ? key.Parse(text) : otherwise;
}

/// <summary>A config of each topic, and the configs of the broker that are its default.</summary>
/// <param name="synonym">The name of the default, which becomes a dynamic config of the broker.</param>
/// <param name="others">These configs of the broker apply if <paramref name="synonym"/> has no value.</param>
internal sealed class TopicKey<T>(ConfigKey<T> key, string doc, string synonym, params Synonym[] others)
    : DeclaredKey(TopicConfigs.Declare(new(key, [synonym, .. others], doc)))
{
    public T Of(TopicSettings topic) => key.Parse(topic.TextOf(TopicConfigs.ByName[Name]));
}

/// <summary>A config that only a topic itself can have: no config of the broker is its default.</summary>
internal sealed class OwnTopicKey<T>(ConfigKey<T> key, string doc, string? shownDefault = null)
    : DeclaredKey(TopicConfigs.Declare(new(key, [], doc) { Default = shownDefault }))
{
    public T Of(MetadataImage image, string topic) => key.Parse(image.ConfigsOf(ConfigResource.Topic(topic)).GetValueOrDefault(Name));
}

/// <summary>A config of a group, with the type and the values of its default, which is a config of the broker.</summary>
internal sealed record GroupConfigKey(ConfigKey Key, string BrokerKey)
{
    public string Name => Key.Name;
}
