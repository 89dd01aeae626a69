using ActorBroker.Journal;
using ActorBroker.Journal.Directories;
using ActorBroker.Protocol;
using ActorBroker.Tests.Unit.Journal.Support;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Tests.Unit.Journal.Directories;

/// <summary>A full disk delays the checkpoints, and takes neither a log nor its directory offline.</summary>
public sealed class FullDirectoryTests : IDisposable
{
    private const string Data = "/data";
    private static readonly TopicPartition Orders = new("orders", 0);
    private static readonly DirectoryOwner Owner = new("cluster-1", new BrokerId(3), new TopicId(77));

    private readonly FaultyFileSystem _files = new(TimeProvider.System);
    private readonly LogDirectory _directory;

    public FullDirectoryTests() => _directory = LogDirectory.Open(_files, Data, Owner, NullLogger.Instance);

    public void Dispose() => _directory.Dispose();

    [Fact]
    public void A_closed_log_is_opened_again_on_a_full_disk()
    {
        var log = OpenWithCheckpoints();
        log.Close(clean: true);
        _files.FreeBytes = 0;

        Assert.Equal(log.LogEndOffset, OpenLog().LogEndOffset);
    }

    [Fact]
    public void An_abandoned_log_is_opened_again_on_a_full_disk()
    {
        var log = OpenWithCheckpoints();
        log.Abandon();
        _files.FreeBytes = 0;

        Assert.Equal(log.LogEndOffset, OpenLog().LogEndOffset);
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void A_directory_is_opened_on_a_full_disk(bool wasClosedCleanly, bool copiesOnWrite)
    {
        var log = OpenWithCheckpoints();
        _directory.Close(wasClosedCleanly);
        _files.FreeBytes = 0;
        _files.Watch = call =>
        {
            if (copiesOnWrite && call.Kind == FileCallKind.Write) throw new IOException("No space", 28);
        };

        using var again = LogDirectory.Open(_files, Data, Owner, NullLogger.Instance);
        Assert.Equal(log.LogEndOffset, again.OpenLog(Orders, new(42), LogConfig.Default, TestBatch.Time).LogEndOffset);
        _files.Watch = null;
        again.WriteCheckpoints();
        Assert.Null(Superblock.Read(Superblock.FileIn(_files, Data).Read()).ClosedInEpoch);
    }

    private PartitionLog OpenLog() => _directory.OpenLog(Orders, new(42), LogConfig.Default, TestBatch.Time);

    private PartitionLog OpenWithCheckpoints()
    {
        var log = OpenLog();
        log.AppendMany(3);
        log.Flush();
        log.HighWatermark = log.LogEndOffset;
        _directory.WriteCheckpoints();
        return log;
    }
}
