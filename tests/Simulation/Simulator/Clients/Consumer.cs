using System.Globalization;
using System.Text;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Simulation.Simulator.Storage;

namespace ActorBroker.Tests.Simulation.Simulator.Clients;

/// <summary>Reads one partition for a group, from the log start or a committed offset on. With a rack it reads from the replica
/// that the leader prefers (KIP-392), until that replica returns an error.</summary>
internal sealed class Consumer(
    ClusterClient cluster, Recorder recorder, string group, TopicPartition partition, Offset from = default,
    Epoch? fromEpoch = null, string? rack = null)
{
    private const short FetchVersion = 12;
    private const int MaxWaitMs = 500;
    private const int MaxBytes = 4096;

    private Link? _link;
    private BrokerId _linked = BrokerId.None;

    private BrokerId _preferred = BrokerId.None;
    private bool _isStopped;

    /// <summary>The next offset to read.</summary>
    public Offset Position { get; private set; } = from;

    /// <summary>The leader epoch of the last record, so that the consumer does not read from an earlier leader (KIP-320). None:
    /// unknown.</summary>
    public Epoch PositionEpoch { get; private set; } = fromEpoch ?? Epoch.None;

    /// <summary>The consumer ignores all records from now on, also those of running fetches.</summary>
    public void Stop()
    {
        _isStopped = true;
        _link?.Dispose();
    }

    public async Task RunAsync()
    {
        while (!_isStopped)
        {
            try
            {
                if (await TryReadAsync()) continue;
            }
            catch (IOException)
            {
                // Handled like other errors: refresh the metadata and retry.
            }
            _preferred = BrokerId.None;
            if (_link is not null && cluster.Node.Random.Next(2) == 0)
            {
                _link.Dispose();
                _link = null;
            }
            await cluster.RefreshAsync(partition.Topic);
        }
    }

    private async Task<bool> TryReadAsync()
    {
        if (!cluster.TryLeader(partition, out var leader, out var epoch)) return false;
        var replica = _preferred.IsNone ? leader : _preferred;
        if (_link is null or { IsClosed: true } || replica != _linked)
        {
            _link?.Dispose();
            _link = null;
            _linked = replica;
            _link = await cluster.ConnectAsync(replica);
            if (_isStopped) _link.Dispose();
        }
        var answer = await _link.AskAsync(
            new FetchRequest
            {
                MaxWaitMs = MaxWaitMs,
                MinBytes = 1,
                MaxBytes = MaxBytes,
                RackId = rack ?? "",
                Topics =
                [
                    new(partition.Topic, default,
                    [
                        new()
                        {
                            Index = partition.Partition, FetchOffset = Position, CurrentLeaderEpoch = epoch, PartitionMaxBytes = MaxBytes,
                        },
                    ]),
                ],
            },
            FetchVersion,
            TimeSpan.FromMilliseconds(MaxWaitMs) + ClusterClient.Timeout);
        if (_isStopped || answer.ErrorCode != ErrorCode.None) return false;
        var (head, records) = answer.Responses[0].Partitions[0];
        if (head.ErrorCode == ErrorCode.None)
        {
            var intact = recorder.Received(partition, replica, records.Span, Position);
            if (intact.Count == 0 && !records.IsEmpty) return false;
            Take(intact, head.HighWatermark);
            Prefer(head.PreferredReadReplica);
            return true;
        }
        if (!_preferred.IsNone) return false; // A follower may be behind or removed, so the leader decides.
        if (head.ErrorCode == ErrorCode.OffsetOutOfRange && (IsDeleted(head) || recorder.Oracle?.LedgerOf(partition).HasLost == true))
        {
            // Deleted records were consumed by another member: this one has lost the partition, but has not received the rebalance yet.
            Position = Offset.Max(head.LogStartOffset, Offset.Zero);
            PositionEpoch = epoch;
            return true;
        }
        if (head.ErrorCode == ErrorCode.OffsetOutOfRange)
            recorder.Violations.Add(string.Create(CultureInfo.InvariantCulture,
                $"a consumer of {partition} read up to {Position}, and broker {leader} (epoch {epoch}) says that this is out of range"));
        return false;
    }

    private bool IsDeleted(in FetchResponse.PartitionHead head) =>
        Position < head.LogStartOffset && head.LogStartOffset <= recorder.DeletedBefore(partition);

    /// <summary>Sometimes the consumer returns to the leader, which may prefer another follower then.</summary>
    private void Prefer(BrokerId replica)
    {
        if (!replica.IsNone) cluster.Say($"reads {partition} from broker {replica} from offset {Position} on");
        if (!replica.IsNone) _preferred = replica;
        else if (!_preferred.IsNone && cluster.Node.Random.Next(40) == 0) _preferred = BrokerId.None;
    }

    private void Take(List<RawBatch> batches, Offset highWatermark)
    {
        foreach (var slice in batches)
        {
            using var batch = RecordBatchReader.Open(slice.Bytes, maxDecompressedBytes: 1 << 20);
            foreach (var record in batch)
            {
                if (record.Offset < Position) continue; // The first batch may start before the position.
                if (record.Offset >= highWatermark)
                    recorder.Violations.Add(
                        $"broker {_linked} gave offset {record.Offset} of {partition} out, with its high watermark at {highWatermark}");
                if (!_preferred.IsNone) recorder.FollowerReads++;
                recorder.Consumed(group, partition, record.Offset, Encoding.UTF8.GetString(record.Value));
                PositionEpoch = slice.Header.LeaderEpoch;
            }
            Position = Offset.Max(Position, slice.Header.NextOffset);
        }
    }
}
