using System.Globalization;
using ActorBroker.Protocol;

namespace ActorBroker.Journal.Directories;

/// <summary>
/// Names of partitions' folders: <c>topic-3</c>; <c>topic-3.(id)-delete</c> for a deleted partition, <c>topic-3.(id)-stray</c>
/// for a stray one, which the cluster's metadata does not have; <c>topic-3.(id)-future</c> for a copy from another data directory.
/// Each may have a prefix such as <c>1+</c>: see <see cref="PartitionFolders"/>. A stray folder that expires has that time after its ID:
/// <c>topic-3.(id)@20270116T093000Z-stray</c>.
/// </summary>
internal static class PartitionFolderName
{
    private const string Deleted = "-delete";
    private const string Stray = "-stray";
    private const string Future = "-future";
    private const string TimeFormat = "yyyyMMdd'T'HHmmss'Z'";

    /// <summary>Topic names never contain this character.</summary>
    private const char PrefixEnd = '+';

    /// <summary>File systems allow 255 characters, and a prefix needs two.</summary>
    private const int MaxLength = 253;

    public static string WithPrefix(int number, string name) => string.Create(CultureInfo.InvariantCulture, $"{number}{PrefixEnd}{name}");

    /// <summary>Returns whether Windows reserves the name for a device. It ignores everything after the first dot.</summary>
    public static bool IsDevice(string name) => name.Split('.')[0].ToUpperInvariant()
        is "CON" or "PRN" or "AUX" or "NUL" or ['C', 'O', 'M', >= '0' and <= '9'] or ['L', 'P', 'T', >= '0' and <= '9'];

    public static bool IsDeleted(string name) => name.EndsWith(Deleted, StringComparison.Ordinal) && TryParseRemoved(name, out _);

    public static bool IsFuture(string name) =>
        name.EndsWith(Future, StringComparison.Ordinal) && name.LastIndexOf('.') is > 0 and var dot && TryParse(name[..dot], out _);

    public static string OfFuture(TopicPartition partition, string uniqueId) => With(partition, uniqueId, Future);

    public static string OfDeleted(TopicPartition partition, string uniqueId) => With(partition, uniqueId, Deleted);

    public static string OfStray(TopicPartition partition, string uniqueId, long? expiresMs = null)
    {
        if (expiresMs is { } ms && ms <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds())
            uniqueId += '@' + DateTimeOffset.FromUnixTimeMilliseconds(ms).ToString(TimeFormat, CultureInfo.InvariantCulture);
        return With(partition, uniqueId, Stray);
    }

    /// <summary>Returns when a stray folder expires, or null for all other names.</summary>
    public static long? ExpiryOf(string name) =>
        name.EndsWith(Stray, StringComparison.Ordinal) && TryParseRemoved(name, out _)
        && DateTimeOffset.TryParseExact(
            name[(name.LastIndexOf('@') + 1)..^Stray.Length], TimeFormat, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal,
            out var time)
            ? time.ToUnixTimeMilliseconds()
            : null;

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
        if (name.AsSpan().IndexOfAnyExceptInRange('0', '9') is > 0 and var end && name[end] == PrefixEnd) name = name[(end + 1)..];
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
