using ActorBroker.Core.Metadata;
using ActorBroker.Journal.Epochs;
using ActorBroker.Journal.Integrity;
using ActorBroker.Protocol;
using ActorBroker.Repair;
using ActorBroker.Tests.Actors.Replicas.Fetching;

namespace ActorBroker.Tests.Actors.Repair;

public sealed class ReplicaLogSourceTests
{
    private static readonly BrokerId One = new(1), Two = new(2);

    private static readonly PartitionImage Accepted = PartitionImage.New(0, [One, Two]) with
    {
        Health = PartitionHealth.Healthy with { Faults = [new(One, ReplicaFaultKind.Unrepairable, new(7), new(9), IsAccepted: true)] },
    };

    /// <summary>A storage error may pass, so it does not prove that a replica lacks records that are about to be given up.</summary>
    [Fact]
    public Task A_storage_error_at_accepted_offsets_is_a_failure() =>
        Assert.ThrowsAsync<IOException>(() => ReadWithStorageErrorAsync(Accepted, from: 8));

    [Fact]
    public async Task A_storage_error_at_other_offsets_finds_nothing() => Assert.Null(await ReadWithStorageErrorAsync(Accepted, from: 9));

    [Fact]
    public async Task A_replica_on_a_failed_disk_does_not_hold_up_an_accepted_loss() =>
        Assert.Null(await ReadWithStorageErrorAsync(Accepted with { Offline = [Two] }, from: 8));

    /// <summary>The leader had lost an epoch together with its records, and both followers waited for its repair. Found by seed
    /// 959326943.</summary>
    [Fact]
    public async Task The_high_watermark_of_a_replica_outside_of_the_ISR_counts_unless_its_records_may_be_revoked()
    {
        var behind = PartitionImage.New(0, [One, Two]) with { Isr = [One] };
        var lost = PartitionHealth.Healthy.WithLoss(new(DataLossCause.AllReplicasIncomplete, new(7), new(9)));

        Assert.Equal(9, await CommittedOfEpoch3Async(behind));
        Assert.Equal(9, await CommittedOfEpoch3Async(behind with { UncleanEpoch = new(3) }));
        Assert.Equal(0, await CommittedOfEpoch3Async(behind with { UncleanEpoch = new(4) }));
        Assert.Equal(0, await CommittedOfEpoch3Async(behind with { Health = lost }));
        foreach (var kind in new[] { ReplicaFaultKind.Diverged, ReplicaFaultKind.Truncated, ReplicaFaultKind.RolledBack })
        {
            var faulty = PartitionHealth.Healthy with { Faults = [new(Two, kind, new(7), new(9), IsAccepted: true)] };
            Assert.Equal(0, await CommittedOfEpoch3Async(behind with { Health = faulty }));
        }
        var divergedElsewhere = PartitionHealth.Healthy with { Faults = [new(new(3), ReplicaFaultKind.Diverged, new(7), new(9))] };
        Assert.Equal(0, await CommittedOfEpoch3Async(behind with { Health = divergedElsewhere }));
    }

    private static async Task<long> CommittedOfEpoch3Async(PartitionImage partition)
    {
        var peer = new ScriptedLeader();
        using var source = new ReplicaLogSource(peer, new TopicId(5), partition, Two);
        var reading = source.ReadAsync(new(7));
        var batch = EmptyBatches.Of(new(new(7), new(9)), LeaderEpochs.Empty.Assign(new(3), Offset.Zero));
        ScriptedLeader.Respond(await peer.NextAsync(), (new() { HighWatermark = new(9) }, batch));
        return (await reading)!.Committed.Value;
    }

    private static async Task<SourceBatches?> ReadWithStorageErrorAsync(PartitionImage partition, long from)
    {
        var peer = new ScriptedLeader();
        using var source = new ReplicaLogSource(peer, new TopicId(5), partition, Two);
        var reading = source.ReadAsync(new(from));
        ScriptedLeader.Respond(await peer.NextAsync(), (new() { ErrorCode = ErrorCode.KafkaStorageError }, []));
        return await reading;
    }
}
