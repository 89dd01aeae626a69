namespace ActorBroker.Tests.Broker.Kinds;

/// <summary>The real owner of a topic, with state that an administrator could destroy.</summary>
/// <remarks>A test calls <see cref="CreateAsync"/> once, and then <see cref="AddStateAsync"/> and <see cref="VerifyAsync"/> in
/// turn.</remarks>
internal abstract class TopicOwner(KindsBroker broker) : IAsyncDisposable
{
    /// <summary>The name of each owner: the queue, the exchange, the sink, or the entity.</summary>
    public const string Name = "owner";

    /// <summary>The value of the records that the administrator writes. Owners that accept such records ignore them.</summary>
    public const string Foreign = "foreign";

    /// <summary>The topic that the administrator attacks.</summary>
    public abstract string Topic { get; }

    protected KindsBroker Broker => broker;

    /// <summary>The values of the records that the owner has written.</summary>
    protected List<string> Written { get; } = [];

    public abstract Task CreateAsync();

    /// <summary>Adds state that exists only in the topic, such as a message that is not consumed yet.</summary>
    public abstract Task AddStateAsync();

    /// <summary>Fails if the owner has lost or repeated anything, or can't continue.</summary>
    public abstract Task VerifyAsync();

    /// <summary>Closes the owner's connections before the broker stops.</summary>
    public virtual Task DisconnectAsync() => Task.CompletedTask;

    public async ValueTask DisposeAsync() => await DisconnectAsync();

    protected string NextValue()
    {
        Written.Add($"value-{Written.Count}");
        return Written[^1];
    }

    /// <summary>Waits until the values include the last one that was written, and compares all of them.</summary>
    protected async Task ExpectWrittenAsync(Func<Task<IEnumerable<string?>>> read)
    {
        List<string?> found = [];
        await UntilAsync(async () => (found = [.. await read()]).Contains(Written[^1]));
        Assert.Equal(Written, found.Where(value => value?.StartsWith("value-", StringComparison.Ordinal) == true));
    }
}
