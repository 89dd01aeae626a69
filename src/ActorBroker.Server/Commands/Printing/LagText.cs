using ActorBroker.Client.Admin;

namespace ActorBroker.Server.Commands;

/// <summary>Formats a lag for a cell of a table. The text has no spaces, so that scripts can split the lines.</summary>
internal static class LagText
{
    /// <returns>A number, a range such as <c>650..3050</c>, a lower bound such as <c>650+</c>, or null if nothing is known.</returns>
    public static string? RecordsOf(Lag lag) => lag switch
    {
        { Records: { } exact } => $"{exact}",
        { AtMost: { } atMost } => $"{lag.AtLeast}..{atMost}",
        { AtLeast: > 0 } => $"{lag.AtLeast}+",
        _ => null,
    };

    /// <returns>A number, a lower bound such as <c>600.0+</c>, or null if nothing is known.</returns>
    public static string? SecondsOf(Lag lag) =>
        lag.IsAgeExact ? $"{lag.AtLeastSeconds:F1}" : lag.AtLeastSeconds > 0 ? $"{lag.AtLeastSeconds:F1}+" : null;
}
