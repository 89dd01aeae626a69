using ActorBroker.Client;
using ActorBroker.Streams.Tasks;
using Akka.Actor;

namespace ActorBroker.Streams.Running;

/// <summary>Answers the queries of other instances for the keys that this instance owns.</summary>
internal sealed class QueryActor : ReceiveActor
{
    /// <summary>An instance waits this long for an answer, and then asks the group for the owner again.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    private const int MaxOpenQueries = 10_000;

    private int _open;

    public QueryActor(IReadOnlyDictionary<string, StepRunner> runners)
    {
        Receive<Query>(query =>
        {
            var asker = Sender;
            if (_open >= MaxOpenQueries || query is not { Step: not null, Key: not null }
                || !runners.TryGetValue(query.Step, out var runner))
            {
                asker.Tell(new Answer(null));
                return;
            }
            _open++;
            ReadAsync(runner, query).PipeTo(Self, asker, slots => new Finished(slots), _ => new Finished(null));
        });
        Receive<Finished>(finished =>
        {
            _open--;
            Sender.Tell(new Answer(finished.Slots));
        });
    }

    private static async Task<StoredSlot[]?> ReadAsync(StepRunner runner, Query query)
    {
        using var limit = new CancellationTokenSource(Timeout);
        await Task.Yield(); // The store may wait for its disk.
        return await runner.QueryAsync(query.Partition, new RecordKey(query.Key), limit.Token).ConfigureAwait(false);
    }

    internal sealed record Query(string Step, int Partition, byte[] Key);

    /// <param name="Slots">The committed slots of the key, or null if this instance can't answer now.</param>
    internal sealed record Answer(StoredSlot[]? Slots);

    private sealed record Finished(StoredSlot[]? Slots) : INoSerializationVerificationNeeded;
}
