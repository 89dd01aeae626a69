using ActorBroker.Core.Metadata;
using ActorBroker.Core.Mirroring;
using ActorBroker.Core.Positions;
using ActorBroker.Positions;
using ActorBroker.Protocol;
using static ActorBroker.Positions.PositionMessages;

namespace ActorBroker.Mirroring;

/// <summary>Stores the positions of a source's queues, exchanges, sinks and share groups in this cluster. Thread-safe.</summary>
/// <param name="source">The source's metadata. For a mirror of another cluster, it has only the queues and exchanges.</param>
/// <param name="image">This cluster's metadata from before the positions were read.</param>
internal sealed class MirroredPositions(PositionStore store, MetadataImage source, MetadataImage image)
{
    /// <summary>A coordinator that is being created or loaded isn't worth an operator's attention.</summary>
    private const int Attempts = 25;

    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(200);

    /// <param name="copy">The position's topic in this cluster.</param>
    /// <param name="end">The end of the partition in this cluster.</param>
    /// <exception cref="IOException">The position could not be stored.</exception>
    public async Task StoreAsync(PositionRecord.Snapshot position, MirroredTopic copy, Offset end, CancellationToken cancellation)
    {
        if (CopiedPositions.KeyOf(position.Key, copy.Topic, source, image) is not { } key) return;
        var pages = CopiedPositions.PagesOf(position.Stored.State, position.Last.Lagging, end, source, image);
        for (var i = 0; i < pages.Count; i++)
        {
            var import = new ImportPosition(key, copy.Phase, pages[i].Start, pages[i].Ranges, pages[i].Lagging, IsFirst: i == 0);
            var error = await SendAsync(import, cancellation).ConfigureAwait(false);
            if (error is not ErrorCode.None)
                throw new IOException($"Can't store the position of {PositionOwners.Describe(image, key)}: {error}.");
        }
    }

    private async Task<ErrorCode> SendAsync(ImportPosition import, CancellationToken cancellation)
    {
        for (var attempt = 1; ; attempt++)
        {
            cancellation.ThrowIfCancellationRequested();
            var error = (await store.AskAsync(import, static failure => new PositionWritten(failure)).ConfigureAwait(false)).Error;
            if (error is ErrorCode.None or ErrorCode.MessageTooLarge or ErrorCode.RecordListTooLarge || attempt == Attempts) return error;
            await Task.Delay(RetryDelay, store.Time, cancellation).ConfigureAwait(false);
        }
    }
}
