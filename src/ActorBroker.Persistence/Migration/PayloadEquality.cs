using ActorBroker.Persistence.Topics;
using Akka.Actor;
using Akka.Serialization;

namespace ActorBroker.Persistence.Migration;

/// <summary>Compares events or snapshots that may lack value equality. The target's serializer alone can't tell whether a copy is complete,
/// because what it drops would be missing from both results.</summary>
/// <param name="ours">The <c>serializer</c> setting of ActorBroker's plugin. Null or empty means the system's default.</param>
/// <param name="other">The same setting of the other plugin.</param>
internal sealed class PayloadEquality(ExtendedActorSystem system, string? ours, string? other)
{
    /// <summary>The plugins' serializers for types without a binding.</summary>
    private readonly Serializer[] _fallbacks = [Create(system, ours), Create(system, other)];

    /// <summary>Both values are serialized in this process, because the order of a hash set's elements differs between processes.</summary>
    public bool AreEqual(object source, object target)
    {
        if (source.Equals(target)) return true;
        var first = Payload.Of(system, source, ours);
        var second = Payload.Of(system, target, ours);
        if (first.SerializerId != second.SerializerId || first.Manifest != second.Manifest) return false;
        if (!first.Bytes.AsSpan().SequenceEqual(second.Bytes)) return false;
        var hasBinding = Array.TrueForAll(_fallbacks, each => each.Identifier != first.SerializerId);
        return hasBinding || Array.TrueForAll(_fallbacks, each => each.Identifier == first.SerializerId || Match(each, source, target));
    }

    private bool Match(Serializer serializer, object source, object target) =>
        Serialization.WithTransport(system, () => serializer.ToBinary(source).AsSpan().SequenceEqual(serializer.ToBinary(target)));

    /// <summary>Akka has no public lookup by name, and <c>FindSerializerFor</c> caches its first result for a type whatever the name. An
    /// unknown name means the default, as it does in Akka.</summary>
    private static Serializer Create(ExtendedActorSystem system, string? name)
    {
        var added = system.Settings.Setup.Get<SerializationSetup>();
        if (added.HasValue && added.Value.CreateSerializers(system).FirstOrDefault(each => each.Alias == name) is { } details)
            return details.Serializer;
        var actor = system.Settings.Config.GetConfig("akka.actor");
        if (actor.GetConfig("serializers").AsEnumerable().FirstOrDefault(each => each.Key == name).Value is not { } typeName)
            return system.Serialization.FindSerializerForType(typeof(object));
        var type = Type.GetType(typeName.GetString(), throwOnError: true)!; // It throws instead of returning null.
        object[] arguments = actor.GetConfig($"serialization-settings.{name}") is { IsEmpty: false } config ? [system, config] : [system];
        return (Serializer)Activator.CreateInstance(type, arguments)!; // Only a nullable value type gives null.
    }
}
