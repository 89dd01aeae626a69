using System.Collections.Immutable;
using System.Globalization;
using ActorBroker.Apis;
using ActorBroker.Controller;
using ActorBroker.Coordinators;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Groups;
using ActorBroker.Core.Groups.Records;
using ActorBroker.Core.Metadata;
using ActorBroker.Groups;
using ActorBroker.Groups.Handlers;
using ActorBroker.Hosting.Options;
using ActorBroker.Journal;
using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Partitioning;
using ActorBroker.Protocol.Records;
using ActorBroker.Replicas;
using ActorBroker.Security;
using ActorBroker.Shares.Handlers;
using ActorBroker.Tests.Actors.Appending;
using ActorBroker.Tests.Actors.Positions;
using Akka.Actor;
using Akka.TestKit.Xunit2;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Tests.Actors.Groups;

/// <summary>The coordinators, groups and handlers of a broker with logs in memory. Requests and responses are encoded.</summary>
public abstract class GroupsTestKit : TestKit, IDisposable
{
    protected const int Partitions = 3;
    private protected static readonly BrokerId Self = new(1);
    protected static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);

    private readonly List<MetadataEvent> _events = [];
    private readonly CancellationTokenSource _closed = new();
    private readonly PartitionLog[] _logs;
    private readonly IActorRef[] _replicas = new IActorRef[Partitions];
    private readonly ServingLease _lease = new(Self, TimeSpan.FromSeconds(3), TimeProvider.System);
    private readonly MetadataCache _metadata;
    private readonly LocalReplicas _localReplicas;
    private LocalCoordinators _coordinators = new(TopicImage.ConsumerOffsets);
    private IActorRef? _groups;
    private Dictionary<ApiKey, IApiHandler> _handlers = [];
    private int _lastId;

    protected GroupsTestKit()
        : base(TestDispatchers.Config)
    {
        _metadata = new MetadataCache { Lease = _lease };
        _localReplicas = new() { Metadata = _metadata };
        HasLease(true);
        _logs = [.. Enumerable.Range(0, Partitions).Select(i => FakeReplica.NewLog(new(TopicImage.ConsumerOffsets, i)))];
        Publish(new MetadataEvent.ClusterCreated("test"), new MetadataEvent.BrokerRegistered(
            new BrokerImage(Self, 1, [new BrokerEndpoint("PLAINTEXT", "broker.test", 9092)], null)));
        Publish(NewTopic("t", 2));
        Sys.ActorOf(UndeliveredRequests.Props()).Tell(new Identify(null));
        ExpectMsg<ActorIdentity>(MaxWait); // When it answers, it also receives dead letters.
        StartGroups();
    }

    protected IActorRef ReplicaOf(string group) => _replicas[JavaStringHash.PartitionOf(group, Partitions)];

    /// <summary>The id depends on the length of the name.</summary>
    protected static TopicId IdOf(string topic) => new((UInt128)(100 + topic.Length));

    private protected static MetadataEvent NewTopic(string name, int partitions)
    {
        var images = Enumerable.Range(0, partitions).Select(i => PartitionImage.New(i, [Self]));
        return new MetadataEvent.TopicCreated(new TopicImage(name, IdOf(name), [.. images]));
    }

    protected void CreateOffsetsTopic()
    {
        for (var i = 0; i < Partitions; i++) StartReplica(i);
        Publish(NewTopic(TopicImage.ConsumerOffsets, Partitions));
    }

    private protected void Publish(params MetadataEvent[] events)
    {
        _events.AddRange(events);
        var image = MetadataImage.Empty.Apply(new MetadataDelta(0, [.. _events]));
        _metadata.Publish(image);
        _groups?.Tell(image);
    }

    /// <summary>Sets a config of group g.</summary>
    protected void Configure(string key, string value) => Publish(new MetadataEvent.ConfigChanged(
        ConfigResource.Group("g"), ImmutableSortedDictionary<string, string?>.Empty.Add(key, value)));

    /// <summary>Renews the lease of the broker, or ends it.</summary>
    protected void HasLease(bool hasLease) => _lease.Publish(hasLease ? TimeSpan.MaxValue : TimeSpan.MinValue);

    private protected Offset LogEndOf(string group) => _logs[JavaStringHash.PartitionOf(group, Partitions)].LogEndOffset;

    /// <summary>The group's actor throws.</summary>
    protected void FailGroup(string group)
    {
        Assert.True(_coordinators.TryFind(JavaStringHash.PartitionOf(group, Partitions), out var coordinator));
        coordinator!.Tell(new GroupQuery<int>(group, _ => throw new InvalidOperationException("on purpose")));
    }

    /// <summary>Appends an offset of the group, for partition 0 of topic t, in a transaction.</summary>
    protected void AppendInTransaction(string group, long offset, long producer)
    {
        var (key, value) = OffsetsRecordCodec.Write(new OffsetsRecord.OffsetCommitted(
            group, new("t", 0), new(new(offset), Epoch.None, "", DateTimeOffset.UtcNow)));
        Append(group, new() { ProducerId = producer, ProducerEpoch = 0, IsTransactional = true }, key, value);
    }

    /// <summary>The coordinator receives the message that follows a marker.</summary>
    protected void CommitTransaction(string group, long producer)
    {
        Assert.True(_coordinators.TryFind(JavaStringHash.PartitionOf(group, Partitions), out var coordinator));
        coordinator!.Tell(new GroupInput.TransactionEnded(producer, Commits: true));
    }

    /// <summary>Appends a malformed record to the group's partition.</summary>
    protected void AppendMalformed(string group) => Append(group, null, new byte[] { 0, 1, 9, 9 }, new byte[] { 7 });

    private void Append(string group, RecordBatchOptions? options, OptionalBytes key, OptionalBytes value)
    {
        using var builder = new RecordBatchBuilder(options);
        builder.Append(0, key, value);
        Memory<byte> batch = builder.Build();
        Assert.True(RecordBatchHeader.TryRead(batch.Span, out var header));
        _logs[JavaStringHash.PartitionOf(group, Partitions)].Append(batch, header, Epoch.Zero, nowMs: 0);
    }

    protected void AddPartition(string topic)
    {
        var image = _metadata.Current.Topic(topic)!;
        Publish(new MetadataEvent.PartitionsAdded(image.Id, [PartitionImage.New(image.Partitions.Length, [Self])]));
    }

    protected void DeleteTopic(string name) => Publish(new MetadataEvent.TopicDeleted(_metadata.Current.Topic(name)!.Id));

    /// <summary>Publishes a new leader epoch of the offsets topic with the same leader.</summary>
    private protected void PublishEpoch(Epoch epoch)
    {
        var topic = _metadata.Current.Topic(TopicImage.ConsumerOffsets)!;
        Publish(new MetadataEvent.PartitionsChanged(
            topic.Id, [.. topic.Partitions.Select(each => each with { LeaderEpoch = epoch })]));
    }

    /// <summary>Replaces the replica's actor by a new actor with the same log.</summary>
    protected void RestartReplicaOf(string group)
    {
        var partition = JavaStringHash.PartitionOf(group, Partitions);
        var previous = _replicas[partition];
        StartReplica(partition);
        Sys.Stop(previous);
    }

    /// <summary>Restarts all actors and keeps the logs.</summary>
    protected void RestartBroker()
    {
        Watch(_groups!);
        Sys.Stop(_groups!);
        ExpectTerminated(_groups!, MaxWait);
        StartGroups();
    }

    private protected async Task<TResponse> Ask<TRequest, TResponse>(IRequest<TRequest, TResponse> request, short version)
        where TRequest : IRequest<TRequest, TResponse>
        where TResponse : IWireValue<TResponse>
    {
        var client = new ClientConnection(1, "127.0.0.1:5", "/127.0.0.1", "PLAINTEXT", "127.0.0.1");
        var context = new RequestContext(client, null!, _closed.Token);
        var frame = FrameOf(request, version);
        var header = new WireReader(frame);
        context.Start(RequestHeader.Read(ref header), frame);
        await _handlers[TRequest.Key].HandleAsync(context).AsTask().WaitAsync(MaxWait);
        var wire = new WireReader(context.Output.WrittenSpan[sizeof(int)..]);
        ResponseHeader.Read(ref wire, TRequest.Key, version);
        var response = TResponse.Read(ref wire, version);
        Assert.Equal(0, wire.Remaining);
        return response;
    }

    private static byte[] FrameOf<TRequest, TResponse>(IRequest<TRequest, TResponse> request, short version)
        where TRequest : IRequest<TRequest, TResponse>
        where TResponse : IWireValue<TResponse>
    {
        using var output = new WireWriter();
        RequestHeader.Write(output, TRequest.Key, version, 1, "client");
        request.Write(output, version);
        return output.WrittenSpan.ToArray();
    }

    private void StartGroups()
    {
        var options = OptionsLoader.Load(keys:
        [
            new("broker.id", Self.ToString()),
            new("group.initial.rebalance.delay.ms", "0"),
            new("offsets.load.buffer.size", "1000"),
            new("offsets.topic.num.partitions", Partitions.ToString(CultureInfo.InvariantCulture)),
        ]);
        _coordinators = new LocalCoordinators(TopicImage.ConsumerOffsets);
        var environment = GroupsEnvironment.From(options, _metadata, TestAppender.Of(), TimeProvider.System, NullLogger.Instance);
        _groups = Sys.ActorOf(GroupCoordinators.Props(Self, environment, _localReplicas, _coordinators));
        var groups = new GroupGateway(Self, _metadata, _coordinators);
        _handlers = GroupApis.All(
            groups, _metadata, new InternalTopicCreation(_metadata, new FakeController(this), new TopicIds(() => 12345), options),
            new ShareOffsets(TestPositions.StoreOf(ActorRefs.Nobody), groups, _metadata),
            () => new Guid(Interlocked.Increment(ref _lastId), 0, 0, new byte[8])).ToDictionary(handler => handler.Key);
    }

    private void StartReplica(int partition)
    {
        var log = _logs[partition];
        _replicas[partition] = Sys.ActorOf(Props.Create(() => new FakeReplica(log)));
        var name = new TopicPartition(TopicImage.ConsumerOffsets, partition);
        _localReplicas.Add(new LocalReplica(name, IdOf(name.Topic), _replicas[partition], TopicRecordRules.Default));
    }

    void IDisposable.Dispose()
    {
        _closed.Cancel();
        Dispose();
        _closed.Dispose();
        GC.SuppressFinalize(this);
    }

    private sealed class FakeController(GroupsTestKit kit) : IController
    {
        public Task<ControllerResponse> AskAsync(ControllerCommand command, TimeSpan timeout)
        {
            var topics = Assert.IsType<ControllerCommand.CreateTopics>(command).Topics;
            Assert.Equal(TopicImage.ConsumerOffsets, Assert.Single(topics).Name);
            kit.CreateOffsetsTopic();
            return Task.FromResult<ControllerResponse>(new ControllerCommand.CreateTopics.Answer(ImmutableArray<TopicResult>.Empty));
        }
    }
}
