using System.Globalization;
using ActorBroker.Protocol;

namespace ActorBroker.Core.Sinks;

/// <summary>The metadata of a sink's committed offset, such as <c>sink end=120: the server answers 503</c>. Each client can read it, so
/// commands and the dashboard need no API of their own.</summary>
/// <param name="End">The offset after the batch that the sink has begun, or none. Each repetition of the batch ends there too.</param>
/// <param name="Problem">Why the sink does not advance, or null if it does.</param>
internal sealed record SinkNote(Offset End, string? Problem = null)
{
    public static readonly SinkNote None = new(Offset.None);

    private const string Marker = "sink", EndKey = "end", TopicKey = "topic";

    /// <summary>The note must fit into <c>offset.metadata.max.bytes</c>.</summary>
    private const int MaxProblemLength = 400;

    /// <summary>The topic to which the offset belongs. A leader that has not seen the deletion of its topic can commit after the group has
    /// deleted that topic's offsets, and a later topic with the same name must not start there.</summary>
    public TopicId Topic { get; init; }

    /// <summary>The problem of a sink whose group has members. The sink can't commit this problem, so readers look at the group.</summary>
    public static string SharedGroup(string group) => $"consumers are members of its group {group}";

    /// <returns>Null if another client has committed the offset.</returns>
    public static SinkNote? Read(string? metadata)
    {
        var parts = (metadata ?? "").Split(": ", 2);
        if (parts[0].Split(' ') is not [Marker, .. var fields]) return null;
        var note = new SinkNote(Offset.None, parts.ElementAtOrDefault(1));
        foreach (var field in fields)
            switch (field.Split('='))
            {
                case [EndKey, var text] when long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var end):
                    note = note with { End = new(end) };
                    break;
                case [TopicKey, var text] when TopicId.TryParse(text, out var topic):
                    note = note with { Topic = topic };
                    break;
                default: return null;
            }
        return note;
    }

    public override string ToString() => Marker + (Topic.IsNone ? "" : $" {TopicKey}={Topic}") + (End.IsNone ? "" : $" {EndKey}={End}")
        + (Problem is null ? "" : $": {Problem[..Math.Min(Problem.Length, MaxProblemLength)]}");
}
