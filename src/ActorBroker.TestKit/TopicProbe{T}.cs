using System.Collections;
using ActorBroker.Client;

namespace ActorBroker.TestKit;

/// <summary>
/// Asserts on a topic's records one at a time, as a <c>TestProbe</c> does for messages. Records arrive in order within each partition, and
/// transactional records arrive once committed. All timeouts use the system clock.
/// </summary>
/// <remarks>
/// If the topic can't be read, expectations throw the underlying error, such as a <see cref="DeserializationException"/>.
/// </remarks>
/// <typeparam name="T">The type of the values.</typeparam>
public sealed class TopicProbe<T>
{
    private static readonly TimeSpan DefaultSilence = TimeSpan.FromMilliseconds(200);

    private readonly TopicReader<T> _reader;
    private readonly Producer<T> _producer;
    private readonly TestClock _clock;

    internal TopicProbe(TopicReader<T> reader, Producer<T> producer, TestClock clock)
    {
        _reader = reader;
        _producer = producer;
        _clock = clock;
    }

    public string Topic => _reader.Topic;

    /// <summary>How long an expectation without its own timeout waits for a record. The default is 10 seconds.</summary>
    public TimeSpan DefaultTimeout { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>Writes a record to the topic, timestamped with the broker's clock. The probe also receives this record.</summary>
    public Task<Stored> SendAsync(RecordKey? key, T? value) =>
        _producer.SendAsync(new(Topic, key, value) { Timestamp = _clock.GetUtcNow() });

    /// <summary>Returns the next record.</summary>
    /// <exception cref="RecordExpectationException">No record arrived in time.</exception>
    public async Task<Record<T>> ExpectRecordAsync(TimeSpan? timeout = null) =>
        await NextAsync(timeout ?? DefaultTimeout).ConfigureAwait(false)
        ?? throw new RecordExpectationException($"Expected a record in '{Topic}', but none arrived within {timeout ?? DefaultTimeout}.");

    /// <summary>
    /// Returns the next record, which must have this value. Arrays are compared element by element, and other values with <c>Equals</c>.
    /// </summary>
    /// <exception cref="RecordExpectationException">No record arrived in time, or the record has a different value.</exception>
    public Task<Record<T>> ExpectRecordAsync(T? value, TimeSpan? timeout = null) => ExpectAsync(
        record => StructuralComparisons.StructuralEqualityComparer.Equals(value, record.Value), $"the value {TextOf(value)}", timeout);

    /// <summary>Returns the next record, which must meet a condition.</summary>
    /// <exception cref="RecordExpectationException">No record arrived in time, or the record does not meet the condition.</exception>
    public Task<Record<T>> ExpectRecordAsync(Func<Record<T>, bool> condition, TimeSpan? timeout = null) =>
        ExpectAsync(condition, "a record that meets the condition", timeout);

    /// <summary>Asserts that the topic has no more records and that none arrive for a given period.</summary>
    /// <param name="duration">How long to wait after the probe has reached the end of the topic. Null means 200 milliseconds.</param>
    /// <exception cref="RecordExpectationException">An unexpected record was received.</exception>
    public async Task ExpectNoRecordAsync(TimeSpan? duration = null)
    {
        using var limit = new CancellationTokenSource(DefaultTimeout);
        try
        {
            await _reader.CatchUpAsync(limit.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            throw new RecordExpectationException($"The probe did not reach the end of '{Topic}' within {DefaultTimeout}.");
        }
        if (await NextAsync(duration ?? DefaultSilence).ConfigureAwait(false) is { } record) throw Unexpected("no record", record);
    }

    /// <inheritdoc cref="ExpectRecordAsync(TimeSpan?)"/>
    public Record<T> ExpectRecord(TimeSpan? timeout = null) => Blocking.Run(() => ExpectRecordAsync(timeout));

    /// <inheritdoc cref="ExpectRecordAsync(T, TimeSpan?)"/>
    public Record<T> ExpectRecord(T? value, TimeSpan? timeout = null) => Blocking.Run(() => ExpectRecordAsync(value, timeout));

    /// <inheritdoc cref="ExpectRecordAsync(Func{Record{T}, bool}, TimeSpan?)"/>
    public Record<T> ExpectRecord(Func<Record<T>, bool> condition, TimeSpan? timeout = null) =>
        Blocking.Run(() => ExpectRecordAsync(condition, timeout));

    /// <inheritdoc cref="ExpectNoRecordAsync"/>
    public void ExpectNoRecord(TimeSpan? duration = null) => Blocking.Run(() => ExpectNoRecordAsync(duration));

    private static string TextOf(T? value) => value is byte[] bytes ? $"0x{Convert.ToHexString(bytes)}" : value?.ToString() ?? "null";

    private async Task<Record<T>> ExpectAsync(Func<Record<T>, bool> condition, string expected, TimeSpan? timeout)
    {
        var record = await ExpectRecordAsync(timeout).ConfigureAwait(false);
        return condition(record) ? record : throw Unexpected(expected, record);
    }

    private RecordExpectationException Unexpected(string expected, Record<T> record) => new(
        $"Expected {expected} in '{Topic}', but the record at offset {record.Offset} of partition {record.Partition} has key "
        + $"{record.Key?.ToString() ?? "null"} and value {TextOf(record.Value)}.");

    /// <returns>The next record, or null after the timeout.</returns>
    private async Task<Record<T>?> NextAsync(TimeSpan timeout)
    {
        using var limit = new CancellationTokenSource(timeout);
        Record<T>? record;
        try
        {
            while (!_reader.Records.TryRead(out record)) await _reader.Records.WaitToReadAsync(limit.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (limit.IsCancellationRequested)
        {
            return null;
        }
        return record;
    }
}

/// <summary>A topic does not contain the records that a <see cref="TopicProbe{T}"/> expects.</summary>
public sealed class RecordExpectationException(string message) : Exception(message);
