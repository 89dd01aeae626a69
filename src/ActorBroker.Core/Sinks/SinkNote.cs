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

    private const string Marker = "sink", EndPrefix = "end=";

    /// <summary>The note must fit into <c>offset.metadata.max.bytes</c>.</summary>
    private const int MaxProblemLength = 400;

    /// <returns>Null if another client has committed the offset.</returns>
    public static SinkNote? Read(string? metadata)
    {
        var parts = (metadata ?? "").Split(": ", 2);
        var problem = parts.ElementAtOrDefault(1);
        return parts[0].Split(' ') switch
        {
            [Marker] => new(Offset.None, problem),
            [Marker, var end] when end.StartsWith(EndPrefix, StringComparison.Ordinal)
                && long.TryParse(end.AsSpan(EndPrefix.Length), NumberStyles.None, CultureInfo.InvariantCulture, out var offset) =>
                new(new Offset(offset), problem),
            _ => null,
        };
    }

    public override string ToString() => Marker + (End.IsNone ? "" : $" {EndPrefix}{End.Value}")
        + (Problem is null ? "" : $": {Problem[..Math.Min(Problem.Length, MaxProblemLength)]}");
}
