using ActorBroker.Tests.Interop.Processes;

namespace ActorBroker.Tests.Interop.SystemCalls;

/// <summary>An application with store-and-forward, whose system calls fail.</summary>
public sealed class LocalStoreFaultTests(SharedBroker broker) : IClassFixture<SharedBroker>
{
    private const string Stored = "stored";

    [SkippableTheory]
    [InlineData(FaultyCall.Write, Errno.EIO, FaultMode.Torn, "/*.log")]
    [InlineData(FaultyCall.Write, Errno.ENOSPC, FaultMode.Torn, "/*.log")]
    [InlineData(FaultyCall.Flush, Errno.EIO, FaultMode.Once, "/*.log")]
    [InlineData(FaultyCall.Flush, Errno.ENOSPC, FaultMode.Once, "/*.log")]
    [InlineData(FaultyCall.Open, Errno.EROFS, FaultMode.Always, "/*.log")]
    [InlineData(FaultyCall.Rename, Errno.EIO, FaultMode.Always, "/*.producers")]
    [InlineData(FaultyCall.FlushDirectory, Errno.EIO, FaultMode.Always, "")]
    public async Task A_disk_error_fails_the_send_and_the_other_records_are_forwarded(
        FaultyCall call, Errno error, FaultMode mode, string files)
    {
        using var faults = await SystemCallFaults.CreateAsync();
        using var folder = new TempFolder();
        var topic = $"{call}-{error}";
        var fault = new CallFault(call, error, mode, $"*/{topic}-0{files}");
        string[] command =
        [
            .. faults.Wrapper, "dotnet", Repository.HistoryClient, "store", "--bootstrap", broker.Bootstrap, "--topic", topic,
            "--directory", folder.FullName,
        ];
        await using var application = ChildProcess.Start(command[0], command[1..]);

        Assert.Equal(Stored, await SendAsync("before"));
        faults.Inject(fault);
        Assert.Contains(fault.Text, await SendAsync("failed"), StringComparison.Ordinal);
        faults.AssertFired();
        faults.Clear();
        Assert.Equal(Stored, await SendAsync("after"));

        application.Input.Close();
        Assert.Equal(0, await application.ExitAsync());
        Assert.Equal(["before", "after"], (await Ledger.ReadAsync(broker.Bootstrap, topic)).Values.Select(value => value.TrimEnd()));

        // No two of these records fit into one segment, so each send opens files, renames a snapshot, and flushes the directory.
        async Task<string?> SendAsync(string value)
        {
            await application.Input.WriteLineAsync(value.PadRight(100_000));
            return await application.NextLineAsync();
        }
    }
}
