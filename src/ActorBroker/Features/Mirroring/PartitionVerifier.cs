using ActorBroker.Copying;
using ActorBroker.Core.Mirroring;
using ActorBroker.Mirroring.Source;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Repair;

namespace ActorBroker.Mirroring;

/// <summary>Serves one VerifyMirror request.</summary>
internal static class PartitionVerifier
{
    private const int ReadBytes = 4 << 20;

    /// <summary>No further read begins after this time, so that the response arrives before the client's timeout.</summary>
    private static readonly TimeSpan WorkTime = TimeSpan.FromSeconds(2);

    /// <param name="isSealed">The log has batches of its own at the end, so it may be longer than the source.</param>
    /// <param name="openSource">Opens a new reader of the source.</param>
    public static async Task<VerifyMirrorResponse> VerifyAsync(
        VerifyMirrorRequest request, LocalLog log, bool isSealed, Func<ILogSource> openSource, TimeProvider time)
    {
        try
        {
            if (!isSealed && request.ToOffset.IsNone)
            {
                using var probe = openSource();
                await probe.ReadAsync(Offset.Max(log.HighWatermark, Offset.Zero)).ConfigureAwait(false); // This detects a shorter source.
            }
            using var source = openSource();
            return await CompareAsync(request, log, source, time).ConfigureAwait(false);
        }
        catch (SourceTruncatedException truncated)
        {
            return new(ErrorCode.None, null) { SourceEndOffset = truncated.End, Difference = truncated.Message };
        }
        catch (Exception e) when (SourceCluster.IsFailure(e) || e is RecordFormatException)
        {
            return new(ErrorCode.NetworkException, e.Message);
        }
    }

    private static async Task<VerifyMirrorResponse> CompareAsync(
        VerifyMirrorRequest request, LocalLog log, ILogSource source, TimeProvider time)
    {
        var started = time.GetTimestamp();
        var ownEnd = log.HighWatermark;
        var ownStart = log.LogStart;
        var theirs = (await source.ReadAsync(request.FromOffset).ConfigureAwait(false))!;
        var to = Offset.Min(request.ToOffset.IsNone ? ownEnd : Offset.Min(request.ToOffset, ownEnd), theirs.Committed);
        var response = new VerifyMirrorResponse(ErrorCode.None, null) { ToOffset = to, SourceEndOffset = theirs.Committed };
        if (ownStart > theirs.From)
            return response with { Difference = $"The copy starts at offset {ownStart}, but the source still has offset {theirs.From}." };

        var comparison = new CopyComparison(theirs.From, to, log.IsCompacted);
        while (!comparison.IsDone)
        {
            var ours = await log.ReadAsync(comparison.Next, ReadBytes).ConfigureAwait(false);
            // Retention has overtaken the comparison. The next request begins at the source's new start.
            if (ours.LogStart > comparison.Next || theirs.From > comparison.Next) break;
            comparison.Add(ours.Bytes, theirs.Batches);
            if (comparison.IsDone || time.GetElapsedTime(started) >= WorkTime) break;
            theirs = (await source.ReadAsync(comparison.Next).ConfigureAwait(false))!;
        }
        return response with
        {
            NextOffset = comparison.Next,
            IdenticalBatches = comparison.IdenticalBatches,
            CompactedBatches = comparison.CompactedBatches,
            Difference = comparison.Difference,
        };
    }
}
