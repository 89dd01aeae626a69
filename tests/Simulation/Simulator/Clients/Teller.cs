using System.Globalization;
using System.Text;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Tests.Simulation.Simulator.Clients;

/// <summary>Transfers money between accounts. Each transfer is a transaction with a record in the partitions of both accounts, and with its
/// number as a committed offset. After any failure another teller takes over, and continues after the committed offset. So in the end there
/// must be each transfer up to there, once.</summary>
/// <param name="hasEpochs">Uses transactions of version 2 (KIP-890).</param>
internal sealed class Teller(ClusterClient cluster, Recorder recorder, string name, bool hasEpochs)
{
    /// <summary>Begins the names of the run's own tellers. The administrator commits offsets for their topic too.</summary>
    public const string Prefix = "teller";

    public const string Topic = "bank";
    public const int Accounts = 3;

    private const int TimeoutMs = 2000;
    private const int TransactionTimeoutMs = 8000;

    private static readonly TimeSpan LongRequest = TimeSpan.FromSeconds(10);

    private readonly Coordinator _transactions = new(cluster, CoordinatorType.Transaction);
    private readonly Coordinator _group = new(cluster);
    private readonly int[] _sequences = new int[Accounts];
    private long _id;
    private short _epoch;

    public string Name => name;

    /// <summary>The topic of the accounts.</summary>
    public string Bank { get; init; } = Topic;

    /// <summary>The number of the last committed transfer.</summary>
    public long Committed { get; private set; }

    /// <summary>The offset after the teller's last acknowledged record in each account.</summary>
    public Offset[] AcknowledgedEnds { get; } = new Offset[Accounts];

    public bool IsDone { get; private set; }

    public async Task RunAsync()
    {
        while (!IsDone)
        {
            await cluster.PauseAsync(0.3);
            if (!recorder.HasBegun) continue;
            try
            {
                if (!await TakeOverAsync()) continue;
                while (!recorder.IsEnding && await TransferAsync(Committed + 1)) await cluster.PauseAsync(0.5);
                IsDone = recorder.IsEnding && await TakeOverAsync(); // Aborts what is open.
            }
            catch (IOException)
            {
                _transactions.Drop();
                _group.Drop();
            }
        }
    }

    private async Task<bool> TakeOverAsync()
    {
        if (await _transactions.LinkAsync(name) is not { } link) return false;
        var init = await link.AskAsync(new InitProducerIdRequest(name, TransactionTimeoutMs), 4, LongRequest);
        cluster.Say($"{name}: {init.ErrorCode}, producer {init.ProducerId} in epoch {init.ProducerEpoch}");
        if (init.ErrorCode != ErrorCode.None) return Dropped(_transactions);
        _id = init.ProducerId;
        _epoch = init.ProducerEpoch;
        Array.Clear(_sequences);

        if (await _group.LinkAsync(name) is not { } group) return false;
        var found = await group.AskAsync(new OffsetFetchRequest([new(name, [new(Bank, [0])])], RequireStable: true), 8, LongRequest);
        if (found.Groups[0].ErrorCode != ErrorCode.None) return Dropped(_group);
        var offset = found.Groups[0].Topics[0].Partitions[0];
        if (offset.ErrorCode != ErrorCode.None) return false; // The marker of the last transaction is on its way.
        var committed = Math.Max(offset.CommittedOffset.Value, 0);
        cluster.Say($"{name}: {committed} transfers are committed");
        if (committed < Committed)
            recorder.ViolatedUnlessLost(
                Bank, FormattableString.Invariant($"{name} had committed {Committed} transfers, and now only {committed}"));
        Committed = committed;
        return true;
    }

    private static bool Dropped(Coordinator coordinator)
    {
        coordinator.Drop();
        return false;
    }

    private async Task<bool> TransferAsync(long number)
    {
        var from = cluster.Node.Random.Next(Accounts);
        var to = (from + 1 + cluster.Node.Random.Next(Accounts - 1)) % Accounts;
        if (!hasEpochs && !await AddPartitionsAsync([from, to])) return false;
        if (!await ProduceAsync(from, number, -5) || !await ProduceAsync(to, number, 5)) return false;
        if (!await CommitOffsetAsync(number)) return false;
        return await EndAsync(number, commits: cluster.Node.Random.Next(5) > 0);
    }

    private async Task<bool> AddPartitionsAsync(int[] accounts)
    {
        if (await _transactions.LinkAsync(name) is not { } link) return false;
        var added = await link.AskAsync(
            new AddPartitionsToTxnRequest([new(name, _id, _epoch, [new(Bank, accounts)])]), 3, LongRequest);
        if (added.Results[0].Topics[0].Partitions.Any(each => each.ErrorCode != ErrorCode.None)) return Dropped(_transactions);
        var offsets = await link.AskAsync(new AddOffsetsToTxnRequest(name, _id, _epoch, name), 3, LongRequest);
        return offsets.ErrorCode == ErrorCode.None;
    }

    /// <summary>Sends the record until it is acknowledged, or refused for good.</summary>
    private async Task<bool> ProduceAsync(int account, long number, int amount)
    {
        using var builder = new RecordBatchBuilder(new RecordBatchOptions
        {
            ProducerId = _id,
            ProducerEpoch = _epoch,
            BaseSequence = _sequences[account],
            IsTransactional = true,
        });
        var value = string.Create(CultureInfo.InvariantCulture, $"{name} {number} {amount}");
        var text = Encoding.UTF8.GetBytes(value); // The value is also the key, so compaction keeps all committed transfers.
        builder.Append(cluster.Node.Time.GetUtcNow().ToUnixTimeMilliseconds(), text, text);
        var partition = new TopicPartition(Bank, account);
        var batch = builder.Build();
        for (var attempt = 0; attempt < 5; attempt++)
        {
            if (cluster.TryLeader(partition, out var leader, out _))
            {
                try
                {
                    using var link = await cluster.ConnectAsync(leader);
                    var answer = await link.AskAsync(
                        new ProduceRequest
                        {
                            TransactionalId = name,
                            Acks = -1,
                            TimeoutMs = TimeoutMs,
                            TopicData = [new(Bank, default, [new(account, batch.ToArray())])],
                        },
                        (short)(hasEpochs ? 12 : 11), TimeSpan.FromMilliseconds(TimeoutMs) + ClusterClient.Timeout);
                    var error = answer.Responses[0].PartitionResponses[0].ErrorCode;
                    cluster.Say($"{name}: {error} for transfer {number} in account {account}");
                    if (error == ErrorCode.None)
                    {
                        _sequences[account]++;
                        AcknowledgedEnds[account] = answer.Responses[0].PartitionResponses[0].BaseOffset + 1;
                        return true;
                    }
                    if (error is ErrorCode.InvalidProducerEpoch or ErrorCode.InvalidTxnState or ErrorCode.TransactionAbortable
                        or ErrorCode.InvalidProducerIdMapping) return false;
                }
                catch (IOException)
                {
                    // The leader may have the record. Another attempt with the same sequence is a duplicate then.
                }
            }
            await cluster.RefreshAsync(Bank);
        }
        return false;
    }

    private async Task<bool> CommitOffsetAsync(long number)
    {
        if (await _group.LinkAsync(name) is not { } link) return false;
        var committed = await link.AskAsync(
            new TxnOffsetCommitRequest(name, name, _id, _epoch, [new(Bank, [new(0, new(number), Epoch.None, "")])]),
            (short)(hasEpochs ? 5 : 4), LongRequest);
        var error = committed.Topics[0].Partitions[0].ErrorCode;
        cluster.Say($"{name}: {error} for offset {number}");
        return error == ErrorCode.None || Dropped(_group);
    }

    private async Task<bool> EndAsync(long number, bool commits)
    {
        if (await _transactions.LinkAsync(name) is not { } link) return false;
        var ended = await link.AskAsync(new EndTxnRequest(name, _id, _epoch, commits), (short)(hasEpochs ? 5 : 4), LongRequest);
        cluster.Say($"{name}: {ended.ErrorCode} for the {(commits ? "commit" : "abort")} of transfer {number}");
        if (ended.ErrorCode != ErrorCode.None) return Dropped(_transactions);
        if (commits) Committed = number;
        if (hasEpochs)
        {
            _id = ended.ProducerId;
            _epoch = ended.ProducerEpoch;
            Array.Clear(_sequences);
        }
        return true;
    }
}
