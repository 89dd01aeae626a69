using System.CommandLine;
using System.Globalization;
using ActorBroker.Client.Consuming;
using ActorBroker.Journal.Directories;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Inspection;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Server.Commands.Dumping;

/// <summary><c>log export-quarantine</c> lists quarantines, or prints their records as <c>consume</c> does. It only reads files.</summary>
internal sealed class LogExportQuarantine(CommandIo io, Output output, RecordPrinter printer)
{
    public static Command Create(CommandIo io)
    {
        var command = new Verb("export-quarantine",
            "List the quarantined data in a data directory, or print a topic's quarantined records");
        var data = command.Flag<string>("--data", "The broker's data directory; the broker can be running", "DIR", required: true);
        var partition = command.Flag<int?>("--partition", "Limit to this partition; default: all");
        var property = command.Flag<string[]>("--property", "Output property, such as print.key=true; see 'consume'", "KEY=VALUE");
        var json = command.Switch("--json", "Write a line of JSON for each record, with binary data in base64");
        var topic = Names.OneOrNone(command, "TOPIC", "The topic to export; omit it to list all quarantined data");
        return command.Runs(() =>
        {
            if (topic.Optional is null && partition.Value is not null) throw new UsageException("--partition requires a topic");
            if (!Directory.Exists(data.Value)) throw new UsageException($"{data.Value}: no such directory");
            var all = QuarantineDump.FindAll(PhysicalFileSystem.Instance, data.Value).ToList();
            if (all.Count == 0 && !File.Exists(Path.Combine(data.Value, MetaProperties.FileName)))
                throw new UsageException($"'{data.Value}' is not a data directory: {MetaProperties.FileName} is missing");
            if (topic.Optional is not { } name) return List(new(io, json.Value), all);
            var index = partition.Value;
            var selected = all.Where(each => each.Partition.Topic == name && (index is null || each.Partition.Partition == index)).ToList();
            if (selected.Count == 0)
                throw new InvalidDataException(
                    $"'{data.Value}' contains no quarantined records for '{(index is null ? name : $"{name}-{index}")}'.");
            var buffered = new BufferedStream(io.Out, 64 << 10); // Disposing it would close standard output.
            try
            {
                var export = new LogExportQuarantine(
                    io, new(io with { Out = buffered }, json.Value), new(buffered, new(KeyValues.Of(property))));
                var isComplete = true;
                foreach (var quarantine in selected) isComplete &= export.Write(quarantine);
                return isComplete ? ExitCode.Ok : ExitCode.Failed;
            }
            finally
            {
                buffered.Flush();
            }
        });
    }

    private static int List(Output output, IEnumerable<QuarantineDump> quarantines)
    {
        output.Rows(["Topic", "Partition", "Time", "FirstOffset", "LastOffset", "Bytes"], quarantines.Select(RowOf));
        return ExitCode.Ok;
    }

    private static object?[] RowOf(QuarantineDump quarantine)
    {
        long? first = null;
        long? last = null;
        foreach (var (_, batch) in quarantine.Batches().Where(each => each.Batch.IsValid))
        {
            first ??= batch.Header.BaseOffset.Value;
            last = batch.Header.LastOffset.Value;
        }
        return [quarantine.Partition.Topic, quarantine.Partition.Partition, TimeOf(quarantine), first, last, quarantine.SizeBytes];
    }

    private static string TimeOf(QuarantineDump quarantine) =>
        RecordView.TimeOf(quarantine.TimeMs).ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    /// <returns>False if corrupt data was skipped.</returns>
    private bool Write(QuarantineDump quarantine)
    {
        var outcomes = new TransactionOutcomes(quarantine.Batches().Select(each => each.Batch));
        var time = TimeOf(quarantine);
        var isComplete = true;
        foreach (var (file, batch) in quarantine.Batches())
        {
            if (batch.IsValid && batch.Header.Attributes.IsControl) continue;
            if (batch.IsValid && TryWrite(quarantine.Partition, batch, outcomes.Of(batch.Header), time)) continue;
            io.Warn($"Skipped corrupt data at position {batch.Position} of '{file}'.");
            isComplete = false;
        }
        return isComplete;
    }

    private bool TryWrite(TopicPartition partition, DumpedBatch batch, string? transaction, string quarantinedAt)
    {
        try
        {
            using var records = RecordBatchReader.Open(batch.Bytes, BatchPrinter.MaxDecompressedBytes);
            foreach (var record in records)
                Write(ConsumedRecord.Copy(partition, record, batch.Header.Attributes.TimestampType), transaction, quarantinedAt);
            return true;
        }
        catch (RecordFormatException)
        {
            return false;
        }
    }

    private void Write(ConsumedRecord record, string? transaction, string quarantinedAt)
    {
        if (!output.IsJson)
        {
            printer.Write(record, transaction is null or TransactionOutcomes.Committed ? null : $"Transaction:{transaction}");
            return;
        }
        var fields = RecordPrinter.ToJson(record);
        if (transaction is not null) fields["transaction"] = transaction;
        fields["quarantinedAt"] = quarantinedAt;
        output.Json(fields);
    }
}
