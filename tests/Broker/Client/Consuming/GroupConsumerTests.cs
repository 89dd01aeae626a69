using System.Collections.Concurrent;
using ActorBroker.Client;
using ActorBroker.Tests.Broker.Client.Support;

namespace ActorBroker.Tests.Broker.Client.Consuming;

/// <summary>Members of a group that start, stop, are slow or stuck.</summary>
public sealed class GroupConsumerTests(ConsumerBroker broker) : IClassFixture<ConsumerBroker>
{
    private readonly CancellationToken _limit = new CancellationTokenSource(TimeSpan.FromSeconds(60)).Token;

    [Fact]
    public async Task Two_members_share_the_partitions_and_together_read_each_record_once()
    {
        await broker.CreateTopicAsync("shared", 4);
        await using var one = broker.Consumer("shared");
        await using var two = broker.Consumer("shared");
        one.Subscribe("shared");
        two.Subscribe("shared");
        await UntilAsync(() => one.Assigned.Count == 2 && two.Assigned.Count == 2);
        var read = new ConcurrentQueue<int>();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(_limit);
        var reading = Task.WhenAll(CollectAsync(one, read, stop.Token), CollectAsync(two, read, stop.Token));
        await broker.ProduceAsync("shared", Enumerable.Range(0, 5000));
        await UntilAsync(() => read.Count >= 5000);
        await stop.CancelAsync();
        await reading;
        Assert.Equal(Enumerable.Range(0, 5000), read.Order());
    }

    [Fact]
    public async Task Members_with_fetch_sessions_read_each_record_once_while_partitions_move()
    {
        await broker.CreateTopicAsync("wide", 100);
        await using var one = broker.Consumer("wide");
        await using var two = broker.Consumer("wide");
        var read = new ConcurrentQueue<int>();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(_limit);
        List<Task> reading = [];
        foreach (var member in new[] { one, two })
        {
            member.Subscribe("wide");
            reading.Add(CollectAsync(member, read, stop.Token));
            await UntilAsync(() => member.Assigned.Count == 100 / reading.Count);
            for (var round = 0; round < 5; round++)
            {
                var before = read.Count;
                await broker.ProduceAsync("wide", Enumerable.Range(before, 70), value => value % 100);
                await UntilAsync(() => read.Count >= before + 70);
            }
        }
        await stop.CancelAsync();
        await Task.WhenAll(reading);
        Assert.Equal(Enumerable.Range(0, 700), read.Order());
    }

    [Fact]
    public async Task A_new_member_gets_a_partition_when_its_records_are_finished_and_committed()
    {
        await broker.CreateTopicAsync("moving", 2);
        await broker.ProduceAsync("moving", [0, 1], value => value);
        await using var old = broker.Consumer("moving");
        old.Subscribe("moving");
        var started = await old.TrackAsync(_limit).Take(2).ToListAsync(_limit);
        foreach (var record in started) Assert.True(old.Begin(record));

        await using var added = broker.Consumer("moving");
        var beats = 0;
        added.OnAssigned = _ =>
        {
            beats++;
            return Task.CompletedTask;
        };
        added.Subscribe("moving");
        await added.JoinedAsync(_limit);
        Assert.Empty(added.Assigned);
        Assert.Equal(2, old.Assigned.Count);

        foreach (var record in started) old.Finish(record);
        await UntilAsync(() => added.Assigned.Count == 1 && old.Assigned.Count == 1);
        await broker.ProduceAsync("moving", [2, 3], value => value - 2);
        await foreach (var record in added.ReadAsync(_limit))
        {
            Assert.Equal(1, record.Offset);
            break;
        }
        Assert.Equal(1, beats);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_slow_member_keeps_its_partitions_longer_than_its_session_lasts()
    {
        await broker.ProduceAsync("slow", [0, 1]);
        await using var consumer = broker.Consumer("slow");
        var hasLost = false;
        consumer.OnLost = _ =>
        {
            hasLost = true;
            return Task.CompletedTask;
        };
        consumer.Subscribe("slow");
        var read = new List<string?>();
        await foreach (var record in consumer.ReadAsync(_limit))
        {
            read.Add(record.Value);
            if (read.Count == 2) break;
            await Task.Delay(1.5 * ConsumerBroker.SessionTimeout, _limit);
        }
        Assert.Equal(["0", "1"], read);
        Assert.False(hasLost);
    }

    [Fact]
    public async Task A_member_that_is_stuck_leaves_the_group_and_joins_again_when_it_reads_on()
    {
        await broker.ProduceAsync("stuck", [0, 1]);
        await using var stuck = broker.Consumer("stuck", options => options with { MaxPollInterval = TimeSpan.FromMilliseconds(300) });
        stuck.Subscribe("stuck");
        var records = stuck.ReadAsync(_limit).GetAsyncEnumerator();
        Assert.True(await records.MoveNextAsync());
        await using (var other = broker.Consumer("stuck"))
        {
            other.Subscribe("stuck");
            await UntilAsync(() => other.Assigned.Count == 1);
            Assert.Equal("0", (await FirstAsync(other)).Value);
            await UntilAsync(() => stuck.Assigned.Count == 0); // It drops the partition when its request to leave is answered.
            await Assert.ThrowsAsync<KafkaException>(() => stuck.CommitAsync(records.Current, _limit));
        }
        Assert.True(await records.MoveNextAsync());
        Assert.Equal("0", records.Current.Value); // The other member did not finish it.
        await records.DisposeAsync();
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task When_a_member_crashes_the_others_read_all_its_records()
    {
        await broker.CreateTopicAsync("crash", 4);
        var program = new CrashingProgram();
        var crashing = broker.Consumer("crash", connect: program.ConnectAsync);
        await using var healthy = broker.Consumer("crash");
        crashing.Subscribe("crash");
        healthy.Subscribe("crash");
        await UntilAsync(() => crashing.Assigned.Count == 2 && healthy.Assigned.Count == 2);
        var read = new ConcurrentQueue<int>();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(_limit);
        var reading = Task.WhenAll(CollectAsync(crashing, read, stop.Token), CollectAsync(healthy, read, stop.Token));
        await broker.ProduceAsync("crash", Enumerable.Range(0, 1000));
        program.Crash();
        await broker.ProduceAsync("crash", Enumerable.Range(1000, 1000));
        await UntilAsync(() => read.Distinct().Count() == 2000);
        await stop.CancelAsync();
        await reading;
    }

    private static async Task CollectAsync(Consumer<string> consumer, ConcurrentQueue<int> read, CancellationToken stop)
    {
        try
        {
            await foreach (var record in consumer.ReadAsync(stop)) read.Enqueue(int.Parse(record.Value!));
        }
        catch (OperationCanceledException)
        {
            // The test has all records.
        }
    }

    private async Task<Record<string>> FirstAsync(Consumer<string> consumer)
    {
        await foreach (var record in consumer.ReadAsync(_limit)) return record;
        throw new InvalidOperationException();
    }
}
