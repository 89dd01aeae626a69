using ActorBroker.Protocol;

namespace ActorBroker.Client;

/// <summary>The settings of a backup. Null means the default for a new backup, and no change in an update.</summary>
public sealed record BackupOptions
{
    /// <summary>The time between two recovery points, which is about how much a disaster can lose. The default is one minute.</summary>
    public TimeSpan? Interval { get; init; }

    /// <summary>How long recovery points are kept at least. The default is seven days.</summary>
    public TimeSpan? Retention { get; init; }

    /// <summary>The most bytes per second that each broker uploads. The default is 0, which means no limit.</summary>
    public long? BytesPerSecond { get; init; }
}

/// <summary>A continuous backup of this cluster.</summary>
/// <param name="BytesPerSecond">The limit for each broker, or 0 for none.</param>
/// <param name="Progress">Null if the broker that coordinates the backup did not respond.</param>
public sealed record BackupInfo(
    string Name, string Url, TimeSpan Interval, TimeSpan Retention, long BytesPerSecond, BackupProgress? Progress);

/// <summary>The progress of a backup, as its coordinator reports it.</summary>
/// <param name="LastPoint">The time of the latest recovery point, or null if none is known yet.</param>
/// <param name="Age">The age of that point, by the coordinator's clock.</param>
/// <param name="UploadedBytes">The bytes of records that were uploaded since this broker began to coordinate the backup.</param>
/// <param name="Problem">Why no recovery points are being added or expired, or null.</param>
/// <param name="Losses">The gaps and missing objects that were found in the last 24 hours, one sentence each.</param>
public sealed record BackupProgress(
    DateTimeOffset? LastPoint, TimeSpan? Age, long UploadedBytes, string? Problem, IReadOnlyList<string> Losses);

/// <summary>What a backup's target contains.</summary>
/// <param name="Points">The times of the recovery points, oldest first. There is at least one.</param>
/// <param name="Topics">The topics in the last of these points, ordered by name.</param>
public sealed record BackupContents(IReadOnlyList<DateTimeOffset> Points, IReadOnlyList<BackedUpTopic> Topics);

/// <summary>A topic in a recovery point.</summary>
/// <param name="Offsets">The number of offsets from the start to the end of each partition, summed up.</param>
public sealed record BackedUpTopic(string Name, TopicKind Kind, int Partitions, long Offsets);

/// <summary>The result of reading all objects of a recovery point.</summary>
/// <param name="Point">The time of the point.</param>
/// <param name="Objects">The number of intact objects.</param>
/// <param name="Bytes">Their size.</param>
/// <param name="Problems">A sentence for each object that is missing or corrupt. The point is intact if there are none.</param>
public sealed record BackupVerification(DateTimeOffset Point, long Objects, long Bytes, IReadOnlyList<string> Problems);

/// <summary>Selects what to restore from a backup.</summary>
public sealed record RestoreOptions
{
    /// <summary>The topics to restore, none of which may exist. By default, everything is restored into an empty cluster.</summary>
    public IReadOnlyList<string> Topics { get; init; } = [];

    /// <summary>Another name for the only topic. Only its records and configs are restored then.</summary>
    public string? NewName { get; init; }

    /// <summary>Selects the last recovery point at or before this time. The default is the latest point.</summary>
    public DateTimeOffset? Until { get; init; }

    /// <summary>True to leave out the offsets of consumer groups and share groups.</summary>
    public bool SkipGroups { get; init; }

    /// <summary>The name of the mirror that runs the restore. Restores that run at the same time need different names.</summary>
    public string Name { get; init; } = "restore";

    /// <summary>True to check the restore without starting it.</summary>
    public bool ValidateOnly { get; init; }
}

/// <summary>What a restore will do.</summary>
/// <param name="Point">The time of the selected recovery point.</param>
/// <param name="Topics">The names that the restored topics get.</param>
/// <param name="Warnings">What won't be restored as it was, one sentence each.</param>
public sealed record RestoreSummary(DateTimeOffset Point, IReadOnlyList<string> Topics, IReadOnlyList<string> Warnings);
