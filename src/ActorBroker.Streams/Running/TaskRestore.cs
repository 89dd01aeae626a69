using System.Globalization;
using System.Text.Json;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;
using ActorBroker.Streams.Stores;
using ActorBroker.Streams.Tasks;

namespace ActorBroker.Streams.Running;

/// <summary>Brings the store of a newly assigned partition to the last commit of its previous owner.</summary>
internal sealed class TaskRestore(StepContext context, RecordConsumer member, int partition)
{
    private const int MaxWriteBytes = 4 << 20;

    private readonly TopicPartition _changelog = new(context.Step.Changelog, partition);

    /// <returns>The task with the positions of its inputs, and its store, which the caller disposes.</returns>
    /// <exception cref="TopologyException">The changelog has foreign records, or the task would miss or repeat records.</exception>
    public async Task<(StreamTask, RocksStore)> RunAsync(TopicPartition[] inputs, CancellationToken cancellation)
    {
        await context.Restores.WaitAsync(cancellation).ConfigureAwait(false);
        RocksStore? store = null;
        try
        {
            // This request waits for the previous owner's last transaction, and the group refuses its later ones. So the end of the
            // changelog must be requested afterwards.
            var committed = await member.CommittedAsync(inputs, cancellation).ConfigureAwait(false);
            var starts = await CommittedReader.StartsAsync(context.Client, [.. inputs, _changelog], cancellation).ConfigureAwait(false);
            var ends = await CommittedReader.EndsAsync(context.Client, [.. inputs, _changelog], cancellation).ConfigureAwait(false);
            var end = ends[_changelog];
            store = new(Path.Combine(context.Options.StateDirectory, context.Step.Group, partition.ToString(CultureInfo.InvariantCulture)));
            var state = new StateTable(store);
            await ReadAsync(state, FirstMissing(store, state, starts[_changelog], end), end, cancellation).ConfigureAwait(false);

            var progress = state.Progress;
            var positions = new InputPositions(context, progress);
            if (progress is null && committed.Count > 0 && !context.Step.Repartitions && !positions.PredatesPromotion)
                Log.NoState(context.Log, context.Step.Group, _changelog);
            var settings = new TaskSettings(
                context.Options, context.Topics.Partitions, context.Topics.Sources, context.Producing.MaxRequestBytes)
            {
                States = context.Record.States,
            };
            var task = new StreamTask(context.Step, partition, settings, state, context.NowMs);
            // The offsets were requested by topic name, so they may be those of a re-created topic.
            if (context.Topics.ChangedIn(context.Client.Metadata) is { } changed)
                throw new IOException($"Topic '{changed}' has gained partitions or was re-created.");
            foreach (var (input, recorded) in task.Inputs.Zip(context.Record.Inputs))
            {
                var id = input.Partition;
                var offsets = new InputOffsets(id, committed.TryGetValue(id, out var at) ? at : null, starts[id], ends[id]);
                input.Next = await positions.ChooseAsync(recorded, offsets, cancellation).ConfigureAwait(false);
            }
            return (task, store);
        }
        catch (Exception e) // The caller gets no store to dispose. Foreign records would fail each restore, so they stop the instance.
        {
            store?.Dispose();
            if (e is not (InvalidDataException or JsonException)) throw;
            throw new TopologyException(
                $"{_changelog} contains a record that was not written by this step. Run {context.Step.ResetCommand}.", e);
        }
        finally
        {
            context.Restores.Release();
        }
    }

    private Offset FirstMissing(RocksStore store, StateTable state, Offset start, Offset end)
    {
        if (state.Checkpoint is not { } checkpoint) return start;
        var problem = checkpoint.ProblemWith(
            context.IdOf(_changelog.Topic), start.Value, end.Value, context.Topics.TombstoneMs, context.NowMs);
        if (problem is null) return new(checkpoint.Offset);
        Log.StoreCleared(context.Log, _changelog, problem);
        store.Clear();
        return start;
    }

    private async Task ReadAsync(StateTable state, Offset from, Offset end, CancellationToken cancellation)
    {
        var started = context.Time.GetTimestamp();
        var count = 0L;
        if (from < end)
        {
            var range = new ReadRange(_changelog.Topic, new Dictionary<TopicPartition, Offset> { [_changelog] = from })
            {
                Ends = new Dictionary<TopicPartition, Offset> { [_changelog] = end },
            };
            var reader = await CommittedReader.OpenAsync(context.Client.Options, range, cancellation).ConfigureAwait(false);
            await using var closing = reader.ConfigureAwait(false);
            while (await reader.NextAsync(cancellation).ConfigureAwait(false) is { } records)
            {
                var changes = Copy(records);
                state.Apply(new(changes, []), context.CheckpointAt(records.Accepted));
                count += changes.Count;
            }
        }
        Log.Restored(context.Log, _changelog, from.Value, count, (long)context.Time.GetElapsedTime(started).TotalMilliseconds);
    }

    private static List<Change> Copy(FetchedRecords records)
    {
        var changes = new List<Change>();
        for (var bytes = 0L; bytes < MaxWriteBytes && records.MoveNext();)
        {
            var record = records.Current;
            changes.Add(new(record.Key.ToArray(), record.HasValue ? record.Value.ToArray() : null));
            bytes += record.Key.Length + record.Value.Length;
            records.Accept(record.Offset);
        }
        return changes;
    }
}
