using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Groups;

/// <summary>The losses of records that a broker keeps reporting to the coordinators of groups. Not thread-safe.</summary>
internal sealed class ReportedLosses(BrokerId self)
{
    /// <summary>The reports go on for this long after the loss is accepted and all coordinators can write.</summary>
    private static readonly TimeSpan AfterAcceptance = TimeSpan.FromMinutes(1);

    private readonly Dictionary<TopicIdPartition, Loss> _losses = [];

    /// <param name="Until">When the reports end, or null until the loss is accepted.</param>
    private sealed record Loss(Offset From, TimeSpan? Until);

    /// <returns>True if the partition has a loss to report.</returns>
    public bool Update(TopicIdPartition log, PartitionImage partition, TimeSpan now)
    {
        if (partition.Health.HasLoss && partition.Replicas.Contains(self))
            _losses[log] = new(partition.Health.Losses is [.., var last] ? last.From : Offset.None, Until: null);
        else if (_losses.TryGetValue(log, out var loss) && loss.Until is null) _losses[log] = loss with { Until = now + AfterAcceptance };
        else return false;
        return true;
    }

    /// <summary>Returns the logs to report now, each with its first lost offset, or none if that is unknown.</summary>
    public List<(TopicIdPartition Log, Offset From)> Due(MetadataImage image, TimeSpan now)
    {
        var isWaiting = IsUnwritable(TopicImage.ConsumerOffsets) || IsUnwritable(TopicImage.ShareGroupState);
        foreach (var (log, loss) in _losses.ToList())
        {
            if (image.Topic(log.Topic) is null || (loss.Until < now && !isWaiting)) _losses.Remove(log);
            else if (loss.Until is not null && isWaiting) _losses[log] = loss with { Until = now + AfterAcceptance };
        }
        return [.. _losses.Select(each => (each.Key, each.Value.From))];

        bool IsUnwritable(string topic) => image.Topic(topic)?.Partitions.Any(partition => partition.IsUnwritable) is true;
    }
}
