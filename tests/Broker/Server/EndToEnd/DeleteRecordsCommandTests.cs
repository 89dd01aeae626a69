using ActorBroker.Tests.Broker.Server.Support;

namespace ActorBroker.Tests.Broker.Server.EndToEnd;

public sealed class DeleteRecordsCommandTests(RunningBroker broker) : IClassFixture<RunningBroker>
{
    [Fact]
    public async Task A_dry_run_names_the_groups_that_would_lose_records_and_deletes_nothing()
    {
        await CreateAsync("lost");
        await broker.RunAsync("groups reset-offsets done --topic lost --to-latest --execute");
        await broker.RunAsync("groups reset-offsets slow --topic lost:0 --to-offset 2 --execute");

        var report = (await broker.RunAsync("topics delete-records lost --all --json")).Json;

        Assert.Equal(6, report.GetProperty("records").GetInt32());
        Assert.Equal("""[{"kind":"group","name":"slow","records":4}]""", report.GetProperty("unread").GetRawText());
        Assert.False(report.GetProperty("isUnreadPartial").GetBoolean());
        Assert.Equal([0, 0], await StartsAsync("lost"));
    }

    [Theory]
    [InlineData("all", "--all", 3, 3)]
    [InlineData("offset", "--before-offset 2 --partition 1", 0, 2)]
    [InlineData("time", "--before-time 1970-01-01T00:00:02", 1, 1)]
    [InlineData("future", "--before-time 2999-01-01", 3, 3)]
    public async Task Records_are_deleted_up_to_an_offset_or_a_time(string topic, string flags, int first, int second)
    {
        await CreateAsync(topic);
        var deleted = await broker.RunAsync($"topics delete-records {topic} {flags} --execute");
        Assert.Equal($"Deleted {first + second} records.", deleted.Lines[^1]);
        Assert.Equal([first, second], await StartsAsync(topic));
    }

    [Fact]
    public async Task Kafkas_script_deletes_the_offsets_of_a_file()
    {
        await CreateAsync("file");
        var file = Path.GetTempFileName();
        try
        {
            await File.WriteAllTextAsync(
                file, """{"partitions":[{"topic":"file","partition":0,"offset":1},{"topic":"file","partition":1,"offset":-1}]}""");
            var (exit, io) = await TestIo.RunAsync("", "kafka-delete-records.sh", "-b", broker.Servers, "--offset-json-file", file);
            Assert.Equal(0, exit);
            Assert.Equal(["partition: file-0\tlow_watermark: 1", "partition: file-1\tlow_watermark: 3"], io.Lines[2..]);
        }
        finally
        {
            File.Delete(file);
        }
    }

    [Fact]
    public async Task A_dry_run_rejects_what_the_broker_would_reject()
    {
        await CreateAsync("short");
        await broker.RunAsync("topics create compacted --config cleanup.policy=compact");
        await broker.RunAsync("topics create events --config cleanup.policy=compact --config compaction.strategy=sequence");
        Assert.Contains("beyond the end", await broker.FailAsync("topics delete-records short --before-offset 4"));
        Assert.Contains("has no partition 2", await broker.FailAsync("topics delete-records short --all --partition 2"));
        Assert.Contains("cleanup.policy=compact", await broker.FailAsync("topics delete-records compacted --all"));
        Assert.Contains("Topic 'events' is", await broker.FailAsync("topics delete-records events --all"));
    }

    /// <summary>Creates two partitions with records at the seconds 1, 2 and 3 of 1970.</summary>
    private async Task CreateAsync(string topic)
    {
        await broker.RunAsync($"topics create {topic} --partitions 2 --config retention.ms=-1");
        var lines = Enumerable.Range(0, 6).Select(i => $$"""{"partition":{{i % 2}},"timestamp":{{((i / 2) + 1) * 1000}}}""");
        await broker.RunAsync($"produce {topic} --input-format json", string.Join('\n', lines));
    }

    private async Task<IEnumerable<int>> StartsAsync(string topic) =>
        (await broker.RunAsync($"topics delete-records {topic} --all --json")).Json.GetProperty("partitions").EnumerateArray()
            .Select(partition => partition.GetProperty("startOffset").GetInt32());
}
