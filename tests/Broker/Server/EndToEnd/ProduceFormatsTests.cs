using System.Text.Json;
using ActorBroker.Protocol.Partitioning;
using ActorBroker.Tests.Broker.Server.Support;

namespace ActorBroker.Tests.Broker.Server.EndToEnd;

public sealed class ProduceFormatsTests(RunningBroker broker) : IClassFixture<RunningBroker>
{
    [Fact]
    public async Task The_JSON_of_consume_round_trips()
    {
        await broker.RunAsync("topics create source --partitions 3");
        await broker.RunAsync("topics create target --partitions 3");
        await broker.RunAsync("produce source --input-format json", """
            {"key":"k","valueBase64":"AP8=","headers":[{"key":"a","value":"b"},{"key":"a"},{"key":"a","value":""}],"partition":1}

            {"key":"","value":"","timestamp":1000,"partition":2}
            {"partition":0}
            """);
        var source = await ConsumeAsync("source", 3);

        await broker.RunAsync("produce target --input-format json", string.Join('\n', source));

        Assert.Equal(source.Select(line => line.Replace("source", "target", StringComparison.Ordinal)), await ConsumeAsync("target", 3));
        Assert.Contains("\"key\":null,\"value\":null", source[0], StringComparison.Ordinal);
        Assert.Contains("\"timestamp\":1000,\"timestampType\":\"CreateTime\",\"key\":\"\",\"value\":\"\"", source[2]);
    }

    [Fact]
    public async Task A_partition_that_the_topic_lacks_is_an_error_unless_the_key_decides()
    {
        await broker.RunAsync("topics create narrow --partitions 5");
        const string Line = """{"key":"alice","value":"v","partition":9}""";
        Assert.Contains("Line 1: the topic has no partition 9", await broker.FailAsync("produce narrow --input-format json", Line));
        var result = (await broker.RunAsync("produce narrow --input-format json --repartition --json", Line)).Json;
        Assert.Equal(Murmur2.PartitionOf("alice"u8, 5), result.GetProperty("partition").GetInt32());
        Assert.Equal(0, result.GetProperty("offset").GetInt32());
    }

    [Fact]
    public async Task Binary_input_is_one_value_of_limited_size()
    {
        byte[] value = [0, 10, 255, 10];
        string[] produce = ["produce", "blobs", "--input-format", "binary", "--key", "k", "--header", "a=b=c", "-b", broker.Servers];
        Assert.Equal(0, (await TestIo.RunAsync(value, variables: [], produce)).Exit);
        var (exit, tooLarge) = await TestIo.RunAsync(value, variables: [], [.. produce, "--producer-property", "max.request.size=3"]);

        Assert.Equal(1, exit);
        Assert.Contains("larger than 3 bytes", tooLarge.Error, StringComparison.Ordinal);
        var line = Assert.Single(await ConsumeAsync("blobs", 1));
        Assert.EndsWith(""","key":"k","valueBase64":"AAr/Cg==","headers":[{"key":"a","value":"b=c"}]}""", line, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_position_is_unknown_for_several_records_and_without_acknowledgements()
    {
        foreach (var (flags, lines) in ((string, string)[])[("--acks all", "a\nb\n"), ("--acks 0", "a\n")])
        {
            var result = (await broker.RunAsync($"produce unknown {flags} --json", lines)).Json;
            Assert.Equal(JsonValueKind.Null, result.GetProperty("offset").ValueKind);
        }
    }

    [Fact]
    public async Task Consume_starts_each_partition_at_a_time()
    {
        await broker.RunAsync("topics create timed --partitions 2 --config retention.ms=-1");
        await broker.RunAsync("produce timed --input-format json", """
            {"value":"old","timestamp":1000,"partition":0}
            {"value":"old","timestamp":1000,"partition":1}
            {"value":"new","timestamp":2000,"partition":1}
            """);
        Assert.Equal(["new"], (await broker.RunAsync("consume timed --from-time 1970-01-01T00:00:02Z --max-messages 1")).Lines);
        Assert.Equal(3, (await broker.RunAsync("consume timed --from-time 1969-01-01 --max-messages 3")).Lines.Length);
    }

    private async Task<string[]> ConsumeAsync(string topic, int count) =>
        [.. (await broker.RunAsync($"consume {topic} --from-beginning --max-messages {count} --json")).Lines.Order(StringComparer.Ordinal)];
}
