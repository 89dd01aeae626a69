using ActorBroker.Protocol.Records;

namespace ActorBroker.Server.Commands;

/// <summary>The flags by which the <c>dlq</c> commands select letters.</summary>
internal sealed class DlqFilterFlags(Verb command)
{
    private readonly Flag<string?> _origin = command.Flag<string?>("--origin", "Only letters from this topic or queue", "NAME");
    private readonly Flag<string?> _group = command.Flag<string?>("--group, -g", "Only letters of this group", "GROUP");
    private readonly Flag<string?> _reason = command.Flag<string?>(
        "--reason",
        "Only letters with this reason (rejected, expired, delivery-limit, max-length, failed, late, timer-failed), "
        + "or with this text in their message",
        "TEXT");
    private readonly Flag<string?> _key = command.Flag<string?>("--key", "Only letters with this key", "KEY");
    private readonly Flag<string?> _since = command.Flag<string?>(
        "--since", "Only letters written at or after this time, such as 2026-01-31T12:00:00; UTC if no zone is given", "TIME");
    private readonly Flag<string?> _until = command.Flag<string?>("--until", "Only letters written before this time", "TIME");

    /// <param name="resolve">Returns the name in the cluster for the name of a topic or queue.</param>
    /// <exception cref="UsageException">A time is malformed.</exception>
    public DeadLetterFilter Read(Func<string, string> resolve) => new(
        _origin.Value is { } origin ? resolve(origin) : null, _group.Value, _reason.Value, _key.Value, TimeOf(_since) ?? long.MinValue,
        TimeOf(_until) ?? long.MaxValue);

    private static long? TimeOf(Flag<string?> flag) =>
        flag.Value is not { } text ? null
        : OffsetTarget.TryParseTime(text, out var time) ? time.ToUnixTimeMilliseconds()
        : throw new UsageException($"{flag.Name}: '{text}' is not a time such as 2026-01-31T12:00:00");
}
