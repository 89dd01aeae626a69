using ActorBroker.Persistence.Topics;
using Akka.Actor;
using Akka.Configuration;
using Akka.Serialization;

namespace ActorBroker.Persistence;

/// <summary>Checks a plugin's section of the configuration, because Akka ignores unknown keys and unknown names of serializers.</summary>
internal static class PluginSection
{
    /// <summary>Akka.Persistence and Akka.Persistence.Hosting know these keys, but have no defaults for them.</summary>
    private static readonly string[] AkkaKeys = ["event-adapters", "event-adapter-bindings", "auto-initialize"];

    /// <param name="defaults">The path of the plugin's defaults.</param>
    /// <param name="fallback">The path of Akka's defaults for all such plugins.</param>
    /// <returns>The name of the serializer for types without a binding, or null for the system's default.</returns>
    /// <exception cref="ConfigurationException">A key or the serializer is unknown.</exception>
    public static string? Check(ExtendedActorSystem system, Config section, string defaults, string fallback)
    {
        var known = KeysOf(ActorBrokerPersistence.DefaultConfiguration.GetConfig(defaults))
            .Concat(KeysOf(system.Settings.Config.GetConfig(fallback))).Concat(AkkaKeys).Append(PluginTopic.AccessKey);
        if (KeysOf(section).Except(known).FirstOrDefault() is { } key)
            throw new ConfigurationException(
                $"Unknown setting '{key}' in {defaults}. Client settings belong in the actorbroker.client section.");
        if (section.GetString("serializer") is not { Length: > 0 } name) return null;
        var added = system.Settings.Setup.Get<SerializationSetup>();
        return KeysOf(system.Settings.Config.GetConfig("akka.actor.serializers")).Contains(name)
            || (added.HasValue && added.Value.CreateSerializers(system).Any(serializer => serializer.Alias == name))
            ? name
            : throw new ConfigurationException($"{defaults}.serializer: serializer '{name}' is not registered in the actor system.");
    }

    private static IEnumerable<string> KeysOf(Config? section) => section?.AsEnumerable().Select(each => each.Key) ?? [];
}
