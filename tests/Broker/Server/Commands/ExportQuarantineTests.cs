using System.Buffers.Binary;
using System.Text;
using System.Text.Json;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using ActorBroker.Server.Commands;
using ActorBroker.Tests.Broker.Server.Support;

namespace ActorBroker.Tests.Broker.Server.Commands;

public sealed class ExportQuarantineTests : IDisposable
{
    private readonly string _data = Directory.CreateTempSubdirectory("actorbroker-quarantine-").FullName;

    [Fact]
    public async Task Without_a_topic_the_quarantines_are_listed()
    {
        Write("t-1", 5, Batch(5), Batch(6));
        Write("t-1", 7, Batch(7));
        Directory.CreateDirectory(Path.Combine(_data, "t-0"));
        var bytes = 3 * Batch(5).Length;

        var (exit, io) = await RunAsync("--json");

        Assert.Equal(ExitCode.Ok, exit);
        Assert.Equal(
            $$"""[{"topic":"t","partition":1,"time":"1970-01-01T00:00:02.000Z","firstOffset":5,"lastOffset":7,"bytes":{{bytes}}}]""",
            io.Out.Trim());
        Assert.Equal(ExitCode.Failed, (await RunAsync("t", "--partition", "0")).Exit);
    }

    [Fact]
    public async Task A_folder_that_is_not_a_data_directory_is_rejected()
    {
        Assert.Equal(2, (await RunAsync()).Exit);
        File.WriteAllText(Path.Combine(_data, "meta.properties"), "");
        Assert.Equal(0, (await RunAsync()).Exit);
    }

    [Fact]
    public async Task Records_are_exported_as_consume_prints_them()
    {
        Write("t-0", 5, Batch(5));
        Write("t-1", 8, Batch(8));
        Write("other-0", 9, Batch(9));

        Assert.Equal(["Offset:5\tv5", "Offset:8\tv8"], (await RunAsync("t", "--property", "print.offset=true")).Io.Lines);
        var (exit, io) = await RunAsync("t", "--partition", "1", "--json");
        Assert.Equal(ExitCode.Ok, exit);
        Assert.Equal("/w==", io.Json.GetProperty("keyBase64").GetString());
        Assert.Equal("v8", io.Json.GetProperty("value").GetString());
        Assert.Equal(1000, io.Json.GetProperty("timestamp").GetInt64());
        Assert.Equal("h", io.Json.GetProperty("headers")[0].GetProperty("key").GetString());
    }

    [Fact]
    public async Task Records_of_aborted_and_undecided_transactions_are_marked()
    {
        Write("t-0", 0, Batch(0, producer: 1), Batch(1, producer: 2), Marker(2, 1, ControlRecordType.Abort), Batch(3, producer: 1));
        Write("t-0", 4, Marker(4, 1, ControlRecordType.Commit), Batch(5));

        Assert.Equal(["Transaction:aborted\tv0", "Transaction:undecided\tv1", "v3", "v5"], (await RunAsync("t")).Io.Lines);
        var (_, io) = await RunAsync("t", "--json");
        Assert.Equal(
            ["aborted", "undecided", "committed", "none"],
            io.Lines.Select(line => JsonElement.Parse(line).TryGetProperty("transaction", out var outcome) ? $"{outcome}" : "none"));
    }

    [Fact]
    public async Task A_corrupt_batch_is_skipped_and_a_later_marker_does_not_decide_earlier_records()
    {
        var corrupt = Marker(1, 1, ControlRecordType.Abort);
        corrupt[8] = 0x7f; // The length.
        Write("t-0", 0, Batch(0, producer: 1), corrupt, Batch(2, producer: 1), Marker(3, 1, ControlRecordType.Commit));

        var (exit, io) = await RunAsync("t");

        Assert.Equal(ExitCode.Failed, exit);
        Assert.Equal(["Transaction:undecided\tv0", "v2"], io.Lines);
        Assert.Contains($"Skipped corrupt data at position {Batch(0).Length}", io.Error, StringComparison.Ordinal);
    }

    public void Dispose() => Directory.Delete(_data, recursive: true);

    private Task<(int Exit, TestIo Io)> RunAsync(params string[] args) =>
        TestIo.RunAsync("", ["log", "export-quarantine", "--data", _data, .. args]);

    private void Write(string partition, long offset, params byte[][] batches)
    {
        var folder = Directory.CreateDirectory(Path.Combine(_data, partition, "quarantine", "2000")).FullName;
        File.WriteAllBytes(
            Path.Combine(folder, SegmentName.Of(new Offset(offset), SegmentName.Log)), [.. batches.SelectMany(batch => batch)]);
    }

    private static byte[] Batch(long offset, long producer = -1)
    {
        using var builder = new RecordBatchBuilder(
            new() { BaseOffset = new(offset), ProducerId = producer, IsTransactional = producer >= 0 });
        builder.Append(1000, new byte[] { 0xff }, Encoding.UTF8.GetBytes($"v{offset}"), [new("h", null)]);
        return builder.Build();
    }

    private static byte[] Marker(long offset, long producer, ControlRecordType type)
    {
        var batch = new ControlRecord(type, 0).ToBatch(1000, producer, 0);
        BinaryPrimitives.WriteInt64BigEndian(batch, offset);
        return batch;
    }
}
