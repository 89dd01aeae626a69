using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Benchmarks.Sockets;

namespace ActorBroker.Tests.Benchmarks.Groups;

/// <summary>A member of a group that reads no records. It has a connection of its own, and the intervals of Kafka's clients.</summary>
internal abstract class Member(int port, string group, string topic, Progress progress)
{
    private readonly Socket _socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
    private readonly byte[] _size = new byte[4];

    protected string Group => group;

    protected string Topic => topic;

    public Task ConnectAsync() => _socket.ConnectAsync(IPAddress.Loopback, port);

    /// <summary>Joins, and stays until the token is cancelled. Then it leaves the group.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        using (_socket)
        {
            try
            {
                await StayAsync(stop);
            }
            catch (OperationCanceledException)
            {
                await LeaveAsync();
            }
        }
    }

    protected abstract Task StayAsync(CancellationToken stop);

    protected abstract Task LeaveAsync();

    protected void Has(int generation, int partitions) => progress.Changed(this, generation, partitions);

    protected async Task<TResponse> AskAsync<TRequest, TResponse>(IRequest<TRequest, TResponse> request, short version)
        where TRequest : IRequest<TRequest, TResponse>
        where TResponse : IWireValue<TResponse>
    {
        for (ReadOnlyMemory<byte> left = KafkaFrames.Frame(request, version); !left.IsEmpty;)
            left = left[await _socket.SendAsync(left)..];
        await FillAsync(_size);
        var frame = new byte[BinaryPrimitives.ReadInt32BigEndian(_size)];
        await FillAsync(frame);
        return KafkaFrames.Answer<TRequest, TResponse>(frame, version);
    }

    protected static void Check(ErrorCode error)
    {
        if (error is not ErrorCode.None) throw new InvalidOperationException($"a member got {error}");
    }

    private async Task FillAsync(Memory<byte> buffer)
    {
        while (buffer.Length > 0)
        {
            var count = await _socket.ReceiveAsync(buffer);
            if (count == 0) throw new EndOfStreamException("the broker closed the connection");
            buffer = buffer[count..];
        }
    }
}

/// <summary>Uses the classic protocol, and gives up all partitions at each rebalance.</summary>
internal sealed class ClassicMember(int port, string group, string topic, Progress progress) : Member(port, group, topic, progress)
{
    private const short JoinVersion = 9, SyncVersion = 5, HeartbeatVersion = 4, LeaveVersion = 5;

    private static readonly TimeSpan HeartbeatInterval = TimeSpan.FromSeconds(3);

    private string _memberId = "";

    protected override async Task StayAsync(CancellationToken stop)
    {
        while (true)
        {
            stop.ThrowIfCancellationRequested();
            if (await JoinAsync() is not { } generation) continue;
            while (await BeatAsync(generation)) await Task.Delay(HeartbeatInterval, stop);
            Has(0, 0);
        }
    }

    protected override async Task LeaveAsync() => await AskAsync(new LeaveGroupRequest(Group, [new(_memberId)]), LeaveVersion);

    private async Task<int?> JoinAsync()
    {
        var joined = await AskAsync(
            new JoinGroupRequest
            {
                GroupId = Group,
                SessionTimeoutMs = 45_000,
                RebalanceTimeoutMs = 300_000,
                MemberId = _memberId,
                ProtocolType = "consumer",
                Protocols = [new("range", Subscription())],
            },
            JoinVersion);
        _memberId = joined.MemberId;
        if (joined.ErrorCode is ErrorCode.MemberIdRequired) return null;
        Check(joined.ErrorCode);
        var synced = await AskAsync(
            new SyncGroupRequest { GroupId = Group, GenerationId = joined.GenerationId, MemberId = _memberId, Assignments = [] },
            SyncVersion);
        if (synced.ErrorCode is ErrorCode.RebalanceInProgress) return null;
        Check(synced.ErrorCode);
        Has(joined.GenerationId, CountPartitions(synced.Assignment));
        return joined.GenerationId;
    }

    private async Task<bool> BeatAsync(int generation)
    {
        var beat = await AskAsync(new HeartbeatRequest(Group, generation, _memberId, null), HeartbeatVersion);
        if (beat.ErrorCode is ErrorCode.RebalanceInProgress) return false;
        Check(beat.ErrorCode);
        return true;
    }

    /// <summary>Version 0: topics, no user data.</summary>
    private byte[] Subscription()
    {
        using var wire = new WireWriter();
        wire.Int16(0);
        wire.Strings([Topic], flexible: false);
        wire.BytesLength(-1, flexible: false);
        return wire.WrittenSpan.ToArray();
    }

    private static int CountPartitions(byte[] assignment)
    {
        var wire = new WireReader(assignment);
        wire.Int16();
        var count = 0;
        for (var topics = wire.ArrayLength(flexible: false); topics > 0; topics--)
        {
            wire.String(flexible: false);
            count += wire.Int32Array(flexible: false).Length;
        }
        return count;
    }
}

/// <summary>Uses the consumer protocol (KIP-848).</summary>
internal sealed class ConsumerMember(int port, string group, string topic, Progress progress) : Member(port, group, topic, progress)
{
    private const short HeartbeatVersion = 1;

    private readonly string _memberId = Guid.NewGuid().ToString();
    private int _assigned;

    protected override async Task StayAsync(CancellationToken stop)
    {
        TopicIdPartitions[]? owned = [];
        for (var epoch = 0; ;)
        {
            stop.ThrowIfCancellationRequested();
            var beat = await BeatAsync(epoch, owned);
            Check(beat.ErrorCode);
            var hasNews = beat.Assignment is not null;
            if (hasNews) _assigned = beat.Assignment!.Sum(each => each.Partitions.Length);
            if (hasNews || epoch != beat.MemberEpoch) Has(beat.MemberEpoch, _assigned);
            epoch = beat.MemberEpoch;
            owned = beat.Assignment;
            if (!hasNews) await Task.Delay(beat.HeartbeatIntervalMs, stop); // Otherwise it acknowledges the assignment at once.
        }
    }

    protected override async Task LeaveAsync() => await BeatAsync(-1, null);

    private Task<GroupHeartbeatResponse> BeatAsync(int epoch, TopicIdPartitions[]? owned) => AskAsync(
        new ConsumerGroupHeartbeatRequest
        {
            GroupId = Group,
            MemberId = _memberId,
            MemberEpoch = epoch,
            RebalanceTimeoutMs = epoch == 0 ? 300_000 : -1,
            SubscribedTopicNames = epoch == 0 ? [Topic] : null,
            TopicPartitions = owned,
        },
        HeartbeatVersion);
}
