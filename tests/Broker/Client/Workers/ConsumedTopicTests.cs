using ActorBroker.Client;
using ActorBroker.Client.Workers;
using ActorBroker.Tests.Broker.Client.Support;

namespace ActorBroker.Tests.Broker.Client.Workers;

public sealed class ConsumedTopicTests(ConsumerBroker broker) : IClassFixture<ConsumerBroker>
{
    private readonly CancellationToken _limit = new CancellationTokenSource(TimeSpan.FromMinutes(2)).Token;

    /// <summary>The report waits in the mailbox of the actor, behind confirmations that make it begin further records. If it had to drop
    /// one of them, the next member would process the later records of other keys again.</summary>
    [Fact]
    public async Task A_record_may_begin_after_the_report_of_a_revocation_so_that_its_gap_is_closed()
    {
        await broker.CreateTopicAsync("gaps", partitions: 2);
        await broker.ProduceAsync("gaps", [0, 1, 2, 3], partition: value => value % 2);
        await using var client = new ActorBrokerClient(broker.Options);
        var revoking = new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var source = new ConsumedTopic(client, "gaps", "gaps", new(), change =>
        {
            if (change.Kind == PartitionChangeKind.Revoking) revoking.TrySetResult(change.Partition);
        });
        var records = await source.ReadAsync(_limit).Take(4).ToListAsync(_limit);
        foreach (var later in records.Where(record => record.Offset == 1))
        {
            Assert.True(source.Begin(later));
            source.Finish(later, startedAt: 0, hasFailed: false);
        }

        await using var next = broker.Consumer("gaps");
        next.Subscribe("gaps");
        var partition = await revoking.Task.WaitAsync(_limit);
        var gap = records.Single(record => record.Partition == partition && record.Offset == 0);
        Assert.True(source.Begin(gap));
        source.Finish(gap, startedAt: 0, hasFailed: false);

        await UntilAsync(() => next.Assigned.Count == 1);
        Assert.Equal(2, Assert.Single(await next.CommittedAsync(next.Assigned, _limit)).Value);
    }
}
