using System.Buffers.Binary;
using System.Text.Json;
using ActorBroker.Client;
using ActorBroker.Streams.Tasks;

namespace ActorBroker.Streams.Stores;

/// <summary>The content of a slot.</summary>
internal readonly record struct Cell(byte[] Value, long TimerMs)
{
    public const long NoTimer = long.MaxValue;
}

/// <summary>What a task stores with each commit besides its slots.</summary>
/// <param name="TimeMs">The event time.</param>
/// <param name="NewestMs">The newest timestamp of each origin.</param>
/// <param name="Offsets">The next offset of each input, by the id of its topic. The group's offsets can expire, unlike these.</param>
/// <param name="LatestMs">The newest timestamp of all records.</param>
/// <param name="SilentSinceMs">The clock's time at the last record, or null before the first record.</param>
/// <param name="Versions">The state versions of consecutive key ranges, or null if all keys have version 0.</param>
/// <param name="ChangelogId">The id of the topic to which this progress was committed, which a mirrored copy does not share. It is null
/// in the progress of releases that predate mirroring.</param>
internal sealed record Progress(
    long TimeMs, long[] NewestMs, Dictionary<string, long> Offsets, long LatestMs = 0, long? SilentSinceMs = null,
    VersionRange[]? Versions = null, string? ChangelogId = null);

/// <summary>The keys after the previous range have this version of the state.</summary>
/// <param name="Through">The last store key of the range, or null for the last range.</param>
internal sealed record VersionRange(int Version, byte[]? Through);

/// <summary>A record of a changelog. A null value is a tombstone.</summary>
internal readonly record struct Change(byte[] Key, byte[]? Value);

/// <summary>The formats of changelog and store. Numbers are big-endian, so that keys sort as their numbers do.</summary>
/// <remarks>
/// <para>In the changelog, a slot has the key KEY SLOT and the value TIMER STATE. The key <c>task</c> is shorter than any of those, and has
/// the <see cref="Progress"/> as JSON.</para>
/// <para>In the store, a slot has the key <c>v</c> LENGTH KEY SLOT, and its timer has the index entry <c>t</c> TIMER KEY SLOT.</para>
/// </remarks>
internal static class StateLayout
{
    public const int Number = sizeof(long);

    public static readonly byte[] ProgressKey = [.. "task"u8];
    public static readonly byte[] StoredProgressKey = [.. "p"u8];
    public static readonly byte[] CheckpointKey = [.. "c"u8];
    public static readonly byte[] FirstTimer = [.. "t"u8];
    public static readonly byte[] AfterTimers = [.. "u"u8];
    public static readonly byte[] FirstSlot = [.. "v"u8];
    public static readonly byte[] AfterSlots = [.. "w"u8];

    public static Change ChangeOf(Progress progress) => new(ProgressKey, JsonSerializer.SerializeToUtf8Bytes(progress));

    public static Change ChangeOf(RecordKey key, long slot, Cell? cell) => new(
        Joined(key.Bytes.Span, slot, []), cell is { } some ? Joined([], some.TimerMs, some.Value) : null);

    public static Cell CellOf(byte[] value) => new(value[Number..], NumberAt(value));

    /// <summary>Returns the store's key for the slot that a changelog key names.</summary>
    public static byte[] SlotKeyOf(ReadOnlySpan<byte> changed) => SlotKeyOf(changed[..^Number], NumberAt(changed[^Number..]));

    public static byte[] SlotKeyOf(ReadOnlySpan<byte> key, long slot)
    {
        var bytes = new byte[1 + sizeof(int) + key.Length + Number];
        bytes[0] = (byte)'v';
        BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(1), key.Length);
        key.CopyTo(bytes.AsSpan(1 + sizeof(int)));
        BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(^Number), slot ^ long.MinValue);
        return bytes;
    }

    public static RecordKey KeyOf(byte[] slotKey) => new(slotKey.AsSpan((1 + sizeof(int))..^Number));

    public static long SlotOf(byte[] slotKey) => NumberAt(slotKey.AsSpan(^Number)) ^ long.MinValue;

    public static byte[] IndexKeyOf(long timerMs, ReadOnlySpan<byte> changed) => Joined(FirstTimer, timerMs, changed);

    public static byte[] IndexKeyOf(SlotTimer timer) => IndexKeyOf(timer.AtMs, Joined(timer.Key.Bytes.Span, timer.Slot, []));

    public static SlotTimer TimerOf(byte[] indexKey) => new(
        NumberAt(indexKey.AsSpan(1)), new RecordKey(indexKey.AsSpan((1 + Number)..^Number)), NumberAt(indexKey.AsSpan(^Number)),
        IsStored: true);

    public static long NumberAt(ReadOnlySpan<byte> bytes) => BinaryPrimitives.ReadInt64BigEndian(bytes);

    private static byte[] Joined(ReadOnlySpan<byte> before, long number, ReadOnlySpan<byte> after)
    {
        var bytes = new byte[before.Length + Number + after.Length];
        before.CopyTo(bytes);
        BinaryPrimitives.WriteInt64BigEndian(bytes.AsSpan(before.Length), number);
        after.CopyTo(bytes.AsSpan(before.Length + Number));
        return bytes;
    }
}
