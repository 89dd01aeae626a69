using ActorBroker.Coordinators;
using ActorBroker.Groups;
using ActorBroker.Hosting.Options;
using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Replicas;
using Akka.Configuration;
using Akka.TestKit.Xunit2;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.ActorTests.Groups;

/// <summary>The test acts as the replica and as the parent.</summary>
public sealed class LogLoaderTests() : TestKit(
    ConfigurationFactory.ParseString("akka.test.single-expect-default = 30s").WithFallback(ReplicaDispatchers.Config))
{
    [Fact]
    public void A_replica_that_stops_between_two_reads_ends_the_loader()
    {
        var replica = CreateTestProbe();
        var log = new LocalReplica(new("__consumer_offsets", 0), new TopicId(7), replica.Ref, TopicRecordRules.Default);
        ActorOfAsTestActorRef<LogLoader>(LogLoader.Props(new(Epoch.Zero, log), new LoadedOffsets(), 1000, NullLogger.Instance), TestActor);
        replica.ExpectMsg<ReadRequest>().Answer(ErrorCode.OffsetOutOfRange, new(9), new(9), logStart: new(5), new(9));
        var second = replica.ExpectMsg<ReadRequest>();
        Assert.Equal(new Offset(5), second.From);
        UndeliveredRequests.Refuse(second, ErrorCode.NotLeaderOrFollower, replica.Ref);
        Assert.Equal(ErrorCode.NotLeaderOrFollower, ExpectMsg<LogLoader.Failed>().Error);
    }
}
