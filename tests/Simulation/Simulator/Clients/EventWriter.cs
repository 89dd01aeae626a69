using System.Globalization;
using System.Text;
using ActorBroker.Protocol;
using ActorBroker.Protocol.Kafka;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Tests.Simulation.Simulator.Clients;

/// <summary>What all <see cref="EventWriter"/>s have seen of the topic with a key index.</summary>
internal sealed class EventHistory
{
    /// <summary>The value of each key and sequence number that was acknowledged or read. It must never change.</summary>
    public Dictionary<(string Key, long Sequence), string> Values { get; } = [];

    public HashSet<string> Refused { get; } = [];

    public long HighestOf(string key) => Values.Keys.Where(each => each.Key == key).Select(each => each.Sequence).DefaultIfEmpty().Max();
}

/// <summary>Competes with other writers for the next sequence number of a few keys, as two persistent actors with one id would. It reads a
/// key, appends under the condition that nothing has changed, and sometimes deletes older events.</summary>
internal sealed class EventWriter(ClusterClient cluster, Recorder recorder, EventHistory history, string name)
{
    public const string Topic = "events";

    private const short ProduceVersion = 9;
    private const int KeptEvents = 3;

    private static readonly TopicPartition Partition = new(Topic, 0);
    private static readonly string[] Keys = ["a", "b", "c"];

    private int _attempts;
    private BrokerId _leader;

    public bool IsDone { get; private set; }

    public async Task RunAsync()
    {
        while (!recorder.IsEnding) await AtLeaderAsync(link => WriteAsync(link, Keys[cluster.Node.Random.Next(Keys.Length)]));
        // A leader that was deposed may still serve older records for a moment.
        foreach (var key in Keys)
            for (var (highest, found) = (history.HighestOf(key), -1L); found < highest && !recorder.HasLost(Topic);)
                await AtLeaderAsync(async link => (found = await ReadAsync(link, key) ?? -1) >= highest);
        IsDone = true;
    }

    private async Task AtLeaderAsync(Func<Link, Task<bool>> act)
    {
        await cluster.PauseAsync(0.3);
        try
        {
            if (cluster.TryLeader(Partition, out _leader, out _))
            {
                using var link = await cluster.ConnectAsync(_leader);
                if (await act(link)) return;
            }
        }
        catch (IOException)
        {
            // The outcome is unknown, and the next read shows it.
        }
        await cluster.RefreshAsync(Topic);
    }

    private async Task<bool> WriteAsync(Link link, string key)
    {
        if (await ReadAsync(link, key) is not { } last) return false;
        await cluster.PauseAsync(0.1);
        var value = string.Create(CultureInfo.InvariantCulture, $"{name} {++_attempts}");
        switch (await AppendAsync(link, key, value, [(KeyHeaders.SequenceName, last + 1), (KeyHeaders.ExpectedSequenceName, last)]))
        {
            case ErrorCode.None:
                Saw(key, last + 1, value);
                if (last > KeptEvents && cluster.Node.Random.Next(4) == 0)
                    await AppendAsync(link, key, value: null, [(KeyHeaders.DeleteToName, last - KeptEvents)]);
                return true;
            case ErrorCode.InvalidRecord:
                history.Refused.Add(value);
                if (await ReadAsync(link, key) <= last) Violated($"{value} was refused, but {key} still ends at {last}");
                return true;
            default: return false;
        }
    }

    private async Task<ErrorCode> AppendAsync(Link link, string key, string? value, (string Name, long Number)[] headers)
    {
        using var batch = new RecordBatchBuilder();
        batch.Append(
            cluster.Node.Time.GetUtcNow().ToUnixTimeMilliseconds(), Encoding.UTF8.GetBytes(key),
            value is null ? null : Encoding.UTF8.GetBytes(value),
            [.. headers.Select(
                each => new RecordHeader(each.Name, Encoding.UTF8.GetBytes(FormattableString.Invariant($"{each.Number}"))))]);
        var request = new ProduceRequest { Acks = -1, TimeoutMs = 2000, TopicData = [new(Topic, default, [new(0, batch.Build())])] };
        return (await link.AskAsync(request, ProduceVersion, ClusterClient.Timeout)).Responses[0].PartitionResponses[0].ErrorCode;
    }

    /// <summary>Checks that the key has each number after the deleted ones exactly once.</summary>
    /// <returns>The key's last sequence number; null: the broker has answered with an error.</returns>
    private async Task<long?> ReadAsync(Link link, string key)
    {
        var request = new ReadKeyRequest(Topic, 0, Encoding.UTF8.GetBytes(key)) { FromSequence = 1 };
        var response = await link.AskAsync(request, version: 0, ClusterClient.Timeout);
        if (response.ErrorCode != ErrorCode.None) return null;
        if (recorder.Received(Partition, _leader, response.Records).Sum(batch => batch.Bytes.Length) < response.Records.Length) return null;
        var next = response.DeletedTo + 1;
        foreach (var batch in new RecordBatches(response.Records))
        {
            using var records = RecordBatchReader.Open(batch.Bytes, maxDecompressedBytes: 0);
            foreach (var record in records)
            {
                var sequence = KeyHeaders.OfStored(record, batch.Header).Sequence;
                if (sequence != next++) Violated($"{key} has event {sequence} in the place of {next - 1}");
                Saw(key, sequence, Encoding.UTF8.GetString(record.Value));
            }
        }
        if (next != response.LastSequence + 1) Violated($"{key} ends at {response.LastSequence}, but lacks event {next}");
        return response.LastSequence;
    }

    private void Violated(string violation) => recorder.ViolatedUnlessLost(Topic, violation);

    private void Saw(string key, long sequence, string value)
    {
        if (history.Refused.Contains(value)) Violated($"{value} was refused, but is event {sequence} of {key}");
        if (!history.Values.TryAdd((key, sequence), value) && history.Values[(key, sequence)] != value)
            Violated($"event {sequence} of {key} was {history.Values[(key, sequence)]}, and is {value} now");
    }
}
