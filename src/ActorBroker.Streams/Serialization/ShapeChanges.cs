using ActorBroker.Client.Admin.Applications;

namespace ActorBroker.Streams.Serialization;

/// <summary>Decides whether values that were written with one shape keep their meaning when they are read with another.</summary>
internal static class ShapeChanges
{
    private static readonly string[] Integers = ["Byte", "Int16", "Int32", "Int64"];
    private static readonly string[] References = ["String", "Byte[]", "object", "list", "set", "dictionary"];

    public static bool AreEqual(ValueShape first, ValueShape second) =>
        first.Format == second.Format && first.Members.Count == second.Members.Count && !first.Members.Except(second.Members).Any();

    /// <summary>Describes the first incompatible change.</summary>
    /// <remarks>Removing an optional property is compatible, so that a deployment which has added one can be rolled back.</remarks>
    /// <returns>The change, or null if <paramref name="current"/> can read all values of <paramref name="stored"/>.</returns>
    public static string? Incompatibility(ValueShape stored, ValueShape current)
    {
        if (stored.Format != current.Format) return $"the serializer changed from '{stored.Format}' to '{current.Format}'";
        foreach (var (path, before) in stored.Members)
        {
            if (!current.Members.TryGetValue(path, out var after)) continue;
            if (!CanRead(KindOf(before), KindOf(after), FormatAt(current, path)))
                return $"{(path == "$" ? "the value" : $"'{path}'")} changed from {KindOf(before)} to {KindOf(after)}";
            // Turning on nullable reference types changes no stored value, and a missing reference fails loudly when it is used.
            if (IsOptional(before) && !IsOptional(after) && !References.Contains(after)) return $"'{path}' is no longer optional";
        }
        var removed = OnlyIn(stored, current);
        var added = OnlyIn(current, stored).FindAll(path => !IsVariant(path));
        if (removed.Count > 0 && added.Count > 0) return $"'{removed[0]}' was removed and '{added[0]}' was added, which looks like a "
            + "rename";
        if (removed.Find(path => !IsOptional(stored.Members[path])) is { } lost) return $"'{lost}' was removed";
        return added.Find(path => !IsOptional(current.Members[path])) is { } missing
            ? $"'{missing}' was added, and is not optional (nullable, or a constructor parameter with a default value)"
            : null;
    }

    /// <summary>Describes a member that has the name of a removed one but another type, or returns null.</summary>
    public static string? Reuse(Dictionary<string, string> removed, ValueShape current) => removed
        .Where(old => current.Members.TryGetValue(old.Key, out var now)
            && !CanRead(KindOf(old.Value), KindOf(now), FormatAt(current, old.Key)))
        .Select(old => $"stored values may still have '{old.Key}' as {KindOf(old.Value)}").FirstOrDefault();

    /// <summary>Returns the paths that only the first shape has, without their children.</summary>
    private static List<string> OnlyIn(ValueShape shape, ValueShape other)
    {
        var paths = shape.Members.Keys.Except(other.Members.Keys).ToHashSet();
        return [.. paths.Where(path => !paths.Contains(path[..Math.Max(0, LastSeparator(path))])).Order(StringComparer.Ordinal)];
    }

    /// <summary>Returns the format of the message type that contains a path, or else that of the whole value.</summary>
    private static string FormatAt(ValueShape shape, string path) => shape.Members
        .Where(member => member.Key.EndsWith(Shapes.Serializer, StringComparison.Ordinal)
            && path.StartsWith(member.Key[..^Shapes.Serializer.Length], StringComparison.Ordinal))
        .OrderByDescending(member => member.Key.Length).Select(member => member.Value).FirstOrDefault(shape.Format);

    private static int LastSeparator(string path) => path.LastIndexOfAny(['.', '[', Shapes.Variant]);

    private static bool IsVariant(string path) => LastSeparator(path) is >= 0 and var at && path[at] == Shapes.Variant;

    private static bool IsOptional(string member) => member.EndsWith(Shapes.Optional);

    private static string KindOf(string member) => member.TrimEnd(Shapes.Optional);

    /// <summary>JSON writes all integers alike, so a wider type reads them exactly.</summary>
    private static bool CanRead(string stored, string current, string format)
    {
        if (stored == current) return true;
        var width = Array.IndexOf(Integers, stored);
        return format == "json" && width >= 0
            && (Array.IndexOf(Integers, current) > width || current == "Decimal" || (current == "Double" && stored != "Int64"));
    }
}
