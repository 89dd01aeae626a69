using ActorBroker.Protocol.Kafka;

namespace ActorBroker.Core;

/// <summary>The <see cref="CodecAttribute"/> for a duration in units of 100 nanoseconds.</summary>
internal static class Ticks
{
    public static TimeSpan Read(ref WireReader wire) => new(wire.Int64());

    public static void Write(WireWriter wire, TimeSpan time) => wire.Int64(time.Ticks);
}

/// <summary>The <see cref="CodecAttribute"/> for a duration in milliseconds. It rounds up, so that no wait becomes shorter.</summary>
internal static class Milliseconds
{
    private const long Longest = long.MaxValue / TimeSpan.TicksPerMillisecond;

    public static TimeSpan Read(ref WireReader wire) => wire.Int64() is var ms && ms is >= -Longest and <= Longest
        ? TimeSpan.FromMilliseconds(ms)
        : throw new WireException($"{ms} is not a valid duration in milliseconds.");

    public static void Write(WireWriter wire, TimeSpan time) => wire.Int64((long)Math.Ceiling(time.TotalMilliseconds));
}

/// <summary>The <see cref="CodecAttribute"/> for the times in Kafka's records. A timeout has 32 bits of milliseconds. A timestamp has
/// 64 bits of milliseconds since 1970, and -1 is null.</summary>
internal static class KafkaTimes
{
    private const long EndOfYear9999 = 253_402_300_799_999;

    public static TimeSpan ReadTimeout(ref WireReader wire) => TimeSpan.FromMilliseconds(wire.Int32());

    public static DateTimeOffset ReadTimestamp(ref WireReader wire) => ReadNullableTimestamp(ref wire) ?? DateTimeOffset.UnixEpoch;

    public static DateTimeOffset? ReadNullableTimestamp(ref WireReader wire) => wire.Int64() switch
    {
        -1 => null,
        >= 0 and <= EndOfYear9999 and var ms => DateTimeOffset.FromUnixTimeMilliseconds(ms),
        var ms => throw new WireException($"{ms} is not a valid timestamp in milliseconds."),
    };

    public static void Write(WireWriter wire, TimeSpan timeout) => wire.Int32((int)timeout.TotalMilliseconds);

    public static void Write(WireWriter wire, DateTimeOffset? time) => wire.Int64(time?.ToUnixTimeMilliseconds() ?? -1);
}
