using System.IO.MemoryMappedFiles;
using System.Runtime.InteropServices;
using ActorBroker.Journal;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Integrity;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Tests.Unit.Journal.Support;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Win32.SafeHandles;

namespace ActorBroker.Tests.Unit.Journal.Segments;

/// <summary>Ranges that are in the page cache or not.</summary>
public sealed partial class ColdRangeTests : IDisposable
{
    private const int NoReadAhead = 1;
    private const int DontNeed = 4;

    private readonly string _folder = Directory.CreateTempSubdirectory("journal-").FullName;
    private readonly PartitionLog _log;

    public ColdRangeTests()
    {
        var place = new LogPlace(PhysicalFileSystem.Instance, Path.Combine(_folder, "orders-0"), TestDisk.Orders, TestDisk.Id);
        _log = PartitionLog.Open(place, new(), default, TestBatch.Time, NullLogger.Instance);
        // IsInMemory starts to load each sample that it misses, and a fast disk can finish within the call. Of 64 samples, some are late.
        var batch = TestBatch.Of(1, valueBytes: 8 << 20);
        _log.Append(batch, TestBatch.Header(batch), Epoch.Zero, TestBatch.Time);
        _log.Flush();
    }

    public void Dispose()
    {
        _log.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    private LogRange Read()
    {
        Assert.True(_log.TryRead(Offset.Zero, _log.LogEndOffset, int.MaxValue, minOneBatch: true, out var range));
        return range;
    }

    [Fact]
    public void A_new_batch_is_in_the_page_cache()
    {
        using var range = Read();
        Assert.True(range.IsInMemory);
    }

    [Fact]
    public void A_read_loads_its_range_into_the_page_cache()
    {
        using var range = Read();
        var before = range.ToArray();
        if (OperatingSystem.IsLinux()) _ = Advise(range.Handle!, 0, 0, DontNeed); // Only a hint: tmpfs ignores it.
        Read().Dispose();
        Assert.True(range.IsInMemory);
        Assert.Equal(before, range.ToArray());
    }

    /// <summary>The search for a range reads the headers at both its ends, so these pages say nothing of the others.</summary>
    [Fact]
    public void A_range_whose_ends_alone_are_in_the_page_cache_is_not_loaded_by_a_thread_that_must_not_wait()
    {
        using var range = Read();
        if (!TryEvict(range)) return;
        _ = Advise(range.Handle!, 0, 0, NoReadAhead);
        range.Read(new byte[1]);
        range.Read(new byte[1], range.LengthBytes - 1);
        Assert.False(range.IsInMemory);
        using (DiskWaits.Refuse()) Assert.Throws<WouldWaitException>(Read);
        Read().Dispose();
        using (DiskWaits.Refuse()) Read().Dispose();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_scrub_uses_the_page_cache_only_while_producers_append_to_the_segment(bool appends)
    {
        using var range = Read();
        using var scrub = new LogScrub(_log, new(Offset.Zero, _log.LogEndOffset)) { YieldsToAppends = true };
        if (appends) _log.Append(TestBatch.Of(1));
        _log.Flush();
        if (!TryEvict(range)) return;
        while (!scrub.IsDone) scrub.Continue();
        Assert.Equal(appends, HasCachedPage(range));
    }

    [Fact]
    public void A_thread_that_must_not_wait_reads_what_the_page_cache_has()
    {
        using var range = Read();
        var expected = range.ToArray();
        using (DiskWaits.Refuse()) Assert.Equal(expected, range.ToArray());
    }

    [Fact]
    public void A_thread_that_must_not_wait_opens_no_file()
    {
        Assert.True(_log.Segments.Active.LogFile.TryClose());
        using (DiskWaits.Refuse()) Assert.Throws<WouldWaitException>(() => Read());
        Read().Dispose();
    }

    /// <returns>False if the system or the file system keeps the pages.</returns>
    private static bool TryEvict(LogRange range) =>
        OperatingSystem.IsLinux() && Advise(range.Handle!, 0, 0, DontNeed) == 0 && !HasCachedPage(range);

    /// <summary>Unlike <see cref="LogRange.IsInMemory"/>, this check does not make the kernel load pages.</summary>
    private static bool HasCachedPage(LogRange range)
    {
        using var map = MemoryMappedFile.CreateFromFile(
            range.Handle!, mapName: null, capacity: 0, MemoryMappedFileAccess.Read, HandleInheritability.None, leaveOpen: true);
        using var view = map.CreateViewAccessor(0, range.LengthBytes, MemoryMappedFileAccess.Read);
        var pages = new byte[(range.LengthBytes / Environment.SystemPageSize) + 1];
        Assert.Equal(0, ResidentPages(view.SafeMemoryMappedViewHandle, range.LengthBytes, pages));
        return pages.Any(page => (page & 1) != 0);
    }

    [LibraryImport("libc", EntryPoint = "mincore")]
    private static partial int ResidentPages(SafeMemoryMappedViewHandle view, nint length, [Out] byte[] pages);

    [LibraryImport("libc", EntryPoint = "posix_fadvise")]
    private static partial int Advise(SafeFileHandle file, long offset, long length, int advice);
}
