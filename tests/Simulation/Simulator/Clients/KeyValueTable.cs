using System.Globalization;
using ActorBroker.Protocol;

namespace ActorBroker.Tests.Simulation.Simulator.Clients;

/// <summary>Chooses the records of a compacted topic, and knows the table that a consumer must read in the end.</summary>
/// <remarks>Each key has one producer, which repeats each batch until it is acknowledged. So the last record of a key decides.</remarks>
internal sealed class KeyValueTable
{
    public const string Topic = "table";

    /// <summary>A producer uses only its newest keys, so a deleted key soon stays deleted, and no later value hides its return.</summary>
    private const int LiveKeys = 8;

    private readonly SortedDictionary<long, (string Key, string? Value)> _acknowledged = [];

    public SortedDictionary<string, string> Expected { get; } = new(StringComparer.Ordinal);

    /// <param name="producer">The name of the producer.</param>
    /// <param name="number">The number of the producer's record.</param>
    /// <param name="random">Chooses the key, and whether the record is a tombstone.</param>
    public (string Key, string? Value) Next(string producer, int number, Random random)
    {
        var key = string.Create(CultureInfo.InvariantCulture, $"{producer}-{(number / 3) + random.Next(LiveKeys)}");
        if (random.Next(2) == 0) return (key, Expected[key] = number.ToString(CultureInfo.InvariantCulture));
        Expected.Remove(key);
        return (key, null);
    }

    public void Acknowledged(Offset first, IEnumerable<(string Key, string? Value)> records)
    {
        foreach (var (index, record) in records.Index()) _acknowledged[first.Value + index] = record;
    }

    /// <summary>Returns the table as it was when the log ended at an offset. All records before it must have been acknowledged.</summary>
    public SortedDictionary<string, string> At(Offset end)
    {
        var table = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (var (_, (key, value)) in _acknowledged.TakeWhile(record => record.Key < end.Value))
            if (value is null) table.Remove(key);
            else table[key] = value;
        return table;
    }
}
