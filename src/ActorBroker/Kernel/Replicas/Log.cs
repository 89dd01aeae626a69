using ActorBroker.Core.Metadata;
using ActorBroker.Journal.Integrity;
using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Replicas;

internal static partial class Log
{
    [LoggerMessage(2001, LogLevel.Debug,
        "{Partition}: leader since leader epoch {Epoch}, log start {LogStart}, log end {LogEnd}, high watermark {HighWatermark}")]
    public static partial void Leads(
        ILogger log, TopicPartition partition, Epoch epoch, Offset logStart, Offset logEnd, Offset highWatermark);

    [LoggerMessage(2002, LogLevel.Debug, "{Partition}: follower of broker {Leader} since leader epoch {Epoch}")]
    public static partial void Follows(ILogger log, TopicPartition partition, BrokerId leader, Epoch epoch);

    [LoggerMessage(2003, LogLevel.Error,
        "{Partition} is offline because its files can't be used. Produce and Fetch get KAFKA_STORAGE_ERROR until the broker restarts. "
        + "Other partitions are not affected")]
    public static partial void Offline(ILogger log, Exception cause, TopicPartition partition);

    [LoggerMessage(2004, LogLevel.Error, "{Partition}: writing records failed. The broker tries again with the next records")]
    public static partial void AppendFailed(ILogger log, Exception cause, TopicPartition partition);

    [LoggerMessage(2005, LogLevel.Information, "{Partition}: writing records succeeds again")]
    public static partial void AppendsAgain(ILogger log, TopicPartition partition);

    [LoggerMessage(2006, LogLevel.Warning, "{Partition}: {Work} failed. The broker tries again later")]
    public static partial void WorkFailed(ILogger log, Exception cause, TopicPartition partition, string work);

    [LoggerMessage(2007, LogLevel.Warning, "{Partition}: reading from offset {From} failed")]
    public static partial void ReadFailed(ILogger log, Exception cause, TopicPartition partition, Offset from);

    [LoggerMessage(2008, LogLevel.Error, "Replica {Replica} stopped after an internal error. It restarts from its log")]
    public static partial void Restarted(ILogger log, ReplicaId replica);

    [LoggerMessage(2009, LogLevel.Debug, "{Partition}: deleted the records before offset {LogStart}")]
    public static partial void RecordsDeleted(ILogger log, TopicPartition partition, Offset logStart);

    [LoggerMessage(2010, LogLevel.Warning,
        "{Partition}: refused the records that broker {Leader} sent for offset {From}: they are damaged, or do not continue the log")]
    public static partial void InvalidFetchedRecords(ILogger log, TopicPartition partition, Offset from, BrokerId leader);

    [LoggerMessage(2054, LogLevel.Warning,
        "{Partition}: the last batch, before offset {LogEnd}, has leader epoch {Epoch}, but the next batch from broker {Leader} has a "
        + "lower one. The replica copies the last batch again. Check the health of both disks")]
    public static partial void DropsLastBatch(ILogger log, TopicPartition partition, Offset logEnd, Epoch epoch, BrokerId leader);

    [LoggerMessage(2011, LogLevel.Information,
        "{Partition}: truncating the log from end offset {LogEnd} to {End}, because it diverges there from the log of broker {Leader}, "
        + "the leader of epoch {Epoch}; high watermark {HighWatermark}")]
    public static partial void Truncates(
        ILogger log, TopicPartition partition, Offset logEnd, Offset end, Offset highWatermark, BrokerId leader, Epoch epoch);

    [LoggerMessage(2012, LogLevel.Information,
        "{Partition}: the log ends at {LogEnd}, and broker {Leader} has deleted the records before that. It starts again at {LogStart}")]
    public static partial void RestartsLog(
        ILogger log, TopicPartition partition, Offset logEnd, Offset logStart, BrokerId leader);

    [LoggerMessage(2013, LogLevel.Warning,
        "{Partition}: the log diverges from the leader's, where epoch {Epoch} ends at {EndOffset}, but it ends at {LogEnd} and has nothing "
        + "to truncate. The broker tries again")]
    public static partial void NothingToTruncate(
        ILogger log, TopicPartition partition, Epoch epoch, Offset endOffset, Offset logEnd);

    [LoggerMessage(2014, LogLevel.Debug,
        "{Partition}: proposing an ISR of {Proposed} replicas instead of {InSync}; high watermark {HighWatermark}, log end {LogEnd}")]
    public static partial void ProposesIsr(
        ILogger log, TopicPartition partition, int inSync, int proposed, Offset highWatermark, Offset logEnd);

    [LoggerMessage(2015, LogLevel.Debug, "{Partition}: the ISR is {Replicas} in partition epoch {Epoch}")]
    public static partial void IsrChanged(ILogger log, TopicPartition partition, string replicas, int epoch);

    [LoggerMessage(2016, LogLevel.Debug, "{Partition}: the controller refused the proposed ISR: {Error}")]
    public static partial void IsrRefused(ILogger log, TopicPartition partition, ErrorCode error);

    [LoggerMessage(2017, LogLevel.Warning,
        "The controller did not answer the proposed ISR of {Count} partitions. The broker tries again: {Cause}")]
    public static partial void ProposalsNotAnswered(ILogger log, string cause, int count);

    [LoggerMessage(2018, LogLevel.Information,
        "The controller refused the proposed ISR of {Count} partitions; one is {Partition}: {Error}")]
    public static partial void ProposalsRefused(ILogger log, int count, TopicPartition partition, ErrorCode error);

    [LoggerMessage(2019, LogLevel.Warning,
        "The controller refused the report on {Count} offline replicas: {Error}. The broker tries again")]
    public static partial void ReportRefused(ILogger log, ErrorCode error, int count);

    [LoggerMessage(2020, LogLevel.Error,
        "{Partition}: opening the log failed. Requests get KAFKA_STORAGE_ERROR; the broker tries again after {Delay}")]
    public static partial void OpenFailed(ILogger log, Exception cause, TopicPartition partition, TimeSpan delay);

    [LoggerMessage(2021, LogLevel.Warning,
        "The controller did not answer the report on {Count} offline replicas. The broker tries again: {Cause}")]
    public static partial void ReportNotAnswered(ILogger log, string cause, int count);

    [LoggerMessage(2022, LogLevel.Error,
        "{Partition} loses the records from offset {From} to {To}: broker {Leader} became leader of epoch {Epoch} by an unclean election "
        + "and does not have them. The records before offset {HighWatermark} were committed")]
    public static partial void LosesRecords(
        ILogger log, TopicPartition partition, Offset from, Offset to, Offset highWatermark, BrokerId leader, Epoch epoch);

    [LoggerMessage(2023, LogLevel.Warning,
        "{Partition}: of {Replicas} replicas only this one is in sync, so acks=all promises no more than acks=1 until another one "
        + "has caught up. min.insync.replicas=2 would refuse writes instead")]
    public static partial void AcksAllIsAcksOne(ILogger log, TopicPartition partition, int replicas);

    [LoggerMessage(2024, LogLevel.Warning,
        "{Count} partitions were left out of Fetch responses, because too many files and connections are open. ulimit -n is {Limit}: "
        + "raise it")]
    public static partial void ShortOfHandles(ILogger log, int count, int limit);

    [LoggerMessage(2025, LogLevel.Information, "The ISR of {Count} partitions has changed; that of {Partition} is {Replicas}")]
    public static partial void IsrsChanged(ILogger log, int count, TopicPartition partition, string replicas);

    [LoggerMessage(2026, LogLevel.Warning,
        "{Partition}: {Work} failed. The log is recovered when it is opened again. If the partition was deleted, "
        + "the next start of the broker renames its folder")]
    public static partial void LastWorkFailed(ILogger log, Exception cause, TopicPartition partition, string work);

    [LoggerMessage(2050, LogLevel.Error,
        "{Partition} has lost records ({Cause}), and its log ends at offset {LogEnd}. The replica is not in sync until it has copied "
        + "them from another one")]
    public static partial void IsIncomplete(ILogger log, TopicPartition partition, ReplicaFaultKind cause, Offset logEnd);

    [LoggerMessage(2051, LogLevel.Error,
        "{Partition}: no available replica has the corrupt offsets {Offsets}. Start any replica that is down, or let consumers skip the "
        + "offsets with 'actorbroker log accept-loss'")]
    public static partial void Unrepairable(ILogger log, TopicPartition partition, OffsetRange offsets);

    [LoggerMessage(2052, LogLevel.Error,
        "{Partition}: leader {Leader} lacks the committed offsets {Offsets}, and there was no unclean election. This replica keeps them, "
        + "and stops following. See 'actorbroker cluster status'")]
    public static partial void KeepsCommitted(ILogger log, TopicPartition partition, OffsetRange offsets, BrokerId leader);

    [LoggerMessage(2053, LogLevel.Warning,
        "{Partition}: postponing the truncation of offsets {Offsets} until leader {Leader} has repaired its corrupt records there")]
    public static partial void KeepsForRepair(ILogger log, TopicPartition partition, OffsetRange offsets, BrokerId leader);

    [LoggerMessage(2101, LogLevel.Warning, "Fetching from broker {Leader} failed. The broker tries again: {Cause}")]
    public static partial void FetchFails(ILogger log, string cause, BrokerId leader);

    [LoggerMessage(2102, LogLevel.Debug, "Fetching from broker {Leader} still fails")]
    public static partial void FetchStillFails(ILogger log, Exception cause, BrokerId leader);

    [LoggerMessage(2103, LogLevel.Information, "Fetching from broker {Leader} succeeds again")]
    public static partial void FetchesAgain(ILogger log, BrokerId leader);

    [LoggerMessage(2110, LogLevel.Error,
        "No follower of {Partition} can reach this broker, so it gives up leadership where it safely can. "
        + "Check the firewall, and the advertised address of the inter-broker listener")]
    public static partial void Unreachable(ILogger log, TopicPartition partition);

    [LoggerMessage(2111, LogLevel.Information, "This broker is no longer reported as unreachable")]
    public static partial void Reachable(ILogger log);

    [LoggerMessage(2104, LogLevel.Debug, "{Partition}: broker {Leader} refused a fetch in leader epoch {Epoch}: {Error}")]
    public static partial void FetchRefused(ILogger log, TopicPartition partition, ErrorCode error, BrokerId leader, Epoch epoch);

    [LoggerMessage(2040, LogLevel.Warning,
        "{Partition}: the log ends at {LogEnd}, but broker {Leader} may have removed tombstones and transaction markers up to "
        + "{RemovedBelow}. The follower deletes its log and copies it again, so that deleted keys do not return")]
    public static partial void MissesRemovals(ILogger log, TopicPartition partition, Offset logEnd, BrokerId leader, Offset removedBelow);

    [LoggerMessage(6033, LogLevel.Information, "{Partition} has moved to {Folder}")]
    public static partial void Moved(ILogger log, TopicPartition partition, string folder);
}
