using System.Text;
using ActorBroker.Client;
using ActorBroker.Client.Forwarding;
using ActorBroker.Journal.Directories;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Partitioning;
using ActorBroker.Protocol.Records;
using ActorBroker.Protocol.Records.Compression;
using FsCheck;
using FsCheck.Fluent;

namespace ActorBroker.Tests.Unit.Client.Forwarding;

public sealed class PartitionBatchesTests
{
    private static readonly ForwardedWindow Window =
        new(new(0), new(100), Partitions: 3, KeylessPartition: 1, ProducerId: 7, ProducerEpoch: 4);

    [Fact]
    public void Records_go_to_the_partition_of_their_key_and_the_others_to_one_partition()
    {
        var partitions = PartitionBatches.Of(Local(["a", "b", null, "a", "f", null]), Window, target: null, CompressionCodec.None);
        Assert.Equal((1, 2, 0), (PartitionOf("a"), PartitionOf("b"), PartitionOf("f")));
        Assert.Equal(
            [(0, "f4"), (1, "a0 -2 a3 -5"), (2, "b1")],
            partitions.Select(p => (p.Partition, string.Join(' ', ReadNext(p).Values))).Order());
    }

    [Fact]
    public void A_fixed_partition_gets_all_records() =>
        Assert.Equal(2, Assert.Single(PartitionBatches.Of(Local(["a", "b", null]), Window, target: 2, CompressionCodec.None)).Partition);

    /// <summary>The broker refuses some records for good, and accepts each batch without one of them.</summary>
    [Fact]
    [Trait("Category", "Property")]
    public void Each_record_is_accepted_or_refused_once_and_in_order() => Prop.ForAll(
        Gen.Choose(1, 40).SelectMany(count => Gen.Elements(false, false, true).ArrayOf(count)).ToArbitrary(),
        isBad =>
        {
            using var batches = PartitionBatches.Of(Local(new string?[isBad.Length]), Window, target: 0, CompressionCodec.Lz4).Single();
            List<string> accepted = [], refused = [];
            var nextSequence = 0;
            while (!batches.IsDone)
            {
                var (header, values) = ReadNext(batches);
                Assert.Equal((7, 4, nextSequence), ((int)header.ProducerId, (int)header.ProducerEpoch, header.BaseSequence));
                if (values.Any(value => isBad[int.Parse(value[1..])]))
                {
                    using var record = batches.Refuse();
                    if (record is not null) refused.AddRange(values);
                    continue;
                }
                batches.Accept();
                accepted.AddRange(values);
                nextSequence += values.Length;
            }
            Assert.Equal(Values("-", [.. Enumerable.Range(0, isBad.Length).Where(i => !isBad[i])]), accepted);
            Assert.Equal(Values("-", [.. Enumerable.Range(0, isBad.Length).Where(i => isBad[i])]), refused);
        }).Check(Runs.Of(100));

    [Fact]
    public void Another_producer_starts_at_sequence_0()
    {
        using var batches = PartitionBatches.Of(Local(["a", "b"]), Window, target: 0, CompressionCodec.None).Single();
        Assert.Null(batches.Refuse());
        batches.Accept();
        Assert.Equal(1, ReadNext(batches).Header.BaseSequence);
        batches.ChangeProducer(new(8, 0));
        var header = ReadNext(batches).Header;
        Assert.Equal((8, 0, 0), ((int)header.ProducerId, (int)header.ProducerEpoch, header.BaseSequence));
    }

    [Fact]
    public void A_saved_window_is_read_again_unless_its_file_is_damaged()
    {
        var progress = ForwardingProgress.StartingAt(Offset.Zero) with { Window = Window };
        progress = progress.Next([1, 3]) with { Window = Window };
        var files = new FaultyFileSystem(TimeProvider.System);
        files.CreateDirectory("t-0");
        using var file = new ForwardingFile(files, "t-0", new("t", 0));
        Assert.Null(file.Read());
        file.Write(new byte[1000], flushes: false);
        file.Write(progress.Encode(), flushes: false);
        var read = ForwardingProgress.Decode(file.Read());
        Assert.Equal((Window, 2), (read.Window, read.Behind.Count));
        Assert.Equal(progress.Behind, read.Behind);
        files.FlipBit(Path.Combine("t-0", ForwardingFile.Name), 100);
        Assert.Null(file.Read());
    }

    private static int PartitionOf(string key) => Murmur2.PartitionOf(Encoding.UTF8.GetBytes(key), Window.Partitions);

    private static string[] Values(string key, params int[] indexes) => Array.ConvertAll(indexes, i => $"{key}{i}");

    /// <summary>Batches of two records as in a local log. Each value is the key and the record's index.</summary>
    private static byte[] Local(string?[] keys)
    {
        List<byte> bytes = [];
        for (var i = 0; i < keys.Length; i += 2)
        {
            using var batch = new RecordBatchBuilder(new() { BaseOffset = new(i) });
            for (var j = i; j < Math.Min(i + 2, keys.Length); j++)
                batch.Append(
                    1000 + j, keys[j] is { } key ? Encoding.UTF8.GetBytes(key) : null, Encoding.UTF8.GetBytes($"{keys[j] ?? "-"}{j}"),
                    [new("h", [(byte)j]), new("none", null)]);
            bytes.AddRange(batch.Build());
        }
        return [.. bytes];
    }

    private static (RecordBatchHeader Header, string[] Values) ReadNext(PartitionBatches batches)
    {
        using var encoded = new PooledBuffer();
        batches.Encode(encoded);
        Assert.True(RecordBatchValidator.CheckProduce(encoded.WrittenSpan, out var header).IsNone);
        using var reader = RecordBatchReader.Open(encoded.WrittenSpan, int.MaxValue);
        List<string> values = [];
        foreach (var record in reader)
        {
            var value = Encoding.UTF8.GetString(record.Value);
            values.Add(value);
            Assert.Equal(1000 + int.Parse(value[1..]), record.TimestampMs);
            List<(string, byte[]?)> headers = [];
            foreach (var one in record.Headers) headers.Add((Encoding.UTF8.GetString(one.Key), one.HasValue ? one.Value.ToArray() : null));
            Assert.Equal(["h", "none"], headers.ConvertAll(h => h.Item1));
            Assert.Equal(((byte)int.Parse(value[1..]), true), (headers[0].Item2![0], headers[1].Item2 is null));
        }
        return (header, [.. values]);
    }
}
