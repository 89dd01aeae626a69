using ActorBroker.Core.Groups;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Positions;
using ActorBroker.Groups;
using ActorBroker.Positions;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Partitioning;
using static ActorBroker.Positions.PositionMessages;

namespace ActorBroker.Upgrades;

/// <summary>Moves an <see cref="OldPosition"/> to the position store. Thread-safe.</summary>
/// <remarks>It reads the group, seeds the new positions, and only then deletes the group's state. A seed never replaces a position. So any
/// broker can repeat a move that was interrupted at any step, and an attempt that finds no old state has nothing left to do.</remarks>
internal sealed class PositionMover(BrokerId self, PositionStore store, GroupGateway groups, OldTransactions transactions)
{
    /// <returns>None if the old position is gone. <see cref="ErrorCode.NotCoordinator"/> if it is another broker's job.</returns>
    public async Task<ErrorCode> MoveAsync(OldPosition position)
    {
        var image = store.Image;
        if (!PositionOwners.Exists(image, position.Key)) return ErrorCode.None;
        var topic = image.Topic(position.Key.Topic)!;
        var isQueue = position.Key.Kind == OwnerKind.Queue;
        if (image.Topic(isQueue ? TopicImage.ShareGroupState : TopicImage.ConsumerOffsets) is not { } groupsTopic) return ErrorCode.None;
        var coordinator = groupsTopic.Partitions[JavaStringHash.PartitionOf(position.Group, groupsTopic.Partitions.Length)].Leader;
        if (coordinator != self) return coordinator.IsNone ? ErrorCode.CoordinatorNotAvailable : ErrorCode.NotCoordinator;

        if (await transactions.EndAsync(image, position).ConfigureAwait(false) is not ErrorCode.None and var open) return open;
        var (error, seeds) = await (isQueue ? ReadShareStateAsync(position, topic) : ReadOffsetsAsync(position, topic))
            .ConfigureAwait(false);
        for (var i = 0; i < seeds.Length && error is ErrorCode.None; i++) error = await WriteAsync(seeds[i]).ConfigureAwait(false);
        if (error is not ErrorCode.None) return error;

        return isQueue
            ? await WriteAsync(new ReplaceGroupPositions(position.Group, [new(topic.Id, 0, Offset.None)])).ConfigureAwait(false)
            : await DeleteOffsetsAsync(position.Group, topic).ConfigureAwait(false);
    }

    private async Task<ErrorCode> WriteAsync(IRequest request) =>
        (await store.AskAsync(request, static error => new PositionWritten(error)).ConfigureAwait(false)).Error;

    private async Task<(ErrorCode, SeedPosition[])> ReadShareStateAsync(OldPosition position, TopicImage topic)
    {
        var oldKey = new PositionKey(OwnerKind.ShareGroup, position.Group, topic.Id, 0);
        List<StoredPosition> pages = [];
        for (var from = Offset.None; ; from = pages[^1].State.Ranges[^1].Last + 1)
        {
            var exported = await store.AskAsync(
                new ExportPositions(position.Group, topic.Id, 0, from), static error => new PositionsExported(error, [], HasMore: false))
                .ConfigureAwait(false);
            if (exported.Error is not ErrorCode.None) return (exported.Error, []);
            if (exported.Pages is not [var first, ..]
                || PositionRecordCodec.Read(first.Key.Span, first.Value.Span, hasValue: true) is not PositionRecord.Snapshot page
                || page.Key != oldKey) break;
            pages.Add(page.Stored);
            if (!exported.HasMore || page.Stored.State.Ranges.IsEmpty) break;
        }

        if (pages is not [var head, ..]) return (ErrorCode.None, []);
        var state = OldProgress.OfQueue(head.State.Start, pages.SelectMany(page => page.State.Ranges));
        // The state has no epoch after an administrator has reset it.
        var epoch = head.LeaderEpoch.IsNone ? topic.Partitions[0].LeaderEpoch : head.LeaderEpoch;
        return (ErrorCode.None, [new(position.Key, state, epoch)]);
    }

    private async Task<(ErrorCode, SeedPosition[])> ReadOffsetsAsync(OldPosition position, TopicImage topic)
    {
        var (error, seeds) = await groups.ReadAsync(position.Group, SeedsOf, CancellationToken.None).ConfigureAwait(false);
        return (error is ErrorCode.None && seeds is null ? ErrorCode.UnstableOffsetCommit : error, seeds ?? []);

        // The offsets of a transaction count only when its marker has arrived.
        SeedPosition[]? SeedsOf(Group? group) => group is null ? []
            : !PartitionsOf(topic).All(group.IsStable) ? null
            : [
                .. from partition in topic.Partitions
                   let committed = @group.Committed.GetValueOrDefault(new(topic.Name, partition.Index))
                   where committed?.Offset >= Offset.Zero
                   let state = OldProgress.OfOffset(topic.Id, committed.Offset, committed.Metadata)
                   where state is not null
                   select new SeedPosition(position.Key with { Partition = partition.Index }, state, partition.LeaderEpoch),
            ];
    }

    /// <summary>The offsets would hold back <c>retention.consumed</c>, and show a growing lag. A group that clients have also used
    /// stays.</summary>
    private async Task<ErrorCode> DeleteOffsetsAsync(string id, TopicImage topic)
    {
        var (error, isShared) = await groups.ReadAsync(
            id, group => group is not null && (group.MemberCount > 0 || group.Committed.Keys.Any(each => each.Topic != topic.Name)),
            CancellationToken.None).ConfigureAwait(false);
        if (error is not ErrorCode.None) return error;
        var reply = await groups.CallAsync(
            id, ticket => isShared ? new GroupInput.DeleteOffsets(ticket, [.. PartitionsOf(topic)]) : new GroupInput.Delete(ticket),
            CancellationToken.None).ConfigureAwait(false);
        error = reply is GroupReply.OffsetsDeleted { Error: ErrorCode.None } deleted ? deleted.Results.Max() : reply.Error;
        // In the last two cases the offsets belong to the group's members.
        return error is ErrorCode.GroupIdNotFound or ErrorCode.NonEmptyGroup or ErrorCode.GroupSubscribedToTopic ? ErrorCode.None : error;
    }

    private static IEnumerable<TopicPartition> PartitionsOf(TopicImage topic) =>
        topic.Partitions.Select(partition => new TopicPartition(topic.Name, partition.Index));
}
