namespace ActorBroker.Server.Commands;

/// <summary>Reads a flag whose value is a time in ISO 8601. A time without a zone is UTC.</summary>
internal static class TimeFlag
{
    /// <returns>The milliseconds since 1970, or null without the flag.</returns>
    /// <exception cref="UsageException">The time is malformed.</exception>
    public static long? MillisecondsOf(Flag<string?> flag) =>
        flag.Value is not { } text ? null
        : OffsetTarget.TryParseTime(text, out var time) ? time.ToUnixTimeMilliseconds()
        : throw new UsageException($"{flag.Name}: invalid time '{text}'. Use a format such as 2026-01-31T12:00:00");
}
