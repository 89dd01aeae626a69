using System.Net;
using ActorBroker.Apis;
using ActorBroker.Core.Metadata;
using ActorBroker.Hosting.Options;
using ActorBroker.Journal;
using ActorBroker.Journal.Files;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Handlers.Appending;
using ActorBroker.Kafka.Handlers.Metadata;
using ActorBroker.Kafka.Handlers.Reading;
using ActorBroker.Kafka.Handlers.Replicas;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Replicas;
using ActorBroker.Replicas.Regions;
using ActorBroker.Scheduling;
using Akka.Actor;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Tests.Broker.Kafka;

/// <summary>Only the parts of a broker between socket and file: a listener, replicas and a disk.</summary>
internal sealed class ReplicaBroker : IAsyncDisposable, IDataDirectories
{
    private static readonly BrokerId Self = new(1);

    private readonly ActorSystem _system = ActorSystem.Create("broker", CountingMailbox.Dispatchers);
    private readonly LocalReplicas _replicas = new() { Lease = new(Self, TimeSpan.MaxValue, TimeProvider.System) };
    private readonly LocalReplicaRegion _region;

    private readonly ILogFileSystem _disk;
    private readonly string _folder;

    public ReplicaBroker(ILogFileSystem? disk = null, string folder = "/data")
    {
        _disk = disk ?? new InMemoryFileSystem(TimeProvider.System);
        _folder = folder;
        _disk.CreateDirectory(folder);
        _replicas.Lease.Publish(TimeSpan.MaxValue);
        var disks = new DiskQueues(_system.Dispatchers.Lookup(ReplicaDispatchers.Log), threadsPerDirectory: 4, TimeProvider.System);
        var home = new ReplicaEnvironment(Self, _replicas, this, disks, TimeProvider.System, NullLogger.Instance);
        _system.ActorOf(UndeliveredRequests.Props(), "undelivered");
        _region = new LocalReplicaRegion(_system.ActorOf(LocalReplicaRegion.Props(home), "replicas"));
        IApiHandler[] handlers =
        [
            new FetchHandler(_replicas, maxBytes: 50 << 20, Sessions, TimeProvider.System), new ListOffsetsHandler(_replicas),
            new OffsetForLeaderEpochHandler(_replicas), new DeleteRecordsHandler(_replicas), new ApiVersionsHandler(),
        ];
        Listener = new KafkaListener(
            "PLAINTEXT", new(IPAddress.Loopback, 0), OptionsLoader.Load().Sockets,
            new(
                new ProduceHandler(
                    _replicas, new(Self, _replicas, new DelayedDelivery(new(max: 0)), TimeProvider.System, NullLogger.Instance)),
                handlers),
            TimeProvider.System, NullLogger.Instance);
        Listener.Start();
    }

    public FetchSessions Sessions { get; } = new(2, TimeProvider.System, Random.Shared.Next);

    public KafkaListener Listener { get; }

    public LocalReplicas Replicas => _replicas;

    /// <summary>The number of messages that fetches have sent to replicas.</summary>
    public int FetchMessages => CountingMailbox.FetchMessagesOf(_system);

    /// <summary>The number of fetches that the replicas watch for.</summary>
    public int WaitingFetches => _replicas.All.Sum(replica => replica.Waiting.Fetches);

    public async Task CreateAsync(string topic, TopicId id, int partitions, LogConfig? log = null, TopicRecordRules? rules = null)
    {
        for (var i = 0; i < partitions; i++)
        {
            var assign = new Replica.Assign(
                new(topic, i), id, PartitionImage.New(i, [Self]), log ?? LogConfig.Default, rules ?? TopicRecordRules.Default, 1);
            _region.Tell(new(id, i), assign, ActorRefs.NoSender);
        }
        await UntilAsync(() => Enumerable.Range(0, partitions).All(i => _replicas.TryFind(topic, i, out _)));
    }

    public async ValueTask DisposeAsync()
    {
        await Listener.DisposeAsync();
        await _system.Terminate();
    }

    PartitionLog IDataDirectories.Open(TopicPartition partition, TopicId topic, LogConfig config) =>
        PartitionLog.Open(new(_disk, Path.Combine(_folder, partition.ToString()), partition, topic), config, default, 0,
            NullLogger.Instance);

    void IDataDirectories.Delete(TopicPartition partition, TopicId topic) =>
        _disk.DeleteDirectory(Path.Combine(_folder, partition.ToString()));
}
