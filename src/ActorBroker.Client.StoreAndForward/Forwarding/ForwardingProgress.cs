using System.Collections.Immutable;
using System.Globalization;
using System.Text;
using ActorBroker.Protocol;

namespace ActorBroker.Client.Forwarding;

/// <summary>How far the records of a queue are forwarded.</summary>
/// <remarks>A partition without a leader falls behind. It keeps the window in which it was left, while the other partitions continue. When
/// it has a leader again, it gets its own windows until it has caught up.</remarks>
/// <param name="Window">The window of all partitions that are not behind.</param>
/// <param name="Behind">The window of each partition that is behind. It ends at or before the start of the common window.</param>
internal sealed record ForwardingProgress(ForwardedWindow Window, ImmutableSortedDictionary<int, ForwardedWindow> Behind)
{
    private const int WindowFields = 6;

    /// <summary>The offset below which the brokers have all records.</summary>
    public Offset Forwarded => Behind.Values.Aggregate(Window.From, static (first, window) => Offset.Min(first, window.From));

    public static ForwardingProgress StartingAt(Offset offset) =>
        new(new(offset, offset), ImmutableSortedDictionary<int, ForwardedWindow>.Empty);

    /// <summary>Returns the progress after the window was forwarded to all partitions except these.</summary>
    public ForwardingProgress Next(IEnumerable<int> left) =>
        new(new(Window.To, Window.To), Behind.AddRange(left.Select(partition => KeyValuePair.Create(partition, Window))));

    /// <summary>Returns the progress clamped to a log that has only these offsets.</summary>
    public ForwardingProgress Within(Offset start, Offset end)
    {
        return new(Clamp(Window), Behind.ToImmutableSortedDictionary(behind => behind.Key, behind => Clamp(behind.Value)));

        ForwardedWindow Clamp(ForwardedWindow window)
        {
            var from = Offset.Max(start, Offset.Min(window.From, end));
            return window with { From = from, To = Offset.Max(from, Offset.Min(window.To, end)) };
        }
    }

    /// <summary>Encodes the progress as numbers that are separated by spaces.</summary>
    public byte[] Encode()
    {
        var fields = new StringBuilder();
        Add(Window);
        foreach (var (partition, window) in Behind)
        {
            fields.Append(CultureInfo.InvariantCulture, $" {partition} ");
            Add(window);
        }
        return Encoding.UTF8.GetBytes(fields.ToString());

        void Add(ForwardedWindow window) => fields.Append(
            CultureInfo.InvariantCulture,
            $"{window.From.Value} {window.To.Value} {window.Partitions} {window.KeylessPartition} "
            + $"{window.ProducerId} {window.ProducerEpoch}");
    }

    public static ForwardingProgress Decode(ReadOnlySpan<byte> content)
    {
        var fields = Array.ConvertAll(
            Encoding.UTF8.GetString(content).Split(' '), field => long.Parse(field, CultureInfo.InvariantCulture));
        var behind = ImmutableSortedDictionary.CreateBuilder<int, ForwardedWindow>();
        for (var i = WindowFields; i < fields.Length; i += WindowFields + 1) behind.Add((int)fields[i], Read(fields.AsSpan(i + 1)));
        return new(Read(fields), behind.ToImmutable());

        static ForwardedWindow Read(ReadOnlySpan<long> fields) =>
            new(new(fields[0]), new(fields[1]), (int)fields[2], (int)fields[3], fields[4], (short)fields[5]);
    }
}
