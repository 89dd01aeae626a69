using System.Collections;
using System.Collections.Concurrent;
using System.Reflection;
using System.Text.Json.Serialization;

namespace ActorBroker.Streams.Serialization;

/// <summary>Compares a value with its deserialized copy.</summary>
internal static class RoundTrip
{
    private const BindingFlags Instance = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    /// <summary>The comparison ends here, because a graph may have cycles.</summary>
    private const int MaxDepth = 16;

    /// <summary>The comparison of a collection ends after this many items.</summary>
    private const int MaxItems = 100;

    private static readonly string[] ComparerNames = ["Comparer", "KeyComparer"];
    private static readonly ConcurrentDictionary<Type, (string Name, Func<object, object?> Get)[]> Members = new();

    /// <returns>The first difference, or null if none was found.</returns>
    public static string? Difference(object? original, object? copy) => Difference(original, copy, "$", depth: 0);

    private static string? Difference(object? original, object? copy, string path, int depth)
    {
        if (depth > MaxDepth || ReferenceEquals(original, copy)) return null;
        if (original is null || copy is null) return $"'{path}' is {(copy is null ? "" : "not ")}null after deserialization";
        var type = original.GetType();
        if (original is IEnumerable items and not string && copy is IEnumerable copies) return OfCollections(items, copies, path, depth);
        if (type != copy.GetType()) return $"'{path}' has the type {type.Name}, but is deserialized as {copy.GetType().Name}";
        if (original is IConvertible or DateTimeOffset or TimeSpan or Guid or DateOnly or TimeOnly)
            return original.Equals(copy) ? null : $"'{path}' has a different value after deserialization";
        foreach (var (name, get) in Members.GetOrAdd(type, MembersOf))
            if (Difference(get(original), get(copy), $"{path}.{name}", depth + 1) is { } difference) return difference;
        return null;
    }

    private static string? OfCollections(IEnumerable original, IEnumerable copy, string path, int depth)
    {
        if (CustomComparerOf(original) is { } comparer && comparer.GetType() != CustomComparerOf(copy)?.GetType())
            return $"'{path}' loses its comparer ({comparer.GetType().Name})";
        if (original is IDictionary map && copy is IDictionary mapCopy)
        {
            if (map.Count != mapCopy.Count) return $"'{path}' has a different number of entries after deserialization";
            return map.Keys.Cast<object>().Take(MaxItems).Where(mapCopy.Contains)
                .Select(key => Difference(map[key], mapCopy[key], $"{path}[]", depth + 1)).FirstOrDefault(found => found is not null);
        }
        if (CountOf(original) != CountOf(copy)) return $"'{path}' has a different number of items after deserialization";
        if (original is not IList && Shapes.IsSet(original.GetType())) return null; // The order of a set's items has no meaning.
        return original.Cast<object?>().Zip(copy.Cast<object?>()).Take(MaxItems)
            .Select(pair => Difference(pair.First, pair.Second, $"{path}[]", depth + 1)).FirstOrDefault(found => found is not null);
    }

    private static int CountOf(IEnumerable items) => items is ICollection collection ? collection.Count : items.Cast<object?>().Count();

    /// <summary>Returns the comparer of a set or dictionary, unless it behaves like the default one.</summary>
    private static object? CustomComparerOf(IEnumerable collection)
    {
        var property = Array.Find(collection.GetType().GetProperties(), property => ComparerNames.Contains(property.Name));
        if (property?.GetValue(collection) is not { } comparer || !property.PropertyType.IsGenericType) return null;
        var isEquality = property.PropertyType.GetGenericTypeDefinition() == typeof(IEqualityComparer<>);
        var defaults = (isEquality ? typeof(EqualityComparer<>) : typeof(Comparer<>))
            .MakeGenericType(property.PropertyType.GenericTypeArguments[0]);
        var isDefault = comparer.Equals(defaults.GetProperty(nameof(Comparer<int>.Default))?.GetValue(null))
            || (isEquality && comparer.Equals(StringComparer.Ordinal));
        return isDefault ? null : comparer;
    }

    /// <summary>Returns the members that hold data. Computed properties and private scalar fields are left out, because they may be
    /// caches. So are the internals of the framework's types.</summary>
    private static (string, Func<object, object?>)[] MembersOf(Type type)
    {
        var isFramework = type.Namespace?.Split('.')[0] == "System";
        var fields = type.GetFields(Instance)
            .Where(field => field.IsPublic || (!isFramework && !field.Name.StartsWith('<') && IsCollection(field.FieldType)))
            .Where(field => !IsIgnored(field))
            .Select(field => (field.Name, (Func<object, object?>)field.GetValue));
        var properties = type.GetProperties()
            .Where(property => property is { GetMethod: { IsPublic: true, IsStatic: false } } && property.GetIndexParameters().Length == 0)
            .Where(property => !property.PropertyType.IsByRefLike && !IsIgnored(property))
            .Where(property => isFramework ? IsPair(type) : HoldsData(property))
            .Select(property => (property.Name, (Func<object, object?>)property.GetValue));
        return [.. properties, .. fields];
    }

    private static bool IsPair(Type type) => type.IsGenericType
        && (type.GetGenericTypeDefinition() == typeof(KeyValuePair<,>) || type.IsAssignableTo(typeof(IStructuralEquatable)));

    private static bool HoldsData(PropertyInfo property) =>
        property.CanWrite || property.DeclaringType?.GetField($"<{property.Name}>k__BackingField", Instance) is not null;

    private static bool IsCollection(Type type) => type != typeof(string) && type.IsAssignableTo(typeof(IEnumerable));

    private static bool IsIgnored(MemberInfo member) =>
        member.GetCustomAttribute<JsonIgnoreAttribute>() is { Condition: JsonIgnoreCondition.Always }
        || member.IsDefined(typeof(System.Runtime.Serialization.IgnoreDataMemberAttribute));
}
