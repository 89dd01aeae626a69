using System.Collections.Immutable;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using FsCheck;
using FsCheck.Fluent;

namespace ActorBroker.Tests.Unit.Core.Metadata;

/// <summary>A broker gets the controller's image, even if messages are lost.</summary>
public class MetadataLoaderTests
{
    private const int Events = 60;

    [Fact]
    [Trait("Category", "Property")]
    public void After_lost_repeated_and_reordered_messages_the_image_is_an_earlier_one_until_the_gap_is_closed() => Prop.ForAll(
        Gen.Choose(0, int.MaxValue).ToArbitrary(), seed =>
    {
        var random = new Random(seed);
        var history = new MetadataHistory(20);
        var state = ClusterState.Empty;
        var images = new List<MetadataImage> { state.Image };
        var loader = new MetadataLoader();
        var sent = new List<object>();
        for (var i = 0; i < Events; i++)
        {
            var change = Change(i);
            state = state.Apply(change);
            history.Add(change);
            images.Add(state.Image);
            sent.Add(new MetadataDelta(i, [change]));
            var at = random.Next(sent.Count);
            switch (random.Next(4))
            {
                case 0: break; // Later, and out of order.
                case 1: sent.RemoveAt(at); break;
                default: Load(sent[at]); break;
            }
        }
        foreach (var message in Answer(history, state, loader.Image.Version)) Load(message);
        Assert.Equal(state.Image.Version, loader.Image.Version);

        void Load(object message)
        {
            var before = loader.Image.Version;
            var isComplete = message is MetadataDelta delta
                ? loader.TryLoad(delta)
                : loader.TryLoad((MetadataSnapshotPart)message, "controller");
            Assert.True(loader.Image.Version >= before);
            if (!isComplete) Assert.Equal(before, loader.Image.Version);
            Assert.Equal(Shape.Of(images[(int)loader.Image.Version].Topics.Keys.Order()),
                Shape.Of(loader.Image.Topics.Keys.Order()));
        }
    }).Check(Runs.Of(100));

    [Fact]
    public void A_snapshot_replaces_the_image_when_all_parts_have_arrived_in_order()
    {
        var state = Enumerable.Range(0, 5).Aggregate(ClusterState.Empty, (s, i) => s.Apply(Change(i)));
        var events = ClusterSnapshot.Of(state).Events;
        MetadataSnapshotPart first = new(5, 0, 3, events[..1]), second = new(5, 1, 3, events[1..3]);
        MetadataSnapshotPart third = new(5, 2, 3, events[3..]);
        var loader = new MetadataLoader();
        // Only the last part of a broken snapshot asks for another copy.
        Assert.True(loader.TryLoad(second, "a"));
        Assert.False(loader.TryLoad(third, "a"));
        Assert.True(loader.TryLoad(first, "a"));
        Assert.False(loader.TryLoad(third, "a"));
        Assert.Equal(0, loader.Image.Version);
        foreach (var part in new[] { first, second, third }) Assert.True(loader.TryLoad(part, "a"));
        Assert.Equal((5, 5), (loader.Image.Version, loader.Image.Topics.Count));
    }

    /// <summary>The broker would remove the logs of the topics between the two boundaries.</summary>
    [Fact]
    public void A_late_part_of_a_replaced_controller_neither_completes_nor_breaks_the_snapshot_of_its_successor()
    {
        var events = ClusterSnapshot.Of(Enumerable.Range(0, 5).Aggregate(ClusterState.Empty, (s, i) => s.Apply(Change(i)))).Events;
        var loader = new MetadataLoader();
        loader.TryLoad(new(5, 0, 2, events[..3]), "old");
        loader.TryLoad(new(5, 0, 2, events[..1]), "new");
        loader.TryLoad(new(5, 1, 2, events[3..]), "old");
        Assert.Equal(0, loader.Image.Version);
        Assert.True(loader.TryLoad(new(5, 1, 2, events[1..]), "new"));
        Assert.Equal((5, 5), (loader.Image.Version, loader.Image.Topics.Count));
    }

    [Fact]
    public void A_topic_and_configs_that_many_requests_have_enlarged_fit_into_messages()
    {
        var id = new TopicId(2);
        var state = ClusterState.Empty.Apply(Change(0));
        foreach (var indexes in Enumerable.Range(1, 100_000).Chunk(10_000))
            state = state.Apply(new MetadataEvent.PartitionsAdded(id, [.. indexes.Select(i => PartitionImage.New(i, [new BrokerId(1)]))]));
        for (var i = 0; i < 140; i++)
            state = state.Apply(new MetadataEvent.ConfigChanged(
                ConfigResource.AllBrokers, ImmutableSortedDictionary<string, string?>.Empty.Add($"key{i}", new string('x', 32_000))));
        var loader = new MetadataLoader();
        // Earlier releases refuse a snapshot with more events than its version counts.
        Assert.InRange(ClusterSnapshot.Of(state).Parts().Sum(part => part.Events.Length), 2, state.Image.Version);
        foreach (var part in ClusterSnapshot.Of(state).Parts())
        {
            using var wire = new WireWriter();
            MetadataEvent.Codec.WriteAll(wire, part.Events);
            Assert.InRange(wire.Length, 1, 1 << 20);
            Assert.True(loader.TryLoad(part, "controller"));
        }
        Assert.Equal(state.Image.TopicsById[id].Partitions.AsEnumerable(), loader.Image.TopicsById[id].Partitions);
        Assert.Equal(state.Image.ConfigsOf(ConfigResource.AllBrokers), loader.Image.ConfigsOf(ConfigResource.AllBrokers));
    }

    [Fact]
    public void The_history_has_the_last_events_only()
    {
        var history = new MetadataHistory(3);
        history.Begin(10);
        for (var i = 0; i < 5; i++) history.Add(Change(i));
        Assert.Equal((12, 15), (history.Start, history.End));
        Assert.Null(history.Since(11));
        Assert.Null(history.Since(16));
        Assert.Equal(3, history.Since(12)!.Events.Length);
        Assert.Empty(history.Since(15)!.Events);
    }

    [Fact]
    public void Long_lists_of_events_are_split_into_messages()
    {
        ImmutableArray<MetadataEvent> events = [.. Enumerable.Range(0, 12_000).Select(Change)];
        var parts = MetadataEvents.Split(events);
        Assert.True(parts.Length > 1);
        Assert.Equal(events, parts.SelectMany(p => p));
        Assert.Empty(Assert.Single(MetadataEvents.Split([])));
    }

    /// <summary>Akka.Remote would drop a larger message each time, and no broker could start.</summary>
    [Fact]
    public void Few_events_with_long_values_are_split_too()
    {
        var configs = ImmutableSortedDictionary<string, string?>.Empty
            .Add("leader.replication.throttled.replicas", new string('x', 32_000));
        var parts = MetadataEvents.Split(
            [.. Enumerable.Range(0, 200).Select(i => new MetadataEvent.ConfigChanged(ConfigResource.Topic($"t{i}"), configs))]);
        Assert.All(parts, part => Assert.InRange(part.Length * 32_000, 1, 1 << 20));
    }

    /// <summary>If the controller fails between two entries of the journal, the topic must not be left without its configs.</summary>
    [Fact]
    public void A_new_topic_and_its_configs_are_not_split()
    {
        ImmutableArray<MetadataEvent> events =
        [
            Change(6_000), .. Enumerable.Range(0, 6_000).SelectMany(i => new[] { Change(i), Configured($"t{i}") }),
        ];
        var parts = MetadataEvents.Split(events);
        Assert.True(parts.Length > 1);
        Assert.All(parts, part => Assert.IsType<MetadataEvent.TopicCreated>(part[0]));

        static MetadataEvent Configured(string topic) => new MetadataEvent.ConfigChanged(
            ConfigResource.Topic(topic), ImmutableSortedDictionary<string, string?>.Empty.Add("retention.ms", "1"));
    }

    private static MetadataEvent Change(int i) => new MetadataEvent.TopicCreated(
        new TopicImage($"t{i}", new TopicId((UInt128)(i + 2)), [PartitionImage.New(0, [new BrokerId(1)])]));

    private static IEnumerable<object> Answer(MetadataHistory history, ClusterState state, long held) =>
        history.Since(held) is { } delta ? [delta] : ClusterSnapshot.Of(state).Parts().Cast<object>();
}
