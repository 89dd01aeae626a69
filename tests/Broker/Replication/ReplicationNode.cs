using System.Collections.Concurrent;
using System.Net;
using ActorBroker.Apis;
using ActorBroker.Configuration;
using ActorBroker.Controller;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Metadata;
using ActorBroker.Hosting.Options;
using ActorBroker.Journal;
using ActorBroker.Journal.Files;
using ActorBroker.Kafka;
using ActorBroker.Kafka.Handlers.Appending;
using ActorBroker.Kafka.Handlers.Metadata;
using ActorBroker.Kafka.Handlers.Reading;
using ActorBroker.Kafka.Handlers.Replicas;
using ActorBroker.Metadata;
using ActorBroker.MetadataSync;
using ActorBroker.Protocol;
using ActorBroker.Replicas;
using ActorBroker.Replicas.Fetching;
using ActorBroker.Replicas.Regions;
using ActorBroker.Scheduling;
using ActorBroker.Tests.Broker.Acceptance;
using Akka.Actor;
using Microsoft.Extensions.Logging;

namespace ActorBroker.Tests.Broker.Replication;

/// <summary>A broker without cluster and groups: listener, replicas, fetchers and metadata. The test keeps its disk for the next
/// start.</summary>
internal sealed class ReplicationNode : IAsyncDisposable, IDataDirectories
{
    private readonly ActorSystem _system;
    private readonly LocalReplicas _replicas = new();
    private readonly InMemoryFileSystem _disk;
    private readonly KafkaListener _listener;
    private readonly IActorRef _metadata;
    private readonly ConcurrentDictionary<TopicPartition, PartitionLog> _logs = [];

    public ReplicationNode(
        BrokerId id, InMemoryFileSystem disk, BrokerOptions options, IController controller, UInt128 incarnation,
        ILoggerFactory logging)
    {
        Id = id;
        _disk = disk;
        disk.CreateDirectory("/data");
        var time = TimeProvider.System;
        var log = logging.CreateLogger($"broker {id}");
        _system = ActorSystem.Create($"broker-{id}", TestDispatchers.Config);
        var quotas = Quotas = new ReplicationQuotas(id, options.Settings);
        var fetch = FetchOptions.From(options.Settings, options.InterBroker);
        var fetchers = _system.ActorOf(
            ReplicaFetchers.Props(new FetcherEnvironment(id, fetch, new SocketFetchSources(fetch, time), time, log) { Quotas = quotas }),
            "fetchers");
        var maxLag = BrokerConfigs.ReplicaLagTimeMax.Of(options.Settings);
        var alterPartition = _system.ActorOf(AlterPartitionManager.Props(id, maxLag, _replicas, log), "alter-partition");
        alterPartition.Tell(new AlterPartitionManager.Use(controller));
        var offline = _system.ActorOf(OfflineReplicas.Props(id, log), "offline");
        offline.Tell(new AlterPartitionManager.Use(controller));
        var disks = new DiskQueues(_system.Dispatchers.Lookup(ReplicaDispatchers.Log), threadsPerDirectory: 4, time);
        var environment = new ReplicaEnvironment(id, _replicas, this, disks, time, log)
        {
            Fetchers = fetchers,
            AlterPartition = alterPartition,
            IsActive = broker => Metadata.Current.IsActive(broker),
            MaxLag = maxLag,
            Quotas = quotas,
            Offline = offline,
            RackOf = broker => Metadata.Current.Brokers.GetValueOrDefault(broker)?.Rack,
        };
        _system.ActorOf(UndeliveredRequests.Props(), "undelivered");
        var region = new LocalReplicaRegion(_system.ActorOf(LocalReplicaRegion.Props(environment), "replicas"));
        _metadata = _system.ActorOf(
            MetadataActor.Props(new MetadataParts(
                id, incarnation, options.Settings, Metadata, _replicas, region, static _ => { }, log)), "metadata");
        _metadata.Tell(new MetadataActor.Subscribe(fetchers));
        _metadata.Tell(new MetadataActor.Subscribe(alterPartition));
        _metadata.Tell(new MetadataActor.Subscribe(offline));
        IApiHandler[] handlers =
        [
            new FetchHandler(_replicas, maxBytes: 50 << 20, Sessions, time, quotas.Leader), new ListOffsetsHandler(_replicas),
            new OffsetForLeaderEpochHandler(_replicas), new DeleteRecordsHandler(_replicas), new ApiVersionsHandler(),
        ];
        _listener = new KafkaListener(
            "PLAINTEXT", new(IPAddress.Loopback, 0), OptionsLoader.Load().Sockets,
            new(new ProduceHandler(_replicas, new(id, _replicas, new DelayedDelivery(new(max: 0)), time, log)), handlers), time, log);
        _listener.Start();
    }

    public BrokerId Id { get; }

    public FetchSessions Sessions { get; } = new(10, TimeProvider.System, Random.Shared.Next);

    public ReplicationQuotas Quotas { get; }

    public MetadataCache Metadata { get; } = new();

    public BrokerEndpoint Endpoint => new("PLAINTEXT", "127.0.0.1", _listener.Address.Port);

    /// <summary>The broker receives no metadata.</summary>
    public bool IsCutOff { get; set; }

    public void Receive(MetadataImage image) => _metadata.Tell(new MetadataActor.Newest(image), ActorRefs.NoSender);

    public Task<TestKafkaClient> ConnectAsync() => TestKafkaClient.ConnectAsync($"127.0.0.1:{_listener.Address.Port}");

    public PartitionLog LogOf(string topic, int partition = 0) => _logs[new(topic, partition)];

    public byte[] BytesOf(string topic, int partition = 0)
    {
        var log = LogOf(topic, partition);
        var bytes = new List<byte>();
        for (var (from, isEnd) = (log.LogStartOffset, false); !isEnd && from < log.LogEndOffset;)
        {
            Assert.True(log.TryRead(from, log.LogEndOffset, int.MaxValue, minOneBatch: true, out var range));
            using (range)
            {
                isEnd = range.IsEmpty;
                var read = range.ToArray();
                bytes.AddRange(read);
                foreach (var batch in new Protocol.Records.RecordBatches(read)) from = batch.Header.NextOffset;
            }
        }
        return [.. bytes];
    }

    /// <summary>Stops like a killed process: no log is closed cleanly.</summary>
    public async ValueTask DisposeAsync()
    {
        await _listener.DisposeAsync();
        await _system.Terminate();
    }

    PartitionLog IDataDirectories.Open(TopicPartition partition, TopicId topic, LogConfig config) => _logs[partition] = PartitionLog.Open(
        new(_disk, "/data/" + partition, partition, topic), config, default, 0,
        Microsoft.Extensions.Logging.Abstractions.NullLogger.Instance);

    void IDataDirectories.Delete(TopicPartition partition, TopicId topic) => _disk.DeleteDirectory("/data/" + partition);
}
