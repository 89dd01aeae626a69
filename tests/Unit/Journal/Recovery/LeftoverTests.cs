using ActorBroker.Journal;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Recovery;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Tests.Unit.Journal.Support;

namespace ActorBroker.Tests.Unit.Journal.Recovery;

/// <summary>What a crash or a full disk leaves behind must not count as corruption, which may need an operator.</summary>
public sealed class LeftoverTests
{
    private static readonly int BatchBytes = TestBatch.Of(1).Length;

    private readonly TestDisk _disk = new();

    [Theory]
    [InlineData(5, SegmentName.Log)]
    [InlineData(0, SegmentName.Frames)]
    public void An_unlisted_file_after_the_end_does_not_extend_the_log(int serial, string suffix)
    {
        using (var written = _disk.Open()) written.AppendMany(3);
        _disk.Files.WriteAll(Path.Combine(TestDisk.Folder, SegmentName.Of(new SegmentId(new(200), serial), suffix)), []);

        using var log = _disk.Open();

        AssertEndsIntactAt(log, 3);
    }

    [Fact]
    public void A_torn_write_is_still_torn_after_a_recovery_that_has_not_finished()
    {
        TearSecondOfThree();
        _disk.Files.Watch = call =>
        {
            if (call.Kind == FileCallKind.Truncate && call.Path == _disk.PathOf(0)) throw new IOException("Input/output error", 5);
        };
        Assert.Throws<LogStorageException>(() => _disk.Open());
        _disk.Files.Watch = null;

        using var log = _disk.Open();

        AssertEndsIntactAt(log, 1);
    }

    [Fact]
    public void A_power_cut_at_any_step_of_cached_writes_leaves_no_corruption()
    {
        var config = new LogConfig { SegmentBytes = 500 };
        for (var seed = 0; seed < 5000; seed++)
        {
            var (disk, random) = (new TestDisk(), new Random(seed));
            using (var written = disk.Open(config))
            {
                var steps = random.Next(200);
                PendingFlush? flush = null;
                disk.Files.PowerFails = () => steps-- == 0;
                for (var i = 0; i < 40; i++)
                {
                    written.Append(TestBatch.Of(1));
                    if (random.Next(4) > 0) continue;
                    flush?.Run();
                    if (flush is not null) written.CompleteFlush(flush, TestBatch.Time);
                    flush = written.Flushes.IsDue(TestBatch.Time) ? written.BeginFlush() : null;
                }
            }
            disk.Files.CutPower(random);

            using var log = disk.Open(config);

            Assert.True(log.Damage is { Ranges.IsEmpty: true, LostTail: null }, $"{seed}: {string.Join(' ', log.Damage.Ranges)}");
            Assert.Equal(log.LogEndOffset.Value, log.ReadAll().Count);
        }
    }

    [Fact]
    public void A_log_without_files_can_be_reset_on_a_full_disk()
    {
        using (var reset = _disk.Open())
        {
            _disk.Files.FreeBytes = 0;
            reset.ResetTo(new(50), TestBatch.Time);
            reset.ResetTo(new(100), TestBatch.Time);
            _disk.Files.FreeBytes = long.MaxValue;
            reset.Append(TestBatch.Of(1));
        }

        using var log = _disk.Open();

        Assert.Equal(100, log.LogStartOffset.Value);
        AssertEndsIntactAt(log, 101);
    }

    private static void AssertEndsIntactAt(PartitionLog log, long end)
    {
        Assert.Equal(end, log.LogEndOffset.Value);
        Assert.Empty(log.Damage.Ranges);
    }

    private void TearSecondOfThree()
    {
        using (var written = _disk.Open()) written.AppendMany(3);
        using (var segment = _disk.Files.Open(_disk.PathOf(0), LogFileMode.OpenExisting)) segment.Write(new byte[BatchBytes], BatchBytes);
        _disk.Reboot();
    }
}
