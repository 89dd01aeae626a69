using ActorBroker.Journal.Files;
using ActorBroker.Journal.Segments;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Journal.Keys;

/// <summary>Finds keys in a <see cref="PartitionLog"/> by the indexes of its segments, on any thread that may wait for the disk.</summary>
internal static class KeyReading
{
    /// <summary>Returns whether <see cref="IndexKeys"/> has work. It does not touch the disk.</summary>
    /// <param name="onlyNewest">Looks only at the segments that an append changes.</param>
    public static bool KeysAreBehind(this PartitionLog log, bool onlyNewest) => Behind(log.Segments, onlyNewest) is not null;

    /// <summary>Does a short step of the work that the next search would have to do.</summary>
    /// <param name="before">Records from this offset on do not matter, so that a caller need not keep up with producers. With null all
    /// records matter.</param>
    /// <param name="maxEntries">The index writes its entries to disk when it has this many in memory, or an amount of its own choice if
    /// that is lower.</param>
    /// <returns>False if there was no work, or if the log has changed meanwhile.</returns>
    /// <exception cref="IOException">The disk fails or is full, or a batch is damaged.</exception>
    public static bool IndexKeys(this PartitionLog log, Offset? before = null, int maxEntries = int.MaxValue) =>
        UnlessChanged(log, segments =>
        {
            var segment = Behind(segments, onlyNewest: false, before);
            segment?.Keys.MaxEntries = Math.Min(maxEntries, SegmentKeys.MaxTableEntries);
            segment?.Keys.Advance(segment == segments.Active);
            return segment;
        }) is not null;

    /// <summary>Returns the number of entries that the index has in memory. It does not touch the disk.</summary>
    public static int KeysInMemory(this PartitionLog log) => log.Segments.Active.Keys.Entries;

    /// <summary>Changes whenever retention or compaction has removed records, and with them perhaps a key's last sequence number.</summary>
    public static (Offset Start, object Segments) KeysVersion(this PartitionLog log) => (log.LogStartOffset, log.Segments);

    /// <summary>Returns the last sequence number of each key in all written records, committed or not. The number is 0 if the key has
    /// none.</summary>
    /// <returns>Null if the log has changed meanwhile. The caller must ask again.</returns>
    /// <exception cref="IOException">The disk fails, or a batch is damaged.</exception>
    public static long[]? LastSequences(this PartitionLog log, UInt128[] keys) => UnlessChanged(log, segments => Array.ConvertAll(
        keys, key => new KeySearch(segments, key, log.LogStartOffset, log.LogEndOffset).StateDownTo(long.MaxValue, out _).Last));

    /// <summary>Answers a request for the records of a key before an offset.</summary>
    /// <returns>Null if the log has changed meanwhile, or its transaction indexes must be rebuilt. The caller must ask again.</returns>
    /// <inheritdoc cref="LastSequences" path="/exception"/>
    public static ReadKeyResponse? ReadKey(this PartitionLog log, ReadKeyRequest request, Offset end) => UnlessChanged(log, segments =>
    {
        var wasStale = log.Damage.IsStale;
        using var read = new KeyRead(log, segments, request, log.LogStartOffset, end);
        // Like a fetch, the reader waits until it is known which transactions were aborted.
        try
        {
            var response = read.Run();
            return read.HasUsedTransactionIndexes && (wasStale || log.Damage.IsStale) ? null : response;
        }
        catch (LogStorageException e) when (e.Path.EndsWith(SegmentName.Aborts, StringComparison.Ordinal) && log.Damage.IsStale)
        {
            return null;
        }
    });

    private static LogSegment? Behind(SegmentList segments, bool onlyNewest, Offset? before = null)
    {
        for (var i = segments.Count - 1; i >= (onlyNewest ? Math.Max(segments.Count - 2, 0) : 0); i--)
        {
            var keys = segments.All[i].Keys;
            if (keys.IsBehind(i == segments.Count - 1) && (before is null || keys.Reached < before)) return segments.All[i];
        }
        return null;
    }

    /// <summary>Retention, compaction and truncation remove segments while other threads read them. That is no failure of the
    /// disk.</summary>
    private static T? UnlessChanged<T>(PartitionLog log, Func<SegmentList, T?> read)
        where T : class
    {
        var truncations = log.Truncations;
        var segments = log.Segments;
        segments.Of(log.LogStartOffset).Keys.LogStart = log.LogStartOffset;
        try
        {
            return read(segments);
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException
            && (log.IsClosed || log.Truncations != truncations || segments.All.Any(segment => segment.LogFile.IsDeleted)))
        {
            return null;
        }
        catch (RecordFormatException e)
        {
            throw new LogStorageException(LogStorageFailure.Corrupt, log.Directory,
                $"{log.Directory} contains a corrupt batch: {e.Message}", e);
        }
    }
}
