using System.Runtime.CompilerServices;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Core.Configs;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Server.Commands;

/// <summary>The letters that a dead-letter topic has at one moment, and which of them are pending: neither redriven nor
/// discarded.</summary>
internal sealed class TopicDeadLetters(string topic, TopicRange log, Dictionary<TopicPartition, RedriveProgress> progress)
{
    /// <summary>Reading this many handled letters costs less than opening another reader behind them.</summary>
    private const int MaxReadGap = 1000;

    /// <summary>All records of the topic.</summary>
    public TopicRange Log { get; } = log;

    /// <summary>The records from the first pending letter of each partition to its end.</summary>
    public TopicRange FromFirstPending =>
        Log with { Starts = Log.Starts.ToDictionary(start => start.Key, start => Offset.Max(start.Value, ProgressOf(start.Key).Position)) };

    public static async Task<TopicDeadLetters> OpenAsync(KafkaClient client, string topic, CancellationToken cancellation)
    {
        var log = await TopicRange.OfAsync(client, topic, cancellation);
        return new(topic, log, await RedriveProgress.FetchAsync(client, [.. log.Starts.Keys], cancellation));
    }

    public static DeadLetterFilter.Position PositionOf(ConsumedRecord record) => new(record.Partition.Partition, record.Offset);

    public bool IsPending(ConsumedRecord record) => ProgressOf(record.Partition).IsPending(record.Offset);

    /// <summary>Counts the pending offsets, which include those of transaction markers.</summary>
    public long CountPending() => Log.Starts.Sum(start => ProgressOf(start.Key).CountPending(start.Value.Value, Log.Ends[start.Key].Value));

    /// <summary>Reads the pending letters. It skips long runs of handled ones, so its cost follows the number of results.</summary>
    /// <param name="within">A part of <see cref="Log"/>.</param>
    public async IAsyncEnumerable<ConsumedRecord> ReadPendingAsync(
        TopicRange within, [EnumeratorCancellation] CancellationToken cancellation)
    {
        // One reader takes the first run of each partition, the next reader the second run, and so on.
        var rounds =
            from start in within.Starts
            from run in ProgressOf(start.Key).PendingRuns(start.Value, within.Ends[start.Key], MaxReadGap).Index()
            group (Partition: start.Key, Run: run.Item) by run.Index;
        foreach (var round in rounds)
        {
            var range = within with
            {
                Starts = round.ToDictionary(each => each.Partition, each => each.Run.Start),
                Ends = round.ToDictionary(each => each.Partition, each => each.Run.End),
            };
            await foreach (var record in range.ReadAsync(cancellation))
                if (IsPending(record)) yield return record;
        }
    }

    /// <summary>Returns the progress that results from a decision for each pending letter. It stores nothing.</summary>
    /// <param name="staysPending">Gets the record and its dead-letter headers, or null if it has none.</param>
    /// <exception cref="InvalidDataException">The topic is not a dead-letter topic, or the progress would be too large.</exception>
    public async Task<Dictionary<TopicPartition, RedriveProgress>> PlanAsync(
        Func<ConsumedRecord, DeadLetterInfo?, Task<bool>> staysPending, CancellationToken cancellation)
    {
        Dictionary<TopicPartition, RedriveProgress.Builder> builders = [];
        var isDeadLetterTopic = progress.Count > 0;
        await foreach (var record in FromFirstPending.ReadAsync(cancellation))
        {
            var info = DeadLetterInfo.Read(record.Headers);
            // The dead-letter topics of the .NET client have no config that marks them.
            isDeadLetterTopic = isDeadLetterTopic || info is not null
                || (await DeadLetterTopics.AcceptingAsync(Log.Client, [topic], cancellation)).Count > 0;
            if (!isDeadLetterTopic)
                throw new InvalidDataException(
                    $"'{topic}' is not a dead-letter topic: {TopicConfigs.AcceptsDeadLetters}=true is not set, and "
                    + $"{record.Partition}@{record.Offset} is not a dead letter. See: actorbroker dlq list");
            if (!builders.TryGetValue(record.Partition, out var builder)) builders.Add(record.Partition, builder = new());
            builder.Add(record.Offset, IsPending(record) && await staysPending(record, info));
        }

        var planned = builders.ToDictionary(each => each.Key, each => each.Value.Build(Log.Ends[each.Key]));
        if (planned.Values.Any(each => each.ToMetadata().Length > RedriveProgress.MaxMetadataLength))
            throw new InvalidDataException(
                $"Nothing was changed: the selected dead letters in '{topic}' are too scattered to be marked as handled. Narrow the "
                + "selection with --until, or include the records in between");
        return planned;
    }

    /// <summary>Stores the progress of the partitions that have records. In an empty topic with <c>retention.consumed</c> that the user
    /// has named by mistake, an offset would keep later records forever.</summary>
    public async Task CommitAsync(Dictionary<TopicPartition, RedriveProgress> after, CancellationToken cancellation)
    {
        // Another command may have handled other letters while this one was running.
        var stored = await RedriveProgress.FetchAsync(Log.Client, after.Keys, cancellation);
        var merged = after.ToDictionary(
            each => each.Key, each => each.Value.Merge(stored.GetValueOrDefault(each.Key, RedriveProgress.None)).Shortened());
        await GroupOffsets.CommitAsync(
            new(Log.Client, DlqRedrive.Group), Committer.NoMember, merged.ToDictionary(each => each.Key, each => each.Value.Position),
            cancellation, metadata: merged.ToDictionary(each => each.Key, each => each.Value.ToMetadata()));
    }

    private RedriveProgress ProgressOf(TopicPartition partition) => progress.GetValueOrDefault(partition, RedriveProgress.None);
}
