using ActorBroker.Journal;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Integrity;
using ActorBroker.Protocol;
using ActorBroker.Tests.Unit.Journal.Support;

namespace ActorBroker.Tests.Unit.Journal.Integrity;

/// <summary>Runs the scrubber and repairs on the test's thread.</summary>
internal static class TestRepairs
{
    public static LogScrub Scrub(this PartitionLog log, bool includesDeleted = false)
    {
        using var scrub = new LogScrub(log, LogScrub.AllOf(log)) { IncludesDeleted = includesDeleted };
        while (!scrub.IsDone) scrub.Continue();
        return scrub;
    }

    public static (long From, long To)[] Corrupt(this PartitionLog log) => [.. log.Damage.Ranges.Select(r => (r.From.Value, r.To.Value))];

    /// <summary>Rewrites each corrupt segment once, with what the other log has intact.</summary>
    /// <returns>The bytes that were copied.</returns>
    public static long RepairFrom(this PartitionLog log, PartitionLog other)
    {
        var copied = 0L;
        for (var next = log.LogStartOffset; log.Damage.FirstFrom(next) is { } found;)
        {
            var corrupt = found with { From = Offset.Max(found.From, next) };
            log.PrepareRepair(corrupt, TestBatch.Time);
            using var repair = new SegmentRepair(log, corrupt.From, TestBatch.Time);
            while (!repair.IsDone) Advance(repair, other);
            Assert.True(log.Install(repair, TestBatch.Time));
            copied += repair.FilledBytes;
            next = repair.Offsets.To;
        }
        return copied;
    }

    public static void DropPrefix(this PartitionLog log)
    {
        Assert.True(log.PrepareDroppingPrefix(TestBatch.Time));
        using var repair = SegmentRepair.WithoutPrefix(log, TestBatch.Time);
        while (!repair.IsDone) Advance(repair, log);
        Assert.True(log.Install(repair, TestBatch.Time));
    }

    public static void Truncate(this TestDisk disk, string path, long lengthBytes)
    {
        using var file = disk.Files.Open(path, LogFileMode.OpenExisting);
        file.SetLength(lengthBytes);
        file.Flush();
    }

    public static void Advance(SegmentRepair repair, PartitionLog other)
    {
        if (repair.Needed is not { } needed) repair.Continue();
        else if (other.Damage.FirstFrom(needed.From) is { } lacking && lacking.Contains(needed.From)) repair.Leave(lacking.To);
        else if (needed.From >= other.LogEndOffset) repair.Leave(needed.To);
        else
        {
            using var range = other.Read(needed.From.Value);
            if (!repair.Fill(range.ToArray(), other.HighWatermark)) repair.Leave(needed.To);
        }
    }
}
