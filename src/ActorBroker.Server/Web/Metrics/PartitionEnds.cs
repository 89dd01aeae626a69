using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;
using ActorBroker.Replicas;

namespace ActorBroker.Server.Web.Metrics;

/// <summary>Finds the end offsets of partitions: in this process if this broker leads them, otherwise with one request to each
/// leader.</summary>
internal sealed class PartitionEnds(BrokerId self, Func<LocalReplicas> local, KafkaClient client, ScrapeErrors errors)
{
    /// <returns>The end offsets, without the partitions whose leader does not answer.</returns>
    public async Task<Dictionary<TopicPartition, Offset>> FindAsync(
        IReadOnlyCollection<TopicPartition> partitions, CancellationToken cancellation)
    {
        var replicas = local();
        var image = replicas.Metadata.Current;
        var ends = new Dictionary<TopicPartition, Offset>();
        var elsewhere = new List<(BrokerId Leader, TopicPartition Partition)>();
        foreach (var partition in partitions)
        {
            if (image.Partition(partition) is not { Leader: { IsNone: false } leader }) continue;
            if (leader != self) elsewhere.Add((leader, partition));
            else if (replicas.TryFind(partition.Topic, partition.Partition, out var replica)) ends[partition] = replica.HighWatermark;
        }
        foreach (var answer in await Task.WhenAll(elsewhere.GroupBy(each => each.Leader, each => each.Partition)
            .Select(ofLeader => AskAsync(ofLeader.Key, ofLeader, cancellation))))
            foreach (var (partition, end) in answer) ends[partition] = end;
        return ends;
    }

    private async Task<List<(TopicPartition Partition, Offset End)>> AskAsync(
        BrokerId leader, IEnumerable<TopicPartition> partitions, CancellationToken cancellation)
    {
        try
        {
            if (client.Metadata.AddressOf(leader) is null) await client.RefreshAsync([], cancellation);
            var (wanted, ends) = (partitions.ToDictionary(p => p, _ => OffsetQueries.Latest), new List<(TopicPartition, Offset)>());
            foreach (var (id, answer) in await OffsetQueries.AtLeaderAsync(client, leader, wanted, cancellation))
                if (answer.ErrorCode == ErrorCode.None) ends.Add((id, answer.Offset));
                else errors.Add($"broker {leader} returns {ErrorTexts.NameOf(answer.ErrorCode)} for {id}");
            return ends;
        }
        catch (Exception e) when (e is IOException or TimeoutException or KafkaException)
        {
            errors.Add($"broker {leader} does not answer: {e.Message}");
            return [];
        }
        catch (OperationCanceledException)
        {
            errors.Add($"broker {leader} does not answer in time");
            return [];
        }
    }
}
