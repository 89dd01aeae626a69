using ActorBroker.Apis;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Metadata;
using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Security;
using ActorBroker.Threads;

namespace ActorBroker.Shares.Handlers;

/// <summary>Sends a request's acknowledgements to their partitions, and finds the leaders for clients that use a wrong leader.</summary>
internal sealed class ShareAcknowledgements(LocalShares shares, MetadataCache metadata, BrokerSettings settings, WorkPool? pool = null)
{
    /// <summary>Waits until the acknowledgements are stored, or until the client closes its connection. It has no timeout, because after an
    /// error the client would assume that they do not count.</summary>
    /// <returns>The result of each partition with acknowledgements.</returns>
    public async Task<List<(TopicIdPartition Partition, ErrorCode Error)>> SendAsync(
        ShareSession session, ShareAcknowledgeRequest.Topic[] topics, CancellationToken closed)
    {
        var sent = new List<(TopicIdPartition, Task<ErrorCode>)>();
        foreach (var topic in topics)
        {
            foreach (var (index, batches) in topic.Partitions)
            {
                if (batches.Length == 0) continue;
                var partition = session.Use(new(topic.TopicId, index));
                var request = new AcknowledgeRecords(session.KeyOf(partition), session.Member, batches, pool);
                shares.Send(request);
                sent.Add((partition, request.Answer));
            }
        }
        var results = new List<(TopicIdPartition, ErrorCode)>(sent.Count);
        foreach (var (partition, answer) in sent) results.Add((partition, await answer.WaitAsync(closed).ConfigureAwait(false)));
        return results;
    }

    /// <summary>Returns how long a member of the group holds the lock of a record.</summary>
    public int LockTimeoutMsOf(string group) =>
        (int)ShareConfigValues.Of(group, metadata.Current, settings).Deliveries.LockDuration.TotalMilliseconds;

    /// <summary>Returns the current leader, if the error means that this broker does not lead the partition.</summary>
    public LeaderIdAndEpoch LeaderOf(TopicIdPartition partition, ErrorCode error) =>
        error is ErrorCode.NotLeaderOrFollower && ImageOf(partition) is { } image
            ? new(image.Leader, image.LeaderEpoch)
            : new(BrokerId.None, Epoch.None);

    public NodeEndpoint[] AddressesOf(IEnumerable<LeaderIdAndEpoch> leaders, ClientConnection client) =>
    [
        .. leaders.Select(leader => leader.LeaderId).Where(id => !id.IsNone && metadata.Shown.Brokers.ContainsKey(id))
            .Distinct().Select(id =>
        {
            var broker = metadata.Shown.Brokers[id];
            var (host, port) = BrokerAddresses.Of(broker, client);
            return new NodeEndpoint(id, host, port, broker.Rack);
        }),
    ];

    private PartitionImage? ImageOf(TopicIdPartition partition) =>
        metadata.Shown.Topic(partition.Topic) is { } topic && (uint)partition.Partition < (uint)topic.Partitions.Length
            ? topic.Partitions[partition.Partition]
            : null;
}
