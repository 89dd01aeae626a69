using System.Collections.Immutable;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;

namespace ActorBroker.Tests.Unit.Core.Metadata;

public sealed class MetadataImageTests
{
    private static readonly BrokerId One = new(1), Two = new(2);

    [Fact]
    public void An_image_with_the_leaders_of_a_newer_one_keeps_its_own_topics_and_partitions()
    {
        var moved = Topic("moved", 1, partitions: 2);
        var gone = Topic("gone", 2, partitions: 1);
        var image = With(MetadataImage.Empty, new MetadataEvent.BrokerRegistered(new BrokerImage(One, 1, [], null)),
            new MetadataEvent.TopicCreated(moved), new MetadataEvent.TopicCreated(gone));
        var newer = With(image, new MetadataEvent.BrokerChanged(One, 1, IsFenced: true, IsStopping: false, IsDraining: false),
            new MetadataEvent.PartitionsChanged(moved.Id, [moved.Partitions[1] with { Leader = Two, LeaderEpoch = new(1) }]),
            new MetadataEvent.PartitionsAdded(moved.Id, [PartitionImage.New(2, [Two])]),
            new MetadataEvent.TopicDeleted(gone.Id), new MetadataEvent.TopicCreated(Topic("gone", 3, partitions: 1)),
            new MetadataEvent.TopicCreated(Topic("new", 4, partitions: 1)));

        var shown = image.WithLeadersOf(newer);
        Assert.Equal(image.Version, shown.Version);
        Assert.True(shown.Brokers[One].IsFenced);
        Assert.Equal([One, Two], shown.Topic("moved")!.Partitions.Select(p => p.Leader));
        Assert.Equal(new TopicId(2), shown.Topic("gone")!.Id);
        Assert.Null(shown.Topic("new"));
        Assert.Same(shown.Topic("moved"), shown.Topic(moved.Id));
        Assert.Same(newer, newer.WithLeadersOf(newer));
    }

    [Fact]
    public void An_image_without_the_leader_of_a_partition_is_otherwise_the_same()
    {
        var image = With(MetadataImage.Empty, new MetadataEvent.TopicCreated(Topic("t", 1, partitions: 2)));
        var shown = image.WithoutLeaders([new("t", 1)]);
        Assert.Equal(image.Version, shown.Version);
        Assert.Equal([One, BrokerId.None], shown.Topic("t")!.Partitions.Select(p => p.Leader));
        Assert.Same(image, image.WithoutLeaders([]));
    }

    [Fact]
    public void Changed_topics_counts_and_collisions_are_those_that_a_visit_of_all_topics_finds()
    {
        var random = new Random(27);
        var images = new List<MetadataImage> { MetadataImage.Empty };
        for (var step = 1; step <= 3 * ChangeTrail<TopicId>.MaxLength; step++)
        {
            // Shown images branch off from published ones, so some events continue an older image.
            var image = images[^random.Next(1, Math.Min(images.Count, 2) + 1)];
            images.Add(image = image.Apply(AnyChange(image, random, step)));
            var other = images[random.Next(4) == 0 ? random.Next(images.Count) : ^random.Next(1, Math.Min(images.Count, 9))];
            var differing = image.TopicsById.Keys.Union(other.TopicsById.Keys).Where(id =>
                !ReferenceEquals(image.Topic(id), other.Topic(id))
                || (ConfigResource.Topic(image.Topic(id)!.Name) is var resource && image.ConfigsOf(resource) != other.ConfigsOf(resource)));
            Assert.Equal(
                differing.Select(id => new TopicChange(id, other.Topic(id), image.Topic(id))).ToHashSet(),
                [.. image.TopicsChangedSince(other)]);

            var replicas = image.Topics.Values.SelectMany(topic => topic.Partitions, (_, partition) => partition.Replicas).ToList();
            Assert.Equal((replicas.Count(r => r.Contains(Two)), replicas.Count(r => r[0] == Two)), image.ReplicaCounts.Of(Two));
            var name = AnyName(random);
            Assert.Equal(image.Topics.Keys.SingleOrDefault(n => n.Replace('.', '_') == name.Replace('.', '_')), image.CollidingName(name));
        }
    }

    [Fact]
    public void A_change_of_one_topic_visits_no_other_topic()
    {
        var common = Enumerable.Range(1, 10_000).Aggregate(new ChangeTrail<TopicId>(), (trail, id) => trail.Add(new((UInt128)id)));
        var one = common.Add(new(1));
        var two = common.Add(new(2)).Add(new(3));
        Assert.Equal([new(1), new(2), new(3)], one.Difference(two));
        Assert.Null(one.Difference(new ChangeTrail<TopicId>()));
    }

    private static string AnyName(Random random) => $"t{"._-"[random.Next(3)]}{random.Next(4)}";

    private static MetadataEvent AnyChange(MetadataImage image, Random random, int step)
    {
        var name = AnyName(random);
        if (image.CollidingName(name) is not { } existing) return new MetadataEvent.TopicCreated(Topic(name, (UInt128)step, partitions: 2));
        var topic = image.Topic(existing)!;
        return random.Next(4) switch
        {
            0 => new MetadataEvent.TopicDeleted(topic.Id),
            1 => new MetadataEvent.PartitionsAdded(topic.Id, [PartitionImage.New(topic.Partitions.Length, [Two])]),
            2 => new MetadataEvent.PartitionsChanged(topic.Id, [PartitionImage.New(1, random.Next(2) == 0 ? [One] : [Two, One])]),
            _ => new MetadataEvent.ConfigChanged(
                ConfigResource.Topic(existing), ImmutableSortedDictionary<string, string?>.Empty.Add("retention.ms", $"{step}")),
        };
    }

    private static MetadataImage With(MetadataImage image, params MetadataEvent[] events) =>
        events.Aggregate(image, (before, change) => before.Apply(change));

    private static TopicImage Topic(string name, UInt128 id, int partitions) =>
        new(name, new TopicId(id), [.. Enumerable.Range(0, partitions).Select(i => PartitionImage.New(i, [One, Two]))]);
}
