using System.Collections.Immutable;
using System.Globalization;
using ActorBroker.Core.Balancing;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core.Controller;

/// <summary>Throttles moves, and ends the throttles together with the moves. (Kafka leaves that to kafka-reassign-partitions
/// --verify.)</summary>
internal static class ThrottleRules
{
    private static readonly string[] Lists = [ThrottledReplicas.OfLeaders, ThrottledReplicas.OfFollowers];
    private static readonly string[] Rates = [ThrottledReplicas.LeaderRate, ThrottledReplicas.FollowerRate];

    /// <summary>The configs that limit what each broker sends and receives for these moves.</summary>
    /// <remarks>The topics come first: while a topic names throttled replicas, the end of another move does not remove the rates.</remarks>
    public static ImmutableArray<ConfigChange> For(IEnumerable<ReplicaMove> moves, long bytesPerSecond)
    {
        var copying = moves.Where(move => !move.Added.IsEmpty).ToList();
        var rate = bytesPerSecond.ToString(CultureInfo.InvariantCulture);
        return
        [
            .. copying.GroupBy(move => move.Partition.Topic, StringComparer.Ordinal).Select(topic => new ConfigChange(
                ConfigResource.Topic(topic.Key),
                [List(ThrottledReplicas.OfLeaders, topic, m => m.From), List(ThrottledReplicas.OfFollowers, topic, m => m.Added)],
                Replace: false)),
            .. copying.SelectMany(move => move.From.Concat(move.To)).Distinct().Select(broker => new ConfigChange(
                ConfigResource.Broker(broker), [.. Rates.Select(key => new ConfigEdit(key, ConfigOperation.Set, rate))], Replace: false)),
        ];

        static ConfigEdit List(string key, IEnumerable<ReplicaMove> topic, Func<ReplicaMove, IEnumerable<BrokerId>> brokers) => new(
            key, ConfigOperation.Append,
            string.Join(',', topic.SelectMany(brokers, (move, broker) => ThrottledReplicas.Pair(move.Partition.Partition, broker))));
    }

    /// <summary>If a decision ends moves, removes their replicas from the lists of throttled replicas. After the last move, removes the
    /// rates from the brokers too.</summary>
    internal static Decision AfterMoves(MetadataImage image, Decision decision)
    {
        var ended = decision.Events.OfType<MetadataEvent.PartitionsChanged>()
            .Select(e => (image.TopicsById.GetValueOrDefault(e.Topic)?.Name, Partitions: Ended(image, e))).ToList();
        if (ended.TrueForAll(e => e.Partitions.Count == 0)) return decision;

        var after = decision.Events.Aggregate(image, (i, e) => i.Apply(e));
        var events = decision.Events.ToBuilder();
        foreach (var (topic, partitions) in ended)
        {
            if (partitions.Count == 0 || after.Topic(topic!) is null) continue;
            var resource = ConfigResource.Topic(topic!);
            Add(resource, Changes(after.ConfigsOf(resource), partitions));
        }
        if (after.Topics.Values.Any(t => t.Partitions.Any(p => p.IsMoving) || IsThrottled(after, t)))
            return decision with { Events = events.DrainToImmutable() };
        foreach (var (resource, configs) in after.Configs.Where(c => c.Key.Type == ConfigResourceType.Broker)
            .OrderBy(c => c.Key.Name, StringComparer.Ordinal))
            Add(resource, Rates.Where(configs.ContainsKey).ToImmutableSortedDictionary(rate => rate, _ => (string?)null));
        return decision with { Events = events.DrainToImmutable() };

        void Add(ConfigResource resource, ImmutableSortedDictionary<string, string?> changes)
        {
            if (changes.IsEmpty) return;
            var change = new MetadataEvent.ConfigChanged(resource, changes);
            after = after.Apply(change);
            events.Add(change);
        }
    }

    private static HashSet<int> Ended(MetadataImage image, MetadataEvent.PartitionsChanged changed)
    {
        var before = image.TopicsById.GetValueOrDefault(changed.Topic)?.Partitions ?? [];
        return [.. changed.Partitions.Where(p => !p.IsMoving && p.Index < before.Length && before[p.Index].IsMoving)
            .Select(p => p.Index)];
    }

    private static ImmutableSortedDictionary<string, string?> Changes(
        ImmutableSortedDictionary<string, string> configs, HashSet<int> ended)
    {
        var changes = ImmutableSortedDictionary.CreateBuilder<string, string?>();
        foreach (var list in Lists)
            if (configs.TryGetValue(list, out var text)
                && ThrottledReplicas.Without(text, ended.Contains) is var left && left != text) changes.Add(list, left);
        return changes.ToImmutable();
    }

    private static bool IsThrottled(MetadataImage image, TopicImage topic)
    {
        var configs = image.ConfigsOf(ConfigResource.Topic(topic.Name));
        return Lists.Any(list => configs.TryGetValue(list, out var text) && text.Length > 0);
    }
}
