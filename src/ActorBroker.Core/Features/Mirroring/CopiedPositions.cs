using ActorBroker.Core.Metadata;
using ActorBroker.Core.Positions;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Mirroring;

/// <summary>Translates the positions of another cluster, in which topics, queues and sinks have other IDs.</summary>
internal static class CopiedPositions
{
    /// <summary>A page must fit into a message between brokers.</summary>
    private const int RangesPerPage = 30_000;

    /// <param name="copy">The ID of the key's topic in this cluster.</param>
    /// <returns>Null if the position's owner doesn't exist in this cluster.</returns>
    public static PositionKey? KeyOf(PositionKey key, TopicId copy, MetadataImage source, MetadataImage image)
    {
        if (key.Kind is not OwnerKind.Sink) return key with { Topic = copy } is var own && PositionOwners.Exists(image, own) ? own : null;
        var name = PositionOwners.NameOf(source, key);
        return image.SinksOf(copy).FirstOrDefault(sink => sink.Name == name) is { } sink ? PositionOwners.KeyOf(sink, key.Partition) : null;
    }

    /// <summary>Returns a position in pages for <see cref="PositionTable.Import"/>. There is at least one.</summary>
    /// <param name="end">The end of the copied log. Nothing at or after it counts as consumed.</param>
    /// <param name="lagging">See <see cref="PositionDelta.Lagging"/>.</param>
    public static List<PositionDelta> PagesOf(
        PositionState state, LaggingTarget[]? lagging, Offset end, MetadataImage source, MetadataImage image)
    {
        var start = Offset.Min(state.Start, end);
        var ranges = state.Ranges.Where(range => range.First < end).Select(range => range with { Last = Offset.Min(range.Last, end + -1) });
        List<PositionDelta> pages = [.. ranges.Chunk(RangesPerPage).DefaultIfEmpty([]).Select(some => new PositionDelta(start, [.. some]))];
        LaggingTarget[] targets =
        [
            .. from target in lagging ?? []
               let queue = source.Queues.Values.FirstOrDefault(each => each.Id == target.Id && each.IsDurable)
               let own = queue is null ? null : image.Queue(queue.Name)
               where own is not null
               select new LaggingTarget(own.Id, Offset.Min(target.Next, end)),
        ];
        pages[0] = pages[0] with { Lagging = targets.Length > 0 ? targets : null };
        return pages;
    }
}
