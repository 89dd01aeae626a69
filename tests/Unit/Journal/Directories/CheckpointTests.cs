using System.Text;
using ActorBroker.Journal.Checkpoints;
using ActorBroker.Protocol;

namespace ActorBroker.Tests.Unit.Journal.Directories;

public sealed class CheckpointTests
{
    private const string Path = "/data/recovery-point-offset-checkpoint";

    private readonly FaultyFileSystem _files = new(TimeProvider.System);
    private readonly OffsetCheckpoint _checkpoint;

    public CheckpointTests()
    {
        _files.CreateDirectory("/data");
        _files.FlushDirectory("/");
        _checkpoint = new(_files, Path);
    }

    [Fact]
    public void A_checkpoint_has_Kafkas_format_and_round_trips()
    {
        var offsets = new Dictionary<TopicPartition, Offset> { [new("a.b_c-d", 3)] = new(long.MaxValue), [new("t", 0)] = new(0) };
        _checkpoint.Write(offsets);
        Assert.Matches("^0\n3\na.b_c-d 3 9223372036854775807\nt 0 0\n#crc32c 0 [0-9]+\n$", Encoding.ASCII.GetString(_files.ReadAll(Path)));
        Assert.Equal(offsets, _checkpoint.Read(out var isDamaged));
        Assert.False(isDamaged);
        Assert.False(_files.FileExists(Path + ".tmp"));
    }

    [Fact]
    public void A_checkpoint_without_a_checksum_is_read()
    {
        _files.WriteAll(Path, "0\n1\nt 0 5\n"u8);
        Assert.Equal(5, Assert.Single(_checkpoint.Read(out _)).Value.Value);
    }

    [Fact]
    public void No_flipped_bit_changes_an_offset()
    {
        var orders = new TopicPartition("orders", 1);
        _checkpoint.Write(new Dictionary<TopicPartition, Offset> { [orders] = new(123) });
        for (var bit = 0; bit < 8 * _files.ReadAll(Path).Length; bit++)
        {
            _files.FlipBit(Path, bit);
            var offsets = _checkpoint.Read(out var isDamaged);
            Assert.True(isDamaged || offsets[orders].Value == 123);
            _files.FlipBit(Path, bit);
        }
    }

    [Fact]
    public void A_missing_file_is_an_empty_checkpoint()
    {
        Assert.Empty(_checkpoint.Read(out var isDamaged));
        Assert.False(isDamaged);
    }

    [Theory]
    [InlineData("")]
    [InlineData("0\n")]
    [InlineData("1\n0\n")]
    [InlineData("0\n2\nt 0 5\n")]
    [InlineData("0\n1\nt 0 5\nt 1 5\n")]
    [InlineData("0\n1\nt 0\n")]
    [InlineData("0\n1\nt 0 -5\n")]
    [InlineData("0\n1\nt 0 5")]
    [InlineData("0\n1\nt 0 5x\n")]
    [InlineData("0\n1\nt 9999999999 5\n")]
    public void A_file_in_another_format_is_reported_as_damaged(string text)
    {
        _files.WriteAll(Path, System.Text.Encoding.ASCII.GetBytes(text));
        Assert.Empty(_checkpoint.Read(out var isDamaged));
        Assert.True(isDamaged);
    }

    [Fact]
    public void After_a_power_cut_during_a_write_the_file_has_the_old_or_the_new_offsets()
    {
        for (var seed = 0; seed < 200; seed++)
        {
            var random = new Random(seed);
            _checkpoint.Write(new Dictionary<TopicPartition, Offset> { [new("t", 0)] = new(1) });
            if (random.Next(2) == 0) _files.FailFlush = _ => true;
            try
            {
                _checkpoint.Write(new Dictionary<TopicPartition, Offset> { [new("t", 0)] = new(2), [new("u", 0)] = new(2) });
            }
            catch (IOException)
            {
                // The flush failed, so the power is cut in the middle of the write.
            }
            _files.FailFlush = null;
            _files.CutPower(random);
            var offsets = _checkpoint.Read(out var isDamaged);
            Assert.False(isDamaged);
            Assert.Contains(offsets.Count, new[] { 1, 2 });
        }
    }
}
