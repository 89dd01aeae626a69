using Akka;
using Akka.Actor;
using Akka.Streams;
using Akka.Streams.Dsl;

namespace ActorBroker.Persistence.Migration;

/// <summary>Sends requests to persistence plugins and runs their queries, each with the migration's timeout and cancellation.</summary>
internal sealed class PluginCalls(ActorSystem system, TimeSpan timeout, CancellationToken cancellation)
{
    private readonly IMaterializer _materializer = system.Materializer();

    public CancellationToken Cancellation => cancellation;

    /// <summary>Sends a request that has a single response.</summary>
    public async Task<object> AskAsync(IActorRef plugin, Func<IActorRef, object> request) =>
        (await AskAsync(plugin, request, isLast: static _ => true))[0];

    /// <summary>Sends a request, and collects the responses until <paramref name="isLast"/> says that they are complete.</summary>
    public async Task<List<object>> AskAsync(IActorRef plugin, Func<IActorRef, object> request, Func<List<object>, bool> isLast)
    {
        var responses = new TaskCompletionSource<List<object>>(TaskCreationOptions.RunContinuationsAsynchronously);
        var collector = system.ActorOf(Props.Create<Collector>(plugin, isLast, responses));
        try
        {
            plugin.Tell(request(collector), collector);
            return await responses.Task.WaitAsync(timeout, cancellation);
        }
        catch (TimeoutException e)
        {
            throw new TimeoutException($"Plugin '{plugin.Path.Name}' did not respond within {timeout}.", e);
        }
        finally
        {
            system.Stop(collector);
        }
    }

    public async Task<IReadOnlyList<T>> ListAsync<T>(Source<T, NotUsed> query) =>
        await Limit(query).RunWith(Sink.Seq<T>(), _materializer);

    /// <summary>Handles a query's results in pages, one page at a time, while the query reads ahead.</summary>
    public async Task ForEachPageAsync<T>(Source<T, NotUsed> query, int size, Func<IEnumerable<T>, Task> handle)
    {
        using var finished = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var pages = query.Grouped(size).Via(finished.Token.AsFlow<IEnumerable<T>>())
            .RunWith(Sink.Queue<IEnumerable<T>>().WithAttributes(Attributes.CreateInputBuffer(2, 2)), _materializer);
        try
        {
            while (await pages.PullAsync().WaitAsync(timeout, cancellation) is { HasValue: true } page) await handle(page.Value);
        }
        finally
        {
            await finished.CancelAsync();
        }
    }

    private Source<T, NotUsed> Limit<T>(Source<T, NotUsed> query) => query.IdleTimeout(timeout).Via(cancellation.AsFlow<T>());

    private sealed class Collector(IActorRef plugin, Func<List<object>, bool> isLast, TaskCompletionSource<List<object>> result)
        : UntypedActor
    {
        private readonly List<object> _responses = [];

        protected override void PreStart() => Context.Watch(plugin);

        protected override void OnReceive(object message)
        {
            if (result.Task.IsCompleted) return;
            if (message is Terminated)
            {
                result.SetException(new InvalidOperationException($"Plugin '{plugin.Path.Name}' has stopped. See the log for details."));
                return;
            }
            _responses.Add(message);
            if (isLast(_responses)) result.SetResult(_responses);
        }
    }
}
