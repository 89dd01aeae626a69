using ActorBroker.Client.Connections;
using ActorBroker.Protocol;

namespace ActorBroker.Client.Consuming;

/// <summary>Finds where a consumer starts: at the committed offset, or as <see cref="ConsumerOptions.OffsetReset"/> says.</summary>
/// <param name="coordinator">The coordinator of the group, or null if the consumer has no group.</param>
internal sealed class PositionLookup(
    KafkaClient client, ConsumerOptions options, ConsumerPartitions partitions, GroupCoordinator? coordinator)
{
    /// <summary>Sets the positions. Partitions whose leaders do not answer are left for the next call.</summary>
    /// <exception cref="KafkaException">The coordinator returned an error that can't be retried.</exception>
    public async Task FindAsync(List<AssignedPartition> wanted, CancellationToken cancellation)
    {
        if (wanted.Count == 0) return;
        var committed = coordinator is null ? []
            : await GroupOffsets.FetchAsync(
                coordinator, [.. wanted.Where(p => !p.WasOutOfRange).Select(p => p.Id)], cancellation, requireStable: true);
        var reset = new List<AssignedPartition>();
        foreach (var partition in wanted)
            if (committed.TryGetValue(partition.Id, out var offset)) partitions.Found(partition, offset, isCommitted: true);
            else if (options.OffsetReset == OffsetReset.None) partitions.Failed(partition, Unknown(partition));
            else reset.Add(partition);
        await Task.WhenAll(reset.GroupBy(p => client.Metadata.LeaderOf(p.Id)).Where(group => !group.Key.IsNone)
            .Select(group => ResetAsync([.. group], cancellation)));
    }

    private async Task ResetAsync(List<AssignedPartition> reset, CancellationToken cancellation)
    {
        var timestamp = options.OffsetReset == OffsetReset.Earliest ? OffsetQueries.Earliest : OffsetQueries.Latest;
        var offsets = await OffsetQueries.ListAsync(
            client, reset.ToDictionary(p => p.Id, _ => timestamp), cancellation, options.IsolationLevel);
        foreach (var partition in reset) partitions.Found(partition, offsets[partition.Id], isCommitted: false);
    }

    private static KafkaException Unknown(AssignedPartition partition) => new(
        ErrorCode.OffsetOutOfRange,
        partition.WasOutOfRange
            ? $"The position in {partition.Id} is out of range, and auto.offset.reset is none"
            : $"{partition.Id} has no committed offset, and auto.offset.reset is none");
}
