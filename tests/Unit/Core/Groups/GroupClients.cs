using System.Collections.Immutable;
using ActorBroker.Core;
using ActorBroker.Core.Groups;
using ActorBroker.Core.Groups.Records;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Assignors;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Tests.Unit.Core.Groups;

/// <summary>A consumer as a library would run it, which does one step each time it is asked.</summary>
/// <remarks>Unlike a real client, it knows exactly which of its requests have renewed its session, and gives up its partitions when the
/// session ends.</remarks>
internal abstract class GroupClient(GroupBench bench, TimeSpan sessionTimeout)
{
    /// <summary>The requests that may have renewed the session, newest first.</summary>
    private readonly Stack<(Ticket Request, DateTimeOffset SentAt)> _renewals = new();
    private Ticket _pending;
    private Ticket _commit;

    protected GroupBench Bench { get; } = bench;

    public bool IsRunning { get; private set; }

    /// <summary>The partitions of topic t that it consumes.</summary>
    public HashSet<int> Owned { get; private set; } = [];

    /// <summary>The next response does not arrive.</summary>
    public bool LosesResponse { get; set; }

    public int Assignments { get; private set; }

    public int Commits { get; private set; }

    protected string MemberId { get; set; } = "";

    protected int Epoch { get; set; }

    protected abstract string? Instance { get; }

    public void Act()
    {
        if (!IsRunning)
        {
            IsRunning = true;
            Start();
        }
        if (!_pending.IsNone)
        {
            if (!Bench.Replies.TryGetValue(_pending, out var reply)) return;
            _pending = Ticket.None;
            if (LosesResponse) ResponseLost();
            else Handle(reply);
            LosesResponse = false;
            return;
        }
        Continue();
    }

    public void Stop()
    {
        if (!IsRunning || !_pending.IsNone) return;
        Owned = [];
        Leave();
        Crash();
    }

    public void Crash()
    {
        IsRunning = false;
        Owned = [];
        _pending = Ticket.None;
    }

    /// <summary>The coordinator has ended. Its answer will not come.</summary>
    public void Disconnect()
    {
        if (!_pending.IsNone) ResponseLost();
        _pending = _commit = Ticket.None;
        _renewals.Push((Ticket.None, Bench.Now)); // The next coordinator starts a new session.
    }

    public void ExpireSession()
    {
        var isWaiting = !_pending.IsNone && Bench.IsWaiting(_pending); // For other members, or for the log.
        if (isWaiting || Bench.Now - SessionRenewedAt() < sessionTimeout) return;
        Owned = [];
        _pending = Ticket.None;
        SessionLost();
    }

    public void Commit()
    {
        if (_commit != Ticket.None && Bench.Replies.TryGetValue(_commit, out var reply)
            && reply is GroupReply.Committed { Results: [ErrorCode.None] }) Commits++;
        _commit = Ticket.None;
        if (Owned.Count == 0) return;
        _commit = Bench.NextTicket();
        Bench.Send(new GroupInput.CommitOffsets(_commit, MemberId, Instance, Epoch, null,
            [new(new("t", Owned.First()), new(Bench.Now.ToUnixTimeSeconds()), ActorBroker.Protocol.Epoch.None, null)]));
    }

    protected void Ask(Func<Ticket, GroupInput> input)
    {
        _pending = Bench.NextTicket();
        _renewals.Push((_pending, Bench.Now));
        Bench.Send(input(_pending));
    }

    protected void Assign(IEnumerable<int> partitions)
    {
        Owned = [.. partitions];
        Assignments++;
    }

    protected abstract void Start();

    protected abstract void Continue();

    protected abstract void Handle(GroupReply reply);

    protected abstract void ResponseLost();

    protected abstract void SessionLost();

    protected abstract void Leave();

    /// <summary>A request with a stale epoch does not renew the session, even if the client never sees the error.</summary>
    private DateTimeOffset SessionRenewedAt() => _renewals.FirstOrDefault(each => !HadStaleEpoch(each.Request)).SentAt;

    private bool HadStaleEpoch(Ticket request) =>
        Bench.Replies.TryGetValue(request, out var reply) && reply.Error is ErrorCode.FencedMemberEpoch or ErrorCode.IllegalGeneration;
}

/// <summary>Uses the protocol of KIP-848.</summary>
internal sealed class ConsumerClient(GroupBench bench, string? instance) : GroupClient(bench, GroupBench.Defaults.Defaults.SessionTimeout)
{
    /// <summary>What it must change to, before it says so.</summary>
    private ImmutableArray<int>? _next;
    private bool _sendsAll;

    protected override string? Instance => instance;

    protected override void Start()
    {
        MemberId = Bench.NextMemberId("consumer");
        Epoch = 0;
        _next = null;
    }

    protected override void Continue()
    {
        if (_next is { } partitions) Assign(partitions);
        var all = _sendsAll || Epoch == 0;
        ImmutableArray<TopicPartitions> owned = Owned.Count == 0 ? [] : [new(Bench.Metadata.Topic("t")!.Id, [.. Owned])];
        var saysOwned = all || _next is not null;
        _next = null;
        _sendsAll = false;
        Ask(ticket =>
            new GroupInput.ConsumerHeartbeat(ticket, MemberId, Epoch, instance, null, all ? TimeSpan.FromHours(1) : null, "client", "/h",
            all ? ["t"] : null, null, null, saysOwned ? owned : null));
    }

    protected override void Handle(GroupReply reply)
    {
        switch (reply)
        {
            case GroupReply.Heartbeat { Error: ErrorCode.None } heartbeat:
                Epoch = heartbeat.MemberEpoch;
                if (heartbeat.Assignment is { } assignment) _next = [.. assignment.SelectMany(topic => topic.Partitions)];
                break;
            case GroupReply.Heartbeat { Error: ErrorCode.UnknownMemberId or ErrorCode.FencedMemberEpoch or ErrorCode.FencedInstanceId }:
                Owned.Clear();
                Epoch = 0;
                _next = null;
                break;
            case GroupReply.Heartbeat
            {
                Error: ErrorCode.UnreleasedInstanceId or ErrorCode.CoordinatorLoadInProgress or ErrorCode.CoordinatorNotAvailable,
            }:
                ResponseLost();
                break;
            default:
                Assert.Fail($"Unexpected reply: {reply}");
                break;
        }
    }

    protected override void ResponseLost() => _sendsAll = true;

    protected override void SessionLost()
    {
        _sendsAll = true;
        _next = null;
    }

    protected override void Leave() =>
        Bench.Send(new GroupInput.ConsumerHeartbeat(Bench.NextTicket(), MemberId, instance is null ? -1 : -2, instance,
        null, null, "client", "/h", null, null, null, null));
}

/// <summary>Uses JoinGroup, SyncGroup and Heartbeat.</summary>
internal sealed class ClassicClient(GroupBench bench, bool isCooperative) : GroupClient(bench, TimeSpan.FromSeconds(10))
{
    private bool _mustJoin;
    private bool _mustSync;
    private string? _protocol;

    protected override string? Instance => null;

    protected override void Start()
    {
        MemberId = "";
        Epoch = -1;
        _mustJoin = true;
        _mustSync = false;
    }

    protected override void Continue()
    {
        if (_mustJoin)
        {
            if (!isCooperative) Owned.Clear();
            var partitions = Owned.Select(partition => new TopicPartition("t", partition)).ToList();
            var bytes = SubscriptionBytes.Of(["t"], partitions);
            ImmutableArray<MemberProtocol> protocols = isCooperative
                ? [new("cooperative-sticky", bytes)]
                : [new("cooperative-sticky", bytes), new("range", bytes)]; // As during a change from eager to cooperative clients.
            Ask(ticket =>
                new GroupInput.Join(ticket, MemberId, null, "client", "/h", TimeSpan.FromSeconds(10), TimeSpan.FromHours(1), "consumer",
                protocols, Bench.NextMemberId("classic"), RequiresKnownMemberId: true, SupportsSkippingAssignment: true));
        }
        else if (_mustSync) Ask(ticket => new GroupInput.Sync(ticket, MemberId, null, Epoch, "consumer", _protocol, []));
        else Ask(ticket => new GroupInput.Heartbeat(ticket, MemberId, null, Epoch));
    }

    protected override void Handle(GroupReply reply)
    {
        switch (reply)
        {
            case GroupReply.Joined { Error: ErrorCode.None } joined:
                Assert.Empty(joined.Leader);
                MemberId = joined.MemberId;
                Epoch = joined.Generation;
                _protocol = joined.Protocol;
                _mustJoin = false;
                _mustSync = true;
                break;
            case GroupReply.Joined { Error: ErrorCode.MemberIdRequired } joined: MemberId = joined.MemberId; break;
            case GroupReply.Synced { Error: ErrorCode.None } synced:
                var partitions = ConsumerProtocol.ReadAssignment(synced.Assignment).Select(each => each.Partition).ToHashSet();
                _mustSync = false;
                _mustJoin = isCooperative && !Owned.IsSubsetOf(partitions);
                Assign(partitions);
                break;
            case { Error: ErrorCode.RebalanceInProgress }: _mustJoin = true; break;
            case { Error: ErrorCode.UnknownMemberId }:
                Owned.Clear();
                MemberId = "";
                _mustJoin = true;
                break;
            case { Error: ErrorCode.IllegalGeneration }:
                Owned.Clear();
                _mustJoin = true;
                break;
            case
            {
                Error: ErrorCode.None or ErrorCode.CoordinatorLoadInProgress or ErrorCode.CoordinatorNotAvailable,
            }:
                break;
            default:
                Assert.Fail($"Unexpected reply: {reply}");
                break;
        }
    }

    /// <summary>The client repeats its request.</summary>
    protected override void ResponseLost()
    {
    }

    protected override void SessionLost() => _mustJoin = true;

    protected override void Leave() =>
        Bench.Send(new GroupInput.Leave(Bench.NextTicket(), [new GroupInput.LeavingMember(MemberId, null)]));
}

internal static class SubscriptionBytes
{
    /// <summary>Version 1, in which cooperative members say what they have.</summary>
    public static byte[] Of(string[] topics, IReadOnlyCollection<TopicPartition> owned)
    {
        using var wire = new WireWriter();
        wire.Int16(1);
        wire.Strings(topics, flexible: false);
        wire.BytesLength(-1, flexible: false);
        wire.ArrayLength(owned.Count > 0 ? 1 : 0, flexible: false);
        if (owned.Count > 0)
        {
            wire.String(owned.First().Topic, flexible: false);
            wire.Int32Array([.. owned.Select(each => each.Partition)], flexible: false);
        }
        return wire.WrittenSpan.ToArray();
    }
}
