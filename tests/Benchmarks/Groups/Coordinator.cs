using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Benchmarks.Sockets;

namespace ActorBroker.Tests.Benchmarks.Groups;

/// <summary>A broker with one coordinator for all groups.</summary>
internal static class Coordinator
{
    public const short CommitVersion = 8;

    private const short FindVersion = 4;

    public static ServerProcess Start(string topic, int partitions)
    {
        var broker = ServerProcess.Broker("offsets.topic.num.partitions=1");
        Create(broker, topic, partitions);
        return broker;
    }

    /// <summary>Creates a topic, and <c>__consumer_offsets</c>.</summary>
    public static void Create(ServerProcess broker, string topic, int partitions)
    {
        using var socket = new FrameSocket(broker.Port);
        KafkaFrames.CreateTopic(socket, topic, partitions);
        do KafkaFrames.Ask(socket, new FindCoordinatorRequest(CoordinatorType.Group, ["first"]), FindVersion);
        while (KafkaFrames.Ask(socket, Commit("first", topic), CommitVersion).Topics[0].Partitions[0].ErrorCode is not ErrorCode.None);
    }

    public static OffsetCommitRequest Commit(string group, string topic) =>
        new() { GroupId = group, Topics = [new(topic, [new(0, new Offset(17), Epoch.None, "")])] };
}
