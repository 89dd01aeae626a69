using System.CommandLine;
using ActorBroker.Client;
using ActorBroker.Client.Producing;
using ActorBroker.Protocol;

namespace ActorBroker.Server.Commands;

/// <summary><c>produce</c>, like kafka-console-producer: each line of standard input or of a file becomes a record.</summary>
internal static class ProduceCommand
{
    public static Command Create(CommandIo io)
    {
        var command = new ClusterVerb(io, "produce", "Send lines to a topic");
        var file = command.Flag<string?>("--file, -f", "Read lines from this file instead of standard input", "FILE");
        var partition = command.Flag<int?>("--partition", "Send all records to this partition");
        var keySeparator = command.Flag<string?>("--key-separator", "Lines have a key, this separator and a value");
        var property = command.Flag<string[]>(
            "--property, --reader-property",
            "How to parse lines: parse.key, key.separator, parse.headers, headers.delimiter, headers.separator, "
            + "headers.key.separator, null.marker, ignore.error",
            "KEY=VALUE");
        var producerProperty = command.Flag<string[]>(
            "--producer-property", "A setting of Kafka's producer, such as acks=1; may be repeated", "KEY=VALUE");
        var acks = command.Flag<string?>("--acks, --request-required-acks", "0, 1 or all");
        acks.AcceptOnlyFromAmong("all", "1", "0", "-1");
        var codec = command.Flag<string?>(
            "--compression-codec, --compression-type",
            "none, gzip, snappy, lz4 or zstd; gzip if the flag stands alone");
        codec.Arity = ArgumentArity.ZeroOrOne;
        var batchSize = command.Flag<int?>("--batch-size", "Size of a batch in bytes");
        var linger = command.Flag<int?>("--timeout", "Milliseconds for which a batch waits for more records");
        var sync = command.Switch("--sync", "Wait for the acknowledgement of each record before sending the next");
        var topic = Names.One(command, "TOPIC", "The topic to write to", "-t");
        return command.Runs(async cancellation =>
        {
            var settings = command.Settings(producerProperty);
            if (settings["transactional.id"] is not null)
                throw new UsageException("transactional.id: produce sends records without transactions");
            if (!settings.Given.Any(given => given.Key == "partitioner.class")) settings["partitioner.class"] = "roundrobin";
            if (acks.Value is { } wantedAcks) settings["acks"] = wantedAcks;
            if (codec.IsGiven) settings["compression.type"] = codec.Value ?? "gzip";
            if (batchSize.Value is { } bytes) settings["batch.size"] = $"{bytes}";
            if (linger.Value is { } ms) settings["linger.ms"] = $"{ms}";
            var readerProperties = new LineProperties(KeyValues.Of(property));
            var parser = new LineParser(readerProperties, keySeparator.Value);
            var (options, name, only) = (new ProducerOptions(settings), topic.Required, partition.Value);

            await using var source = file.Value is { } path ? File.OpenRead(path) : null;
            await using var client = command.Connect(settings);
            await TopicLookup.CreateIfMissingAsync(client, name, cancellation);
            TopicLookup.PartitionsOf(client, name, only);
            await using var producer = new RecordProducer(client, options);
            var sent = await SendAsync(
                io, producer, line => parser.Parse(line) with { Topic = name, Partition = only }, source ?? io.In,
                sync.Value, cancellation);
            if (command.IsJson) new Output(io, json: true).Json(new { records = sent.Records, failed = sent.Failed, bytes = sent.Bytes });
            else if (io.ErrorIsTerminal) io.Error.WriteLine($"{sent.Records} records sent");
            foreach (var error in sent.Errors) io.Fail(error.Message);
            if (sent.Failed > 0) io.Fail($"{sent.Failed} records were not delivered");
            if (sent.Malformed is { } malformed) io.Fail($"{malformed}. Records sent before this line: {sent.Records}");
            return sent is { Failed: 0, Malformed: null } ? ExitCode.Ok : ExitCode.Failed;
        });
    }

    private static async Task<Sent> SendAsync(
        CommandIo io, RecordProducer producer, Func<ReadOnlyMemory<byte>, ProducerRecord> parse, Stream lines, bool sync,
        CancellationToken cancellation)
    {
        var isTyped = io.InIsTerminal && lines == io.In;
        var length = lines.CanSeek ? lines.Length : isTyped ? 0 : LengthOfInput();
        using var progress = new ProgressLine(io, "records", isShown: !isTyped);
        progress.Done = () => length > 0 ? (progress.Bytes + progress.Count) / (double)length : null; // Each line ends with one more byte.
        var (tooLarge, refusal, malformed) = (0L, (Exception?)null, (string?)null);
        if (isTyped) io.Error.WriteLine("One record a line; end with Ctrl-D.");
        try
        {
            var reader = new LineReader(lines);
            while (await reader.ReadAsync(cancellation))
                while (reader.TryTake(out var line))
                {
                    var record = parse(line);
                    progress.Add(line.Length);
                    try
                    {
                        await producer.SendAsync(record, cancellation);
                    }
                    catch (KafkaException e) when (e.Code == ErrorCode.MessageTooLarge) // The next line may be below max.request.size.
                    {
                        (tooLarge, refusal) = (tooLarge + 1, e);
                    }
                    if (sync) await producer.FlushAsync(cancellation);
                }
        }
        catch (FormatException e)
        {
            malformed = e.Message; // Kafka's tool also sends the lines before a malformed one.
        }
        await producer.FlushAsync(cancellation);
        return new(progress.Count, progress.Bytes, producer.FailedRecords + tooLarge,
            [.. new[] { refusal, producer.Failure }.OfType<Exception>()], malformed);
    }

    /// <summary>The length of the file from which the shell redirects standard input. It is zero for a pipe, and on systems without
    /// /dev/stdin.</summary>
    private static long LengthOfInput() =>
        File.Exists("/dev/stdin") && File.ResolveLinkTarget("/dev/stdin", returnFinalTarget: true) is FileInfo { Exists: true } file
            ? file.Length
            : 0;

    /// <param name="Malformed">The error of the line at which the command ended, or null if all lines were parsed.</param>
    private sealed record Sent(long Records, long Bytes, long Failed, Exception[] Errors, string? Malformed);
}
