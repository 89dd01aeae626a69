using ActorBroker.Journal;
using ActorBroker.Journal.Checkpoints;
using ActorBroker.Journal.Directories;
using ActorBroker.Protocol;
using ActorBroker.Tests.Unit.Journal.Support;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Tests.Unit.Journal.Directories;

/// <summary>A full disk delays the checkpoints of a log until its next record, and does not take the log offline.</summary>
public sealed class FullDirectoryTests : IDisposable
{
    private const string Data = "/data";
    private static readonly TopicPartition Orders = new("orders", 0);

    private readonly FaultyFileSystem _files = new(TimeProvider.System);
    private readonly LogDirectory _directory;

    public FullDirectoryTests() =>
        _directory = LogDirectory.Open(_files, Data, new("cluster-1", new BrokerId(3), new TopicId(77)), NullLogger.Instance);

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
    [InlineData(false)]
    [InlineData(true)]
    public void After_a_truncation_on_a_full_disk_the_checkpoints_are_lowered_before_the_next_record(bool isOpenedAgain)
    {
        var log = OpenWithCheckpoints();
        _files.Fault = path => path.Contains("-offset-checkpoint", StringComparison.Ordinal) ? new IOException("No space", 28) : null;
        var end = log.TruncateTo(new(1), TestBatch.Time);
        if (isOpenedAgain)
        {
            log.Close(clean: true);
            log = OpenLog();
        }
        _files.Fault = null;

        log.AppendMany(1);

        Assert.Equal(end, Checkpointed(OffsetCheckpoint.RecoveryPoint));
        Assert.Equal(end, Checkpointed(OffsetCheckpoint.Replication));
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

    private Offset Checkpointed(string file) => new OffsetCheckpoint(_files, Path.Combine(Data, file)).Read(out _)[Orders];
}
