using System.Collections.Immutable;
using System.Text;
using ActorBroker.Client;
using ActorBroker.Client.Connections;
using ActorBroker.Client.Consuming;
using ActorBroker.Modules;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.SchemaRegistry.State;
using Microsoft.Extensions.Logging;

namespace ActorBroker.SchemaRegistry.Storage;

/// <summary>Reads and appends to the first partition of the registry's topic, as an ordinary client of its leader.</summary>
internal sealed class RegistryLog(KafkaClient client, RegistryTopic topic, BrokerParts parts) : IRegistryLog
{
    private const int FetchBytes = 4 << 20;

    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(10);

    private readonly TopicPartition _partition = new(topic.Name, 0);
    private readonly ILogger _log = parts.LogOf<RegistryLog>();

    /// <summary>How far a failed catch-up got, so that a large log doesn't have to be read in one attempt. Null after a success.</summary>
    private Snapshot? _progress;

    /// <remarks>Only a broker without a cluster can be sure. In a cluster, even the leader's high watermark lags after an
    /// election.</remarks>
    public bool IsComplete(Snapshot snapshot) => !parts.Options.Cluster.IsClustered
        && (parts.Metadata.Current.Topic(topic.Name) is not { } known
            || (known.Id == snapshot.Topic && parts.Replicas.TryFind(known.Id, _partition.Partition, out var replica)
                && replica.HighWatermark == snapshot.End));

    public async Task<Snapshot> CatchUpAsync(Snapshot from, CancellationToken cancellation)
    {
        var snapshot = await ReadToEndAsync(_progress ?? from, cancellation).ConfigureAwait(false);
        _progress = null;
        return snapshot;
    }

    private async Task<Snapshot> ReadToEndAsync(Snapshot from, CancellationToken cancellation)
    {
        if (!await topic.ExistsAsync(cancellation).ConfigureAwait(false)) return Restart(from, TopicId.None, Offset.Zero);
        var (id, leader) = await LocateAsync(cancellation).ConfigureAwait(false);
        var snapshot = id == from.Topic ? from : Restart(from, id, Offset.Zero);

        // Unlike Fetch, ListOffsets fails until a new leader's high watermark includes everything that its predecessor acknowledged.
        var ends = await OffsetQueries.AtLeaderAsync(
            client, leader, [new(_partition, OffsetQueries.Latest)], cancellation, needsConfirmedLeader: true).ConfigureAwait(false);
        var end = ends.Single().Answer;
        KafkaException.ThrowIfError(end.ErrorCode);
        var connection = await client.BrokerAsync(leader, Purpose.General, cancellation).ConfigureAwait(false);
        for (var hasRestarted = false; ;)
        {
            var (head, records) = await FetchAsync(connection, snapshot, FetchBytes, TimeSpan.Zero, cancellation).ConfigureAwait(false);
            if ((head.ErrorCode is ErrorCode.OffsetOutOfRange || head.DivergingEpoch is not null) && !hasRestarted)
            {
                snapshot = Restart(snapshot, id, await StartAsync(leader, cancellation).ConfigureAwait(false));
                hasRestarted = true;
                continue;
            }
            KafkaException.ThrowIfError(head.ErrorCode);
            var before = snapshot.End;
            snapshot = Apply(snapshot, records.Span);
            if (snapshot.End >= end.Offset) return snapshot;
            _progress = snapshot;
            if (snapshot.End == before) throw new IOException($"The leader returned no records at offset {before} of {_partition}.");
        }
    }

    public async Task WaitForChangeAsync(Snapshot known, CancellationToken cancellation)
    {
        if (known.Topic.IsNone)
        {
            for (var image = parts.Metadata.Current; image.Topic(topic.Name) is null; image = parts.Metadata.Current)
                await parts.Metadata.WhenAtLeastAsync(image.Version + 1).WaitAsync(cancellation).ConfigureAwait(false);
            return;
        }
        var connection = await client.BrokerAsync(client.Metadata.LeaderOf(_partition), Purpose.Fetch, cancellation).ConfigureAwait(false);
        await FetchAsync(connection, known, maxBytes: 1, MaxWait, cancellation).ConfigureAwait(false);
    }

    public async Task<bool> TryAppendAsync(Snapshot expected, ImmutableArray<RegistryRecord> records, CancellationToken cancellation)
    {
        await topic.EnsureWritableAsync(cancellation).ConfigureAwait(false);
        if (expected.Topic.IsNone) return false;
        var connection =
            await client.BrokerAsync(client.Metadata.LeaderOf(_partition), Purpose.Produce, cancellation).ConfigureAwait(false);

        // A leader that hasn't learned of the topic's kind yet lacks its key index, and would ignore the condition.
        var known = await connection.SendAsync(new MetadataRequest { Topics = [new(topic.Name)], IncludeKinds = true }, cancellation)
            .ConfigureAwait(false);
        if (known.Topics is not [{ Kind: TopicKind.Schemas }]) return false;

        var request = new ProduceRequest
        {
            Acks = -1,
            TimeoutMs = (int)client.Options.RequestTimeout.TotalMilliseconds,
            TopicData = [new(topic.Name, expected.Topic, [new(_partition.Partition, BatchOf(records, expected.End))])],
            AsOwner = true,
        };
        var response = await connection.SendAsync(request, cancellation, timeout: 2 * client.Options.RequestTimeout).ConfigureAwait(false);
        var result = response.Responses[0].PartitionResponses[0];
        if (result.ErrorCode is ErrorCode.InvalidRecord) return false;
        KafkaException.ThrowIfError(result.ErrorCode, result.ErrorMessage);
        return true;
    }

    private async Task<(TopicId Id, BrokerId Leader)> LocateAsync(CancellationToken cancellation)
    {
        var metadata = await client.RefreshAsync([topic.Name], cancellation).ConfigureAwait(false);
        var id = metadata.RequireTopic(topic.Name).TopicId;
        var leader = metadata.LeaderOf(_partition);
        return leader.IsNone ? throw new KafkaException(ErrorCode.LeaderNotAvailable, $"{_partition} has no leader.") : (id, leader);
    }

    private async Task<Offset> StartAsync(BrokerId leader, CancellationToken cancellation)
    {
        var starts = await OffsetQueries.AtLeaderAsync(client, leader, [new(_partition, OffsetQueries.Earliest)], cancellation)
            .ConfigureAwait(false);
        var start = starts.Single().Answer;
        KafkaException.ThrowIfError(start.ErrorCode);
        return start.Offset;
    }

    /// <summary>If records were lost or their topic was deleted, the IDs that this broker has seen in them stay in use.</summary>
    private Snapshot Restart(Snapshot outdated, TopicId id, Offset start)
    {
        if (outdated.End > Offset.Zero) Log.Reloading(_log, topic.Name);
        return new(RegistryState.Empty with { HighestId = outdated.State.HighestId }, id, start, Epoch.None);
    }

    private async Task<FetchResponse.Partition> FetchAsync(
        BrokerConnection connection, Snapshot from, int maxBytes, TimeSpan maxWait, CancellationToken cancellation)
    {
        var partition = new FetchRequest.Partition
        {
            Index = _partition.Partition,
            FetchOffset = from.End,
            LastFetchedEpoch = from.Epoch,
            PartitionMaxBytes = maxBytes,
        };
        var request = new FetchRequest
        {
            MaxWaitMs = (int)maxWait.TotalMilliseconds,
            MinBytes = 1,
            Topics = [new(topic.Name, from.Topic, [partition])],
        };
        var response = await connection.SendAsync(request, cancellation, timeout: maxWait + client.Options.RequestTimeout)
            .ConfigureAwait(false);
        KafkaException.ThrowIfError(response.ErrorCode);
        return response.Responses is [{ Partitions: [var result] }]
            ? result
            : throw new IOException($"Reading {_partition} was throttled.");
    }

    private Snapshot Apply(Snapshot snapshot, ReadOnlySpan<byte> batches)
    {
        var (state, id, end, epoch) = snapshot;
        foreach (var batch in new RecordBatches(batches))
        {
            // Skipping a corrupt batch could free its IDs, so the registry waits for the repair.
            if (RecordBatchValidator.CheckStored(batch.Bytes, out var header) is { IsNone: false } corrupt)
                throw new KafkaException(ErrorCode.CorruptMessage, $"Offset {end} of {_partition} is corrupt: {corrupt.Message}");
            if (header.NextOffset <= end) continue;
            if (header.ResetsProducers) state = state with { Losses = RegistryState.Copied };
            else if (!header.Attributes.IsControl) state = Apply(state, batch.Bytes, end);
            end = header.NextOffset;
            epoch = header.LeaderEpoch;
        }
        return new(state, id, end, epoch);
    }

    private RegistryState Apply(RegistryState state, ReadOnlySpan<byte> batch, Offset from)
    {
        using var records = RecordBatchReader.Open(batch, TopicRecordRules.Default.MaxDecompressedBytes);
        foreach (var record in records)
        {
            try
            {
                if (record.Offset >= from && RecordCodec.Decode(record.Key, record.Value) is { } decoded) state = state.Apply(decoded);
            }
            catch (FormatException e)
            {
                Log.Skipped(_log, record.Offset, topic.Name, e.Message);
                state = state with { HighestId = Math.Max(state.HighestId, RecordCodec.IdIn(record.Value)) };
            }
        }
        return state;
    }

    private byte[] BatchOf(ImmutableArray<RegistryRecord> records, Offset expected)
    {
        var nowMs = parts.Environment.Time.GetUtcNow().ToUnixTimeMilliseconds();
        RecordHeader[] condition = [new(KeyHeaders.ExpectedOffsetName, Encoding.UTF8.GetBytes($"{expected.Value}"))];
        using var batch = new RecordBatchBuilder();
        foreach (var (key, value) in records.Select(RecordCodec.Encode))
            batch.Append(nowMs, key, value, batch.RecordCount == 0 ? condition : []);
        return batch.Build();
    }
}
