using ActorBroker.Journal;
using ActorBroker.Journal.Recovery;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Tests.Unit.Journal.Integrity;
using ActorBroker.Tests.Unit.Journal.Support;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Tests.Unit.Journal.Recovery;

/// <summary>Intact files of another log, with the same offsets and sizes, that an operator has copied into a log's folder.</summary>
public sealed class ForeignSegmentTests
{
    private static readonly LogConfig Config = new() { SegmentBytes = 40 * TestBatch.Of(1).Length };
    private static readonly string Other = Paths.Native("/data/other");

    private readonly TestDisk _disk = new();
    private readonly LogCheckpoint _checkpoint;

    public ForeignSegmentTests() => _checkpoint = Fill(_disk.Open(Config), TestBatch.Time, batches: 50);

    public static TheoryData<string, int, int> Owners => new() { { "payroll", 0, 43 }, { "orders", 1, 42 }, { "orders", 0, 43 } };

    [Theory]
    [MemberData(nameof(Owners))]
    public void An_active_segment_is_moved_to_a_stray_folder_and_reported_as_lost(string topic, int partition, int id)
    {
        WriteOther(topic, partition, id);
        Copy(40, SegmentName.Log, SegmentName.Frames);

        using var log = _disk.Open(Config, _checkpoint);

        Assert.Equal((40, 50), (log.LogEndOffset.Value, log.Damage.LostTail?.Flushed.Value));
        Assert.Equal(
            _disk.Files.ReadAll(PathIn(Other, 40, SegmentName.Log)),
            _disk.Files.ReadAll(PathIn(TestDisk.Folder + ".foreign-stray", 40, SegmentName.Log)));
    }

    [Theory]
    [MemberData(nameof(Owners))]
    public void A_closed_segment_is_corrupt(string topic, int partition, int id)
    {
        WriteOther(topic, partition, id);
        Copy(0, SegmentName.Log, SegmentName.Frames);

        using var log = _disk.Open(Config, _checkpoint);
        log.Scrub();

        Assert.Equal([(0, 40)], log.Corrupt());
    }

    [Theory]
    [MemberData(nameof(Owners))]
    public void Without_a_manifest_none_of_them_is_served(string topic, int partition, int id)
    {
        WriteOther(topic, partition, id);
        _disk.DeleteManifest();
        foreach (var offset in (int[])[0, 40]) Copy(offset, SegmentName.Log, SegmentName.Frames);

        using var log = _disk.Open(Config, _checkpoint);

        Assert.Equal((0, 50), (log.LogEndOffset.Value, log.Damage.LostTail?.Flushed.Value));
    }

    [Fact]
    public void Frames_that_were_misdirected_without_their_batches_cost_no_record()
    {
        WriteOther("payroll", 0, 43);
        foreach (var offset in (int[])[0, 40]) Copy(offset, SegmentName.Frames);

        using var log = _disk.Open(Config, _checkpoint);

        Assert.Equal(50, log.ReadAll().Count);
        Assert.Null(log.Damage.LostTail);
    }

    private static LogCheckpoint Fill(PartitionLog log, long timestampMs, int batches)
    {
        for (var i = 0; i < batches; i++) log.Append(TestBatch.Of(1, timestampMs: timestampMs));
        log.Close(clean: true);
        return log.Checkpoint;
    }

    private static string PathIn(string folder, long offset, string suffix) =>
        Path.Combine(folder, SegmentName.Of(new Offset(offset), suffix));

    private void WriteOther(string topic, int partition, int id)
    {
        var place = new LogPlace(_disk.Files, Other, new(topic, partition), new((UInt128)id));
        Fill(PartitionLog.Open(place, Config, default, TestBatch.Time, NullLogger.Instance), TestBatch.Time + 1, batches: 50);
    }

    private void Copy(long offset, params string[] suffixes)
    {
        foreach (var suffix in suffixes)
            _disk.Files.WriteAll(PathIn(TestDisk.Folder, offset, suffix), _disk.Files.ReadAll(PathIn(Other, offset, suffix)));
    }
}
