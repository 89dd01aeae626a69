using ActorBroker.Journal;
using ActorBroker.Journal.Integrity;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Unit.Journal.Support;
using static ActorBroker.Tests.Unit.Journal.Integrity.TransactionLogs;

namespace ActorBroker.Tests.Unit.Journal.Integrity;

/// <summary>Accepting a loss must not change the outcome of a transaction.</summary>
public sealed class LostMarkerTests
{
    private readonly TestDisk _disk = new();

    [Fact]
    public void A_transaction_stays_aborted_when_its_marker_is_given_up()
    {
        using var log = Filled(_disk, later: 20);
        _disk.Files.FlipBit(_disk.PathOf(0), BitOfAbortMarker);
        log.Scrub();
        EmptyBatches.ReplaceDamage(log, TestBatch.Time);
        Assert.False(log.Scrub().HasFoundWrongIndex);
        Assert.Equal(Producer, Assert.Single(AbortedAtStart(log)!));
    }

    /// <summary>The follower stands for any reader that has only the batches.</summary>
    [Theory]
    [InlineData(ControlRecordType.Abort, new long[] { 0, 4 })]
    [InlineData(ControlRecordType.Commit, new long[] { 0 })]
    [InlineData(null, new long[] { 0 })]
    internal void A_transaction_stays_committed_when_its_marker_is_given_up(ControlRecordType? next, long[] abortedFrom)
    {
        using var log = Filled(_disk, later: 0);
        var end = log.SizeBytes;
        if (next is { } outcome)
        {
            log.Append(Record(2));
            log.Append(new ControlRecord(outcome, 3).ToBatch(TestBatch.Time, Producer, producerEpoch: 0));
        }
        _disk.Files.FlipBit(_disk.PathOf(0), 8 * (end - 1));
        log.Scrub();

        EmptyBatches.ReplaceDamage(log, TestBatch.Time);

        using var follower = CopyOf(log);
        Assert.Equal(abortedFrom, AbortedFrom(follower));
        Assert.True(follower.FirstOpenTransaction.IsNone);
    }

    [Fact]
    public void A_lost_commit_survives_a_later_abort_while_another_transaction_is_open()
    {
        using var log = Filled(_disk, later: 0);
        log.Append(Record(0, Producer + 1));
        log.Append(Record(2));
        log.Append(new ControlRecord(ControlRecordType.Commit, 3).ToBatch(TestBatch.Time, Producer, producerEpoch: 0));
        _disk.Files.FlipBit(_disk.PathOf(0), 8 * (log.SizeBytes - 1));
        log.Append(Record(3));
        log.Append(new ControlRecord(ControlRecordType.Abort, 3).ToBatch(TestBatch.Time, Producer, producerEpoch: 0));
        log.Scrub();

        EmptyBatches.ReplaceDamage(log, TestBatch.Time);

        using var follower = CopyOf(log);
        Assert.Equal([0, 7], AbortedFrom(follower));
        Assert.Equal(new(4), follower.FirstOpenTransaction);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_transaction_that_has_only_lost_a_record_is_not_committed(bool isAborted)
    {
        using var log = Filled(_disk, later: 0);
        log.Append(Record(2));
        log.Append(Record(3));
        _disk.Files.FlipBit(_disk.PathOf(0), 8 * (log.SizeBytes - 1));
        if (isAborted) log.Append(new ControlRecord(ControlRecordType.Abort, 3).ToBatch(TestBatch.Time, Producer, producerEpoch: 0));
        log.Scrub();

        EmptyBatches.ReplaceDamage(log, TestBatch.Time);

        using var follower = CopyOf(log);
        Assert.Equal(isAborted ? [0, 4] : [0], AbortedFrom(follower));
        Assert.Equal(isAborted ? Offset.None : new(4), follower.FirstOpenTransaction);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_earlier_loss_does_not_make_a_later_one_commit_the_next_transaction(bool isAborted)
    {
        using var log = Filled(_disk, later: 0);
        var commitEnd = log.SizeBytes;
        log.Append(Record(2));
        log.Append(Record(3));
        _disk.Files.FlipBit(_disk.PathOf(0), 8 * (commitEnd - 1));
        _disk.Files.FlipBit(_disk.PathOf(0), 8 * (log.SizeBytes - 1));
        if (isAborted) log.Append(new ControlRecord(ControlRecordType.Abort, 3).ToBatch(TestBatch.Time, Producer, producerEpoch: 0));
        log.Scrub();

        Assert.Empty(LostMarkers.In(log, new(new(5), new(6))));
        Assert.Single(LostMarkers.In(log, new(new(3), new(4))));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_commit_marker_is_written_again_after_a_repair_that_has_left_it_out(bool restarts)
    {
        var config = Config with { CleanupCompact = true };
        using var peer = Filled(new(), later: 0);
        using var log = Filled(_disk, later: 0);
        log.Config = config;
        _disk.Files.FlipBit(_disk.PathOf(0), 8 * (log.SizeBytes - 1));
        _disk.Files.FlipBit(_disk.PathOf(0), 8 * (Record(0).Length - 1));
        log.Scrub();
        LocalRepair.Run(log, needed => needed.From == Offset.Zero ? peer.ReadAll()[0] : [], TestBatch.Time);
        Assert.Equal([(3, 4)], log.Corrupt());
        if (restarts) log.Close(clean: true);
        using var current = restarts ? _disk.Open(config) : log;
        current.Scrub();

        EmptyBatches.ReplaceDamage(current, TestBatch.Time);

        Assert.Equal(ControlRecordType.Commit, ControlRecord.Of(current.ReadAll()[3])?.Type);
    }

    [Fact]
    public void A_transaction_whose_abort_is_lost_without_a_trace_is_not_committed()
    {
        using var log = WithoutIndex(_disk, Config);
        _disk.Files.FlipBit(_disk.PathOf(0), BitOfAbortMarker);
        log.Scrub();

        EmptyBatches.ReplaceDamage(log, TestBatch.Time);

        Assert.Equal([Producer], AbortedAtStart(log)!);
        using var follower = CopyOf(log);
        Assert.Equal([0], AbortedFrom(follower));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_transaction_that_may_have_been_aborted_in_a_lost_segment_is_aborted(bool isAborted)
    {
        var config = Config with { SegmentBytes = 1 };
        var written = _disk.Open(config);
        written.Append(Record(0));
        written.Append(new ControlRecord(isAborted ? ControlRecordType.Abort : ControlRecordType.Commit, 3)
            .ToBatch(TestBatch.Time, Producer, producerEpoch: 0));
        written.Append(Record(1));
        written.Append(new ControlRecord(ControlRecordType.Commit, 3).ToBatch(TestBatch.Time, Producer, producerEpoch: 0));
        written.Close(clean: true);
        foreach (var suffix in SegmentName.OfSegment) _disk.Files.DeleteFile(_disk.PathOf(1, suffix));
        using var log = _disk.Open(config);

        EmptyBatches.ReplaceDamage(log, TestBatch.Time);

        // The manifest still counts the segment's abort markers.
        using var follower = CopyOf(log);
        Assert.Equal(isAborted ? [0] : [], AbortedFrom(follower));
        Assert.Equal(AbortedFrom(follower), AbortedFrom(log));
    }

    [Fact]
    public void An_open_transaction_whose_record_was_repaired_is_not_committed()
    {
        byte[] first;
        using (var crashed = _disk.Open(Config))
        {
            crashed.Append(Record(0));
            crashed.AppendMany(2);
            var end = crashed.SizeBytes;
            crashed.AppendMany(1);
            crashed.Flush();
            first = crashed.ReadAll()[0];
            _disk.Files.FlipBit(_disk.PathOf(0), 8 * (first.Length - 1));
            _disk.Files.FlipBit(_disk.PathOf(0), 8 * (end - 1));
        }
        using var log = _disk.Open(Config);

        LocalRepair.Run(log, needed => needed.From == Offset.Zero ? first : [], TestBatch.Time);
        EmptyBatches.ReplaceDamage(log, TestBatch.Time);

        Assert.Equal(Offset.Zero, log.FirstOpenTransaction);
    }

    [Fact]
    public void The_scrubber_finds_aborted_transactions_from_before_a_truncation()
    {
        var old = Filled(_disk, later: 0);
        var path = _disk.PathOf(0, SegmentName.Aborts);
        var copy = _disk.Files.ReadAll(path);
        old.TruncateTo(Offset.Zero, TestBatch.Time);
        old.Append(Record(0, Producer + 1), epoch: 1);
        old.Append(new ControlRecord(ControlRecordType.Abort, 3).ToBatch(TestBatch.Time, Producer + 1, producerEpoch: 0), epoch: 1);
        old.Close(clean: true);
        _disk.Files.WriteAll(path, copy);
        using var log = _disk.Open(Config);

        log.Scrub();
        log.ApplyRetention(TestBatch.Time);

        Assert.Equal([Producer + 1], AbortedAtStart(log)!);
    }

    [Fact]
    public void A_repair_does_not_reopen_a_transaction_whose_commit_marker_is_lost()
    {
        using var log = _disk.Open(Config);
        log.Append(Record(0));
        log.Append(Record(1));
        log.Append(new ControlRecord(ControlRecordType.Commit, 3).ToBatch(TestBatch.Time, Producer, producerEpoch: 0));
        var end = log.SizeBytes;
        log.AppendMany(1);
        log.Flush();
        var first = log.ReadAll()[0];
        _disk.Files.FlipBit(_disk.PathOf(0), 8 * (first.Length - 1));
        _disk.Files.FlipBit(_disk.PathOf(0), 8 * (end - 1));
        log.Scrub();
        log.DistrustAborts(log.Segments.All[0]);

        LocalRepair.Run(log, needed => needed.From == Offset.Zero ? first : [], TestBatch.Time);
        EmptyBatches.ReplaceDamage(log, TestBatch.Time);

        Assert.Equal(Offset.None, log.FirstOpenTransaction);
    }

    private static PartitionLog CopyOf(PartitionLog log)
    {
        var follower = new TestDisk().Open(Config);
        foreach (var batch in log.ReadAll()) Assert.True(follower.TryStageFromLeader(batch, TestBatch.Time));
        follower.WriteStaged(TestBatch.Time);
        return follower;
    }

    private static IEnumerable<long> AbortedFrom(PartitionLog log) =>
        log.AbortedBetween(log.Segments, Offset.Zero, log.LogEndOffset).Select(transaction => transaction.FirstOffset.Value);
}
