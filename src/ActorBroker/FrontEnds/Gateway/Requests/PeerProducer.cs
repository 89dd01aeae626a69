using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Producing;
using ActorBroker.Messages;
using ActorBroker.Messages.Wire;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Gateway.Requests;

/// <summary>Stores the records of one connection. One caller at a time starts requests.</summary>
/// <param name="owner">The name under which <paramref name="outcomes"/> has the peer's requests.</param>
internal sealed class PeerProducer(KafkaClient client, ProduceOutcomes outcomes, string owner) : IAsyncDisposable
{
    /// <summary>A frame has room for ten times as many headers, whose objects would far exceed a connection's memory.</summary>
    private const int MaxHeaders = 50_000;

    private const int Lanes = 64;

    private static readonly ProducerOptions Options = new()
    {
        BufferBytes = 2 * Frames.MaxBytes,
        MaxRequestBytes = 2 * Frames.MaxBytes, // The topic's limit decides.
        MaxBlock = TimeSpan.FromSeconds(15),
    };

    private readonly RecordProducer _producer = new(client, Options);

    /// <summary>The last request with a sequence in each lane, by a hash of the partition. The next request waits, so that it can't
    /// overtake.</summary>
    private readonly Task[] _sequenced = [.. Enumerable.Repeat(Task.CompletedTask, Lanes)];

    /// <summary>The last stored request of each lane, with a hash of its records. Only the lane's running request uses it.</summary>
    private readonly (TopicPartition Partition, ProducerSequence? Sequence, int Hash)[] _stored =
        new (TopicPartition, ProducerSequence?, int)[Lanes];

    public Task<Produced> ProduceAsync(Produce request)
    {
        Failures.Require(request.Records.Count is > 0 and <= Produce.MaxRecords,
            $"A request must contain 1 to {Produce.MaxRecords} records.");
        if (request.Records.Sum(record => record.Headers.Count) > MaxHeaders)
            throw Failures.Of(GatewayError.InvalidRequest, $"A request can contain at most {MaxHeaders} headers.");
        Failures.Require(request.Partition is null or >= 0, "The partition must not be negative.");
        Failures.Require(request.Id != Guid.Empty, "Each request must have a unique ID.");
        Failures.Require(request.Records.All(record => !(record.Timestamp < DateTimeOffset.UnixEpoch)),
            "Timestamps must not be earlier than 1970.");
        if (request.Sequence is { } sequence)
        {
            Failures.Require(
                request.Partition is not null && sequence is { ProducerId: >= 0, First: >= 0 },
                "A request with a Sequence requires a Partition, the producer ID from InitProducer, and a non-negative sequence number.");
            var lane = (uint)(request.Topic.GetHashCode(StringComparison.Ordinal) + request.Partition!.Value) % Lanes;
            var appended = AppendAsync(lane, request, sequence);
            _sequenced[lane] = appended;
            return appended;
        }
        var outcome = new TaskCompletionSource<Produced>();
        var first = outcomes.GetOrAdd(owner, request, outcome.Task);
        if (first == outcome.Task) _ = SendAsync(request, outcome);
        return first;
    }

    /// <summary>Waits for the records that were sent, because their requests may be retried on another connection.</summary>
    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_sequenced).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // Each request has received its own failure.
        await _producer.FlushAsync(CancellationToken.None).ConfigureAwait(false);
        await _producer.DisposeAsync().ConfigureAwait(false);
    }

    private async Task SendAsync(Produce request, TaskCompletionSource<Produced> outcome)
    {
        // All records are passed on before the first wait, so that those of the next request can't overtake them.
        var sent = new ValueTask<Client.Delivery>[request.Records.Count];
#pragma warning disable CA2012 // The next loop awaits each of them once.
        for (var i = 0; i < sent.Length; i++) sent[i] = Send(request, request.Records[i]);
#pragma warning restore CA2012
        var positions = new RecordPosition[sent.Length];
        var mayBeStored = false;
        var failure = (Exception?)null;
        for (var i = 0; i < sent.Length; i++)
        {
            try
            {
                var delivery = await sent[i].ConfigureAwait(false);
                mayBeStored = true;
                var stored = await delivery.StoredAsync().ConfigureAwait(false);
                positions[i] = new(stored.Partition, stored.Offset);
            }
            catch (Exception e) // The request gets the first failure when all its records have a result.
            {
                failure ??= e;
            }
        }
        if (failure is null) outcome.SetResult(new(request.Id, positions));
        else if (mayBeStored) outcome.SetException(Lasting(failure));
        else
        {
            outcomes.Forget(owner, request);
            outcome.SetException(failure);
        }
    }

    private static Exception Lasting(Exception failure) => Failures.From(failure) is { IsRetriable: true } known
        ? Failures.Of(known.Error,
            $"{known.Message} The records may have been stored, so retrying this request will return the same response.")
        : failure;

    private ValueTask<Client.Delivery> Send(Produce request, NewRecord record)
    {
        try
        {
            return _producer.SendAsync(RecordOf(request, record), CancellationToken.None);
        }
        catch (Exception e) // The outcome of the request must be completed in any case.
        {
            return ValueTask.FromException<Client.Delivery>(e);
        }
    }

    /// <summary>Sends the records as one batch with the peer's own producer id, so the gateway needs no state to retry it.</summary>
    private async Task<Produced> AppendAsync(uint lane, Produce request, ProducerSequence sequence)
    {
        var waiting = client.Options.Time.GetTimestamp();
        await _sequenced[lane].ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // The earlier request has received its own failure.
        if (client.Options.Time.GetElapsedTime(waiting) > client.Options.RetryTimeout)
            throw new TimeoutException("Timed out waiting for earlier requests on this connection.");
        var partition = new TopicPartition(request.Topic, request.Partition!.Value);
        var hash = HashOf(request);
        var last = _stored[lane];
        // The partition compares only the numbers, so it would acknowledge these records without storing them.
        if (last.Sequence == sequence && last.Partition == partition && last.Hash != hash)
            throw Failures.Of(
                GatewayError.OutOfOrderSequenceNumber,
                "Different records were already stored with this Sequence. Advance Sequence.First past those records.");
        var produce = new ProduceRequest
        {
            Acks = -1,
            TimeoutMs = (int)client.Options.RequestTimeout.TotalMilliseconds,
            TopicData = [new(partition.Topic, TopicId.None, [new(partition.Partition, BatchOf(request, sequence))])],
        };
        var first = await client.AtLeaderAsync(partition, Purpose.Produce, async (connection, token) =>
        {
            var response = await connection.SendAsync(produce, token, ProduceCall.MaxVersion).ConfigureAwait(false);
            var answer = response.Responses[0].PartitionResponses[0];
            KafkaException.ThrowIfError(answer.ErrorCode, answer.ErrorMessage);
            return answer.BaseOffset;
        }, CancellationToken.None).ConfigureAwait(false);
        _stored[lane] = (partition, sequence, hash);
        return new(
            request.Id,
            [.. request.Records.Select((_, i) => new RecordPosition(partition.Partition, first.IsNone ? -1 : first.Value + i))]);
    }

    private static int HashOf(Produce request) =>
        request.Records.Aggregate(0, static (hash, record) => HashCode.Combine(hash, record.Key, record.Value));

    private byte[] BatchOf(Produce request, ProducerSequence sequence)
    {
        // Kafka's sequence numbers start again at 0 after the largest int.
        using var batch = new RecordBatchBuilder(
            new() { ProducerId = sequence.ProducerId, ProducerEpoch = 0, BaseSequence = (int)(sequence.First & int.MaxValue) });
        var nowMs = client.Options.Time.GetUtcNow().ToUnixTimeMilliseconds();
        foreach (var record in request.Records.Select(record => RecordOf(request, record)))
            batch.Append(record.TimestampMs ?? nowMs, record.KeyBytes, record.ValueBytes, record.Headers);
        return batch.Build();
    }

    private static ProducerRecord RecordOf(Produce request, NewRecord record) => new(
        request.Topic, record.Key?.Memory, record.Value?.Memory, request.Partition,
        record.Headers.Count == 0
            ? null
            : [.. record.Headers.Select(header => new RecordHeader(header.Name, header.Value?.Memory.ToArray()))],
        record.Timestamp?.ToUnixTimeMilliseconds());
}
