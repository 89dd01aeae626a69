using ActorBroker.Client;
using ActorBroker.Tests.Broker.Client.Support;
using Akka;
using Akka.Actor;
using Akka.Streams;
using Akka.Streams.Dsl;

namespace ActorBroker.Tests.Broker.Client.Streams;

/// <summary>Streams between the topics of a real broker.</summary>
public sealed class StreamTests : IAsyncLifetime
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private EmbeddedBroker _broker = null!;
    private ActorSystem _system = null!;
    private ActorMaterializer _materializer = null!;

    [Fact]
    public async Task Records_flow_from_one_topic_to_another()
    {
        await SendAsync(100);
        var (stop, done) = Topics.Source<Order>(_system, "orders", group: "billing", FromStart)
            .SelectAsync(16, async record =>
            {
                await Task.Yield();
                return record;
            })
            .Select(record => record.To("invoices", record.Key, $"invoice {record.Value!.Id}"))
            .ViaMaterialized(KillSwitches.Single<Record<string>>(), Keep.Right)
            .ToMaterialized(Topics.Sink<string>(_system), Keep.Both)
            .Run(_materializer);
        await UntilAsync(async () => (await ValuesAsync("invoices")).Count == 100);
        stop.Shutdown();
        await done.WaitAsync(Patience);
        Assert.Equal(Enumerable.Range(0, 100).Select(i => $"invoice {i}"), await ValuesAsync("invoices"));
    }

    [Fact]
    public async Task A_stream_that_fails_is_run_again_and_loses_no_record()
    {
        await SendAsync(50);
        var failures = 3;
        var settings = RestartSettings.Create(TimeSpan.FromMilliseconds(10), TimeSpan.FromMilliseconds(100), randomFactor: 0);
        var (stop, done) = RestartSource.OnFailuresWithBackoff(
                () => Topics.CommittableSource<Order>(_system, "orders", group: "billing", FromStart)
                    .SelectAsync(8, async record =>
                    {
                        await Task.Yield();
                        if (record.Record.Value!.Id == 30 && Interlocked.Decrement(ref failures) >= 0)
                            throw new InvalidOperationException("The service is down");
                        return record.To("invoices", record.Record.Key, $"{record.Record.Value!.Id}");
                    }),
                settings)
            .ViaMaterialized(KillSwitches.Single<CommittableRecord<string>>(), Keep.Right)
            .ToMaterialized(Topics.CommittableSink<string>(_system), Keep.Both)
            .Run(_materializer);
        await UntilAsync(async () => (await ValuesAsync("invoices")).Distinct().Count() == 50);
        stop.Shutdown();
        await done.WaitAsync(Patience);
        Assert.True(failures < 0);
    }

    [Fact]
    public async Task The_next_stream_of_a_group_continues_after_the_committed_records()
    {
        await SendAsync(10);
        var first = await Topics.CommittableSource<Order>(_system, "orders", group: "billing", FromStart)
            .Select(record =>
            {
                if (record.Record.Value!.Id != 7) record.Commit(); // 8 and 9 are processed, but 7 is not.
                return record.Record.Value!.Id;
            })
            .Take(10).RunWith(Sink.Seq<int>(), _materializer).WaitAsync(Patience);
        Assert.Equal(Enumerable.Range(0, 10), first);
        var second = await Topics.Source<Order>(_system, "orders", group: "billing", FromStart)
            .Select(record => record.Value!.Id).Take(3).RunWith(Sink.Seq<int>(), _materializer).WaitAsync(Patience);
        Assert.Equal([7, 8, 9], second);
    }

    [Fact]
    public async Task A_plain_source_commits_no_record_that_may_still_be_in_the_stream()
    {
        await SendAsync(10);
        for (var run = 0; run < 2; run++)
            Assert.Equal(0, await Topics.Source<Order>(_system, "orders", group: "cache").Select(record => record.Value!.Id)
                .Grouped(5).Select(ids => ids.First()).RunWith(Sink.First<int>(), _materializer).WaitAsync(Patience));
    }

    [Fact]
    public async Task A_sink_fails_with_its_first_record_that_is_refused()
    {
        var sending = Source.Single(new Record<string>("not a topic", "k", "v")).RunWith(Topics.Sink<string>(_system), _materializer);
        await Assert.ThrowsAnyAsync<Exception>(() => sending.WaitAsync(Patience));
    }

    [Fact]
    public async Task A_stream_ends_with_its_actor_system()
    {
        var reading = Topics.Source<Order>(_system, "orders", group: "billing").RunWith(Sink.Ignore<Record<Order>>(), _materializer);
        await _system.Terminate();
        await Assert.ThrowsAnyAsync<Exception>(() => reading.WaitAsync(Patience));
        Assert.True(reading.IsFaulted);
    }

    [Fact]
    public async Task Running_sources_commit_and_leave_their_groups_before_the_actor_system_stops()
    {
        await SendAsync(10);
        var processed = 0;
        Task[] streams =
        [
            Topics.CommittableSource<Order>(_system, "orders", "billing", all => all with { AutoCommitInterval = TimeSpan.FromHours(1) })
                .RunForeach(record => Count(record.Commit), _materializer),
            Topics.ShareSource<Order>(_system, "orders", "mail").RunForeach(record => Count(record.Accept), _materializer),
        ];
        await UntilAsync(() => Volatile.Read(ref processed) == 20);
        await using var other = await ActorBrokerClient.ConnectAsync(_broker.BootstrapServers);
        List<(string State, long Offset)> seen = [];
        CoordinatedShutdown.Get(_system).AddTask(CoordinatedShutdown.PhaseBeforeActorSystemTerminate, "look", async () =>
        {
            foreach (var group in await other.Admin.ListGroupsAsync())
                seen.Add((group.State, (await other.Admin.ListGroupOffsetsAsync(group.Name)).Values.Sum()));
            return Done.Instance;
        });

        await _system.Terminate();
        Assert.Equal([("Empty", 10), ("Empty", 10)], seen);
        await Task.WhenAny(Task.WhenAll(streams)).WaitAsync(Patience);
        Assert.All(streams, stream => Assert.True(stream.IsFaulted)); // A stream that completed would claim to have read everything.

        void Count(Action answer)
        {
            answer();
            Interlocked.Increment(ref processed);
        }
    }

    /// <summary>By default the wait for answers is as long as the phase, so a member with an open record would not leave in time.</summary>
    [Fact]
    public async Task At_the_shutdown_a_source_waits_for_its_stream_for_at_most_half_of_the_phase()
    {
        var (sources, phase) = (new ActorBroker.Client.Streams.RunningSources(), TimeSpan.FromSeconds(5));
        Assert.Equal(phase, sources.Shorten(phase));
        await sources.CloseAsync(phase);
        Assert.Equal((phase / 2, phase / 5), (sources.Shorten(phase), sources.Shorten(phase / 5)));
    }

    public async Task InitializeAsync()
    {
        _broker = await EmbeddedBroker.StartAsync();
        _system = ActorSystem.Create("shop", $"""
            actorbroker.client.bootstrap.servers = "kafka://{_broker.BootstrapServers}"
            akka.coordinated-shutdown.default-phase-timeout = 60s
            """);
        _materializer = _system.Materializer();
    }

    public async Task DisposeAsync()
    {
        await _system.Terminate();
        await _broker.DisposeAsync();
    }

    private static ConsumerOptions FromStart(ConsumerOptions options) => options with { OffsetReset = OffsetReset.Earliest };

    private Task<Done> SendAsync(int count) =>
        Source.From(Enumerable.Range(0, count)).Select(i => new Record<Order>("orders", "k", new(i)))
            .RunWith(Topics.Sink<Order>(_system), _materializer).WaitAsync(Patience);

    private async Task<List<string>> ValuesAsync(string topic)
    {
        var address = _broker.BootstrapServers.Split(':');
        return (await StoredTopic.ReadAsync(new(address[0], int.Parse(address[1])), topic)).ConvertAll(record => record.Value);
    }

    private sealed record Order(int Id);
}
