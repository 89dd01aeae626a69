using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Client.Producing;
using ActorBroker.Core.DeadLetters;
using ActorBroker.Core.Queues;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Server.Commands;

/// <summary>Sends the pending letters of a dead-letter topic back. It reads them twice: to plan, and to send. The progress is stored last,
/// so an interruption repeats letters and never skips one.</summary>
internal sealed class TopicRedrive(KafkaClient client, TopicDeadLetters deadLetters, RedriveRun run)
{
    /// <summary>The pending letters that the filter has selected.</summary>
    private long _selected;

    public async Task RunAsync(CancellationToken cancellation)
    {
        var planned = await deadLetters.PlanAsync((record, info) => StaysAsync(record, info, cancellation), cancellation);
        run.CheckOffsets(_selected);
        run.CheckForged();
        if (run.IsDryRun) return;
        var sent = await SendAsync(deadLetters.FromFirstPending, planned, cancellation);
        var after = sent.ToDictionary(each => each.Key, each => each.Value.Shortened());
        if (after.Any(each => each.Value != sent[each.Key]))
            run.Warn($"The failures in '{run.Name}' are too scattered to track individually, so the next run will resend some records");
        await deadLetters.CommitAsync(after, cancellation);
    }

    private bool IsSelected(ConsumedRecord record, DeadLetterInfo? info) =>
        run.Filter.Matches(TopicDeadLetters.PositionOf(record), info, record.Key, record.TimestampMs);

    /// <summary>Counts a pending record, and returns whether it is still pending after the run.</summary>
    private async Task<bool> StaysAsync(ConsumedRecord record, DeadLetterInfo? info, CancellationToken cancellation)
    {
        if (!IsSelected(record, info)) return true;
        _selected++;
        if (await ObstacleAsync(record, info, cancellation) is { } obstacle)
        {
            var stays = info is not null && !run.SkipsOthers;
            run.Skipped($"{record.Partition}@{record.Offset}", obstacle, stays ? 1 : 0);
            return stays;
        }

        var isPermitted = run.Targets.IsPermitted(info!.Topic!);
        if (!isPermitted) run.NotPermitted(info.Topic!, 1);
        else if (run.IsDryRun) run.Sent(info.Topic!, 1);
        return !isPermitted && !run.SkipsOthers;
    }

    private async Task<string?> ObstacleAsync(ConsumedRecord record, DeadLetterInfo? info, CancellationToken cancellation) =>
        Redrive.ObstacleOf(info, record.Key, record.Value) ?? await run.Targets.ObstacleAsync(info!.Topic!, cancellation);

    /// <summary>Sends the letters, and returns the planned progress with the failed letters still pending.</summary>
    private async Task<Dictionary<TopicPartition, RedriveProgress>> SendAsync(
        TopicRange range, Dictionary<TopicPartition, RedriveProgress> planned, CancellationToken cancellation)
    {
        // The plan has checked the kind of each origin.
        await using var sender = new RedriveSender(client, new ProducerOptions(client.Options.Settings) { AsOwner = true }, run);
        await foreach (var record in range.ReadAsync(cancellation))
        {
            var stays = planned.GetValueOrDefault(record.Partition, RedriveProgress.None).IsPending(record.Offset);
            await sender.AddAsync(new(record.Partition, record.Offset, stays, await OriginalOfAsync(record, cancellation)), cancellation);
        }

        await sender.FlushAsync(cancellation);
        return sender.Progress.ToDictionary(each => each.Key, each => each.Value.Build(range.Ends[each.Key]));
    }

    /// <returns>Null if this run does not send the record.</returns>
    private async Task<ProducerRecord?> OriginalOfAsync(ConsumedRecord record, CancellationToken cancellation)
    {
        if (!deadLetters.IsPending(record) || DeadLetterInfo.Read(record.Headers) is not { Topic: { } origin } info
            || !IsSelected(record, info) || !run.Targets.IsPermitted(origin)
            || await ObstacleAsync(record, info, cancellation) is not null)
            return null;
        var key = Redrive.KeyOf(info, record.Key);
        var headers = QueueRedrive.HeadersOf(record.Headers, info, key);
        var original = record with { Key = key, Value = run.Replacement ?? record.Value, Headers = headers };
        return original.To(origin) with
        {
            Partition = Redrive.PartitionOf(info, run.Targets.PartitionsOf(origin)),
            TimestampMs = Redrive.TimestampOf(info),
        };
    }
}
