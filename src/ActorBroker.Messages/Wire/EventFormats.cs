using System.Text;

namespace ActorBroker.Messages.Wire;

/// <summary>The fields of each message that the gateway sends.</summary>
internal static class EventFormats
{
    /// <summary>The fields that a message has beside its records need at most this many bytes.</summary>
    public const int HeadBytes = 64;

    public static readonly Format[] All =
    [
        Format.Of<LoggedIn>(
            "loggedin1", (w, m) => w.Id(m.RequestId).Text(m.User).Int64(m.Lifetime?.Ticks ?? -1),
            (r, _) => new(r.Id(), r.Text(), r.Duration() is { Ticks: >= 0 } lifetime ? lifetime : null)),
        Format.Of<ProducerInitialized>("initialized1", (w, m) => w.Id(m.RequestId).Int64(m.ProducerId), (r, _) => new(r.Id(), r.Int64())),
        Format.Of<Produced>(
            "produced1", (w, m) => w.Id(m.RequestId).List(m.Positions, (w, p) => w.Int32(p.Partition).Int64(p.Offset)),
            (r, _) => new(r.Id(), r.List(r => new RecordPosition(r.Int32(), r.Int64())))),
        Format.Of<Fetched>(
            "fetched1", (w, m) => w.Id(m.RequestId).List(m.Records, WriteRecord).Int64(m.NextOffset).Int64(m.EndOffset),
            (r, _) => new(r.Id(), r.List(ReadRecord), r.Int64(), r.Int64())),
        Format.Of<Subscribed>("subscribed1", (w, m) => w.Id(m.RequestId).Id(m.Subscription), (r, _) => new(r.Id(), r.Id())),
        Format.Of<Delivery>(
            "delivery1", (w, m) => WriteRecord(w.Id(m.Subscription).Int64(m.Number), m.Record).Int32(m.DeliveryCount),
            (r, _) => new(r.Id(), r.Int64(), ReadRecord(r), r.Int32())),
        Format.Of<Confirmed>("confirmed1", WriteId, (r, _) => new(r.Id())),
        Format.Of<Committed>("committed1", WriteId, (r, _) => new(r.Id())),
        Format.Of<Unsubscribed>("unsubscribed1", WriteId, (r, _) => new(r.Id())),
        Format.Of<SubscriptionEnded>(
            "ended1", (w, m) => w.Id(m.Subscription).Int32((int)m.Error).Text(m.Reason),
            (r, _) => new(r.Id(), (GatewayError)r.Int32(), r.Text())),
        Format.Of<TopicCreated>("created1", WriteId, (r, _) => new(r.Id())),
        Format.Of<TopicDescribed>(
            "described1", (w, m) => w.Id(m.RequestId).List(m.Partitions, WritePartition),
            (r, _) => new(r.Id(), r.List(r => new PartitionDescription(r.Int32(), r.List(r => r.Int32()), r.List(r => r.Int32()))))),
    ];

    /// <summary>Returns the number of bytes that a record has in a message.</summary>
    public static long SizeOf(StoredRecord record)
    {
        const int Fixed = (5 * sizeof(int)) + (2 * sizeof(long));
        long size = Fixed + Encoding.UTF8.GetByteCount(record.Topic) + LengthOf(record.Key) + LengthOf(record.Value);
        for (var i = 0; i < record.Headers.Count; i++)
            size += (2 * sizeof(int)) + Encoding.UTF8.GetByteCount(record.Headers[i].Name) + LengthOf(record.Headers[i].Value);
        return size;

        static int LengthOf(Bytes? bytes) => bytes?.Memory.Length ?? 0;
    }

    private static MessageWriter WriteId(MessageWriter writer, Response response) => writer.Id(response.RequestId);

    private static MessageWriter WritePartition(MessageWriter writer, PartitionDescription partition) => writer.Int32(partition.Leader)
        .List(partition.Replicas, (w, id) => w.Int32(id)).List(partition.InSyncReplicas, (w, id) => w.Int32(id));

    private static MessageWriter WriteRecord(MessageWriter writer, StoredRecord record) => writer
        .Text(record.Topic).Int32(record.Partition).Int64(record.Offset).Int64(record.Timestamp.ToUnixTimeMilliseconds())
        .Bytes(record.Key).Bytes(record.Value).Headers(record.Headers);

    private static StoredRecord ReadRecord(MessageReader reader) =>
        new(reader.Text(), reader.Int32(), reader.Int64(), reader.Time(), reader.Bytes(), reader.Bytes(), reader.Headers());
}
