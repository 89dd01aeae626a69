using ActorBroker.Controller;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Replicas;
using Akka.Actor;
using Akka.TestKit.Xunit2;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Tests.Actors.Replicas;

/// <summary>Reports on offline replicas are repeated until the controller accepts them.</summary>
public sealed class OfflineReplicasTests() : TestKit("akka.test.single-expect-default = 30s")
{
    private static readonly ReplicaId First = new(new TopicId(1), 0), Second = new(new TopicId(1), 1);

    [Fact]
    public void A_report_without_an_answer_is_repeated_with_newer_changes()
    {
        var reports = Start(epoch: 3);
        reports.Tell(new OfflineReplicas.Changed(First, IsOffline: true));
        reports.Tell(new OfflineReplicas.Lost(new(First.Topic, 0, new Epoch(2), new Offset(5), new Offset(9), new Offset(7))));
        var sent = ExpectMsg<Sent>();
        Assert.Equal((new BrokerId(1), 3L), (sent.Command.Broker, sent.Command.BrokerEpoch));
        Assert.Equal(new ReplicaStorage(First.Topic, 0, true), Assert.Single(sent.Command.Replicas));
        // One request is in flight at a time.
        reports.Tell(new OfflineReplicas.Changed(First, IsOffline: false));
        reports.Tell(new OfflineReplicas.Changed(Second, IsOffline: true));
        sent.Answer.SetException(new TimeoutException("no controller"));
        sent = NextWith(replicas: 2);
        Assert.Equal(
            [new(First.Topic, 0, false), new(First.Topic, 1, true)], sent.Command.Replicas.OrderBy(r => r.Partition));
        sent.Answer.SetResult(new ControllerCommand.ReportReplicas.Answer(ErrorCode.StaleBrokerEpoch));
        sent = NextWith(replicas: 2);
        sent.Answer.SetResult(new ControllerCommand.ReportReplicas.Answer(ErrorCode.None));
        reports.Tell(new OfflineReplicas.Changed(Second, IsOffline: false));
        sent = ExpectMsg<Sent>();
        Assert.Equal(new ReplicaStorage(First.Topic, 1, false), Assert.Single(sent.Command.Replicas));
        Assert.Empty(sent.Command.Losses);

        Sent NextWith(int replicas)
        {
            var next = ExpectMsg<Sent>();
            Assert.Equal(replicas, next.Command.Replicas.Length);
            Assert.Equal(new Offset(9), Assert.Single(next.Command.Losses).To);
            return next;
        }
    }

    [Fact]
    public void Nothing_is_reported_before_the_broker_is_registered()
    {
        var reports = Start(epoch: null);
        reports.Tell(new OfflineReplicas.Changed(First, IsOffline: true));
        reports.Tell(ImageOf(1));
        Assert.Equal(1, ExpectMsg<Sent>().Command.BrokerEpoch);
    }

    private IActorRef Start(long? epoch)
    {
        var reports = Sys.ActorOf(OfflineReplicas.Props(new BrokerId(1), NullLogger.Instance));
        reports.Tell(new AlterPartitionManager.Use(new Controller(TestActor)));
        if (epoch is { } known) reports.Tell(ImageOf(known));
        return reports;
    }

    private static MetadataImage ImageOf(long epoch) =>
        MetadataImage.Empty.Apply(new MetadataEvent.BrokerRegistered(new BrokerImage(new BrokerId(1), epoch, [], null)));

    private sealed record Sent(ControllerCommand.ReportReplicas Command, TaskCompletionSource<ControllerResponse> Answer);

    private sealed class Controller(IActorRef test) : IController
    {
        public Task<ControllerResponse> AskAsync(ControllerCommand command, TimeSpan timeout)
        {
            var sent = new Sent((ControllerCommand.ReportReplicas)command, new());
            test.Tell(sent);
            return sent.Answer.Task;
        }
    }
}
