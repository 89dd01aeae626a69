using ActorBroker.Client;
using ActorBroker.Client.Consuming;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Tests.Unit.Client;

public sealed class ConsumerFetchSessionTests
{
    private readonly ConsumerFetchSession _session = new();
    private readonly List<AssignedPartition> _assigned = [.. Enumerable.Range(0, 100).Select(Assigned)];

    [Fact]
    public void A_request_names_only_changes_until_the_session_is_lost()
    {
        Assert.Equal((0, 100, 0), Fetch());
        Assert.Equal((1, 0, 0), Fetch());
        _assigned[7].Seek(new(5));
        _assigned.RemoveAt(8);
        Assert.Equal((2, 1, 1), Fetch());
        _assigned.Add(Assigned(8));
        Assert.Equal((3, 1, 0), Fetch(new() { ErrorCode = ErrorCode.FetchSessionIdNotFound }));
        Assert.Equal((0, 100, 0), Fetch());
        Request(); // It gets no response.
        Assert.Equal((0, 100, 0), Fetch(new()));
        Assert.Equal((0, 100, 0), Fetch());
    }

    [Fact]
    public void A_partition_that_was_assigned_again_starts_another_session()
    {
        Fetch();
        _assigned[7] = Assigned(7);
        Assert.Equal((0, 100, 0), Fetch());
    }

    [Fact]
    public void Few_partitions_take_no_session()
    {
        _assigned.RemoveRange(3, 97);
        Assert.Equal((-1, 3, 0), Fetch(new()));
    }

    /// <summary>The leader does not repeat a high watermark in a session.</summary>
    [Fact]
    public void The_end_of_a_partition_counts_also_if_the_position_has_changed_since_the_request()
    {
        _assigned[0].Seek(new(9));
        _assigned[0].Receive(Offset.Zero, new(new() { HighWatermark = new(9), LastStableOffset = new(9) }, default), new());
        Assert.Equal(0, _assigned[0].Lag);
    }

    private static AssignedPartition Assigned(int index)
    {
        var partition = new AssignedPartition(new(index < 50 ? "a" : "b", index));
        partition.Seek(Offset.Zero);
        return partition;
    }

    private FetchRequest Request()
    {
        var targets = new FetchTargets(1 << 20);
        _assigned.ForEach(targets.Add);
        return _session.ToRequest(targets, new ConsumerOptions());
    }

    private (int Epoch, int Named, int Forgotten) Fetch(FetchResponse? response = null)
    {
        var request = Request();
        response ??= new() { SessionId = 44 };
        Assert.Equal(response.ErrorCode == ErrorCode.None, _session.Responded(response));
        return (
            request.SessionEpoch, request.Topics.Sum(topic => topic.Partitions.Length),
            request.ForgottenTopicsData.Sum(topic => topic.Partitions.Length));
    }
}
