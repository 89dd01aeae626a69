using ActorBroker.Controller;
using ActorBroker.Core.Groups;
using ActorBroker.Core.Metadata;
using ActorBroker.Groups;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Partitioning;
using Akka.Actor;
using static ActorBroker.Mirroring.MirrorMessages;

namespace ActorBroker.Mirroring;

/// <summary>Stores a source's group offsets with the groups' coordinators in this cluster. Thread-safe.</summary>
/// <param name="peers">Finds the <see cref="MirrorCoordinator"/> of another broker.</param>
internal sealed class MirroredOffsets(
    MirrorEnvironment environment, GroupGateway groups, InternalTopicCreation internalTopics, Func<BrokerId, ICanTell?> peers)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    /// <summary>Sends offsets to the group's coordinator, which may be on another broker.</summary>
    public async Task<ErrorCode> SendAsync(StoreOffsets offsets, CancellationToken cancellation)
    {
        await internalTopics.EnsureAsync(TopicImage.ConsumerOffsets).ConfigureAwait(false);
        if (environment.Image.Topic(TopicImage.ConsumerOffsets)?.Partitions is not { } partitions) return ErrorCode.CoordinatorNotAvailable;
        var leader = partitions[JavaStringHash.PartitionOf(offsets.Group, partitions.Length)].Leader;
        if (leader == environment.Parts.Options.Id) return await StoreAsync(offsets).ConfigureAwait(false);
        if (leader.IsNone || peers(leader) is not { } peer) return ErrorCode.CoordinatorNotAvailable;
        try
        {
            return (await peer.Ask<OffsetsStored>(offsets, Timeout, cancellation).ConfigureAwait(false)).Error;
        }
        catch (AskTimeoutException)
        {
            return ErrorCode.RequestTimedOut;
        }
    }

    /// <summary>Commits the offsets of a group that this broker coordinates. A group with members rejects them.</summary>
    public async Task<ErrorCode> StoreAsync(StoreOffsets offsets)
    {
        using var timeout = new CancellationTokenSource(Timeout, environment.Time);
        try
        {
            return await CommitAsync(offsets, timeout.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (timeout.IsCancellationRequested)
        {
            return ErrorCode.RequestTimedOut;
        }
    }

    private async Task<ErrorCode> CommitAsync(StoreOffsets offsets, CancellationToken timeout)
    {
        if (CommitsOf(offsets) is not { } all) return ErrorCode.InvalidUpdateVersion;
        var (error, changed) = await groups.ReadAsync(offsets.Group, group => all.FindAll(commit => IsNew(group, commit)), timeout)
            .ConfigureAwait(false);
        if (error is not ErrorCode.None) return error;

        // Before a promotion, unchanged offsets are committed too, so that they don't expire just before the consumers arrive.
        var commits = offsets.Offsets.Any(offset => offset.Phase is MirrorPhase.Draining) ? all : changed!;
        if (commits.Count == 0) return ErrorCode.None;
        if (CommitsOf(offsets) is null) return ErrorCode.InvalidUpdateVersion;
        var reply = await groups.CallAsync(
            offsets.Group, ticket => new GroupInput.CommitOffsets(ticket, "", null, Generation: -1, Retention: null, [.. commits]), timeout)
            .ConfigureAwait(false);
        error = reply is GroupReply.Committed { Error: ErrorCode.None } committed
            ? committed.Results.FirstOrDefault(result => result is not ErrorCode.None)
            : reply.Error;
        return error is ErrorCode.UnknownMemberId && changed!.Count == 0 ? ErrorCode.None : error;
    }

    private static bool IsNew(Group? group, OffsetToCommit commit) =>
        group?.Committed.GetValueOrDefault(commit.Partition) is not { } stored || group.IsStable(commit.Partition) is false
        || stored.Offset != commit.Offset || stored.Metadata != commit.Metadata;

    /// <summary>The commits have no leader epoch, because the source's epochs mean nothing here. With one of them, a consumer would wait
    /// for a leader that never comes, or report a truncation.</summary>
    /// <returns>Null if the sender's metadata differ from this broker's.</returns>
    private List<OffsetToCommit>? CommitsOf(StoreOffsets offsets)
    {
        var image = environment.Parts.Metadata.Newest;
        var isCurrent = offsets.Mirror.In(image) is { IsActive: true }
            && offsets.Offsets.All(offset => image.Mirrors.Topic(offset.Topic)?.Phase == offset.Phase);
        return isCurrent
            ? [.. offsets.Offsets.Select(offset => new OffsetToCommit(
                new(image.Topic(offset.Topic)!.Name, offset.Partition), offset.Offset, Epoch.None, offset.Metadata))]
            : null;
    }
}
