using System.Text;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Scheduling;
using ActorBroker.Hosting.Options;
using ActorBroker.Journal;
using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Replicas;
using ActorBroker.Scheduling;
using ActorBroker.Tests.Actors.Appending;
using ActorBroker.Tests.Actors.Groups;
using ActorBroker.Tests.Actors.Replicas;
using Akka.Actor;
using Akka.TestKit.Xunit2;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Tests.Actors.Scheduling;

public sealed class PartitionSchedulerTests() : TestKit(TestDispatchers.Config)
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);
    private static readonly BrokerId Self = new(1);
    private static readonly TopicImage Target = new("t", new TopicId(8), [PartitionImage.New(0, [Self])]);
    private static readonly TopicPartition Waiting = new(ScheduledTopic.NameOf(Target.Id), 0);

    /// <summary>An unclean election, for example, can lose them.</summary>
    [Fact]
    public void A_new_leader_goes_on_if_the_log_has_lost_the_records_of_the_last_attempt()
    {
        var log = FakeReplica.NewLog(Waiting);
        using var records = new RecordBatchBuilder();
        records.AppendAt(offsetDelta: 1, timestampMs: 1, OptionalBytes.Null, "kept"u8.ToArray()); // The record at offset 0 is lost.
        Append(log, records);
        using var attempt = new RecordBatchBuilder();
        attempt.Append(-1, OptionalBytes.Null, DeliveryAttempt.None.Next(nowMs: 1, sent: [Offset.Zero], dropped: []).ToBytes());
        Append(log, attempt);
        AssertDelivers(log, "kept", epoch: 0);
    }

    /// <summary>With the epoch and the sequence of the lost attempt, the topic would take the next record for the delivered one.</summary>
    [Fact]
    public void A_new_leader_uses_a_new_producer_epoch_if_the_last_attempt_may_be_lost()
    {
        var log = FakeReplica.NewLog(Waiting);
        using var records = new RecordBatchBuilder();
        records.Append(1, OptionalBytes.Null, "kept"u8.ToArray());
        var batch = records.Build();
        RecordBatchPatch.AssignOffset(batch, new(1), Epoch.Zero); // An operator has accepted the loss of offset 0.
        Assert.True(log.TryStageFromLeader(batch, nowMs: 0));
        log.WriteStaged(nowMs: 0);
        AssertDelivers(log, "kept", epoch: 1);
    }

    /// <summary>A lost tail leaves no trace in the log, and the topic may remember its attempts.</summary>
    [Fact]
    public void Each_leader_delivers_in_a_producer_epoch_that_no_earlier_leader_has_used()
    {
        var log = FakeReplica.NewLog(Waiting);
        var due = Due(dueMs: 20, "new"u8);
        log.Append(due.Batch, due.Header, Epoch.Zero, nowMs: 0);
        AssertDelivers(log, "new", epoch: 4, leaderEpoch: 4);
    }

    [Fact]
    public async Task A_due_record_waits_for_committed_records_that_are_not_read_yet()
    {
        var log = FakeReplica.NewLog(Waiting);
        var second = Due(dueMs: 20, "second"u8);
        log.Append(second.Batch, second.Header, Epoch.Zero, nowMs: 0);
        var replica = ReplicaOf(log);
        replica.HighWatermark = new(3); // The scheduler's own first record has offset 1.
        replica.Actor.Tell(new FakeReplica.Uncommitted(-1)); // So the scheduler repeats its read of offset 2.
        Start(replica);
        await AwaitConditionAsync(async () => await replica.Actor.Ask<int>(new FakeReplica.CountReads(), MaxWait) >= 4, MaxWait);
        replica.Actor.Tell(Due(dueMs: 10, "first"u8));

        Assert.Equal(["first", "second"], ValuesOf(await ExpectMsgAsync<AppendRequest>(MaxWait)));
    }

    [Fact]
    public void A_new_leader_of_a_restored_log_leaves_the_producer_epoch_of_the_source()
    {
        var log = FakeReplica.NewLog(Waiting);
        using var attempt = new RecordBatchBuilder();
        attempt.Append(-1, OptionalBytes.Null, (DeliveryAttempt.None with { Number = 1, Epoch = 7, Sequence = 5 }).ToBytes());
        Append(log, attempt);
        var due = Due(dueMs: 20, "new"u8);
        log.Append(due.Batch, due.Header, Epoch.Zero, nowMs: 0);
        AssertDelivers(log, "new", epoch: 8, leaderEpoch: 1);
    }

    private void AssertDelivers(PartitionLog log, string value, short epoch, int leaderEpoch = 0)
    {
        Start(ReplicaOf(log), leaderEpoch);
        var delivered = ExpectMsg<AppendRequest>(MaxWait);
        Assert.Equal([value], ValuesOf(delivered));
        Assert.Equal(epoch, delivered.Header.ProducerEpoch);
    }

    private LocalReplica ReplicaOf(PartitionLog log) =>
        new(log.Partition, new TopicId(7), Sys.ActorOf(Props.Create(() => new FakeReplica(log))), TopicRecordRules.Default);

    /// <summary>Starts a scheduler that delivers its records to the test's actor.</summary>
    private void Start(LocalReplica replica, int leaderEpoch = 0)
    {
        var metadata = new MetadataCache();
        metadata.Publish(MetadataImage.Empty.Apply(new MetadataDelta(0, [new MetadataEvent.TopicCreated(Target)])));
        var replicas = new LocalReplicas { Metadata = metadata };
        replicas.Add(new LocalReplica(new(Target.Name, 0), Target.Id, TestActor, TopicRecordRules.Default));
        Sys.ActorOf(PartitionScheduler.Props(new(new(leaderEpoch), replica), new(Target.Name, 0), new SchedulingEnvironment(
            Self, OptionsLoader.Load().Settings, replicas, TestAppender.Of(replicas), new(max: 10), new(NullLogger.Instance),
            TimeProvider.System, TimeProvider.System, NullLogger.Instance)));
    }

    private static List<string> ValuesOf(AppendRequest delivered)
    {
        var values = new List<string>();
        using var read = RecordBatchReader.Open(delivered.Batch.Span, maxDecompressedBytes: int.MaxValue);
        foreach (var record in read) values.Add(Encoding.UTF8.GetString(record.Value));
        return values;
    }

    private static TestAppend Due(long dueMs, ReadOnlySpan<byte> value)
    {
        using var builder = new RecordBatchBuilder();
        builder.Append(1, OptionalBytes.Null, value.ToArray());
        var batch = builder.Build();
        RecordBatchPatch.SetTimestamps(batch, 1, dueMs);
        RecordBatchHeader.TryRead(batch, out var header);
        return new() { Batch = batch, Header = header };
    }

    private static void Append(PartitionLog log, RecordBatchBuilder builder)
    {
        var batch = builder.Build();
        Assert.True(RecordBatchHeader.TryRead(batch, out var header));
        log.Append(batch, header, Epoch.Zero, nowMs: 0);
    }
}
