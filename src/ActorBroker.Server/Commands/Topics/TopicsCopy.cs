using System.CommandLine;
using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Client.Producing;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Kinds;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Server.Commands;

/// <summary><c>topics copy</c> appends the records that a topic has now to another topic, with their bytes, timestamps and
/// partitions.</summary>
internal static class TopicsCopy
{
    /// <summary>The broker's limits decide which records are too large, so the producer's limit is that of a whole request.</summary>
    private const int MaxRecordBytes = 100 << 20;

    /// <summary>A new target gets these configs of the source, because they decide which records it accepts and keeps.</summary>
    private static readonly string[] Inherited =
    [
        "cleanup.policy", "retention.ms", "retention.bytes", "delete.retention.ms", "max.message.bytes", "compression.type",
        TopicConfigs.KeyIndex, TopicConfigs.CompactionStrategy,
    ];

    public static Command Create(CommandIo io)
    {
        var command = new ClusterVerb(io, "copy", "Copy records to another topic in the same cluster or a different one");
        var source = command.Argument<string>("SOURCE", "The topic to read");
        var target = command.Argument<string>("TARGET", "The topic to write to; it is created if it does not exist");
        var byKey = command.Switch("--by-key", "Partition records by key; required if the target has a different partition count");
        var servers = command.Flag<string?>("--to-bootstrap-server", "Bootstrap brokers for the target cluster", "HOST:PORT,...");
        var config = command.Flag<string?>("--to-command-config", "Client properties file for the target cluster", "FILE");
        return command.Runs(async (reading, output, cancellation) =>
        {
            var from = source.Value;
            var to = target.Value;
            await using var writing = command.ConnectToOther(servers.Value, config.Value) ?? command.Connect(command.Settings());
            var range = await TopicRange.OfAsync(reading, from, cancellation);
            await WarnOfOpenTransactionsAsync(io, range, cancellation);
            var partitions = await PrepareAsync(io, reading, from, writing, to, cancellation);
            if (partitions != range.Ends.Count && !byKey.Value)
                throw new UsageException(
                    $"Topic '{from}' has {Plural.Of(range.Ends.Count, "partition")}, but '{to}' has {partitions}. Use {byKey.Name} to "
                    + "repartition the records by key");

            // Records without a key stay together, so they keep their order too.
            var count = await CopyAsync(io, range, writing, record => record.To(to) with
            {
                Partition = byKey.Value && record.Key is not null ? null : record.Partition.Partition % partitions,
                TimestampMs = record.TimestampMs,
                // The conditions held in the source. The target has other offsets, and lacks what compaction has removed.
                Headers = Array.FindAll(
                    record.Headers, header => header.Key is not (KeyHeaders.ExpectedSequenceName or KeyHeaders.ExpectedOffsetName)),
            }, cancellation);
            output.Result(new { source = from, target = to, records = count }, $"Copied {Plural.Of(count, "record")} from {from} to {to}.");
        });
    }

    private static async Task WarnOfOpenTransactionsAsync(CommandIo io, TopicRange range, CancellationToken cancellation)
    {
        var ends = await OffsetQueries.ListAsync(
            range.Client, range.Ends.ToDictionary(end => end.Key, _ => OffsetQueries.Latest), cancellation);
        foreach (var (partition, end) in ends.Where(end => end.Value > range.Ends[end.Key]))
            io.Warn($"The copy of '{partition}' stops at offset {range.Ends[partition]}. Later records, up to offset {end}, were written "
                + "after the copy started or are blocked by an open transaction.");
    }

    /// <summary>Creates the target if it is missing, and checks that it keeps the records as they are.</summary>
    /// <returns>The number of the target's partitions.</returns>
    private static async Task<int> PrepareAsync(
        CommandIo io, KafkaClient reading, string from, KafkaClient writing, string to, CancellationToken cancellation)
    {
        var topics = new TopicAdmin(writing);
        var metadata = await topics.ListAsync([to], cancellation);
        if (from == to && metadata.Response.ClusterId == reading.Metadata.Response.ClusterId)
            throw new UsageException("The source and the target are the same topic");
        var source = reading.Metadata.RequireTopic(from);
        if (metadata.Topic(to) is null or { ErrorCode: ErrorCode.UnknownTopicOrPartition })
        {
            var own = await new ConfigAdmin(reading).OwnAsync(ConfigResourceType.Topic, [from], cancellation);
            var configs = (own.GetValueOrDefault(from) ?? []).Where(c => Inherited.Contains(c.Name));
            // The copy of a journal or a snapshot store can replace the original, so it needs the same protection.
            var isRestorable = Enum.IsDefined(source.Kind) && TopicKinds.Of(source.Kind).CopyTo.Allowed == Allowed.Owner;
            var request = new CreateTopicsRequest.Topic
            {
                Kind = isRestorable ? source.Kind : TopicKind.Plain,
                Owner = isRestorable ? source.Owner : "",
                Name = to,
                NumPartitions = TopicLookup.PartitionsOf(reading, from).Count,
                ReplicationFactor = -1,
                Configs =
                    [.. configs.Select(c => new CreateTopicsRequest.Config(c.Name, c.Value)), new("message.timestamp.type", "CreateTime")],
            };
            await topics.CreateAsync(request, cancellation);
            return request.NumPartitions;
        }
        var partitions = TopicLookup.PartitionsOf(writing, to).Count;
        await CheckKindAsync(writing, source, metadata.RequireTopic(to), cancellation);
        try
        {
            var configs = await new ConfigAdmin(writing).DescribeAsync(ConfigResourceType.Topic, to, cancellation);
            if (Array.Exists(configs, c => c is { Name: "message.timestamp.type", Value: "LogAppendTime" }))
                throw new UsageException(
                    $"Topic '{to}' would overwrite the record timestamps. Set its message.timestamp.type to CreateTime before copying");
            if (Array.Exists(configs, c => c.Name == "cleanup.policy" && c.Value?.Contains("compact", StringComparison.Ordinal) == true)
                && !KeepsSequences(configs)
                && KeepsSequences(await new ConfigAdmin(reading).DescribeAsync(ConfigResourceType.Topic, from, cancellation)))
                throw new UsageException(
                    $"Topic '{to}' would keep only one record per key. Set compaction.strategy=sequence to match '{from}'");
        }
        catch (KafkaException e) when (e.Code == ErrorCode.TopicAuthorizationFailed)
        {
            io.Warn($"Not authorized to describe the configs of topic '{to}'. If it uses message.timestamp.type=LogAppendTime, the record "
                + "timestamps will be overwritten.");
        }
        return partitions;
    }

    private static async Task CheckKindAsync(
        KafkaClient writing, MetadataResponse.Topic source, MetadataResponse.Topic target, CancellationToken cancellation)
    {
        if (ManagedTopics.ProblemWith(target, TopicOperation.CopyTo) is null) return;
        var isRestore = source.Kind == target.Kind && await new OwnedTopics(writing).IsEmptyAsync(target, cancellation);
        if (ManagedTopics.ProblemWith(target, TopicOperation.CopyTo, asOwner: isRestore) is { } problem) throw new UsageException(problem);
    }

    private static bool KeepsSequences(DescribeConfigsResponse.Config[] configs) =>
        Array.Exists(configs, c => c.Name == TopicConfigs.CompactionStrategy.Name && c.Value == "sequence");

    private static async Task<long> CopyAsync(
        CommandIo io, TopicRange range, KafkaClient writing, Func<ConsumedRecord, ProducerRecord> copy, CancellationToken cancellation)
    {
        var options = new ProducerOptions(writing.Options.Settings)
        {
            Acks = -1,
            Partitioner = null,
            MaxRequestBytes = MaxRecordBytes,
            AsOwner = true, // PrepareAsync has checked the target's kind.
        };
        await using var producer = new RecordProducer(writing, options);
        using var progress = new ProgressLine(io, "records");
        var size = range.Size;
        progress.Done = () => progress.Count / (double)size;
        await foreach (var record in range.ReadAsync(cancellation))
        {
            if (producer.Failure is not null) break;
            await producer.SendAsync(copy(record), cancellation);
            progress.Add((record.Key?.Length ?? 0) + (record.Value?.Length ?? 0));
        }
        await producer.FlushAsync(cancellation);
        return producer.Failure is { } failure
            ? throw new IOException(
                $"The copy failed after {Plural.Of(progress.Count - producer.FailedRecords, "record")}: {failure.Message}", failure)
            : progress.Count;
    }
}
