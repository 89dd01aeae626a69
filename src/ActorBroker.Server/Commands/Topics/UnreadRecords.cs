using System.Collections.Concurrent;
using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Protocol;

namespace ActorBroker.Server.Commands;

/// <summary>The records that one group, sink or exchange would lose by a deletion. The property names are JSON fields.</summary>
/// <param name="Kind"><c>group</c>, or the kind of a position's owner, such as <c>sink</c>.</param>
internal sealed record UnreadRecords(string Kind, string Name, long Records)
{
    private const int MaxParallel = 16;

    /// <summary>Finds the readers that have an offset in one of the topics, and have not reached the new log start.</summary>
    /// <returns>The readers, and a warning if some may be missing.</returns>
    public static async Task<(List<UnreadRecords> Readers, string? Warning)> FindAsync(
        KafkaClient client, List<RecordDeletion> plan, CancellationToken cancellation)
    {
        ConcurrentBag<UnreadRecords> readers = [];
        string? failure = null;
        if (plan.Exists(deletion => deletion.Records > 0))
        {
            await TryAsync(AddGroupsAsync);
            foreach (var topic in plan.Select(deletion => deletion.Partition.Topic).Distinct()) await TryAsync(() => AddOwnersAsync(topic));
        }

        var warning = failure is null ? null : $"Other consumers may have unread records, but their offsets could not be read: {failure}";
        return ([.. readers.OrderByDescending(reader => reader.Records).ThenBy(reader => reader.Name, StringComparer.Ordinal)], warning);

        async Task AddGroupsAsync()
        {
            var groups = await new GroupAdmin(client).ListAsync(cancellation);
            var parallel = new ParallelOptions { MaxDegreeOfParallelism = MaxParallel, CancellationToken = cancellation };
            await Parallel.ForEachAsync(groups, parallel, async (group, token) => await TryAsync(
                async () => Add("group", group.GroupId, await ShareGroupOffsets.FetchAsync(new(client, group.GroupId), null, token))));
        }

        async Task AddOwnersAsync(string topic)
        {
            var (positions, isComplete) = await new PositionAdmin(client).ListAsync(topic, TimeSpan.Zero, cancellation);
            if (!isComplete) failure = "a coordinator is still loading";
            foreach (var owner in positions.GroupBy(position => (position.Kind, position.Owner)))
                Add(
                    $"{owner.Key.Kind}".ToLowerInvariant(), owner.Key.Owner,
                    owner.ToDictionary(position => new TopicPartition(position.Topic, position.Partition), position => position.Offset));
        }

        void Add(string kind, string name, Dictionary<TopicPartition, Offset> offsets)
        {
            // A reader of the topic that has no offset in a partition has read nothing there.
            var topics = offsets.Keys.Select(partition => partition.Topic).ToHashSet();
            var records = plan.Where(deletion => topics.Contains(deletion.Partition.Topic))
                .Sum(deletion => deletion.UnreadAt(offsets.TryGetValue(deletion.Partition, out var offset) ? offset : null));
            if (records > 0) readers.Add(new(kind, name, records));
        }

        async Task TryAsync(Func<Task> read)
        {
            try
            {
                await read();
            }
            catch (Exception e) when (e is KafkaException or IOException or TimeoutException)
            {
                failure = e.Message; // The other readers are still worth reporting.
            }
        }
    }
}
