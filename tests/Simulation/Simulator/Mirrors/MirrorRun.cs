using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Simulation.Simulator.Brokers;
using ActorBroker.Tests.Simulation.Simulator.Clients;
using ActorBroker.Tests.Simulation.Simulator.Faults;
using ActorBroker.Tests.Simulation.Simulator.World;

namespace ActorBroker.Tests.Simulation.Simulator.Mirrors;

/// <summary>The part of a run with <see cref="Features.Mirror"/>: the run's cluster mirrors a source cluster, and is promoted.</summary>
internal sealed class MirrorRun : IDisposable
{
    private static readonly TimeSpan FailbackFaults = TimeSpan.FromSeconds(20);

    private readonly Recorder _recorder;
    private readonly Features _features;
    private readonly Func<MetadataImage> _newest;
    private readonly Action<Task> _watch;
    private readonly SimulatedWorld _world;
    private readonly SourceBroker _broker;

    /// <summary>Null until the process of the source's clients has started.</summary>
    private SourceWorkload? _source;

    /// <summary>Null until <see cref="StartTarget"/>, as is <see cref="_operator"/>.</summary>
    private TargetWorkload? _target;
    private MirrorOperator? _operator;

    /// <summary>When the target was first seen to have stopped copying, or null.</summary>
    private TimeSpan? _promotedAt;

    /// <param name="newest">Returns the newest metadata that any broker of the target has had.</param>
    /// <param name="watch">Reports the failure of a client.</param>
    public MirrorRun(SimulatedWorld world, Recorder recorder, Features features, Func<MetadataImage> newest, Action<Task> watch)
    {
        _world = world;
        _recorder = recorder;
        _features = features;
        _newest = newest;
        _watch = watch;
        _broker = new(world, features);
    }

    public void StartSource()
    {
        _broker.Start();
        _world.StartProcess("source-client", node => _watch(RunSourceAsync(new(node, [SourceBroker.Host]))));
    }

    /// <param name="client">A client of the target, which suffers the network's faults.</param>
    public void StartTarget(ClusterClient client)
    {
        _operator = new(client, _recorder, _source!, _features.ForcedPromotion);
        _target = new(client, _recorder, _source!, _newest, _watch);
        _watch(_target.RunAsync(_operator, isAudited: !_features.ForcedPromotion));
    }

    /// <summary>Restarts the source, which has stopped after the promotion, and lets it mirror the target.</summary>
    public Failback StartFailback()
    {
        _broker.Start();
        var node = _world.StartProcess("failback-client", started => _watch(_broker.InjectFaultsAsync(started.Time, FailbackFaults)));
        var failback = new Failback(
            new(node, [SourceBroker.Host]), _recorder, _features.ForcedPromotion || _recorder.HasLost(MirroredTopics.Names));
        node.Queue(() => _watch(failback.RunAsync()));
        return failback;
    }

    /// <summary>Describes how the former source differs from the target after the failback. Returns null if it does not.</summary>
    public string? FailbackDifference(Func<TopicPartition, CommittedLog> targetLogOf) => (
        from partition in MirroredTopics.Partitions
        // The former source keeps records that are only a gap on the target.
        where !_recorder.HasLost(partition.Topic)
        let start = _recorder.DeletedBefore(partition)
        let difference = new PromotedLog(_broker.LogOf(partition), targetLogOf(partition), start, IsCompacted(partition)).Difference()
        where difference is not null
        select $"after the failback, {partition} differs from the promoted cluster: {difference}").FirstOrDefault();

    public void Dispose() => _broker.Dispose();

    public override string ToString() => FormattableString.Invariant(
        $"{_source?.Recorder.AcknowledgedCount} records mirrored, promoted at {_promotedAt?.TotalSeconds:F1} s");

    /// <summary>Returns what the clients are waiting for, or null if they are done.</summary>
    public string? Undone() =>
        _source is not { IsIdle: true } || _target is null ? "the source's clients are not done"
        : _target.Undone is { } undone ? $"{undone} ({_operator!.Status})"
        : _broker.IsRunning ? "the source has not stopped"
        : null;

    /// <summary>The source loses no records and deletes only copied ones, so the mirror must record no fault.</summary>
    public string? Violation()
    {
        var image = _newest();
        var faults =
            from topic in image.Mirrors.TopicsOf(MirrorOperator.Name)
            from partition in image.Mirrors.PartitionsOf(topic.Topic)
            where partition.Value.Fault is not null
            select $"the mirror reports {partition.Value.Fault} in {image.Topic(topic.Topic)!.Name}-{partition.Key}";
        return _broker.Violation ?? _source?.Recorder.Violations.FirstOrDefault() ?? _target?.Recorder.Violations.FirstOrDefault()
            ?? (_recorder.HasLost(MirroredTopics.Names) ? null : faults.FirstOrDefault());
    }

    /// <summary>Describes how a promoted replica or a group differs from the source. Returns null if none does.</summary>
    /// <param name="replicasOf">Returns the target's replicas of a partition.</param>
    public string? Difference(Func<TopicPartition, IEnumerable<(string Host, CommittedLog Log)>> replicasOf)
    {
        foreach (var partition in MirroredTopics.Partitions)
        {
            if (_newest().Partition(partition) is null) return $"{partition} was not mirrored";
            var source = _broker.LogOf(partition);
            var copies = replicasOf(partition).ToList();
            if (_features.ForcedPromotion)
            {
                if (PromotedLog.CopiedEnd(copies[0].Log, source) is not { } end) return $"{partition} on {copies[0].Host} is not sealed";
                if (partition == MirroredTopics.OfEvents[0] && end < _source!.Copied)
                    return $"{partition} was sealed at offset {end}, although it had been copied up to {_source.Copied}";
                source = source.Before(end);
            }
            foreach (var (host, copy) in copies)
                if (ReplicaDifference(partition, copy, source) is { } difference) return $"{partition} on {host} {difference}";
            if (OffsetDifference(partition, source.End) is { } offsets) return offsets;
        }
        return null;
    }

    private bool IsCompacted(TopicPartition partition) =>
        partition == MirroredTopics.OfTable || (partition.Topic == MirroredTopics.Bank && MirroredTopics.IsBankCompacted(_features));

    private string? ReplicaDifference(TopicPartition partition, CommittedLog copy, CommittedLog source)
    {
        var log = new PromotedLog(copy, source, _recorder.DeletedBefore(partition), IsCompacted(partition))
        {
            SourceHasGoneOn = _features.ForcedPromotion,
        };
        return log.Difference() is { } copied ? $"differs from its source: {copied}"
            : LaterDifference(partition, log) is { } later ? $"differs after its promotion: {later}"
            : null;
    }

    /// <summary>The source is shut down after the promotion, because the target must no longer depend on it.</summary>
    private async Task RunSourceAsync(ClusterClient client)
    {
        _source = new(client, _recorder, _features, _watch);
        _watch(_source.RunAsync());
        await client.WaitUntilAsync(() => _recorder.HasBegun);
        var faults = _broker.InjectFaultsAsync(client.Node.Time, TimeSpan.FromSeconds(FaultPlan.LastFaultSeconds));
        await client.WaitUntilAsync(() => _newest().Mirrors.Mirror(MirrorOperator.Name)?.State is MirrorState.Promoted);
        _promotedAt = _world.Now;
        _broker.EndFaults();
        await faults;
        await client.WaitUntilAsync(() => _source.IsIdle);
        _broker.Stop();
    }

    /// <summary>Each acknowledged record must be stored exactly once. The auditor has checked the transfers.</summary>
    private string? LaterDifference(TopicPartition partition, PromotedLog log)
    {
        if (partition == MirroredTopics.OfTable)
        {
            var rows = log.Later.GroupBy(entry => entry.Key).Select(versions => versions.Last()).Where(entry => entry.Value is not null);
            return ClusterRun.Difference(
                [.. _target!.Rows.Expected.Select(row => $"{row.Key}={row.Value}")], [.. rows.Select(row => $"{row.Key}={row.Value}")]);
        }
        List<string> expected =
        [
            .. _target!.AcknowledgedEarly.Where(early => early.Partition == partition).Select(early => early.Value),
            .. _target.Recorder.AcknowledgedValues(partition),
        ];
        var found = log.Later.Select(entry => entry.Value!).Where(value => expected.Contains(value)
            || (partition.Topic == MirroredTopics.Events && !value.StartsWith(TargetWorkload.Early, StringComparison.Ordinal)));
        return ClusterRun.Difference(expected, [.. found]);
    }

    /// <summary>A teller commits the number of its transfer, which may be beyond the partition's end. The mirror caps that.</summary>
    private string? OffsetDifference(TopicPartition partition, Offset end) => (
        from original in _source!.Offsets
        where original.Partition == partition
        let expected = original with { Offset = Offset.Min(original.Offset, end), Epoch = Epoch.None }
        from found in _target!.Offsets
        where found.Group == original.Group && found.Partition == partition && !IsAcceptable(found, expected)
        select $"expected {expected} after the promotion, but found {found}").FirstOrDefault();

    /// <summary>After a forced promotion, a group may repeat records, but must not skip any.</summary>
    private bool IsAcceptable(GroupOffset found, GroupOffset expected) =>
        _features.ForcedPromotion ? found.Offset <= expected.Offset && found.Epoch == Epoch.None : found == expected;
}
