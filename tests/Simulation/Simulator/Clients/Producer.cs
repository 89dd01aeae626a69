using System.Globalization;
using System.Text;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Tests.Simulation.Simulator.Clients;

/// <summary>Idempotent producers to one partition with acks=all, one after the other. Each has up to five batches in flight, and
/// retries each until it is acknowledged.</summary>
/// <param name="hasOrder">The partition must have the records in the order of sending. False: if a clock jumps, delayed records have
/// another one.</param>
internal sealed class Producer(ClusterClient cluster, Recorder recorder, string name, TopicPartition partition, bool hasOrder = true)
{
    private const short ProduceVersion = 12, InitVersion = 4;
    private const int MaxInFlight = 5;
    private const int TimeoutMs = 2000;

    /// <summary>The number of batches of each producer.</summary>
    private const int Batches = 12;

    private readonly List<Batch> _unacknowledged = [];
    private Link? _link;
    private BrokerId _linked = BrokerId.None;
    private long _id;
    private short _epoch;
    private int _nextSequence;
    private int _records;
    private int _lives;
    private int _batchesLeft;

    /// <param name="Later">The number of batches that the producer makes after this one.</param>
    private sealed record Batch(int Sequence, byte[] Bytes, (string Key, string? Value)[] Records, int[] Attempts, int Later)
    {
        public Task<ProduceResponse>? Answer { get; set; }
    }

    public bool IsDone { get; private set; }

    /// <summary>If it is set, the table chooses and checks the records instead of the recorder, because compaction removes some.</summary>
    public KeyValueTable? Table { get; init; }

    /// <summary>Returns the ID of each successive producer, counting from 0. If it is null, the cluster assigns the IDs.</summary>
    public Func<int, long>? IdOf { get; init; }

    /// <summary>The topic has just been promoted, so a leader with older metadata may still reject writes.</summary>
    public bool FollowsPromotion { get; init; }

    /// <summary>The IDs of the producers so far.</summary>
    public List<long> UsedIds { get; } = [];

    /// <summary>A leader recognizes only a producer's last five batches as duplicates. So acknowledged batches count too, if they follow
    /// one without an answer.</summary>
    private bool HasRoom => _unacknowledged is not [var oldest, ..] || oldest.Later - _batchesLeft + 1 < MaxInFlight;

    private string Key => string.Create(CultureInfo.InvariantCulture, $"{name}.{_lives}");

    public async Task RunAsync()
    {
        var nextAt = cluster.Node.World.Now;
        while (!recorder.IsEnding || _unacknowledged.Count > 0)
        {
            if (_batchesLeft == 0 && _unacknowledged.Count == 0) await InitAsync();
            while (!recorder.IsEnding && _batchesLeft > 0 && HasRoom && cluster.Node.World.Now >= nextAt)
            {
                _unacknowledged.Add(Next());
                nextAt = cluster.Node.World.Now
                    + TimeSpan.FromMilliseconds(cluster.Node.Random.Next(10) < 4 ? 0 : cluster.Node.Random.Next(1500));
            }
            if (_unacknowledged.Count == 0) await cluster.PauseAsync(0.2);
            else if (!await TrySendAsync()) await cluster.RefreshAsync(partition.Topic);
        }
        _link?.Dispose();
        IsDone = true;
    }

    private async Task InitAsync()
    {
        if (IdOf is not null)
        {
            Begin(IdOf(_lives), epoch: 0);
            return;
        }
        while (true)
        {
            try
            {
                using var link = await cluster.ConnectAnyAsync();
                var answer = await link.AskAsync(new InitProducerIdRequest(null, int.MaxValue), InitVersion, TimeSpan.FromSeconds(20));
                if (answer.ErrorCode == ErrorCode.None)
                {
                    Begin(answer.ProducerId, answer.ProducerEpoch);
                    return;
                }
            }
            catch (IOException)
            {
                // The next request goes to another broker.
            }
            await cluster.PauseAsync(0.3);
        }
    }

    private void Begin(long id, short epoch)
    {
        _id = id;
        _epoch = epoch;
        _nextSequence = 0;
        _batchesLeft = Batches;
        _lives++;
        UsedIds.Add(id);
    }

    private Batch Next()
    {
        _batchesLeft--;
        var count = 1 + cluster.Node.Random.Next(3);
        var attempts = new int[Table is null ? count : 0];
        var records = new (string Key, string? Value)[count];
        using var builder = new RecordBatchBuilder(new RecordBatchOptions
        {
            ProducerId = _id,
            ProducerEpoch = _epoch,
            BaseSequence = _nextSequence,
        });
        for (var i = 0; i < count; i++)
        {
            var (key, value) = Table?.Next(name, _records, cluster.Node.Random) ?? Unique();
            records[i] = (key, value);
            _records++;
            if (Table is null) attempts[i] = recorder.Sending(key, value!);
            builder.Append(
                cluster.Node.Time.GetUtcNow().ToUnixTimeMilliseconds(), Encoding.UTF8.GetBytes(key),
                value is null ? default : (OptionalBytes)Encoding.UTF8.GetBytes(value));
        }
        var batch = new Batch(_nextSequence, builder.Build(), records, attempts, _batchesLeft);
        _nextSequence += count;
        return batch;
    }

    private (string Key, string? Value) Unique()
    {
        var value = string.Create(CultureInfo.InvariantCulture, $"{name}-{partition.Partition}-{_records}");
        return (hasOrder ? Key : value, value);
    }

    /// <summary>Sends batches that are not in flight, and waits for the oldest response; after an error for all
    /// responses.</summary>
    private async Task<bool> TrySendAsync()
    {
        try
        {
            if (!cluster.TryLeader(partition, out var leader, out _)) return false;
            if (_link is null or { IsClosed: true } || leader != _linked)
            {
                DropLink();
                _linked = leader;
                _link = await cluster.ConnectAsync(leader);
                cluster.Say($"{name}: connected to {leader} as leader of {partition}");
            }
            foreach (var batch in _unacknowledged) batch.Answer ??= SendAsync(_link, partition, batch.Bytes);
            var oldest = _unacknowledged[0];
            if (Take(oldest, await oldest.Answer!, isOldest: true)) return true;
            foreach (var batch in _unacknowledged.ToArray())
                if (batch != oldest) Take(batch, await batch.Answer!, isOldest: false);
            foreach (var batch in _unacknowledged) batch.Answer = null;
            if (cluster.Node.Random.Next(2) == 0) DropLink();
            return false;
        }
        catch (IOException)
        {
            DropLink();
            return false;
        }
    }

    private void DropLink()
    {
        _link?.Dispose();
        _link = null;
        foreach (var batch in _unacknowledged)
        {
            if (batch.Answer is not null) _ = batch.Answer.ContinueWith(
                static t => t.Exception, CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
            batch.Answer = null;
        }
    }

    public static Task<ProduceResponse> SendAsync(Link link, TopicPartition partition, byte[] batch) => link.AskAsync(
        new ProduceRequest
        {
            Acks = -1,
            TimeoutMs = TimeoutMs,
            TopicData = [new(partition.Topic, default, [new(partition.Partition, batch.ToArray())])],
        },
        ProduceVersion,
        TimeSpan.FromMilliseconds(TimeoutMs) + ClusterClient.Timeout);

    private bool Take(Batch batch, ProduceResponse answer, bool isOldest)
    {
        var part = answer.Responses[0].PartitionResponses[0];
        cluster.Say($"{Key}: {part.ErrorCode} for sequence {batch.Sequence} of {partition}, offset {part.BaseOffset}");
        switch (part.ErrorCode)
        {
            case ErrorCode.None or ErrorCode.DuplicateSequenceNumber:
                var known = part.ErrorCode == ErrorCode.None && part.BaseOffset.Value >= 0;
                for (var i = 0; i < batch.Attempts.Length; i++)
                    recorder.Acknowledged(batch.Attempts[i], partition, known ? part.BaseOffset + i : Offset.None);
                if (known) Table?.Acknowledged(part.BaseOffset, batch.Records);
                _unacknowledged.Remove(batch);
                return true;
            case ErrorCode.OutOfOrderSequenceNumber or ErrorCode.UnknownProducerId when isOldest && recorder.HasLost(partition.Topic):
                // The leader has lost earlier batches of this producer, so the next one takes over.
                DropLink();
                _unacknowledged.Clear();
                _batchesLeft = 0;
                return true;
            case ErrorCode.UnknownProducerId when recorder.HasLost(partition.Topic):
            case ErrorCode.OutOfOrderSequenceNumber when !isOldest:
            case ErrorCode.InvalidTopicException when FollowsPromotion:
            case ErrorCode.NotLeaderOrFollower or ErrorCode.NotEnoughReplicas or ErrorCode.NotEnoughReplicasAfterAppend
                or ErrorCode.RequestTimedOut or ErrorCode.UnknownTopicOrPartition or ErrorCode.KafkaStorageError
                or ErrorCode.LeaderNotAvailable:
                return false;
            default:
                recorder.Violations.Add(string.Create(CultureInfo.InvariantCulture,
                    $"producer {Key} got {part.ErrorCode} for sequence {batch.Sequence} of {partition}, all before it acknowledged"));
                return false;
        }
    }
}
