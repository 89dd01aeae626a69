using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Server.Commands;

namespace ActorBroker.Server.Web.Dashboard;

/// <summary>Reads the cluster's state into a <see cref="ClusterHistory"/>, with few requests even for thousands of groups.</summary>
/// <param name="update">Runs an action that has exclusive access to the history.</param>
internal sealed class ClusterReader(KafkaClient client, Action<Action<ClusterHistory>> update)
{
    /// <summary>From version 10 on, OffsetFetch has topic ids instead of names.</summary>
    private const short MaxOffsetFetchVersion = 9;

    private const int GroupsPerRequest = 1_000;
    private const int RecordsPerRound = 200;
    /// <summary>The reader searches this many topics for the dead letters of programs in one slow turn.</summary>
    private const int SearchesPerTurn = 20;

    private static readonly TimeSpan SlowInterval = TimeSpan.FromSeconds(10);

    private readonly ClusterAdmin _cluster = new(client);

    /// <summary>Whether each topic that was searched has dead letters of programs. A topic is searched when it first has records.</summary>
    private readonly Dictionary<TopicId, bool> _hasLetters = [];
    private Dictionary<string, int> _minInSync = [];
    private BrokerId[] _silent = [];
    private List<(BrokerId, string)> _full = [];
    private DescribeHealthResponse.BrokerState[] _brokers = [];
    private long? _slowAt;

    private long NowMs => client.Options.Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <param name="published">The callback that runs when the first part is read, so that a dashboard need not wait for the rest.</param>
    public async Task ReadAsync(Action published, CancellationToken cancellation)
    {
        // The listing runs in parallel, because thousands of groups take as long as all else that the first screen needs.
        var listing = Task.Run(() => new GroupAdmin(client).ListAsync(cancellation), cancellation);
        var positions = new PositionAdmin(client).ListAsync(topic: null, maxLoadWait: TimeSpan.Zero, cancellation);
        var topics = await new TopicAdmin(client).AllAsync(cancellation);
        var described = await _cluster.DescribeAsync(cancellation);
        var isSlowTurn = _slowAt is not { } last || client.Options.Time.GetElapsedTime(last) >= SlowInterval;
        if (isSlowTurn || topics.Any(t => !_minInSync.ContainsKey(t.Name!)))
            _minInSync = await _cluster.MinInSyncAsync(topics.Select(t => t.Name!), cancellation);
        var health = await ClusterHealth.ReadAsync(_cluster, described, _silent, topics, _minInSync, _brokers, cancellation);
        var groups = await listing;
        var owners = OwnerState.ByListedName((await positions).Positions, groups);
        update(history =>
        {
            history.Add(health.WithFull(_full), described, topics, _minInSync);
            history.AddGroups(groups, owners);
        });
        published();

        var ends = await OffsetsAsync(topics, ListOffsetsRequest.LatestTimestamp, cancellation);
        update(history => history.AddEnds(NowMs, ends));
        var offsets = await CommittedAsync(groups, cancellation);
        offsets.AddRange(owners.Select(owner => KeyValuePair.Create(owner.Key, owner.Value.Offsets())));
        update(history => history.AddOffsets(NowMs, offsets));

        if (isSlowTurn)
        {
            _silent = await _cluster.SilentAsync([.. described.Brokers.Where(b => !b.IsFenced)], cancellation);
            var serving = described.Brokers.Where(b => !b.IsFenced).Select(b => b.BrokerId).Except(_silent).ToList();
            _brokers = await _cluster.Health.BrokersAsync(serving, cancellation);
            _full = await new LogDirsAdmin(client).FullAsync(serving, cancellation);
            var starts = await OffsetsAsync(topics, ListOffsetsRequest.EarliestTimestamp, cancellation);
            var newest = await OffsetsAsync(topics, ListOffsetsRequest.MaxTimestamp, cancellation);
            update(history =>
            {
                history.AddStarts(starts);
                history.AddLastRecords(newest);
            });
            var deadLetterTopics = await DeadLetterTopicsAsync(topics, [.. newest.Select(each => each.Key.Topic)], cancellation);
            // The group's coordinator has just answered, so this request does not wait for a failover.
            var sentBack = deadLetterTopics.Count > 0 && offsets.Exists(group => group.Key == DlqRedrive.Group)
                ? await RedriveProgress.FetchAsync(client, null, cancellation)
                : [];
            update(history => history.AddDeadLetters(deadLetterTopics, sentBack));
            try
            {
                List<DescribeLogDirsResponse.WaitingTopic> waiting = [];
                foreach (var broker in serving)
                {
                    var connection = await client.BrokerAsync(broker, Purpose.General, cancellation);
                    var disks = await connection.SendAsync(new DescribeLogDirsRequest(Topics: null), cancellation);
                    KafkaException.ThrowIfError(disks.ErrorCode);
                    waiting.AddRange(disks.Waiting);
                    update(history => history.AddDisks(NowMs, broker, disks.Results));
                }
                update(history => history.AddWaiting(waiting));
            }
            catch (KafkaException e) when (e.Code == ErrorCode.ClusterAuthorizationFailed)
            {
                // A user without the right to describe the cluster sees no disks.
            }
            _slowAt = client.Options.Time.GetTimestamp();
        }
        Dictionary<TopicPartition, Offset> wanted = [];
        update(history => wanted = history.RecordsToRead(NowMs, RecordsPerRound));
        var times = await RecordTimes.ReadAsync(client, wanted, cancellation);
        update(history =>
        {
            foreach (var (partition, timeMs) in times.Where(t => t.Value >= 0))
                history.Partition(partition)?.Times.Add(wanted[partition].Value, timeMs);
        });
    }

    private async Task<HashSet<string>> DeadLetterTopicsAsync(
        MetadataResponse.Topic[] topics, HashSet<string> withRecords, CancellationToken cancellation)
    {
        var candidates = Array.FindAll(topics, t => !t.IsInternal && withRecords.Contains(t.Name!));
        HashSet<string> found = candidates.Length == 0
            ? []
            : [.. await DeadLetterTopics.AcceptingAsync(client, [.. candidates.Select(t => t.Name!)], cancellation)];
        foreach (var gone in _hasLetters.Keys.Except(topics.Select(t => t.TopicId)).ToList()) _hasLetters.Remove(gone);
        // A request to a silent leader would be repeated until the whole reading has taken too long.
        var unknown = candidates.Where(t => !_hasLetters.ContainsKey(t.TopicId) && !t.Partitions.Any(p => _silent.Contains(p.LeaderId)));
        foreach (var topic in unknown.Take(SearchesPerTurn).ToList())
        {
            var isKnown = true;
            // AMQP applications use dead letters for delays and retries, so those in a queue are not a problem.
            var hasLetters = await DeadLetterTopics.HasLettersAsync(client, topic.Name!, _ => isKnown = false, cancellation)
                && await DeadLetterQueue.FindAsync(client, topic.Name!, cancellation) is null;
            if (isKnown) _hasLetters[topic.TopicId] = hasLetters;
        }
        found.UnionWith(candidates.Where(t => _hasLetters.GetValueOrDefault(t.TopicId)).Select(t => t.Name!));
        return found;
    }

    /// <summary>Leaves out partitions without a leader or with an error, so that they do not hide the others.</summary>
    private async Task<List<KeyValuePair<TopicPartition, ListOffsetsResponse.Partition>>> OffsetsAsync(
        MetadataResponse.Topic[] topics, long timestamp, CancellationToken cancellation)
    {
        var found = new List<KeyValuePair<TopicPartition, ListOffsetsResponse.Partition>>();
        var wanted = topics.SelectMany(t => t.Partitions, (t, p) => (p.LeaderId, Id: new TopicPartition(t.Name!, p.Index)));
        foreach (var led in wanted.GroupBy(each => each.LeaderId, each => KeyValuePair.Create(each.Id, timestamp)))
        {
            if (led.Key.IsNone || _silent.Contains(led.Key)) continue;
            foreach (var (id, answer) in await OffsetQueries.AtLeaderAsync(client, led.Key, led, cancellation))
                if (answer.ErrorCode == ErrorCode.None && !answer.Offset.IsNone) found.Add(new(id, answer));
        }
        return found;
    }

    private async Task<List<KeyValuePair<string, Dictionary<TopicPartition, long>>>> CommittedAsync(
        List<ListGroupsResponse.Group> groups, CancellationToken cancellation)
    {
        var found = new List<KeyValuePair<string, Dictionary<TopicPartition, long>>>(groups.Count);
        var shares = groups.Where(g => g.GroupType == ShareGroupOffsets.GroupType).Select(g => g.GroupId).ToHashSet();
        foreach (var (coordinator, ids) in await CoordinatorsAsync(groups, cancellation))
        {
            var connection = await client.ConnectionAsync(coordinator, Purpose.Coordinator, cancellation);
            foreach (var some in ids.Where(shares.Contains).Chunk(GroupsPerRequest))
                foreach (var (group, offsets) in await ShareGroupOffsets.FetchAllAsync(connection, some, cancellation))
                    found.Add(new(group, offsets.ToDictionary(o => o.Key, o => o.Value.Value)));
            foreach (var some in ids.Where(id => !shares.Contains(id)).Chunk(GroupsPerRequest))
            {
                var response = await connection.SendAsync(
                    new OffsetFetchRequest([.. some.Select(id => new OffsetFetchRequest.Group(id, null))]), cancellation,
                    MaxOffsetFetchVersion);
                foreach (var group in response.Groups.Where(g => g.ErrorCode == ErrorCode.None))
                {
                    found.Add(new(group.GroupId, group.Topics
                        .SelectMany(t => t.Partitions.Where(p => !p.CommittedOffset.IsNone), (t, p) =>
                            (Id: new TopicPartition(t.Name, p.Index), p.CommittedOffset))
                        .ToDictionary(p => p.Id, p => p.CommittedOffset.Value)));
                }
            }
        }
        return found;
    }

    private async Task<IEnumerable<KeyValuePair<HostAndPort, List<string>>>> CoordinatorsAsync(
        List<ListGroupsResponse.Group> groups, CancellationToken cancellation)
    {
        var found = new Dictionary<HostAndPort, List<string>>();
        foreach (var some in groups.Select(g => g.GroupId).Chunk(GroupsPerRequest))
        {
            var connection = await client.AnyAsync(cancellation);
            var response = await connection.SendAsync(new FindCoordinatorRequest(CoordinatorType.Group, some), cancellation);
            foreach (var coordinator in response.Coordinators.Where(c => c.ErrorCode == ErrorCode.None))
            {
                var address = new HostAndPort(coordinator.Host, coordinator.Port);
                if (!found.TryGetValue(address, out var ids)) found[address] = ids = [];
                ids.Add(coordinator.Key);
            }
        }
        return found;
    }
}
