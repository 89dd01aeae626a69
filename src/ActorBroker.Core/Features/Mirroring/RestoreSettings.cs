using System.Collections.Immutable;
using ActorBroker.Core.Backups;
using ActorBroker.Core.Metadata;

namespace ActorBroker.Core.Mirroring;

/// <summary>The options of a mirror that restores a backup. The broker writes them, and they never change.</summary>
/// <param name="Topics">The names of the topics in the backup, or none for the whole cluster.</param>
/// <param name="NewName">The name that the only topic gets, or null.</param>
internal sealed record RestoreSettings(string Url, PointName Point, string[] Topics, string? NewName, bool SkipsGroups)
{
    private const string TopicsKey = "topics";
    private const string NewNameKey = "new.name";
    private const string SkipsGroupsKey = "skip.groups";

    public bool IsWholeCluster => Topics.Length == 0;

    /// <summary>A renamed topic is only a copy of the records, which nobody has consumed yet.</summary>
    public bool RestoresGroups => !SkipsGroups && NewName is null;

    /// <param name="mirror">A restore.</param>
    public static RestoreSettings Of(MirrorImage mirror) => new(
        mirror.Options[MirrorImage.BackupUrlKey], PointName.Parse(mirror.Options[MirrorImage.BackupPointKey])!.Value,
        mirror.Options.GetValueOrDefault(TopicsKey)?.Split(',') ?? [], mirror.Options.GetValueOrDefault(NewNameKey),
        mirror.Options.ContainsKey(SkipsGroupsKey));

    public ImmutableSortedDictionary<string, string> ToOptions()
    {
        var options = ImmutableSortedDictionary.CreateBuilder<string, string>(StringComparer.Ordinal);
        options[MirrorImage.BackupUrlKey] = Url;
        options[MirrorImage.BackupPointKey] = Point.ToString();
        if (!IsWholeCluster) options[TopicsKey] = string.Join(',', Topics);
        if (NewName is not null) options[NewNameKey] = NewName;
        if (SkipsGroups) options[SkipsGroupsKey] = "true";
        return options.ToImmutable();
    }
}
