using System.Diagnostics.Metrics;
using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Core.Groups;
using ActorBroker.Core.Metadata;
using ActorBroker.Hosting;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Replicas;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Server.Web.Metrics;

/// <summary>Metrics of the groups and positions that this broker coordinates. They are those of the last <see cref="RefreshAsync"/>,
/// because the lag needs answers of actors and of other brokers.</summary>
internal sealed class GroupMetrics : IAsyncDisposable
{
    /// <summary>A reader waits at most this long, and then gets the values of the previous refresh.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(3);

    /// <summary>The time limit for the answers of groups and of other brokers. A metric whose answer is still missing has no
    /// value.</summary>
    private static readonly TimeSpan LongestRequests = TimeSpan.FromSeconds(2);

    private readonly EmbeddedBroker _broker;
    private readonly KafkaClient _client;
    private readonly ScrapeErrors _errors;
    private readonly PartitionEnds _ends;
    private readonly LagTimes _times;
    private readonly Lock _lock = new();
    private readonly CancellationTokenSource _disposed = new();
    private volatile Group[] _groups = [];
    private volatile Owner[] _owners = [];
    private Task _refresh = Task.CompletedTask;

    /// <summary>A group at one time.</summary>
    private sealed record Group(string Id, GroupState State, int Members, int Generation, Committed[] Offsets);

    /// <summary>A queue, an exchange or a sink at one time.</summary>
    private sealed record Owner(OwnerKind Kind, string Name, Committed[] Offsets);

    /// <param name="End">The end of the log, or none if the partition has no leader that answers.</param>
    /// <param name="AgeMs">The age of the first record after the offset, or null if it is unknown.</param>
    private readonly record struct Committed(TopicPartition Partition, Offset Offset, Offset End, long? AgeMs)
    {
        /// <summary>The lag, or null if it is unknown. It is 0 for an offset after the end, which was committed before an unclean election
        /// or by hand.</summary>
        public long? Lag => End.IsNone ? null : Math.Max(0, End - Offset);
    }

    public GroupMetrics(EmbeddedBroker broker, ILoggerFactory logging)
    {
        (_broker, _client) = (broker, WebClients.Connect(broker));
        _errors = new ScrapeErrors(_client.Options.Time, logging.CreateLogger<GroupMetrics>(), _disposed.Token);
        (_ends, _times) = (new PartitionEnds(broker.Host.Id, () => broker.Host.Replicas, _client, _errors), new LagTimes(_client, _errors));
        Meter.CreateObservableCounter(
            "actorbroker_scrape_errors_total", () => _errors.Count,
            description: "Failures to read the metrics of groups, mostly of other brokers. Values are missing then, and the log says why");
        OfPartition<long>("kafka_consumergroup_current_offset", "Committed offset", offset => offset.Offset.Value);
        OfPartition("kafka_consumergroup_lag", "Records after the committed offset", offset => offset.Lag);
        OfTopic("kafka_consumergroup_current_offset_sum", "Sum of the committed offsets of all partitions", offset => offset.Offset.Value);
        OfTopic("kafka_consumergroup_lag_sum", "Records after the committed offsets of all partitions", offset => offset.Lag);
        OfPartition(
            "actorbroker_consumergroup_lag_seconds", "Age of the first record after the committed offset", offset => offset.AgeMs / 1000.0);
        OfPosition("actorbroker_position_lag", "Offsets after the position of a queue, an exchange or a sink", offset => offset.Lag);
        OfPosition("actorbroker_position_lag_seconds", "Age of the first record after that position", offset => offset.AgeMs / 1000.0);
        OfGroup("kafka_consumergroup_members", "Number of members", group => group.Members);
        Meter.CreateObservableGauge(
            "actorbroker_consumergroup_state",
            () => _groups.Select(group => new Measurement<int>(1, new("consumergroup", group.Id), new("state", group.State.ToString()))),
            description: "1 for the state of the group");
        Meter.CreateObservableCounter(
            "actorbroker_consumergroup_rebalances_total",
            () => _groups.Select(
                group => new Measurement<long>(group.Generation, new KeyValuePair<string, object?>("consumergroup", group.Id))),
            description: "Rebalances since the group was created");
    }

    public Meter Meter { get; } = new(BrokerMetrics.MeterName + ".Groups");

    private MetadataImage Image => _broker.Host.Metadata.Current;

    public async ValueTask DisposeAsync()
    {
        await _disposed.CancelAsync();
        Meter.Dispose();
        await _client.DisposeAsync();
    }

    /// <summary>Reads all groups. Readers at the same time share one refresh.</summary>
    public async Task RefreshAsync(CancellationToken cancellation)
    {
        if (_broker.Host.Options.IsOnlyController) return;
        Task refresh;
        lock (_lock)
            refresh = _refresh = _refresh.IsCompleted ? Task.Run(() => TryReadAsync(_disposed.Token), CancellationToken.None) : _refresh;
        if (await Task.WhenAny(refresh, Task.Delay(LongestWait, cancellation)) == refresh) await refresh;
        else if (!cancellation.IsCancellationRequested)
            _errors.Add($"reading takes longer than {LongestWait.TotalSeconds} s, so they are old");
    }

    private async Task TryReadAsync(CancellationToken cancellation)
    {
        try
        {
            await ReadAsync(cancellation);
        }
        catch (Exception e) // Whatever is wrong with a group, the metrics of the broker are still needed.
        {
            _errors.Add($"reading fails, so they are old: {e.Message}");
        }
    }

    private async Task ReadAsync(CancellationToken cancellation)
    {
        var listed = await _broker.Host.Groups.ListAsync(cancellation);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(LongestRequests);
        var groups = (await Task.WhenAll(listed.Groups.Select(group => ReadAsync(group, limit.Token)))).OfType<Group>().ToArray();
        var owners = await OwnersAsync(limit.Token);
        List<Committed[]> all = [.. groups.Select(group => group.Offsets), .. owners.Select(owner => owner.Offsets)];
        var ends = await _ends.FindAsync(all.SelectMany(offsets => offsets, (_, offset) => offset.Partition).ToHashSet(), limit.Token);
        foreach (var offsets in all)
            foreach (ref var offset in offsets.AsSpan())
                offset = offset with { End = ends.GetValueOrDefault(offset.Partition, Offset.None) };

        var times = await _times.FindAsync(
            [.. all.SelectMany(offsets => offsets).Where(offset => offset.Lag > 0).OrderByDescending(offset => offset.Lag)
                .Select(offset => (offset.Partition, offset.Offset)).Distinct()],
            limit.Token);
        var nowMs = _client.Options.Time.GetUtcNow().ToUnixTimeMilliseconds();
        foreach (var offsets in all)
            foreach (ref var offset in offsets.AsSpan())
                offset = offset with { AgeMs = AgeOf(offset) };
        _groups = groups;
        _owners = owners;

        long? AgeOf(in Committed offset) => offset.Lag == 0 ? 0
            : times.TryGetValue((offset.Partition, offset.Offset), out var writtenMs) && writtenMs >= 0 ? Math.Max(0, nowMs - writtenMs)
            : null; // The record was not read, or has no timestamp.
    }

    /// <returns>Null if the group was just deleted, or does not answer in time, for example because its restart has lost the
    /// request.</returns>
    private async Task<Group?> ReadAsync(GroupListing listed, CancellationToken cancellation)
    {
        var id = listed.Group;
        try
        {
            var (_, found) = await _broker.Host.Groups.ReadAsync(
                id,
                group => group is null ? null : new Group(
                    id, group.State, group.MemberCount, group.Generation,
                    [.. group.Committed.Select(each => new Committed(each.Key, each.Value.Offset, Offset.None, null))]),
                cancellation);
            return listed.Type == ShareGroupOffsets.GroupType && found is not null
                ? found with { Offsets = await StartsAsync(id, cancellation) }
                : found;
        }
        catch (OperationCanceledException)
        {
            _errors.Add($"group {id} does not answer in time");
            return null;
        }
    }

    private async Task<Owner[]> OwnersAsync(CancellationToken cancellation)
    {
        try
        {
            var (error, positions) = await _broker.Host.Modules.Positions.DescribeAsync(cancellation);
            if (error != ErrorCode.None) _errors.Add($"some positions can't be read: {ErrorTexts.NameOf(error)}");
            return
            [
                .. positions.GroupBy(p => (p.Kind, p.Owner), p => new Committed(new(p.Topic, p.Partition), p.Offset, Offset.None, null))
                    .Select(own => new Owner(own.Key.Kind, own.Key.Owner, [.. own])),
            ];
        }
        catch (OperationCanceledException)
        {
            _errors.Add("the positions of queues, exchanges and sinks can't be read in time");
            return [];
        }
    }

    /// <summary>A share group commits no offsets. Instead, it has the offset of the first record that it has not finished.</summary>
    private async Task<Committed[]> StartsAsync(string group, CancellationToken cancellation)
    {
        var (error, states) = await _broker.Host.ShareOffsets.ListAsync(group).WaitAsync(cancellation);
        if (error != ErrorCode.None) _errors.Add($"the offsets of share group {group} can't be read: {ErrorTexts.NameOf(error)}");
        var image = Image;
        return
        [
            .. from state in states
               let topic = image.Topic(state.Topic)
               where topic is not null && !state.Start.IsNone
               select new Committed(new(topic.Name, state.Partition), state.Start, Offset.None, null),
        ];
    }

    private void OfGroup(string name, string description, Func<Group, long> value) => Meter.CreateObservableGauge(
        name,
        () => _groups.Select(group => new Measurement<long>(value(group), new KeyValuePair<string, object?>("consumergroup", group.Id))),
        description: description);

    private void OfTopic(string name, string description, Func<Committed, long?> value) => Meter.CreateObservableGauge(
        name,
        () => from read in _groups
              from topic in read.Offsets.GroupBy(offset => offset.Partition.Topic, value)
              let sum = SumOf(topic)
              where sum is not null
              select new Measurement<long>(sum.Value, new("consumergroup", read.Id), PartitionMetrics.TagOf(Image, topic.Key)),
        description: description);

    /// <returns>Null if a value is unknown, because the sum would be too low without it.</returns>
    internal static long? SumOf(IEnumerable<long?> values) => values.Aggregate((long?)0, (sum, value) => sum + value);

    private void OfPosition<T>(string name, string description, Func<Committed, T?> value)
        where T : struct => Meter.CreateObservableGauge(
        name,
        () => _owners.SelectMany(owner => owner.Offsets.Where(offset => value(offset) is not null).Select(offset => new Measurement<T>(
            value(offset)!.Value,
            [new("kind", owner.Kind.ToString().ToLowerInvariant()), new("owner", owner.Name),
                .. PartitionMetrics.TagsOf(Image, offset.Partition)]))),
        description: description);

    private void OfPartition<T>(string name, string description, Func<Committed, T?> value)
        where T : struct => Meter.CreateObservableGauge(
        name,
        () => _groups.SelectMany(group => group.Offsets.Where(offset => value(offset) is not null).Select(offset => new Measurement<T>(
            value(offset)!.Value, [new("consumergroup", group.Id), .. PartitionMetrics.TagsOf(Image, offset.Partition)]))),
        description: description);
}
