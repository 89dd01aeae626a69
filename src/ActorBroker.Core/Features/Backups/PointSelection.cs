namespace ActorBroker.Core.Backups;

/// <summary>Selects a recovery point by its time.</summary>
internal static class PointSelection
{
    /// <summary>Returns the points up to the last one at or before a time. There is at least one.</summary>
    /// <param name="points">All points, in the order of their rounds. There must be at least one.</param>
    /// <param name="untilMs">In milliseconds since 1970.</param>
    /// <exception cref="InvalidDataException">There is no such point, or a wrong clock has made the time ambiguous.</exception>
    public static List<PointName> Until(List<PointName> points, long untilMs)
    {
        if (points.FindLastIndex(point => point.TimeMs == untilMs) is >= 0 and var exact) return points[..(exact + 1)];
        var last = points.FindLastIndex(point => point.TimeMs <= untilMs);
        if (last < 0) throw new InvalidDataException($"The oldest recovery point is from {PointName.TextOf(points[0].TimeMs)}.");
        var firstLater = points.FindIndex(point => point.TimeMs > untilMs);
        if (firstLater < 0 || firstLater > last) return points[..(last + 1)];

        // Nothing tells whether the clock was ahead at the one point, or behind at the other.
        throw new InvalidDataException(
            $"A broker's clock was wrong, so this time is ambiguous: the recovery point of {PointName.TextOf(points[last].TimeMs)} was "
            + $"taken after that of {PointName.TextOf(points[firstLater].TimeMs)}. Specify the exact time of a point. "
            + "'actorbroker backup list --json' shows them in the order in which they were taken.");
    }
}
