using ActorBroker.Client;
using ActorBroker.Tests.Interop.Processes;

namespace ActorBroker.Tests.Interop.SystemCalls;

/// <summary>Three brokers, of which one at a time gets a fault.</summary>
public sealed class FailoverFaultTests : IAsyncLifetime, IDisposable
{
    private static readonly int[] Ids = [1, 2, 3];

    private readonly TempFolder _folder = new();
    private readonly Dictionary<int, BrokerProcess> _brokers = [];

    [SkippableFact]
    public async Task A_replica_with_a_disk_error_is_replaced_and_catches_up_afterward()
    {
        using var faults = await SystemCallFaults.CreateAsync();
        var bootstrap = await StartAsync(faults);
        var ledger = new Ledger(bootstrap, "orders") { Retries = true };
        await ledger.CreateAsync(replicas: 3, ("min.insync.replicas", "2"));
        await using var client = await ActorBrokerClient.ConnectAsync(bootstrap);

        await FailAsync(isLeader: true, FaultyCall.Flush, Errno.EIO, FaultMode.Once);
        await FailAsync(isLeader: true, FaultyCall.Write, Errno.EROFS, FaultMode.Torn);
        await FailAsync(isLeader: false, FaultyCall.Flush, Errno.ENOSPC, FaultMode.Once);

        async Task FailAsync(bool isLeader, FaultyCall call, Errno error, FaultMode mode)
        {
            var before = await InSyncAsync();
            var id = before.Replicas.First(replica => replica == before.Leader == isLeader);
            var victim = _brokers[id];
            var fault = new CallFault(call, error, mode, $"{victim.Data}/orders-0/*.log");
            faults.Inject(fault);

            Assert.Equal(Confluent.Kafka.ErrorCode.NoError, await ledger.SendAsync());
            faults.AssertFired();
            await UntilAsync(() => victim.HasExited && victim.Log.Contains(fault.Text, StringComparison.Ordinal), () => victim.Log);
            await UntilAsync(async () => await DescribeAsync() is { Leader: { } leader } now && leader != id
                && !now.InSyncReplicas.Contains(id));
            await ledger.AssertNothingLostAsync();

            faults.Clear();
            await victim.StartAgainAsync();
            await ledger.StoreAsync();
            await InSyncAsync();
            await ledger.AssertNothingLostAsync();
            await UntilAsync(() => _brokers.Values.Select(SegmentOf).Distinct().Count() == 1);
        }

        async Task<PartitionInfo> DescribeAsync() => (await client.Admin.DescribeTopicAsync("orders")).Partitions[0];

        async Task<PartitionInfo> InSyncAsync()
        {
            await UntilAsync(async () => (await DescribeAsync()).InSyncReplicas.Count == Ids.Length);
            return await DescribeAsync();
        }
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        foreach (var broker in _brokers.Values) await broker.DisposeAsync();
    }

    public void Dispose() => _folder.Dispose();

    private static string SegmentOf(BrokerProcess broker) =>
        Convert.ToHexString(File.ReadAllBytes(Path.Combine(broker.Data, "orders-0", "00000000000000000000.log")));

    /// <returns>The bootstrap servers.</returns>
    private async Task<string> StartAsync(SystemCallFaults faults)
    {
        var ports = Ids.ToDictionary(id => id, _ => Ports.Free());
        var voters = string.Join(',', Ids.Select(id => $"{id}@127.0.0.1:{ports[id]}"));
        await Task.WhenAll(Ids.Select(async id =>
        {
            string[] settings =
            [
                $"broker.id={id}", $"akka.remote.dot-netty.tcp.port={ports[id]}", $"controller.quorum.voters={voters}",
                "offsets.topic.num.partitions=1",
            ];
            var broker = await BrokerProcess.StartAsync(
                _folder[$"data-{id}"], $"127.0.0.1:{Ports.Free()}", Repository.ClusterConfig, settings, faults.Wrapper);
            lock (_brokers) _brokers.Add(id, broker);
        }));
        return string.Join(',', _brokers.Values.Select(broker => broker.Bootstrap));
    }
}
