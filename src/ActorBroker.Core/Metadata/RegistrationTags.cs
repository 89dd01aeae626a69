using System.Collections.Immutable;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Metadata;

/// <summary>The tagged fields that end a registration, as a command and as an event. A broker that knows only
/// <see cref="MetadataVersion.V1"/> skips them.</summary>
internal static class RegistrationTags
{
    private const uint VersionsTag = 0, SettingsTag = 1;

    public static void Write(WireWriter wire, MetadataVersions versions, ImmutableArray<KeyValuePair<string, string>> settings)
    {
        wire.TagCount(settings.IsEmpty ? 1 : 2);
        var tag = wire.BeginTag(VersionsTag);
        versions.Write(wire);
        wire.EndTag(tag);
        if (settings.IsEmpty) return;
        tag = wire.BeginTag(SettingsTag);
        wire.ArrayLength(settings.Length, flexible: true);
        foreach (var (key, value) in settings)
        {
            wire.String(key, flexible: true);
            wire.String(value, flexible: true);
        }
        wire.EndTag(tag);
    }

    public static (MetadataVersions Versions, ImmutableArray<KeyValuePair<string, string>> Settings) Read(ref WireReader wire)
    {
        var (versions, settings) = (MetadataVersions.Unreported, ImmutableArray<KeyValuePair<string, string>>.Empty);
        for (var tags = wire.Tags(); wire.Next(ref tags);)
        {
            if (tags.Number == VersionsTag) versions = MetadataVersions.Read(ref wire);
            else if (tags.Number == SettingsTag)
                for (var left = wire.ArrayLength(flexible: true); left > 0; left--)
                    settings = settings.Add(new(wire.String(flexible: true), wire.String(flexible: true)));
        }
        return (versions, settings);
    }
}
