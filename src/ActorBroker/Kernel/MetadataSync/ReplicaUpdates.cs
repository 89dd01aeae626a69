using System.Collections.Immutable;
using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Replicas;

namespace ActorBroker.MetadataSync;

/// <summary>Sends each new image's assignments to this broker's replicas, and tracks which image all of them have applied.</summary>
/// <remarks>
/// A partition gets one message at a time. So the replica of a topic that was deleted and created again under its old name does not
/// open its log before the old one has released the folder. While a message is on its way, a newer <see cref="Replica.Assign"/>
/// replaces one that waits behind it.
/// <para>
/// States of a partition:
/// <list type="table">
/// <item><term>idle</term><description>a new message → <b>updating</b></description></item>
/// <item><term>updating</term><description>the last answer → <b>idle</b>; <see cref="GiveUp"/> → <b>stuck</b></description></item>
/// <item><term>stuck</term><description>the last answer → <b>idle</b>. No image waits for it</description></item>
/// </list>
/// </para>
/// </remarks>
internal sealed class ReplicaUpdates(Action<ReplicaId, object> send)
{
    private readonly Dictionary<TopicPartition, Updates> _partitions = [];
    private readonly Dictionary<ReplicaId, Updates> _sent = [];
    private readonly Queue<Change> _changes = new();
    private readonly HashSet<Updates> _stuck = [];

    /// <summary>The number of unanswered messages that an image waits for.</summary>
    public int Left { get; private set; }

    /// <summary><see cref="Left"/> plus the messages that were answered since it was zero.</summary>
    public int Count { get; private set; }

    /// <summary>Partitions whose replica does not answer.</summary>
    public IEnumerable<TopicPartition> Stuck => _stuck.Select(updates => updates.Partition);

    /// <summary>Sends the assignments and stops of a new image.</summary>
    public void Add(MetadataImage image, IEnumerable<Replica.Assign> assigned, IEnumerable<Replica.Assign> removed)
    {
        var change = new Change(image);
        _changes.Enqueue(change);
        foreach (var old in removed) Add(old.Partition, old.Id, new Replica.Stop(old.Id, Delete: true), change);
        foreach (var assign in assigned) Add(assign.Partition, assign.Id, assign, change);
    }

    /// <summary>Records that the replica has processed its last message.</summary>
    /// <param name="hasStopped">True if the replica answers a <see cref="Replica.Stop"/>.</param>
    /// <returns>The replica's partition, if it was stuck and is up to date again.</returns>
    public TopicPartition? Answered(ReplicaId replica, bool hasStopped)
    {
        if (!_sent.TryGetValue(replica, out var updates)) return null;
        // This is a late answer to an earlier assignment, so the replica still has its folder.
        if (updates.Waiting[0].Message is Replica.Stop && !hasStopped) return null;
        _sent.Remove(replica);
        Finish(updates.Waiting[0]);
        updates.Waiting.RemoveAt(0);
        if (updates.Waiting.Count > 0)
        {
            Send(updates);
            return null;
        }
        _partitions.Remove(updates.Partition);
        return _stuck.Remove(updates) ? updates.Partition : null;
    }

    /// <summary>Returns the newest image that all replicas except the stuck ones have applied, or null if there is none since the last
    /// call.</summary>
    public MetadataImage? TakeCarriedOut()
    {
        MetadataImage? image = null;
        while (_changes.TryPeek(out var change) && change.Left == 0) image = _changes.Dequeue().Image;
        return image;
    }

    /// <summary>Marks the replicas that the oldest image still waits for as stuck.</summary>
    public ImmutableArray<TopicPartition> GiveUp()
    {
        var oldest = _changes.Peek();
        ImmutableArray<Updates> stuck = [.. _partitions.Values.Where(updates => updates.Waiting[0].Change == oldest)];
        foreach (var update in stuck.SelectMany(updates => updates.Waiting)) Finish(update);
        _stuck.UnionWith(stuck);
        return [.. stuck.Select(updates => updates.Partition)];
    }

    private void Add(TopicPartition partition, ReplicaId replica, object message, Change change)
    {
        if (!_partitions.TryGetValue(partition, out var updates)) _partitions[partition] = updates = new Updates(partition);
        var waiting = updates.Waiting;
        if (waiting.Count > 1 && waiting[^1] is { Message: Replica.Assign } last && last.Replica == replica && message is Replica.Assign)
        {
            last.Message = message; // The newer image need not count this message, because images are published in order.
            return;
        }
        var update = new Update(replica, message);
        waiting.Add(update);
        if (!_stuck.Contains(updates))
        {
            update.Change = change;
            change.Left++;
            Left++;
            Count++;
        }
        if (waiting.Count == 1) Send(updates);
    }

    private void Send(Updates updates)
    {
        var next = updates.Waiting[0];
        _sent[next.Replica] = updates;
        send(next.Replica, next.Message);
    }

    private void Finish(Update update)
    {
        if (update.Change is not { } change) return;
        update.Change = null;
        change.Left--;
        if (--Left == 0) Count = 0;
    }

    /// <summary>A new image, and how many of its messages have no answer yet.</summary>
    private sealed class Change(MetadataImage image)
    {
        public MetadataImage Image { get; } = image;
        public int Left { get; set; }
    }

    /// <summary>A message, and the change that waits for its answer, if any.</summary>
    private sealed class Update(ReplicaId replica, object message)
    {
        public ReplicaId Replica { get; } = replica;
        public object Message { get; set; } = message;
        public Change? Change { get; set; }
    }

    /// <summary>The messages for one partition. The first message is in flight.</summary>
    private sealed class Updates(TopicPartition partition)
    {
        public TopicPartition Partition { get; } = partition;
        public List<Update> Waiting { get; } = new(1);
    }
}
