using ActorBroker.Protocol;

namespace ActorBroker.Core.Metadata;

/// <summary>A continuous backup in the metadata. Its progress is recorded only in its target.</summary>
/// <param name="Id">A random ID, which differs if a backup with the same name is created again.</param>
/// <param name="Url">The target, as <see cref="Configs.BackupUrl"/> formats it. It never changes.</param>
/// <param name="IntervalMs">The time between two recovery points.</param>
/// <param name="RetentionMs">How long recovery points are kept at least.</param>
/// <param name="BytesPerSecond">The most that each broker uploads, or 0 for no limit.</param>
internal sealed record BackupImage(TopicId Id, string Name, string Url, long IntervalMs, long RetentionMs, long BytesPerSecond);
