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
        var cluster = new ClusterFlags();
        var topic = Names.One("TOPIC", "The topic to write to", "-t");
        var file = new Option<string?>("--file", "-f")
        {
            Description = "Read lines from this file instead of standard input",
            HelpName = "FILE",
        };
        var partition = new Option<int?>("--partition") { Description = "Send all records to this partition" };
        var keySeparator = new Option<string?>("--key-separator") { Description = "Lines have a key, this separator and a value" };
        var property = new Option<string[]>("--property", "--reader-property")
        {
            Description = "How to parse lines: parse.key, key.separator, parse.headers, headers.delimiter, headers.separator, "
                + "headers.key.separator, null.marker, ignore.error",
            HelpName = "KEY=VALUE",
        };
        var producerProperty = new Option<string[]>("--producer-property")
        {
            Description = "A setting of Kafka's producer, such as acks=1; may be repeated",
            HelpName = "KEY=VALUE",
        };
        var acks = new Option<string?>("--acks", "--request-required-acks") { Description = "0, 1 or all" };
        acks.AcceptOnlyFromAmong("all", "1", "0", "-1");
        var codec = new Option<string?>("--compression-codec", "--compression-type")
        {
            Arity = ArgumentArity.ZeroOrOne,
            Description = "none, gzip, snappy, lz4 or zstd; gzip if the flag stands alone",
        };
        var batchSize = new Option<int?>("--batch-size") { Description = "Size of a batch in bytes" };
        var linger = new Option<int?>("--timeout") { Description = "Milliseconds for which a batch waits for more records" };
        var sync = new Option<bool>("--sync") { Description = "Wait for the acknowledgement of each record before sending the next" };
        var command = new Command("produce", "Send lines to a topic")
        {
            file, partition, keySeparator, property, producerProperty, acks, codec, batchSize, linger, sync,
        };
        topic.AddTo(command);
        cluster.AddTo(command);
        command.SetAction(async (parsed, cancellation) =>
        {
            var settings = cluster.Settings(parsed, producerProperty);
            if (settings["transactional.id"] is not null)
                throw new UsageException("transactional.id: produce sends records without transactions");
            if (!settings.Given.Any(given => given.Key == "partitioner.class")) settings["partitioner.class"] = "roundrobin";
            if (parsed.GetValue(acks) is { } wantedAcks) settings["acks"] = wantedAcks;
            if (parsed.GetResult(codec) is not null) settings["compression.type"] = parsed.GetValue(codec) ?? "gzip";
            if (parsed.GetValue(batchSize) is { } bytes) settings["batch.size"] = $"{bytes}";
            if (parsed.GetValue(linger) is { } ms) settings["linger.ms"] = $"{ms}";
            var readerProperties = new LineProperties();
            readerProperties.Add(KeyValues.Parse(property.Name, parsed.GetValue(property)));
            var parser = new LineParser(readerProperties, parsed.GetValue(keySeparator));
            var (options, name, only) = (new ProducerOptions(settings), topic.Single(parsed)!, parsed.GetValue(partition));

            await using var source = parsed.GetValue(file) is { } path ? File.OpenRead(path) : null;
            await using var client = cluster.Connect(parsed, io, settings);
            await TopicLookup.CreateIfMissingAsync(client, name, cancellation);
            TopicLookup.PartitionsOf(client, name, only);
            await using var producer = new RecordProducer(client, options);
            var sent = await SendAsync(
                io, producer, line => parser.Parse(line) with { Topic = name, Partition = only }, source ?? io.In,
                parsed.GetValue(sync), cancellation);
            var output = cluster.Output(parsed, io);
            if (output.IsJson) output.Json(new { records = sent.Records, failed = sent.Failed, bytes = sent.Bytes });
            else if (io.ErrorIsTerminal) io.Error.WriteLine($"{sent.Records} records sent");
            foreach (var error in sent.Errors) io.Fail(error.Message);
            if (sent.Failed > 0) io.Fail($"{sent.Failed} records were not delivered");
            if (sent.Malformed is { } malformed) io.Fail($"{malformed}. Records sent before this line: {sent.Records}");
            return sent is { Failed: 0, Malformed: null } ? ExitCode.Ok : ExitCode.Failed;
        });
        return command;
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

    /// <summary>The length of the file from which the shell redirects standard input; zero for a pipe, or where there is no such name.</summary>
    private static long LengthOfInput() =>
        File.Exists("/dev/stdin") && File.ResolveLinkTarget("/dev/stdin", returnFinalTarget: true) is FileInfo { Exists: true } file ? file.Length : 0;

    /// <param name="Malformed">The error of the line at which the command ended; null if all lines were sent.</param>
    private sealed record Sent(long Records, long Bytes, long Failed, Exception[] Errors, string? Malformed);
}
