using ActorBroker.Core.Metadata;
using ActorBroker.Core.Replicas;
using ActorBroker.Journal;
using ActorBroker.Journal.Files;
using ActorBroker.Replicas;
using Akka.Actor;

namespace ActorBroker.Repair;

/// <summary>
/// <c>/user/broker/repair</c>: repairs the corrupt logs of this broker one at a time, and runs a <see cref="LogScrubber"/> for each data
/// directory. A log that stays corrupt is tried again, because a replica with the missing records may return.
/// </summary>
internal sealed class LogRepairer : ReceiveActor, IWithTimers
{
    /// <summary>Offsets count as unrepairable after this many attempts. A replica that a first attempt finds corrupt may need a moment to
    /// say which offsets it does have.</summary>
    private const int AttemptsBeforeReport = 4;

    private static readonly TimeSpan FirstRetryDelay = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan MaxRetryDelay = TimeSpan.FromSeconds(30);

    private readonly RepairEnvironment _environment;

    /// <summary>The logs that wait, in the order of their first requests.</summary>
    private readonly List<Job> _jobs = [];

    private Job? _running;

    private sealed class Job(RepairRequest request)
    {
        public RepairRequest Request { get; set; } = request;

        /// <summary>The attempts in a row that have left the log corrupt.</summary>
        public int Attempts { get; set; }

        public TimeSpan DueAt { get; set; }
    }

    /// <param name="Request">The request that the attempt has used.</param>
    /// <param name="IsConclusive">The attempt has asked the sources for all corrupt offsets.</param>
    private sealed record Attempted(RepairRequest Request, bool IsConclusive, Exception? Failure = null);

    private sealed record Retry;

    public static Props Props(RepairEnvironment environment) => Akka.Actor.Props.Create(() => new LogRepairer(environment));

    public LogRepairer(RepairEnvironment environment)
    {
        _environment = environment;
        Receive<RepairRequest>(On);
        Receive<Attempted>(On);
        Receive<Retry>(_ => StartNext());
        Receive<SuspectLog>(suspect =>
        {
            foreach (var scrubber in Context.GetChildren()) scrubber.Tell(suspect);
        });
    }

    public ITimerScheduler Timers { get; set; } = null!; // Akka sets it after the constructor.

    protected override void PreStart()
    {
        for (var i = 0; i < _environment.Directories.All.Length; i++)
            Context.ActorOf(LogScrubber.Props(_environment, _environment.Directories.All[i]), $"scrubber-{i}");
    }

    private void On(RepairRequest request)
    {
        var job = _jobs.Find(known => known.Request.Log == request.Log);
        if (job is null) _jobs.Add(new(request));
        else
        {
            job.Request = request;
            job.DueAt = TimeSpan.Zero;
        }
        StartNext();
    }

    private void On(Attempted attempted)
    {
        var job = _running!;
        var (replica, log, partition) = attempted.Request;
        _running = null;
        if (attempted.Failure is { } failure && !log.IsClosed)
        {
            Log.RepairFailed(_environment.Log, failure, log.Partition);
            if (LogStorageException.IsStorageError(failure)) replica.Tell(new Replica.StorageFailed(failure));
        }
        // A request that has arrived meanwhile is due at once.
        if (ReferenceEquals(job.Request, attempted.Request))
            job.DueAt = _environment.Now + Backoff.After(job.Attempts++, FirstRetryDelay, MaxRetryDelay);
        if (attempted.IsConclusive && (job.Attempts >= AttemptsBeforeReport || partition.Replicas.Length == 1))
            replica.Tell(new Replica.Unrepairable(log.Damage.Ranges));
        StartNext();
    }

    private void StartNext()
    {
        if (_running is not null) return;
        _jobs.RemoveAll(job => !NeedsRepair(job.Request.Log));
        if (_jobs.MinBy(job => job.DueAt) is not { } next) return;
        if (next.DueAt > _environment.Now)
        {
            Timers.StartSingleTimer(new Retry(), new Retry(), next.DueAt - _environment.Now);
            return;
        }
        _running = next;
        var request = next.Request;
        AttemptAsync(_environment, request).PipeTo(
            Self, success: isConclusive => new Attempted(request, isConclusive), failure: cause => new Attempted(request, false, cause));
    }

    private static bool NeedsRepair(PartitionLog log) =>
        log is { IsClosed: false, IsAbandoned: false, IsOffline: false, NeedsRepair: true };

    /// <summary>Copies what the other replicas have. An accepted loss applies only to what is left after all running ones have responded,
    /// because a replica with the records may have returned since the operator's decision.</summary>
    /// <returns>Whether the attempt is conclusive.</returns>
    private static async Task<bool> AttemptAsync(RepairEnvironment environment, RepairRequest request)
    {
        var image = environment.Metadata.Current;
        if (!await RepairAsync(environment, request, [.. SourcesOf(environment, request, image)]).ConfigureAwait(false)) return false;
        var disk = environment.Disks.Of(environment.Directories.DirectoryOf(request.Log.Partition));
        var accepted = new AcceptedLossSource(request.Log, request.Partition, environment.Broker, disk);
        if (accepted.IsEmpty) return true;

        // The published image lags. While the broker starts, it has no brokers at all.
        var newest = environment.Metadata.Newest;
        var hasAskedAll = request.Partition.Replicas.Where(newest.IsServing).All(image.IsServing);
        if (!hasAskedAll || !newest.IsServing(environment.Broker)) return false;
        return await RepairAsync(environment, request, [accepted]).ConfigureAwait(false);
    }

    private static async Task<bool> RepairAsync(RepairEnvironment environment, RepairRequest request, List<ILogSource> sources)
    {
        try
        {
            return await new LogRepair(environment, request, sources).RunAsync().ConfigureAwait(false);
        }
        finally
        {
            foreach (var source in sources) source.Dispose();
        }
    }

    /// <summary>The replicas in sync come first. A replica that is behind may still have the only intact copy.</summary>
    private static IEnumerable<ILogSource> SourcesOf(RepairEnvironment environment, RepairRequest request, MetadataImage image)
    {
        var (_, log, partition) = request;
        var brokers = image.Brokers;
        foreach (var id in partition.Replicas.Where(id => id != environment.Broker).OrderByDescending(partition.Isr.Contains))
            if (brokers.GetValueOrDefault(id) is { IsFenced: false } broker && broker.EndpointFor(environment.Listener) is { } endpoint)
                yield return new ReplicaLogSource(environment.Connections.Open(endpoint), log.TopicId, partition, id);
    }
}
