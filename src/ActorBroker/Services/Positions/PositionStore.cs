using System.Collections.Concurrent;
using ActorBroker.Coordinators;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Positions;
using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Partitioning;
using ActorBroker.Threads;
using Akka.Actor;
using Microsoft.Extensions.Logging;
using static ActorBroker.Positions.PositionMessages;

namespace ActorBroker.Positions;

/// <summary>A broker's way to the positions of all share groups, queues, exchanges and sinks in the cluster. Thread-safe.</summary>
/// <param name="time">The clock for retries, which no test stops.</param>
internal sealed class PositionStore(
    BrokerId self, BrokerSettings settings, MetadataCache metadata, TimeProvider time, ILogger log, WorkPool? pool = null)
{
    private static readonly TimeSpan AskTimeout = TimeSpan.FromSeconds(10);

    /// <summary>A leader responds from memory, so a longer wait only delays the offsets when a broker is down.</summary>
    private static readonly TimeSpan LogEndsTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Keeps a <see cref="FindLogEnds"/> and its response far below the frame size of Akka.Remote.</summary>
    private const int MaxLogsPerMessage = 10_000;

    /// <summary>The actors on this broker that own a position at the moment.</summary>
    private readonly ConcurrentDictionary<PositionKey, IActorRef> _owners = new();

    private volatile IActorRef _router = ActorRefs.Nobody;

    /// <summary>Tells the owner of a position that an administrator has moved it.</summary>
    public sealed record WasReset : ISignal;

    /// <summary>The <see cref="PositionCoordinators"/>. The guardian sets this property when it starts that actor.</summary>
    public IActorRef Router
    {
        get => _router;
        set => _router = value;
    }

    public LocalCoordinators Coordinators { get; } = new(TopicImage.ShareGroupState);

    public SkippedOffsets Skipped { get; } = new(log);

    public MetadataImage Image => metadata.Current;

    public TimeProvider Time => time;

    public ILogger Log => log;

    /// <inheritdoc cref="PositionsEnvironment.WriteTimeout"/>
    public TimeSpan WriteTimeout { get; } = BrokerConfigs.ShareCoordinatorWriteTimeout.Of(settings);

    /// <summary>The size of the largest snapshot that the store accepts, after compression.</summary>
    public int MaxBatchBytes => new TopicSettings(TopicImage.ShareGroupState, Image, self, settings).RecordRules.MaxBatchBytes;

    /// <summary>Returns the leader epoch of the coordinator for a <see cref="PositionKey.CoordinatorKey"/>, or none without a
    /// store.</summary>
    public Epoch CoordinatorEpochOf(string coordinatorKey) => Image.Topic(TopicImage.ShareGroupState)?.Partitions is { } all
        ? all[JavaStringHash.PartitionOf(coordinatorKey, all.Length)].LeaderEpoch
        : Epoch.None;

    public void Register(PositionKey key, IActorRef owner) => _owners[key] = owner;

    /// <summary>Has no effect if the position's next owner has registered already.</summary>
    public void Unregister(PositionKey key, IActorRef owner) => _owners.TryRemove(new(key, owner));

    /// <summary>Sends an administrator's request to its coordinator.</summary>
    /// <param name="failed">Makes the response if the coordinator does not respond in time.</param>
    public async Task<T> AskAsync<T>(IRequest request, Func<ErrorCode, T> failed)
    {
        try
        {
            return await _router.Ask<T>(request, AskTimeout).ConfigureAwait(false);
        }
        catch (AskTimeoutException)
        {
            return failed(ErrorCode.CoordinatorNotAvailable);
        }
    }

    /// <summary>Returns the high watermarks of partitions on any broker, except those whose leaders do not respond in time.</summary>
    public async Task<Dictionary<TopicIdPartition, Offset>> FindLogEndsAsync(IEnumerable<TopicIdPartition> logs)
    {
        var image = Image;
        var requests =
            from log in logs.Distinct()
            let leader = image.Topic(log.Topic) is { } topic ? image.Partition(new(topic.Name, log.Partition))?.Leader : null
            where leader is { IsNone: false }
            group log by leader.Value into ofLeader
            from chunk in ofLeader.Chunk(MaxLogsPerMessage)
            select new FindLogEnds(ofLeader.Key, [.. chunk]);
        var responses = await Task.WhenAll(requests.Select(AskLeaderAsync)).ConfigureAwait(false);
        return responses.SelectMany(response => response.Ends).ToDictionary(end => end.Log, end => end.HighWatermark);
    }

    /// <summary>Moves a position in a partition that this broker leads. Its owner then starts again from there.</summary>
    public async Task<ErrorCode> ResetAsync(PositionKey key, Offset start, Epoch leaderEpoch)
    {
        var written = await AskAsync(new ResetPosition(key, start, leaderEpoch), static error => new PositionWritten(error))
            .ConfigureAwait(false);
        // An idle owner would notice only with its next write. After an error, the caller retries.
        if (written.Error is ErrorCode.None && _owners.TryGetValue(key, out var owner)) owner.Tell(new WasReset(), ActorRefs.NoSender);
        return written.Error;
    }

    /// <summary>Lists the positions of queues, exchanges and sinks that this broker coordinates.</summary>
    /// <returns>The positions, and an error if some coordinators are still loading.</returns>
    public async Task<(ErrorCode Error, DescribedPosition[] Positions)> DescribeAsync(CancellationToken cancellation)
    {
        var image = Image;
        var queries = Coordinators.SendToAll(() => new PositionsQuery(image, pool), self, metadata);
        var answers = await Task.WhenAll(queries.Select(query => query.Answer)).WaitAsync(cancellation).ConfigureAwait(false);
        var error = answers.Contains(null) ? ErrorCode.CoordinatorLoadInProgress : ErrorCode.None;
        return (error, [.. answers.SelectMany(positions => positions ?? [])]);
    }

    private async Task<LogEndsFound> AskLeaderAsync(FindLogEnds request)
    {
        try
        {
            return await _router.Ask<LogEndsFound>(request, LogEndsTimeout).ConfigureAwait(false);
        }
        catch (AskTimeoutException)
        {
            return new([]); // The leader is down or unreachable.
        }
    }
}

/// <summary>Asks a coordinator on this broker for its positions, except those of share groups.</summary>
internal sealed class PositionsQuery(MetadataImage image, WorkPool? pool) : ICoordinatorRequest
{
    private readonly Promise<DescribedPosition[]?> _answer = new(pool);

    /// <summary>The positions, or null if the coordinator is not available.</summary>
    public Task<DescribedPosition[]?> Answer => _answer.Task;

    public void Complete(IReadOnlyDictionary<PositionKey, Position> positions) => _answer.Set(
    [
        .. from each in positions
           where each.Key.Kind is not OwnerKind.ShareGroup
           let name = PositionOwners.NameOf(image, each.Key)
           where name is not null
           select new DescribedPosition(
               each.Key.Kind, name, image.Topic(each.Key.Topic)!.Name, each.Key.Partition, each.Value.Start,
               each.Value.Last.Problem.Length > 0 ? each.Value.Last.Problem : null),
    ]);

    public void Refuse(ErrorCode error, IActorRef sender) => _answer.Set(null);
}
