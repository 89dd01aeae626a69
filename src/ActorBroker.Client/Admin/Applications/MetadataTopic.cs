using System.Text;
using System.Text.Json;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Client.Producing;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client.Admin.Applications;

/// <summary>The compacted topic that holds the <see cref="StepRecord"/> of each step of an application, keyed by the step's name.</summary>
internal sealed class MetadataTopic(KafkaClient client, string application)
{
    private static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web)
    {
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
    };

    /// <summary>If a writer crashes, readers wait this long for its transaction.</summary>
    private static readonly TimeSpan TransactionTimeout = TimeSpan.FromSeconds(10);

    private const int MaxRetryDelayMs = 1000;

    public string Name { get; } = ApplicationNames.Metadata(application);

    public static string ToJson<T>(T value) => JsonSerializer.Serialize(value, Json);

    /// <exception cref="JsonException">The text does not have the structure of the type.</exception>
    public static T FromJson<T>(string json) => JsonSerializer.Deserialize<T>(json, Json) ?? throw new JsonException("The JSON is null.");

    /// <summary>Returns the committed records by step name. It waits for a concurrent update.</summary>
    /// <exception cref="InvalidDataException">Another application has produced to the topic.</exception>
    /// <exception cref="TimeoutException">The topic could not be read within <c>default.api.timeout.ms</c>.</exception>
    public async Task<Dictionary<string, StepRecord>> ReadAsync(CancellationToken cancellation)
    {
        var options = new ConsumerOptions { IsolationLevel = IsolationLevel.ReadCommitted, OffsetReset = OffsetReset.Earliest };
        var reader = await PartitionReader.OpenAsync(client.Options, options, new(Name), cancellation).ConfigureAwait(false);
        await using var closing = reader.ConfigureAwait(false);
        var steps = new Dictionary<string, StepRecord>();
        while (await reader.NextOrTimeoutAsync(cancellation).ConfigureAwait(false) is { } records)
            Apply(records, steps);
        return steps;
    }

    /// <summary>Reads the records, and stores changes to them unless another writer has intervened. In that case it starts again.</summary>
    /// <remarks>All writers share one transactional id, so each fences the earlier ones before it reads.</remarks>
    /// <param name="decide">Returns the new record of each step that changes, or null to delete it.</param>
    /// <returns>The records after the update.</returns>
    public async Task<Dictionary<string, StepRecord>> UpdateAsync(
        Func<Dictionary<string, StepRecord>, Task<Dictionary<string, StepRecord?>>> decide, CancellationToken cancellation)
    {
        var time = client.Options.Time;
        var started = time.GetTimestamp();
        while (true)
            try
            {
                return await TryUpdateAsync(decide, cancellation).ConfigureAwait(false);
            }
            catch (KafkaException e) when (IsFenced(e) && time.GetElapsedTime(started) < client.Options.RetryTimeout)
            {
                // Instances that start together would otherwise keep fencing each other.
                await Task.Delay(TimeSpan.FromMilliseconds(Random.Shared.Next(MaxRetryDelayMs)), time, cancellation).ConfigureAwait(false);
            }
    }

    private static bool IsFenced(Exception? error) => error is not null && (IsFenced(error.InnerException)
        || error is KafkaException { Code: ErrorCode.ProducerFenced or ErrorCode.InvalidProducerEpoch or ErrorCode.InvalidTxnState });

    private async Task<Dictionary<string, StepRecord>> TryUpdateAsync(
        Func<Dictionary<string, StepRecord>, Task<Dictionary<string, StepRecord?>>> decide, CancellationToken cancellation)
    {
        var options = new ProducerOptions { TransactionalId = Name, AsOwner = true, TransactionTimeout = TransactionTimeout };
        var producer = new TransactionalProducer(client, options);
        await using var closing = producer.ConfigureAwait(false);
        var transaction = await producer.BeginAsync(cancellation).ConfigureAwait(false);
        await using var aborting = transaction.ConfigureAwait(false);
        var steps = await ReadAsync(cancellation).ConfigureAwait(false);
        foreach (var (step, record) in await decide(steps).ConfigureAwait(false))
        {
            var value = ConsumedRecord.Optional(record is null ? null : JsonSerializer.SerializeToUtf8Bytes(record, Json));
            await transaction.SendAsync(new(Name, Encoding.UTF8.GetBytes(step), value, Partition: 0)).ConfigureAwait(false);
            if (record is null) steps.Remove(step);
            else steps[step] = record;
        }
        await transaction.CommitAsync(cancellation).ConfigureAwait(false);
        return steps;
    }

    private void Apply(FetchedRecords records, Dictionary<string, StepRecord> steps)
    {
        while (records.MoveNext())
        {
            var record = records.Current;
            var step = Encoding.UTF8.GetString(record.Key);
            try
            {
                if (record.HasValue) steps[step] = FromJson<StepRecord>(Encoding.UTF8.GetString(record.Value));
                else steps.Remove(step);
            }
            catch (JsonException e)
            {
                throw new InvalidDataException($"Offset {record.Offset} of topic '{Name}' does not describe a stream step: {e.Message}", e);
            }
            records.Accept(record.Offset);
        }
    }
}
