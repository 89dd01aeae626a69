using System.Collections.Immutable;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Hosting.Options;
using ActorBroker.Protocol;
using Akka.Actor;
using Akka.TestKit;
using static ActorBroker.Controller.ControllerMessages;

namespace ActorBroker.Tests.Actors.Controller;

/// <summary><c>auto.leader.rebalance.enable</c> and <c>leader.imbalance.check.interval.seconds</c>, in virtual time: the preferred leader
/// of a partition was down, and is in sync again.</summary>
public sealed class LeaderRebalanceTests() : ControllerKit(
    "akka.scheduler.implementation = \"Akka.TestKit.TestScheduler, Akka.TestKit\"")
{
    private static readonly BrokerId Preferred = new(1), Other = new(2);
    private static readonly TopicPartition Partition = new("t", 0);
    private readonly MetadataLoader _metadata = new();
    private long _requests;

    private PartitionImage Led => _metadata.Image.Partition(Partition)!;

    private TestScheduler Scheduler => (TestScheduler)Sys.Scheduler;

    [Fact]
    public void The_preferred_leader_leads_again_after_the_interval()
    {
        Start(("leader.imbalance.check.interval.seconds", "60"));
        Scheduler.Advance(TimeSpan.FromSeconds(60));
        Load(ExpectMsg<MetadataDelta>());
        Assert.Equal((Preferred, 2), (Led.Leader, Led.Isr.Length));
    }

    [Fact]
    public void Without_rebalancing_the_preferred_leader_leads_again_only_by_request()
    {
        var controller = Start(("auto.leader.rebalance.enable", "false"), ("leader.imbalance.check.interval.seconds", "60"));
        Scheduler.Advance(TimeSpan.FromDays(1));
        var elected = Ask<ControllerCommand.ElectLeaders.Answer>(controller, new ControllerCommand.ElectLeaders(ElectionType.Preferred));
        Assert.Equal(new PartitionResult(Partition, ApiResult.Ok), elected.Partitions.Single());
        Assert.Equal((Preferred, 2), (Led.Leader, Led.Isr.Length));
    }

    private IActorRef Start(params (string Key, string Value)[] configs)
    {
        var settings = Reference.Settings with { Given = configs.ToImmutableDictionary(c => c.Key, c => c.Value) };
        var controller = StartController(ControllerPolicy.From(settings));
        controller.Tell(new BrokerHeartbeat(Other, 0, 0, 0, HasGap: false), TestActor);
        ExpectMsg<BrokerHeartbeatResponse>();
        var epochs = new[] { Preferred, Other }.Select(broker => Ask<ControllerCommand.RegisterBroker.Answer>(
            controller, new ControllerCommand.RegisterBroker(broker, [new BrokerEndpoint("PLAINTEXT", "h", 1)], null, "c1")).BrokerEpoch)
            .ToArray();
        Ask<ControllerCommand.CreateTopics.Answer>(controller, new ControllerCommand.CreateTopics(
        [
            NewTopic.Named("t", new TopicId(7)) with
            {
                Assignment = ImmutableSortedDictionary<int, ImmutableArray<BrokerId>>.Empty.Add(0, [Preferred, Other]),
            },
        ]));
        Assert.Equal(Preferred, Led.Leader);
        foreach (var change in new[] { BrokerChange.Fence, BrokerChange.Unfence })
            Ask<ControllerCommand.ChangeBroker.Answer>(controller, new ControllerCommand.ChangeBroker(Preferred, epochs[0], change));
        Ask<ControllerCommand.AlterPartition.Answer>(controller, new ControllerCommand.AlterPartition(Other, epochs[1],
            [new(new TopicId(7), 0, Led.LeaderEpoch, Led.PartitionEpoch, [new(Other, epochs[1]), new(Preferred, epochs[0])])]));
        Assert.Equal((Other, 2), (Led.Leader, Led.Isr.Length));
        return controller;
    }

    private TResponse Ask<TResponse>(IActorRef controller, ControllerCommand command)
        where TResponse : ControllerResponse
    {
        controller.Tell(new Request(9, ++_requests, command), TestActor);
        while (true)
        {
            switch (ExpectMsg<object>())
            {
                case MetadataDelta delta: Load(delta); break;
                case Response response: return Assert.IsType<TResponse>(response.Answer);
                case var other: throw new InvalidOperationException($"{other}");
            }
        }
    }

    private void Load(MetadataDelta delta) => Assert.True(_metadata.TryLoad(delta));
}
