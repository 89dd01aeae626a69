using ActorBroker.Protocol.Assignors;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client;

/// <summary>Where a consumer starts if a partition has no committed offset, or the log no longer contains it.</summary>
public enum OffsetReset
{
    Latest,
    Earliest,

    /// <summary>The consumer throws a <see cref="KafkaException"/> with OFFSET_OUT_OF_RANGE, until the application sets a
    /// position.</summary>
    None,
}

/// <summary>Consumer options. See hocon/client.conf for details.</summary>
/// <param name="Settings">The settings that supply the initial values of the properties.</param>
public sealed record ConsumerOptions(ClientSettings Settings)
{
    /// <summary>Creates options with default values.</summary>
    public ConsumerOptions() : this(new ClientSettings())
    {
    }

    /// <summary>What the consumer does with a record that it can't deserialize. By default, it retries the record, and pauses its
    /// partition in the meantime. With <see cref="FailurePolicy.Stop"/>, it throws a <see cref="DeserializationException"/>.</summary>
    public FailurePolicy FailurePolicy { get; init => field = value ?? throw new ArgumentNullException(nameof(value)); } =
        FailurePolicy.Retry;

    /// <summary>The group name. If null, the consumer can't subscribe or commit.</summary>
    public string? GroupId { get; init; } = Settings["group.id"];
    internal bool IsClassic { get; init; } = IsClassicIn(Settings);
    internal TimeSpan SessionTimeout { get; init; } = Settings.Milliseconds("session.timeout.ms", min: 1);
    internal TimeSpan HeartbeatInterval { get; init; } = Settings.Milliseconds("heartbeat.interval.ms", min: 1);
    internal IReadOnlyList<IAssignor> Assignors { get; init; } = Array.ConvertAll(
        Settings.Text("partition.assignment.strategy").Split(',', StringSplitOptions.TrimEntries),
        name => AssignorList.Find(name)
            ?? throw Settings.Problem("partition.assignment.strategy", "range, roundrobin, sticky or cooperative-sticky"));
    public string? GroupInstanceId { get; init; } = Settings["group.instance.id"];

    /// <summary>The assignor that the broker uses for the group, or null for the broker's default.</summary>
    public string? RemoteAssignor { get; init; } = Settings["group.remote.assignor"];
    public OffsetReset OffsetReset { get; init; } = Settings.OneOf(
        "auto.offset.reset",
        ("latest", OffsetReset.Latest), ("earliest", OffsetReset.Earliest), ("none", OffsetReset.None),
        ("largest", OffsetReset.Latest), ("smallest", OffsetReset.Earliest),
        ("end", OffsetReset.Latest), ("beginning", OffsetReset.Earliest), ("error", OffsetReset.None));
    public bool AutoCommit { get; init; } = Settings.Flag("enable.auto.commit");
    public TimeSpan AutoCommitInterval { get; init; } = Settings.Milliseconds("auto.commit.interval.ms");

    /// <summary>
    /// If true, offsets are committed before the application receives the records, so each record is processed at most once. A crash loses
    /// the records from one fetch response, up to <c>max.partition.fetch.bytes</c>.
    /// </summary>
    /// <remarks>The commit also precedes deserialization. The <see cref="FailurePolicy"/> retries a record or stops at it only while this
    /// consumer keeps the partition. After a restart or a rebalance, the group continues after that response, so the failing record and
    /// the rest of the response are lost with any policy.</remarks>
    public bool CommitsOnReceipt { get; init; }

    /// <summary>
    /// The maximum time the application can spend processing a record. Heartbeats continue in the background. If the limit is exceeded, the
    /// consumer logs a warning and leaves the group, then rejoins when the application requests the next record.
    /// </summary>
    public TimeSpan MaxPollInterval { get; init; } = Settings.Milliseconds("max.poll.interval.ms", min: 1);
    public int FetchMinBytes { get; init; } = Settings.Number("fetch.min.bytes");
    public int FetchMaxBytes { get; init; } = Settings.Number("fetch.max.bytes");
    public int MaxPartitionFetchBytes { get; init; } = Settings.Number("max.partition.fetch.bytes", min: 1);

    /// <summary>The maximum size, in bytes, of the fetched records buffered across all partitions.</summary>
    public int MaxBufferedBytes { get; init; } = Settings.Number("fetch.buffer.bytes", min: 1);
    public TimeSpan FetchMaxWait { get; init; } = Settings.Milliseconds("fetch.max.wait.ms");
    public IsolationLevel IsolationLevel { get; init; } = Settings.OneOf(
        "isolation.level", ("read_uncommitted", IsolationLevel.ReadUncommitted), ("read_committed", IsolationLevel.ReadCommitted));

    /// <summary>
    /// The maximum size, in bytes, of a decompressed batch, which prevents a corrupt batch from exhausting memory. A share group member
    /// also keeps only about this many bytes from each response and releases the remaining records.
    /// </summary>
    public int MaxDecompressedBytes { get; init; } = Settings.Number("fetch.max.decompressed.bytes");

    /// <summary>With the KIP-848 protocol, the broker owns the session settings and the assignor. A client that sets them therefore means
    /// the classic protocol.</summary>
    private static bool IsClassicIn(ClientSettings settings)
    {
        var classic = settings.Given.FirstOrDefault(
            given => given is { Key: "session.timeout.ms" or "heartbeat.interval.ms" or "partition.assignment.strategy", Value: not null })
                .Key;
        if (settings["group.protocol"] is null) return classic is not null;
        var isClassic = settings.OneOf("group.protocol", ("consumer", false), ("classic", true));
        return isClassic || classic is null ? isClassic : throw new ClientConfigException(
            $"{classic} requires group.protocol=classic. With the consumer protocol, set group.remote.assignor or a group config instead: "
            + "actorbroker groups alter GROUP --config consumer.session.timeout.ms=...");
    }
}
