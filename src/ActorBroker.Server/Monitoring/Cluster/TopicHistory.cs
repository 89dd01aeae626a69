using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Monitoring;

/// <summary>A topic and its growth in the last minutes.</summary>
internal sealed class TopicHistory(MetadataResponse.Topic metadata)
{
    public MetadataResponse.Topic Metadata { get; private set; } = metadata;

    public string Name => Metadata.Name!;

    /// <summary>The topic of a queue or an exchange is shown by the name of its owner.</summary>
    public string DisplayName =>
        Metadata is { Kind: TopicKind.Queue or TopicKind.ExchangeInbox, Owner.Length: > 0 } ? Metadata.Owner : Name;

    public bool IsInternal => IsInternalTopic(Metadata);

    public int MinInSync { get; private set; }

    /// <summary>The partitions, by their index.</summary>
    public List<PartitionHistory> Partitions { get; } = [];

    /// <summary>The records that were appended while their partitions were observed.</summary>
    public Series Appended { get; } = new();

    /// <summary>The records per second, or null if the log end of a partition is unknown.</summary>
    public double? Rate => Partitions.TrueForAll(partition => partition.Log is not null) ? Appended.Rate : null;

    /// <summary>The size of one replica of each partition, or null if one is unknown.</summary>
    public long? SizeBytes => Partitions.Aggregate((long?)0, (sum, partition) => sum + partition.SizeBytes);

    /// <summary>The consumers that read this topic.</summary>
    public List<ConsumerHistory> Readers { get; } = [];

    /// <summary>Delayed records that are not due yet, or null if the brokers did not report them.</summary>
    public long? Waiting { get; set; }

    /// <summary>In a dead-letter topic, the records that were neither redriven nor discarded. Null if that is not known yet.</summary>
    public long? DeadLetters { get; set; }

    /// <summary>True for bookkeeping, and for copies of records that another topic already counts. Totals leave these out.</summary>
    public static bool IsInternalTopic(MetadataResponse.Topic topic) =>
        topic.IsInternal || topic.Kind is TopicKind.Internal or TopicKind.DelayLog or TopicKind.Changelog or TopicKind.Repartition;

    public void Update(MetadataResponse.Topic topic, int minInSync)
    {
        Metadata = topic;
        MinInSync = minInSync;
        for (var i = 0; i < topic.Partitions.Length; i++) // Partitions are never removed.
            if (i < Partitions.Count) Partitions[i].Metadata = topic.Partitions[i];
            else Partitions.Add(new(topic.Partitions[i]));
    }

    /// <returns>The number of records that were appended since the last reading.</returns>
    public long AddLogs(long nowMs, LogRanges logs)
    {
        var appended = 0L;
        foreach (var partition in Partitions) appended += partition.AddLog(nowMs, logs.Of(new(Name, partition.Metadata.Index)));
        Appended.Add(nowMs, Appended.Last + appended);
        return appended;
    }
}

internal sealed class PartitionHistory(MetadataResponse.Partition metadata)
{
    public MetadataResponse.Partition Metadata { get; set; } = metadata;

    /// <summary>The offsets at the last reading, or null if the leader did not respond.</summary>
    public LogRange? Log { get; private set; }

    /// <summary>The size of the leader's replica, or null if it is unknown.</summary>
    public long? SizeBytes { get; set; }

    /// <summary>The time of the last record, or null if there is no record or its time is unknown.</summary>
    public long? LastRecordMs { get; set; }

    public Series Ends { get; } = new();

    /// <returns>The number of records that were appended since the last reading.</returns>
    public long AddLog(long nowMs, LogRange? log)
    {
        var appended = Math.Max(0, log?.End - Log?.End ?? 0);
        if (appended > 0) LastRecordMs = nowMs;
        if (log is { } known) Ends.Add(nowMs, known.End);
        else Ends.Clear();
        Log = log;
        return appended;
    }
}
