using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Producing;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Server.Commands;

/// <summary>Sends the dead letters of a <see cref="TopicRedrive"/> in rounds of limited size, and records the result of each.</summary>
/// <remarks>A round has at most one batch per partition. A broker rejects a whole batch for one invalid record, and a second batch would
/// overtake the valid records of the first before they are sent again.</remarks>
internal sealed class RedriveSender(KafkaClient client, ProducerOptions options, RedriveRun run) : IAsyncDisposable
{
    private const int MaxRoundDeadLetters = 10_000;

    /// <summary>Keeps each batch open until the flush that ends its round. The size of a round limits the memory.</summary>
    private readonly RecordProducer _producer =
        new(client, options with { Acks = -1, Linger = options.DeliveryTimeout / 2, BufferBytes = int.MaxValue });
    private readonly List<PendingRecord> _round = [];

    /// <summary>The origins so far. The first record of each starts a round, so that no open batch waits for its metadata.</summary>
    private readonly HashSet<string> _origins = new(StringComparer.Ordinal);

    /// <summary>The origins that accept no records at the moment. Each further attempt could take <c>delivery.timeout.ms</c>.</summary>
    private readonly HashSet<string> _unavailable = new(StringComparer.Ordinal);
    private long _roundBytes;

    /// <summary>The codec of the last record to send. A record with another codec would start a second batch.</summary>
    private CompressionCodec? _codec;

    /// <param name="Stays">True if the letter is pending after the run in any case.</param>
    /// <param name="Original">The record for the origin, or null if this run does not send the letter.</param>
    public sealed record PendingRecord(TopicPartition Partition, Offset Offset, bool Stays, ProducerRecord? Original);

    /// <summary>The results of the letters up to the last <see cref="FlushAsync"/>.</summary>
    public Dictionary<TopicPartition, RedriveProgress.Builder> Progress { get; } = [];

    public ValueTask DisposeAsync() => _producer.DisposeAsync();

    /// <summary>The dead letters of a partition must come in the order of their offsets.</summary>
    public async Task AddAsync(PendingRecord deadLetter, CancellationToken cancellation)
    {
        if (deadLetter.Original is { } original)
        {
            var batchBytes = RecordBatchHeader.SizeBytes + _roundBytes + original.MaxBytes;
            var isNewOrigin = _origins.Add(original.Topic);
            if (isNewOrigin || original.Codec != _codec || batchBytes > options.BatchBytes) await FlushAsync(cancellation);
            _codec = original.Codec;
            _roundBytes += original.MaxBytes;
        }

        _round.Add(deadLetter);
        if (_round.Count >= MaxRoundDeadLetters) await FlushAsync(cancellation);
    }

    public async Task FlushAsync(CancellationToken cancellation)
    {
        List<Task<KafkaException?>?> results = [];
        foreach (var deadLetter in _round)
        {
            if (deadLetter.Original is not { } original || _unavailable.Contains(original.Topic)) results.Add(null);
            else results.Add(await BeginAsync(original, cancellation));
        }

        await _producer.FlushAsync(cancellation);
        foreach (var (deadLetter, result) in _round.Zip(results))
        {
            var hasFailed = deadLetter.Original is { } original && await HasFailedAsync(deadLetter, original, result, cancellation);
            if (!Progress.TryGetValue(deadLetter.Partition, out var progress)) Progress.Add(deadLetter.Partition, progress = new());
            progress.Add(deadLetter.Offset, deadLetter.Stays || hasFailed);
        }

        _round.Clear();
        _roundBytes = 0;
    }

    /// <summary>True if the origin may accept other records.</summary>
    private static bool IsOfRecord(KafkaException error) =>
        error.Code is ErrorCode.InvalidRecord or ErrorCode.InvalidTimestamp or ErrorCode.MessageTooLarge or ErrorCode.RecordListTooLarge;

    private static async Task<KafkaException?> ErrorOfAsync(Delivery delivery)
    {
        try
        {
            await delivery.StoredAsync();
            return null;
        }
        catch (KafkaException e)
        {
            return e;
        }
    }

    /// <summary>Adds a record to a batch, and returns the task of its error.</summary>
    private async Task<Task<KafkaException?>> BeginAsync(ProducerRecord original, CancellationToken cancellation)
    {
        try
        {
            return ErrorOfAsync(await _producer.SendAsync(original, cancellation));
        }
        catch (KafkaException e)
        {
            if (!IsOfRecord(e)) MarkUnavailable(original.Topic, e);
            return Task.FromResult<KafkaException?>(e);
        }
    }

    /// <summary>Reports the result of a letter, and returns whether the next run must send it again.</summary>
    /// <param name="result">Null if the letter was not sent, because its origin is unavailable.</param>
    private async Task<bool> HasFailedAsync(
        PendingRecord deadLetter, ProducerRecord original, Task<KafkaException?>? result, CancellationToken cancellation)
    {
        var error = result is null ? null : await result;
        if (error is not null && IsOfRecord(error) && !_unavailable.Contains(original.Topic))
        {
            // A broker rejects a whole batch for one invalid record, so only an attempt alone shows which one it is.
            var alone = await BeginAsync(original, cancellation);
            await _producer.FlushAsync(cancellation);
            error = await alone;
            if (error is not null && IsOfRecord(error))
            {
                var obstacle = $"was rejected by '{run.Display(original.Topic)}' ({error.Message})";
                run.Skipped($"{deadLetter.Partition}@{deadLetter.Offset}", obstacle, kept: 0);
                if (run.SkipsOthers) return false;
            }
        }

        if (result is not null && error is null)
        {
            run.Sent(original.Topic, 1);
            return false;
        }

        if (error is not null && !IsOfRecord(error)) MarkUnavailable(original.Topic, error);
        run.Failed();
        return true;
    }

    private void MarkUnavailable(string origin, KafkaException error)
    {
        if (_unavailable.Add(origin)) run.Warn($"No more records will be sent to '{run.Display(origin)}' in this run: {error.Message}");
    }
}
