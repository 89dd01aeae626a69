using System.Globalization;
using Akka.Persistence.Query;

namespace ActorBroker.Persistence;

/// <summary>The position of a query in a journal with several partitions. Store it with <see cref="ToString"/>, and restore it with
/// <see cref="Parse"/>. A journal with one partition uses Akka's <see cref="Sequence"/> instead.</summary>
/// <param name="next">For each partition, the Kafka offset at which the query resumes.</param>
public sealed class PartitionOffsets(IReadOnlyList<long> next) : Offset
{
    /// <summary>For each partition, the Kafka offset at which the query resumes.</summary>
    public IReadOnlyList<long> Next { get; } = next.ToArray();

    /// <exception cref="FormatException">The text was not produced by <see cref="ToString"/>.</exception>
    public static PartitionOffsets Parse(string text) =>
        new(Array.ConvertAll(text.Split(','), each => long.Parse(each, NumberStyles.None, CultureInfo.InvariantCulture)));

    /// <summary>Compares offsets from the same run of a query. Two runs may interleave the partitions differently.</summary>
    /// <exception cref="InvalidOperationException">The other offset is of a different type.</exception>
    public override int CompareTo(Offset other) => other is PartitionOffsets offsets
        ? Next.Sum().CompareTo(offsets.Next.Sum())
        : throw new InvalidOperationException($"{nameof(PartitionOffsets)} can't be compared with {other?.GetType().Name}.");

    public override bool Equals(object? obj) => obj is PartitionOffsets other && Next.SequenceEqual(other.Next);

    public override int GetHashCode() => Next.Sum().GetHashCode();

    /// <summary>Returns the offsets as a comma-separated list.</summary>
    public override string ToString() => string.Join(',', Next);
}
