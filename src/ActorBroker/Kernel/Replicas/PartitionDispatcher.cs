using ActorBroker.Configuration;
using ActorBroker.Threads;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Dispatch;

namespace ActorBroker.Replicas;

/// <summary>
/// <c>partition-dispatcher</c>: runs a replica on the caller's thread when the replica is idle and the caller lends its thread
/// (<see cref="CallerThread"/>), and otherwise on the thread pool.
/// </summary>
/// <remarks><c>throughput-deadline-time</c> is not supported: Akka compares it with the time since the process started, so each
/// run would end after one message.</remarks>
internal sealed class PartitionDispatcher : MessageDispatcher
{
    private readonly WorkPool _pool;

    public PartitionDispatcher(MessageDispatcherConfigurator configurator)
        : base(configurator)
    {
        var config = configurator.Config;
        var setup = configurator.Prerequisites.Settings.Setup.Get<WorkPoolSetup>();
        _pool = setup.HasValue ? setup.Value.Pool : WorkPool.Real;
        Id = config.GetString("id", "partition-dispatcher");
        Throughput = config.GetInt("throughput", DefaultThroughput);
    }

    /// <summary>Works like Akka's dispatcher, but loses no message if the actor ends meanwhile.</summary>
    public override void Dispatch(ActorCell cell, Envelope envelope)
    {
        var mailbox = cell.Mailbox;
        base.Dispatch(cell, envelope);
        // In a race, this thread reads cell.Mailbox, then the actor ends and empties that mailbox, and then this thread adds the message to
        // it. No thread would ever read the message, and a client would wait forever. So the message goes to UndeliveredRequests.
        if (mailbox is not null && cell.Mailbox != mailbox)
            mailbox.MessageQueue.CleanUp(cell.Self, Mailboxes.DeadLetterMailbox.MessageQueue);
    }

    protected override void ExecuteTask(IRunnable run)
    {
        if (!CallerThread.TryRun(run)) _pool.Queue(new OnPool(run));
    }

    protected override void Shutdown()
    {
        // The dispatcher has no threads of its own.
    }

    private sealed class OnPool(IRunnable run) : IThreadPoolWorkItem
    {
        public void Execute() => CallerThread.RunOnPool(run);
    }
}

/// <summary>The thread pool for an actor system's replicas, if it is not .NET's pool.</summary>
internal sealed class WorkPoolSetup(WorkPool pool) : Setup
{
    public WorkPool Pool { get; } = pool;
}

internal sealed class PartitionDispatcherConfigurator(Config config, IDispatcherPrerequisites prerequisites)
    : SharedDispatcherConfigurator(config, prerequisites, static configurator => new PartitionDispatcher(configurator));

/// <summary>The dispatchers of replicas; reference.conf has their settings.</summary>
internal static class ReplicaDispatchers
{
    public const string Partition = "partition-dispatcher";

    public const string Log = "log-dispatcher";

    /// <summary>Settings that depend on the number of data directories.</summary>
    public static Config ConfigOf(LogOptions logs) =>
        ConfigurationFactory.ParseString($"{Log}.max-threads = {DiskThreadsOf(logs)}");

    /// <summary>The number of threads for all data directories and for partitions without a directory, plus one for actors.</summary>
    private static int DiskThreadsOf(LogOptions logs)
    {
        var directories = logs.Directories.Length;
        return ((directories > 1 ? directories + 1 : 1) * logs.ThreadsPerDirectory) + (directories * DiskQueue.FlushThreads) + 1;
    }
}
