using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using static ActorBroker.Core.Metadata.MetadataEvent;

namespace ActorBroker.Upgrades;

/// <summary>The changes of a topic that the conversions of queues, exchanges and sinks have in common.</summary>
internal static class OldTopics
{
    /// <summary>Gives a topic its kind, and those fixed configs that it lacks. A value that an operator has set stays.</summary>
    public static IEnumerable<MetadataEvent> SetRole(MetadataImage image, TopicImage topic, TopicRole role)
    {
        var resource = ConfigResource.Topic(topic.Name);
        var fixedConfigs = TopicKindRules.Complete(role.Kind, ImmutableSortedDictionary<string, string?>.Empty);
        yield return new ConfigChanged(resource, fixedConfigs.RemoveRange(image.ConfigsOf(resource).Keys));
        yield return new TopicRoleChanged(topic.Id, role);
    }

    public static ConfigChanged RemoveConfigs(TopicImage topic, IEnumerable<string> keys) =>
        new(ConfigResource.Topic(topic.Name), keys.ToImmutableSortedDictionary(key => key, _ => (string?)null));

    /// <summary>Returns the ID of a new object. It is not random, because each controller must choose the same one.</summary>
    public static TopicId IdOf(TopicId parent, string name) =>
        new(BinaryPrimitives.ReadUInt128BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes($"{parent}/{name}"))));
}
