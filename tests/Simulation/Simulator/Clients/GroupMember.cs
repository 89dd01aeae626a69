using System.Collections.Immutable;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Tests.Simulation.Simulator.Clients;

/// <summary>A consumer that joins and leaves its group at random, with or without a request to leave. At the end it stays.</summary>
/// <remarks>A commit without a response may still arrive later, and lower the offset within the same generation. So after that the consumer
/// joins as another member.</remarks>
internal abstract class GroupMember
{
    protected static readonly TimeSpan SessionTimeout = TimeSpan.FromSeconds(6), RebalanceTimeout = TimeSpan.FromSeconds(8);

    private readonly Place _place;
    private readonly Coordinator _coordinator;
    private readonly SortedDictionary<int, Consumer> _reading = [];
    private readonly Dictionary<int, Ownership> _owned = [];

    protected GroupMember(Place place)
    {
        _place = place;
        _coordinator = new Coordinator(place.Cluster);
    }

    /// <param name="Instance">Its instance id, if it is a static member (KIP-345).</param>
    /// <param name="Watch">Reports a task that fails.</param>
    public sealed record Place(ClusterClient Cluster, Recorder Recorder, string Group, string Topic, string? Instance, Action<Task> Watch);

    protected ClusterClient Cluster => _place.Cluster;

    protected Recorder Recorder => _place.Recorder;

    protected string Group => _place.Group;

    protected string Topic => _place.Topic;

    protected string? Instance => _place.Instance;

    protected string Name => Instance ?? MemberId;

    protected string MemberId { get; set; } = "";

    /// <summary>The generation or epoch of the member.</summary>
    protected int Generation { get; set; }

    protected IReadOnlyCollection<int> Owned => _owned.Keys;

    /// <summary>Partitions whose committed offsets the member does not know yet.</summary>
    protected int[] Unread => [.. _owned.Keys.Where(partition => !_reading.ContainsKey(partition)).Order()];

    public async Task RunAsync()
    {
        while (true)
        {
            await Cluster.PauseAsync(Recorder.IsEnding ? 1 : 5);
            if (!Recorder.HasBegun) continue;
            await LiveAsync(Cluster.Node.World.Now + TimeSpan.FromSeconds(5 + Cluster.Node.Random.Next(40)));
        }
    }

    /// <summary>Joins the group, or one round of heartbeat and commit, about a second.</summary>
    protected abstract Task StepAsync(Link link);

    protected abstract Task SendLeaveAsync(Link link);

    /// <summary>Joins again as a new member.</summary>
    protected abstract void Forget();

    /// <summary>Handles an error of the coordinator.</summary>
    protected abstract void Refused(ErrorCode error);

    /// <summary>The version of OffsetCommit and OffsetFetch.</summary>
    protected abstract short OffsetsVersion { get; }

    protected async Task FailedAsync(ErrorCode error)
    {
        Cluster.Say($"{Name} of {Group}: {error} in generation {Generation}");
        switch (error)
        {
            case ErrorCode.NotCoordinator or ErrorCode.CoordinatorNotAvailable:
                _coordinator.Drop();
                await Cluster.PauseAsync(0.3);
                break;
            case ErrorCode.CoordinatorLoadInProgress or ErrorCode.UnknownTopicOrPartition or ErrorCode.RequestTimedOut
                or ErrorCode.NotEnoughReplicas or ErrorCode.UnreleasedInstanceId: // The session of the last process may run on.
                await Cluster.PauseAsync(0.3);
                break;
            default:
                Refused(error);
                break;
        }
    }

    protected void Unexpected(ErrorCode error) =>
        Recorder.Violations.Add(FormattableString.Invariant($"member {Name} of {Group} got {error} in generation {Generation}"));

    /// <summary>The coordinator has answered a request that was sent at that time, so it gives the partitions to no other member for one
    /// session timeout.</summary>
    protected void Renewed(TimeSpan sent)
    {
        foreach (var owned in _owned.Values) owned.End = sent + SessionTimeout;
    }

    protected void Own(IEnumerable<int> partitions, TimeSpan sent)
    {
        foreach (var partition in partitions)
            _owned.Add(partition, Recorder.Owns(Group, new(Topic, partition), Name, sent + SessionTimeout));
        Recorder.Received(new(Group, Generation, Name, [.. _owned.Keys.Order().Select(partition => new TopicPartition(Topic, partition))]));
        Cluster.Say($"{Name} of {Group} has [{string.Join(',', _owned.Keys.Order())}] in generation {Generation}");
    }

    /// <summary>Stops to read the partitions.</summary>
    protected void Release(IEnumerable<int> partitions)
    {
        foreach (var partition in partitions.ToList())
        {
            if (_reading.Remove(partition, out var reading)) reading.Stop();
            if (_owned.Remove(partition, out var owned)) Recorder.Released(owned);
        }
    }

    /// <summary>Reads the partitions from their committed offsets on, if these are available.</summary>
    protected async Task<bool> TryReadAsync(Link link, int[] partitions, int generation)
    {
        if (partitions.Length == 0) return true;
        var started = Cluster.Node.World.Now;
        var answer = await link.AskAsync(
            new OffsetFetchRequest([new(Group, [new(Topic, partitions)], MemberId, generation)], RequireStable: true), OffsetsVersion,
            ClusterClient.Timeout);
        var found = answer.Groups[0];
        if (found.ErrorCode != ErrorCode.None)
        {
            await FailedAsync(found.ErrorCode);
            return false;
        }
        var offsets = found.Topics[0].Partitions;
        if (offsets.FirstOrDefault(p => p.ErrorCode != ErrorCode.None) is { ErrorCode: not ErrorCode.None } failed)
        {
            Cluster.Say($"{Name} of {Group}: {failed.ErrorCode} for the offset of partition {failed.Index}");
            await Cluster.PauseAsync(0.3);
            return false;
        }
        foreach (var partition in offsets)
        {
            Note("found", partition.Index, partition.CommittedOffset, generation, started);
            Cluster.Heard(new(Topic, partition.Index), partition.CommittedLeaderEpoch);
            var from = Offset.Max(partition.CommittedOffset, Offset.Zero);
            var consumer = new Consumer(Cluster, Recorder, Group, new(Topic, partition.Index), from, partition.CommittedLeaderEpoch);
            _reading.Add(partition.Index, consumer);
            _place.Watch(consumer.RunAsync());
        }
        return true;
    }

    protected async Task CommitAsync(Link link)
    {
        if (_reading.Count == 0) return;
        var started = Cluster.Node.World.Now;
        OffsetCommitRequest.Partition[] commits =
            [.. _reading.Select(r => new OffsetCommitRequest.Partition(r.Key, r.Value.Position, r.Value.PositionEpoch, ""))];
        OffsetCommitResponse answer;
        try
        {
            answer = await link.AskAsync(
                new OffsetCommitRequest
                {
                    GroupId = Group,
                    GenerationIdOrMemberEpoch = Generation,
                    MemberId = MemberId,
                    GroupInstanceId = Instance,
                    Topics = [new(Topic, commits)],
                },
                OffsetsVersion, TimeSpan.FromSeconds(8));
        }
        catch (IOException)
        {
            Forget();
            throw;
        }
        var failed = ErrorCode.None;
        foreach (var (index, error) in answer.Topics[0].Partitions)
        {
            if (error != ErrorCode.None) failed = error;
            else Note("committed", index, commits.Single(c => c.Index == index).CommittedOffset, Generation, started);
        }
        if (failed != ErrorCode.None) await FailedAsync(failed);
    }

    private async Task LiveAsync(TimeSpan until)
    {
        Forget();
        while (Recorder.IsEnding || Cluster.Node.World.Now < until)
        {
            try
            {
                if (await _coordinator.LinkAsync(Group) is not { } link) await Cluster.PauseAsync(0.5);
                else await StepAsync(link);
            }
            catch (IOException)
            {
                _coordinator.Drop();
                await Cluster.PauseAsync(0.3);
            }
        }
        await LeaveAsync();
    }

    private async Task LeaveAsync()
    {
        try
        {
            if (MemberId.Length == 0 || Cluster.Node.Random.Next(3) == 0 || await _coordinator.LinkAsync(Group) is not { } link) return;
            await CommitAsync(link);
            Release(Owned);
            if (MemberId.Length > 0) await SendLeaveAsync(link);
        }
        catch (IOException)
        {
            // The session timeout removes the member.
        }
        finally
        {
            Forget();
            _coordinator.Drop();
        }
    }

    private void Note(string what, int index, Offset offset, int generation, TimeSpan started)
    {
        Cluster.Say(
            $"{Name} of {Group} in generation {generation}: {what} {offset} of partition {index}, requested at {started.TotalSeconds:F6}");
        Recorder.Offset(Group, new(Topic, index), offset, started, Cluster.Node.World.Now);
    }
}
