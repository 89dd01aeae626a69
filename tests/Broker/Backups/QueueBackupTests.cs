using System.Text;
using ActorBroker.Client;
using ActorBroker.Tests.Broker.Queues;

namespace ActorBroker.Tests.Broker.Backups;

[Trait("Category", "Slow")]
public sealed class QueueBackupTests : BackupTest
{
    private const int Jobs = 100;
    private const int JobBytes = 100_000;

    protected override (string, string)[] SourceConfigs => [("queue.retention.check.interval.ms", "100")];

    [Fact]
    public async Task Jobs_that_are_finished_and_compacted_during_an_upload_are_not_lost_with_their_results()
    {
        await using var worker = await QueueUser.ConnectAsync(Source.Broker);
        await worker.DeclareAsync("work");
        await worker.DeclareAsync("done");
        var jobs = QueueUser.Numbers(Jobs);
        await worker.PublishAsync("work", Array.ConvertAll(jobs, job => job.PadRight(JobBytes)));
        // At this rate the upload would take 100 seconds, so compaction overtakes it even on a busy machine.
        await AtSource.RunAsync($"backup create b --to {Url} --throttle {JobBytes}");
        await UntilAsync(async () => (long?)(await AtSource.QueryAsync("backup status b"))[0]!["uploadedBytes"] > JobBytes);

        // The first job stays unfinished, so the log's start doesn't move.
        await worker.Channel.BasicGetAsync("work", autoAck: false);
        foreach (var job in jobs[1..])
        {
            var delivery = await worker.Channel.BasicGetAsync("work", autoAck: false);
            await worker.PublishAsync("done", job);
            await worker.Channel.BasicAckAsync(delivery!.DeliveryTag, multiple: false);
        }
        await UntilAsync(async () => (await AtSource.QueryAsync("backup status b"))[0]!["lastPoint"] is not null);
        Assert.InRange(SegmentsOf("work").Sum(path => new FileInfo(path).Length), JobBytes, (Jobs - 1) * JobBytes);

        await RestoreAsync();

        await using var client = await ActorBrokerClient.ConnectAsync(Target.Address);
        var waiting = await client.Admin.PeekQueueAsync("work", count: Jobs);
        var results = await client.Admin.PeekQueueAsync("done", count: Jobs);
        var restored = waiting.Concat(results).Select(message => Encoding.UTF8.GetString(message.Body).Trim());
        Assert.Equal(jobs.Order(), restored.Distinct().Order());
    }
}
