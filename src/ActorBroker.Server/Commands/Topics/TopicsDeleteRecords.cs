using System.CommandLine;
using ActorBroker.Client;
using ActorBroker.Client.Admin;
using ActorBroker.Client.Connections;
using ActorBroker.Protocol;

namespace ActorBroker.Server.Commands;

/// <summary><c>topics delete-records</c>, like kafka-delete-records. Without <c>--execute</c> it says what would be lost.</summary>
internal static class TopicsDeleteRecords
{
    private static readonly string[] Columns = ["TOPIC", "PARTITION", "START-OFFSET", "NEW-START-OFFSET", "RECORDS"];

    public static Command Create(CommandIo io)
    {
        var command = new ClusterVerb(io, "delete-records", "Delete a topic's oldest records, or preview what would be deleted");
        var partition = command.Flag<int?>("--partition", "Limit to this partition; default: all");
        var all = command.Switch("--all", "Delete all records");
        var offset = command.Flag<long?>("--before-offset", "Delete the records below this offset", "OFFSET");
        var time = command.Flag<string?>(
            "--before-time", "Delete up to the first record at or after this time, such as 2026-01-31T12:00:00; UTC by default", "TIME");
        var file = command.Flag<string?>("--offset-json-file",
            "JSON file of partitions and offsets, in the kafka-delete-records format", "FILE");
        var execute = command.Switch("--execute", "Delete the records; this cannot be undone");
        var kafkaLines = KafkaScripts.Lines(command);
        var topic = Names.OneOrNone(command, "TOPIC", "The topic name");
        return command.Runs(async (client, output, cancellation) =>
        {
            bool[] choices = [all.Value, offset.Value is not null, time.Value is not null, file.Value is not null];
            if (choices.Count(isGiven => isGiven) != 1 || topic.Optional is null == file.Value is null)
                throw new UsageException(
                    $"Specify either a topic with {all.Name}, {offset.Name} or {time.Name}, or {file.Name} on its own");
            if (file.Value is not null && partition.Value is not null) throw new UsageException($"{partition.Name} requires a topic");
            if (offset.Value < 0) throw new UsageException($"{offset.Name} must be at least 0");
            var plan = file.Value is { } path
                ? await PlanAsync(client, DeletionJson.Read(path), cancellation)
                : await PlanAsync(client, topic.Required, partition.Value, offset.Value, TimeFlag.MillisecondsOf(time), cancellation);
            if (execute.Value) return await DeleteAsync(io, client, output, plan, kafkaLines.Value, cancellation);
            await DescribeAsync(io, client, output, plan, cancellation);
            return ExitCode.Ok;
        });
    }

    private static async Task<List<RecordDeletion>> PlanAsync(
        KafkaClient client, Dictionary<TopicPartition, Offset> before, CancellationToken cancellation)
    {
        foreach (var topic in before.Keys.GroupBy(partition => partition.Topic))
        {
            await RecordDeletion.CheckTopicAsync(client, topic.Key, cancellation);
            foreach (var partition in topic) TopicLookup.PartitionsOf(client, topic.Key, partition.Partition);
        }

        return RecordDeletion.Plan(await RecordDeletion.LogsAsync(client, [.. before.Keys], cancellation), before);
    }

    /// <summary>Plans the deletion below an offset or a time, or of all records if both are null.</summary>
    private static async Task<List<RecordDeletion>> PlanAsync(
        KafkaClient client, string topic, int? partition, long? offset, long? timeMs, CancellationToken cancellation)
    {
        await RecordDeletion.CheckTopicAsync(client, topic, cancellation);
        var logs = await RecordDeletion.LogsAsync(client, TopicLookup.PartitionsOf(client, topic, partition), cancellation);
        var before = timeMs is { } ms
            ? await logs.OffsetsAtAsync(ms, cancellation)
            : logs.Ends.ToDictionary(end => end.Key, end => offset is { } given ? new Offset(given) : end.Value);
        return RecordDeletion.Plan(logs, before);
    }

    private static async Task DescribeAsync(
        CommandIo io, KafkaClient client, Output output, List<RecordDeletion> plan, CancellationToken cancellation)
    {
        var (unread, warning) = await UnreadRecords.FindAsync(client, plan, cancellation);
        if (warning is not null) io.Warn(warning);
        var rows = plan.ConvertAll(Row.Of);
        var records = plan.Sum(deletion => deletion.Records);
        if (output.IsJson)
        {
            output.Json(new Report(IsDryRun: true, records, rows, unread, IsUnreadPartial: warning is not null));
            return;
        }

        output.Table(Columns, rows.Select(row => row.Cells()));
        foreach (var reader in unread)
            output.Line($"Records in this range that {reader.Kind} '{reader.Name}' has not read yet: {reader.Records}.");
        output.Line($"{Plural.Of(records, "record")} would be lost.");
        io.Warn("Nothing was changed. Add --execute to delete these records.");
    }

    /// <summary>It does not look for readers, because a coordinator that is down must not delay freeing a full disk.</summary>
    private static async Task<int> DeleteAsync(
        CommandIo io, KafkaClient client, Output output, List<RecordDeletion> plan, bool hasKafkaLines, CancellationToken cancellation)
    {
        var results = await new TopicAdmin(client).DeleteRecordsAsync(plan.ToDictionary(d => d.Partition, d => d.NewStart), cancellation);
        var rows = plan.ConvertAll(deletion => results[deletion.Partition] switch
        {
            { ErrorCode: ErrorCode.None } result => Row.Of(deletion with { NewStart = Offset.Max(deletion.Start, result.LowWatermark) }),
            // After a timeout, the records may be gone or not.
            var result => Row.Of(deletion) with { NewStartOffset = null, Records = null, Error = ErrorTexts.NameOf(result.ErrorCode) },
        });
        var records = rows.Sum(row => row.Records ?? 0);
        if (output.IsJson) output.Json(new Report(IsDryRun: false, records, rows, Unread: null, IsUnreadPartial: null));
        else if (hasKafkaLines) WriteKafkaLines(output, rows);
        else
        {
            output.Table(Columns, rows.Select(row => row.Cells()));
            output.Line($"Deleted {Plural.Of(records, "record")}.");
        }

        var failures = results.Where(result => result.Value.ErrorCode != ErrorCode.None).ToList();
        foreach (var (partition, result) in failures)
            io.Fail($"Failed to delete records from partition '{partition}': {ErrorTexts.SentenceOf(result.ErrorCode)}");
        return failures.Count == 0 ? ExitCode.Ok : ExitCode.Failed;
    }

    private static void WriteKafkaLines(Output output, List<Row> rows)
    {
        output.Line("Executing records delete operation");
        output.Line("Records delete operation completed:");
        foreach (var row in rows)
        {
            var result = row.Error is null ? $"low_watermark: {row.NewStartOffset}" : $"error: {row.Error}";
            output.Line($"partition: {row.Topic}-{row.Partition}\t{result}");
        }
    }

    /// <summary>The JSON result. Only a dry run knows the readers.</summary>
    private sealed record Report(bool IsDryRun, long Records, List<Row> Partitions, List<UnreadRecords>? Unread, bool? IsUnreadPartial);

    private sealed record Row(string Topic, int Partition, long StartOffset, long? NewStartOffset, long? Records, string? Error)
    {
        public static Row Of(RecordDeletion deletion) => new(
            deletion.Partition.Topic, deletion.Partition.Partition, deletion.Start.Value, deletion.NewStart.Value, deletion.Records, null);

        public object?[] Cells() => [Topic, Partition, StartOffset, NewStartOffset, Records];
    }
}
