using System.Globalization;
using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;

namespace ActorBroker.Server.Commands;

/// <summary>What <c>consume</c> reads, and when it ends.</summary>
/// <param name="StartAt">The value of --offset. With null the consumer starts at the committed offset, or as auto.offset.reset
/// says.</param>
/// <param name="Key">The key of the records to print, or null to print all records.</param>
internal sealed record ConsumeRequest(
    string[] Topics, string? Include, int? Partition, string? StartAt, byte[]? Key, long MaxMessages, long? TimeoutMs,
    ConsumerOptions Options)
{
    /// <summary>The value of --from-time, or null.</summary>
    public long? FromTimeMs { get; init; }

    /// <summary>True if the group assigns the partitions.</summary>
    public bool Subscribes => Include is not null || (Options.GroupId is not null && Partition is null);

    public bool Matches(ConsumedRecord record) => Key is null || (record.Key is { } key && key.AsSpan().SequenceEqual(Key));

    /// <exception cref="UsageException">The flags contradict each other.</exception>
    public void Validate()
    {
        if (Topics.Length == 0 == Include is null) throw new UsageException("Specify either topics or --include");
        if (Include is not null && Options.GroupId is null) throw new UsageException("--include requires --group");
        if (StartAt is not null && Options.GroupId is not null && Partition is null)
            throw new UsageException("--offset requires --partition when used with --group");
        if (FromTimeMs is not null && Subscribes)
            throw new UsageException("--from-time requires --partition when used with --group. To reposition a whole group, use: groups "
                + "reset-offsets --to-datetime");
        if (StartAt is not (null or "earliest" or "latest")
            && !long.TryParse(StartAt, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out _))
            throw new UsageException($"--offset: invalid value '{StartAt}'. Expected a number, earliest or latest");
    }

    /// <summary>Returns the first offset of each partition, for a consumer that does not subscribe.</summary>
    public async Task<Dictionary<TopicPartition, Offset>> StartsAsync(KafkaClient client, CancellationToken cancellation)
    {
        List<TopicPartition> partitions = [.. Topics.Distinct().SelectMany(topic => TopicLookup.PartitionsOf(client, topic, Partition))];
        if (FromTimeMs is { } timeMs)
            return await (await TopicRange.OfAsync(client, partitions, Options, cancellation)).OffsetsAtAsync(timeMs, cancellation);
        if (StartAt is null) return partitions.ToDictionary(p => p, _ => Offset.None);
        // For earliest and latest, the number stays 0.
        _ = long.TryParse(StartAt, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number);
        var log = await TopicRange.OfAsync(client, partitions, Options, cancellation);

        // Below the log start, a consumer would by default continue at the end.
        return partitions.ToDictionary(
            p => p,
            p => new Offset(Math.Max(log.Starts[p].Value, StartAt == "latest" || number < 0 ? log.Ends[p].Value + number : number)));
    }
}
