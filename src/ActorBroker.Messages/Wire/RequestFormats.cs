namespace ActorBroker.Messages.Wire;

/// <summary>The fields of each request.</summary>
internal static class RequestFormats
{
    public static readonly Format[] All =
    [
        Format.Of<Login>("login1", (w, m) => w.Text(m.User).Text(m.Password), (r, id) => new(r.Text(), r.Text()) { Id = id }),
        Format.Of<LoginWithToken>("token1", (w, m) => w.Text(m.Token), (r, id) => new(r.Text()) { Id = id }),
        Format.Of<InitProducer>("init1", (w, _) => w, (_, id) => new() { Id = id }),
        Format.Of<Produce>("produce1", WriteProduce, (r, id) => new(r.Text(), r.List(ReadRecord))
        {
            Id = id,
            Partition = r.Flag() ? r.Int32() : null,
            Sequence = r.Flag() ? new(r.Int64(), r.Int64()) : null,
        }),
        Format.Of<Fetch>(
            "fetch1", (w, m) => w.Text(m.Topic).Int32(m.Partition).Int64(m.Offset).Int32(m.MaxRecords).Int64(m.MaxWait.Ticks),
            (r, id) => new(r.Text(), r.Int32(), r.Int64()) { Id = id, MaxRecords = r.Int32(), MaxWait = r.Duration() }),
        Format.Of<Subscribe>(
            "subscribe1", (w, m) => WriteSubscribe(w, m).Int32((int)m.Assignor).Int32((int)m.StartAt),
            (r, id) => new(r.Text(), r.Text())
            {
                Id = id,
                Credit = r.Int32(),
                ConfirmTimeout = r.Duration(),
                Assignor = (Assignor)r.Int32(),
                StartAt = (StartAt)r.Int32(),
            }),
        Format.Of<SubscribeShared>(
            "share1", WriteSubscribe, (r, id) => new(r.Text(), r.Text()) { Id = id, Credit = r.Int32(), ConfirmTimeout = r.Duration() }),
        Format.Of<Confirm>(
            "confirm1", (w, m) => w.Id(m.Subscription).Int64(m.Number).Int32((int)m.Outcome),
            (r, id) => new(r.Id(), r.Int64(), (Outcome)r.Int32()) { Id = id }),
        Format.Of<Commit>("commit1", (w, m) => w.Id(m.Subscription), (r, id) => new(r.Id()) { Id = id }),
        Format.Of<Unsubscribe>("unsubscribe1", (w, m) => w.Id(m.Subscription), (r, id) => new(r.Id()) { Id = id }),
        Format.Of<CreateTopic>(
            "create1",
            (w, m) => w.Text(m.Topic).Int32(m.Partitions).Int32(m.ReplicationFactor).List(m.Configs, (w, c) => w.Text(c.Key).Text(c.Value)),
            (r, id) => new(r.Text(), r.Int32(), (short)r.Int32()) { Id = id, Configs = r.List(r => (r.Text(), r.Text())).ToDictionary() }),
        Format.Of<DescribeTopic>("describe1", (w, m) => w.Text(m.Topic), (r, id) => new(r.Text()) { Id = id }),
    ];

    private static MessageWriter WriteSubscribe(MessageWriter writer, SubscribeRequest request) =>
        writer.Text(request.Topic).Text(request.Group).Int32(request.Credit).Int64(request.ConfirmTimeout.Ticks);

    private static MessageWriter WriteProduce(MessageWriter writer, Produce request)
    {
        writer.Text(request.Topic).List(request.Records, WriteRecord).Flag(request.Partition is not null);
        if (request.Partition is { } partition) writer.Int32(partition);
        writer.Flag(request.Sequence is not null);
        return request.Sequence is { } sequence ? writer.Int64(sequence.ProducerId).Int64(sequence.First) : writer;
    }

    private static MessageWriter WriteRecord(MessageWriter writer, NewRecord record)
    {
        writer.Bytes(record.Key).Bytes(record.Value).Headers(record.Headers).Flag(record.Timestamp is not null);
        return record.Timestamp is { } time ? writer.Int64(time.ToUnixTimeMilliseconds()) : writer;
    }

    private static NewRecord ReadRecord(MessageReader reader) =>
        new(reader.Bytes(), reader.Bytes()) { Headers = reader.Headers(), Timestamp = reader.Flag() ? reader.Time() : null };
}
