using System.Diagnostics.Metrics;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Core.Groups;
using ActorBroker.Core.Metadata;
using ActorBroker.Hosting;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Replicas;
using ActorBroker.Server.Monitoring;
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

    /// <summary>For the lag of a share group, this broker itself waits for other leaders. A hung leader must not block the metrics of all
    /// groups.</summary>
    private static readonly TimeSpan LongestOwnRequests = TimeSpan.FromSeconds(10);

    /// <summary>The most records whose timestamps one refresh reads, because each needs a request to its leader.</summary>
    private const int MaxTimestamps = 500;

    private readonly EmbeddedBroker _broker;
    private readonly KafkaClient _client;
    private readonly ScrapeErrors _errors;
    private readonly BrokerQueries _queries;
    private readonly LagReader _lagReader;
    private readonly Lock _lock = new();
    private readonly CancellationTokenSource _disposed = new();
    private volatile Group[] _groups = [];
    private volatile List<ConsumerLag> _lags = [];
    private Task _refresh = Task.CompletedTask;

    /// <summary>A group at one time.</summary>
    private sealed record Group(string Id, GroupState State, int Members, int Generation);

    public GroupMetrics(EmbeddedBroker broker, ILoggerFactory logging)
    {
        _broker = broker;
        _client = WebClients.ConnectMonitor(broker);
        _errors = new ScrapeErrors(_client.Options.Time, logging.CreateLogger<GroupMetrics>(), _disposed.Token);
        _queries = new(_client, LongestRequests, _errors.Add);
        _lagReader = new(_queries, MaxTimestamps);
        Meter.CreateObservableCounter(
            "actorbroker_scrape_errors_total", () => _errors.Count,
            description: "Failures to collect group metrics, usually from other brokers. The affected values are omitted; see the log for "
                + "the cause");
        OfPartition("kafka_consumergroup_current_offset", "Committed offset", each => each.Position);
        OfPartition("kafka_consumergroup_lag", "Number of records at or after the committed offset", each => each.Lag.Records);
        OfTopic(
            "kafka_consumergroup_current_offset_sum", "Sum of committed offsets across all partitions",
            partitions => partitions.Any(IsCommitted) ? partitions.Sum(each => each.Position) : null);
        OfTopic(
            "kafka_consumergroup_lag_sum", "Total lag across partitions that have a committed offset",
            partitions => partitions.Any(IsCommitted) ? Lag.Sum(partitions.Where(IsCommitted).Select(each => each.Lag)).Records : null);
        OfTopic(
            "actorbroker_consumergroup_uncommitted_records",
            "Records in partitions with no committed offset. These are excluded from the lag, so the true lag may be higher by up to this "
            + "amount",
            partitions => Lag.Sum(partitions.Where(each => !IsCommitted(each)).Select(each => each.Lag)).AtMost);
        OfPartition(
            "actorbroker_consumergroup_lag_seconds", "Age of the oldest record the group has yet to commit", each => each.Lag.Seconds);
        OfPosition("actorbroker_position_lag", "Offset lag of a queue, exchange or sink", each => each.Lag.Records);
        OfPosition("actorbroker_position_lag_seconds",
            "Age of the first record that a queue, exchange or sink has not yet consumed", each => each.Lag.Seconds);
        OfGroup("kafka_consumergroup_members", "Number of members", group => group.Members);
        Meter.CreateObservableGauge(
            "actorbroker_consumergroup_state",
            () => _groups.Select(group => new Measurement<int>(1, new("consumergroup", group.Id), new("state", group.State.ToString()))),
            description: "Set to 1 for the group's current state");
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
            _errors.Add($"collection is taking longer than {LongestWait.TotalSeconds} s, so values are stale");
    }

    private async Task TryReadAsync(CancellationToken cancellation)
    {
        try
        {
            await ReadAsync(cancellation);
        }
        catch (Exception e) // Whatever is wrong with a group, the metrics of the broker are still needed.
        {
            _errors.Add($"collection failed, so values are stale: {e.Message}");
        }
    }

    private async Task ReadAsync(CancellationToken cancellation)
    {
        var listed = await _broker.Host.Groups.ListAsync(cancellation);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        limit.CancelAfter(LongestRequests);
        _groups = [.. (await Task.WhenAll(listed.Groups.Select(group => ReadAsync(group.Group, limit.Token)))).OfType<Group>()];

        var own = _queries with { Timeout = LongestOwnRequests };
        var consumers = (await ConsumerReader.ReadAsync(own, [_broker.Host.Id], cancellation)).Consumers;
        // The broker's own metadata need no request, which could go to a broker that hangs.
        var image = Image;
        var topics = consumers.SelectMany(consumer => consumer.Topics).Distinct().Select(name => image.Topic(name)).OfType<TopicImage>();
        var logs = await LogRanges.ReadAsync(_queries, topics.Select(LeadersOf), skipped: [], cancellation);
        _lags = await _lagReader.MeasureAsync(consumers, logs, cancellation);
    }

    private static MetadataResponse.Topic LeadersOf(TopicImage topic) => new()
    {
        Name = topic.Name,
        TopicId = topic.Id,
        Partitions =
            [.. topic.Partitions.Select((each, index) => new MetadataResponse.Partition { Index = index, LeaderId = each.Leader })],
    };

    /// <returns>Null if the group was just deleted, or does not answer in time, for example because its restart has lost the
    /// request.</returns>
    private async Task<Group?> ReadAsync(string id, CancellationToken cancellation)
    {
        try
        {
            var (_, found) = await _broker.Host.Groups.ReadAsync(
                id, group => group is null ? null : new Group(id, group.State, group.MemberCount, group.Generation), cancellation);
            return found;
        }
        catch (OperationCanceledException)
        {
            _errors.Add($"group '{id}' did not respond in time");
            return null;
        }
    }

    private static bool IsCommitted(PartitionLag partition) => partition.Position is not null;

    private void OfGroup(string name, string description, Func<Group, long> value) => Meter.CreateObservableGauge(
        name,
        () => _groups.Select(group => new Measurement<long>(value(group), new KeyValuePair<string, object?>("consumergroup", group.Id))),
        description: description);

    /// <param name="valueOf">Returns null if the value is unknown. The series is then missing, because a part of a sum would be too
    /// low.</param>
    private void OfTopic(string name, string description, Func<IEnumerable<PartitionLag>, long?> valueOf) => Meter.CreateObservableGauge(
        name,
        () => from lag in _lags
              where lag.Consumer.IsGroup
              from topic in lag.Partitions.GroupBy(each => each.Partition.Topic)
              let value = valueOf(topic)
              where value is not null
              select new Measurement<long>(value.Value, new("consumergroup", lag.Consumer.Name), PartitionMetrics.TagOf(Image, topic.Key)),
        description: description);

    private void OfPosition<T>(string name, string description, Func<PartitionLag, T?> value)
        where T : struct => OfCommitted(
            name, description, value, isOfGroups: false, consumer => [new("kind", consumer.Noun), new("owner", consumer.Name)]);

    private void OfPartition<T>(string name, string description, Func<PartitionLag, T?> value)
        where T : struct => OfCommitted(name, description, value, isOfGroups: true, consumer => [new("consumergroup", consumer.Name)]);

    private void OfCommitted<T>(
        string name, string description, Func<PartitionLag, T?> valueOf, bool isOfGroups,
        Func<ConsumerState, KeyValuePair<string, object?>[]> tagsOf)
        where T : struct => Meter.CreateObservableGauge(
        name,
        () => from lag in _lags
              where lag.Consumer.IsGroup == isOfGroups
              from partition in lag.Partitions.Where(IsCommitted)
              let value = valueOf(partition)
              where value is not null
              select new Measurement<T>(value.Value, [.. tagsOf(lag.Consumer), .. PartitionMetrics.TagsOf(Image, partition.Partition)]),
        description: description);
}
