using System.Collections.Concurrent;
using ActorBroker.Journal;
using ActorBroker.Protocol;
using ActorBroker.Replicas;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Tests.Actors.Replicas;

/// <summary>Data directories on a disk in memory, whose faults the test controls.</summary>
internal sealed class InMemoryDirectories : IDataDirectories
{
    public InMemoryDirectories() => Disk.CreateDirectory("/data");

    public FaultyFileSystem Disk { get; } = new(TimeProvider.System);

    public Exception? FailOpen { get; set; }

    /// <summary>Opening a log waits for this.</summary>
    public ManualResetEventSlim MayOpen { get; } = new(initialState: true);

    /// <summary>Deleting a log waits for this.</summary>
    public ManualResetEventSlim MayDelete { get; } = new(initialState: true);

    /// <summary>The opened logs, oldest first.</summary>
    public ConcurrentQueue<PartitionLog> Opened { get; } = [];

    /// <summary>The data directory that all partitions are said to be in.</summary>
    public string Directory { get; set; } = "";

    public string DirectoryOf(TopicPartition partition) => Directory;

    public PartitionLog Open(TopicPartition partition, TopicId topic, LogConfig config)
    {
        MayOpen.Wait();
        if (FailOpen is not null) throw FailOpen;
        var place = new LogPlace(Disk, "/data/" + partition, partition, topic);
        var log = PartitionLog.Open(place, config, default, 0, NullLogger.Instance);
        Opened.Enqueue(log);
        return log;
    }

    public void Delete(TopicPartition partition, TopicId topic)
    {
        MayDelete.Wait();
        Disk.DeleteDirectory("/data/" + partition);
    }
}
