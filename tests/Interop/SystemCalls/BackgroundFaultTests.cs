using ActorBroker.Client;
using ActorBroker.Tests.Interop.Processes;
using ActorBroker.Tests.Support.Checker;

namespace ActorBroker.Tests.Interop.SystemCalls;

/// <summary>A single broker, whose system calls fail outside of an append: in reads, write-back, checkpoints and its metadata
/// journal.</summary>
public sealed class BackgroundFaultTests(FaultyBroker broker) : IClassFixture<FaultyBroker>
{
    /// <summary>The broker copies small batches, and passes large ones to <c>sendfile</c>.</summary>
    [SkippableTheory]
    [InlineData(600)]
    [InlineData(500_000)]
    public async Task A_failed_read_is_reported_and_the_consumer_skips_nothing(int valueBytes)
    {
        var ledger = await broker.BeginAsync();
        ledger.ValueBytes = valueBytes;
        await ledger.StoreAsync();
        broker.Faults.Inject(new(FaultyCall.Read, Errno.EIO, FaultMode.Always, $"*/{ledger.Topic}-0/*.log"));

        var reading = ledger.AssertNothingLostAsync();
        await broker.LoggedAsync($"{ledger.Topic}-0", "are corrupt or missing"); // Unreadable bytes count as corrupt.
        broker.Faults.AssertFired();
        await broker.AssertRecoversAsync(ledger);
        await reading;
    }

    [SkippableFact]
    public async Task Short_reads_are_continued()
    {
        var ledger = await broker.BeginAsync();
        ledger.ValueBytes = 500_000;
        await ledger.StoreAsync();
        broker.Faults.Inject(new(FaultyCall.Read, Errno.None, FaultMode.Short, $"*/{ledger.Topic}-0/*"));

        await broker.Process.StartAgainAsync();
        await ledger.AssertNothingLostAsync();
        broker.Faults.AssertFired();
    }

    [SkippableFact]
    public async Task Recovery_discards_no_record_that_it_fails_to_read()
    {
        var ledger = await broker.BeginAsync();
        await broker.Process.KillAsync();
        broker.Faults.Inject(new(FaultyCall.Read, Errno.EIO, FaultMode.Always, $"*/{ledger.Topic}-0/*.log"));

        await broker.Process.StartAgainAsync();
        await broker.LoggedAsync($"{ledger.Topic}-0", "Failed to read");
        broker.Faults.AssertFired();
        await broker.AssertRecoversAsync(ledger);
    }

    [SkippableFact]
    public async Task A_failed_write_back_fails_the_data_directory()
    {
        var ledger = await broker.BeginAsync(("write.caching", "true"), ("flush.messages", $"{long.MaxValue}"));
        var fault = new CallFault(FaultyCall.WriteBack, Errno.EIO, FaultMode.Once, $"*/{ledger.Topic}-0/*.log");
        broker.Faults.Inject(fault);
        ledger.ValueBytes = 900_000;

        // A record that is sent while the broker stops waits for its next start.
        var sending = Task.CompletedTask;
        await UntilAsync(() =>
        {
            if (broker.Faults.HitCount > 0) return true;
            if (sending.IsCompletedSuccessfully) sending = ledger.SendAsync();
            return false;
        });
        await broker.AssertStopsAsync(fault);
        await broker.Process.StartAgainAsync();
        await sending;
        await ledger.AssertNothingLostAsync();
    }

    [SkippableTheory]
    [InlineData(FaultyCall.Write, Errno.EIO, "/*-0/*.producers.tmp")]
    [InlineData(FaultyCall.Write, Errno.EIO, "/superblock.1")]
    [InlineData(FaultyCall.Write, Errno.EROFS, "/superblock.*")]
    public async Task A_shutdown_that_fails_to_save_a_file_is_not_marked_as_clean(FaultyCall call, Errno error, string files)
    {
        var ledger = await broker.BeginAsync();
        var paths = broker.Process.Data + files.Replace("*-0", $"{ledger.Topic}-0", StringComparison.Ordinal);
        var fault = new CallFault(call, error, FaultMode.Always, paths);
        broker.Faults.Inject(fault);

        await broker.Process.StopAsync();
        broker.Faults.AssertFired();
        await broker.LoggedAsync(fault.Text);
        Assert.False(DataDirectory.IsClosedCleanly(broker.Process.Data));
        await broker.AssertRecoversAsync(ledger);
    }

    [SkippableFact]
    public async Task A_failed_flush_of_a_deletion_fails_the_data_directory()
    {
        var kept = await broker.BeginAsync();
        var deleted = await broker.BeginAsync();
        var fault = new CallFault(FaultyCall.FlushDirectory, Errno.EIO, FaultMode.Once, broker.Process.Data);
        await using var client = await ActorBrokerClient.ConnectAsync(broker.Process.Bootstrap);
        broker.Faults.Inject(fault);

        var deleting = client.Admin.DeleteTopicAsync(deleted.Topic);
        await broker.AssertStopsAsync(fault);
        broker.Faults.AssertFired();
        await broker.AssertRecoversAsync(kept);
        // If the broker has stopped before its response, the client's retry finds the topic deleted.
        Assert.True(await Xunit.Record.ExceptionAsync(() => deleting) is null or TopicNotFoundException);
        Assert.DoesNotContain(deleted.Topic, await client.Admin.ListTopicsAsync());
    }

    [SkippableTheory]
    [InlineData(FaultyCall.Write, Errno.ENOSPC, FaultMode.Torn)]
    [InlineData(FaultyCall.Flush, Errno.EIO, FaultMode.Always)]
    public async Task A_metadata_change_waits_until_the_journal_has_stored_it(FaultyCall call, Errno error, FaultMode mode)
    {
        var ledger = await broker.BeginAsync();
        await using var client = await ActorBrokerClient.ConnectAsync(broker.Process.Bootstrap);
        var fault = new CallFault(call, error, mode, "*/entries-0/*.log");
        broker.Faults.Inject(fault);

        var creating = client.Admin.CreateTopicAsync($"{ledger.Topic}-new");
        await broker.LoggedAsync(fault.Text);
        await UntilAsync(() => broker.Faults.HitCount > 2);
        Assert.False(creating.IsCompleted);
        broker.Faults.Clear();
        await creating.WaitAsync(ChildProcess.MaxWait);
        await broker.AssertRecoversAsync(ledger);
        Assert.Contains($"{ledger.Topic}-new", await client.Admin.ListTopicsAsync());
    }
}
