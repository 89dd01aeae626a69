using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using static ActorBroker.Protocol.Kafka.DescribeMirrorsResponse;

namespace ActorBroker.Client.Admin;

/// <summary>Requests a promotion, and waits until every broker shows it, so that a producer can then write through any of them.</summary>
internal sealed class MirrorPromotion(KafkaClient client, string name, PromotionOptions options)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    private bool IsWhole => options.Topics.Count == 0;

    public async Task RunAsync(CancellationToken cancellation)
    {
        var admin = new MirrorAdmin(client);
        var time = client.Options.Time;
        // A user who may not watch the promotion must learn that before it begins.
        await admin.AskAllAsync(name, cancellation);
        var operation = options.Force ? MirrorOperation.ForcePromote : MirrorOperation.Promote;
        await admin.AlterAsync(new(operation, name) { Topics = [.. options.Topics] }, cancellation);

        var started = time.GetTimestamp();
        string? reported = null;
        while (true)
        {
            var reports = await admin.AskAllAsync(name, cancellation);
            var serving = client.Metadata.Response.Brokers.Select(broker => broker.NodeId);
            if (BlockerOf(reports, serving) is not { } blocker) return;
            if (blocker != reported) options.OnWaiting?.Invoke(blocker);
            reported = blocker;
            if (time.GetElapsedTime(started) >= options.Timeout) throw TimedOut(MirrorMerge.Of(reports).SingleOrDefault(), blocker);
            await Task.Delay(PollInterval, time, cancellation);
        }
    }

    /// <summary>Returns what the promotion is waiting for, or null if it is complete.</summary>
    /// <param name="serving">The brokers that are not fenced. A fenced broker catches up before it serves clients again.</param>
    /// <exception cref="KafkaException">The promotion will never complete.</exception>
    public string? BlockerOf(PartialResult<Mirror[]> reports, IEnumerable<BrokerId> serving)
    {
        var silent = reports.Unavailable.Select(each => each.Broker).Intersect(serving).ToList();
        var views = reports.Items.SelectMany(each => each.Value).ToList();
        // The broker that accepted the request had applied it when it responded, so it shows the promotion until something cancels it.
        if (silent.Count == 0 && views.Count == 0) throw MirrorAdmin.NotFound(name);
        if (silent.Count == 0 && !views.Exists(view => HasReached(view, MirrorState.Promoting, MirrorPhase.Draining)))
            throw new KafkaException(
                ErrorCode.InvalidRequest,
                $"The promotion of mirror '{name}' was cancelled: the mirror was paused or resumed, or a topic was deleted.");

        if (views.Count == reports.Items.Count && views.TrueForAll(IsComplete))
            return silent.Count == 0 ? null : $"Broker {silent[0]} is not responding.";
        return MirrorMerge.Of(reports) is [var mirror] ? BlockerOf(mirror) : "Waiting for the brokers to apply the promotion.";
    }

    private string BlockerOf(MirrorInfo mirror)
    {
        var topics = PendingTopicsOf(mirror);
        var problems =
            from topic in topics
            from partition in topic.Partitions
            where partition.Problem is not null && !(partition.NeedsOperator && topic.Phase is MirrorPhase.Sealing)
            select $"Partition '{topic.Name}-{partition.Partition}': {partition.Problem}";
        if (problems.FirstOrDefault() is { } problem) return problem;
        return IsWaitingForSource(mirror)
            ? mirror.Sync?.PromotionBlocker ?? "Waiting until everything has been copied."
            : "Waiting for the leaders to abort open transactions and make the topics writable.";
    }

    private bool IsComplete(Mirror view) => HasReached(view, MirrorState.Promoted, MirrorPhase.Promoted)
        && (!IsWhole || Array.TrueForAll(view.Topics, topic => topic.Phase is MirrorPhase.Promoted));

    private bool HasReached(Mirror view, MirrorState state, MirrorPhase phase) => IsWhole
        ? view.State >= state
        : !options.Topics.Except(view.Topics.Where(topic => topic.Phase >= phase).Select(topic => topic.Name)).Any();

    private List<MirroredTopicInfo> PendingTopicsOf(MirrorInfo mirror) =>
        [.. mirror.Topics.Where(topic => topic.Phase is not MirrorPhase.Promoted && (IsWhole || options.Topics.Contains(topic.Name)))];

    private bool IsWaitingForSource(MirrorInfo mirror) => !options.Force
        && (IsWhole ? mirror.State < MirrorState.Promoted : PendingTopicsOf(mirror).Exists(topic => topic.Phase < MirrorPhase.Sealing));

    private TimeoutException TimedOut(MirrorInfo? mirror, string blocker)
    {
        var cancel = mirror?.Options.ContainsKey("backup.url") is true ? "delete" : "resume";
        var advice = mirror is not null && IsWaitingForSource(mirror)
            ? $"The promotion continues in the background. To cancel it, run: actorbroker mirror {cancel} {name}"
            : "The promotion continues in the background, and can no longer be cancelled.";
        return new($"The promotion of mirror '{name}' has not completed in time. {blocker}\n{advice}");
    }
}
