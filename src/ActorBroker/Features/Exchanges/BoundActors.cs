using ActorBroker.Client;
using ActorBroker.Protocol.Exchanges;
using Akka.Actor;

namespace ActorBroker.Exchanges;

/// <summary>Sends records to the actors that are bound to an exchange, and waits for their answers. Not thread-safe.</summary>
/// <param name="system">The actor system of the bound actors.</param>
internal sealed class BoundActors(ActorSystem system) : IDisposable
{
    private static readonly TimeSpan FindTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Also ends the wait for late answers. <c>Ask</c> gets no timeout, because an actor's own failure can be an
    /// <see cref="AskTimeoutException"/> too.</summary>
    private readonly CancellationTokenSource _waiting = new();
    private readonly Dictionary<string, IActorRef> _found = new(StringComparer.Ordinal);

    public void Dispose()
    {
        _waiting.Cancel();
        _waiting.Dispose();
    }

    /// <summary>Sends the records in order, and waits until all have an answer.</summary>
    /// <returns>The records that an actor has refused with a <see cref="Status.Failure"/>.</returns>
    /// <exception cref="TimeoutException">An actor does not exist, or does not answer.</exception>
    public async Task<List<(string Path, Record<byte[]> Record, Exception Why)>> DeliverAsync(
        List<(string Path, Record<byte[]> Record)> records)
    {
        foreach (var (path, _) in records) await FindAsync(path).ConfigureAwait(false);
        return await AnsweredAsync(
            [.. records.Select(
                each => (each.Path, each.Record, _found[each.Path].Ask<object>(each.Record, Timeout.InfiniteTimeSpan, _waiting.Token)))])
            .ConfigureAwait(false);
    }

    private async Task FindAsync(string path)
    {
        if (_found.ContainsKey(path)) return;
        // An older controller may have accepted such a binding. The exchange waits as for any other actor that does not exist.
        if (!Exchange.IsLocalActor(path)) throw new TimeoutException($"{path} is no actor in the broker's actor system");
        try
        {
            _found[path] = await system.ActorSelection(path).ResolveOne(FindTimeout, _waiting.Token).ConfigureAwait(false);
        }
        catch (ActorNotFoundException e)
        {
            throw new TimeoutException($"there is no actor {path}", e);
        }
    }

    private async Task<List<(string Path, Record<byte[]> Record, Exception Why)>> AnsweredAsync(
        List<(string, Record<byte[]>, Task<object>)> sent)
    {
        var refused = new List<(string, Record<byte[]>, Exception)>();
        _waiting.CancelAfter(AnswerTimeout);
        foreach (var (path, record, answer) in sent)
        {
            try
            {
                await answer.ConfigureAwait(false);
            }
            catch (OperationCanceledException e) when (answer.IsCanceled)
            {
                throw new TimeoutException($"{path} does not answer", e);
            }
            catch (Exception e) // Akka throws the cause of a Status.Failure.
            {
                refused.Add((path, record, e));
            }
        }
        _waiting.CancelAfter(Timeout.InfiniteTimeSpan);
        return refused;
    }
}
