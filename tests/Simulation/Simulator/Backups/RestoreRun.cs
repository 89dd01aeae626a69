using ActorBroker.Core.Backups;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Positions;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Simulation.Simulator.Brokers;
using ActorBroker.Tests.Simulation.Simulator.Clients;
using ActorBroker.Tests.Simulation.Simulator.Faults;
using ActorBroker.Tests.Simulation.Simulator.Mirrors;
using ActorBroker.Tests.Simulation.Simulator.World;

namespace ActorBroker.Tests.Simulation.Simulator.Backups;

/// <summary>Verifies a backup and restores one of its points in a new cluster, whose only broker crashes meanwhile. The restored cluster is
/// compared with the point, which <see cref="PointCheck"/> has compared with its source.</summary>
internal sealed class RestoreRun(SimulatedWorld world, BackupDisk disk, SavedPoint point, Random random) : IDisposable
{
    private const string Host = "restored";
    private const string Name = "restore";

    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(2);

    private readonly SimulatedBroker _broker = new(world, 1, brokers: 1, Features.None with { PowerMayFail = false }, new LeaderLog())
    {
        Host = Host,
        Options = SimulatedOptions.OfSingleBroker(Host, flushes: false),
        BackupDisk = disk,
    };

    /// <summary>What the operator is waiting for, for the report of a failure.</summary>
    private string _status = "the verification";

    /// <returns>The failure, or null.</returns>
    public string? Execute()
    {
        _broker.Start();
        Task<string?>? operating = null;
        world.StartProcess("restore-client", node => operating = OperateAsync(new(node, [Host])));
        if (!RunUntil(() => operating is { IsCompleted: true })) return Violation() ?? $"still waiting for {_status}";
        if (operating!.Result is { } failure) return failure;
        // A record may be due by the clock of a broker whose clock had jumped.
        _broker.Node!.Time.ShiftTimeOfDay(FaultPlan.LongestClockJump * 10);
        RunUntil(() => (NotForwarded() ?? NotReleased()) is null);
        return Violation() ?? NotForwarded() ?? NotReleased();
    }

    public void Dispose() => _broker.Dispose();

    private bool RunUntil(Func<bool> condition)
    {
        for (var end = world.Now + Limit; !condition(); world.RunFor(TimeSpan.FromSeconds(0.5)))
            if (world.Now >= end || Violation() is not null) return false;
        return true;
    }

    private string? Violation() => _broker.EndedByItself > 0
        ? $"the broker has exited unexpectedly: {_broker.StartFailed}"
        : _broker.MirrorErrors.Concat(_broker.BackupErrors).Select(error => $"the broker logged: {error}").FirstOrDefault();

    private async Task<string?> OperateAsync(ClusterClient client)
    {
        await client.WaitUntilAsync(() => _broker.IsServing);
        var names = disk.Points();
        foreach (var name in new[] { names[0], point.Name, names[^1] }.Distinct())
            if (await VerifyAsync(client, name) is { } problem) return $"the verification of {name} failed: {problem}";

        var started = await client.AskAnyAsync(new RestoreBackupRequest(Name, BackupDisk.Url, point.Name.TimeMs), 0);
        if (started.ErrorCode is not ErrorCode.None || started.PointMs != point.Name.TimeMs) return $"the response was {started}";
        await CrashAsync(client);
        await client.RetryAsync(() => IsPromotedAsync(client));
        _status = "the offsets and positions";
        return LogDifference() ?? await OffsetDifferenceAsync(client) ?? await PositionDifferenceAsync(client);
    }

    private static async Task<string?> VerifyAsync(ClusterClient client, PointName name)
    {
        var request = new VerifyBackupRequest(BackupDisk.Url, name.ToString(), Log: 0, Offset.Zero);
        while (request.Log >= 0)
        {
            var response = await client.AskAnyAsync(request, 0);
            if (response.ErrorCode is not ErrorCode.None) return $"{response.ErrorCode}: {response.ErrorMessage}";
            if (response.Problems is [var problem, ..]) return problem;
            request = request with { Log = response.NextLog, FromOffset = response.NextOffset };
        }
        return null;
    }

    /// <summary>Most steps of a restore take almost no time, so the crash follows a random number of changes to the disk.</summary>
    private async Task CrashAsync(ClusterClient client)
    {
        var changes = random.Next(40 * point.Partitions.Count());
        var node = _broker.Node!;
        _broker.Disk.Watch = call =>
        {
            if (call.Kind is FileCallKind.Write && changes-- == 0) world.Schedule(TimeSpan.Zero, _broker.Crash);
        };
        _status = "the crash";
        await client.RetryAsync(async () => node.State is NodeState.Ended || await IsPromotedAsync(client));
        _broker.Disk.Watch = null;
        world.Trace?.Invoke($"### {Host} restarts with {changes} writes left before its crash");
        _broker.Crash();
        _broker.Start();
        await client.WaitUntilAsync(() => _broker.IsServing);
    }

    private async Task<bool> IsPromotedAsync(ClusterClient client)
    {
        if ((await client.AskAnyAsync(new DescribeMirrorsRequest(Name), 0)).Mirrors is not [var mirror]) return false;
        var problems = mirror.Topics.SelectMany(topic => topic.Partitions).Select(each => each.Problem).Concat(mirror.Sync?.Problems ?? []);
        _status = $"the promotion ({mirror.State}: {mirror.Sync?.PromotionBlocker} {string.Join(' ', problems.OfType<string>())})";
        return mirror.State is MirrorState.Promoted && mirror.Topics.All(topic => topic.Phase is MirrorPhase.Promoted);
    }

    private CommittedLog LogOf(TopicPartition partition) => new(_broker, partition);

    private List<string> ValuesOf(string topic) =>
        [.. point.PartitionsOf(topic).SelectMany(partition => LogOf(partition).Values).OfType<string>()];

    /// <summary>The restored cluster is running, so it may already have compacted logs, deleted finished messages and forwarded
    /// records.</summary>
    private string? LogDifference()
    {
        var positions = point.Positions().Where(position => position.Kind is OwnerKind.Queue).ToList();
        foreach (var partition in point.Partitions.Where(partition => !point.Image.Topic(partition.Topic)!.IsInternal))
        {
            if (_broker.Metadata.Partition(partition) is null) return $"{partition} was not restored";
            if (partition.Topic == AmqpClient.Expiring || point.Image.Routes.OfDelayTopic(partition.Topic) is not null) continue;
            var start = positions.Where(position => position.Partition == partition && partition.Topic != AmqpClient.Copy)
                .Select(position => position.State.Start).Aggregate(point.ChainOf(partition).Start, Offset.Max);
            var isCompacted = point.Image.ConfigsOf(ConfigResource.Topic(partition.Topic)).GetValueOrDefault("cleanup.policy") == "compact";
            var log = new PromotedLog(LogOf(partition), point.LogOf(partition), start, isCompacted) { MayHaveWriters = true };
            if (log.Difference() is { } difference) return $"{partition} differs from the point: {difference}";
        }
        return null;
    }

    private async Task<string?> OffsetDifferenceAsync(ClusterClient client)
    {
        foreach (var (group, partition, offset) in point.Offsets().Where(stored => point.Partitions.Contains(stored.Partition)))
        {
            var expected = Offset.Min(offset, point.ChainOf(partition).End);
            var found = (await client.OffsetsAsync(group, [partition]))[0].Offset;
            if (found != expected) return $"group {group} is at offset {found} of {partition} instead of {expected}";
        }
        return null;
    }

    /// <summary>No consumer is connected, so these queues may pass only batches without messages.</summary>
    private async Task<string?> PositionDifferenceAsync(ClusterClient client)
    {
        foreach (var (kind, partition, state) in point.Positions())
        {
            if (kind is not OwnerKind.Queue || partition.Topic is not (AmqpClient.Copy or AmqpClient.Forwarded)) continue;
            DescribedPosition[] found = [];
            await client.RetryAsync(async () =>
            {
                var response = await client.AskAnyAsync(new DescribePositionsRequest(partition.Topic), 0);
                found = response.Positions;
                return response.ErrorCode is ErrorCode.None;
            });
            if (found is not [var only] || only.Offset < state.Start
                || LogOf(partition).Entries.Any(entry => entry.Offset < only.Offset && !IsFinished(entry.Offset, state)))
                return $"expected {partition.Topic} at offset {state.Start}, but found [{string.Join(',', found.AsEnumerable())}]";
        }
        return null;
    }

    private static bool IsFinished(Offset offset, PositionState state) => offset < state.Start
        || state.Ranges.Any(range => range.State is DeliveryState.Acknowledged && range.First <= offset && offset <= range.Last);

    /// <summary>The exchange must continue at its restored position, and so forward each record exactly once.</summary>
    private string? NotForwarded() => (
        from topic in ClusterRun.BoundTopics
        where point.Image.Topic(topic) is not null
        let difference = ClusterRun.Difference(point.ValuesOf(ClusterRun.ExchangeTopic), ValuesOf(topic))
        where difference is not null
        select $"{topic} differs from the exchange: {difference}").FirstOrDefault();

    /// <summary>Each record that was waiting must be released. One that was released during the cut may be repeated.</summary>
    private string? NotReleased()
    {
        if (point.Image.Topic(ClusterRun.DelayedTopic) is not { } topic) return null;
        var expected = point.ValuesOf(topic.Name).Union(point.DelayedValues());
        return ClusterRun.Difference([.. expected], [.. ValuesOf(topic.Name).Distinct()]) is { } difference
            ? $"{topic.Name} differs from the delayed records: {difference}"
            : null;
    }
}
