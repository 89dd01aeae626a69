using System.Collections;
using System.Collections.Immutable;
using System.Globalization;
using System.Reflection;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Tests.Actors.Hosting;

/// <summary>Creates values of any record type, and shows all their fields as text. The seed determines the values.</summary>
internal sealed class Samples(int seed)
{
    private readonly Random _random = new(seed);
    private readonly NullabilityInfoContext _nullability = new();

    /// <summary>A value in which about a third of the nullable fields are null.</summary>
    public object Next(Type type)
    {
        var items = type.GenericTypeArguments;
        return type switch
        {
            { IsEnum: true } when Enum.GetValues(type) is var values => values.GetValue(_random.Next(values.Length))!,
            { IsArray: true } => List(type.GetElementType()!),
            { IsAbstract: true } => Next(type.Assembly.GetTypes().Where(each => each.IsSubclassOf(type)).MinBy(each => each.FullName)!),
            { Name: nameof(Boolean) } => _random.Next(2) == 0,
            { Name: nameof(String) } => $"s{_random.Next(100)}",
            { Name: nameof(UInt128) } => (UInt128)_random.Next(100),
            { Name: nameof(TimeSpan) } => TimeSpan.FromSeconds(_random.Next(100)),
            { Name: nameof(DateTimeOffset) } => DateTimeOffset.UnixEpoch.AddSeconds(_random.Next(100)),
            { Name: nameof(RecordCopy) } =>
                RecordCopy.Of(default, _random.Next(100), OptionalBytes.Null, (byte[])List(typeof(byte)), []),
            { IsPrimitive: true } => Convert.ChangeType(_random.Next(1, 100), type, CultureInfo.InvariantCulture),
            { Name: "ReadOnlyMemory`1" } => new ReadOnlyMemory<byte>((byte[])List(typeof(byte))),
            { Name: "ImmutableArray`1" } => Collect(typeof(ImmutableArray), items, items[0]),
            { Name: "ImmutableHashSet`1" } => Collect(typeof(ImmutableHashSet), items, items[0]),
            { Name: "ImmutableSortedDictionary`2" } =>
                Collect(typeof(ImmutableSortedDictionary), items, typeof(KeyValuePair<,>).MakeGenericType(items), count: 1),
            // Reflection reports each type argument as nullable, but not every map allows null values.
            { Name: "KeyValuePair`2" } => Activator.CreateInstance(type, Next(items[0]), Next(items[1]))!,
            _ => Record(type),
        };
    }

    /// <summary>The fields are in alphabetical order, so the text does not depend on their order on the wire.</summary>
    public static string Show(object? value) => value switch
    {
        null => "null",
        IFormattable or string or bool => Convert.ToString(value, CultureInfo.InvariantCulture)!,
        ReadOnlyMemory<byte> bytes => Show(bytes.ToArray()),
        RecordCopy record => Show(record.View.Value.ToArray()),
        IEnumerable items => $"[{string.Join(",", items.Cast<object>().Select(Show))}]",
        _ when Fields(value.GetType()).ToList() is [{ Name: "Value" } only] => Show(only.GetValue(value)),
        _ => $"{NameOf(value.GetType())}({ShowFields(value)})",
    };

    private static string ShowFields(object record) =>
        string.Join(",", Fields(record.GetType()).Select(each => $"{each.Name}={Show(each.GetValue(record))}"));

    /// <summary>The answers of the controller differ only in the command around them.</summary>
    private static string NameOf(Type type) => type.Name == "Answer" ? $"{type.DeclaringType!.Name}.Answer" : type.Name.Split('`')[0];

    private static ConstructorInfo ConstructorOf(Type type) => type.GetConstructors().MaxBy(each => each.GetParameters().Length)!;

    private static IEnumerable<PropertyInfo> Fields(Type type) =>
        type.GetProperties(BindingFlags.Public | BindingFlags.Instance)
            .Where(each => each.CanWrite || IsParameter(type, each)).OrderBy(each => each.Name, StringComparer.Ordinal);

    private static bool IsParameter(Type type, PropertyInfo property) =>
        ConstructorOf(type).GetParameters().Any(each => property.Name.Equals(each.Name, StringComparison.OrdinalIgnoreCase));

    private object Record(Type type)
    {
        var record = ConstructorOf(type).Invoke([.. ConstructorOf(type).GetParameters().Select(each => Field(_nullability.Create(each)))]);
        foreach (var property in Fields(type).Where(each => !IsParameter(type, each)))
            property.SetValue(record, Field(_nullability.Create(property)));
        return record;
    }

    private object? Field(NullabilityInfo field) => field.ReadState == NullabilityState.Nullable && _random.Next(3) == 0
        ? null
        : Next(Nullable.GetUnderlyingType(field.Type) ?? field.Type);

    private Array List(Type item, int? count = null)
    {
        var items = Array.CreateInstance(item, count ?? _random.Next(1, 3));
        for (var i = 0; i < items.Length; i++) items.SetValue(Next(item), i);
        return items;
    }

    private object Collect(Type factory, Type[] arguments, Type item, int? count = null) =>
        factory.GetMethods().Single(method => method.Name == "CreateRange" && method.GetParameters().Length == 1)
            .MakeGenericMethod(arguments).Invoke(null, [List(item, count)])!;
}
