using System.Collections.Concurrent;
using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Messages;
using ActorBroker.Messages.Wire;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Gateway.Requests;

/// <summary>Answers the Fetch requests of one connection. Each fetch has its own client, because a broker answers the requests of a
/// connection one after the other, and a fetch may wait for records.</summary>
internal sealed class PeerFetcher(Func<KafkaClient> clients, Func<ReaderSlots.Slot> takeSlot) : IAsyncDisposable
{
    public const int MaxFetches = 64;

    /// <summary>From version 13 on, requests have topic ids instead of names.</summary>
    private const short MaxVersion = 12;

    /// <summary>An answer exceeds this size only if its first record is larger.</summary>
    private const int MaxAnswerBytes = 512 << 10;

    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(1);

    private readonly ConcurrentStack<KafkaClient> _idle = new();
    private readonly ConcurrentDictionary<KafkaClient, bool> _all = [];

    /// <summary>Starts a fetch. Only one caller at a time may start fetches.</summary>
    public async Task<Fetched> FetchAsync(Fetch request, PeerRef peer, CancellationToken cancellation)
    {
        Failures.Require(
            request is { Offset: >= Fetch.Earliest, MaxRecords: > 0, MaxWait.Ticks: >= 0 } && request.MaxWait <= MaxWait,
            "Fetch requires an offset, a positive MaxRecords, and a MaxWait of at most one minute.");
        if (_idle.IsEmpty && _all.Count == MaxFetches)
            throw Failures.Of(GatewayError.TooManyRequests,
                $"A connection can have at most {MaxFetches} concurrent fetches.", isRetriable: true);
        using var slot = takeSlot();
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancellation, slot.Revoked);
        if (!_idle.TryPop(out var client)) _all[client = clients()] = true;
        try
        {
            return await FetchAsync(client, request, peer, ended.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (slot.Revoked.IsCancellationRequested)
        {
            throw slot.Refusal();
        }
        finally
        {
            // A broker may still work on a revoked fetch. Its records would arrive without a slot, and the next fetch would wait for them.
            if (slot.Revoked.IsCancellationRequested) await CloseAsync(client).ConfigureAwait(false);
            else _idle.Push(client);
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var client in _all.Keys) await CloseAsync(client).ConfigureAwait(false);
    }

    public static StoredRecord RecordOf(ConsumedRecord record) => new(
        record.Partition.Topic, record.Partition.Partition, record.Offset.Value, RecordView.TimeOf(record.TimestampMs), Wrap(record.Key),
        Wrap(record.Value), Array.ConvertAll(record.Headers, header => new Header(header.Key, Wrap(header.Value))));

    private ValueTask CloseAsync(KafkaClient client) => _all.TryRemove(client, out _) ? client.DisposeAsync() : ValueTask.CompletedTask;

    private static Bytes? Wrap(byte[]? bytes) => bytes is null ? null : Bytes.Wrap(bytes);

    private static async Task<Fetched> FetchAsync(KafkaClient client, Fetch request, PeerRef peer, CancellationToken cancellation)
    {
        var partition = new TopicPartition(request.Topic, request.Partition);
        var from = new Offset(request.Offset);
        if (request.Offset < 0) // ListOffsets uses the same two numbers for earliest and latest.
        {
            await client.RequireAsync(partition, cancellation).ConfigureAwait(false);
            var wanted = new Dictionary<TopicPartition, long> { [partition] = request.Offset };
            from = (await OffsetQueries.ListAsync(client, wanted, cancellation, IsolationLevel.ReadCommitted)
                .ConfigureAwait(false))[partition];
        }
        var maxBytes = Math.Min(peer.MaxMessageBytes - EventFormats.HeadBytes, MaxAnswerBytes);
        var fetch = new FetchRequest
        {
            MaxWaitMs = (int)request.MaxWait.TotalMilliseconds,
            MinBytes = 1,
            MaxBytes = maxBytes,
            IsolationLevel = IsolationLevel.ReadCommitted,
            Topics = [new(partition.Topic, TopicId.None,
                [new() { Index = partition.Partition, FetchOffset = from, PartitionMaxBytes = maxBytes }])],
        };
        var answer = await client.AtLeaderAsync(partition, Purpose.Fetch, async (connection, token) =>
        {
            var response = await connection.SendAsync(fetch, token, MaxVersion, request.MaxWait + client.Options.RequestTimeout)
                .ConfigureAwait(false);
            KafkaException.ThrowIfError(response.ErrorCode);
            // A client above its quota gets no partitions.
            if (response.Responses is not [{ Partitions: [var only] }]) throw new KafkaException(ErrorCode.ThrottlingQuotaExceeded);
            KafkaException.ThrowIfError(only.Head.ErrorCode);
            return only;
        }, cancellation).ConfigureAwait(false);
        using var fetched = new FetchedRecords(
            partition, from, Offset.None, answer.Records, answer.Head.AbortedTransactions, PeerClients.Consuming.MaxDecompressedBytes);
        var records = Take(fetched, request.MaxRecords, maxBytes, peer);
        return new(request.Id, records, fetched.Accepted.Value, answer.Head.LastStableOffset.Value);
    }

    private static List<StoredRecord> Take(FetchedRecords fetched, int maxRecords, long room, PeerRef peer)
    {
        var records = new List<StoredRecord>();
        try
        {
            while (records.Count < maxRecords && fetched.MoveNext())
            {
                var record = RecordOf(ConsumedRecord.Copy(fetched));
                var size = EventFormats.SizeOf(record);
                if (records.Count > 0 && size > room) break;
                if (peer.CheckRoomFor(record, size) is { } tooLarge) throw tooLarge;
                room -= size;
                records.Add(record);
                fetched.Accept(new(record.Offset));
            }
        }
        catch (CorruptRecordException) when (records.Count > 0)
        {
            // The next Fetch starts at the damaged records, and gets the failure.
        }
        return records;
    }
}
