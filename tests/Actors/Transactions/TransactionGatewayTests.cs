using ActorBroker.Coordinators;
using ActorBroker.Core.Metadata;
using ActorBroker.Core.Transactions;
using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Transactions;
using Akka.TestKit.Xunit2;

namespace ActorBroker.Tests.Actors.Transactions;

public sealed class TransactionGatewayTests : TestKit
{
    private static readonly BrokerId Self = new(1);

    /// <summary>Such a request may have waited for a producer id. Meanwhile the client has a new connection, whose producer it would
    /// fence.</summary>
    [Fact]
    public async Task The_coordinator_gets_no_request_of_a_closed_connection()
    {
        var metadata = new MetadataCache { Lease = ServingLease.Always };
        metadata.Publish(MetadataImage.Empty.Apply(new MetadataEvent.TopicCreated(
            new TopicImage(TopicImage.TransactionState, new TopicId(8), [PartitionImage.New(0, [Self])]))));
        var coordinators = new LocalCoordinators(TopicImage.TransactionState);
        coordinators.Add(0, TestActor);
        var gateway = new TransactionGateway(Self, metadata, coordinators);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => CallAsync("of a closed one", new CancellationToken(canceled: true)));
        var call = CallAsync("of an open one", CancellationToken.None);
        ExpectMsg<TransactionCall>(sent => Assert.Equal("of an open one", sent.TransactionalId), TimeSpan.FromSeconds(60))
            .Refuse(ErrorCode.NotCoordinator);
        Assert.Equal(ErrorCode.NotCoordinator, (await call).Error);

        Task<TransactionReply> CallAsync(string id, CancellationToken closed) =>
            gateway.CallAsync(
                id, ticket => new TransactionInput.Init(ticket, TimeSpan.FromMinutes(1), NewProducerId: 5, Known: null), closed);
    }
}
