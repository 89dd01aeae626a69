using System.Text.RegularExpressions;
using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Assignors;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Client.Consuming;

/// <summary>The work that the classic protocol leaves to the clients: each member finds its topics, and the group's leader assigns the
/// partitions.</summary>
internal sealed class ClassicAssignment(KafkaClient client, Subscription subscription, IReadOnlyList<IAssignor> assignors)
{
    private readonly Regex? _pattern = subscription.Pattern is { } pattern ? Parse(pattern) : null;
    private List<AssignableTopic> _topics = [];
    private long _foundAt;

    /// <summary>Returns the subscription for each assignor of the member.</summary>
    public async Task<JoinGroupRequest.Protocol[]> SubscribeAsync(CancellationToken cancellation)
    {
        _topics = await FindOwnAsync(cancellation);
        var bytes = ConsumerProtocol.WriteSubscription(
            [.. subscription.Topics.Union(_topics.Select(topic => topic.Name))], [], generation: -1);
        return [.. assignors.Select(assignor => new JoinGroupRequest.Protocol(assignor.Name, bytes))];
    }

    /// <summary>Kafka's coordinator does not watch the topics of a classic group, so a member starts the rebalance after a
    /// change.</summary>
    public async Task<bool> HaveTopicsChangedAsync(CancellationToken cancellation)
    {
        var isWaiting = _topics.Count < Math.Max(1, subscription.Topics.Count);
        if (!isWaiting && client.Options.Time.GetElapsedTime(_foundAt) < client.Options.MaxMetadataAge) return false;
        return !(await FindOwnAsync(cancellation)).SequenceEqual(_topics);
    }

    public async Task<SyncGroupRequest.MemberAssignment[]> AssignAsync(JoinGroupResponse joined, CancellationToken cancellation)
    {
        var assignor = assignors.First(known => known.Name == joined.ProtocolName);
        var members = Array.ConvertAll(
            joined.Members, m => ConsumerProtocol.ReadSubscription(m.MemberId, m.GroupInstanceId, m.Metadata, assignor.IsCooperative));
        var topics = await FindAsync([.. members.SelectMany(member => member.Topics).Distinct()], cancellation);
        return [.. assignor.Assign(topics, members).Select(
            each => new SyncGroupRequest.MemberAssignment(each.Key, ConsumerProtocol.WriteAssignment(each.Value)))];
    }

    private static Regex Parse(string pattern)
    {
        try
        {
            return new($"^(?:{pattern})$", RegexOptions.NonBacktracking);
        }
        catch (Exception e) when (e is ArgumentException or NotSupportedException)
        {
            throw new ClientConfigException($"Invalid topic pattern '{pattern}': {e.Message}");
        }
    }

    private async Task<List<AssignableTopic>> FindOwnAsync(CancellationToken cancellation)
    {
        var topics = await FindAsync(_pattern is null ? subscription.Topics : null, cancellation);
        _foundAt = client.Options.Time.GetTimestamp();
        return topics.FindAll(topic => _pattern?.IsMatch(topic.Name) != false);
    }

    /// <param name="names">The topics to find, or null for all topics except the internal topics.</param>
    private async Task<List<AssignableTopic>> FindAsync(IReadOnlyCollection<string>? names, CancellationToken cancellation) =>
    [
        .. (await client.RefreshAsync(names, cancellation)).Response.Topics
            .Where(topic => topic.ErrorCode == ErrorCode.None && (names is not null || !topic.IsInternal))
            .Select(topic => new AssignableTopic(topic.Name!, topic.Partitions.Length))
                .OrderBy(topic => topic.Name, StringComparer.Ordinal),
    ];
}
