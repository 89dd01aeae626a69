using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Tests.Unit.Journal.Support;

namespace ActorBroker.Tests.Unit.Journal.Integrity;

public sealed class IntermittentReadTests
{
    /// <summary>A large batch is verified in chunks, and then read as a whole. Compaction gives what it reads a new CRC.</summary>
    [Fact]
    public void A_block_that_fails_after_its_batch_was_verified_does_not_reach_the_reader()
    {
        var disk = new TestDisk();
        using var log = disk.Open();
        var batch = TestBatch.Of(1, valueBytes: 600_000);
        log.Append(batch);
        using var reader = new BatchReader(chunkBytes: 1 << 20);

        for (int first = 0, calls = 0; calls >= first; first++)
        {
            calls = 0;
            // The read of a range fails, and then one of its blocks.
            disk.Files.Fault = path => calls++ - first is 0 or 9 ? FaultyFileSystem.InputOutputError(path) : null;
            var position = 0L;
            byte[] read = [];
            var failure = Record.Exception(() => read = reader.Read(log.Segments.Active, ref position, Offset.Zero).ToArray());

            Assert.True(failure is IOException || read.SequenceEqual(batch), $"read {first} has failed: {failure}");
        }
    }
}
