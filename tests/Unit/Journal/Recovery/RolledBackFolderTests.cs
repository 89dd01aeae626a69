using ActorBroker.Journal;
using ActorBroker.Tests.Unit.Journal.Compaction;
using ActorBroker.Tests.Unit.Journal.Support;

namespace ActorBroker.Tests.Unit.Journal.Recovery;

public sealed class RolledBackFolderTests
{
    private readonly TestDisk _disk = new();

    [Theory]
    [InlineData(false, 12)]
    [InlineData(true, 0)]
    public void A_later_high_watermark_does_not_commit_records_that_a_truncation_has_replaced(bool isRolledBack, long highWatermark)
    {
        var log = _disk.Open();
        log.AppendMany(10);
        log.Flush();
        var copy = _disk.Names(suffix: "").Select(name => Path.Combine(TestDisk.Folder, name))
            .ToDictionary(path => path, _disk.Files.ReadAll);
        log.TruncateTo(new(5), TestBatch.Time);
        log.AppendMany(7, valueBytes: 20);
        log.Commit();
        log.Dispose();
        foreach (var (path, bytes) in isRolledBack ? copy : []) _disk.Files.WriteAll(path, bytes);

        using var reopened = _disk.Open(checkpoint: log.Checkpoint);

        Assert.Equal(highWatermark, reopened.HighWatermark.Value);
        Assert.Equal(isRolledBack ? 12 : null, reopened.Damage.LostTail?.Committed.Value);
    }
}
