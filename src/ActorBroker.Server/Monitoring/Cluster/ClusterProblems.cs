using System.Globalization;
using ActorBroker.Protocol;
using ActorBroker.Server.Commands;

namespace ActorBroker.Server.Monitoring;

/// <summary>Finds the problems that the dashboard, <c>cluster problems</c> and alarms report: first those of brokers and partitions, then
/// those of the applications that use them.</summary>
internal sealed class ClusterProblems(ClusterHistory history, ProblemRules rules, long nowMs)
{
    /// <summary>The kind of the problem that replaces all others when a reading fails.</summary>
    public const string UnreadableKind = "cluster-unreadable";

    public const string LagKind = "consumer-lag";
    public const string FailureKind = "consumer-failing";
    public const string DeadLettersKind = "dead-letters";
    public const string UnderReplicatedKind = "under-replicated";
    private const string LowDiskKind = "disk-low";
    private const string FailedDiskKind = "disk-failed";

    /// <summary>A disk is almost full if its free space is below both limits, so that a very large disk does not count too early.</summary>
    private const double LowShare = 0.05;
    private const long LowBytes = 10L << 30;

    public static string PageOf(ConsumerHistory consumer) => consumer.Consumer.Queue is { } queue
        ? $"#/queues/{Uri.EscapeDataString(queue.ResourceName)}"
        : $"#/groups/{Uri.EscapeDataString(consumer.Key)}";

    /// <summary>Returns all problems. The history must have a <see cref="ClusterHistory.Health"/>.</summary>
    public List<Problem> Find() =>
    [
        .. history.Failure is { } failure
            ? [new(UnreadableKind, "", $"Cannot read the cluster state, so all values are stale: {failure}")]
            : Array.Empty<Problem>(),
        .. history.Health!.Findings,
        .. history.Disks.Select(disk => OfDisk(disk.Key.Broker, disk.Key.Directory, disk.Value)).OfType<Problem>(),
        .. history.Consumers.Values.Where(each => each.Consumer.Failure is not null).OrderBy(each => each.Key, StringComparer.Ordinal)
            .Select(each => new Problem(FailureKind, each.Key, $"{NameOf(each)} is failing: {each.Consumer.Failure}", PageOf(each))),
        .. history.Consumers.Values.OrderByDescending(each => each.Latest.Total.AtLeastSeconds).Select(OfLag).OfType<Problem>(),
        .. history.Topics.Values.Where(HasUnhandledDeadLetters).OrderByDescending(topic => topic.DeadLetters).Select(OfDeadLetters),
    ];

    /// <summary>True if this reading can't tell whether an earlier problem has ended, because its figures are unknown.</summary>
    public bool IsUndecided(Problem earlier)
    {
        if (history.Failure is not null) return true;
        var health = history.Health!;
        return earlier.Kind switch
        {
            UnreadableKind => false,
            LagKind or FailureKind =>
                history.Consumers.TryGetValue(earlier.Subject, out var consumer) ? HasUnknownLag(consumer) : !history.HasAllConsumers,
            DeadLettersKind => history.Topics.GetValueOrDefault(earlier.Subject) is { DeadLetters: null },
            MirrorProblems.FaultKind or MirrorProblems.StalledKind or MirrorProblems.SyncKind =>
                MirrorProblems.IsUndecided(earlier, health.Mirrors),
            BackupProblems.StalledKind or BackupProblems.LossKind => BackupProblems.IsUndecided(earlier, health.Backups),
            _ when health.Controller is null => true,
            UnderReplicatedKind => health.UnreachableBrokers.Length > 0,
            _ => earlier.Broker is { } broker && health.UnreachableBrokers.Contains(broker),
        };
    }

    /// <summary>Returns the reasons why this reading may have missed a problem.</summary>
    public IEnumerable<string> Caveats()
    {
        if (!history.IsLoaded) yield break;
        if (history.Health is { Backups: null }) yield return "Backups have not been checked, because a request failed.";
        if (history.Health is { Mirrors: null }) yield return "Mirrors have not been checked, because a request failed.";
        if (!history.HasAllConsumers) yield return "Some consumers may be missing because their coordinator is unavailable.";
        if (history.Consumers.Values.Count(each => !each.Latest.Total.IsAgeExact) is > 0 and var consumers)
            yield return $"The exact lag is unknown for {Count(consumers, "consumer")}.";
        if (history.Topics.Values.Count(topic => topic.DeadLetters is null) is > 0 and var topics)
            yield return $"Not yet checked for dead letters: {Count(topics, "topic")}.";
    }

    /// <returns>Null if the lag of the consumer is not a problem.</returns>
    public Problem? OfLag(ConsumerHistory consumer)
    {
        if (rules.Excludes(consumer.Key) || IsDelayQueue(consumer.Consumer)) return null;
        var lag = consumer.Latest.Total;
        var idle = consumer.Consumer.Members != 0 ? "" : consumer.Consumer.IsGroup ? " It has no members." : " It has no consumers.";
        var uncommittedSeconds = (nowMs - consumer.UncommittedSinceMs) / 1000d;
        string text;
        if (lag.AtLeast > 0 && lag.AtLeastSeconds >= rules.LagThreshold.TotalSeconds)
        {
            var waiting = Count(lag.AtLeast, consumer.Consumer.Queue is null ? "record" : "message");
            text = $"{NameOf(consumer)} is {Duration(lag.AtLeastSeconds)} behind, with {(lag.Records is null ? "at least " : "")}"
                + $"{waiting} waiting.{idle}";
        }
        else if (uncommittedSeconds >= rules.LagThreshold.TotalSeconds && consumer.Consumer.Members > 0)
            text = $"{NameOf(consumer)} has not committed offsets for some partitions, although records have been arriving there for "
                + $"{Duration(uncommittedSeconds.Value)}.";
        else return null;
        return new(LagKind, consumer.Key, text, PageOf(consumer));
    }

    private static bool HasUnknownLag(ConsumerHistory consumer) => consumer.Latest.Total.AtMost is null
        || consumer is { UncommittedSinceMs: not null, Consumer.Members: > 0 }
        || consumer.Latest.Partitions.Exists(each => each.Lag is { AtLeast: > 0, IsAgeExact: false });

    /// <summary>Messages are meant to wait in a queue without consumers that dead-letters them when they expire.</summary>
    private static bool IsDelayQueue(ConsumerState consumer) => consumer is { Members: 0, Queue.Arguments: var arguments }
        && arguments.ContainsKey("x-message-ttl") && arguments.ContainsKey("x-dead-letter-exchange");

    /// <summary>A group or a sink that reads the dead letters handles them, so only its lag is a problem.</summary>
    private static bool HasUnhandledDeadLetters(TopicHistory topic) =>
        topic.DeadLetters > 0 && topic.Readers.TrueForAll(reader => reader.Consumer.Members == 0);

    private static Problem OfDeadLetters(TopicHistory topic) => new(
        DeadLettersKind, topic.Name, $"Topic '{topic.DisplayName}' has {Count(topic.DeadLetters!.Value, "dead letter")}.",
        $"#/dead-letters/{Uri.EscapeDataString(topic.Name)}");

    private static Problem? OfDisk(BrokerId broker, string directory, DiskHistory disk)
    {
        var latest = disk.Latest;
        if (latest.ErrorCode != ErrorCode.None)
            return Problem.OfDisk(FailedDiskKind, broker, directory,
                $"Data directory '{directory}' on broker {broker} has failed. Repair the disk and restart the broker.");
        // The cluster's health reports a disk that is full.
        return latest.UsableBytes is > 0 and < LowBytes && latest.UsableBytes < LowShare * latest.TotalBytes
            ? Problem.OfDisk(LowDiskKind, broker, directory,
                $"The disk on broker {broker} is almost full ({directory}): {ByteSize.Text(latest.UsableBytes)} free. Delete records, "
                + "reduce retention, or expand the disk.")
            : null;
    }

    private static string NameOf(ConsumerHistory consumer)
    {
        var noun = consumer.Consumer.Noun;
        return $"{char.ToUpperInvariant(noun[0])}{noun[1..]} '{consumer.Consumer.Name}'";
    }

    private static string Duration(double seconds) => seconds switch
    {
        < 2 * TimeSpan.SecondsPerMinute => Count((long)seconds, "second"),
        < 2 * TimeSpan.SecondsPerHour => Count((long)(seconds / TimeSpan.SecondsPerMinute), "minute"),
        < 2 * TimeSpan.SecondsPerDay => Count((long)(seconds / TimeSpan.SecondsPerHour), "hour"),
        _ => Count((long)(seconds / TimeSpan.SecondsPerDay), "day"),
    };

    private static string Count(long count, string noun) =>
        string.Create(CultureInfo.InvariantCulture, $"{count:N0} {noun}{(count == 1 ? "" : "s")}");
}
