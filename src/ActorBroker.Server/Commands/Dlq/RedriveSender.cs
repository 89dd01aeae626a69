using ActorBroker.Client;
using ActorBroker.Client.Producing;
using ActorBroker.Protocol;

namespace ActorBroker.Server.Commands;

/// <summary>Sends the letters of a <see cref="TopicRedrive"/> in rounds of limited size, and records the result of each.</summary>
internal sealed class RedriveSender(RecordProducer producer, RedriveRun run)
{
    private const int MaxRoundDeadLetters = 10_000;
    private const int MaxRoundBytes = 4 << 20;

    private readonly List<PendingRecord> _round = [];

    /// <summary>The origins that accept no records at the moment. Each further attempt could take <c>delivery.timeout.ms</c>.</summary>
    private readonly HashSet<string> _unavailable = new(StringComparer.Ordinal);
    private long _roundBytes;

    /// <param name="Stays">True if the letter is pending after the run in any case.</param>
    /// <param name="Original">The record for the origin, or null if this run does not send the letter.</param>
    public sealed record PendingRecord(TopicPartition Partition, Offset Offset, bool Stays, ProducerRecord? Original);

    /// <summary>The results of the letters up to the last <see cref="FlushAsync"/>.</summary>
    public Dictionary<TopicPartition, RedriveProgress.Builder> Progress { get; } = [];

    /// <summary>The letters of a partition must come in the order of their offsets.</summary>
    public async Task AddAsync(PendingRecord deadLetter, CancellationToken cancellation)
    {
        _round.Add(deadLetter);
        _roundBytes += deadLetter.Original?.MaxBytes ?? 0;
        if (_round.Count >= MaxRoundDeadLetters || _roundBytes >= MaxRoundBytes) await FlushAsync(cancellation);
    }

    public async Task FlushAsync(CancellationToken cancellation)
    {
        List<Task<KafkaException?>?> results = [];
        foreach (var deadLetter in _round)
        {
            if (deadLetter.Original is not { } original || _unavailable.Contains(original.Topic)) results.Add(null);
            else results.Add(await BeginAsync(original, cancellation));
        }

        await producer.FlushAsync(cancellation);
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
            return ErrorOfAsync(await producer.SendAsync(original, cancellation));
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
            await producer.FlushAsync(cancellation);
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
