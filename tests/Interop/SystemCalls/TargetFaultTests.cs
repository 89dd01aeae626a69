using System.Text.Json;
using ActorBroker.Client;
using ActorBroker.Tests.Interop.Processes;

namespace ActorBroker.Tests.Interop.SystemCalls;

/// <summary>Backups and file sinks, whose target directory fails.</summary>
public sealed class TargetFaultTests(FaultyBroker broker) : IClassFixture<FaultyBroker>
{
    public static TheoryData<FaultyCall, Errno, FaultMode> Faults { get; } = new()
    {
        { FaultyCall.Write, Errno.ENOSPC, FaultMode.Torn },
        { FaultyCall.Flush, Errno.EIO, FaultMode.Always },
        { FaultyCall.Flush, Errno.ENOSPC, FaultMode.Always },
        { FaultyCall.Open, Errno.EROFS, FaultMode.Always },
        { FaultyCall.Rename, Errno.EIO, FaultMode.Always },
        { FaultyCall.FlushDirectory, Errno.EIO, FaultMode.Always },
    };

    [SkippableTheory]
    [MemberData(nameof(Faults))]
    public async Task A_backup_reports_the_error_and_then_stores_every_record(FaultyCall call, Errno error, FaultMode mode)
    {
        var ledger = await broker.BeginAsync();
        var name = $"backup-{ledger.Topic}";
        var url = $"file://{broker.Target}/{name}";
        await using var client = await ActorBrokerClient.ConnectAsync(broker.Process.Bootstrap);
        var admin = client.Admin;
        await admin.CreateBackupAsync(name, url, new() { Interval = TimeSpan.FromSeconds(1), Retention = TimeSpan.FromHours(1) });
        await admin.WaitForBackupAsync(name).WaitAsync(ChildProcess.MaxWait);
        var before = await BackedUpAsync();
        var fault = new CallFault(call, error, mode, $"{broker.Target}/{name}/*");
        broker.Faults.Inject(fault);
        await ledger.StoreAsync();

        await UntilAsync(async () =>
            (await admin.DescribeBackupAsync(name)).Progress?.Problem?.Contains(fault.Text, StringComparison.Ordinal) == true);
        broker.Faults.AssertFired();
        broker.Faults.Clear();
        await UntilAsync(async () => await BackedUpAsync() > before);
        Assert.Empty((await admin.VerifyBackupAsync(url)).Problems);
        await admin.DeleteBackupAsync(name);
        await admin.StartRestoreAsync(url, new() { Topics = [ledger.Topic], NewName = $"{ledger.Topic}-restored" });
        await admin.CompleteRestoreAsync().WaitAsync(ChildProcess.MaxWait);
        await ledger.AssertNothingLostAsync($"{ledger.Topic}-restored");

        async Task<long> BackedUpAsync() =>
            (await admin.ListRecoveryPointsAsync(url)).Topics.Single(topic => topic.Name == ledger.Topic).Offsets;
    }

    [SkippableTheory]
    [MemberData(nameof(Faults))]
    public async Task A_sink_reports_the_error_and_then_writes_each_record_once(FaultyCall call, Errno error, FaultMode mode)
    {
        var ledger = await broker.BeginAsync();
        var name = $"sink-{ledger.Topic}";
        var folder = Path.Combine(broker.Target, name);
        var fault = new CallFault(call, error, mode, $"{folder}/*");
        broker.Faults.Inject(fault);
        await ChildProcess.RunAsync(
            Repository.Broker,
            ["sinks", "create", name, "--topic", ledger.Topic, "--format", "jsonl", "--linger-ms", "0", "-b", broker.Process.Bootstrap]);

        await broker.LoggedAsync(folder, fault.Text);
        broker.Faults.AssertFired();
        broker.Faults.Clear();
        await ledger.StoreAsync();
        await UntilAsync(() => OffsetsIn(folder).Contains(ledger.Offsets.Max()));
        Assert.Equal(ledger.Offsets.Order(), OffsetsIn(folder).Order());
    }

    private static List<long> OffsetsIn(string folder) =>
    [
        .. Directory.GetFiles(folder, "*.jsonl", SearchOption.AllDirectories).SelectMany(File.ReadAllLines)
            .Select(line => JsonElement.Parse(line).GetProperty("offset").GetInt64()),
    ];
}
