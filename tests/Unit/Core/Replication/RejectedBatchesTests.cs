using ActorBroker.Core.Replicas;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Tests.Unit.Core.Replication;

/// <summary>A producer gets a retriable error for a sequence gap that a refusal by the broker, or a change of leaders, may have
/// caused.</summary>
public sealed class RejectedBatchesTests
{
    private static readonly TimeSpan Start = TimeSpan.Zero, Soon = TimeSpan.FromSeconds(10), Later = TimeSpan.FromMinutes(2);

    private readonly RejectedBatches _refused = new();

    [Fact]
    public void Batches_after_a_refused_one_get_the_same_error()
    {
        _refused.Add(Batch(5), ErrorCode.NotEnoughReplicas, Start);
        Assert.Equal(ErrorCode.NotEnoughReplicas, ErrorForGap(Batch(6), Soon));
        Assert.Equal(ErrorCode.NotEnoughReplicas, ErrorForGap(Batch(9), Soon));
    }

    [Fact]
    public void Only_later_batches_of_the_same_producer_follow_a_refused_one()
    {
        Assert.Equal(ErrorCode.None, ErrorForUnknownProducer(Batch(6), Soon));
        _refused.Add(Batch(5), ErrorCode.NotEnoughReplicas, Start);
        Assert.Equal(ErrorCode.None, ErrorForUnknownProducer(Batch(5), Soon));
        Assert.Equal(ErrorCode.None, ErrorForUnknownProducer(Batch(6, producer: 2), Soon));
        Assert.Equal(ErrorCode.NotEnoughReplicas, ErrorForUnknownProducer(Batch(6), Soon));
        Assert.Equal(ErrorCode.None, ErrorForUnknownProducer(Batch(6), Later));
    }

    [Fact]
    public void A_producer_that_does_not_start_with_its_first_batch_is_refused_once()
    {
        Assert.Equal(ErrorCode.None, ErrorForUnknownProducer(Batch(0), Start, expectsFirstBatch: true));
        Assert.Equal(ErrorCode.NotEnoughReplicas, ErrorForUnknownProducer(Batch(2), Start, expectsFirstBatch: true));
        Assert.Equal(ErrorCode.NotEnoughReplicas, ErrorForUnknownProducer(Batch(3), Start, expectsFirstBatch: true));
        Assert.Equal(ErrorCode.None, ErrorForUnknownProducer(Batch(0), Soon, expectsFirstBatch: true));
        // Its first batch may have timed out.
        Assert.Equal(ErrorCode.None, ErrorForUnknownProducer(Batch(2), Soon, expectsFirstBatch: true));
    }

    [Fact]
    public void Other_gaps_are_out_of_order()
    {
        Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, ErrorForGap(Batch(6), Soon));
        _refused.Add(Batch(5), ErrorCode.NotEnoughReplicas, Start);
        Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, ErrorForGap(Batch(3), Soon));
        Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, ErrorForGap(Batch(6, epoch: 1), Soon));
        Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, ErrorForGap(Batch(6, producer: 2), Soon));
        Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, ErrorForGap(Batch(6), Later));
    }

    [Fact]
    public void The_first_refused_batch_counts_until_it_is_accepted()
    {
        _refused.Add(Batch(5), ErrorCode.NotEnoughReplicas, Start);
        _refused.Add(Batch(6), ErrorCode.KafkaStorageError, Start);
        Assert.Equal(ErrorCode.NotEnoughReplicas, ErrorForGap(Batch(6), Soon));
        _refused.Accepted(Batch(4));
        Assert.Equal(ErrorCode.NotEnoughReplicas, ErrorForGap(Batch(6), Soon));
        _refused.Add(Batch(4), ErrorCode.NotLeaderOrFollower, Soon);
        Assert.Equal(ErrorCode.NotLeaderOrFollower, ErrorForGap(Batch(5), Soon));
        _refused.Accepted(Batch(4, records: 2));
        Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, ErrorForGap(Batch(7), Soon));
    }

    [Fact]
    public void A_later_producer_epoch_replaces_an_earlier_one()
    {
        _refused.Add(Batch(5), ErrorCode.NotEnoughReplicas, Start);
        _refused.Add(Batch(0, epoch: 1), ErrorCode.KafkaStorageError, Start);
        _refused.Add(Batch(5), ErrorCode.NotEnoughReplicas, Start);
        Assert.Equal(ErrorCode.KafkaStorageError, ErrorForGap(Batch(1, epoch: 1), Soon));
    }

    [Fact]
    public void Sequences_continue_with_0_after_the_largest()
    {
        _refused.Add(Batch(int.MaxValue), ErrorCode.NotEnoughReplicas, Start);
        Assert.Equal(ErrorCode.NotEnoughReplicas, ErrorForGap(Batch(0), Soon));
        _refused.Accepted(Batch(int.MaxValue));
        Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, ErrorForGap(Batch(1), Soon));
    }

    [Fact]
    public void The_number_of_remembered_producers_is_limited()
    {
        for (var id = 0; id < 5000; id++) _refused.Add(Batch(5, producer: id), ErrorCode.NotEnoughReplicas, Start);
        var known = Enumerable.Range(0, 5000)
            .Count(id => ErrorForGap(Batch(6, producer: id), Soon) == ErrorCode.NotEnoughReplicas);
        Assert.InRange(known, 1, 1000);
    }

    [Fact]
    public void A_new_leader_refuses_a_gap_once_with_a_retriable_error()
    {
        Assert.Equal(ErrorCode.NotEnoughReplicas, ErrorForGap(Batch(6), Start, isNewLeader: true));
        Assert.Equal(ErrorCode.NotEnoughReplicas, ErrorForGap(Batch(8), Start, isNewLeader: true));
        Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, ErrorForGap(Batch(6), Soon, isNewLeader: true));
        // An earlier batch has arrived, but not the first missing one.
        Assert.Equal(ErrorCode.NotEnoughReplicas, ErrorForGap(Batch(5), Soon, isNewLeader: true));
        Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, ErrorForGap(Batch(5), Soon, isNewLeader: true));
        _refused.Accepted(Batch(4));
        _refused.Accepted(Batch(5));
        Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, ErrorForGap(Batch(7), Soon));
    }

    [Fact]
    public void A_new_leader_refuses_one_gap_of_each_producer_and_producer_epoch_with_a_retriable_error()
    {
        Assert.Equal(ErrorCode.NotEnoughReplicas, ErrorForGap(Batch(6), Start, isNewLeader: true));
        Assert.Equal(ErrorCode.NotEnoughReplicas, ErrorForGap(Batch(6, producer: 2), Start, isNewLeader: true));
        Assert.Equal(ErrorCode.NotEnoughReplicas, ErrorForGap(Batch(6, epoch: 1), Start, isNewLeader: true));
        Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, ErrorForGap(Batch(6, epoch: 1), Start, isNewLeader: true));
        Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, ErrorForGap(Batch(6, producer: 2), Start, isNewLeader: true));
    }

    [Fact]
    public void A_new_leader_refuses_a_gap_with_a_retriable_error_only_if_it_can_store_the_producer()
    {
        for (var id = 0; id < 1000; id++)
            Assert.Equal(ErrorCode.NotEnoughReplicas, ErrorForGap(Batch(6, producer: id), Start, isNewLeader: true));
        Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, ErrorForGap(Batch(6, producer: 1000), Soon, isNewLeader: true));
        Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, ErrorForGap(Batch(6, producer: 0), Soon, isNewLeader: true));
        Assert.Equal(ErrorCode.NotEnoughReplicas, ErrorForGap(Batch(6, producer: 1000), Later, isNewLeader: true));
    }

    private ErrorCode ErrorForUnknownProducer(in RecordBatchHeader batch, TimeSpan now, bool expectsFirstBatch = false) =>
        _refused.ErrorForUnknownProducer(batch, expectsFirstBatch, now);

    private ErrorCode ErrorForGap(in RecordBatchHeader batch, TimeSpan now, bool isNewLeader = false) =>
        _refused.ErrorForGap(batch, isNewLeader, now);

    private static RecordBatchHeader Batch(int sequence, long producer = 1, short epoch = 0, int records = 1) => new()
    {
        ProducerId = producer,
        ProducerEpoch = epoch,
        BaseSequence = sequence,
        LastOffsetDelta = records - 1,
    };
}
