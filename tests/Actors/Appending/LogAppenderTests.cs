using ActorBroker.Core.Metadata;
using ActorBroker.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Replicas;
using ActorBroker.Tests.Actors.Replicas;
using Akka.Actor;
using Akka.TestKit.Xunit2;

namespace ActorBroker.Tests.Actors.Appending;

/// <summary>A broker without its lease, whose partitions may have other leaders already.</summary>
public sealed class LogAppenderTests() : TestKit("akka.test.single-expect-default = 60s")
{
    private static readonly TopicPartition Partition = new("t", 0);
    private static readonly TopicId Topic = new(8);

    private readonly LocalReplicas _replicas = new() { Lease = new ServingLease(new(1), TimeSpan.FromSeconds(1), TimeProvider.System) };

    /// <summary>In seed 5042 such a coordinator removed members whose heartbeats went to the next one. It led again before it had
    /// truncated its log, so the removal took effect.</summary>
    [Fact]
    public void A_coordinator_stores_nothing()
    {
        var append = TestAppend.Of(1, origin: AppendOrigin.Coordinator);
        append.KnownEpoch = new(0);
        TestAppender.Of(_replicas).Append(append, new LocalReplica(Partition, Topic, TestActor, TopicRecordRules.Default));
        Assert.Equal((true, ErrorCode.NotEnoughReplicas), (append.IsAnswered, append.Error));
    }

    /// <summary>In seed 5061 that log accepted a producer's second batch, and then refused the repetition of the first one.</summary>
    [Fact]
    public async Task The_log_where_records_wait_learns_of_a_batch_that_their_topic_refuses()
    {
        _replicas.Add(new LocalReplica(new(ScheduledTopic.NameOf(Topic), 0), new TopicId(9), TestActor, TopicRecordRules.Default));
        var delayed = new LocalReplica(Partition, Topic, ActorRefs.Nobody, TopicRecordRules.Default with { DeliveryDelayMs = 1000 });
        TestAppender.Of(_replicas).Append(TestAppend.Of(1, producerId: 7, sequence: 0), delayed);
        var refused = await ExpectMsgAsync<AppendRequest>();
        Assert.Equal((7, ErrorCode.NotLeaderOrFollower), (refused.Header.ProducerId, refused.Refusal));
    }
}
