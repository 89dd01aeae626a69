using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Streams.Running;

internal static partial class Log
{
    [LoggerMessage(18001, LogLevel.Information, "Restored {Changelog} from offset {From}: {Records} records in {ElapsedMs} ms")]
    public static partial void Restored(ILogger logger, TopicPartition changelog, long from, long records, long elapsedMs);

    [LoggerMessage(18002, LogLevel.Warning, "Rebuilding the local store for {Changelog} from the beginning because {Why}")]
    public static partial void StoreCleared(ILogger logger, TopicPartition changelog, string why);

    [LoggerMessage(18003, LogLevel.Warning, "Step '{Group}' will resume from its last commit in {Backoff}: {Why}")]
    public static partial void Restarts(ILogger logger, Exception error, string group, TimeSpan backoff, string why);

    [LoggerMessage(18004, LogLevel.Error, "Application '{Application}' stopped on this instance: {Why}")]
    public static partial void Stopped(ILogger logger, Exception error, string application, string why);

    [LoggerMessage(18005, LogLevel.Warning, "Step '{Group}' wrote {Count} dead letter(s) to topic '{Topic}'")]
    public static partial void DeadLetters(ILogger logger, Exception? first, string group, long count, string? topic);

    [LoggerMessage(
        18006, LogLevel.Warning,
        "Step '{Group}' wrote {Count} late record(s) to topic '{Topic}'. Increase the grace period to include such records")]
    public static partial void Late(ILogger logger, string group, long count, string topic);

    [LoggerMessage(
        18007, LogLevel.Warning,
        "Partition {Partition} of step '{Group}' is not receiving records, so its windows and timers are stalled at event time {Time:O}. "
        + "Check whether an upstream step is blocked. If the input is simply idle, use AdvancesWhenIdle to follow the wall clock")]
    public static partial void TimeStands(ILogger logger, int partition, string group, DateTimeOffset time);

    [LoggerMessage(18008, LogLevel.Warning, "Partition {Partition} of step '{Group}' has been waiting {Waited} for {What}")]
    public static partial void Waits(ILogger logger, int partition, string group, TimeSpan waited, string what);

    [LoggerMessage(
        18010, LogLevel.Warning,
        "Group '{Group}' has committed offsets, but {Changelog} is empty. The state will not include records before those offsets")]
    public static partial void NoState(ILogger logger, string group, TopicPartition changelog);

    [LoggerMessage(18011, LogLevel.Warning, "Table '{Topic}' is out of date; retrying: {Why}")]
    public static partial void TableFailed(ILogger logger, string topic, string why);

    [LoggerMessage(18012, LogLevel.Warning, "A table could not apply the record in {Partition} at offset {Offset}: {Why}")]
    public static partial void Unreadable(ILogger logger, TopicPartition partition, long offset, string why);

    [LoggerMessage(18013, LogLevel.Warning, "Topic '{Topic}' was deleted; step '{Group}' is waiting for it to be re-created")]
    public static partial void InputDeleted(ILogger logger, string topic, string group);

    [LoggerMessage(18014, LogLevel.Warning, "Step '{Group}' could not determine whether topic '{Topic}' still exists: {Why}")]
    public static partial void InputUnknown(ILogger logger, string group, string topic, string why);

    [LoggerMessage(18015, LogLevel.Warning,
        "Application '{Application}' failed to purge processed records from its repartition topics: {Why}")]
    public static partial void NotPurged(ILogger logger, string application, string why);

    [LoggerMessage(18016, LogLevel.Warning, "Join '{Group}' is waiting for step '{Earlier}' to reach offset {Offset} of {Input}")]
    public static partial void JoinWaits(ILogger logger, string group, string earlier, Offset offset, TopicPartition input);

    [LoggerMessage(18017, LogLevel.Warning, "Application '{Application}': {Note}")]
    public static partial void DeploymentNote(ILogger logger, string application, string note);

    [LoggerMessage(
        18018, LogLevel.Warning,
        "Partition {Partition} of group '{Group}' is blocked at {Position}, which also delays later joins and windows. Attempt {Attempts} "
        + "failed and will be retried: {Why} To unblock it, fix the cause or set StreamsOptions.FailurePolicy")]
    public static partial void Blocked(
        ILogger logger, Exception error, int partition, string group, string position, int attempts, string why);

    [LoggerMessage(18019, LogLevel.Warning, "Group '{Group}' skipped {Count} failed record(s) or timer(s)")]
    public static partial void Skipped(ILogger logger, Exception? first, string group, long count);

    [LoggerMessage(
        18020, LogLevel.Warning,
        "The join in group '{Group}' dropped {Count} record(s) whose key was not in the table at that time. LeftJoinTable would keep them")]
    public static partial void Unmatched(ILogger logger, string group, long count);

    [LoggerMessage(
        18021, LogLevel.Warning, "Group '{Group}' is skipping {Input} from offset {From} to {To}, because its offset was moved")]
    public static partial void SkipsOffsets(ILogger logger, string group, TopicPartition input, Offset from, Offset to);

    [LoggerMessage(
        18022, LogLevel.Warning,
        "Table '{Topic}' has keys with records in several partitions, and uses the newest record for each key. Use a table to set or "
        + "remove these keys, so that all of those partitions are updated. Otherwise, an old value may reappear when a tombstone expires")]
    public static partial void ScatteredKeys(ILogger logger, string topic);
}
