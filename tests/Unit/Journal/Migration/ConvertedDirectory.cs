using ActorBroker.Journal;
using ActorBroker.Journal.Directories;
using ActorBroker.Journal.Migration;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Unit.Journal.Compaction;
using ActorBroker.Tests.Unit.Journal.Support;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Tests.Unit.Journal.Migration;

/// <summary>A small data directory with every kind of log, which a downgrade can bring into the old format. <c>Broker/StoredData</c> and
/// <c>Interop/UpgradeTests</c> check that this is the format of the real releases.</summary>
internal sealed class ConvertedDirectory
{
    public const string Data = "/data";
    public const int AbortingProducer = 7;

    /// <summary>Has one record in each batch, two epochs, and deleted records. It has an aborted, a committed and an open
    /// transaction.</summary>
    public static readonly TopicPartition Orders = new("orders", 0);

    /// <summary>Is compacted: its first segment has batches of 3 KB at every fourth offset.</summary>
    public static readonly TopicPartition Table = new("table", 0);
    public static readonly TopicId Id = new(42);

    private static readonly DirectoryOwner Owner = new("cluster-1", new BrokerId(3), new TopicId(77));
    private static readonly LogConfig Plain = new() { SegmentBytes = 500 };
    private static readonly LogConfig Compacted = new() { SegmentBytes = 30_000, CleanupCompact = true, MinCleanableDirtyRatio = 0 };

    public ConvertedDirectory()
    {
        var directory = Open();
        directory.Superblock.Edit(state => state with { Generation = 5, Losses = state.Losses.Add(new(Id, 1), 8) });
        WriteOrders(OpenLog(directory, Orders));
        WriteTable(OpenLog(directory, Table));
        using (var progress = new ForwardingFile(Files, FolderOf(Orders), Orders)) progress.Write([1, 2, 3], flushes: true);
        directory.Close(clean: true, brokerEpoch: 9);
        Content = Describe();
        Files.Sync();
    }

    public FaultyFileSystem Files { get; } = new(TimeProvider.System);

    /// <summary>What <see cref="Describe"/> returned before any conversion.</summary>
    public string Content { get; }

    public static ConvertedDirectory Old()
    {
        var old = new ConvertedDirectory();
        old.Downgrade();
        old.Files.Sync();
        return old;
    }

    public static string FolderOf(TopicPartition partition) => Path.Combine(Data, partition.ToString());

    public static string PathOf(TopicPartition partition, long offset, string suffix = SegmentName.Log) =>
        Path.Combine(FolderOf(partition), SegmentName.Of(new Offset(offset), suffix));

    public static PartitionLog OpenLog(LogDirectory directory, TopicPartition partition) =>
        directory.OpenLog(partition, Id, partition == Table ? Compacted : Plain, TestBatch.Time);

    public LogDirectory Open() => LogDirectory.Open(Files, Data, Owner, NullLogger.Instance);

    public void Downgrade()
    {
        using var downgrade = DirectoryDowngrade.Open(Files, Data, NullLogger.Instance);
        downgrade.Prepare(TestBatch.Time);
        downgrade.Commit();
    }

    /// <summary>The paths of all files.</summary>
    public List<string> Paths(string folder = Data) =>
    [
        .. Files.List(folder).OrderBy(entry => entry.Name, StringComparer.Ordinal)
            .SelectMany(entry => entry.IsDirectory ? Paths(Path.Combine(folder, entry.Name)) : [Path.Combine(folder, entry.Name)]),
    ];

    /// <summary>Opens the directory, and returns everything that a conversion must keep.</summary>
    public string Describe()
    {
        var directory = Open();
        var state = directory.Superblock.Current;
        using var progress = new ForwardingFile(Files, FolderOf(Orders), Orders);
        string[] lines =
        [
            $"{state.Identity} {state.Generation} {string.Join(' ', state.Losses)} {Convert.ToHexString(progress.Read() ?? [])}",
            .. directory.Found.Where(found => found.HasFolder).Select(found => $"{found} {Describe(OpenLog(directory, found.Partition))}"),
        ];
        directory.Close(clean: true, directory.ClosedInEpoch);
        return string.Join('\n', lines);
    }

    public static string Describe(PartitionLog log) => string.Join(
        '\n',
        $"{log.LogStartOffset}-{log.LogEndOffset} {log.HighWatermark} {log.FirstOpenTransaction} {log.Compaction.CleanedUpTo}",
        $"{log.Damage.LostTail} {string.Join(' ', log.Damage.Ranges)} {string.Join(' ', log.Epochs.Entries)}",
        string.Join(' ', log.Producers.ToSnapshot().Select(entry => entry with { TimestampMs = 0 })),
        Committed(log));

    /// <summary>Describes the batches and aborted transactions that a read_committed consumer gets.</summary>
    public static string Committed(PartitionLog log)
    {
        var batches = WithRecords(log).Select(batch => $"{TestBatch.Header(batch).BaseOffset}:{Crc32C.Compute(batch):x}");
        var aborts = log.Segments.All.SelectMany(segment => segment.Aborts?.Intact() ?? []).Select(abort => abort.Transaction);
        return $"{string.Join(' ', batches)} {string.Join(' ', aborts)}";
    }

    public static List<byte[]> WithRecords(PartitionLog log) => log.ReadAll().FindAll(batch => TestBatch.Header(batch).RecordCount > 0);

    public static byte[] Transactional(long producer) => CompactionKit.Batch(
        new RecordBatchOptions { ProducerId = producer, ProducerEpoch = 3, BaseSequence = 0, IsTransactional = true }, ("k", "v"));

    public static byte[] Marker(long producer, ControlRecordType type) =>
        new ControlRecord(type, 1).ToBatch(TestBatch.Time, producer, producerEpoch: 3);

    private static void WriteOrders(PartitionLog log)
    {
        log.Append(TestBatch.Idempotent(producerId: 6, epoch: 0, sequence: 0)); // Only snapshots remember this producer.
        log.AppendMany(7);
        log.Append(Transactional(AbortingProducer));
        log.Append(Transactional(8));
        for (var i = 0; i < 4; i++) log.Append(TestBatch.Of(1), epoch: 2);
        log.Append(Marker(AbortingProducer, ControlRecordType.Abort), epoch: 2);
        log.Append(Marker(8, ControlRecordType.Commit), epoch: 2);
        log.Append(Transactional(9), epoch: 2);
        for (var i = 0; i < 3; i++) log.Append(TestBatch.Of(1), epoch: 2);
        log.Commit();
        log.AdvanceLogStart(new(7), TestBatch.Time);
    }

    private static void WriteTable(PartitionLog log)
    {
        for (var i = 0; i < 40; i++) log.Append(CompactionKit.Batch(i % 4 == 0 ? ($"{i}", new string('v', 3000)) : ("hot", "v")));
        log.Commit();
        Assert.True(log.Compact());
    }
}
