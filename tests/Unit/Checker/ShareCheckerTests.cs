using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Support.Checker;

namespace ActorBroker.Tests.Unit.Checker;

/// <summary>A share group with the records "a", which one member released and another one accepted, and "b", which was rejected.</summary>
public class ShareCheckerTests
{
    private static readonly TopicPartition Partition = new("jobs", 0);

    private static readonly History Good = History.Empty with
    {
        Produced = [Sent("a", 0), Sent("b", 1)],
        Logs = [new(new(1), Partition, new(0), new(2), [new(new(0), new(0), "key", "a"), new(new(1), new(0), "key", "b")])],
        Deliveries =
        [
            Got("a", "m1", 1, 10, AcknowledgeType.Release),
            Got("a", "m2", 2, 20, AcknowledgeType.Accept),
            Got("b", "m1", 1, 10, AcknowledgeType.Reject),
        ],
        Shared = [new("group", "jobs", ["b"])],
    };

    [Fact]
    public void A_correct_history_has_no_anomalies() => Finds(Good);

    [Fact]
    public void A_record_that_comes_again_after_it_was_accepted() =>
        Finds(Good with { Deliveries = Good.Deliveries.Add(Got("a", "m3", 3, 30)) }, new DeliveredAgain("group", "a", "m2", "m3"));

    [Fact]
    public void A_record_with_two_holders() =>
        Finds(Good with { Deliveries = Good.Deliveries.Add(Got("a", "m3", 0, 12) with { EndedNs = 13 }) },
            new HeldByTwo("group", "a", "m1", "m3", 13));

    [Fact]
    public void A_delivery_that_is_not_counted() => Finds(
        Good with { Deliveries = Good.Deliveries.SetItem(1, Good.Deliveries[1] with { Count = 1 }) },
        new DeliveryNotCounted("group", "a", 1, 1));

    [Fact]
    public void A_record_that_the_group_has_lost() =>
        Finds(Good with { Produced = [.. Good.Produced, Sent("c", 2)], Logs = [] }, new NeverFinished("group", Partition, new(2), "c"));

    [Fact]
    public void A_record_that_was_accepted_and_given_up() =>
        Finds(Good with { Shared = [new("group", "jobs", ["a", "b"])] }, new AcceptedAndDiscarded("group", "a"));

    [Fact]
    public void An_acknowledgement_without_an_answer_may_be_stored_or_not()
    {
        var unknown = Good.Deliveries[1] with { Answer = Good.Deliveries[1].Answer! with { Error = null } };
        Finds(Good with { Deliveries = Good.Deliveries.SetItem(1, unknown) });
        Finds(Good with { Deliveries = [.. Good.Deliveries.SetItem(1, unknown), Got("a", "m3", 3, 30, AcknowledgeType.Accept)] });
    }

    private static void Finds(History history, params Anomaly[] expected) =>
        Assert.Equal(expected, HistoryChecker.Check(history).Where(anomaly => anomaly is not AcknowledgedMissing));

    private static ProduceAttempt Sent(string value, long offset) => new("key", value, IsIdempotent: true, new(Partition, new(offset)));

    /// <summary>The request takes 1 ns. The member answers 5 ns later, if at all.</summary>
    private static Delivery Got(string value, string member, int count, long at, AcknowledgeType? answer = null) =>
        new("group", value, member, count, at, at + 1, answer is { } type ? new(type, ErrorCode.None, at + 5, at + 6) : null);
}
