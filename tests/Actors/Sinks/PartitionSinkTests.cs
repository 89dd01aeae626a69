using ActorBroker.Core.Positions;
using ActorBroker.Core.Sinks;
using ActorBroker.Hosting.Options;
using ActorBroker.Journal.Files;
using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Replicas;
using ActorBroker.Sinks;
using ActorBroker.Tests.Actors.Controller;
using ActorBroker.Tests.Actors.DeadLetters;
using ActorBroker.Tests.Actors.Positions;
using Akka.Actor;
using Akka.TestKit;
using Akka.TestKit.Xunit2;
using Microsoft.Extensions.Logging.Abstractions;
using static ActorBroker.Positions.PositionMessages;

namespace ActorBroker.Tests.Actors.Sinks;

/// <summary>The test actor is the position store, and probes are the sink's runner and its target.</summary>
public sealed class PartitionSinkTests : TestKit
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);
    private static readonly PositionKey Key = new(OwnerKind.Sink, "id", new(7), 0);

    private readonly LogLines _log = new();
    private readonly TestProbe _runner;
    private readonly TestProbe _target;
    private IActorRef _sink = ActorRefs.Nobody;

    public PartitionSinkTests()
        : base(TestDispatchers.Config)
    {
        _runner = CreateTestProbe();
        _target = CreateTestProbe();
    }

    private sealed record Batch(long[] Offsets, TaskCompletionSource<SinkFailure?> Result);

    [Fact]
    public void A_sink_for_files_stores_the_end_of_a_batch_before_it_writes_and_its_position_afterwards()
    {
        Start(new(Offset.Zero, []));

        var planned = ExpectUpdate();
        Assert.Equal(StoredRange.Of(Offset.Zero, new(2), DeliveryState.Acquired), planned.Delta.Ranges[0]);
        Assert.False(_runner.HasMessages);
        _sink.Tell(new PositionWritten(ErrorCode.None, planned.Sequence));
        ExpectBatch(0, 1).Result.SetResult(null);

        _runner.ExpectMsg(SinkRunner.Turn.End, MaxWait);
        Assert.Equal(new(2), ExpectUpdate().Delta.Start);
    }

    [Fact]
    public void The_next_leader_repeats_the_batch_that_the_last_one_has_begun()
    {
        Start(new(new(1), [StoredRange.Of(new(1), new(2), DeliveryState.Acquired)]));

        ExpectBatch(1);
    }

    [Fact]
    public void A_failure_is_stored_as_the_problem_and_the_batch_is_retried()
    {
        Start(new(Offset.Zero, [StoredRange.Of(Offset.Zero, new(2), DeliveryState.Acquired)]));

        ExpectBatch(0, 1).Result.SetException(new IOException("the disk is full"));
        _runner.ExpectMsg(SinkRunner.Turn.End, MaxWait);
        var failed = ExpectUpdate();
        Assert.Equal((Offset.Zero, "the disk is full"), (failed.Delta.Start, failed.Delta.Problem));
        _sink.Tell(new PositionWritten(ErrorCode.None, failed.Sequence));

        ExpectBatch(0, 1).Result.SetResult(null);
        var advanced = ExpectUpdate().Delta;
        Assert.Equal((new(2), ""), (advanced.Start, advanced.Problem));
    }

    [Fact]
    public void Records_that_were_deleted_first_are_logged_and_skipped()
    {
        Start(new(new(1), []), logStart: 3);

        Assert.Equal(new(3), ExpectUpdate().Delta.Start);
        Assert.True(_log.Has("Skipping 2 offsets of t-0 below offset 3: they were deleted before sink 's' had consumed them"));
    }

    [Fact]
    public void A_position_beyond_a_truncated_log_moves_back_to_its_end()
    {
        Start(new(new(9), []));

        Assert.Equal(new(5), ExpectUpdate().Delta.Start);
        Assert.True(_log.Has("has since been truncated"));
    }

    [Fact]
    public void A_sink_stops_when_the_store_fences_it()
    {
        Start(new(Offset.Zero, []));
        var update = ExpectUpdate();

        Watch(_sink).Tell(new PositionWritten(ErrorCode.FencedLeaderEpoch, update.Sequence));

        ExpectTerminated(_sink, MaxWait);
        Assert.False(_target.HasMessages);
    }

    /// <summary>Starts a sink with batches of two records on a log of five.</summary>
    private void Start(PositionState stored, int logStart = 0)
    {
        Assert.Null(Sink.Read("s", new Dictionary<string, string> { ["format"] = "jsonl", ["batch.records"] = "2" }, out var sink));
        var settings = OptionsLoader.Load(keys: new Dictionary<string, string?> { ["sinks.files.dir"] = "/lake" }).Settings;
        var environment = new SinksEnvironment(
            new BrokerId(1), settings, new LocalReplicas(), TestDeadLetters.Environment(new MetadataCache()),
            TestPositions.StoreOf(TestActor, _log), new(), new InMemoryFileSystem(TimeProvider.System),
            static () => 1, TimeProvider.System, TimeProvider.System, NullLogger.Instance);
        var props = PartitionSink.Props(sink!, Key, TestPositions.Lead(Sys, 5, logStart), new Target(_target), new(), environment);
        _sink = _runner.ChildActorOf(props.WithDispatcher(ReplicaDispatchers.Log));
        Assert.Equal(Key, ExpectMsg<ReadPosition>(MaxWait).KeyOf());
        _sink.Tell(new PositionRead(ErrorCode.None, new(0, Epoch.Zero, stored)) { Last = new(0, Epoch.Zero, "") });
    }

    private PositionUpdate ExpectUpdate() => ExpectMsg<UpdatePosition>(MaxWait).Update;

    private Batch ExpectBatch(params long[] offsets)
    {
        _runner.ExpectMsg<SinkRunner.AskForTurn>(MaxWait);
        _sink.Tell(SinkRunner.Turn.Begin);
        var batch = _target.ExpectMsg<Batch>(MaxWait);
        Assert.Equal(offsets, batch.Offsets);
        return batch;
    }

    private sealed class Target(IActorRef probe) : ISinkTarget
    {
        public Task<SinkFailure?> DeliverAsync(List<RecordCopy> records, Offset from, Offset end, CancellationToken stopped)
        {
            var batch = new Batch([.. records.Select(record => record.Offset.Value)], new());
            probe.Tell(batch);
            return batch.Result.Task;
        }
    }
}
