namespace ActorBroker.Tests.Interop.Clients;

/// <summary>Checks what the members of a group have read.</summary>
internal static class GroupReading
{
    /// <summary>Fails if a member reads a record again, or after another member has read from the same partition, although the member had
    /// no rebalance in between. So also the records of a key are read in their order.</summary>
    /// <remarks>Members with @platformatic/kafka 1.35 are not checked, because the library fetches during its rebalances. It delivers the
    /// response to a fetch after it has given up the partition. When it gets a partition, it resets all positions to the committed offsets,
    /// which are older than the positions while a commit is in flight.</remarks>
    public static void AssertOneReaderBetweenRebalances(IEnumerable<GroupMember> members)
    {
        var others = members.Where(member => !member.Name.StartsWith(ExternalClient.Platformatic.Name, StringComparison.Ordinal));
        var faults = WithoutRebalance(others).ToList();
        Assert.True(faults.Count == 0, string.Join('\n', faults));
    }

    /// <summary>The longest time between two records that members read from the same partition.</summary>
    public static TimeSpan LongestPause(IEnumerable<GroupMember> members) => members.SelectMany(member => member.Events)
        .Where(each => each.Record is not null).GroupBy(each => each.Record!.Partition, each => each.At)
        .Select(partition => partition.Order().ToList())
        .Max(times => TimeSpan.FromMicroseconds(times.Zip(times.Skip(1), (one, next) => next - one).Max() / 1000));

    private static IEnumerable<string> WithoutRebalance(IEnumerable<GroupMember> members)
    {
        var rebalanced = new Dictionary<GroupMember, long>();
        var last = new Dictionary<int, (GroupMember Member, long Offset)>();
        var lastOf = new Dictionary<(GroupMember, int), long>();
        var events = members.SelectMany(member => member.Events, (member, happened) => (Member: member, Happened: happened));
        foreach (var (member, happened) in events.OrderBy(each => each.Happened.At))
        {
            if (happened.Record is not { } record)
            {
                rebalanced[member] = happened.At;
                continue;
            }
            if (lastOf.TryGetValue((member, record.Partition), out var before) && before > rebalanced.GetValueOrDefault(member)
                && last[record.Partition] is var (reader, offset) && (reader != member || offset >= record.Offset))
                yield return $"{member.Name} reads {record.Offset} of partition {record.Partition} after {reader.Name} has read {offset}";
            last[record.Partition] = (member, record.Offset);
            lastOf[(member, record.Partition)] = happened.At;
        }
    }
}
