using ActorBroker.Core.Backups;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Mirroring;
using ActorBroker.Core.Positions;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Simulation.Simulator.Brokers;

namespace ActorBroker.Tests.Simulation.Simulator.Backups;

/// <summary>The contents of a recovery point, which remain available to the checks after it has expired.</summary>
internal sealed class SavedPoint
{
    private readonly Dictionary<TopicPartition, (SegmentChain Chain, byte[] Batches)> _logs = [];

    /// <exception cref="InvalidDataException">The point is corrupt, or lacks a segment.</exception>
    public SavedPoint(BackupDisk disk, PointName name)
    {
        Name = name;
        var point = disk.Read(name);
        Image = CopiedMetadata.ToImage(point.Metadata);
        foreach (var (log, chain, _) in point.Logs)
        {
            var partition = new TopicPartition(Image.Topic(log.Topic)!.Name, log.Partition);
            var batches = disk.BatchesOf(log, chain) ?? throw new InvalidDataException($"{name} lacks a segment of {partition}");
            _logs[partition] = (chain, batches);
        }
        IncompleteTopics =
        [
            .. Image.Topics.Values.Where(
                topic => topic.Name is not TopicImage.TransactionState && PartitionsOf(topic.Name).Count() != topic.Partitions.Length),
        ];
        foreach (var partition in IncompleteTopics.SelectMany(topic => PartitionsOf(topic.Name)).ToList()) _logs.Remove(partition);
    }

    public PointName Name { get; }
    public MetadataImage Image { get; }

    /// <summary>The topics that lack a partition. A restore leaves them out, and so does <see cref="Partitions"/>.</summary>
    public List<TopicImage> IncompleteTopics { get; }

    public IEnumerable<TopicPartition> Partitions => _logs.Keys;

    public IEnumerable<TopicPartition> PartitionsOf(string topic) => _logs.Keys.Where(partition => partition.Topic == topic);

    public SegmentChain ChainOf(TopicPartition partition) => _logs[partition].Chain;

    public CommittedLog LogOf(TopicPartition partition) => new(_logs[partition].Batches, ChainOf(partition).End);

    /// <summary>Returns the committed values in all partitions of a topic.</summary>
    public List<string> ValuesOf(string topic) =>
        [.. PartitionsOf(topic).SelectMany(partition => LogOf(partition).Values).OfType<string>()];

    /// <summary>Returns the producers' values in the log in which delayed records wait, without the scheduler's own records.</summary>
    public List<string> DelayedValues() => Image.Topic(ClusterRun.DelayedTopic) is { } topic
        ? ValuesOf(ScheduledTopic.NameOf(topic.Id)).FindAll(value => value.StartsWith(topic.Name, StringComparison.Ordinal))
        : [];

    public List<(string Group, TopicPartition Partition, Offset Offset)> Offsets() =>
    [
        .. from progress in Replay(TopicImage.ConsumerOffsets)
           from stored in progress.Groups.Groups
           from offset in stored.Offsets
           select (stored.Group, offset.Key, offset.Value.Offset),
    ];

    public List<(OwnerKind Kind, TopicPartition Partition, PositionState State)> Positions() =>
    [
        .. from progress in Replay(TopicImage.ShareGroupState)
           from position in progress.Positions.Positions
           let key = position.Key
           let topic = Image.Topic(key.Topic)
           where topic is not null
           select (key.Kind, new TopicPartition(topic.Name, key.Partition), position.Value.SnapshotAt(key, Name.TimeMs).Stored.State),
    ];

    private IEnumerable<StoredProgress> Replay(string topic)
    {
        foreach (var partition in PartitionsOf(topic))
        {
            var progress = new StoredProgress(topic);
            progress.Add(_logs[partition].Batches);
            yield return progress;
        }
    }
}
