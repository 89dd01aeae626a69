using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Server.Commands;

namespace ActorBroker.Server.Monitoring;

/// <summary>Reads the cluster's state into a <see cref="ClusterHistory"/>, with few requests even for thousands of groups. A broker that
/// does not respond makes its own figures unknown, and leaves the others alone.</summary>
/// <param name="update">Runs an action that has exclusive access to the history.</param>
/// <param name="warn">Gets the reason for each missing figure.</param>
internal sealed class ClusterReader(KafkaClient client, Action<Action<ClusterHistory>> update, Action<string> warn)
{
    private const int TimestampsPerReading = 200;
    private static readonly TimeSpan BrokerTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(30);

    /// <summary>The interval of the details that change slowly or cost much: disks, configs and dead letters.</summary>
    private static readonly TimeSpan DetailsInterval = TimeSpan.FromSeconds(10);

    private readonly ClusterAdmin _cluster = new(client);
    private readonly BrokerQueries _queries = new(client, BrokerTimeout, warn);
    private readonly LagReader _lags = new(new(client, BrokerTimeout, warn), TimestampsPerReading);
    private readonly DeadLetterFinder _deadLetters = new(client, warn);
    private Dictionary<string, int> _minInSync = [];
    private BrokerId[] _silent = [];
    private List<(BrokerId Broker, string Directory)> _full = [];
    private DescribeHealthResponse.BrokerState[] _brokers = [];
    private long? _detailsAt;

    /// <summary>The time that a reading may spend on checking new topics for dead letters.</summary>
    public TimeSpan DeadLetterSearch { get; init; } = TimeSpan.FromSeconds(1);

    private TimeProvider Time => client.Options.Time;

    private long NowMs => Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Reads once, and stores any error in <see cref="ClusterHistory.Failure"/>.</summary>
    /// <param name="hasTopics">Runs when brokers and topics are read, so that a new dashboard need not wait for the rest.</param>
    /// <returns>Why the reading failed, or null.</returns>
    public async Task<string?> TryReadAsync(Action hasTopics, CancellationToken cancellation)
    {
        using var timeout = new CancellationTokenSource(ReadTimeout, Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        string? failure = null;
        try
        {
            await ReadAsync(hasTopics, either.Token);
        }
        catch (Exception e) // After an error of any type, the next reading may succeed. The caller shows the error.
        {
            failure = e is OperationCanceledException ? "The brokers did not respond in time." : e.Message;
            if (e is not (OperationCanceledException or KafkaException or IOException or TimeoutException)) warn(e.ToString());
        }
        update(history => history.Failure = failure);
        return failure;
    }

    private async Task ReadAsync(Action hasTopics, CancellationToken cancellation)
    {
        var topics = await new TopicAdmin(client).AllAsync(cancellation);
        var described = await _cluster.DescribeAsync(cancellation);
        var needsDetails = _detailsAt is not { } last || Time.GetElapsedTime(last) >= DetailsInterval;
        if (needsDetails || topics.Any(topic => !_minInSync.ContainsKey(topic.Name!)))
        {
            var permitted = await _cluster.MinInSyncAsync(topics.Select(topic => topic.Name!), cancellation);
            // A topic whose configs the user may not describe must not cause a request in every reading.
            _minInSync = topics.ToDictionary(topic => topic.Name!, topic => permitted.GetValueOrDefault(topic.Name!, 1));
        }
        var unfenced = Array.FindAll(described.Brokers, broker => !broker.IsFenced);
        if (needsDetails) _silent = await _cluster.SilentAsync(unfenced, cancellation);
        var serving = unfenced.Select(broker => broker.BrokerId).Except(_silent).ToList();
        if (needsDetails) await ReadFaultsAsync(serving, cancellation);
        var health = await ClusterHealth.ReadAsync(_cluster, described, _silent, topics, _minInSync, _brokers, cancellation);
        var mirrors = await new MirrorAdmin(client).TryListVisibleAsync(serving, cancellation);
        var backups = await new BackupAdmin(client).TryListVisibleAsync(serving, cancellation);
        update(history => history.Add(health.WithFull(_full).WithMirrors(mirrors).WithBackups(backups), described, topics, _minInSync));
        hasTopics();

        var (stored, isComplete) = await ConsumerReader.ReadAsync(_queries, serving, cancellation);
        var consumers = await WithQueuesAsync(stored, cancellation);
        var logs = await LogRanges.ReadAsync(_queries, topics, _silent, cancellation);
        update(history => history.AddLogs(NowMs, logs));
        var lags = await _lags.MeasureAsync(consumers, logs, cancellation);
        // No broker lists the consumers of a coordinator whose partition has no leader.
        var hasAllCoordinators = _silent.Length == 0 && !topics.Any(t => t.IsInternal && t.Partitions.Any(p => p.LeaderId.IsNone));
        update(history => history.AddConsumers(NowMs, lags, isComplete && hasAllCoordinators));

        if (needsDetails)
        {
            var redrive = stored.Find(consumer => consumer is { IsGroup: true, Name: DlqRedrive.Group });
            await ReadDetailsAsync(logs, serving, canReadRedrives: redrive?.Positions is not null, isComplete, cancellation);
            _detailsAt = Time.GetTimestamp();
        }
        update(history => history.IsLoaded = true);
    }

    /// <summary>A broker that does not respond in time keeps the faults that it has reported before.</summary>
    private async Task ReadFaultsAsync(List<BrokerId> serving, CancellationToken cancellation)
    {
        var reports = await Task.WhenAll(serving.Select(async broker => (
            States: await _queries.TryAsync(broker, token => _cluster.Health.BrokersAsync([broker], token), cancellation)
                ?? Array.FindAll(_brokers, state => state.Id == broker),
            Full: await _queries.TryAsync(broker, token => new LogDirsAdmin(client).FullAsync([broker], token), cancellation)
                ?? _full.FindAll(disk => disk.Broker == broker))));
        _brokers = [.. reports.SelectMany(report => report.States)];
        _full = [.. reports.SelectMany(report => report.Full)];
    }

    /// <summary>Replaces the positions of queues by their statistics, adds temporary queues, and removes the group that only remembers
    /// redrives.</summary>
    private async Task<List<ConsumerState>> WithQueuesAsync(List<ConsumerState> stored, CancellationToken cancellation)
    {
        var positions = stored.Where(each => each.Kind is ConsumerKind.Queue).ToDictionary(each => each.Name);
        var queues = await new QueueAdmin(client).ListAsync(host: null, name: null, cancellation);
        return
        [
            .. stored.Where(each => each is not ({ Kind: ConsumerKind.Queue } or { IsGroup: true, Name: DlqRedrive.Group })),
            .. from queue in queues
               let name = DisplayNames.Of(queue.ResourceName, queue.VirtualHost, queue.Name)
               select (positions.GetValueOrDefault(name) ?? new(ConsumerKind.Queue, name, Positions: null)) with
               {
                   Queue = queue,
                   Members = queue.Statistics?.Consumers,
                   AssignedTopics = queue.IsDurable ? [queue.ResourceName] : [],
               },
        ];
    }

    private async Task ReadDetailsAsync(
        LogRanges logs, List<BrokerId> serving, bool canReadRedrives, bool hasAllGroups, CancellationToken cancellation)
    {
        var newest = await logs.NewestTimestampsAsync(_queries, _silent, cancellation);
        update(history => history.AddLastRecords(newest));

        var disks = await Task.WhenAll(serving.Select(broker => _queries.TryAsync(
            broker, token => client.SendToAsync(broker, new DescribeLogDirsRequest(Topics: null), token), cancellation)));
        update(history =>
        {
            // A user who may not describe the cluster gets an error, and sees no disks.
            var reported = serving.Zip(disks).Where(each => each.Second is { ErrorCode: ErrorCode.None }).ToList();
            foreach (var (broker, response) in reported) history.AddDisks(NowMs, broker, response!.Results);
            history.AddWaiting(reported.Count == serving.Count ? reported.SelectMany(each => each.Second!.Waiting) : null);
        });

        if (!canReadRedrives && !hasAllGroups) return; // Without the group, letters that were redriven would count as pending.
        var (sources, unknown) = await _deadLetters.FindAsync(logs, DeadLetterSearch, cancellation);
        var handled = sources.Count > 0 && canReadRedrives ? await RedriveProgress.FetchAsync(client, null, cancellation) : [];
        update(history => history.AddDeadLetters(sources, unknown, handled));
    }
}
