using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Repair;
using ActorBroker.Tests.Actors.Replicas.Fetching;

namespace ActorBroker.Tests.Actors.Repair;

/// <summary>A storage error may pass, so it does not prove that a replica lacks records that are about to be given up.</summary>
public sealed class ReplicaLogSourceTests
{
    private static readonly BrokerId One = new(1), Two = new(2);

    private static readonly PartitionImage Accepted = PartitionImage.New(0, [One, Two]) with
    {
        Health = PartitionHealth.Healthy with { Faults = [new(One, ReplicaFaultKind.Unrepairable, new(7), new(9), IsAccepted: true)] },
    };

    [Fact]
    public Task A_storage_error_at_accepted_offsets_is_a_failure() =>
        Assert.ThrowsAsync<IOException>(() => ReadWithStorageErrorAsync(Accepted, from: 8));

    [Fact]
    public async Task A_storage_error_at_other_offsets_finds_nothing() => Assert.Null(await ReadWithStorageErrorAsync(Accepted, from: 9));

    [Fact]
    public async Task A_replica_on_a_failed_disk_does_not_hold_up_an_accepted_loss() =>
        Assert.Null(await ReadWithStorageErrorAsync(Accepted with { Offline = [Two] }, from: 8));

    private static async Task<SourceBatches?> ReadWithStorageErrorAsync(PartitionImage partition, long from)
    {
        var peer = new ScriptedLeader();
        using var source = new ReplicaLogSource(peer, new TopicId(5), partition, Two);
        var reading = source.ReadAsync(new(from));
        ScriptedLeader.Respond(await peer.NextAsync(), (new() { ErrorCode = ErrorCode.KafkaStorageError }, []));
        return await reading;
    }
}
