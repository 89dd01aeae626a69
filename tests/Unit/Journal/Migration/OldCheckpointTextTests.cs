using System.Text;
using ActorBroker.Journal.Migration;
using ActorBroker.Protocol;

namespace ActorBroker.Tests.Unit.Journal.Migration;

public sealed class OldCheckpointTextTests
{
    private const string Path = "/data/recovery-point-offset-checkpoint";

    private readonly FaultyFileSystem _files = new(TimeProvider.System);

    public OldCheckpointTextTests() => _files.CreateDirectory("/data");

    [Fact]
    public void A_checkpoint_has_Kafkas_format_and_round_trips()
    {
        var offsets = new Dictionary<TopicPartition, Offset> { [new("a.b_c-d", 3)] = new(long.MaxValue), [new("t", 0)] = new(0) };
        Write(offsets);
        Assert.Matches("^0\n3\na.b_c-d 3 9223372036854775807\nt 0 0\n#crc32c 0 [0-9]+\n$", Encoding.ASCII.GetString(_files.ReadAll(Path)));
        Assert.Equal(offsets, Read());
    }

    [Fact]
    public void A_checkpoint_without_a_checksum_is_read()
    {
        _files.WriteAll(Path, "0\n1\nt 0 5\n"u8);
        Assert.Equal(5, Assert.Single(Read() ?? []).Value.Value);
    }

    [Fact]
    public void No_flipped_bit_changes_an_offset()
    {
        var orders = new TopicPartition("orders", 1);
        Write(new Dictionary<TopicPartition, Offset> { [orders] = new(123) });
        for (var bit = 0; bit < 8 * _files.ReadAll(Path).Length; bit++)
        {
            _files.FlipBit(Path, bit);
            Assert.True(Read() is not { } offsets || offsets[orders].Value == 123);
            _files.FlipBit(Path, bit);
        }
    }

    [Fact]
    public void A_missing_file_has_no_offsets() => Assert.Null(Read());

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
        Assert.Null(Read());
    }

    private Dictionary<TopicPartition, Offset>? Read() => OldCheckpointText.ReadOffsets(_files, Path);

    private void Write(Dictionary<TopicPartition, Offset> offsets) => OldCheckpointText.WriteOffsets(_files, Path, offsets);
}
