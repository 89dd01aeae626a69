using System.Collections.Immutable;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Controller;

/// <summary>Collects changes of partitions as events, one for each topic.</summary>
internal sealed class PartitionSweep(MetadataImage image, ControllerPolicy policy)
{
    private readonly ImmutableArray<MetadataEvent>.Builder _events = ImmutableArray.CreateBuilder<MetadataEvent>();
    private MetadataEvent? _last;

    /// <summary>The image with all collected changes.</summary>
    public MetadataImage Image { get; private set; } = image;

    public ImmutableArray<MetadataEvent> Events => _last is null ? _events.ToImmutable() : [.. _events, _last];

    /// <summary>Adds an event that changes no partition.</summary>
    public void Add(MetadataEvent change)
    {
        _events.Add(change);
        Image = Image.Apply(change);
    }

    /// <summary>Adds the event that causes the changes of partitions, and stores it after them. They may need several entries of the
    /// journal: if the controller fails in between, the next one does not find the cause, and repeats all changes.</summary>
    public void Because(MetadataEvent change)
    {
        Invariant.Holds(_last is null);
        _last = change;
        Image = Image.Apply(change);
    }

    /// <summary>Changes partitions of all topics.</summary>
    /// <param name="edit">Returns null for a partition that does not change.</param>
    public void All(Func<PartitionImage, PartitionEdit?> edit)
    {
        foreach (var topic in Image.TopicsById.Values.OrderBy(t => t.Name, StringComparer.Ordinal)) Topic(topic, edit);
    }

    public void Topic(TopicImage topic, Func<PartitionImage, PartitionEdit?> edit)
    {
        TopicPolicy? topicPolicy = null;
        var changed = ImmutableArray.CreateBuilder<PartitionImage>();
        List<MetadataEvent.UncleanElection> unclean = [];
        foreach (var partition in topic.Partitions)
        {
            if (edit(partition) is not { } wanted) continue;
            topicPolicy ??= TopicPolicy.Of(topic.Name, Image, policy);
            var next = new PartitionTransition(Image, topic, topicPolicy.Value).Next(partition, wanted, out var election);
            if (ReferenceEquals(next, partition)) continue;
            changed.Add(next);
            if (election is not null) unclean.Add(election);
        }
        foreach (var election in unclean) Add(election);
        // Partitions with log positions are several times as large as others, so one event may not fit into a message.
        var all = changed.DrainToImmutable();
        foreach (var some in all.Any(p => !p.Health.IsHealthy) ? MetadataEvents.Chunks(all) : all.IsEmpty ? [] : [all])
            Add(new MetadataEvent.PartitionsChanged(topic.Id, some));
        // An unclean election can put a replica into the ISR that a move was adding, so the move may be done.
        if (unclean.Count > 0)
            Topic(Image.Topic(topic.Id)!, p => p.IsMoving && unclean.Exists(e => e.Partition == p.Index) ? PartitionEdit.Of(p) : null);
    }
}
