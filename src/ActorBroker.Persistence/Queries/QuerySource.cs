using Akka;
using Akka.Streams;
using Akka.Streams.Dsl;
using Akka.Util;

namespace ActorBroker.Persistence.Queries;

/// <summary>One run of a query. It has one caller at a time.</summary>
internal interface IQueryReader<T> : IDisposable
{
    /// <returns>The next results, which may be empty, or null if the query is complete.</returns>
    Task<IReadOnlyList<T>?> ReadAsync(CancellationToken cancellation);
}

/// <summary>Makes streams of readers.</summary>
internal static class QuerySource
{
    /// <summary>A stream that reads only on demand, and disposes its reader however it ends.</summary>
    /// <param name="create">Called for each run of the stream.</param>
    public static Source<T, NotUsed> Of<T>(Func<IQueryReader<T>> create) => Source
        .UnfoldResourceAsync(() => Task.FromResult(new Run<T>(create())), static run => run.ReadAsync(), static run => run.CloseAsync())
        // The stage's own attributes give it an actor on another dispatcher, and the buffer behind that would hold 16 responses.
        .WithAttributes(Attributes.CreateName("actorBrokerQuery"))
        .SelectMany(static results => results);

    /// <summary>Reads one element ahead, so that a stream completes after its last element without further demand.</summary>
    public static Source<T, NotUsed> ReadAhead<T>(this Source<T, NotUsed> source) => source.Buffer(1, OverflowStrategy.Backpressure);

    private sealed class Run<T>(IQueryReader<T> reader) : IDisposable
    {
        private readonly CancellationTokenSource _closing = new();
        private Task _reading = Task.CompletedTask;
        private Task<Done>? _closed;

        public Task<Option<IReadOnlyList<T>>> ReadAsync()
        {
            // A reader may decode a megabyte before its first await, which must not hold up the stream's actor.
            var reading = Task.Run(async () =>
                await reader.ReadAsync(_closing.Token) is { } results ? Option<IReadOnlyList<T>>.Create(results) : default);
            _reading = reading;
            return reading;
        }

        public Task<Done> CloseAsync() => _closed ??= Task.Run(async () =>
        {
            await _closing.CancelAsync();
            await _reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // The stream has got its failure, or has ended.
            reader.Dispose();
            Dispose();
            return Done.Instance;
        });

        public void Dispose() => _closing.Dispose();
    }
}
