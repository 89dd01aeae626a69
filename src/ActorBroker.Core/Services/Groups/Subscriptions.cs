namespace ActorBroker.Core.Groups;

/// <summary>The topics to which the members of a group subscribe.</summary>
/// <param name="Topics">The topics, or null if the broker can't read the subscriptions, so that any topic may be subscribed.</param>
internal readonly record struct Subscriptions(IReadOnlySet<string>? Topics)
{
    public static readonly Subscriptions Unknown = new(null);
    public static readonly Subscriptions None = new(new HashSet<string>());

    public bool Include(string topic) => Topics is null || Topics.Contains(topic);
}
