using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using ActorBroker.Core.Configs;
using ActorBroker.Core.Sinks;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Tests.Unit.Core.Sinks;

public sealed class SinkTests
{
    private static readonly Sink Http = SinkTexts.SinkOf("s?url=http://h&batch.records=8&dead.letters=d");
    private static readonly SinkFailure Refusal = SinkFailure.OfStatus("h", 400, default)!;
    private static readonly SinkFailure Outage = SinkFailure.OfStatus("h", 503, default)!;

    [Theory]
    [InlineData("https://a/in", "Basic dTpw==")]
    [InlineData("https://b:8443", "Bearer x")]
    [InlineData("http://a/in", null)]
    [InlineData("https://b", null)]
    public void A_secret_goes_only_to_its_origin(string url, string? header) => Assert.Equal(header, SinkPolicy.AuthorizationFor(
        new(url),
        new(
            ImmutableDictionary<string, string>.Empty.Add("sinks.http.authorization", "https://a=Basic dTpw==, https://b:8443=Bearer x"),
            ImmutableDictionary<string, string>.Empty, _ => "")));

    [Theory]
    [InlineData("sinks.http.allowed.origins", "https://a/only/here")]
    [InlineData("sinks.http.allowed.origins", "*")]
    [InlineData("sinks.files.allowed.urls", "s3://")]
    [InlineData("sinks.files.allowed.urls", "s3://lake/*")]
    [InlineData("object.storage.s3.endpoint", "https://a/bucket")]
    [InlineData("sinks.http.authorization", "Bearer secret")]
    [InlineData("sinks.http.authorization", "https://a=secret\r\nHost: b")]
    public void A_wrong_setting_of_the_operator_is_refused_without_its_secret(string key, string value) =>
        Assert.DoesNotContain("secret", Assert.IsType<string>(BrokerConfigs.ByName[key].Problem(value)), StringComparison.Ordinal);

    [Fact]
    public void The_pause_doubles_up_to_a_limit_and_a_server_can_only_lengthen_it_up_to_another()
    {
        var retries = new SinkRetries(Http);
        List<TimeSpan> pauses = [.. Enumerable.Range(0, 100).Select(_ => retries.Delay())];
        Assert.Equal([250, 500, 1000], pauses.Take(3).Select(pause => pause.TotalMilliseconds));
        Assert.Equal(SinkRetries.LongestDelay, pauses[^1]);
        Assert.Equal(SinkRetries.LongestRetryAfter, retries.Delay(TimeSpan.FromDays(1)));
        retries.Advanced(isAccepted: true);
        Assert.Equal(SinkRetries.FirstDelay, retries.Delay(TimeSpan.FromDays(-1)));
    }

    [Fact]
    public void A_refused_batch_is_halved_down_to_one_record_and_accepted_batches_grow_again()
    {
        var retries = new SinkRetries(Http);
        Assert.Equal((SinkRetries.Step.Retry, 8), (retries.After(Outage, 7), retries.MaxRecords));
        Assert.Equal((SinkRetries.Step.Halve, 3), (retries.After(Refusal, 7), retries.MaxRecords));
        Assert.Equal((SinkRetries.Step.Halve, 1), (retries.After(Refusal, 3), retries.MaxRecords));
        Assert.Equal(SinkRetries.Step.DeadLetter, retries.After(Refusal, 1));
        for (var i = 0; i < 5; i++) retries.Advanced(isAccepted: true);
        Assert.Equal(8, retries.MaxRecords);
        Assert.Equal(SinkRetries.Step.Retry, new SinkRetries(SinkTexts.SinkOf("s?url=http://h")).After(Refusal, 1));
    }

    [Fact]
    public void Each_sink_has_its_own_turns_and_passes_them_on_in_order()
    {
        var turns = new SinkTurns<string>();
        Assert.Equal([true, true, true, true, false, false, false], "abcdefg".Select(partition => turns.Ask("slow", $"{partition}")));
        Assert.True(turns.Ask("other", "x"));
        Assert.Null(turns.End("e"));
        Assert.Equal("f", turns.End("b"));
        Assert.Null(turns.End("b"));
        Assert.Equal("g", turns.End("f"));
        Assert.Null(turns.End("a"));
    }

    [Theory]
    [InlineData("s?format=jsonl&batch.records=5", 5)]
    [InlineData("s?format=jsonl&batch.bytes=1", 1)]
    [InlineData("s?format=jsonl", SinkBatch.MaxDates)]
    [InlineData("s?url=http://h", 500)]
    public void A_batch_is_limited_by_records_bytes_and_the_dates_of_its_files(string text, int records)
    {
        var sink = SinkTexts.SinkOf(text);
        var batch = new SinkBatch(sink, sink.BatchRecords);
        for (var day = 0L; !batch.IsFull; day++) batch.Add(RecordOf([], day * 86_400_000).View);
        Assert.Equal(records, batch.Records);
    }

    [Theory]
    [InlineData(0, "date=1970-01-01")]
    [InlineData(4_102_444_799_999, "date=2099-12-31")]
    [InlineData(4_102_444_800_000, "date=2100-01-01")]
    [InlineData(-1, "date=1970-01-01")]
    [InlineData(long.MinValue, "date=1970-01-01")]
    [InlineData(long.MaxValue, "date=2100-01-01")]
    public void Each_timestamp_has_a_folder(long timestampMs, string folder) =>
        Assert.Equal(folder, SinkFiles.FolderOf(SinkFiles.DateOf(timestampMs)));

    [Fact]
    public void A_partition_recognizes_only_its_own_files()
    {
        var files = new SinkFiles(new(0xabc), 1, Sink.Parquet);
        Assert.Equal("part-1-00000abc-00000000000000000042.parquet", files.NameOf(new(42)));
        Assert.Equal(new Offset(42), files.FirstOffsetOf(files.NameOf(new(42))));
        Assert.Null(files.FirstOffsetOf($".{files.NameOf(new(42))}.w.tmp"));
        Assert.StartsWith(files.Prefix, files.NameOf(new(42)), StringComparison.Ordinal);
        foreach (var other in (SinkFiles[])[new(new(0xabd), 1, Sink.Parquet), new(new(0xabc), 11, Sink.Parquet)])
        {
            Assert.Null(files.FirstOffsetOf(other.NameOf(new(42))));
            Assert.False(other.NameOf(new(42)).StartsWith(files.Prefix, StringComparison.Ordinal));
        }
    }

    [Theory]
    [InlineData("{\n \"a\": [1]\n}", JsonValueKind.Object)]
    [InlineData("line\nbreak", JsonValueKind.String)]
    [InlineData("12", JsonValueKind.String)]
    [InlineData("{\"a\":", JsonValueKind.String)]
    [InlineData("{} {}", JsonValueKind.String)]
    [InlineData("{\"a\":1,\"a\":2}", JsonValueKind.String)]
    [InlineData("[\"\\ud800\"]", JsonValueKind.String)]
    [InlineData("{\"\\ud800\":1}", JsonValueKind.String)]
    public void Each_value_fits_into_one_line_of_valid_json(string value, JsonValueKind kind)
    {
        var written = LineOf(Encoding.UTF8.GetBytes(value)).GetProperty("value");
        Assert.Equal(kind, written.ValueKind);
        if (kind is JsonValueKind.String) Assert.Equal(value, written.GetString());
    }

    [Fact]
    public void Deep_json_is_text_and_other_bytes_are_base64()
    {
        var deep = Encoding.UTF8.GetBytes(new string('[', 64) + new string(']', 64));
        Assert.Equal(JsonValueKind.String, LineOf(deep).GetProperty("value").ValueKind);
        Assert.Equal([(byte)'{', 0xff], LineOf([(byte)'{', 0xff]).GetProperty("valueBase64").GetBytesFromBase64());
        Assert.Equal([0, 0, 7], LineOf([0, 0, 7]).GetProperty("valueBase64").GetBytesFromBase64());
    }

    private static RecordCopy RecordOf(byte[] value, long timestampMs = 0) =>
        RecordCopy.Of(Offset.Zero, timestampMs, OptionalBytes.Null, value, []);

    private static JsonElement LineOf(byte[] value)
    {
        var lines = Encoding.UTF8.GetString(SinkJson.LinesOf(new("t", 0), [RecordOf(value), RecordOf(value)]).Span).Split('\n');
        Assert.Equal([lines[0], lines[0], ""], lines);
        return JsonSerializer.Deserialize<JsonElement>(lines[0]);
    }
}
