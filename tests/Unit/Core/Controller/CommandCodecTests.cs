using System.Collections.Immutable;
using ActorBroker.Core.Controller;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using FsCheck;
using FsCheck.Fluent;

namespace ActorBroker.Tests.Unit.Core.Controller;

/// <summary>Commands and answers are equal after a round trip.</summary>
public class CommandCodecTests
{
    [Fact]
    [Trait("Category", "Property")]
    public void Any_command_and_its_answer_are_equal_after_a_round_trip() => Prop.ForAll(AnyCommands.All.ToArbitrary(), commands =>
    {
        var state = Clusters.Of(3).State;
        foreach (var command in commands)
        {
            Assert.Equal(Shape.Of(command), Shape.Of(Again(command)));
            var decision = state.Handle(command, Clusters.DefaultPolicy);
            Assert.Equal(Shape.Of(decision.Answer), Shape.Of(Again(decision.Answer)));
            state = decision.Events.Aggregate(state, (s, change) => s.Apply(change));
        }
    }).Check(Runs.Of(100));

    /// <summary>The leader takes the partition from the answer, and must go on leaving a stalled follower out of the ISR.</summary>
    [Fact]
    public void The_answer_to_an_ISR_change_keeps_the_health_of_its_partitions()
    {
        var cluster = Clusters.Of(3);
        cluster.CreateOn("t", 0, 1, 2);
        var topic = cluster.Image.Topic("t")!;
        var stalled = PartitionHealth.Healthy with { Faults = [new(new(2), ReplicaFaultKind.Stalled, Offset.None, Offset.None)] };
        ControllerResponse answer = new ControllerCommand.AlterPartition.Answer(
            ErrorCode.None,
            [
                new(topic.Id, 1, ErrorCode.UnknownTopicOrPartition, null),
                new(topic.Id, 0, ErrorCode.None, topic.Partitions[0] with { Health = stalled, LossEpoch = new(3) }),
            ]);
        Assert.Equal(Shape.Of(answer), Shape.Of(Again(answer)));
    }

    [Fact]
    public void Commands_with_every_field_are_equal_after_a_round_trip()
    {
        BrokerId one = new(1), two = new(2);
        ControllerCommand[] commands =
        [
            new ControllerCommand.RegisterBroker(
                one, [new BrokerEndpoint("PLAINTEXT", "h", 9092), new BrokerEndpoint("OUTSIDE", "", 1)], "rack", "c",
                UInt128.MaxValue - 5, 77, IsFenced: true)
            { Settings = [new("num.partitions", "4"), new("min.insync.replicas", "2")] },
            new ControllerCommand.DecommissionBroker(one),
            new ControllerCommand.DescribeQuorum(),
            new ControllerCommand.AddVoter(two, [new(two, "h", 4053)]),
            new ControllerCommand.RemoveVoter(two, UInt128.MaxValue - 7),
            new ControllerCommand.UnregisterBroker(two),
            new ControllerCommand.ReportSizes([new(new TopicId(5), 1, 1L << 40)]),
            new ControllerCommand.ElectLeaders(ElectionType.Unclean),
            new ControllerCommand.ElectLeaders(ElectionType.Preferred, [new TopicPartition("t", 3)]),
            new ControllerCommand.AlterReassignments(
                [new Reassignment(new TopicPartition("t", 3), [one, two]), new Reassignment(new TopicPartition("t", 4), default)],
                AllowReplicationFactorChange: false),
            new ControllerCommand.ReportReplicas(one, 7, [new(new TopicId(5), 1, true), new(new TopicId(5), 2, false)],
                [new(new TopicId(5), 3, new Epoch(4), new Offset(5), new Offset(6), new Offset(7))]),
            new ControllerCommand.CreateTopics(
            [
                new NewTopic("t", new TopicId(9), -1, -1,
                    ImmutableSortedDictionary<int, ImmutableArray<BrokerId>>.Empty.Add(0, [one, two]).Add(1, [two]),
                    [new KeyValuePair<string, string?>("k", null), new KeyValuePair<string, string?>("l", "v")]),
            ]),
            new ControllerCommand.CreatePartitions([new MorePartitions("t", 3, [[one], [two]])], ValidateOnly: true),
            new ControllerCommand.DeleteTopics([new TopicRef(null, new TopicId(5))]),
            new ControllerCommand.AlterPartition(one, 7,
                [new IsrChange(new TopicId(5), 1, new Epoch(3), 4, [new InSyncReplica(two, -1), new InSyncReplica(one, 8)])]),
        ];
        foreach (var command in commands) Assert.Equal(Shape.Of(command), Shape.Of(Again(command)));
    }

    [Fact]
    public void Answers_about_the_voters_are_equal_after_a_round_trip()
    {
        var result = new ApiResult(ErrorCode.RequestTimedOut, "why");
        ControllerResponse[] answers =
        [
            new ControllerCommand.DescribeQuorum.Answer(
                ApiResult.Ok,
                new(new(1), new Epoch(2), new Offset(3), [new(new(new(4), "h", 5), 6, new Offset(7), TimeSpan.FromSeconds(8), true)])),
            new ControllerCommand.DescribeQuorum.Answer(result, null),
            new ControllerCommand.AddVoter.Answer(new(result, IsPending: true)),
            new ControllerCommand.RemoveVoter.Answer(default),
        ];
        foreach (var answer in answers) Assert.Equal(answer.ToString(), Again(answer).ToString());
        Assert.Equal(
            ((ControllerCommand.DescribeQuorum.Answer)answers[0]).Status!.Voters[0],
            ((ControllerCommand.DescribeQuorum.Answer)Again(answers[0])).Status!.Voters[0]);
    }

    [Fact]
    public void Commands_of_a_later_version_are_refused()
    {
        Assert.Throws<WireException>(() => ReadCommand("split-brain", [0, 0, 0]));
        Assert.Throws<WireException>(() => ReadCommand("unregister-broker", [0, 9, 0, 0, 0, 1, 0]));
    }

    private static ControllerCommand Again(ControllerCommand command)
    {
        using var wire = new WireWriter();
        ControllerCommand.Codec.Write(wire, command);
        return ReadCommand(ControllerCommand.Codec.NameOf(command), wire.WrittenSpan.ToArray());
    }

    private static ControllerCommand ReadCommand(string kind, byte[] bytes)
    {
        var wire = new WireReader(bytes.AsSpan());
        return ControllerCommand.Codec.Read(kind, ref wire);
    }

    private static ControllerResponse Again(ControllerResponse answer)
    {
        using var wire = new WireWriter();
        ControllerResponse.Codec.Write(wire, answer);
        var reader = new WireReader(wire.WrittenSpan.ToArray().AsSpan());
        return ControllerResponse.Codec.Read(ControllerResponse.Codec.NameOf(answer), ref reader);
    }
}
