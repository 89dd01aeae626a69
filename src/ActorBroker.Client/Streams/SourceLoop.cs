using ActorBroker.Client.Hosting;
using Akka;
using Akka.Actor;
using Akka.Streams.Dsl;
using Akka.Util;

namespace ActorBroker.Client.Streams;

/// <summary>A loop that reads the next record when the stream asks for one.</summary>
/// <remarks><c>Source.From</c> can't be used: a stream with it never ends if its actor system stops while the loop waits for a record (Akka
/// 1.5.75).
/// </remarks>
internal sealed class SourceLoop<T> : IAsyncDisposable
{
    private readonly Lock _lock = new();
    private readonly CancellationTokenSource _closing = new();
    private readonly RunningSources _running;
    private readonly IAsyncEnumerator<T> _records;
    private Task<Option<T>> _next = Task.FromResult(Option<T>.None);
    private volatile Task? _closed;

    private SourceLoop(RunningSources running, Func<CancellationToken, IAsyncEnumerable<T>> read)
    {
        _running = running;
        _records = read(_closing.Token).GetAsyncEnumerator(_closing.Token);
        if (!running.TryAdd(this)) _closed = Task.CompletedTask;
    }

    /// <param name="read">Starts the loop of one run of the source. The token is cancelled at its end.</param>
    public static Source<T, NotUsed> ToSource(ActorSystem system, Func<CancellationToken, IAsyncEnumerable<T>> read) =>
        Source.UnfoldResourceAsync(
            () => Task.FromResult(new SourceLoop<T>(SystemClient.Get(system).Sources, read)), static loop => loop.ReadAsync(),
            static async loop =>
            {
                await loop.DisposeAsync().ConfigureAwait(false);
                return Done.Instance;
            });

    /// <summary>Closes the loop. Both the stream and the coordinated shutdown may call this method.</summary>
    public ValueTask DisposeAsync()
    {
        lock (_lock) return new(_closed ??= Task.Run(CloseAsync));
    }

    private async Task<Option<T>> ReadAsync()
    {
        lock (_lock)
            if (_closed is null) _next = NextAsync();
        await ((Task)_next).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // The next await throws its exception.
        // A source that the shutdown has closed does not complete, because the stream would assume that it has seen the whole topic.
        return await (_closed is null ? _next : new TaskCompletionSource<Option<T>>().Task).ConfigureAwait(false);
    }

    private async Task<Option<T>> NextAsync() => await _records.MoveNextAsync().ConfigureAwait(false) ? _records.Current : Option<T>.None;

    private async Task CloseAsync()
    {
        Task next;
        lock (_lock) next = _next; // The lock also waits until _closed is set, so the read does not report its cancellation.
        try
        {
            await _closing.CancelAsync().ConfigureAwait(false);
            await next.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // The stream has got its exception, or is ending.
            await _records.DisposeAsync().ConfigureAwait(false);
        }
        finally
        {
            _running.Remove(this);
            _closing.Dispose();
        }
    }
}
