using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client.Consuming;

/// <summary>Reads the timestamps of single records. ListOffsets only finds offsets by their timestamps.</summary>
internal static class RecordTimes
{
    /// <returns>The timestamp in milliseconds of the first record from the offset on that the log still has; null if it has none.</returns>
    public static Task<long?> ReadAsync(
        KafkaClient client, TopicPartition partition, Offset offset, CancellationToken cancellation) =>
        Retry.RunAsync(client.Options, async token =>
        {
            try
            {
                while (true)
                {
                    using var fetched = await FetchAsync(client, partition, offset, maxBytes: 1, token);
                    if (TimeOf(fetched) is { } timestampMs) return timestampMs;
                    // Retention has deleted the offset, or the batch has only a transaction marker.
                    var next = fetched?.Accepted ?? await StartAsync(client, partition, token);
                    if (next <= offset) return (long?)null;
                    offset = next;
                }
            }
            catch (Exception e) when (Retry.IsRetriable(e))
            {
                await client.RefreshAsync([partition.Topic], token);
                throw;
            }
        }, cancellation);

    /// <summary>Fetches the batch with this offset, and further batches up to <paramref name="maxBytes"/>, from the leader in the client's
    /// current metadata. Returns null if the log does not have the offset.</summary>
    public static async Task<FetchedRecords?> FetchAsync(
        KafkaClient client, TopicPartition partition, Offset offset, int maxBytes, CancellationToken cancellation,
        IsolationLevel isolation = IsolationLevel.ReadUncommitted)
    {
        var leader = client.Metadata.LeaderOf(partition);
        if (leader.IsNone) throw new KafkaException(ErrorCode.LeaderNotAvailable, $"{partition} has no leader");
        var connection = await client.BrokerAsync(leader, Purpose.Fetch, cancellation);
        // A response has at least one complete batch.
        var wanted = new FetchRequest.Partition { Index = partition.Partition, FetchOffset = offset, PartitionMaxBytes = maxBytes };
        var response = await connection.SendAsync(
            new FetchRequest { MaxBytes = maxBytes, IsolationLevel = isolation, Topics = [new(partition.Topic, TopicId.None, [wanted])] },
            cancellation, Fetcher.MaxVersion);
        KafkaException.ThrowIfError(response.ErrorCode);
        var answer = response.Responses[0].Partitions[0];
        if (answer.Head.ErrorCode == ErrorCode.OffsetOutOfRange) return null;
        KafkaException.ThrowIfError(answer.Head.ErrorCode, $"{partition}: {ErrorTexts.SentenceOf(answer.Head.ErrorCode)}");
        var aborted = isolation == IsolationLevel.ReadCommitted ? answer.Head.AbortedTransactions : null;
        return new(partition, offset, end: Offset.None, answer.Records, aborted, new ConsumerOptions().MaxDecompressedBytes);
    }

    private static long? TimeOf(FetchedRecords? fetched)
    {
        try
        {
            return fetched?.MoveNext() == true ? fetched.Current.TimestampMs : null;
        }
        catch (CorruptRecordException)
        {
            return fetched!.MaxTimestampMs;
        }
    }

    private static async Task<Offset> StartAsync(KafkaClient client, TopicPartition partition, CancellationToken cancellation) =>
        (await OffsetQueries.ListAsync(
            client, new Dictionary<TopicPartition, long> { [partition] = OffsetQueries.Earliest }, cancellation))[partition];
}
