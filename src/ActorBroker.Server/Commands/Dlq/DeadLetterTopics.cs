using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Core.Configs;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Server.Commands;

/// <summary>Recognizes dead-letter topics, for <c>dlq</c> and for the dashboard.</summary>
internal static class DeadLetterTopics
{
    /// <summary>Returns those of the topics to which share groups may send dead letters.</summary>
    public static async Task<List<string>> AcceptingAsync(KafkaClient client, string[] topics, CancellationToken cancellation)
    {
        var configs = await new ConfigAdmin(client).OwnAsync(ConfigResourceType.Topic, topics, cancellation);
        return [.. topics.Where(
            topic => configs.GetValueOrDefault(topic)
                ?.Exists(c => c.Name == TopicConfigs.AcceptsDeadLetters.Name && c.Value == "true") is true)];
    }

    /// <summary>No config marks the dead-letter topics of programs. So this method reads the first and the last batch of one partition with
    /// records, which keeps its cost independent of a topic's size.</summary>
    public static async Task<bool> HasDeadLettersAsync(
        KafkaClient client, string topic, Action<string> warn, CancellationToken cancellation)
    {
        try
        {
            var partitions = TopicLookup.PartitionsOf(client, topic);
            var led = partitions.FindAll(p => !client.Metadata.LeaderOf(p).IsNone);
            var range = await TopicRange.OfAsync(client, led, new(), cancellation);
            foreach (var partition in led.Where(p => range.Starts[p] < range.Ends[p]).Take(1))
                foreach (var offset in new[] { range.Starts[partition], range.Ends[partition] + -1 }.Distinct())
                {
                    using var batch = await RecordTimes.FetchAsync(client, partition, offset, maxBytes: 1, cancellation);
                    if (batch?.MoveNext() == true && DeadLetterInfo.IsDeadLetter(batch.Current)) return true;
                }
            if (range.Size == 0 && led.Count < partitions.Count) warn(
                $"Could not check '{topic}' for dead letters: a partition has no leader");
        }
        catch (Exception e) when (e is KafkaException or CorruptRecordException)
        {
            // A user who may not read a topic can't handle its dead letters either, so that needs no warning.
            if (e is not KafkaException { Code: ErrorCode.TopicAuthorizationFailed })
                warn($"Could not check '{topic}' for dead letters: {e.Message}");
        }
        return false;
    }
}
