using System.Collections.Immutable;
using System.Text;
using ActorBroker.Core;
using ActorBroker.Core.Groups;
using ActorBroker.Core.Groups.Records;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Tests.Unit.Core.Controller;

namespace ActorBroker.Tests.Unit.Core.Groups;

/// <summary>Runs a group as its actor does, with a simulated clock, timers and log.</summary>
internal sealed class GroupBench
{
    public static readonly GroupSettings Defaults = new(
        MinSessionTimeout: TimeSpan.FromSeconds(6), MaxSessionTimeout: TimeSpan.FromMinutes(30), MaxSize: int.MaxValue,
        InitialRebalanceDelay: TimeSpan.FromSeconds(3), NewMemberJoinTimeout: TimeSpan.FromMinutes(5),
        Defaults: new(
            AssignsPartitions: true, SessionTimeout: TimeSpan.FromSeconds(45), HeartbeatInterval: TimeSpan.FromSeconds(5),
            AssignmentInterval: TimeSpan.FromSeconds(1)),
        MaxOffsetMetadataBytes: 4096, OffsetsRetention: TimeSpan.FromDays(7),
        new(MaxSize: int.MaxValue, Assignors: ["uniform", "range", "roundrobin", "sticky"], CanUpgrade: true, CanDowngrade: true),
        ShareMaxSize: 200, Clusters.DefaultPolicy.Settings);

    public static readonly DateTimeOffset Start = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private readonly Dictionary<Ticket, GroupReply> _replies = [];
    private readonly Dictionary<GroupTimer, DateTimeOffset> _timers = [];
    private readonly GroupSettings _settings;
    private long _lastTicket;
    private int _lastMember;

    public GroupBench(GroupSettings? settings = null)
    {
        _settings = settings ?? Defaults;
        Group = new Group("g", _settings);
    }

    public Group Group { get; private set; }

    public DateTimeOffset Now { get; set; } = Start;

    public MetadataImage Metadata { get; private set; } = MetadataImage.Empty;

    /// <summary>The records of all appends that were not refused.</summary>
    public List<OffsetsRecord> Log { get; } = [];

    public Queue<GroupEffect.Append> Unacknowledged { get; } = new();

    /// <summary>Each append succeeds at once.</summary>
    public bool AckAtOnce { get; set; } = true;

    /// <summary>The clients whose subscriptions the coordinator could not use.</summary>
    public List<string> Unusable { get; } = [];

    public bool Removed { get; private set; }

    public Action<Ticket, GroupReply>? OnReply { get; set; }

    public IReadOnlyDictionary<GroupTimer, DateTimeOffset> Timers => _timers;

    public IReadOnlyDictionary<Ticket, GroupReply> Replies => _replies;

    public void Apply(MetadataEvent change) => Metadata = Metadata.Apply(change);

    /// <summary>Sets a config of the group.</summary>
    public void Configure(string key, string value) => Apply(new MetadataEvent.ConfigChanged(
        ConfigResource.Group(Group.Id), ImmutableSortedDictionary<string, string?>.Empty.Add(key, value)));

    /// <summary>Creates the topic again with that many partitions, or deletes it.</summary>
    public void SetTopic(string name, int partitions)
    {
        if (Metadata.Topic(name) is { } old) Metadata = Metadata.Apply(new MetadataEvent.TopicDeleted(old.Id));
        if (partitions == 0) return;
        var images = Enumerable.Range(0, partitions).Select(i => PartitionImage.New(i, [new BrokerId(1)]));
        Metadata = Metadata.Apply(
            new MetadataEvent.TopicCreated(new TopicImage(name, new TopicId((UInt128)(Metadata.Version + 1)), [.. images])));
    }

    public void AddPartitions(string name, int partitions)
    {
        var topic = Metadata.Topic(name)!;
        Metadata = Metadata.Apply(new MetadataEvent.PartitionsAdded(topic.Id,
            [.. Enumerable.Range(topic.Partitions.Length, partitions - topic.Partitions.Length)
                .Select(i => PartitionImage.New(i, [new BrokerId(1)]))]));
    }

    public Ticket NextTicket() => new(++_lastTicket);

    public string NextMemberId(string prefix) => $"{prefix}-{++_lastMember}";

    /// <summary>The last inputs and replies, for the messages of failed tests.</summary>
    public Queue<string> Trace { get; } = new();

    public void Send(GroupInput input)
    {
        Note(input.ToString());
        Run(Group.Step(input, Now, Metadata));
        while (AckAtOnce && Unacknowledged.Count > 0) Ack();
    }

    public void Ack(ErrorCode error = ErrorCode.None)
    {
        var append = Unacknowledged.Dequeue();
        if (error is not ErrorCode.None)
            Log.RemoveAll(append.Records.ToHashSet<OffsetsRecord>(ReferenceEqualityComparer.Instance).Contains);
        Run(Group.Step(new GroupInput.Appended(append.Id, error), Now, Metadata));
    }

    private void Run(ImmutableArray<GroupEffect> effects)
    {
        foreach (var effect in effects)
        {
            switch (effect)
            {
                case GroupEffect.Reply(var to, var message):
                    Note($"    {to.Value}: {message} {PartitionsOf(message)}");
                    _replies.Add(to, message); // Throws if the request already has an answer.
                    OnReply?.Invoke(to, message);
                    break;
                case GroupEffect.Append persist:
                    Log.AddRange(persist.Records);
                    Unacknowledged.Enqueue(persist);
                    break;
                case GroupEffect.ArmTimer(var timer, var delay): _timers[timer] = Now + delay; break;
                case GroupEffect.CancelTimer(var timer): _timers.Remove(timer); break;
                case GroupEffect.ReportUnusableSubscription(var clientId): Unusable.Add(clientId); break;
                case GroupEffect.Removed: Removed = true; break;
            }
        }
    }

    private void Note(string line)
    {
        Trace.Enqueue($"{(Now - Start).TotalSeconds:0} s {line}");
        if (Trace.Count > 200) Trace.Dequeue();
    }

    private static string PartitionsOf(GroupReply reply) => reply switch
    {
        GroupReply.Heartbeat { Assignment: { } topics } => string.Join(",", topics.SelectMany(topic => topic.Partitions)),
        _ => "",
    };

    /// <summary>Advances the clock and fires the timers that are due.</summary>
    public void Pass(TimeSpan time)
    {
        var end = Now + time;
        while (_timers.Count > 0)
        {
            var (timer, due) = _timers.MinBy(each => each.Value);
            if (due > end) break;
            Now = due;
            _timers.Remove(timer);
            Send(new GroupInput.TimerFired(timer));
        }
        Now = end;
    }

    public void PassSeconds(double seconds) => Pass(TimeSpan.FromSeconds(seconds));

    /// <summary>Restores the group from the log, as after a restart.</summary>
    public void Reload()
    {
        var stored = new StoredGroups();
        foreach (var record in Log) stored.Apply(record);
        _timers.Clear();
        Unacknowledged.Clear();
        Removed = false;
        if (stored.Groups.SingleOrDefault() is not { } found)
        {
            Group = new Group("g", _settings);
            return;
        }
        (Group, var effects) = Group.Restore(found, _settings, Now, Metadata);
        Run(effects);
    }

    public bool IsWaiting(Ticket ticket) => !_replies.ContainsKey(ticket);

    public GroupReply.Joined Joined(Ticket ticket) => Assert.IsType<GroupReply.Joined>(_replies[ticket]);

    public GroupReply.Synced Synced(Ticket ticket) => Assert.IsType<GroupReply.Synced>(_replies[ticket]);

    public ErrorCode Answer(Ticket ticket) => Assert.IsType<GroupReply.Answered>(_replies[ticket]).Error;

    public static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    public static string Text(ReadOnlyMemory<byte> bytes) => Encoding.UTF8.GetString(bytes.Span);

    public static ImmutableArray<MemberProtocol> Protocols(params string[] names) =>
        [.. names.Select(name => new MemberProtocol(name, Bytes($"{name} subscription")))];

    /// <summary>A consumer's subscription: version 1, topics, no user data, no owned partitions.</summary>
    public static ImmutableArray<MemberProtocol> Subscribed(params string[] topics)
    {
        var bytes = new List<byte> { 0, 1, 0, 0, 0, (byte)topics.Length };
        foreach (var topic in topics) bytes.AddRange([0, (byte)topic.Length, .. Bytes(topic)]);
        bytes.AddRange([0xff, 0xff, 0xff, 0xff, 0, 0, 0, 0]);
        return [new MemberProtocol("range", bytes.ToArray())];
    }

    public Ticket Join(string memberId = "", string? instance = null, ImmutableArray<MemberProtocol>? protocols = null,
        double session = 10, double rebalance = 60, string type = "consumer", bool requiresKnownMemberId = false, bool canSkip = false)
    {
        var ticket = NextTicket();
        Send(new GroupInput.Join(ticket, memberId, instance, "client", "/127.0.0.1", TimeSpan.FromSeconds(session),
            TimeSpan.FromSeconds(rebalance), type, protocols ?? Protocols("range"), NextMemberId(instance ?? "client"),
            requiresKnownMemberId, canSkip));
        return ticket;
    }

    public Ticket Sync(string memberId, int generation, string? instance = null,
        params (string Member, string Assignment)[] assignments)
    {
        var ticket = NextTicket();
        Send(new GroupInput.Sync(ticket, memberId, instance, generation, null, null,
            [.. assignments.Select(each => new MemberAssignment(each.Member, Bytes(each.Assignment)))]));
        return ticket;
    }

    public ErrorCode Heartbeat(string memberId, int generation, string? instance = null)
    {
        var ticket = NextTicket();
        Send(new GroupInput.Heartbeat(ticket, memberId, instance, generation));
        return Answer(ticket);
    }

    public ErrorCode[] Leave(params (string MemberId, string? Instance)[] leavers)
    {
        var ticket = NextTicket();
        Send(new GroupInput.Leave(ticket, [.. leavers.Select(each => new GroupInput.LeavingMember(each.MemberId, each.Instance))]));
        return [.. Assert.IsType<GroupReply.Left>(_replies[ticket]).Results];
    }

    public Ticket Commit(string memberId, int generation, string topic = "t", int partition = 0, long offset = 1,
        string? instance = null, string? metadata = null, TimeSpan? retention = null)
    {
        var ticket = NextTicket();
        Send(new GroupInput.CommitOffsets(ticket, memberId, instance, generation, retention,
            [new OffsetToCommit(new(topic, partition), new(offset), Epoch.None, metadata)]));
        return ticket;
    }

    public ErrorCode Committed(Ticket ticket)
    {
        var reply = Assert.IsType<GroupReply.Committed>(_replies[ticket]);
        return reply.Error is ErrorCode.None ? Assert.Single(reply.Results) : reply.Error;
    }

    public long? Offset(string topic = "t", int partition = 0) =>
        Group.Committed.TryGetValue(new(topic, partition), out var offset) ? offset.Offset.Value : null;

    /// <summary>Makes a stable group. The first member is the leader.</summary>
    public string[] Stable(int members, params string[] instances)
    {
        var tickets = Enumerable.Range(0, members)
            .Select(i => Join(instance: i < instances.Length ? instances[i] : null)).ToArray();
        PassSeconds(3);
        if (IsWaiting(tickets[0])) PassSeconds(3);
        var ids = tickets.Select(each => Joined(each).MemberId).ToArray();
        SyncAll(ids);
        return ids;
    }

    /// <summary>All members sync, the leader last. The assignment of each is "for ID".</summary>
    public void SyncAll(params string[] ids)
    {
        var generation = Group.Generation;
        var instances = Group.Describe().Members.ToDictionary(each => each.MemberId, each => each.InstanceId);
        foreach (var id in ids.Skip(1)) Sync(id, generation, instances[id]);
        Sync(ids[0], generation, instances[ids[0]], [.. ids.Select(id => (id, $"for {id}"))]);
    }
}
