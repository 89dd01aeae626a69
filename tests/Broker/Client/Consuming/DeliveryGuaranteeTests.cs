using ActorBroker.Client;
using ActorBroker.Tests.Broker.Client.Support;

namespace ActorBroker.Tests.Broker.Client.Consuming;

/// <summary>Which records are lost or processed twice when a program crashes. It depends on the time of the commit.</summary>
[Trait("Category", "Slow")]
public sealed class DeliveryGuaranteeTests(ConsumerBroker broker) : IClassFixture<ConsumerBroker>
{
    private readonly CancellationToken _limit = new CancellationTokenSource(TimeSpan.FromSeconds(60)).Token;
    private readonly CrashingProgram _program = new();

    [Fact]
    public async Task With_automatic_commits_a_crash_loses_records_that_the_loop_has_only_passed_to_other_threads()
    {
        await broker.ProduceAsync("passed-on", [0, 1, 2]);
        var crashing = Crashing("passed-on");
        var waiting = new List<string?>();
        await foreach (var record in crashing.ReadAsync(_limit))
        {
            if (waiting.Count == 2) break;
            waiting.Add(record.Value); // Nothing is processed yet, but the loop asks for the next record.
        }
        await UntilAsync(async () => await CommittedAsync(crashing, "passed-on") == 2);
        _program.Crash();
        Assert.Equal("2", await NextAsync("passed-on"));
    }

    [Fact]
    public async Task With_automatic_commits_a_crash_repeats_the_record_that_the_loop_was_processing()
    {
        await broker.ProduceAsync("in-the-loop", [0, 1, 2]);
        var crashing = Crashing("in-the-loop");
        await foreach (var record in crashing.ReadAsync(_limit))
        {
            if (record.Value != "1") continue;
            await UntilAsync(async () => await CommittedAsync(crashing, "in-the-loop") == 1);
            _program.Crash();
            break;
        }
        Assert.Equal("1", await NextAsync("in-the-loop"));
    }

    [Fact]
    public async Task A_record_is_processed_twice_when_the_program_crashes_between_its_work_and_its_commit()
    {
        await broker.ProduceAsync("twice", [0]);
        var mails = new List<string?>();
        await foreach (var record in Crashing("twice", options => options with { AutoCommit = false }).ReadAsync(_limit))
        {
            mails.Add(record.Value);
            _program.Crash();
            break;
        }
        mails.Add(await NextAsync("twice"));
        Assert.Equal(["0", "0"], mails);
    }

    [Fact]
    public async Task At_most_once_a_record_that_was_committed_on_receipt_is_lost_when_the_program_crashes_before_its_work()
    {
        await broker.ProduceAsync("once", [0]);
        await foreach (var record in Crashing("once", o => o with { CommitsOnReceipt = true, AutoCommit = false }).ReadAsync(_limit))
        {
            Assert.Equal("0", record.Value);
            _program.Crash();
            break;
        }
        await broker.ProduceAsync("once", [1]);
        Assert.Equal("1", await NextAsync("once"));
    }

    private Consumer<string> Crashing(string topic, Func<ConsumerOptions, ConsumerOptions>? configure = null)
    {
        var consumer = broker.Consumer(topic, configure, _program.ConnectAsync);
        consumer.Subscribe(topic);
        return consumer;
    }

    private async Task<long> CommittedAsync(Consumer<string> consumer, string topic) =>
        (await consumer.CommittedAsync([new(topic, 0)], _limit)).GetValueOrDefault(new(topic, 0));

    /// <summary>The first record that the group reads after the crash.</summary>
    private async Task<string?> NextAsync(string topic)
    {
        await using var next = broker.Consumer(topic);
        next.Subscribe(topic);
        await foreach (var record in next.ReadAsync(_limit)) return record.Value;
        return null;
    }
}
