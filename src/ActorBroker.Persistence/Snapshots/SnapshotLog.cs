using System.Runtime.InteropServices;
using ActorBroker.Client;
using ActorBroker.Client.Consuming;
using ActorBroker.Persistence.Events;
using ActorBroker.Persistence.Topics;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Persistence.Snapshots;

/// <summary>The snapshots of persistence ids in a compacted topic. Each id has one record with its <see cref="SnapshotCatalog"/>, which
/// conditional appends change. A save adds an entry to the catalog, stores the parts, and then marks the entry as whole. The class is
/// thread-safe.</summary>
internal sealed class SnapshotLog(KeyedTopic topic)
{
    /// <summary>Beside its bytes and the manifest, the batch of a part needs at most this many bytes.</summary>
    private const int PartOverheadBytes = 256;

    private const int TombstoneBytes = 40;

    /// <returns>The newest matching snapshot, or null if there is none.</returns>
    /// <exception cref="UnreadableRecordException">A part is missing.</exception>
    public async Task<(CatalogEntry Entry, Payload Payload)?> LoadAsync(
        string persistenceId, Func<CatalogEntry, bool> matches, CancellationToken cancellation)
    {
        var key = EventLog.KeyOf(persistenceId);
        for (var incomplete = default(CatalogEntry?); ;)
        {
            var (catalog, _) = await ReadCatalogAsync(key, cancellation);
            if (catalog.Where(each => each.IsWhole && matches(each)).Cast<CatalogEntry?>().LastOrDefault() is not { } entry) return null;
            if (entry == incomplete) throw new UnreadableRecordException(persistenceId, entry.SequenceNr, "snapshot");
            if (await ReadPartsAsync(entry, topic.PartitionOf(key), cancellation) is { } payload) return (entry, payload);
            incomplete = entry; // Another node may have deleted the snapshot meanwhile.
        }
    }

    /// <summary>Stores a snapshot. It replaces one with the same sequence number, and the oldest ones above a limit.</summary>
    /// <exception cref="InvalidOperationException">Another node has deleted the snapshot during the save.</exception>
    public async Task SaveAsync(
        string persistenceId, long sequenceNr, DateTime timestamp, Payload payload, int limit, CancellationToken cancellation)
    {
        var key = EventLog.KeyOf(persistenceId);
        var open = await topic.OpenAsync(cancellation);
        var partBytes = Math.Min(open.MaxBatchBytes, 1 << 20) - PartOverheadBytes - (3 * payload.Manifest.Length);
        if (partBytes <= 0) throw new KafkaException(ErrorCode.MessageTooLarge,
            $"max.message.bytes is too low on topic '{topic.Options.Name}'.");
        var parts = Math.Max(1, (int)((payload.Bytes.LongLength + partBytes - 1) / partBytes));
        var entry = new CatalogEntry(sequenceNr, timestamp, Guid.NewGuid(), parts, IsWhole: false);
        await ChangeAsync(key, catalog => SnapshotCatalog.Begin(catalog, entry), cancellation);
        var headers = new List<RecordHeader>();
        payload.AddHeaders(headers);
        for (var part = 0; part < entry.Parts; part++)
        {
            var bytes = payload.Bytes.AsMemory(part * partBytes, Math.Min(partBytes, payload.Bytes.Length - (part * partBytes)));
            await AppendAsync(
                key, Batch(batch => batch.Append(NowMs, entry.KeyOf(part), bytes.Span, CollectionsMarshal.AsSpan(headers))), cancellation);
        }
        var finished = await ChangeAsync(key, catalog => SnapshotCatalog.Finish(catalog, entry, limit), cancellation);
        if (finished.Exists(each => each.Id == entry.Id)) return;
        // The tombstones of that deletion may be older than some parts.
        for (var part = 0; part < parts; part++)
            await AppendAsync(key, Batch(batch => AddTombstones(batch, [entry.KeyOf(part)])), cancellation);
        throw new InvalidOperationException($"Snapshot {sequenceNr} of '{persistenceId}' was deleted while it was being saved.");
    }

    public Task DeleteAsync(string persistenceId, Predicate<CatalogEntry> matches, CancellationToken cancellation) =>
        ChangeAsync(EventLog.KeyOf(persistenceId), catalog => catalog.FindAll(each => !matches(each)), cancellation);

    private long NowMs => topic.ClientOptions.Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Replaces the catalog, and deletes the parts of the snapshots that leave it. As many of their tombstones as fit are in the
    /// catalog's batch, so that a crash leaves no parts behind.</summary>
    /// <param name="change">Changes the catalog. It must be idempotent, because it is applied again if another node was faster or an answer
    /// was lost.</param>
    /// <returns>The new catalog.</returns>
    private async Task<List<CatalogEntry>> ChangeAsync(
        byte[] key, Func<List<CatalogEntry>, List<CatalogEntry>> change, CancellationToken cancellation)
    {
        var open = await topic.OpenAsync(cancellation);
        for (var (refusedAt, refusal) = (-1L, (string?)null); ;)
        {
            var (before, version) = await ReadCatalogAsync(key, cancellation);
            var after = change(before);
            if (after.SequenceEqual(before)) return after;
            if (version == refusedAt) throw new KafkaException(ErrorCode.InvalidRecord, refusal);
            var value = after.Count > 0 ? SnapshotCatalog.Write(after) : null;
            var parts = before.ExceptBy(after.Select(each => each.Id), each => each.Id)
                .SelectMany(gone => Enumerable.Range(0, gone.Parts).Select(gone.KeyOf));
            var perBatch = Math.Max(1, (open.MaxBatchBytes - PartOverheadBytes - key.Length - (value?.Length ?? 0)) / TombstoneBytes);
            var tombstones = parts.Chunk(perBatch).DefaultIfEmpty([]).ToList();
            var catalog = Batch(batch =>
            {
                batch.Append(
                    NowMs, key, value,
                    [Payload.Header(KeyHeaders.SequenceName, version + 1), Payload.Header(KeyHeaders.ExpectedSequenceName, version)]);
                AddTombstones(batch, tombstones[0]);
            });
            refusedAt = version;
            refusal = await open.Writers[topic.PartitionOf(key)].AppendAsync(catalog, cancellation);
            if (refusal is not null) continue;
            foreach (var rest in tombstones.Skip(1)) await AppendAsync(key, Batch(batch => AddTombstones(batch, rest)), cancellation);
            return after;
        }
    }

    private void AddTombstones(RecordBatchBuilder batch, byte[][] keys)
    {
        foreach (var key in keys) batch.Append(NowMs, key, OptionalBytes.Null);
    }

    /// <summary>Appends a batch without a condition to the partition of a catalog. Storing it twice does no harm.</summary>
    private async Task AppendAsync(byte[] catalogKey, byte[] batch, CancellationToken cancellation)
    {
        var writer = (await topic.OpenAsync(cancellation)).Writers[topic.PartitionOf(catalogKey)];
        if (await writer.AppendAsync(batch, cancellation) is { } refusal)
            throw new KafkaException(ErrorCode.InvalidRecord, refusal);
    }

    private async Task<(List<CatalogEntry> Catalog, long Version)> ReadCatalogAsync(byte[] key, CancellationToken cancellation)
    {
        var (payload, version) = await ReadLastAsync(topic.Request(key), cancellation);
        return (payload is null ? [] : SnapshotCatalog.Read(payload.Bytes), version);
    }

    /// <returns>The snapshot's payload, or null if a part is deleted.</returns>
    private async Task<Payload?> ReadPartsAsync(CatalogEntry entry, int partition, CancellationToken cancellation)
    {
        var whole = new MemoryStream();
        var last = default(Payload);
        for (var part = 0; part < entry.Parts; part++)
        {
            (last, _) = await ReadLastAsync(topic.Request(entry.KeyOf(part), partition), cancellation);
            if (last is null || entry.Parts == 1) return last;
            whole.Write(last.Bytes);
        }
        return last is null ? null : last with { Bytes = whole.ToArray() };
    }

    /// <returns>The key's last value, which is null after a tombstone, and its sequence number.</returns>
    private async Task<(Payload? Payload, long Sequence)> ReadLastAsync(ReadKeyRequest request, CancellationToken cancellation)
    {
        var response = await topic.ReadAsync(request with { FromSequence = ReadKeyRequest.LastRecord }, cancellation);
        using var records = KeyReads.Open(request, response);
        return (records.MoveNext() && records.Current.HasValue ? Payload.Read(records.Current) : null, response.LastSequence);
    }

    private static byte[] Batch(Action<RecordBatchBuilder> fill)
    {
        using var batch = new RecordBatchBuilder();
        fill(batch);
        return batch.BuildInPlace().ToArray();
    }
}
