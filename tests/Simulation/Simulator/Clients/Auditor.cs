using System.Globalization;
using System.Text;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;
using ActorBroker.Tests.Simulation.Simulator.Oracle;
using ActorBroker.Tests.Simulation.Simulator.Storage;

namespace ActorBroker.Tests.Simulation.Simulator.Clients;

/// <summary>Reads all accounts with isolation level read_committed after the tellers have ended, and compares them with the committed
/// transfers.</summary>
internal sealed class Auditor(ClusterClient cluster, Recorder recorder, IReadOnlyList<Teller> tellers)
{
    private const short FetchVersion = 12;

    /// <summary>The topic of the accounts.</summary>
    public string Bank { get; init; } = Teller.Topic;

    public bool IsDone { get; private set; }

    public async Task RunAsync()
    {
        while (!recorder.IsEnding || tellers.Any(teller => !teller.IsDone)) await cluster.PauseAsync(1);
        var transfers = new List<string>();
        for (var account = 0; account < Teller.Accounts; account++) await ReadAsync(new(Bank, account), transfers);
        foreach (var teller in tellers)
        {
            var found = transfers.Where(each => each.StartsWith($"{teller.Name} ", StringComparison.Ordinal)).Order(StringComparer.Ordinal);
            var expected = Enumerable.Range(1, (int)teller.Committed)
                .SelectMany(number => new[] { Transfer(teller, number, -5), Transfer(teller, number, 5) }).Order(StringComparer.Ordinal);
            if (found.SequenceEqual(expected)) continue;
            var missing = expected.Except(found).Take(3);
            var surplus = found.GroupBy(each => each).Where(each => each.Count() > 1 || !expected.Contains(each.Key))
                .Select(each => each.Key).Take(3);
            recorder.ViolatedUnlessLost(
                Bank,
                $"{teller.Name} committed {teller.Committed} transfers; missing: {string.Join(", ", missing)}; "
                + $"surplus: {string.Join(", ", surplus)}");
        }
        cluster.Say($"the auditor found {transfers.Count} records");
        IsDone = true;
    }

    private static string Transfer(Teller teller, int number, int amount) =>
        string.Create(CultureInfo.InvariantCulture, $"{teller.Name} {number} {amount}");

    private async Task ReadAsync(TopicPartition account, List<string> transfers)
    {
        var position = Offset.Zero;
        // The broker may have become a follower, or may have restarted. Then its high watermark is below acknowledged records.
        var acknowledged = tellers.Max(teller => teller.AcknowledgedEnds[account.Partition]);
        while (true)
        {
            try
            {
                if (cluster.TryLeader(account, out var leader, out _))
                {
                    using var link = await cluster.ConnectAsync(leader);
                    var answer = await link.AskAsync(RequestFor(account, position), FetchVersion, ClusterClient.Timeout);
                    var (head, records) = answer.Responses[0].Partitions[0];
                    if (head.ErrorCode == ErrorCode.None)
                    {
                        var intact = recorder.Received(account, leader, records.Span, position, head.AbortedTransactions);
                        position = Take(intact, head.AbortedTransactions!, position, transfers);
                        if (position == head.HighWatermark && position >= recorder.Surviving(account, acknowledged)) return;
                        if (intact.Count > 0) continue;
                    }
                }
            }
            catch (IOException)
            {
                // The next leader is asked.
            }
            await cluster.RefreshAsync(account.Topic); // Also waits for the end of a transaction.
        }
    }

    private static FetchRequest RequestFor(TopicPartition account, Offset position) => new()
    {
        MaxWaitMs = 100,
        MinBytes = 1,
        MaxBytes = 4096,
        IsolationLevel = IsolationLevel.ReadCommitted,
        Topics = [new(account.Topic, default, [new() { Index = account.Partition, FetchOffset = position, PartitionMaxBytes = 4096 }])],
    };

    /// <returns>The next offset to read.</returns>
    private static Offset Take(List<RawBatch> batches, FetchResponse.AbortedTransaction[] aborted, Offset position, List<string> transfers)
    {
        foreach (var delivered in FetchJudge.Delivered(batches, aborted))
        {
            using var batch = RecordBatchReader.Open(delivered.Bytes, maxDecompressedBytes: 1 << 20);
            foreach (var record in batch)
                if (record.Offset >= position) transfers.Add(Encoding.UTF8.GetString(record.Value));
        }
        return batches is [.., var last] ? last.Header.NextOffset : position;
    }
}
