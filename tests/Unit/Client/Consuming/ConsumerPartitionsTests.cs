using System.Text;
using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using Microsoft.Extensions.Time.Testing;

namespace ActorBroker.Tests.Unit.Client.Consuming;

public sealed class ConsumerPartitionsTests
{
    private static readonly TopicPartition T0 = new("t", 0);
    private static readonly TopicPartition T1 = new("t", 1);
    private static readonly ClusterMetadata Metadata = new(
        new()
        {
            Brokers = [new(new(1), "localhost", 9092, null)],
            ClusterId = "c",
            Topics = [new() { Name = "t", Partitions = [new() { Index = 0, LeaderId = new(1) }, new() { Index = 1, LeaderId = new(1) }] }],
        },
        older: null);

    private readonly ConsumerPartitions _partitions = new(new() { MaxBufferedBytes = 1 });

    public ConsumerPartitionsTests()
    {
        _partitions.Add([T0]);
        _partitions.Change(T0, p => p.Seek(Offset.Zero));
        Fetch("a", "b");
    }

    [Fact]
    public void The_time_without_progress_begins_with_the_first_look_also_at_offset_0()
    {
        var time = new FakeTimeProvider();
        var partition = new AssignedPartition(new("t", 0));
        partition.Seek(Offset.Zero);
        Assert.Equal(TimeSpan.Zero, partition.StuckFor(hasRecords: true, time));
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(TimeSpan.FromSeconds(1), partition.StuckFor(hasRecords: true, time));
    }

    [Fact]
    public void A_record_that_was_read_before_the_position_changed_does_not_count_for_the_new_position()
    {
        Assert.True(_partitions.TryRead(out var before));
        Assert.True(before.MoveNext());
        before.Accept(new(0));
        Assert.True(before.MoveNext());
        _partitions.Change(T0, p => p.Seek(Offset.Zero));
        _partitions.Track(before, new(1));

        Fetch("a", "b");
        Assert.True(_partitions.TryRead(out var after));
        _partitions.Track(after, new(0));
        _partitions.Finish(T0, new(0));
        Assert.Equal(new Offset(1), _partitions.Get(T0, p => p.Committable));
    }

    [Fact]
    public void The_records_of_a_paused_partition_take_no_room_from_the_others()
    {
        _partitions.Add([T1]);
        _partitions.Change(T1, p => p.Seek(Offset.Zero));
        Assert.Empty(Planned());
        _partitions.Change(T0, p => p.Pause(true));
        Assert.Equal([T1], Planned().Select(p => p.Id));
    }

    [Fact]
    public void A_commit_that_ends_after_the_position_was_set_back_does_not_count_for_the_new_position()
    {
        _partitions.Change(T0, p => p.Seek(Offset.Zero));
        _partitions.Committed(new Dictionary<TopicPartition, Offset> { [T0] = new(100) });
        Assert.Equal(Offset.None, _partitions.Get(T0, p => p.Committed));
    }

    [Fact]
    public void Damaged_records_stop_only_their_partition_and_can_be_skipped()
    {
        Fetch(T0, first: 2, isDamaged: true, epoch: 0, "c", "d");
        _partitions.Add([T1]);
        _partitions.Change(T1, p => p.Seek(Offset.Zero));
        Fetch(T1, first: 0, isDamaged: false, epoch: 0, "other");
        Fetch(T1, first: 1, isDamaged: false, epoch: 0, "more");
        Assert.Equal([0, 1], ReadNext(of: T0));
        Assert.Equal([0], ReadNext(of: T1));
        var error = Assert.Throws<CorruptRecordException>(() => ReadNext(of: T0));
        Assert.Equal((T0, 2, 4), (error.Partition, error.Offset, error.NextOffset));
        _partitions.EndReading();
        Assert.Equal([1], ReadNext(of: T1));

        Assert.Equal(new Offset(2), _partitions.Get(T0, p => p.Next)); // They are requested again.
        _partitions.Change(T0, p => p.Seek(new(error.NextOffset)));
        Fetch(T0, first: 4, isDamaged: false, epoch: 0, "e");
        Assert.Equal([4], ReadNext(of: T0));
    }

    [Fact]
    public void A_commit_has_the_leader_epoch_of_the_last_record_before_its_offset()
    {
        Fetch(T0, first: 2, isDamaged: false, epoch: 7, "c", "d");
        Assert.Equal([0, 0, 7, 7], Enumerable.Range(1, 4).Select(offset => _partitions.EpochBefore(T0, new(offset)).Value));
        _partitions.Change(T0, p => p.Seek(new(2)));
        Assert.Equal(Epoch.None, _partitions.EpochBefore(T0, new(2)));
    }

    /// <summary>Reads the records of the next response, and returns their offsets.</summary>
    private List<long> ReadNext(TopicPartition of)
    {
        Assert.True(_partitions.TryRead(out var records));
        Assert.Equal(of, records.Partition);
        var offsets = new List<long>();
        while (records.MoveNext())
        {
            offsets.Add(records.Current.Offset.Value);
            records.Accept(records.Current.Offset);
        }
        return offsets;
    }

    private FetchTargets Planned() => _partitions.Plan(Metadata, _ => false, out _)[new(1)];

    private void Fetch(params string[] values) => Fetch(T0, first: 0, isDamaged: false, epoch: 0, values);

    private void Fetch(TopicPartition partition, long first, bool isDamaged, int epoch, params string[] values)
    {
        using var builder = new RecordBatchBuilder(new());
        foreach (var value in values) builder.Append(1, OptionalBytes.Null, Encoding.UTF8.GetBytes(value));
        var batch = builder.Build();
        RecordBatchPatch.AssignOffset(batch, new(first), new(epoch));
        if (isDamaged) batch[^1]++;
        var targets = new FetchTargets(1);
        targets.Add(_partitions.Get(partition, p => p));
        _partitions.Receive(
            targets,
            new()
            {
                Responses = [new("t", TopicId.None, [new(new() { Index = partition.Partition, HighWatermark = new(first + 2) }, batch)])],
            });
    }
}
