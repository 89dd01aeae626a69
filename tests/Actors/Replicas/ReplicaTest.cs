using ActorBroker.Core.Metadata;
using ActorBroker.Journal;
using ActorBroker.Journal.Files;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Replicas;
using ActorBroker.Replicas.Regions;
using ActorBroker.Threads;
using Akka.Actor;
using Akka.Configuration;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Tests.Actors.Replicas;

/// <summary>A region with one replica, on a disk in memory.</summary>
public abstract class ReplicaTest : IAsyncLifetime
{
    private protected static readonly TopicPartition Orders0 = new("orders", 0);
    private protected static readonly TopicId Orders = new(7);
    private protected static readonly BrokerId One = new(1), Two = new(2), Three = new(3);
    private protected static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);

    /// <summary>Without retention, because the tests' records are from 1970.</summary>
    private protected static readonly LogConfig Kept = LogConfig.Default with { RetentionMs = -1 };

    /// <summary>With the broker's own scheduler: Akka's fires later.</summary>
    private readonly ActorSystem _system = TimeProviderScheduler.CreateSystem(TimeProvider.System, () => ActorSystem.Create(
        "replicas", TestDispatchers.Config.WithFallback(ConfigurationFactory.ParseString(
            $"akka.scheduler.implementation = \"{typeof(TimeProviderScheduler).AssemblyQualifiedName}\""))));

    private protected InMemoryDirectories Logs { get; } = new();

    private protected virtual IDataDirectories Directories => Logs;

    private protected virtual FileHandles Handles => FileHandles.OfProcess;

    private protected LocalReplicas Replicas { get; } = new() { Lease = new(One, TimeSpan.FromSeconds(3), TimeProvider.System) };

    private protected IReplicaRegion Region { get; private set; } = null!;

    private protected ActorSystem System => _system;

    /// <summary>Receives the replica's messages to <see cref="ActorBroker.Replicas.Fetching.ReplicaFetchers"/>.</summary>
    private protected virtual IActorRef Fetchers => ActorRefs.Nobody;

    /// <summary>Receives the replica's reports to the controller.</summary>
    private protected virtual IActorRef Offline => ActorRefs.Nobody;

    private protected virtual IActorRef Repairer => ActorRefs.Nobody;

    /// <summary>Receives the leader's ISR proposals.</summary>
    private protected virtual IActorRef AlterPartition => ActorRefs.Nobody;

    private protected IActorRef Replica0
    {
        get
        {
            Assert.True(Replicas.TryFind("orders", 0, out var replica));
            return replica.Actor;
        }
    }

    public async Task InitializeAsync()
    {
        Replicas.Lease.Publish(TimeSpan.MaxValue);
        var disks = new DiskQueues(_system.Dispatchers.Lookup(ReplicaDispatchers.Log), threadsPerDirectory: 4, TimeProvider.System);
        var environment = new ReplicaEnvironment(One, Replicas, Directories, disks, TimeProvider.System, NullLogger.Instance)
        {
            AlterPartition = AlterPartition,
            Fetchers = Fetchers,
            Handles = Handles,
            Offline = Offline,
            Repairer = Repairer,
        };
        // When it answers, it also receives dead letters.
        await _system.ActorOf(UndeliveredRequests.Props(), "undelivered").Ask<ActorIdentity>(new Identify(null), MaxWait);
        Region = new LocalReplicaRegion(_system.ActorOf(LocalReplicaRegion.Props(environment), "replicas"));
    }

    public Task DisposeAsync() => _system.Terminate();

    private protected static Replica.Assign Assignment(
        LogConfig? log = null, Epoch? epoch = null, BrokerId[]? replicas = null, BrokerId? leader = null)
    {
        replicas ??= [One];
        var image = PartitionImage.New(0, [.. replicas]) with { LeaderEpoch = epoch ?? Epoch.Zero, Leader = leader ?? One };
        return new(Orders0, Orders, image, log ?? Kept, TopicRecordRules.Default, MinInSync: 1);
    }

    /// <summary>Starts the replica, or changes its role. Waits until connections find the replica.</summary>
    private protected async Task<IActorRef> AssignAsync(Replica.Assign? assign = null)
    {
        assign ??= Assignment();
        // Directly, so that the replica receives this before the test's next message.
        if (Replicas.TryFind("orders", 0, out var replica)) replica.Actor.Tell(assign, ActorRefs.NoSender);
        else Region.Tell(new ReplicaId(Orders, 0), assign, ActorRefs.NoSender);
        await UntilAsync(() => Replicas.TryFind("orders", 0, out _));
        return Replica0;
    }

    private protected static async Task<T> Tell<T>(IActorRef replica, T request, Func<T, Task<T>> answer)
        where T : notnull
    {
        replica.Tell(request, ActorRefs.NoSender);
        return await answer(request);
    }

    private protected static Task<TestAppend> Append(IActorRef replica, TestAppend append) =>
        Tell(replica, append, a => a.Reply);

    private protected static Task<TestRead> Read(IActorRef replica, TestRead read) => Tell(replica, read, r => r.Reply);
}
