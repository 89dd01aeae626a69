using ActorBroker.Client;
using ActorBroker.Persistence.Events;
using ActorBroker.Persistence.Topics;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using Akka.Actor;

namespace ActorBroker.Persistence.Migration;

/// <summary>Appends events to ActorBroker's journal. The plugin would write different entities concurrently, and so lose their order. Each
/// run gets its own batches, because a recovery reads every batch that has one of the entity's events.</summary>
internal sealed class TopicWriter(EventLog log, ExtendedActorSystem system, string? serializer, CancellationToken cancellation)
    : IEventWriter
{
    private readonly string _writer = Guid.NewGuid().ToString();

    public async Task AppendAsync(List<EventRun> runs)
    {
        var topic = await log.Topic.OpenAsync(cancellation);
        var batches = runs.SelectMany(run => BatchesOf(run, topic.MaxBatchBytes - RecordBatchHeader.SizeBytes));
        await Task.WhenAll(batches.GroupBy(batch => batch.Partition).Select(same => AppendAsync(topic.Writers[same.Key], same)));
    }

    public Task SkipToAsync(string id, long highest) => log.AppendMarkerAsync(id, highest, cancellation);

    private async Task AppendAsync(PartitionWriter writer, IEnumerable<Batch> batches)
    {
        var request = new List<Batch>();
        var bytes = 0;
        foreach (var batch in batches)
        {
            request.Add(batch);
            bytes += batch.Bytes.Length;
            if (bytes < PartitionWriter.MaxRequestBytes) continue;
            await SendAsync(writer, request);
            request.Clear();
            bytes = 0;
        }
        await SendAsync(writer, request);
    }

    private async Task SendAsync(PartitionWriter writer, List<Batch> batches)
    {
        var results = await writer.AppendInOrderAsync(batches.Select(batch => batch.Bytes), cancellation);
        for (var i = 0; i < batches.Count; i++)
        {
            if (await results[i] is null) continue;
            // The log finds out whether a response was lost, an earlier batch was retried, or someone else has written.
            var id = batches[i].Events[0].PersistenceId;
            await log.AppendAsync(
                batches[i].Events, batches[i].Previous,
                found => throw new JournalMismatchException(id, $"The target lost the events of '{id}' after {found} during the import."),
                cancellation);
        }
    }

    private IEnumerable<Batch> BatchesOf(EventRun run, int room)
    {
        var previous = run.Previous;
        var events = new List<StoredEvent>();
        var bytes = 0L;
        foreach (var migrated in run.Events)
        {
            var stored = StoredEvent.Of(migrated.ToPersistent(_writer), system, serializer, log.NowMs);
            var size = stored.MaxBytes;
            if (size > room)
                throw new KafkaException(
                    ErrorCode.MessageTooLarge,
                    $"Event {stored.SequenceNr} of '{stored.PersistenceId}' needs up to {size} bytes, but topic '{log.Topic.Options.Name}' "
                    + $"has room for only {room}. Raise max.message.bytes in topic-configs.");
            if (bytes + size > room)
            {
                yield return BatchOf(events, previous);
                previous = events[^1].SequenceNr;
                events = [];
                bytes = 0;
            }
            events.Add(stored);
            bytes += size;
        }
        yield return BatchOf(events, previous);
    }

    private Batch BatchOf(List<StoredEvent> events, long previous)
    {
        var key = EventLog.KeyOf(events[0].PersistenceId);
        return new(log.Topic.PartitionOf(key), events, previous, EventLog.BatchOf(key, events, previous));
    }

    private sealed record Batch(int Partition, List<StoredEvent> Events, long Previous, byte[] Bytes);
}
