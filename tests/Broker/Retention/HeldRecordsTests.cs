using System.Text;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Broker.Acceptance;
using ActorBroker.Tests.Broker.Sinks;

namespace ActorBroker.Tests.Broker.Retention;

/// <summary>Retention waits for sinks, backups and dead letters. The topic t expires its records at once.</summary>
[Trait("Category", "Slow")]
public sealed class HeldRecordsTests : SinkTest
{
    public HeldRecordsTests()
    {
        Configs["log.retention.check.interval.ms"] = "20";
        Configs["share.coordinator.state.topic.num.partitions"] = "2";
        Configs["backup.allowed.urls"] = new Uri(Root).AbsoluteUri;
    }

    [Fact]
    public async Task Records_stay_until_a_sink_has_delivered_them_also_after_a_restart()
    {
        await StallSinkAsync();
        Log.Clear();
        await RestartAsync();
        await Log.UntilAsync("t-0: retention keeps expired records");
        Assert.Equal((0, 2), await Client.BoundsAsync("t", 0));

        Server.AnswerWith(_ => 200);
        await UntilStartAsync(2);
        Assert.Equal(["a", "b"], Server.Values.TakeLast(2));
    }

    [Fact]
    public async Task Records_stay_while_a_restarting_broker_still_opens_its_other_logs()
    {
        await StallSinkAsync();
        Log.Clear();
        var checks = 0;
        using var opens = new ManualResetEventSlim();
        var restart = Task.Run(() => RestartAsync(_ =>
        {
            // A maintenance that holds records checks the free space.
            LogDisk.BeforeSpaceQuery = path => Interlocked.Add(ref checks, path.EndsWith("t-0", StringComparison.Ordinal) ? 1 : 0);
            LogDisk.Fault = path =>
            {
                if (path.Contains("__share_group_state", StringComparison.Ordinal) && path.EndsWith(".log", StringComparison.Ordinal))
                    opens.Wait();
                return null;
            };
        }));
        try
        {
            await UntilAsync(() => Volatile.Read(ref checks) >= 20 || Log.Has("t-0: deleted"));
        }
        finally
        {
            LogDisk.Fault = null;
            opens.Set();
            await restart;
        }

        Assert.Equal((0, 2), await Client.BoundsAsync("t", 0));
        await Log.UntilAsync("t-0: retention keeps expired records");
    }

    [Theory]
    [InlineData("retention.deadline.ms")]
    [InlineData("max.compaction.lag.ms")]
    public async Task A_deadline_ends_the_wait_and_the_broker_reports_what_it_has_deleted(string deadline)
    {
        await StallSinkAsync();
        await Client.AlterAsync("t", deadline, "1");
        await UntilStartAsync(2);
        await Log.UntilAsync("t-0: retention deleted offsets 0 to 1 while it was waiting for sink 's', because their deadline has passed");
    }

    [Fact]
    public async Task Deleting_the_sink_ends_the_wait()
    {
        await StallSinkAsync();
        await RunAsync("sinks delete s");
        await UntilStartAsync(2);
    }

    [Fact]
    public async Task Records_stay_until_a_backup_has_them()
    {
        var target = Path.Combine(Root, "backup");
        await RunAsync($"backup create b --to {new Uri(target).AbsoluteUri} --interval-ms 3600000");
        await UntilAsync(async () => (await Client.AskAsync(new DescribeBackupsRequest(null))).Backups[0].Progress?.LastPointMs > 0);
        await Client.ProduceAsync("t", 0, "a", "b");
        await Client.AlterAsync("t", "retention.ms", "1");
        await Log.UntilAsync("t-0: retention keeps expired records, and is waiting for backup 'b'");
        Assert.Equal((0, 2), await Client.BoundsAsync("t", 0));

        await RunAsync("backup update b --interval-ms 100 --retention-ms 3600000");
        await UntilStartAsync(2);
        Assert.Contains(Directory.GetFiles(target, "*.log", SearchOption.AllDirectories), path => path.Contains(
            $"{Broker.Host.Metadata.Current.Topic("t")!.Id.Value:x32}-0", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Dead_letters_stay_until_they_are_handled()
    {
        using var letter = new RecordBatchBuilder();
        RecordHeader[] headers = [new(DeadLetterNames.Topic, Encoding.UTF8.GetBytes("jobs"))];
        letter.Append(TestBatch.TimestampMs, OptionalBytes.Null, Encoding.UTF8.GetBytes("job"), headers);
        await Client.ProduceAsync("t", 0, letter.Build());
        await Client.AlterAsync("t", "retention.ms", "1");
        await Log.UntilAsync("t-0: retention keeps expired records, and is waiting for its dead letters");
        Assert.Equal((0, 1), await Client.BoundsAsync("t", 0));

        await RunAsync("dlq discard t --all");
        await UntilStartAsync(1);
    }

    [Fact]
    public async Task A_backfill_expires_by_the_time_of_its_append_unless_the_topic_says_otherwise()
    {
        var lastMonth = DateTimeOffset.UtcNow.AddDays(-30).ToUnixTimeMilliseconds();
        await Client.CreateAsync("backfill", 1, ("retention.ms", "604800000"));
        await Client.ProduceAsync("backfill", 0, TestBatch.At(lastMonth, "a", "b"));
        await Client.AlterAsync("t", "retention.ms", "604800000");
        await Client.AlterAsync("t", "retention.timestamp.only", "true");
        // The second deletion shows that a whole check has run since the backfill.
        for (var end = 1; end <= 2; end++)
        {
            await Client.ProduceAsync("t", 0, TestBatch.At(lastMonth, "a"));
            await UntilStartAsync(end);
        }
        Assert.Equal((0, 2), await Client.BoundsAsync("backfill", 0));
    }

    private async Task StallSinkAsync()
    {
        Server.AnswerWith(_ => 503);
        await RunAsync($"sinks create s --topic t --url {Server.Origin}");
        await Client.ProduceAsync("t", 0, "a", "b");
        await UntilProblemAsync("503");
        await Client.AlterAsync("t", "retention.ms", "1");
        await Log.UntilAsync("t-0: retention keeps expired records, and is waiting for sink 's'");
        Assert.Equal((0, 2), await Client.BoundsAsync("t", 0));
    }

    private Task UntilStartAsync(long start) => UntilAsync(async () => (await Client.BoundsAsync("t", 0)).Start == start);
}
