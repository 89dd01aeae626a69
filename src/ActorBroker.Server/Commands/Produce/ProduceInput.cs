using System.CommandLine;
using System.Text;
using ActorBroker.Client.Producing;
using ActorBroker.Protocol.Records;
using ActorBroker.Server.Schemas;

namespace ActorBroker.Server.Commands;

/// <summary>The flags of <c>produce</c> that say how its input becomes records.</summary>
internal sealed class ProduceInput
{
    private const string Lines = "lines";
    private const string Json = "json";
    private const string Binary = "binary";

    /// <summary>JSON needs up to this many bytes for one byte of a record, as in <c>\u0000</c>.</summary>
    private const int MaxJsonGrowth = 6;

    private readonly Flag<string> _format;
    private readonly Flag<int?> _partition;
    private readonly Flag<bool> _repartition;
    private readonly Flag<string?> _key;
    private readonly Flag<string[]> _headers;
    private readonly Flag<string?> _keySeparator;
    private readonly Flag<string[]> _properties;
    private readonly SchemaFlags _valueSchema;
    private readonly SchemaFlags _keySchema;

    public ProduceInput(Verb command)
    {
        _format = command.Flag<string>(
            "--input-format",
            "lines: one record per line; json: one record per line, in the format written by 'consume --json'; binary: the entire input is "
            + "a single value",
            otherwise: () => Lines);
        _format.AcceptOnlyFromAmong(Lines, Json, Binary);
        _partition = command.Flag<int?>("--partition", "Send all records to this partition");
        _repartition = command.Switch("--repartition", "With JSON input: partition by key, ignoring each record's partition field");
        _key = command.Flag<string?>("--key", "The key to use for all records", "KEY");
        _headers = command.Flag<string[]>("--header", "A header to add to all records; may be repeated", "NAME=VALUE");
        _keySeparator = command.Flag<string?>("--key-separator", "Split each line into a key and a value at this separator");
        _properties = command.Flag<string[]>(
            "--property, --reader-property",
            "How to parse lines: parse.key, key.separator, parse.headers, headers.delimiter, headers.separator, "
            + "headers.key.separator, null.marker, ignore.error",
            "KEY=VALUE");
        _valueSchema = new(command, "value");
        _keySchema = new(command, "key");
    }

    public bool HasSchema => _keySchema.IsGiven || _valueSchema.IsGiven;

    public bool IsBinary => _format.Value == Binary;

    /// <summary>The partition of all records, or null.</summary>
    public int? Partition => _partition.Value;

    /// <summary>Rejects wrong flags before the command connects, which can create the topic.</summary>
    /// <exception cref="UsageException">A value is malformed, or the flags contradict each other.</exception>
    public void Validate()
    {
        if (_format.Value != Lines && (_keySeparator.Value is not null || _properties.Value.Length > 0))
            throw new UsageException($"{_keySeparator.Name} and {_properties.Name} require {_format.Name} {Lines}");
        if (_repartition.Value && (_format.Value != Json || Partition is not null))
            throw new UsageException($"{_repartition.Name} requires {_format.Name} {Json}, and can't be combined with {_partition.Name}");
        if (_key.Value is not null && (_format.Value == Json || NewLineParser().ParsesKey))
            throw new UsageException($"{_key.Name} can't be used when the input contains keys");
        _keySchema.Validate();
        _valueSchema.Validate();
        if (_keySchema.IsGiven && _key.Value is null && _format.Value != Json && !NewLineParser().ParsesKey)
            throw new UsageException($"A key schema requires keys. Use {_key.Name}, {_keySeparator.Name} or {_format.Name} {Json}");
        _ = ParserFor(topic: "", partitions: 1, encoders: []);
    }

    /// <summary>Fetches the schemas, and returns the functions that serialize a record's key and value with them.</summary>
    public async Task<List<Func<ProducerRecord, ProducerRecord>>> EncodersAsync(RegistryClient registry, CancellationToken cancellation)
    {
        List<Func<ProducerRecord, ProducerRecord>> encoders = [];
        if (_keySchema.IsGiven) encoders.Add(await _keySchema.EncoderAsync(registry, cancellation));
        if (_valueSchema.IsGiven) encoders.Add(await _valueSchema.EncoderAsync(registry, cancellation));
        return encoders;
    }

    /// <summary>An oversized text line fails only its own record, so only memory limits its length.</summary>
    public int MaxLineBytes(int maxRecordBytes) =>
        _format.Value == Json ? (int)Math.Min((long)MaxJsonGrowth * maxRecordBytes, LineReader.MaxLineBytes) : LineReader.MaxLineBytes;

    /// <summary>Returns the function that turns a line, or all binary input, into a record. It returns null for a line without
    /// one.</summary>
    /// <param name="partitions">The number of partitions in the topic.</param>
    /// <param name="encoders">The result of <see cref="EncodersAsync"/>.</param>
    public Func<ReadOnlyMemory<byte>, ProducerRecord?> ParserFor(
        string topic, int partitions, List<Func<ProducerRecord, ProducerRecord>> encoders)
    {
        var parse = UnencodedParserFor(topic, partitions);
        if (encoders.Count == 0) return parse;
        var line = 0L;
        return input =>
        {
            line++;
            try
            {
                return parse(input) is { } record ? encoders.Aggregate(record, (each, encode) => encode(each)) : null;
            }
            catch (InvalidDataException e) when (!IsBinary)
            {
                throw new FormatException($"Line {line}: {e.Message}", e);
            }
        };
    }

    private Func<ReadOnlyMemory<byte>, ProducerRecord?> UnencodedParserFor(string topic, int partitions)
    {
        var partition = Partition;
        var key = _key.Value is { } text ? Encoding.UTF8.GetBytes(text) : null;
        RecordHeader[] headers = [.. KeyValues.Of(_headers).Select(each => new RecordHeader(each.Key, Encoding.UTF8.GetBytes(each.Value)))];
        if (IsBinary) return value => Complete(new(topic, Key: null, value));
        if (_format.Value == Json)
        {
            var json = new JsonRecordParser(_repartition.Value || partition is not null ? null : partitions)
            {
                EncodesKey = _keySchema.IsGiven,
                EncodesValue = _valueSchema.IsGiven,
            };
            return line => json.Parse(line) is { } record ? Complete(record) : null;
        }

        var lines = NewLineParser();
        return line => Complete(lines.Parse(line));

        ProducerRecord Complete(ProducerRecord record) => record with
        {
            Topic = topic,
            Partition = partition ?? record.Partition,
            Key = key is null ? record.Key : key.AsMemory(),
            Headers = headers.Length == 0 ? record.Headers : [.. record.Headers ?? [], .. headers],
        };
    }

    private LineParser NewLineParser() => new(new(KeyValues.Of(_properties)), _keySeparator.Value);
}
