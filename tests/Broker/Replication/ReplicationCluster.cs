using System.Collections.Immutable;
using ActorBroker.Configuration;
using ActorBroker.Controller;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Hosting.Options;
using ActorBroker.Journal.Files;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Broker.Acceptance;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Tests.Broker.Replication;

/// <summary>
/// Several brokers in one process, and a controller with the real rules but without a journal. The controller does not
/// detect failed brokers: the test fences them.
/// </summary>
internal sealed class ReplicationCluster : IController, IAsyncDisposable
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(90);

    private readonly Lock _gate = new();
    private readonly Dictionary<BrokerId, InMemoryFileSystem> _disks = [];
    private readonly Dictionary<BrokerId, ReplicationNode> _nodes = [];
    private readonly BrokerOptions _options;
    private readonly ControllerPolicy _policy;
    private readonly ILoggerFactory _logging;
    private readonly List<MetadataEvent> _events = [];
    private ClusterState _state = ClusterState.Empty;
    private UInt128 _incarnations;
    private bool _isSilent;

    private ReplicationCluster(IEnumerable<(string Key, string Value)> configs, ILoggerFactory? logging)
    {
        _logging = logging ?? NullLoggerFactory.Instance;
        var keys = new Dictionary<string, string?>
        {
            ["log.dirs"] = "memory",
            ["replica.fetch.wait.max.ms"] = "50",
            ["replica.fetch.backoff.ms"] = "100",
        };
        foreach (var (key, value) in configs) keys[key] = value;
        _options = OptionsLoader.Load(null, keys);
        _policy = ControllerPolicy.From(_options.Settings);
    }

    public MetadataImage Image
    {
        get
        {
            lock (_gate) return _state.Image;
        }
    }

    /// <summary>The controller does not answer, for example because it moves to another broker.</summary>
    public bool IsSilent
    {
        get => Volatile.Read(ref _isSilent);
        set => Volatile.Write(ref _isSilent, value);
    }

    /// <summary>All events so far.</summary>
    public ImmutableArray<MetadataEvent> Events
    {
        get
        {
            lock (_gate) return [.. _events];
        }
    }

    public ReplicationNode this[int broker] => _nodes[new(broker)];

    public static Task<ReplicationCluster> StartAsync(int brokers, params (string Key, string Value)[] configs) =>
        StartAsync(brokers, null, configs);

    public static async Task<ReplicationCluster> StartAsync(
        int brokers, ILoggerFactory? logging, params (string Key, string Value)[] configs)
    {
        var cluster = new ReplicationCluster(configs, logging);
        for (var id = 1; id <= brokers; id++) await cluster.StartAsync(id);
        return cluster;
    }

    /// <summary>Starts a broker, for the first time or again on the same disk.</summary>
    public async Task StartAsync(int broker, bool isClean = false)
    {
        var id = new BrokerId(broker);
        if (!_disks.TryGetValue(id, out var disk)) _disks[id] = disk = new InMemoryFileSystem(TimeProvider.System);
        var node = new ReplicationNode(id, disk, _options, this, ++_incarnations, _logging);
        lock (_gate)
        {
            _nodes[id] = node;
        }
        var previous = isClean ? Image.Brokers[id].Epoch : -1;
        Do(new ControllerCommand.RegisterBroker(id, [node.Endpoint], $"rack-{id}", "cluster", _incarnations, previous));
        await node.Metadata.WhenAtLeastAsync(Image.Version).WaitAsync(MaxWait);
    }

    /// <summary>Stops a broker as <c>kill -9</c> does. The controller does not detect it.</summary>
    public async Task KillAsync(int broker)
    {
        ReplicationNode? node;
        lock (_gate) _nodes.Remove(new(broker), out node);
        await node!.DisposeAsync();
    }

    public void Fence(int broker) =>
        Do(new ControllerCommand.ChangeBroker(new(broker), Image.Brokers[new(broker)].Epoch, BrokerChange.Fence));

    public void Unfence(int broker) =>
        Do(new ControllerCommand.ChangeBroker(new(broker), Image.Brokers[new(broker)].Epoch, BrokerChange.Unfence));

    public void Configure(ConfigResource resource, params (string Key, string? Value)[] configs) => Do(new ControllerCommand.ChangeConfigs(
    [
        new ConfigChange(
            resource,
            [.. configs.Select(c => new ConfigEdit(c.Key, c.Value is null ? ConfigOperation.Delete : ConfigOperation.Set, c.Value))],
            Replace: false),
    ]));

    public void Move(string topic, params int[] replicas) => Do(new ControllerCommand.AlterReassignments(
        [new Reassignment(new TopicPartition(topic, 0), [.. replicas.Select(r => new BrokerId(r))])]));

    public void Elect(string topic, int partition = 0) => Do(
        new ControllerCommand.ElectLeaders(ElectionType.Preferred, [new TopicPartition(topic, partition)]));

    public async Task CreateAsync(string topic, int[] replicas, params (string Key, string Value)[] configs)
    {
        Do(new ControllerCommand.CreateTopics(
        [
            NewTopic.Named(
                topic, new TopicId((UInt128)(1000 + Image.Topics.Count)),
                configs: [.. configs.Select(c => KeyValuePair.Create<string, string?>(c.Key, c.Value))]) with
            {
                Assignment = ImmutableSortedDictionary<int, ImmutableArray<BrokerId>>.Empty
                    .Add(0, [.. replicas.Select(r => new BrokerId(r))]),
            },
        ]));
        Assert.NotNull(Image.Topic(topic));
        await WhenMetadataIsAppliedAsync();
    }

    /// <summary>Waits until all brokers have applied the newest metadata, except brokers with
    /// <see cref="ReplicationNode.IsCutOff"/>.</summary>
    public async Task WhenMetadataIsAppliedAsync()
    {
        foreach (var node in Nodes)
            if (!node.IsCutOff) await node.Metadata.WhenAtLeastAsync(Image.Version).WaitAsync(MaxWait);
    }

    /// <summary>Sends metadata to the broker again, beginning with the newest.</summary>
    public void Reconnect(int broker)
    {
        lock (_gate)
        {
            this[broker].IsCutOff = false;
            this[broker].Receive(_state.Image);
        }
    }

    public PartitionImage Partition(string topic, int partition = 0) => Image.Partition(new(topic, partition))!;

    public string InSync(string topic) => string.Join(",", Partition(topic).Isr.Select(r => r.Value));

    public async Task<TestKafkaClient> LeaderOfAsync(string topic) => await _nodes[Partition(topic).Leader].ConnectAsync();

    /// <summary>Waits until all running replicas have the same bytes.</summary>
    public async Task WhenLogsAreEqualAsync(string topic)
    {
        ReplicationNode[] nodes = [.. Nodes.Where(n => Partition(topic).Replicas.Contains(n.Id))];
        var leader = nodes.Single(n => n.Id == Partition(topic).Leader);
        await UntilAsync(() => nodes.All(n => n.LogOf(topic).LogEndOffset == leader.LogOf(topic).LogEndOffset));
        foreach (var node in nodes) Assert.Equal(leader.BytesOf(topic), node.BytesOf(topic));
    }

    public ControllerResponse Do(ControllerCommand command)
    {
        lock (_gate)
        {
            var decision = _state.Handle(command, _policy);
            foreach (var change in decision.Events) _state = _state.Apply(change);
            _events.AddRange(decision.Events);
            foreach (var node in _nodes.Values)
                if (!node.IsCutOff && !decision.Events.IsEmpty) node.Receive(_state.Image);
            return decision.Answer;
        }
    }

    public Task<ControllerResponse> AskAsync(ControllerCommand command, TimeSpan timeout) => IsSilent
        ? Task.FromException<ControllerResponse>(new TimeoutException("The controller is silent."))
        : Task.FromResult(Do(command));

    public async ValueTask DisposeAsync()
    {
        foreach (var node in Nodes) await node.DisposeAsync();
    }

    private ReplicationNode[] Nodes
    {
        get
        {
            lock (_gate) return [.. _nodes.Values];
        }
    }
}
