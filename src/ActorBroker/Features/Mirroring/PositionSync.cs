using ActorBroker.Core.Metadata;
using ActorBroker.Core.Mirroring;
using ActorBroker.Mirroring.Source;
using ActorBroker.Protocol;

namespace ActorBroker.Mirroring;

/// <summary>Copies the positions of the source's queues, exchanges and share groups once. Like a group's offset, a position is capped at
/// what has arrived.</summary>
/// <param name="topics">The topics that follow their source, by name.</param>
/// <param name="ends">The high watermarks of their partitions, except those whose leaders have not responded.</param>
internal sealed class PositionSync(
    SourceExports source, MirroredPositions store, IReadOnlyDictionary<string, MirroredTopic> topics,
    IReadOnlyDictionary<TopicPartition, Offset> ends)
{
    private const int ConcurrentOwners = 16;

    private readonly ILookup<TopicId, string> _names = topics.ToLookup(each => each.Value.SourceId, each => each.Key);

    /// <param name="owned">The topics of queues and exchanges.</param>
    public async Task RunAsync(IEnumerable<string> owned, List<string> shareGroups, Findings findings, CancellationToken cancellation)
    {
        (string? Group, string? Topic)[] owners =
        [
            .. owned.Where(topics.ContainsKey).Select((string?, string?) (topic) => (null, topic)),
            .. shareGroups.Select((string?, string?) (group) => (group, null)),
        ];
        foreach (var some in owners.Chunk(ConcurrentOwners))
        {
            var problems = await Task.WhenAll(some.Select(each => CopyAsync(each.Group, each.Topic, cancellation))).ConfigureAwait(false);
            foreach (var (owner, problem) in some.Zip(problems))
                if (problem is not null) findings.Add(owner.Topic, problem);
        }
    }

    /// <returns>The problem, or null.</returns>
    private async Task<string?> CopyAsync(string? group, string? owned, CancellationToken cancellation)
    {
        try
        {
            var id = owned is null ? TopicId.None : topics[owned].SourceId;
            foreach (var position in await source.PositionsAsync(group, id, cancellation).ConfigureAwait(false))
            {
                var name = _names[position.Key.Topic].FirstOrDefault();
                if (name is not null && ends.TryGetValue(new(name, position.Key.Partition), out var end))
                    await store.StoreAsync(position, topics[name], end, cancellation).ConfigureAwait(false);
            }
            return null;
        }
        catch (Exception e) when (SourceCluster.IsFailure(e))
        {
            return $"Can't copy the positions {(group is null ? $"in topic '{owned}'" : $"of share group '{group}'")}: {e.Message}";
        }
    }
}
