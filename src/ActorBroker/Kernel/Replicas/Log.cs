using ActorBroker.Core.Metadata;
using ActorBroker.Journal.Integrity;
using ActorBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Replicas;

internal static partial class Log
{
    [LoggerMessage(2001, LogLevel.Debug,
        "{Partition}: became leader in epoch {Epoch}, log start {LogStart}, log end {LogEnd}, high watermark {HighWatermark}")]
    public static partial void Leads(
        ILogger log, TopicPartition partition, Epoch epoch, Offset logStart, Offset logEnd, Offset highWatermark);

    [LoggerMessage(2002, LogLevel.Debug, "{Partition}: following broker {Leader} in leader epoch {Epoch}")]
    public static partial void Follows(ILogger log, TopicPartition partition, BrokerId leader, Epoch epoch);

    [LoggerMessage(2003, LogLevel.Error,
        "{Partition} is offline because its files can't be used. Produce and Fetch requests will fail with KAFKA_STORAGE_ERROR until the "
        + "broker restarts. Other partitions are not affected")]
    public static partial void Offline(ILogger log, Exception cause, TopicPartition partition);

    [LoggerMessage(2004, LogLevel.Error, "{Partition}: failed to write records; the broker will try again on the next write")]
    public static partial void AppendFailed(ILogger log, Exception cause, TopicPartition partition);

    [LoggerMessage(2005, LogLevel.Information, "{Partition}: writes are succeeding again")]
    public static partial void AppendsAgain(ILogger log, TopicPartition partition);

    [LoggerMessage(2006, LogLevel.Warning, "{Partition}: {Work} failed and will be retried later")]
    public static partial void WorkFailed(ILogger log, Exception cause, TopicPartition partition, string work);

    [LoggerMessage(2007, LogLevel.Warning, "{Partition}: reading from offset {From} failed")]
    public static partial void ReadFailed(ILogger log, Exception cause, TopicPartition partition, Offset from);

    [LoggerMessage(2008, LogLevel.Error, "Replica {Replica} stopped after an internal error; restarting it from its log")]
    public static partial void Restarted(ILogger log, ReplicaId replica);

    [LoggerMessage(2009, LogLevel.Debug, "{Partition}: deleted the records before offset {LogStart}")]
    public static partial void RecordsDeleted(ILogger log, TopicPartition partition, Offset logStart);

    [LoggerMessage(2010, LogLevel.Warning,
        "{Partition}: rejected the records that broker {Leader} sent for offset {From} because they are corrupt or not contiguous with the "
        + "log")]
    public static partial void InvalidFetchedRecords(ILogger log, TopicPartition partition, Offset from, BrokerId leader);

    [LoggerMessage(2011, LogLevel.Information,
        "{Partition}: truncating the log from end offset {LogEnd} to {End}, because it diverges there from the log of broker {Leader}, "
        + "the leader of epoch {Epoch}; high watermark {HighWatermark}")]
    public static partial void Truncates(
        ILogger log, TopicPartition partition, Offset logEnd, Offset end, Offset highWatermark, BrokerId leader, Epoch epoch);

    [LoggerMessage(2012, LogLevel.Information,
        "{Partition}: the log ends at {LogEnd}, which is at or before the log start offset on broker {Leader}. "
        + "Restarting the log at {LogStart}")]
    public static partial void RestartsLog(
        ILogger log, TopicPartition partition, Offset logEnd, Offset logStart, BrokerId leader);

    [LoggerMessage(2013, LogLevel.Warning,
        "{Partition}: the log diverges from the leader's (epoch {Epoch} ends at {EndOffset}), but the local log ends at {LogEnd}, leaving "
        + "nothing to truncate; retrying")]
    public static partial void NothingToTruncate(
        ILogger log, TopicPartition partition, Epoch epoch, Offset endOffset, Offset logEnd);

    [LoggerMessage(2014, LogLevel.Debug,
        "{Partition}: proposing an ISR of {Proposed} replicas instead of {InSync}; high watermark {HighWatermark}, log end {LogEnd}")]
    public static partial void ProposesIsr(
        ILogger log, TopicPartition partition, int inSync, int proposed, Offset highWatermark, Offset logEnd);

    [LoggerMessage(2015, LogLevel.Debug, "{Partition}: the ISR is {Replicas} in partition epoch {Epoch}")]
    public static partial void IsrChanged(ILogger log, TopicPartition partition, string replicas, int epoch);

    [LoggerMessage(2016, LogLevel.Debug, "{Partition}: the controller rejected the proposed ISR: {Error}")]
    public static partial void IsrRefused(ILogger log, TopicPartition partition, ErrorCode error);

    [LoggerMessage(2017, LogLevel.Warning,
        "The controller did not respond to the proposed ISR for {Count} partition(s); retrying: {Cause}")]
    public static partial void ProposalsNotAnswered(ILogger log, string cause, int count);

    [LoggerMessage(2018, LogLevel.Information,
        "The controller rejected the proposed ISR for {Count} partition(s), including {Partition}: {Error}")]
    public static partial void ProposalsRefused(ILogger log, int count, TopicPartition partition, ErrorCode error);

    [LoggerMessage(2019, LogLevel.Warning,
        "The controller rejected the report of {Count} offline replica(s): {Error}; retrying")]
    public static partial void ReportRefused(ILogger log, ErrorCode error, int count);

    [LoggerMessage(2020, LogLevel.Error,
        "{Partition}: failed to open the log. Requests will fail with KAFKA_STORAGE_ERROR; retrying in {Delay}")]
    public static partial void OpenFailed(ILogger log, Exception cause, TopicPartition partition, TimeSpan delay);

    [LoggerMessage(2021, LogLevel.Warning,
        "The controller did not respond to the report of {Count} offline replica(s); retrying: {Cause}")]
    public static partial void ReportNotAnswered(ILogger log, string cause, int count);

    [LoggerMessage(2022, LogLevel.Error,
        "{Partition} is losing the records from offset {From} to {To}: broker {Leader} became leader in epoch {Epoch} through an unclean "
        + "election and does not have them. The records before offset {HighWatermark} were committed")]
    public static partial void LosesRecords(
        ILogger log, TopicPartition partition, Offset from, Offset to, Offset highWatermark, BrokerId leader, Epoch epoch);

    [LoggerMessage(2023, LogLevel.Warning,
        "{Partition}: only 1 of {Replicas} replicas is in sync, so acks=all is no safer than acks=1 until another replica catches up. Set "
        + "min.insync.replicas=2 to reject writes in this state")]
    public static partial void AcksAllIsAcksOne(ILogger log, TopicPartition partition, int replicas);

    [LoggerMessage(2024, LogLevel.Warning,
        "Omitted {Count} partition(s) from Fetch responses because too many files and connections are open. Increase ulimit -n (currently "
        + "{Limit})")]
    public static partial void ShortOfHandles(ILogger log, int count, int limit);

    [LoggerMessage(2025, LogLevel.Information, "The ISR changed for {Count} partition(s); the ISR for {Partition} is now {Replicas}")]
    public static partial void IsrsChanged(ILogger log, int count, TopicPartition partition, string replicas);

    [LoggerMessage(2027, LogLevel.Information, "{Partition}: retention keeps expired records, and is waiting for {Holder}")]
    public static partial void RetentionWaits(ILogger log, TopicPartition partition, string holder);

    [LoggerMessage(2028, LogLevel.Warning,
        "{Partition}: retention deleted offsets {First} to {Last} while it was waiting for {Holder}, because {Reason}")]
    public static partial void HeldRecordsDeleted(
        ILogger log, TopicPartition partition, Offset first, Offset last, string holder, string reason);

    [LoggerMessage(2026, LogLevel.Warning,
        "{Partition}: {Work} failed. The log will be recovered when it is reopened. If the partition was deleted, its directory will be "
        + "renamed on the next startup")]
    public static partial void LastWorkFailed(ILogger log, Exception cause, TopicPartition partition, string work);

    [LoggerMessage(2050, LogLevel.Error,
        "{Partition} has lost records ({Cause}), and its log ends at offset {LogEnd}. The replica will remain out of sync until it has "
        + "copied them from another replica")]
    public static partial void IsIncomplete(ILogger log, TopicPartition partition, ReplicaFaultKind cause, Offset logEnd);

    [LoggerMessage(2051, LogLevel.Error,
        "{Partition}: no available replica has an intact copy of corrupt offsets {Offsets}. Start any replica that is down, or let "
        + "consumers skip the offsets with 'actorbroker log accept-loss'")]
    public static partial void Unrepairable(ILogger log, TopicPartition partition, OffsetRange offsets);

    [LoggerMessage(2052, LogLevel.Error,
        "{Partition}: leader {Leader} is missing committed offsets {Offsets}, although there was no unclean election. This replica will "
        + "keep them and stop following. See 'actorbroker cluster status'")]
    public static partial void KeepsCommitted(ILogger log, TopicPartition partition, OffsetRange offsets, BrokerId leader);

    [LoggerMessage(2101, LogLevel.Warning, "Fetching from broker {Leader} failed; retrying: {Cause}")]
    public static partial void FetchFails(ILogger log, string cause, BrokerId leader);

    [LoggerMessage(2102, LogLevel.Debug, "Fetching from broker {Leader} is still failing")]
    public static partial void FetchStillFails(ILogger log, Exception cause, BrokerId leader);

    [LoggerMessage(2103, LogLevel.Information, "Resumed fetching from broker {Leader}")]
    public static partial void FetchesAgain(ILogger log, BrokerId leader);

    [LoggerMessage(2110, LogLevel.Error,
        "No follower of {Partition} can reach this broker; handing off leadership where it is safe to do so. Check the firewall and the "
        + "advertised address of the inter-broker listener")]
    public static partial void Unreachable(ILogger log, TopicPartition partition);

    [LoggerMessage(2111, LogLevel.Information, "This broker is no longer reported as unreachable")]
    public static partial void Reachable(ILogger log);

    [LoggerMessage(2104, LogLevel.Debug, "{Partition}: broker {Leader} rejected a fetch in leader epoch {Epoch}: {Error}")]
    public static partial void FetchRefused(ILogger log, TopicPartition partition, ErrorCode error, BrokerId leader, Epoch epoch);

    [LoggerMessage(2040, LogLevel.Warning,
        "{Partition}: the log ends at {LogEnd}, but broker {Leader} may have removed tombstones and transaction markers up to "
        + "{RemovedBelow}. Deleting the local log and replicating it again so that deleted keys do not reappear")]
    public static partial void MissesRemovals(ILogger log, TopicPartition partition, Offset logEnd, BrokerId leader, Offset removedBelow);

    [LoggerMessage(6033, LogLevel.Information, "{Partition} has moved to {Folder}")]
    public static partial void Moved(ILogger log, TopicPartition partition, string folder);

    [LoggerMessage(2091, LogLevel.Warning,
        "{Partition}: the transaction that begins at offset {First} was open when the log lost its last records, so it can't be "
        + "continued. read_committed consumers wait until its producer ends a transaction in this partition, or you run 'actorbroker "
        + "transactions abort' with --topic, --partition and --start-offset")]
    public static partial void TransactionInDoubt(ILogger log, TopicPartition partition, Offset first);

    [LoggerMessage(2092, LogLevel.Warning,
        "{Partition}: aborted the transaction that begins at offset {First} although its producer has committed, because the lost records "
        + "may have included its abort marker")]
    public static partial void CommitInDoubt(ILogger log, TopicPartition partition, Offset first);

    [LoggerMessage(2090, LogLevel.Warning, "Partition {Partition} is offline until its log can be reopened: {Cause}")]
    public static partial void Reopening(ILogger log, TopicPartition partition, string cause);
}
