using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Server.Web.Dashboard;

/// <summary>A topic and its growth in the last minutes.</summary>
internal sealed class TopicHistory(MetadataResponse.Topic metadata)
{
    public MetadataResponse.Topic Metadata { get; private set; } = metadata;

    /// <summary>The topic of a queue or an exchange is shown by the name of its owner.</summary>
    public string DisplayName =>
        Metadata is { Kind: TopicKind.Queue or TopicKind.ExchangeInbox, Owner.Length: > 0 } ? Metadata.Owner : Metadata.Name ?? "";

    public int MinInSync { get; private set; }

    /// <summary>The partitions, by their index.</summary>
    public List<PartitionHistory> Partitions { get; } = [];

    /// <summary>The sum of the log ends.</summary>
    public Series Ends { get; } = new();

    /// <summary>Groups with committed offsets in this topic.</summary>
    public List<GroupHistory> Readers { get; } = [];

    /// <summary>Delayed records that are not due yet.</summary>
    public long Waiting { get; set; }

    /// <summary>In a dead-letter topic, the records that <c>dlq redrive</c> has not sent back.</summary>
    public long DeadLetters { get; set; }

    public void Update(MetadataResponse.Topic topic, int minInSync)
    {
        (Metadata, MinInSync) = (topic, minInSync);
        for (var i = 0; i < topic.Partitions.Length; i++) // Partitions are never removed.
            if (i < Partitions.Count) Partitions[i].Metadata = topic.Partitions[i];
            else Partitions.Add(new(topic.Partitions[i]));
    }
}

internal sealed class PartitionHistory(MetadataResponse.Partition metadata)
{
    public MetadataResponse.Partition Metadata { get; set; } = metadata;
    public long? Start { get; set; }
    public long? End { get; set; }
    public long SizeBytes { get; set; }

    /// <summary>The time of the last record, or null if there is no record or its time is unknown.</summary>
    public long? LastRecordMs { get; set; }
    public Series Ends { get; } = new();
    public OffsetTimes Times { get; } = new();
}
