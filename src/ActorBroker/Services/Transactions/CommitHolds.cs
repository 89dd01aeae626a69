using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using Akka.Actor;
using static ActorBroker.Transactions.TransactionMessages;

namespace ActorBroker.Transactions;

/// <summary>Runs work while no transaction in the cluster commits. Thread-safe, but overlapping calls fail.</summary>
internal sealed class CommitHolds(Func<UInt128> newId)
{
    /// <summary>This is also how long a commit that is stuck can delay the others.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    /// <summary>Finds the <see cref="TransactionCoordinators"/> of any broker. The module sets it when it starts.</summary>
    public Func<BrokerId, ICanTell?> BrokerAt { get; set; } = _ => null;

    /// <param name="image">Names the coordinators. The caller must check afterward that they haven't been replaced.</param>
    /// <exception cref="IOException">A transaction may have committed during the work, or the work was not started.</exception>
    public async Task<T> RunAsync<T>(MetadataImage image, Func<Task<T>> work)
    {
        var id = (long)newId();
        var coordinators = image.Topic(TopicImage.TransactionState)?.Partitions ?? [];
        T result;
        bool wasHeld;
        try
        {
            if (!await AskAllAsync(releases: false).ConfigureAwait(false))
                throw new IOException("A transaction coordinator is unavailable, or is still committing a transaction.");
            result = await work().ConfigureAwait(false);
        }
        finally
        {
            wasHeld = await AskAllAsync(releases: true).ConfigureAwait(false);
        }
        return wasHeld ? result : throw new IOException("A transaction coordinator resumed its commits too early.");

        async Task<bool> AskAllAsync(bool releases)
        {
            var answers = coordinators.Select(each => AskAsync(each.Leader, new(each.Index, each.LeaderEpoch, id, releases)));
            return Array.TrueForAll(await Task.WhenAll(answers).ConfigureAwait(false), isHeld => isHeld);
        }
    }

    private async Task<bool> AskAsync(BrokerId leader, HoldCommits hold)
    {
        try
        {
            return !leader.IsNone && BrokerAt(leader) is { } broker
                && (await broker.Ask<CommitsHeld>(hold, Timeout).ConfigureAwait(false)).IsHeld;
        }
        catch (AskTimeoutException)
        {
            return false;
        }
    }
}
