using ActorBroker.Core.Scheduling;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using static ActorBroker.Core.Scheduling.ScheduledPartition;
using static ActorBroker.Core.Scheduling.SchedulerEffect;

namespace ActorBroker.Tests.Unit.Core.Scheduling;

/// <summary>Follows the rows of the machine's table. The log is a list of batches with one record each.</summary>
public sealed class ScheduledPartitionTests
{
    private const long DueMs = 10_000;

    private readonly List<byte[]> _log = [];

    [Fact]
    public void A_record_is_delivered_when_it_is_due_and_only_after_its_attempt_is_committed()
    {
        Wait();
        var leader = Load(nowMs: DueMs - 300);
        Assert.Equal(TimeSpan.FromMilliseconds(300), Take<Wake>(leader).Last().After);

        leader.Run(SchedulerStep.Round, At(DueMs));
        var attempt = Assert.IsType<Append>(Assert.Single(Take<SchedulerEffect>(leader))).Attempt!;
        Assert.Equal((Phases.Attempting, new Offset(0)), (leader.Phase, attempt.Sent.Single()));

        leader.Appended(SchedulerStep.Attempt, ErrorCode.NotEnoughReplicas, Offset.None, At(DueMs));
        Assert.Equal([new Retry(SchedulerStep.Attempt)], Take<SchedulerEffect>(leader));
        leader.Appended(SchedulerStep.Attempt, ErrorCode.None, Store(attempt), At(DueMs));
        Assert.Single(Take<Deliver>(leader));

        leader.Appended(SchedulerStep.Deliver, ErrorCode.None, Offset.Zero, At(DueMs));
        Assert.Equal((Phases.Idle, 0), (leader.Phase, leader.Count));
    }

    [Fact]
    public void The_next_leader_sends_the_same_batch_again()
    {
        var (_, sent) = Delivering();
        var next = Load(nowMs: DueMs + 60_000);
        Assert.Equal(Phases.Delivering, next.Phase);
        Assert.Equal(sent, Assert.Single(Take<Deliver>(next)).Batch);
    }

    [Theory]
    [InlineData(ErrorCode.OutOfOrderSequenceNumber)]
    [InlineData(ErrorCode.InvalidProducerEpoch)]
    public void A_refused_sequence_leads_to_an_attempt_in_a_new_epoch(ErrorCode error)
    {
        var (leader, _) = Delivering();
        leader.Appended(SchedulerStep.Deliver, error, Offset.None, At(DueMs));
        leader.Run(Assert.Single(Take<Retry>(leader)).Step, At(DueMs));
        var attempt = Assert.Single(Take<Append>(leader)).Attempt!;
        Assert.Equal((Phases.Attempting, 1, 0, new Offset(0)), (leader.Phase, attempt.Epoch, attempt.Sequence, attempt.Sent.Single()));
    }

    [Fact]
    public void An_error_of_the_topic_is_logged_once_and_retried_each_time()
    {
        var (leader, _) = Delivering();
        for (var i = 0; i < 2; i++) leader.Appended(SchedulerStep.Deliver, ErrorCode.NotEnoughReplicas, Offset.None, At(DueMs));
        Retry retry = new(SchedulerStep.Deliver);
        Assert.Equal([new NotDelivered(ErrorCode.NotEnoughReplicas), retry, retry], Take<SchedulerEffect>(leader));
    }

    private static SchedulerMoment At(long nowMs) => new(nowMs, HasUnreadRecords: false, MaxBatchBytes: 1 << 20);

    private static List<T> Take<T>(ScheduledPartition leader)
    {
        var effects = leader.Effects.OfType<T>().ToList();
        leader.Effects.Clear();
        return effects;
    }

    private (ScheduledPartition Leader, byte[] Sent) Delivering()
    {
        Wait();
        var leader = Load(DueMs);
        leader.Appended(SchedulerStep.Attempt, ErrorCode.None, Store(Take<Append>(leader).Last().Attempt), At(DueMs));
        return (leader, Assert.Single(Take<Deliver>(leader)).Batch);
    }

    /// <summary>A new leader, which has read the whole log and copied the records that it wants.</summary>
    private ScheduledPartition Load(long nowMs)
    {
        var leader = new ScheduledPartition(Epoch.Zero);
        leader.Appended(SchedulerStep.Open, ErrorCode.None, Store(attempt: null), At(nowMs));
        leader.BeginRead(Offset.Zero);
        foreach (var batch in new RecordBatches([.. _log.SelectMany(bytes => bytes)])) leader.Add(batch, nowMs);
        leader.EndRead(new(_log.Count), At(nowMs));
        Assert.Equal(Offset.Zero, Assert.Single(Take<Copy>(leader)).From);
        foreach (var batch in new RecordBatches(_log[0])) leader.CopyFrom(batch);
        leader.Run(SchedulerStep.Copy, At(nowMs));
        return leader;
    }

    private void Wait() => RecordBatchPatch.SetTimestamps(_log[(int)Add(timestampMs: 0, [1]).Value], 0, DueMs);

    private Offset Store(DeliveryAttempt? attempt) => Add(timestampMs: -1, attempt?.ToBytes());

    private Offset Add(long timestampMs, byte[]? value)
    {
        using var builder = new RecordBatchBuilder();
        builder.Append(timestampMs, OptionalBytes.Null, value is null ? OptionalBytes.Null : value);
        _log.Add(builder.Build());
        System.Buffers.Binary.BinaryPrimitives.WriteInt64BigEndian(_log[^1], _log.Count - 1);
        return new(_log.Count - 1);
    }
}
