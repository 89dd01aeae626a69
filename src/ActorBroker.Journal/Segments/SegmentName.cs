using System.Globalization;
using ActorBroker.Protocol;

namespace ActorBroker.Journal.Segments;

/// <param name="Serial">0 for a segment that was appended to. Compaction and repair give each segment that they write a new number, so
/// that its files can exist beside those that it replaces.</param>
internal readonly record struct SegmentId(Offset BaseOffset, int Serial = 0);

/// <summary>Names of a partition's files: an offset with 20 digits, the serial number unless it is 0, and a suffix for the kind of
/// file.</summary>
internal static class SegmentName
{
    public const string Log = ".log";
    public const string Frames = ".frames";
    public const string Aborts = ".aborts";
    public const string KeyIndex = ".keyindex";

    /// <summary>This file has the states of the producers. Its offset is the next one after the records that the states cover.</summary>
    public const string Producers = ".producers";

    /// <summary>The files of a deleted segment have this suffix until they are removed.</summary>
    public const string Deleted = ".deleted";

    private const int Digits = 20;

    /// <summary>The suffixes of one segment's files.</summary>
    internal static readonly string[] OfSegment = [Log, Frames, Aborts, KeyIndex];

    public static string Of(Offset offset, string suffix) => offset.Value.ToString("D20", CultureInfo.InvariantCulture) + suffix;

    public static string Of(SegmentId id, string suffix) =>
        Of(id.BaseOffset, id.Serial == 0 ? suffix : string.Create(CultureInfo.InvariantCulture, $".{id.Serial}{suffix}"));

    /// <inheritdoc cref="TryParseId"/>
    public static bool TryParse(string name, out Offset offset, out string suffix)
    {
        var isValid = TryParseId(name, out var id, out suffix);
        offset = id.BaseOffset;
        return isValid;
    }

    /// <summary>Splits a name: <c>00000000000000000020.3.log.deleted</c> has the offset 20 and the suffix <c>.log.deleted</c>.</summary>
    public static bool TryParseId(string name, out SegmentId id, out string suffix)
    {
        id = new(Offset.None);
        suffix = "";
        if (name.Length <= Digits || name[Digits] != '.') return false;
        if (!long.TryParse(name.AsSpan(0, Digits), NumberStyles.None, CultureInfo.InvariantCulture, out var offset)) return false;
        var serial = 0;
        var dot = name.IndexOf('.', Digits + 1);
        var hasSerial = dot > 0
            && int.TryParse(name.AsSpan((Digits + 1)..dot), NumberStyles.None, CultureInfo.InvariantCulture, out serial);
        id = new(new(offset), serial);
        suffix = name[(hasSerial ? dot : Digits)..];
        return true;
    }
}
