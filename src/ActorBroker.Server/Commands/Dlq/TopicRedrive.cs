using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Client.Producing;
using ActorBroker.Core.Configs;
using ActorBroker.Core.DeadLetters;
using ActorBroker.Core.Queues;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Server.Commands;

/// <summary>Sends the pending letters of a dead-letter topic back. It reads them twice: to plan, and to send. The progress is stored last,
/// so an interruption repeats letters and never skips one.</summary>
internal sealed class TopicRedrive(KafkaClient client, string topic, RedriveRun run)
{
    private Dictionary<TopicPartition, RedriveProgress> _before = [];

    public async Task RunAsync(CancellationToken cancellation)
    {
        var range = await TopicRange.OfAsync(client, topic, cancellation);
        _before = await RedriveProgress.FetchAsync(client, [.. range.Starts.Keys], cancellation);
        foreach (var (partition, progress) in _before) range.Starts[partition] = Offset.Max(range.Starts[partition], progress.Position);
        var planned = await PlanAsync(range, cancellation);
        run.CheckForged();
        if (planned.Values.Any(progress => progress.ToMetadata().Length > RedriveProgress.MaxMetadataLength))
            throw new InvalidDataException(
                $"No record was sent: the selected letters of {topic} alternate with others too often to remember which were sent. "
                + "Select fewer with --until, or send the others too");
        if (run.IsDryRun) return;
        var sent = await SendAsync(range, planned, cancellation);
        var after = sent.ToDictionary(each => each.Key, each => each.Value.Shortened());
        if (after.Any(each => each.Value != sent[each.Key]))
            run.Warn($"The failed letters of {topic} alternate with others too often, so the next run will send some records again");
        var metadata = after.ToDictionary(each => each.Key, each => each.Value.ToMetadata());
        // Only partitions with records get an offset. In an empty topic with retention.consumed that the user has named by mistake, an
        // offset would keep later records forever.
        await GroupOffsets.CommitAsync(
            new(client, DlqRedrive.Group), Committer.NoMember, after.ToDictionary(each => each.Key, each => each.Value.Position),
            cancellation, metadata: metadata);
    }

    private RedriveProgress Before(TopicPartition partition) => _before.GetValueOrDefault(partition, RedriveProgress.None);

    /// <summary>Counts and reports the letters, and returns the progress if all origins store them.</summary>
    private async Task<Dictionary<TopicPartition, RedriveProgress>> PlanAsync(TopicRange range, CancellationToken cancellation)
    {
        Dictionary<TopicPartition, RedriveProgress.Builder> after = [];
        var isDeadLetterTopic = _before.Count > 0;
        await foreach (var record in range.ReadAsync(cancellation))
        {
            var info = DeadLetterInfo.Read(record.Headers);
            // The dead-letter topics of the .NET client have no config that marks them.
            isDeadLetterTopic = isDeadLetterTopic || info is not null
                || (await DeadLetterTopics.AcceptingAsync(client, [topic], cancellation)).Count > 0;
            if (!isDeadLetterTopic)
                throw new InvalidDataException(
                    $"{topic} is no dead-letter topic: it does not have {TopicConfigs.AcceptsDeadLetters}=true, "
                    + $"and {record.Partition}@{record.Offset} is not a dead letter. See: actorbroker dlq list");
            if (!after.TryGetValue(record.Partition, out var progress)) after.Add(record.Partition, progress = new());
            progress.Add(record.Offset, Before(record.Partition).IsPending(record.Offset) && await StaysAsync(record, info, cancellation));
        }

        return after.ToDictionary(each => each.Key, each => each.Value.Build(range.Ends[each.Key]));
    }

    /// <summary>Counts a pending record, and returns whether it is still pending after the run.</summary>
    private async Task<bool> StaysAsync(ConsumedRecord record, DeadLetterInfo? info, CancellationToken cancellation)
    {
        if (!run.Filter.Matches(info, record.Key, record.TimestampMs)) return true;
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
        await using var producer = new RecordProducer(client, new ProducerOptions(client.Options.Settings) { Acks = -1, AsOwner = true });
        var sender = new RedriveSender(producer, run);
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
        if (!Before(record.Partition).IsPending(record.Offset) || DeadLetterInfo.Read(record.Headers) is not { Topic: { } origin } info
            || !run.Filter.Matches(info, record.Key, record.TimestampMs) || !run.Targets.IsPermitted(origin)
            || await ObstacleAsync(record, info, cancellation) is not null)
            return null;
        var key = Redrive.KeyOf(info, record.Key);
        var original = record with { Key = key, Headers = QueueRedrive.HeadersOf(record.Headers, info, key) };
        return original.To(origin) with
        {
            Partition = Redrive.PartitionOf(info, run.Targets.PartitionsOf(origin)),
            TimestampMs = Redrive.TimestampOf(info),
        };
    }
}
