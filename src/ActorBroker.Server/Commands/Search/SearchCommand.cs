using System.CommandLine;
using System.Globalization;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol.Records;
using ActorBroker.Server.Records;
using ActorBroker.Server.Schemas;

namespace ActorBroker.Server.Commands;

/// <summary><c>search</c> finds records by their keys, values or headers, in all partitions of a topic.</summary>
internal static class SearchCommand
{
    /// <summary>A line shows this much of a key or a value. The JSON has all bytes.</summary>
    private const int MaxShownBytes = 4_096;

    public static Command Create(CommandIo io)
    {
        var command = new ClusterVerb(io, "search", "Find records by text, regular expression or JSON path");
        var topic = command.Argument<string>("TOPIC", "The topic to search");
        var text = command.Argument<string?>(
            "TEXT", "The text to find; a number also matches a big-endian integer. Omit it to match any value", ArgumentArity.ZeroOrOne);
        var mode = command.Flag("--match", "How to match TEXT; regex uses RE2 syntax", otherwise: () => MatchMode.Contains);
        var part = command.Flag("--in", "The part of the record to search", otherwise: () => RecordPart.Anywhere);
        var path = command.Flag<string?>("--json-path", "Search only the values at this JSON path, such as $.order.id or $..sku", "PATH");
        var ignoresCase = command.Switch("--ignore-case, -i", "Ignore case when matching");
        var partition = command.Flag<int?>("--partition", "Search only this partition");
        var from = command.Flag(
            "--from", "Where to start: an offset, per-partition offsets such as 0:15,1:7, or a time (UTC by default)", "START",
            () => "earliest");
        var to = command.Flag("--to", "Where to stop (exclusive); accepts the same formats as --from", "END", () => "latest");
        var includesLate = command.Switch(
            "--include-late",
            "If --to is a time, read each partition to the end in order to find records written long after their timestamps");
        var maxMatches = command.Flag<long?>("--max-messages", "Stop after this many matches");
        var maxBytes = command.Flag("--max-bytes", "Stop after reading this many bytes", otherwise: () => 10L << 30);
        var decodeFlags = new DecodeFlags(io, command);
        return command.Runs(async (client, output, cancellation) =>
        {
            if (maxMatches.Value < 1 || maxBytes.Value < 1) throw new UsageException("--max-messages and --max-bytes must be at least 1");
            try
            {
                var query = new SearchQuery(
                    topic.Value, new(text.Value ?? "", mode.Value, part.Value, path.Value, ignoresCase.Value), partition.Value,
                    ScanBound.Parse(from.Name, from.Value), ScanBound.Parse(to.Name, to.Value), maxMatches.Value ?? long.MaxValue,
                    maxBytes.Value, includesLate.Value);
                using var decoding = decodeFlags.Open(client);
                var search = await RecordSearch.OpenAsync(client, query, decoding?.Decoder, cancellation);
                decoding?.Warn = search.Warn; // A record that was not decoded may be a missed match.
                return await RunAsync(io, output, search, decoding?.Decoder, cancellation);
            }
            catch (FormatException e)
            {
                throw new UsageException(e.Message);
            }
        });
    }

    private static async Task<int> RunAsync(
        CommandIo io, Output output, RecordSearch search, SchemaDecoder? schemas, CancellationToken cancellation)
    {
        using (var progress = new ProgressLine(io, "records", isShown: true) { Done = () => search.Done })
        {
            while (search.State is SearchState.Running)
            {
                await search.StepAsync(record => Print(record, progress), cancellation);
                progress.Set(search.Records, search.Bytes);
            }
        }
        foreach (var warning in search.Warnings) io.Warn(warning);
        if (!output.IsJson) io.Error.WriteLine($"{search.Matches} {(search.Matches == 1 ? "match" : "matches")} in "
            + $"{Plural.Of(search.Records, "record")} ({ByteSize.Text(search.Bytes)})");
        if (search.MayMissLate)
            io.Warn("Records that were written long after their timestamps may be missing. To find them, rerun the search from its "
                + "original starting point with --include-late");
        if (search.State is not SearchState.Complete)
            io.Warn($"The search stopped at {(search.State is SearchState.MatchLimit ? "--max-messages" : "--max-bytes")}. "
                + $"To continue, use --from {search.Next}");
        return search.Warnings.Count > 0 || search.State is SearchState.ByteLimit ? ExitCode.Failed : ExitCode.Ok;

        void Print(ConsumedRecord record, ProgressLine progress)
        {
            if (io.OutIsTerminal) progress.Erase();
            if (output.IsJson) output.Json(RecordPrinter.ToJson(record, schemas));
            else output.Line(LineOf(record, schemas));
        }
    }

    private static string LineOf(ConsumedRecord record, SchemaDecoder? schemas)
    {
        var time = RecordView.TimeOf(record.TimestampMs).ToString("yyyy-MM-ddTHH:mm:ss.fffZ", CultureInfo.InvariantCulture);
        var headers = string.Join(',', record.Headers.Select(header => $"{header.Key}={TextOf(header.Value)}"));
        var key = TextOf(schemas?.Decode(record, isKey: true)?.Json ?? record.Key);
        var value = TextOf(schemas?.Decode(record, isKey: false)?.Json ?? record.Value);
        return $"{record.Partition}@{record.Offset}\t{time}\t{key}\t{value}\t{headers}".TrimEnd('\t');

        string TextOf(byte[]? bytes) => RecordDecoders.BuiltIn.Detect(record.Partition.Topic, bytes, MaxShownBytes) is not { } form ? "null"
            : $"{(form.Format is "json" or "text" ? "" : $"{form.Format}:")}{form.Text}{(form.IsTruncated ? "..." : "")}";
    }
}
