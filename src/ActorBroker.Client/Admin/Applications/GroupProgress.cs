using ActorBroker.Client.Connections;
using ActorBroker.Protocol;

namespace ActorBroker.Client.Admin.Applications;

/// <summary>The number of members and the committed offsets of a step's group. A group that does not exist has neither.</summary>
internal sealed record GroupProgress(int Members, IReadOnlyDictionary<TopicPartition, Offset> Committed)
{
    public static async Task<GroupProgress> ReadAsync(KafkaClient client, string group, CancellationToken cancellation)
    {
        var groups = new GroupAdmin(client);
        try
        {
            var described = await groups.DescribeAsync(group, cancellation).ConfigureAwait(false);
            return new(described.Group.Members.Length, await groups.OffsetsAsync(group, cancellation).ConfigureAwait(false));
        }
        catch (KafkaException e) when (e.Code == ErrorCode.GroupIdNotFound)
        {
            return new(0, new Dictionary<TopicPartition, Offset>());
        }
    }

    /// <summary>Returns how many offsets of an input the group has yet to process. Transaction markers count too.</summary>
    public long LagIn(InputRecord input, TopicExtent topic) => Lag.Sum(topic.Ends.Select((end, partition) => Lag.Behind(
        Committed.TryGetValue(new(input.Topic, partition), out var offset)
            ? offset.Value
            : input.FirstOffsets.ElementAtOrDefault(partition),
        end))).AtLeast;
}
