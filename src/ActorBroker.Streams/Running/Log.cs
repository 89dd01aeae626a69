using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Streams.Running;

internal static partial class Log
{
    [LoggerMessage(18001, LogLevel.Information, "Restored {Changelog} from offset {From}: {Records} records in {ElapsedMs} ms")]
    public static partial void Restored(ILogger logger, TopicPartition changelog, long from, long records, long elapsedMs);

    [LoggerMessage(18002, LogLevel.Warning, "The local store of {Changelog} is read again from the start, because {Why}")]
    public static partial void StoreCleared(ILogger logger, TopicPartition changelog, string why);

    [LoggerMessage(18003, LogLevel.Warning, "The step {Group} continues after its last commit in {Backoff}: {Why}")]
    public static partial void Restarts(ILogger logger, Exception error, string group, TimeSpan backoff, string why);

    [LoggerMessage(18004, LogLevel.Error, "The application {Application} has stopped on this instance: {Why}")]
    public static partial void Stopped(ILogger logger, Exception error, string application, string why);

    [LoggerMessage(18005, LogLevel.Warning, "The step {Group} has written {Count} dead letters to {Topic}")]
    public static partial void DeadLetters(ILogger logger, Exception? first, string group, long count, string? topic);

    [LoggerMessage(
        18006, LogLevel.Warning, "The step {Group} has written {Count} late records to {Topic}. A longer grace period counts them")]
    public static partial void Late(ILogger logger, string group, long count, string topic);

    [LoggerMessage(
        18007, LogLevel.Warning,
        "Partition {Partition} of the step {Group} gets no records, so its windows and timers wait at the event time {Time:O}. "
        + "Check whether an earlier step is blocked. If the input is just quiet, AdvancesWhenIdle makes them follow the clock")]
    public static partial void TimeStands(ILogger logger, int partition, string group, DateTimeOffset time);

    [LoggerMessage(18008, LogLevel.Warning, "Partition {Partition} of the step {Group} has waited for {Waited} for {What}")]
    public static partial void Waits(ILogger logger, int partition, string group, TimeSpan waited, string what);

    [LoggerMessage(
        18010, LogLevel.Warning,
        "The group {Group} has offsets, but {Changelog} is empty. The state will lack the records before these offsets")]
    public static partial void NoState(ILogger logger, string group, TopicPartition changelog);

    [LoggerMessage(18011, LogLevel.Warning, "The table {Topic} is not up to date, and tries again: {Why}")]
    public static partial void TableFailed(ILogger logger, string topic, string why);

    [LoggerMessage(18012, LogLevel.Warning, "A table can't use the record of {Partition} at offset {Offset}: {Why}")]
    public static partial void Unreadable(ILogger logger, TopicPartition partition, long offset, string why);

    [LoggerMessage(18013, LogLevel.Warning, "{Topic} was deleted, so the step {Group} waits until it is created again")]
    public static partial void InputDeleted(ILogger logger, string topic, string group);

    [LoggerMessage(18014, LogLevel.Warning, "The step {Group} can't find out whether {Topic} still exists: {Why}")]
    public static partial void InputUnknown(ILogger logger, string group, string topic, string why);

    [LoggerMessage(18015, LogLevel.Warning, "The application {Application} can't delete the repartitioned records that it has read: {Why}")]
    public static partial void NotPurged(ILogger logger, string application, string why);

    [LoggerMessage(18016, LogLevel.Warning, "The join {Group} waits until the step {Earlier} has reached offset {Offset} of {Input}")]
    public static partial void JoinWaits(ILogger logger, string group, string earlier, Offset offset, TopicPartition input);

    [LoggerMessage(18017, LogLevel.Warning, "Application '{Application}': {Note}")]
    public static partial void DeploymentNote(ILogger logger, string application, string note);

    [LoggerMessage(
        18018, LogLevel.Warning,
        "Partition {Partition} of group '{Group}' is blocked at {Position}, which also delays later joins and windows. Attempt {Attempts} "
        + "failed, and is retried: {Why} To get past it, fix the cause or set StreamsOptions.FailurePolicy")]
    public static partial void Blocked(
        ILogger logger, Exception error, int partition, string group, string position, int attempts, string why);

    [LoggerMessage(18019, LogLevel.Warning, "Group '{Group}' skipped {Count} failed record(s) or timer(s)")]
    public static partial void Skipped(ILogger logger, Exception? first, string group, long count);

    [LoggerMessage(
        18020, LogLevel.Warning,
        "The join of group '{Group}' dropped {Count} record(s) whose key was not in the table at that time. LeftJoinTable would keep them")]
    public static partial void Unmatched(ILogger logger, string group, long count);

    [LoggerMessage(
        18021, LogLevel.Warning, "Group '{Group}' skips {Input} from offset {From} to {To}, because its offset was moved")]
    public static partial void SkipsOffsets(ILogger logger, string group, TopicPartition input, Offset from, Offset to);

    [LoggerMessage(
        18022, LogLevel.Warning,
        "Table '{Topic}' has keys with records in several partitions, and uses the newest timestamp of each. Set and remove such keys "
        + "through a table, which updates all of their partitions, or an old value may return when a tombstone expires")]
    public static partial void ScatteredKeys(ILogger logger, string topic);
}
