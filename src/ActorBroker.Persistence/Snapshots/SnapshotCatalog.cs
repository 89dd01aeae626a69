using System.Buffers.Binary;

namespace ActorBroker.Persistence.Snapshots;

/// <summary>One snapshot in the catalog of its persistence id. Its bytes are in records of their own, which are called parts.</summary>
/// <param name="Id">The id in the keys of the parts, so that a save that fails halfway damages no other snapshot.</param>
/// <param name="IsWhole">All parts are stored. Otherwise the entry only lets a deletion find the parts after a crash.</param>
internal readonly record struct CatalogEntry(long SequenceNr, DateTime Timestamp, Guid Id, int Parts, bool IsWhole)
{
    /// <summary>No text in UTF-8 has this byte, so the key of a part is never a persistence id.</summary>
    public const byte PartPrefix = 0xFF;

    public byte[] KeyOf(int part)
    {
        var key = new byte[21];
        key[0] = PartPrefix;
        Id.TryWriteBytes(key.AsSpan(1));
        BinaryPrimitives.WriteInt32BigEndian(key.AsSpan(17), part);
        return key;
    }
}

/// <summary>The value of the record that lists the snapshots of a persistence id: a version byte, and 36 bytes for each snapshot. The
/// number of parts is negative while the snapshot is not whole.</summary>
internal static class SnapshotCatalog
{
    private const byte Version = 0;
    private const int EntryBytes = 36;

    /// <summary>Saves that fail again and again must not make the catalog grow.</summary>
    private const int MaxUnfinished = 16;

    /// <summary>Adds the entry of a save that begins. It replaces no whole snapshot yet.</summary>
    public static List<CatalogEntry> Begin(List<CatalogEntry> catalog, CatalogEntry entry) => catalog.Contains(entry)
        ? catalog
        : [.. catalog.Where(each => each.IsWhole), .. catalog.Where(each => !each.IsWhole).TakeLast(MaxUnfinished - 1), entry];

    /// <summary>Makes an entry whole, unless it was deleted meanwhile. It replaces a snapshot with the same sequence number, and the oldest
    /// ones above a limit.</summary>
    public static List<CatalogEntry> Finish(List<CatalogEntry> catalog, CatalogEntry entry, int limit) => !catalog.Contains(entry)
        ? catalog
        :
        [
            .. catalog.Where(each => each.IsWhole && each.SequenceNr != entry.SequenceNr).TakeLast(limit - 1)
                .Append(entry with { IsWhole = true }).OrderBy(each => each.SequenceNr),
            .. catalog.Where(each => !each.IsWhole && each != entry),
        ];

    public static byte[] Write(List<CatalogEntry> entries)
    {
        var bytes = new byte[1 + (entries.Count * EntryBytes)];
        bytes[0] = Version;
        for (var i = 0; i < entries.Count; i++)
        {
            var at = bytes.AsSpan(1 + (i * EntryBytes));
            BinaryPrimitives.WriteInt64BigEndian(at, entries[i].SequenceNr);
            BinaryPrimitives.WriteInt64BigEndian(at[8..], entries[i].Timestamp.Ticks);
            entries[i].Id.TryWriteBytes(at[16..]);
            BinaryPrimitives.WriteInt32BigEndian(at[32..], entries[i].IsWhole ? entries[i].Parts : -entries[i].Parts);
        }
        return bytes;
    }

    /// <exception cref="InvalidDataException">The bytes are no catalog of this version.</exception>
    public static List<CatalogEntry> Read(ReadOnlySpan<byte> bytes)
    {
        if (bytes is not [Version, ..] || bytes.Length % EntryBytes != 1)
            throw new InvalidDataException("The record is not a snapshot list.");
        var entries = new List<CatalogEntry>();
        for (var at = bytes[1..]; !at.IsEmpty; at = at[EntryBytes..])
        {
            var parts = BinaryPrimitives.ReadInt32BigEndian(at[32..]);
            entries.Add(new(
                BinaryPrimitives.ReadInt64BigEndian(at), new(BinaryPrimitives.ReadInt64BigEndian(at[8..]), DateTimeKind.Utc),
                new(at[16..32]), Math.Abs(parts), IsWhole: parts > 0));
        }
        return entries;
    }
}
