using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Tests.Actors.Replicas;

/// <summary>A coordinator's replay ends at an empty read, so the replica must not answer with one while it has further records.</summary>
public sealed class ReplayReadTests : ReplicaTest
{
    [Fact]
    public async Task A_last_batch_with_a_lowered_offset_fails_the_read()
    {
        var replica = await AssignAsync();
        var first = await Append(replica, TestAppend.Of(1));
        await Append(replica, TestAppend.Of(1));
        var segment = Path.Combine(Logs.Opened.Single().Directory, SegmentName.Of(Offset.Zero, SegmentName.Log));
        var lowestByteOfSecondOffset = first.Header.TotalBytes + RecordBatchHeader.LengthAt - 1;
        Logs.Disk.FlipBit(segment, 8 * lowestByteOfSecondOffset);

        var read = TestRead.At(1);
        read.ToLogEnd = true;
        await Read(replica, read);

        Assert.Equal(ErrorCode.KafkaStorageError, read.Error);
        Assert.True(read.IsDamaged);
    }
}
