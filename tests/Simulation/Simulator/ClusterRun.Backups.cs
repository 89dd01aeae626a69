using ActorBroker.Core.Metadata;
using ActorBroker.Protocol;
using ActorBroker.Tests.Simulation.Simulator.Backups;
using ActorBroker.Tests.Simulation.Simulator.Clients;

namespace ActorBroker.Tests.Simulation.Simulator;

/// <summary>The last part of a run with <see cref="Features.Backups"/>, which ends the cluster.</summary>
internal sealed partial class ClusterRun
{
    private static readonly TimeSpan NewPointLimit = TimeSpan.FromSeconds(60);

    /// <summary>Compares all recovery points with the final logs, and restores one of them.</summary>
    /// <returns>The failure, or null.</returns>
    private string? CheckBackup(BackupWorkload backups)
    {
        var before = FinalLogs();
        // The round of the next point may have begun already.
        var wanted = backups.Points.Count + 2;
        if (!RunUntil(() => backups.Points.Count >= wanted && IsHealthy(), NewPointLimit))
            return Violation() ?? Unhealthy() ?? $"the backup has added no recovery points in {NewPointLimit} without faults";
        if ((Violation() ?? NotBackedUp(backups.Points[^1], before)) is { } incomplete) return incomplete;
        // A point may have records that the cluster has lost since.
        if (_recorder.HasLostAny) return null;
        var logs = FinalLogs();
        foreach (var point in backups.Points)
            if (new PointCheck(point).Difference(logs, MayBeDeletedBefore, _table) is { } difference)
                return $"in {point.Name}, {difference}";
        return Restore(backups);
    }

    /// <summary>Restores either the latest point, or any point that the directory had at some time during the faults.</summary>
    private string? Restore(BackupWorkload backups)
    {
        var random = Features.RandomOf(Seed, nameof(Restore));
        var disk = random.Next(3) == 0 ? backups.Disk : backups.Snapshot ?? backups.Disk;
        var names = disk.Points();
        var untilMs = (disk == backups.Disk ? names[^1] : names[random.Next(names.Count)]).TimeMs;
        var point = new SavedPoint(disk, names.FindLast(name => name.TimeMs <= untilMs));
        World.Do(() =>
        {
            foreach (var node in World.Nodes.ToList()) World.Crash(node);
        });
        using var restore = new RestoreRun(World, disk, point, random);
        return restore.Execute() is { } failure ? $"in the restore of {point.Name}, {failure}" : null;
    }

    private static string? NotBackedUp(SavedPoint latest, Dictionary<TopicPartition, FinalLog> logs) => (
        from log in logs
        where !latest.Partitions.Contains(log.Key) || latest.ChainOf(log.Key).End < log.Value.Log.End
        select $"the latest recovery point lacks records of {log.Key}").FirstOrDefault();

    private Dictionary<TopicPartition, FinalLog> FinalLogs() => (
        from topic in _oracle.Metadata.Topics.Values
        where topic.Name is not TopicImage.TransactionState
        from partition in topic.Partitions
        let leader = Brokers.First(broker => broker.Id == partition.Leader)
        let replica = new Replica(leader, new(topic.Name, partition.Index))
        let hasHoles = IsCompacted(topic) || LosesFinishedMessages(topic)
        select (replica.Partition, new FinalLog(topic.Id, replica.Committed(), replica.Start, hasHoles))).ToDictionary();

    /// <summary>The broker itself deletes the records that queues and delays have finished.</summary>
    private Offset MayBeDeletedBefore(TopicPartition partition) =>
        ScheduledTopic.Is(partition.Topic) || (IsOfAmqp(_oracle.Metadata, partition.Topic) && partition.Topic != AmqpClient.Copy)
            ? new(long.MaxValue)
            : _recorder.DeletedBefore(partition);
}
