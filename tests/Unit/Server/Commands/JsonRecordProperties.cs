using System.Text;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol.Records;
using ActorBroker.Server.Commands;
using FsCheck;
using FsCheck.Fluent;

namespace ActorBroker.Tests.Unit.Server.Commands;

public sealed class JsonRecordProperties
{
    /// <summary>Characters that JSON, the line reader or the escaping for terminals treats specially.</summary>
    private static readonly string[] Awkward = ["a", "\"", "\\", "\n", "\r", "\0", "\u007F", "\u0085", "\u2028", "\u202E", "\uFEFF", "😀"];

    [Fact]
    [Trait("Category", "Property")]
    public void A_record_that_consume_prints_is_parsed_into_the_same_bytes() => Prop.ForAll<int>(seed =>
    {
        var random = new Random(seed);
        RecordHeader[] headers = [.. Enumerable.Range(0, random.Next(5)).Select(_ => new RecordHeader(Text(maxLength: 1), Bytes()))];
        var timestampMs = random.GetItems([-1, 0, random.NextInt64()], 1)[0];
        var record = new ConsumedRecord(new("t", random.Next(3)), new(7), timestampMs, TimestampType.CreateTime, Bytes(), Bytes(), headers);
        using var printed = new MemoryStream();
        new Output(new(Stream.Null, printed, TextWriter.Null, InIsTerminal: false, ErrorIsTerminal: false), json: true)
            .Json(RecordPrinter.ToJson(record));
        var line = printed.ToArray()[..^1];

        var parsed = new JsonRecordParser(partitions: 3).Parse(line)!.Value;

        Assert.DoesNotContain((byte)'\n', line);
        Assert.Equal(record.Key, parsed.Key?.ToArray());
        Assert.Equal(record.Value, parsed.Value?.ToArray());
        Assert.Equal(record.Partition.Partition, parsed.Partition);
        Assert.Equal(timestampMs, parsed.TimestampMs);
        Assert.Equal(headers.Select(header => header.Key), parsed.Headers!.Select(header => header.Key));
        Assert.Equal(headers.Select(header => header.Value), parsed.Headers!.Select(header => header.Value));

        string Text(int maxLength) => string.Concat(random.GetItems(Awkward, random.Next(maxLength + 1)));

        byte[]? Bytes() => random.Next(4) switch
        {
            0 => null,
            1 => [],
            2 => Encoding.UTF8.GetBytes(Text(maxLength: 20)),
            _ => [.. Enumerable.Range(0, random.Next(20)).Select(_ => (byte)random.Next(256))],
        };
    }).Check(Runs.Of(500));

    [Theory]
    [InlineData("""{"vlaue":"a"}""", "unknown field 'vlaue'")]
    [InlineData("""{"headers":[{"key":"a","name":"b"}]}""", "unknown field 'name'")]
    [InlineData("""{"headers":[{"value":"b"}]}""", "must have a 'key'")]
    [InlineData("""{"headers":{"a":"b"}}""", "must be an array")]
    [InlineData("""{"value":{"a":1}}""", "must be a string")]
    [InlineData("""{"value":"a","valueBase64":"AA=="}""", "either")]
    [InlineData("""{"value":"a","value":"b"}""", "not valid JSON")]
    [InlineData("""{"value":"\ud800"}""", "not valid JSON")]
    [InlineData("""{"keyBase64":"!"}""", "base64")]
    [InlineData("""{"partition":-1}""", "must be an integer")]
    [InlineData("""{"partition":3}""", "--repartition")]
    [InlineData("[]", "must be a JSON object")]
    [InlineData("{} {}", "not valid JSON")]
    public void A_malformed_line_is_rejected_with_its_number(string line, string problem)
    {
        var parser = new JsonRecordParser(partitions: 3);
        Assert.Null(parser.Parse(" \r"u8.ToArray()));
        var message = Assert.Throws<FormatException>(() => parser.Parse(Encoding.UTF8.GetBytes(line))).Message;
        Assert.StartsWith("Line 2", message, StringComparison.Ordinal);
        Assert.Contains(problem, message, StringComparison.Ordinal);
    }
}
