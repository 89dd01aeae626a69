using Confluent.Kafka;

namespace ActorBroker.Tests.Interop.SystemCalls;

/// <summary>A single broker, whose system calls fail while it appends a record.</summary>
public sealed class AppendFaultTests(FaultyBroker broker) : IClassFixture<FaultyBroker>
{
    /// <summary>Each record starts a segment, so each append opens files, renames a producer snapshot, and flushes the directory.</summary>
    private static readonly (string, string) TinySegments = ("segment.bytes", "1024");

    [SkippableTheory]
    [InlineData(FaultyCall.Write, Errno.EIO, FaultMode.Torn, "/*.log")]
    [InlineData(FaultyCall.Write, Errno.EROFS, FaultMode.Always, "/*.log")]
    [InlineData(FaultyCall.Flush, Errno.EIO, FaultMode.Once, "/*.log")]
    [InlineData(FaultyCall.Flush, Errno.ENOSPC, FaultMode.Once, "/*.log")]
    [InlineData(FaultyCall.Flush, Errno.EROFS, FaultMode.Once, "/*.log")]
    [InlineData(FaultyCall.Flush, Errno.ENOSPC, FaultMode.Once, "/*.frames")]
    [InlineData(FaultyCall.Open, Errno.EIO, FaultMode.Always, "/*.log")]
    [InlineData(FaultyCall.Open, Errno.EROFS, FaultMode.Always, "/*.log")]
    [InlineData(FaultyCall.Rename, Errno.EIO, FaultMode.Always, "/*.producers")]
    [InlineData(FaultyCall.Rename, Errno.EROFS, FaultMode.Always, "/*.producers")]
    [InlineData(FaultyCall.FlushDirectory, Errno.EIO, FaultMode.Once, "")]
    [InlineData(FaultyCall.FlushDirectory, Errno.ENOSPC, FaultMode.Once, "")]
    [InlineData(FaultyCall.FlushDirectory, Errno.EROFS, FaultMode.Once, "")]
    public async Task A_disk_error_fails_the_write_and_the_data_directory(FaultyCall call, Errno error, FaultMode mode, string files)
    {
        var ledger = await broker.BeginAsync(TinySegments);
        var fault = new CallFault(call, error, mode, $"*/{ledger.Topic}-0{files}");
        broker.Faults.Inject(fault);

        // The broker may stop before it has sent its response.
        Assert.Contains(await ledger.SendAsync(), new[] { ErrorCode.KafkaStorageError, ErrorCode.Local_Transport });
        broker.Faults.AssertFired();
        await broker.AssertStopsAsync(fault);
        await broker.AssertRecoversAsync(ledger);
    }

    [SkippableTheory]
    [InlineData(FaultyCall.Write, FaultMode.Always, "/*.log")]
    [InlineData(FaultyCall.Write, FaultMode.Torn, "/*.log")]
    [InlineData(FaultyCall.Open, FaultMode.Always, "/*.log")]
    [InlineData(FaultyCall.Rename, FaultMode.Always, "/*.producers")]
    public async Task A_full_disk_fails_writes_until_there_is_room(FaultyCall call, FaultMode mode, string files)
    {
        var ledger = await broker.BeginAsync(TinySegments);
        var fault = new CallFault(call, Errno.ENOSPC, mode, $"*/{ledger.Topic}-0{files}");
        broker.Faults.Inject(fault);

        Assert.Equal(ErrorCode.KafkaStorageError, await ledger.SendAsync());
        broker.Faults.AssertFired();
        await broker.LoggedAsync(fault.Text);
        broker.Faults.Clear();
        await ledger.StoreAsync();
        await broker.AssertRecoversAsync(ledger);
    }

    [SkippableTheory]
    [InlineData(FaultyCall.Write, Errno.None, FaultMode.Short)]
    [InlineData(FaultyCall.Flush, Errno.EINTR, FaultMode.Once)]
    public async Task A_short_or_interrupted_call_is_continued(FaultyCall call, Errno error, FaultMode mode)
    {
        var ledger = await broker.BeginAsync(TinySegments);
        broker.Faults.Inject(new(call, error, mode, $"*/{ledger.Topic}-0/*"));

        Assert.Equal(ErrorCode.NoError, await ledger.SendAsync());
        broker.Faults.AssertFired();
        await broker.AssertRecoversAsync(ledger);
    }
}
