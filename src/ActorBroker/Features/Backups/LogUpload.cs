using ActorBroker.Copying;
using ActorBroker.Core.Backups;
using ActorBroker.Core.Configs;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Records;
using static ActorBroker.Backups.BackupMessages;

namespace ActorBroker.Backups;

/// <summary>Serves one <see cref="UploadLog"/> on the partition's leader. It reads the next segment while the last one is being
/// uploaded.</summary>
internal sealed class LogUpload(UploadLog request, LocalLog log, BackupEnvironment environment, CancellationToken stopped)
{
    /// <summary>No further segment is started after this time.</summary>
    public static readonly TimeSpan WorkTime = TimeSpan.FromSeconds(10);

    private const int SegmentBytes = 4 << 20;

    private static readonly TimeSpan CommitCheckInterval = TimeSpan.FromMilliseconds(20);

    private readonly long _started = environment.Time.GetTimestamp();

    /// <summary>The chain as far as its segments are durable.</summary>
    private SegmentChain _stored = request.Chain;
    private long _storedBytes;

    private bool HasTime => environment.Time.GetElapsedTime(_started) < WorkTime;

    /// <summary>The bounds leave out what the former chain knows to be deleted, but this log may have other records there.</summary>
    private Offset OwnStart => Offset.Min(request.Bounds.Start, log.LogStart);

    public async Task<LogUploaded> RunAsync()
    {
        try
        {
            var store = await environment.Stores.OpenAsync(request.Url).ConfigureAwait(false);
            await store.CheckSharedAsync(environment.Image.ClusterId, stopped).ConfigureAwait(false);
            await WaitForCommitAsync().ConfigureAwait(false);
            if (!await IsContinuedAsync(_stored).ConfigureAwait(false)) _stored = NewChain(OwnStart);
            _stored = _stored with { LeaderEpoch = log.LeaderEpoch };
            await UploadAsync(store).ConfigureAwait(false);
            return new(_stored, _storedBytes, Problem: null);
        }
        catch (Exception e) when (BackupStore.IsFailure(e))
        {
            return new(_stored, _storedBytes, e.Message);
        }
    }

    /// <summary>The reads that follow succeed only in the same leader epoch, so they find the records that were committed.</summary>
    private async Task WaitForCommitAsync()
    {
        if (log.LeaderEpoch != request.Bounds.LeaderEpoch) throw new IOException("The partition has a new leader.");
        while (log.HighWatermark < request.Bounds.End)
        {
            if (!HasTime) throw new IOException("Its latest records are not committed, because too few replicas are in sync.");
            await Task.Delay(CommitCheckInterval, environment.Time, stopped).ConfigureAwait(false);
        }
    }

    /// <summary>False if retention has overtaken the chain, or an unclean election may have replaced some of its records.</summary>
    private async Task<bool> IsContinuedAsync(SegmentChain chain)
    {
        if (chain.End < OwnStart || chain.End > request.Bounds.End) return false;
        if (chain.LeaderEpoch == log.LeaderEpoch) return true;
        if (chain.LastBatch == BatchIdentity.None || chain.End <= request.Bounds.Start) return false;
        var read = await log.ReadAsync(chain.LastBatch.BaseOffset, maxBytes: 1).ConfigureAwait(false);
        return RecordBatchHeader.TryRead(read.Bytes.Span, out var last) && BatchIdentity.Of(last) == chain.LastBatch;
    }

    private async Task UploadAsync(BackupStore store)
    {
        var chain = _stored;
        var bytes = 0L;
        var upload = Task.CompletedTask;
        try
        {
            while (chain.End < request.Bounds.End && bytes < request.MaxBytes && (bytes == 0 || HasTime))
            {
                var read = await log.ReadAsync(chain.End, Math.Min(request.MaxBytes, SegmentBytes)).ConfigureAwait(false);
                await upload.ConfigureAwait(false);
                var content = SegmentContent.Of(read.Bytes, chain.End, read.Next, request.Bounds.End);
                if (read.LogStart > chain.End || (content.HasHoles && MayLackTombstones(chain)))
                {
                    _stored = NewChain(read.LogStart);
                    return;
                }
                if (content.HasHoles) chain = chain with { CompleteFrom = read.LogEnd };
                if (content.HasHoles && log.IsQueue) chain = chain with { CompleteAfterRound = request.Round };
                chain = chain.Add(content, out var segment);
                bytes += content.Batches.Length;
                upload = PutAsync(store, chain, segment, content.Batches);
            }
        }
        finally
        {
            await upload.ConfigureAwait(false);
        }
    }

    private async Task PutAsync(BackupStore store, SegmentChain chain, StoredSegment segment, ReadOnlyMemory<byte> batches)
    {
        if (chain.Segments == 1) await store.AddLogAsync(request.Bounds.Log, stopped).ConfigureAwait(false);
        await store.PutSegmentAsync(request.Bounds.Log, segment, batches, stopped).ConfigureAwait(false);
        _stored = chain;
        _storedBytes += batches.Length;
    }

    /// <summary>True if compaction may have removed tombstones or markers that records in the chain need. A chain from this round is
    /// accepted regardless, and <see cref="RoundUploads"/> reports the risk.</summary>
    /// <remarks>The chain's time is from the coordinator's clock. If this broker's is far behind, the chain's age is unknown.</remarks>
    private bool MayLackTombstones(SegmentChain chain)
    {
        var options = environment.Parts.Options;
        var topic = new TopicSettings(log.Partition.Topic, environment.Image, options.Id, options.Settings);
        return log.HasTombstones && chain.Generation != request.Round && chain.Segments > 0
            && Math.Abs(environment.NowMs - chain.CurrentAtMs) > TopicConfigs.DeleteRetentionMs.Of(topic);
    }

    private SegmentChain NewChain(Offset start) =>
        SegmentChain.Begin(request.Round, start, environment.NowMs) with { LeaderEpoch = log.LeaderEpoch };
}
