using System.Buffers.Binary;
using ActorBroker.Core.Groups.Records;
using ActorBroker.Journal;
using ActorBroker.Journal.Files;
using ActorBroker.Journal.Producers;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Server.Commands;
using ActorBroker.Tests.Broker.Server.Support;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorBroker.Tests.Broker.Server.Commands;

public sealed class LogDumpTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("actorbroker-dump-").FullName;

    [Fact]
    public async Task The_batches_of_a_segment_are_shown_and_on_request_their_records()
    {
        var file = Write(".log", [.. Batch(5, CompressionCodec.None, "one", "two"), .. Batch(7, CompressionCodec.Zstd, "three")]);

        var (exit, io) = await TestIo.RunAsync("", "log", "dump", file);
        Assert.Equal(ExitCode.Ok, exit);
        Assert.Equal(3, io.Lines.Length);
        Assert.Contains("baseOffset: 5 lastOffset: 6 count: 2", io.Lines[1], StringComparison.Ordinal);
        Assert.Contains("compresscodec: zstd", io.Lines[2], StringComparison.Ordinal);
        Assert.Contains("isvalid: true", io.Lines[2], StringComparison.Ordinal);

        (_, io) = await TestIo.RunAsync("", "log", "dump", "--files", file, "--deep-iteration", "--print-data-log");
        Assert.Contains(
            "| offset: 7 CreateTime: 1000 keySize: 3 valueSize: 5 sequence: -1 headerKeys: [h] key: key payload: three",
            io.Lines[^1],
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Damaged_and_incomplete_batches_are_shown_and_the_command_exits_with_1()
    {
        byte[] bytes = [.. Batch(0, CompressionCodec.None, "one"), .. Batch(1, CompressionCodec.None, "two")];
        bytes[70] ^= 1;
        var (exit, io) = await TestIo.RunAsync("", "log", "dump", Write(".log", [.. bytes, 1, 2, 3]), "--json");
        Assert.Equal(ExitCode.Failed, exit);
        Assert.Contains("\"isvalid\":false", io.Lines[0], StringComparison.Ordinal);
        Assert.Contains("\"isvalid\":true", io.Lines[1], StringComparison.Ordinal);
        Assert.Contains("the batch is incomplete", io.Lines[2], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Files_before_a_missing_one_are_shown()
    {
        var file = Write(".log", Batch(5, CompressionCodec.None, "one"));
        var (exit, io) = await TestIo.RunAsync("", "log", "dump", file, file + ".missing");
        Assert.Equal(ExitCode.Usage, exit);
        Assert.Contains("no such file", io.Error, StringComparison.Ordinal);
        Assert.Equal(2, io.Lines.Length);
        Assert.Contains("baseOffset: 5", io.Lines[1], StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_folder_is_named_as_such()
    {
        var (exit, io) = await TestIo.RunAsync("", "log", "dump", _folder);
        Assert.Equal(ExitCode.Usage, exit);
        Assert.Contains($"'{_folder}' is a directory", io.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Committed_offsets_are_decoded()
    {
        using var builder = new RecordBatchBuilder();
        var committed = new CommittedOffset(new(42), Epoch.None, "note", DateTimeOffset.UnixEpoch);
        var (key, value) = OffsetsRecordCodec.Write(new OffsetsRecord.OffsetCommitted("g", new("t", 3), committed));
        builder.Append(1, key, value);
        var (exit, io) = await TestIo.RunAsync("", "log", "dump", Write(".log", builder.Build()), "--offsets-decoder");
        Assert.Equal(ExitCode.Ok, exit);
        Assert.Contains("key: offset_commit::group=g,partition=t-3 payload: offset=42", io.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Records_of_consumer_groups_are_decoded()
    {
        using var builder = new RecordBatchBuilder();
        var topic = new TopicId(1);
        var member = new ConsumerMemberMetadata(null, "r", "c", "/h", ["t", "u"], null, TimeSpan.FromSeconds(60), "range", null);
        var current = new CurrentAssignment(7, 6, ConsumerMemberState.Stable, [new(topic, [0, 2])], []);
        OffsetsRecord[] records =
        [
            new OffsetsRecord.ConsumerGroupStored("g", 7), new OffsetsRecord.ConsumerMemberStored("g", "m", member),
            new OffsetsRecord.TargetEpochStored("g", 7), new OffsetsRecord.TargetStored("g", "m", [new(topic, [0])]),
            new OffsetsRecord.CurrentAssignmentStored("g", "m", current),
            new OffsetsRecord.ConsumerRecordDeleted("g", ConsumerRecordKind.Member, "m"),
            new OffsetsRecord.HistoryStored("g", [new(DateTimeOffset.UnixEpoch, 7, 2, ["a joined", "b left"])]),
            new OffsetsRecord.HistoryDeleted("g"),
        ];
        foreach (var record in records)
        {
            var (key, value) = OffsetsRecordCodec.Write(record);
            builder.Append(1, key, value);
        }
        var (exit, io) = await TestIo.RunAsync("", "log", "dump", Write(".log", builder.Build()), "--offsets-decoder");
        Assert.Equal(ExitCode.Ok, exit);
        string[] shown =
        [
            "key: consumer_group::group=g payload: epoch=7",
            "key: consumer_group_member::group=g,member=m payload: instance=,rack=r,clientId=c,clientHost=/h,topics=[t,u]",
            "key: consumer_group_target_epoch::group=g payload: epoch=7",
            $"key: consumer_group_target::group=g,member=m payload: [{topic}:0]",
            $"key: consumer_group_current_assignment::group=g,member=m "
            + $"payload: epoch=7,previousEpoch=6,state=Stable,assigned=[{topic}:0+2]",
            "key: consumer_group_member::group=g,member=m payload: <DELETE>",
            "key: group_history::group=g payload: [at=1970-01-01T00:00:00.0000000+00:00,generation=7,members=2,reasons=[a joined; b left]]",
            "key: group_history::group=g payload: <DELETE>",
        ];
        Assert.All(shown, line => Assert.Contains(line, io.Out, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Frames_are_checked_against_the_segment()
    {
        var frames = Path.Combine(WriteLog(), new string('0', 20) + ".frames");
        var (exit, io) = await TestIo.RunAsync("", "log", "dump", frames);
        Assert.Equal(ExitCode.Ok, exit);
        Assert.Matches("^offset: 0 nextOffset: 2 position: 0 size: [0-9]+ batches: 2 leaderEpoch: 3 ", io.Lines[1]);
        Assert.Equal(2, io.Lines.Length);

        using (var segment = File.OpenHandle(Path.ChangeExtension(frames, ".log"), access: FileAccess.Write))
            RandomAccess.Write(segment, new byte[] { 64 }, fileOffset: 7); // No CRC of Kafka's covers the offset.
        (exit, io) = await TestIo.RunAsync("", "log", "dump", frames);
        Assert.Equal(ExitCode.Failed, exit);
        Assert.Contains("mismatch: offsets 0 to 0 are corrupt", io.Out, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("00000000000000000002.producers", "producerId: 7 producerEpoch: 1")]
    [InlineData("00000000000000000000.aborts", "producerId: 7 firstOffset: 0 lastOffset: 1 lastStableOffset: 2")]
    [InlineData("manifest.2", "leaderEpoch: 3 startOffset: 0")]
    public async Task The_other_files_of_a_partition_are_shown_unless_they_are_corrupt(string name, string shown)
    {
        var file = Path.Combine(WriteLog(), name);
        var (exit, io) = await TestIo.RunAsync("", "log", "dump", file);
        Assert.Equal(ExitCode.Ok, exit);
        Assert.Contains(shown, io.Out, StringComparison.Ordinal);

        using (var corrupt = File.OpenHandle(file, access: FileAccess.Write))
            RandomAccess.Write(corrupt, new byte[] { 255 }, fileOffset: 12);
        (exit, io) = await TestIo.RunAsync("", "log", "dump", file);
        Assert.Equal(ExitCode.Failed, exit);
        Assert.Contains("corrupt", io.Out, StringComparison.Ordinal);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    /// <returns>The folder of a log with an aborted transaction.</returns>
    private string WriteLog()
    {
        var place = new LogPlace(PhysicalFileSystem.Instance, Path.Combine(_folder, "orders-0"), new("orders", 0), new(1));
        using var log = PartitionLog.Open(place, LogConfig.Default, default, nowMs: 1000, NullLogger.Instance);
        using var record = new RecordBatchBuilder(new() { ProducerId = 7, ProducerEpoch = 1, BaseSequence = 0, IsTransactional = true });
        record.Append(1000, default, "value"u8.ToArray());
        foreach (var batch in (byte[][])[record.Build(), new ControlRecord(ControlRecordType.Abort, 0).ToBatch(1000, 7, 1)])
        {
            RecordBatchHeader.TryRead(batch, out var header);
            log.Append(batch, header, new(3), nowMs: 1000);
        }
        log.Close(clean: true);
        return place.Directory;
    }

    private string Write(string suffix, byte[] bytes)
    {
        var file = Path.Combine(_folder, new string('0', 20) + suffix);
        File.WriteAllBytes(file, bytes);
        return file;
    }

    private static byte[] Batch(long offset, CompressionCodec codec, params string[] values)
    {
        using var builder = new RecordBatchBuilder(new() { BaseOffset = new(offset), Codec = codec });
        foreach (var value in values)
            builder.Append(1000, "key"u8.ToArray(), System.Text.Encoding.UTF8.GetBytes(value), [new("h", null)]);
        return builder.Build();
    }
}
