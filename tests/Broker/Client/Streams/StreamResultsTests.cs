using System.Collections.Concurrent;
using ActorBroker.Client;
using ActorBroker.Protocol;
using ActorBroker.Tests.Broker.Client.Support;
using Akka;
using Akka.Actor;
using Akka.Streams;
using Akka.Streams.Dsl;

namespace ActorBroker.Tests.Broker.Client.Streams;

/// <summary>An offset is committed only with all results of its record, whatever stages the stream has.</summary>
public sealed class StreamResultsTests(ConsumerBroker broker) : IClassFixture<ConsumerBroker>, IAsyncLifetime
{
    private readonly CancellationToken _limit = new CancellationTokenSource(TimeSpan.FromMinutes(2)).Token;
    private readonly string _name = $"{Guid.NewGuid()}";
    private readonly ActorSystem _system = ActorSystem.Create(
        "results", $"akka.loglevel = OFF\nactorbroker.client.bootstrap.servers = \"kafka://{broker.Options.BootstrapServers[0]}\"");

    private string Results => $"{_name}-results";

    [Theory]
    [InlineData(true, false)]
    [InlineData(true, true)]
    [InlineData(false, false)]
    [InlineData(false, true)]
    public async Task A_stream_that_fails_between_the_results_of_a_record_loses_none(bool isTransactional, bool makesResultsLate)
    {
        await broker.ProduceAsync(_name, [0, 1, 2]);
        await Assert.ThrowsAsync<IOException>(() => RunAsync(fails: true));
        Assert.Equal(1, await CommittedAsync());
        await RunAsync(fails: false);
        var stored = await ResultsAsync(until: "2c");
        Assert.Equal("0a 0b 0c 1a 1b 1c 2a 2b 2c", string.Join(' ', isTransactional ? stored : stored.Distinct()));

        Task RunAsync(bool fails)
        {
            var results = makesResultsLate
                ? Source().SelectMany(r => "abc".Select(part => (Record: r, Text: $"{r.Record.Value}{part}"))).SelectAsync(4, async line =>
                {
                    await WorkAsync(line.Text);
                    return line.Record.To(Results, null, line.Text);
                })
                : Source().SelectMany(r => "abc".Select(part => r.To(Results, null, $"{r.Record.Value}{part}")))
                    .SelectAsync(1, async line =>
                {
                    await WorkAsync(line.Record.Value!);
                    return line;
                });
            return results.TakeWhile(line => line.Record.Value != "2c", inclusive: true)
                .RunWith(Sink(isTransactional), _system.Materializer()).WaitAsync(_limit);

            async Task WorkAsync(string line)
            {
                if (!fails || line != "1c") return;
                await UntilAsync(async () => await CommittedAsync() >= 1);
                if (!isTransactional) await ResultsAsync(until: "1b");
                throw new IOException("The service is down");
            }
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_record_that_others_overtake_is_not_committed_before_its_result(bool isTransactional)
    {
        await broker.ProduceAsync(_name, [0, 1, 2]);
        var slow = new TaskCompletionSource();
        var overtaken = new TaskCompletionSource();
        _ = Source()
            .SelectAsyncUnordered(4, async r =>
            {
                if (r.Record.Value == "1") await slow.Task;
                return r.To(Results, null, r.Record.Value);
            })
            .Select(r =>
            {
                if (r.Record.Value == "2") overtaken.SetResult();
                return r;
            })
            .RunWith(Sink(isTransactional), _system.Materializer());
        await overtaken.Task.WaitAsync(_limit);
        await UntilAsync(async () => await CommittedAsync() >= 1);
        Assert.Equal(1, await CommittedAsync());
        slow.SetResult();
        await UntilAsync(async () => await CommittedAsync() == 3);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Dropped_records_are_committed_while_the_stream_is_idle(bool isTransactional)
    {
        await broker.ProduceAsync(_name, Enumerable.Range(0, 7));
        _ = Source()
            .Where(r => r.Record.Value != "0")
            .WhereNot(r => r.Record.Value == "6")
            .Collect(r => r.Record.Value != "1", r => r)
            .SelectMany(r => r.Record.Value == "2" ? [] : new[] { r })
            .Select(r => r.ToMany(r.Record.Value == "3" ? [] : new[] { r.Record.To(Results, null, r.Record.Value) }))
            .SelectMany(results => results)
            .Where(r => r.Record.Value != "4")
            .RunWith(Sink(isTransactional), _system.Materializer());
        await UntilAsync(async () => await CommittedAsync() == 7);
        Assert.Equal(["5"], await ResultsAsync(until: "5"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Trait("Category", "Slow")]
    public async Task A_dropped_record_does_not_stall_a_rebalance(bool sourceKnowsIt)
    {
        await broker.CreateTopicAsync($"{_name}-two", partitions: 2);
        await broker.ProduceAsync($"{_name}-two", [0, 1], partition: value => value);
        var seen = new ConcurrentDictionary<string, CommittableRecord<string>>();
        var source = Source($"{_name}-two").Select(r => seen[r.Record.Value!] = r);
        _ = (sourceKnowsIt ? source.Where(_ => false) : source.Skip(2)).RunWith(Sink(isTransactional: true), _system.Materializer());
        await UntilAsync(() => seen.Count == 2);

        await using var second = broker.Consumer(_name);
        second.Subscribe($"{_name}-two");
        await UntilAsync(() => second.Assigned.Count == 1);
        var committed = await second.CommittedAsync(second.Assigned, _limit);
        Assert.Equal(sourceKnowsIt ? 1 : 0, committed.GetValueOrDefault(second.Assigned.Single()));
    }

    [Fact]
    public async Task A_record_that_vanishes_fails_the_stream_and_is_not_committed()
    {
        await broker.ProduceAsync(_name, [0, 1]);
        var running = Source(maxProcessing: TimeSpan.FromSeconds(2)).Skip(1).Select(r => r.To(Results, null, ""))
            .RunWith(Sink(isTransactional: true), _system.Materializer());
        var error = await Assert.ThrowsAnyAsync<Exception>(() => running.WaitAsync(_limit));
        Assert.Contains("offset 0 has not reached the sink", error.GetBaseException().Message);
        Assert.Equal(0, await CommittedAsync());
    }

    [Fact]
    public async Task A_result_after_the_commit_is_refused_and_the_record_is_read_again()
    {
        await broker.ProduceAsync(_name, [0]);
        var kept = new TaskCompletionSource<CommittableRecord<string>>();
        var running = Source().Select(r => kept.TrySetResult(r) ? r.To(Results, null, "first") : r)
            .RunWith(Sink(isTransactional: false), _system.Materializer());
        await UntilAsync(async () => await CommittedAsync() == 1);
        var record = await kept.Task;
        Assert.Throws<InvalidOperationException>(() => record.To(Results, null, "late"));
        await Assert.ThrowsAnyAsync<Exception>(() => running.WaitAsync(_limit));
        await UntilAsync(async () => await CommittedAsync() == 0);
    }

    [Fact]
    public async Task A_record_that_is_still_in_the_stream_when_Take_ends_the_source_is_committed()
    {
        await broker.ProduceAsync(_name, [0, 1]);
        await Source().Take(1).Async().SelectAsync(1, r => Task.Run(() => r.To(Results, null, "")))
            .RunWith(Sink(isTransactional: true), _system.Materializer()).WaitAsync(_limit);
        Assert.Equal(1, await CommittedAsync());
    }

    public async Task InitializeAsync()
    {
        await broker.CreateTopicAsync(_name);
        await broker.CreateTopicAsync(Results);
    }

    public Task DisposeAsync() => _system.Terminate();

    private Source<CommittableRecord<string>, NotUsed> Source(string? topic = null, TimeSpan? maxProcessing = null) =>
        Topics.CommittableSource<string>(_system, topic ?? _name, _name, options => options with
        {
            OffsetReset = OffsetReset.Earliest,
            AutoCommitInterval = TimeSpan.FromMilliseconds(10),
            MaxPollInterval = maxProcessing ?? options.MaxPollInterval,
        });

    private Sink<CommittableRecord<string>, Task<Done>> Sink(bool isTransactional) =>
        isTransactional ? Topics.TransactionalSink<string>(_system, _name) : Topics.CommittableSink<string>(_system);

    private async Task<long> CommittedAsync()
    {
        await using var consumer = broker.Consumer(_name);
        return (await consumer.CommittedAsync([new TopicPartition(_name, 0)], _limit)).Values.SingleOrDefault();
    }

    private async Task<List<string>> ResultsAsync(string until)
    {
        await using var consumer = broker.Consumer($"{Guid.NewGuid()}");
        await consumer.AssignAsync([new(Results, 0)], _limit);
        return [.. await consumer.ReadAsync(_limit).Select(r => r.Value!).TakeWhile(value => value != until).ToListAsync(_limit), until];
    }
}
