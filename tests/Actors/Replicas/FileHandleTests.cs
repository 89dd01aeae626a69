using ActorBroker.Journal;
using ActorBroker.Journal.Files;
using ActorBroker.Protocol;
using ActorBroker.Replicas;
using Akka.Actor;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Tests.Actors.Replicas;

/// <summary>A replica with files on a real disk, in a process that has too many open.</summary>
public sealed class FileHandleTests : ReplicaTest, IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("actorbroker-").FullName;

    private protected override IDataDirectories Directories => new OnDisk(_folder);

    private protected override FileHandles Handles => new(limit: 0);

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task A_fetch_gets_no_records_but_the_offsets_of_groups_are_loaded()
    {
        var replica = await AssignAsync();
        var append = TestAppend.Of(1);
        replica.Tell(append, ActorRefs.NoSender);
        await append.Reply;

        var fetch = TestRead.At(0);
        replica.Tell(fetch, ActorRefs.NoSender);
        Assert.Equal((ErrorCode.None, null), ((await fetch.Reply).Error, fetch.Range));

        var load = TestRead.At(0);
        load.ToLogEnd = true;
        replica.Tell(load, ActorRefs.NoSender);
        Assert.False((await load.Reply).Range!.IsEmpty);
        load.Release();
    }

    private sealed class OnDisk(string folder) : IDataDirectories
    {
        public PartitionLog Open(TopicPartition partition, TopicId topic, LogConfig config) => PartitionLog.Open(
            new LogPlace(new PhysicalFileSystem(), Path.Combine(folder, partition.ToString()), partition, topic),
            config, default, 0, NullLogger.Instance);

        public void Delete(TopicPartition partition, TopicId topic) =>
            Directory.Delete(Path.Combine(folder, partition.ToString()), recursive: true);
    }
}
