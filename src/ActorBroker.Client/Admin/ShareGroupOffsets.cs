using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client.Admin;

/// <summary>Reads and changes the offsets of a group for an administrator. A share group (KIP-932) has the offset of the first record that
/// it has not finished; other groups have committed offsets.</summary>
internal static class ShareGroupOffsets
{
    /// <summary>The type of share groups in ListGroups.</summary>
    public const string GroupType = "share";

    /// <inheritdoc cref="GroupOffsets.FetchAsync"/>
    public static async Task<Dictionary<TopicPartition, Offset>> FetchAsync(
        GroupCoordinator coordinator, IReadOnlyCollection<TopicPartition>? partitions, CancellationToken cancellation)
    {
        if (await DescribeAsync(coordinator, cancellation) is null)
            return await GroupOffsets.FetchAsync(coordinator, partitions, cancellation);
        var topics = partitions?.GroupBy(p => p.Topic)
            .Select(t => new DescribeShareGroupOffsetsRequest.Topic(t.Key, [.. t.Select(p => p.Partition)])).ToArray();
        var response = await coordinator.SendAsync(
            new DescribeShareGroupOffsetsRequest([new(coordinator.GroupId, topics)]), r => r.Groups[0].ErrorCode, cancellation);
        return OffsetsOf(response.Groups[0]);
    }

    /// <summary>Sets the offsets of a group, which must have no members.</summary>
    /// <exception cref="KafkaException">The change failed for some partitions. The exception has the first error.</exception>
    public static async Task ChangeAsync(
        GroupCoordinator coordinator, IReadOnlyDictionary<TopicPartition, Offset> offsets, CancellationToken cancellation)
    {
        if (await DescribeAsync(coordinator, cancellation) is null)
            await GroupOffsets.CommitAsync(coordinator, Committer.NoMember, offsets, cancellation);
        else await ChangeStartsAsync(coordinator, offsets, cancellation);
    }

    /// <summary>Sets the offsets of a share group without members. A group that does not exist becomes a share group.</summary>
    /// <inheritdoc cref="ChangeAsync"/>
    public static async Task ChangeStartsAsync(
        GroupCoordinator coordinator, IReadOnlyDictionary<TopicPartition, Offset> offsets, CancellationToken cancellation)
    {
        await coordinator.SendAsync(
            new AlterShareGroupOffsetsRequest(coordinator.GroupId,
            [
                .. offsets.GroupBy(o => o.Key.Topic).Select(topic => new AlterShareGroupOffsetsRequest.Topic(
                    topic.Key, [.. topic.Select(o => new AlterShareGroupOffsetsRequest.Partition(o.Key.Partition, o.Value))])),
            ]),
            r => r.Responses.SelectMany(t => t.Partitions).Select(p => p.ErrorCode).Prepend(r.ErrorCode)
                .FirstOrDefault(e => e != ErrorCode.None),
            cancellation);
    }

    /// <summary>Deletes offsets. A share group deletes the offsets of whole topics.</summary>
    /// <inheritdoc cref="GroupOffsets.DeleteAsync"/>
    public static async Task<Dictionary<TopicPartition, ErrorCode>> DeleteAsync(
        GroupCoordinator coordinator, IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellation)
    {
        if (await DescribeAsync(coordinator, cancellation) is null)
            return await GroupOffsets.DeleteAsync(coordinator, partitions, cancellation);
        var response = await coordinator.SendAsync(
            new DeleteShareGroupOffsetsRequest(
                coordinator.GroupId,
                [.. partitions.Select(p => p.Topic).Distinct().Select(t => new DeleteShareGroupOffsetsRequest.Topic(t))]),
            r => r.ErrorCode, cancellation);
        var results = response.Responses.ToDictionary(t => t.TopicName, t => t.ErrorCode);
        return partitions.ToDictionary(p => p, p => results[p.Topic]);
    }

    /// <returns>The group, or null if it is not a share group.</returns>
    public static async Task<DescribedGroup<ShareGroupDescribeResponse.Member>?> DescribeAsync(
        GroupCoordinator coordinator, CancellationToken cancellation)
    {
        var connection = await Retry.RunAsync(coordinator.Client.Options, coordinator.ConnectAsync, cancellation);
        if (!connection.Versions.Supports(ApiKey.ShareGroupDescribe)) return null;
        var response = await coordinator.SendAsync(
            new ShareGroupDescribeRequest([coordinator.GroupId]),
            r => r.Groups[0].ErrorCode is ErrorCode.GroupIdNotFound ? ErrorCode.None : r.Groups[0].ErrorCode, cancellation);
        return response.Groups[0].ErrorCode is ErrorCode.None ? response.Groups[0] : null;
    }

    private static Dictionary<TopicPartition, Offset> OffsetsOf(DescribeShareGroupOffsetsResponse.Group group) =>
        group.Topics.SelectMany(
            t => t.Partitions, (t, p) => KeyValuePair.Create(new TopicPartition(t.TopicName, p.PartitionIndex), p.StartOffset))
            .Where(each => !each.Value.IsNone).ToDictionary();
}
