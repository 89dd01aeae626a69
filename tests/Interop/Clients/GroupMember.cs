namespace ActorBroker.Tests.Interop.Clients;

/// <summary>A member of a consumer group. Its events are collected in the background.</summary>
internal abstract class GroupMember : IAsyncDisposable
{
    private readonly Lock _lock = new();
    private readonly List<MemberEvent> _events = [];
    private IReadOnlyList<int> _assigned = [];
    private int _recordCount;

    public abstract string Name { get; }

    public abstract string Errors { get; }

    /// <summary>The member has ended: it has left, or its program has failed.</summary>
    public abstract bool HasEnded { get; }

    /// <summary>The partitions of the last assignment.</summary>
    public IReadOnlyList<int> Assigned
    {
        get { lock (_lock) return _assigned; }
    }

    public int RecordCount
    {
        get { lock (_lock) return _recordCount; }
    }

    public IReadOnlyList<MemberEvent> Events
    {
        get { lock (_lock) return [.. _events]; }
    }

    public IEnumerable<SeenRecord> Records => Events.Select(each => each.Record).OfType<SeenRecord>();

    /// <param name="client">The name of an <see cref="ExternalClient"/>, or <see cref="DotNetMember.Client"/>.</param>
    /// <param name="assignor">Null: the client's default; <c>consumer</c>: the protocol of KIP-848.</param>
    public static GroupMember Join(string client, string? assignor, string bootstrap, string topic, string group) =>
        client == DotNetMember.Client
            ? new DotNetMember(bootstrap, topic, group, assignor)
            : ((ClientProgram)ExternalClient.Named(client).OrSkip()).Join(bootstrap, topic, group, assignor);

    /// <summary>Lets the member leave the group, and waits for its end.</summary>
    public abstract Task LeaveAsync();

    public abstract ValueTask DisposeAsync();

    protected void Add(MemberEvent happened)
    {
        lock (_lock)
        {
            _events.Add(happened);
            if (happened.Assigned is { } partitions) _assigned = partitions;
            else _recordCount++;
        }
    }
}

/// <summary>A rebalance, or a record that the member has read.</summary>
/// <param name="At">Nanoseconds of the machine's monotonic clock.</param>
/// <param name="Assigned">All partitions that the member has after a rebalance; null for a record.</param>
internal sealed record MemberEvent(long At, IReadOnlyList<int>? Assigned, SeenRecord? Record);
