using System.Collections.Concurrent;
using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Server.Monitoring;

namespace ActorBroker.Server.Commands;

/// <summary>A topic or queue that has dead letters, or is configured to accept them.</summary>
/// <param name="Name">The name in the cluster.</param>
/// <param name="Queue">The queue, or null for a topic.</param>
/// <param name="Messages">The ready messages of a queue. Null for a topic, and if the queue can't be read.</param>
internal sealed record DeadLetterSource(string Name, DeadLetterQueue? Queue, long? Messages = null)
{
    /// <summary>Commands read this many topics or queues at the same time.</summary>
    private const int MaxParallel = 16;

    public string DisplayName => Queue?.DisplayName ?? Name;

    /// <summary>Returns all sources that the user may read, in the order of their names.</summary>
    /// <param name="warn">Must be thread-safe.</param>
    public static async Task<List<DeadLetterSource>> FindAsync(KafkaClient client, Action<string> warn, CancellationToken cancellation)
    {
        var topics = await new TopicAdmin(client).AllAsync(cancellation);
        var queues = (await new ExchangeAdmin(client).RoutesAsync(null, cancellation)).Queues.ToDictionary(queue => queue.Name);
        string[] names = [.. topics.Where(t => !t.IsInternal).Select(t => t.Name).OfType<string>()];
        HashSet<string> accepting = [.. await DeadLetterTopics.AcceptingAsync(client, names, cancellation)];
        var candidates = await LogRanges.WithoutEmptyAsync(client, topics.Where(t => !t.IsInternal), cancellation);
        ConcurrentBag<DeadLetterSource> found = [];
        await Parallel.ForEachAsync(names.Union(queues.Keys), InParallel(cancellation), async (name, token) =>
        {
            if (queues.TryGetValue(name, out var queue))
            {
                var deadLetters = new DeadLetterQueue(client, queue);
                var count = queue.Broker.IsNone ? Unknown(deadLetters, "it has no leader") : await CountAsync(deadLetters, token);
                if (count > 0 || accepting.Contains(name)) found.Add(new(name, deadLetters, count));
            }
            else if (accepting.Contains(name)
                || (candidates.Contains(name) && await DeadLetterTopics.HasDeadLettersAsync(client, name, warn, token)))
                found.Add(new(name, Queue: null));
        });
        return [.. found.OrderBy(source => source.Name, StringComparer.Ordinal)];

        async Task<long?> CountAsync(DeadLetterQueue queue, CancellationToken token)
        {
            try
            {
                return await queue.CountAsync(token);
            }
            catch (KafkaException e)
            {
                // A user who may not read a queue can't handle its dead letters either, so that needs no warning.
                return e.Code is ErrorCode.TopicAuthorizationFailed ? null : Unknown(queue, e.Message);
            }
        }

        long? Unknown(DeadLetterQueue queue, string why)
        {
            warn($"Could not check '{queue.DisplayName}' for dead letters: {why}");
            return null;
        }
    }

    /// <summary>Calls a function for each source, for several at a time, and returns the results in the order of the sources.</summary>
    public static async Task<T[]> ReadEachAsync<T>(
        List<DeadLetterSource> sources, Func<DeadLetterSource, CancellationToken, Task<T>> read, CancellationToken cancellation)
    {
        var results = new T[sources.Count];
        await Parallel.ForAsync(0, sources.Count, InParallel(cancellation), async (i, token) => results[i] = await read(sources[i], token));
        return results;
    }

    /// <summary>Returns a thread-safe function that writes a warning.</summary>
    public static Action<string> WarningsTo(CommandIo io)
    {
        var writing = new Lock();
        return text =>
        {
            lock (writing) io.Warn(text);
        };
    }

    private static ParallelOptions InParallel(CancellationToken cancellation) =>
        new() { MaxDegreeOfParallelism = MaxParallel, CancellationToken = cancellation };
}
