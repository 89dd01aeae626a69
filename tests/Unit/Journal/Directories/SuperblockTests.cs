using System.Collections.Immutable;
using ActorBroker.Journal;
using ActorBroker.Journal.Directories;
using ActorBroker.Journal.Files;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Tests.Unit.Journal.Support;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Tests.Unit.Journal.Directories;

public sealed class SuperblockTests
{
    private const string Data = "/data";
    private const string Label = "/data/meta.properties";
    private static readonly string[] Copies = ["/data/superblock.1", "/data/superblock.2"];
    private static readonly DirectoryOwner Owner = new("cluster-1", new BrokerId(3), new TopicId(77));
    private static readonly TopicPartition Orders = new("orders", 0);
    private static readonly TopicId Id = new(42);

    private readonly FaultyFileSystem _files = new(TimeProvider.System);

    [Fact]
    public void The_layout_is_fixed()
    {
        var superblock = new Superblock(new("c", new(3), new(77)))
        {
            Generation = 5,
            ClosedInEpoch = 6,
            MetadataVersion = 10,
            Losses = ImmutableDictionary<LostReplica, short>.Empty.Add(new(new(43), 2), 8),
        }.With(new("t", 1), new(Id, new(1, new(2), new(3), new(4), new(5))) { IsNewerCopy = true, Placement = 7, CopyFolder = "f" });
        var bytes = WireWriter.ToBytes(superblock.Write);
        string[] fields =
        [
            $"{77:X32} 00000003 000163 {5:X16} 01 {6:X16} 000A {7:X16}",
            $"00000001 000174 00000001 {42:X32} 00000001 {2:X16} {3:X16} {4:X16} {5:X16} 01 {7:X16} 000166",
            $"00000001 {43:X32} 00000002 0008",
        ];
        Assert.Equal(string.Concat(fields).Replace(" ", "", StringComparison.Ordinal), Convert.ToHexString(bytes));
        Assert.Equal(bytes, WireWriter.ToBytes(Superblock.Read(bytes).Write));
    }

    [Fact]
    public void It_is_written_only_if_something_has_changed()
    {
        using var directory = Open();
        var log = OpenLog(directory);
        directory.WriteCheckpoints();
        var flushes = _files.Flushes;
        directory.WriteCheckpoints();
        Assert.Equal(flushes, _files.Flushes);

        log.AppendMany(1);
        log.Flush();
        directory.WriteCheckpoints();
        Assert.Equal(1, Saved().Partitions[Orders].Checkpoint.Flushed.Value);
    }

    [Fact]
    public void Creating_and_deleting_empty_partitions_changes_no_file()
    {
        using var directory = Open();
        var changes = 0;
        _files.PowerFails = () => ++changes < 0;
        for (var i = 0; i < 100; i++) directory.OpenLog(new("t", i), Id, LogConfig.Default, TestBatch.Time).Close(clean: true);
        for (var i = 0; i < 50; i++) directory.Delete(new("t", i), Id);
        Assert.Equal(0, changes);

        directory.Close(clean: true);
        using var again = Open();
        Assert.Equal(Enumerable.Range(50, 50), again.Found.Select(found => found.Partition.Partition));
        Assert.True(again.Has(new("t", 50)));
        Assert.DoesNotContain(_files.List(Data), entry => entry.IsDirectory);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void No_flipped_bit_in_one_copy_changes_it(int copy)
    {
        WriteAndStop();
        var expected = Superblock.FileIn(_files, Data).Read();
        for (var bit = 0; bit < 8 * _files.ReadAll(Copies[copy]).Length; bit++)
        {
            _files.FlipBit(Copies[copy], bit);
            Assert.Equal(expected, Superblock.FileIn(_files, Data).Read());
            _files.FlipBit(Copies[copy], bit);
        }
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(1, false)]
    [InlineData(0, true)]
    [InlineData(1, true)]
    public void A_bad_copy_is_repaired_at_the_start_and_while_the_broker_runs(int copy, bool isMissing)
    {
        WriteAndStop();
        Damage(Copies[copy], isMissing);
        using var directory = Open();
        Assert.Equal(7, directory.ClosedInEpoch);
        Assert.Equal(_files.ReadAll(Copies[0]), _files.ReadAll(Copies[1]));

        Damage(Copies[copy], isMissing);
        directory.Superblock.Rewrite();
        _files.CutPower();
        Assert.Equal(_files.ReadAll(Copies[0]), _files.ReadAll(Copies[1]));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Without_both_copies_the_directory_keeps_its_identity_and_records_but_claims_no_clean_stop(bool isMissing)
    {
        WriteAndStop();
        foreach (var copy in Copies) Damage(copy, isMissing);

        using var directory = Open(Owner with { ClusterId = null, NewDirectoryId = new(78) });
        Assert.Equal(new("cluster-1", new(3), new(77)), directory.Identity);
        Assert.Equal(-1, directory.ClosedInEpoch);
        Assert.Equal(Id, Assert.Single(directory.Found).TopicId);
        Assert.Equal(10, OpenLog(directory).ReadAll().Count);
    }

    [Theory]
    [InlineData("version=1\nnode.id=x")]
    [InlineData("#\nversion=0\ncluster.id=cluster-1\nnode.id=3\n")]
    [InlineData("#\nversion=2\ncluster.id=cluster-1\nnode.id=7\n")]
    [InlineData(null)]
    public void A_corrupt_or_missing_label_is_written_again(string? text)
    {
        WriteAndStop();
        var label = _files.ReadAll(Label);
        if (text is null) _files.DeleteFile(Label);
        else _files.WriteAll(Label, System.Text.Encoding.ASCII.GetBytes(text));

        using var directory = Open();
        Assert.Equal(7, directory.ClosedInEpoch);
        Assert.Equal(label, _files.ReadAll(Label));
    }

    [Fact]
    public void A_directory_without_a_superblock_and_with_a_corrupt_label_is_rejected()
    {
        WriteAndStop();
        foreach (var copy in Copies) _files.DeleteFile(copy);
        _files.WriteAll(Label, "version=1\nnode.id=x"u8);
        Assert.Contains("corrupt", Assert.Throws<LogStorageException>(() => Open()).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void After_a_power_cut_at_any_step_of_a_save_it_has_the_old_or_the_new_state()
    {
        for (var seed = 0; seed < 200; seed++)
        {
            using var directory = Open();
            var before = directory.Superblock.Current.Generation;
            var left = seed % 7;
            _files.PowerFails = () => left-- == 0;
            directory.Superblock.Edit(state => state.With(new("t", seed), new(Id, default)) with { Generation = before + 1 });
            directory.Superblock.Save();
            _files.CutPower(new Random(seed));
            Assert.Contains(Saved().Generation, left < 0 ? [before, before + 1] : new[] { before + 1 });
        }
    }

    private static PartitionLog OpenLog(LogDirectory directory) => directory.OpenLog(Orders, Id, LogConfig.Default, TestBatch.Time);

    private void WriteAndStop()
    {
        var directory = Open();
        OpenLog(directory).AppendMany(10);
        directory.Close(clean: true, brokerEpoch: 7);
    }

    private void Damage(string path, bool isMissing)
    {
        if (isMissing) _files.DeleteFile(path);
        else _files.FlipBit(path, 200);
        _files.FlushDirectory(Data);
    }

    private Superblock Saved() => Superblock.Read(Superblock.FileIn(_files, Data).Read());

    private LogDirectory Open(DirectoryOwner? owner = null) => LogDirectory.Open(_files, Data, owner ?? Owner, NullLogger.Instance);
}
