using System.Globalization;
using ActorBroker.Protocol;

namespace ActorBroker.Journal.Segments;

/// <summary>Names of a partition's files: an offset with 20 digits, and a suffix for the kind of file.</summary>
internal static class SegmentName
{
    public const string Log = ".log";
    public const string OffsetIndex = ".index";
    public const string TimeIndex = ".timeindex";
    public const string TransactionIndex = ".txnindex";
    public const string KeyIndex = ".keyindex";

    /// <summary>This file has the states of the producers. Its offset is the next one after the records that the states cover.</summary>
    public const string ProducerSnapshot = ".snapshot";

    /// <summary>The files of a deleted segment have this suffix until they are removed.</summary>
    public const string Deleted = ".deleted";

    /// <summary>A file that compaction has not finished.</summary>
    public const string Cleaned = ".cleaned";

    /// <summary>This empty file exists until the transaction indexes from its offset on have been rebuilt.</summary>
    public const string Reindexing = ".reindexing";

    /// <summary>A file that a repair has not finished.</summary>
    public const string Repaired = ".repaired";

    /// <summary>A file that compaction or a repair has finished, and that replaces the segments that it covers.</summary>
    public const string Swap = ".swap";

    private const int Digits = 20;

    /// <summary>The suffixes of one segment's files.</summary>
    internal static readonly string[] OfSegment = [Log, OffsetIndex, TimeIndex, TransactionIndex, KeyIndex];

    public static string Of(Offset offset, string suffix) => offset.Value.ToString("D20", CultureInfo.InvariantCulture) + suffix;

    /// <summary>Splits a name: <c>00000000000000000020.log.deleted</c> is 20 and <c>.log.deleted</c>.</summary>
    public static bool TryParse(string name, out Offset offset, out string suffix)
    {
        offset = Offset.None;
        suffix = "";
        if (name.Length <= Digits || name[Digits] != '.') return false;
        if (!long.TryParse(name.AsSpan(0, Digits), NumberStyles.None, CultureInfo.InvariantCulture, out var value)) return false;
        offset = new(value);
        suffix = name[Digits..];
        return true;
    }
}
