using ActorBroker.Tests.Interop.Processes;
using Confluent.Kafka;

namespace ActorBroker.Tests.Interop.SystemCalls;

/// <summary>The kernel's own handling of a failed write-back. The disk is an ext4 image on a small tmpfs, like a thin-provisioned volume:
/// while the tmpfs is full, writes to unused blocks fail below the file system.</summary>
public sealed class FailingDiskTests
{
    /// <summary>Linux keeps the pages that it failed to write in its cache, and marks them as clean. A restarted broker that trusted them
    /// would acknowledge later records behind a hole.</summary>
    [SkippableFact]
    public async Task A_restart_does_not_recover_records_that_only_the_page_cache_has()
    {
        using var folder = new TempFolder();
        using var backing = SmallDisk.TryMount(folder["backing"], megabytes: 80);
        Skip.If(backing is null || !File.Exists("/dev/loop-control"), "Only root can mount a loop device");
        var image = Path.Combine(backing.Path, "image");
        var disk = Directory.CreateDirectory(folder["disk"]).FullName;
        await ChildProcess.RunAsync("mkfs.ext4", ["-q", "-b", "4096", image, "64M"]);
        await ChildProcess.RunAsync("fallocate", ["--length", "64M", image]); // The file system's own metadata must not fail.
        await MountAsync();
        try
        {
            await using var broker = await BrokerProcess.StartAsync(Path.Combine(disk, "data"), FaultyBroker.NoPeriodicCheckpoints);
            var ledger = new Ledger(broker.Bootstrap, "orders") { ValueBytes = 100_000 };
            await ledger.CreateAsync();
            await ChildProcess.RunAsync("sync", ["--file-system", disk]);
            await ChildProcess.RunAsync("fstrim", [disk]);
            backing.Fill();

            Assert.NotEqual(ErrorCode.NoError, await ledger.SendAsync());
            await UntilAsync(() => broker.HasExited && broker.Log.Contains("Failed to flush", StringComparison.Ordinal), () => broker.Log);
            backing.Empty();
            await broker.StartAgainAsync();
            await ledger.StoreAsync();

            // Remounting empties the page cache, as a reboot does.
            await broker.KillAsync();
            await ChildProcess.RunAsync("umount", [disk]);
            await MountAsync();
            await broker.StartAgainAsync();
            await ledger.AssertNothingLostAsync();
        }
        finally
        {
            await ChildProcess.RunAsync("umount", ["--lazy", disk]);
        }

        Task MountAsync() => ChildProcess.RunAsync("mount", ["-o", "loop,noinit_itable", image, disk]);
    }
}
