using System.Buffers;
using System.CommandLine;
using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Server.Management;
using ActorBroker.Server.Records;

namespace ActorBroker.Server.Commands;

/// <summary><c>dlq show</c> prints dead letters with their reasons.</summary>
internal static class DlqShow
{
    private const int DefaultValueBytes = 4096;

    private static readonly string[] Columns = ["PARTITION", "OFFSET", "FROM", "GROUP", "DELIVERIES", "KEY", "TIME", "REASON"];

    public static Command Create(CommandIo io)
    {
        var command = new ClusterVerb(io, "show", "Show the records in a dead-letter topic or queue and why they were dead-lettered");
        var flags = new DlqFilterFlags(command);
        var pending = command.Switch("--pending", "Omit dead letters that were redriven or discarded (queues contain only pending ones)");
        var values = command.Switch("--values", "Include record values");
        var maxValue = command.Flag<int?>(
            "--max-value-bytes", $"With --values: truncate each value to this size; default: {DefaultValueBytes}", "BYTES");
        var max = command.Flag<int>("--max-messages", "Show at most this many records", otherwise: () => 100);
        var decodeFlags = new DecodeFlags(io, command);
        var source = Names.One(command, "TOPIC", "The dead-letter topic or queue", "-t");
        var host = QueuesCommands.HostFlag(command);
        return command.Runs(async (client, output, cancellation) =>
        {
            if (maxValue.Value is not null && !values.Value) throw new UsageException($"{maxValue.Name} requires {values.Name}");
            if (maxValue.Value < 1) throw new UsageException($"{maxValue.Name} must be at least 1");
            using var decoding = decodeFlags.Open(client);
            var names = await RouteNames.ReadAsync(client, cancellation);
            var query = new Query(
                flags.Read(origin => names.Resolve(host.Value, origin)), Math.Max(max.Value, 1),
                values.Value ? maxValue.Value ?? DefaultValueBytes : 0);
            var queue = await DeadLetterQueue.ResolveAsync(client, names, host.Value, source.Required, cancellation);
            var deadLetters = queue is null
                ? await ReadAsync(client, source.Required, query, pending.Value, values.Value ? decoding : null, cancellation)
                : await ReadAsync(io, queue, query, cancellation);
            if (deadLetters.Count < query.MaxDeadLetters)
                DlqFilterFlags.CheckOffsets(io, query.Filter, deadLetters.Count, queue?.DisplayName ?? source.Required);
            if (output.IsJson) output.Json(deadLetters.Select(deadLetter => JsonOf(deadLetter, names, values.Value)));
            else if (!values.Value) output.Table(Columns, deadLetters.Select(deadLetter => RowOf(deadLetter, names)));
            else output.Table(
                [.. Columns, "VALUE"], deadLetters.Select(object?[] (deadLetter) => [.. RowOf(deadLetter, names), CellOf(deadLetter)]));
        });
    }

    private static async Task<List<StoredDeadLetter>> ReadAsync(
        CommandIo io, DeadLetterQueue queue, Query query, CancellationToken cancellation)
    {
        var request = queue.Request(query.Filter) with { MaxReturned = query.MaxDeadLetters, MaxValueBytes = query.MaxValueBytes };
        var scan = await queue.ScanAsync(request, cancellation);
        if (scan.DeadLetters.Length < query.MaxDeadLetters && queue.Shortfall(query.Filter, scan) is { } warning) io.Warn(warning);
        return [.. scan.DeadLetters.Select(StoredDeadLetter.Of)];
    }

    private static async Task<List<StoredDeadLetter>> ReadAsync(
        KafkaClient client, string topic, Query query, bool onlyPending, Decoding? decoding, CancellationToken cancellation)
    {
        // Reading all letters needs no permission for the group that stores the progress.
        var pending = onlyPending ? await TopicDeadLetters.OpenAsync(client, topic, cancellation) : null;
        var range = pending?.Log ?? await TopicRange.OfAsync(client, topic, cancellation);
        if (query.Filter.Offsets is { } offsets) range = Around(range, offsets);
        List<StoredDeadLetter> deadLetters = [];
        await foreach (var record in pending?.ReadPendingAsync(range, cancellation) ?? range.ReadAsync(cancellation))
        {
            var deadLetter = StoredDeadLetter.Of(record, query.MaxValueBytes);
            if (!query.Filter.Matches(deadLetter.Position, deadLetter.Info, deadLetter.Key, deadLetter.TimestampMs)) continue;
            if (decoding is not null) await decoding.LoadAsync(record, cancellation);
            var decoded = DecodedField.Of(decoding?.Decoder.Decode(record, isKey: false), query.MaxValueBytes);
            deadLetters.Add(deadLetter with { Decoded = decoded });
            if (deadLetters.Count >= query.MaxDeadLetters) break;
        }

        return deadLetters;
    }

    /// <summary>Returns the smallest part of a range that contains the offsets.</summary>
    private static TopicRange Around(TopicRange range, DeadLetterFilter.Position[] offsets)
    {
        var narrowed = range with { Starts = [], Ends = [] };
        foreach (var (partition, start) in range.Starts)
        {
            var inLog = offsets.Where(at => at.Partition == partition.Partition && at.Offset >= start && at.Offset < range.Ends[partition])
                .Select(at => at.Offset).ToList();
            if (inLog.Count == 0) continue;
            narrowed.Starts[partition] = inLog.Aggregate(Offset.Min);
            narrowed.Ends[partition] = inLog.Aggregate(Offset.Max) + 1;
        }

        return narrowed;
    }

    private static object?[] RowOf(StoredDeadLetter deadLetter, RouteNames names) =>
    [
        deadLetter.Position.Partition, deadLetter.Position.Offset.Value, OriginOf(deadLetter.Info, names), deadLetter.Info?.Group,
        deadLetter.Info?.DeliveryCount, ((RecordKey?)deadLetter.Key)?.ToString(), StoredDeadLetter.TimeOf(deadLetter.TimestampMs),
        deadLetter.Info switch
        {
            null or { Reason: DeadLetterReason.Unknown } => deadLetter.Info?.Message,
            { Message: null } info => DeadLetterInfo.NameOf(info.Reason),
            var info => $"{DeadLetterInfo.NameOf(info.Reason)}: {info.Message}",
        },
    ];

    private static Dictionary<string, object?> JsonOf(StoredDeadLetter deadLetter, RouteNames names, bool hasValue)
    {
        var json = Columns.Zip(RowOf(deadLetter, names))
            .ToDictionary(cell => JsonNamingPolicy.CamelCase.ConvertName(cell.First), cell => cell.Second);
        json["origin"] = deadLetter.Info?.Topic;
        if (!hasValue) return json;
        var (text, isBase64) = TextOf(deadLetter);
        json[isBase64 ? "valueBase64" : "value"] = text;
        json["size"] = deadLetter.Value is null ? null : deadLetter.ValueBytes;
        json["isTruncated"] = IsTruncated(deadLetter);
        if (deadLetter.Decoded is { } decoded) json["decoded"] = decoded;
        return json;
    }

    private static string CellOf(StoredDeadLetter deadLetter)
    {
        if (deadLetter.Decoded is { } decoded) return decoded.Text + (decoded.IsTruncated ? "..." : "");
        var (text, isBase64) = TextOf(deadLetter);
        return (isBase64 ? "base64:" : "") + text + (IsTruncated(deadLetter) ? $"... ({deadLetter.ValueBytes} bytes)" : "");
    }

    private static bool IsTruncated(StoredDeadLetter deadLetter) => deadLetter.Value?.Length < deadLetter.ValueBytes;

    private static (string? Text, bool IsBase64) TextOf(StoredDeadLetter deadLetter)
    {
        if (deadLetter.Value is not { } value) return (null, false);
        var text = value.AsSpan();
        // The truncation may have split the last character, which does not make the value binary.
        if (IsTruncated(deadLetter) && Rune.DecodeLastFromUtf8(text, out _, out var split) is OperationStatus.NeedMoreData)
            text = text[..^split];
        return Utf8.IsValid(text) ? (Encoding.UTF8.GetString(text), false) : (Convert.ToBase64String(value), true);
    }

    private static string? OriginOf(DeadLetterInfo? info, RouteNames names)
    {
        var origin = info?.Topic is { } topic ? names.Display(topic) : null;
        return info?.Offset is null ? origin : $"{origin}-{info.Partition}@{info.Offset}";
    }

    /// <param name="MaxValueBytes">0 if the values are not wanted.</param>
    private sealed record Query(DeadLetterFilter Filter, int MaxDeadLetters, int MaxValueBytes);
}
