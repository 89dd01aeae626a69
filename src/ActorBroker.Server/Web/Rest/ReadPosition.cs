using System.Globalization;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Server.Commands;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Server.Web.Rest;

/// <summary>The parameter <c>from</c>: where reading starts. <c>earliest</c>, <c>latest</c>, a time as ISO 8601, or offsets by partition
/// such as <c>0:15,1:7</c>.</summary>
internal static class ReadPosition
{
    /// <summary>The first offset for each partition that is read.</summary>
    /// <param name="partition">The partition, or null for all partitions or those that <paramref name="from"/> names.</param>
    /// <exception cref="BadHttpRequestException">The text is none of these, or it has no offset of
    /// <paramref name="partition"/>.</exception>
    /// <exception cref="Client.KafkaException">There is no such topic or partition.</exception>
    public static async Task<Dictionary<TopicPartition, Offset>> FindAsync(
        KafkaClient client, string topic, int? partition, string from, CancellationToken cancellation)
    {
        var offsets = Parse(topic, from);
        var timestamp = offsets is null ? TimestampOf(from) : 0;
        var metadata = await Retry.RunAsync(client.Options, token => client.RefreshAsync([topic], token), cancellation);
        var all = metadata.RequireTopic(topic).Partitions.Select(p => new TopicPartition(topic, p.Index)).ToList();
        var partitions = partition is { } only ? [new(topic, only)] : offsets?.Keys.ToList() ?? all;
        if (partitions.FindIndex(p => !all.Contains(p)) is >= 0 and var missing)
            throw new Client.KafkaException(ErrorCode.UnknownTopicOrPartition, $"{topic} has no partition {partitions[missing].Partition}");
        if (offsets is not null)
            return partitions.ToDictionary(p => p, p => offsets.TryGetValue(p, out var offset) ? offset
                : throw new BadHttpRequestException($"from: '{from}' has no offset of partition {p.Partition}"));
        var found = await OffsetQueries.ListAsync(
            client, partitions.ToDictionary(p => p, _ => timestamp), cancellation, IsolationLevel.ReadCommitted);
        // These partitions have no record that is so new.
        var later = found.Where(f => f.Value.IsNone).ToDictionary(f => f.Key, _ => OffsetQueries.Latest);
        foreach (var (end, offset) in await OffsetQueries.ListAsync(client, later, cancellation, IsolationLevel.ReadCommitted))
            found[end] = offset;
        return found;
    }

    private static long TimestampOf(string from) => from switch
    {
        "earliest" => OffsetQueries.Earliest,
        "latest" => OffsetQueries.Latest,
        _ when OffsetTarget.TryParseTime(from, out var time) => time.ToUnixTimeMilliseconds(),
        _ => throw new BadHttpRequestException($"from: '{from}' is neither earliest nor latest nor a time nor offsets such as 0:15,1:7"),
    };

    /// <summary>Returns the value of <c>from</c> that continues at these positions.</summary>
    public static string Next(IEnumerable<KeyValuePair<TopicPartition, Offset>> positions) =>
        string.Join(',', positions.OrderBy(p => p.Key.Partition).Select(p => $"{p.Key.Partition}:{p.Value.Value}"));

    private static Dictionary<TopicPartition, Offset>? Parse(string topic, string from)
    {
        var offsets = new Dictionary<TopicPartition, Offset>();
        foreach (var part in from.Split(','))
        {
            if (part.Split(':') is not [var partition, var offset]
                || !int.TryParse(partition, NumberStyles.None, CultureInfo.InvariantCulture, out var index)
                || !long.TryParse(offset, NumberStyles.None, CultureInfo.InvariantCulture, out var value)) return null;
            offsets[new(topic, index)] = new(value);
        }
        return offsets;
    }
}
