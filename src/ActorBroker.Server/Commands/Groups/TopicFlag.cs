using System.Globalization;
using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Protocol;

namespace ActorBroker.Server.Commands;

/// <summary>The flag <c>--topic</c> of commands that change single partitions: <c>orders</c>, or <c>orders:0,2</c>.</summary>
internal sealed class TopicFlag(Verb command)
{
    private readonly Flag<string[]> _option = command.Flag<string[]>(
        "--topic, -t", "TOPIC, or TOPIC:0,2 for specific partitions; may be repeated");

    public bool IsGiven => _option.Value.Length > 0;

    /// <exception cref="UsageException">The text is wrong, or a partition does not exist.</exception>
    /// <exception cref="KafkaException">A topic does not exist.</exception>
    public Task<List<TopicPartition>> PartitionsAsync(KafkaClient client, CancellationToken cancellation) =>
        RequireAsync(client, _option.Name, [.. _option.Value.Select(Parse)], cancellation);

    /// <summary>Checks that the partitions exist.</summary>
    /// <param name="flag">The flag that names them, for the error message.</param>
    /// <param name="wanted">Topics, each with partitions, or with null for all.</param>
    /// <exception cref="UsageException">A partition does not exist.</exception>
    /// <exception cref="KafkaException">A topic does not exist.</exception>
    public static async Task<List<TopicPartition>> RequireAsync(
        KafkaClient client, string flag, List<(string Topic, int[]? Partitions)> wanted, CancellationToken cancellation)
    {
        var metadata = await new TopicAdmin(client).ListAsync([.. wanted.Select(w => w.Topic).Distinct()], cancellation);
        var found = new List<TopicPartition>();
        foreach (var (topic, partitions) in wanted)
        {
            var all = metadata.RequireTopic(topic).Partitions.Select(p => p.Index).ToHashSet();
            foreach (var partition in partitions ?? [.. all])
                found.Add(all.Contains(partition)
                    ? new(topic, partition)
                    : throw new UsageException($"{flag}: topic '{topic}' has no partition {partition}"));
        }
        return [.. found.Distinct()];
    }

    private (string Topic, int[]? Partitions) Parse(string text)
    {
        if (text.Split(':', 2) is not [var topic, var partitions]) return (text, null);
        return (topic, Array.ConvertAll(partitions.Split(','), partition =>
            int.TryParse(partition, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
                ? number
                : throw new UsageException($"{_option.Name}: invalid partition '{partition}' for topic '{topic}'")));
    }
}
