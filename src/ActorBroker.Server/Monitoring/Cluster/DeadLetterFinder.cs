using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Server.Commands;

namespace ActorBroker.Server.Monitoring;

/// <summary>Finds the dead-letter topics in repeated readings. No config marks those of applications, so each topic is examined once, when
/// it first has records. This class is not thread-safe.</summary>
/// <param name="warn">Gets the reason why a topic can't be examined.</param>
internal sealed class DeadLetterFinder(KafkaClient client, Action<string> warn)
{
    private readonly Dictionary<TopicId, bool> _hasDeadLetters = [];

    /// <param name="maxTime">After this time, the remaining topics are left for the next reading.</param>
    /// <returns>The dead-letter topics, and the topics that are not examined yet.</returns>
    public async Task<(HashSet<string> Found, HashSet<string> Unknown)> FindAsync(
        LogRanges logs, TimeSpan maxTime, CancellationToken cancellation)
    {
        foreach (var gone in _hasDeadLetters.Keys.Except(logs.Topics.Values.Select(topic => topic.TopicId)).ToList())
            _hasDeadLetters.Remove(gone);

        // AMQP applications also use dead letters for delays and retries, so those in a queue count as its backlog instead.
        var candidates = logs.Topics.Values.Where(topic => !topic.IsInternal && topic.Kind != TopicKind.Queue)
            .Where(topic => logs.RangesOf(topic).Any(log => log?.Start < log?.End)).ToList();
        if (candidates.Count == 0) return ([], []);

        // A request to a leader that does not respond would be retried until the whole reading times out.
        var unexamined = candidates
            .Where(topic => !_hasDeadLetters.ContainsKey(topic.TopicId) && logs.RangesOf(topic).All(log => log is not null));
        var started = client.Options.Time.GetTimestamp();
        foreach (var topic in unexamined.ToList())
        {
            var isKnown = true;
            var hasDeadLetters = await DeadLetterTopics.HasDeadLettersAsync(client, topic.Name!, reason =>
            {
                isKnown = false;
                warn(reason);
            }, cancellation);
            if (isKnown) _hasDeadLetters[topic.TopicId] = hasDeadLetters;
            if (client.Options.Time.GetElapsedTime(started) >= maxTime) break;
        }
        HashSet<string> found =
        [
            .. await DeadLetterTopics.AcceptingAsync(client, [.. candidates.Select(topic => topic.Name!)], cancellation),
            .. candidates.Where(topic => _hasDeadLetters.GetValueOrDefault(topic.TopicId)).Select(topic => topic.Name!),
        ];
        var unknown = candidates.Where(topic => !_hasDeadLetters.ContainsKey(topic.TopicId)).Select(topic => topic.Name!);
        return (found, [.. unknown.Except(found)]);
    }
}
