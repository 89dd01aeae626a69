using System.Globalization;
using ActorBroker.Protocol;

namespace ActorBroker.Journal.Directories;

/// <summary>
/// Names of partitions' folders: <c>topic-3</c>; <c>topic-3.(id)-delete</c> for a deleted partition, <c>topic-3.(id)-stray</c>
/// for a stray one, which the cluster's metadata does not have; <c>topic-3.(id)-future</c> for a copy from another data directory.
/// </summary>
internal static class PartitionFolderName
{
    private const string Deleted = "-delete";
    private const string Stray = "-stray";
    private const string Future = "-future";
    private const int MaxLength = 255;

    public static bool IsDeleted(string name) => name.EndsWith(Deleted, StringComparison.Ordinal) && TryParseRemoved(name, out _);

    public static bool IsFuture(string name) =>
        name.EndsWith(Future, StringComparison.Ordinal) && name.LastIndexOf('.') is > 0 and var dot && TryParse(name[..dot], out _);

    public static string OfFuture(TopicPartition partition, string uniqueId) => With(partition, uniqueId, Future);

    public static string OfDeleted(TopicPartition partition, string uniqueId) => With(partition, uniqueId, Deleted);

    public static string OfStray(TopicPartition partition, string uniqueId) => With(partition, uniqueId, Stray);

    /// <summary>Finds the partition of a <c>-delete</c> or <c>-stray</c> folder. A long topic name is returned
    /// shortened, as the folder has it.</summary>
    public static bool TryParseRemoved(string name, out TopicPartition partition)
    {
        partition = default;
        var isRemoved = name.EndsWith(Deleted, StringComparison.Ordinal) || name.EndsWith(Stray, StringComparison.Ordinal);
        return isRemoved && name.LastIndexOf('.') is > 0 and var dot && TryParse(name[..dot], out partition);
    }

    public static bool TryParse(string name, out TopicPartition partition)
    {
        partition = default;
        var dash = name.LastIndexOf('-');
        if (dash <= 0) return false;
        if (!int.TryParse(name.AsSpan(dash + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var number)) return false;
        partition = new(name[..dash], number);
        return partition.ToString() == name;
    }

    private static string With(TopicPartition partition, string uniqueId, string ending)
    {
        var suffix = string.Create(CultureInfo.InvariantCulture, $"-{partition.Partition}.{uniqueId}{ending}");
        return partition.Topic[..Math.Min(partition.Topic.Length, MaxLength - suffix.Length)] + suffix;
    }
}
