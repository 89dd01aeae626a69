using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace ActorBroker.Client;

/// <summary>Changes the contracts of System.Text.Json, so that a value either reads back with all its data or is refused when it is
/// written.</summary>
/// <remarks>The serializer applies the contract of each type that it meets, so the rules also hold for members and for items of
/// collections.</remarks>
internal static class JsonContracts
{
    private const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly ConditionalWeakTable<JsonSerializerOptions, JsonSerializerOptions> Known = [];
    private static readonly Type[] Stacks =
        [typeof(Stack<>), typeof(ConcurrentStack<>), typeof(ImmutableStack<>), typeof(IImmutableStack<>)];

    /// <summary>Returns a copy of the options with the rules. The copy is shared, because it caches the contracts.</summary>
    public static JsonSerializerOptions Lossless(JsonSerializerOptions options) => Known.GetValue(options, static given => new(given)
    {
        TypeInfoResolver = (given.TypeInfoResolver ?? new DefaultJsonTypeInfoResolver()).WithAddedModifier(Modify),
    });

    private static void Modify(JsonTypeInfo contract)
    {
        if (contract.Kind == JsonTypeInfoKind.None || Nullable.GetUnderlyingType(contract.Type) is not null) return;
        var isObject = contract.Kind == JsonTypeInfoKind.Object;
        var lost = isObject ? ConnectFields(contract) : null;

        // The contract knows the parameters of the constructor only after all modifiers have run.
        var problem = new Lazy<string?>(() => isObject ? lost ?? ConstructorProblem(contract) : CollectionProblem(contract.Type));
        var others = contract.OnSerializing;
        contract.OnSerializing = value =>
        {
            var type = value.GetType();
            var found = type == contract.Type ? problem.Value
                : !isObject ? problem.Value ?? (contract.Type.IsInterface ? null : CollectionProblem(type))
                : $"it is declared as {contract.Type.Name}. "
                    + $"Add [JsonDerivedType(typeof({type.Name}), \"{type.Name}\")] to {contract.Type.Name}";
            if (found is not null) throw Refusal(type, found);
            others?.Invoke(value);
        };
        if (contract.PolymorphismOptions?.DerivedTypes.FirstOrDefault(d => d.TypeDiscriminator is null && d.DerivedType != contract.Type)
            is { DerivedType: { } nameless })
            throw Refusal(nameless, $"its [JsonDerivedType] attribute on {contract.Type.Name} has no type discriminator. Add one");
    }

    private static NotSupportedException Refusal(Type type, string reason) =>
        new($"Type {type.Name} would lose data in a JSON round trip because {reason}, or pass a custom serializer.");

    /// <summary>Gives each member that a reader could not set a setter, which writes the member's field.</summary>
    /// <returns>The reason why the data of a field would be lost, or null if each field has a member.</returns>
    private static string? ConnectFields(JsonTypeInfo contract)
    {
        foreach (var member in contract.Properties)
            if (member is { Get: not null, Set: null, AttributeProvider: PropertyInfo { SetMethod: not null } property })
                member.Set = property.SetValue;

        string? lost = null;
        foreach (var field in FieldsOf(contract.Type).Where(field => !IsIgnored(field)))
        {
            var member = contract.Properties.FirstOrDefault(p => field.Equals(p.AttributeProvider))
                ?? contract.Properties.FirstOrDefault(
                    p => p.AttributeProvider is MemberInfo named && Plain(named.Name) == Plain(field.Name));
            if (member is { Get: not null, Set: null } && Accepts(field.FieldType, member.PropertyType)) member.Set = field.SetValue;
            if (member is null or { Get: null, AttributeProvider: PropertyInfo { GetMethod: null or { IsPublic: false } } }
                || (member is { Get: not null, Set: null } && !IsParameter(contract.Type, field)))
                lost ??= $"no JSON property restores its field {field.Name}. Add a public property with the same name and type, mark the "
                    + "field with [JsonInclude] or [JsonIgnore]";
        }
        return lost;
    }

    /// <summary>For a member whose type is an interface of a list or a dictionary, a reader creates that class.</summary>
    private static bool Accepts(Type field, Type member) =>
        field.IsAssignableFrom(member)
        || (member.IsInterface && member.IsAssignableFrom(field) && field.GenericTypeArguments.SequenceEqual(member.GenericTypeArguments)
            && field.IsGenericType && field.GetGenericTypeDefinition() is var kind
            && (kind == typeof(List<>) || kind == typeof(Dictionary<,>)));

    private static string? ConstructorProblem(JsonTypeInfo contract) =>
        contract.CreateObject is not null
        || (contract.ConstructorAttributeProvider is ConstructorInfo constructor
            && constructor.GetParameters().Length
                == contract.Properties.Count(p => p.AssociatedParameter is { IsMemberInitializer: false }))
            ? null
            : "it has no constructor whose parameters all match members by name and type. Add one with [JsonConstructor]";

    /// <summary>JSON has only the items of a collection, and a reader adds them in their order.</summary>
    private static string? CollectionProblem(Type type)
    {
        if (type.IsGenericType && Stacks.Contains(type.GetGenericTypeDefinition()))
            return "a stack is deserialized in reverse order. Use a list";
        if (type.IsGenericType && type.GetGenericTypeDefinition() == typeof(IGrouping<,>))
            return "a grouping would lose its key. Use a dictionary";
        var extra = FieldsOf(type).FirstOrDefault(field =>
            field.DeclaringType!.Namespace?.Split('.')[0] is not ("System" or "Microsoft") && !IsIgnored(field)
            && (field.IsPublic || field.Name.EndsWith(">k__BackingField", StringComparison.Ordinal) || IsShownBesideItems(field)));
        return extra is null ? null : $"it is a collection with an additional member, {extra.Name}. Move the collection into a property";
    }

    /// <summary>A collection keeps its items and their count in private fields too, and those read back.</summary>
    private static bool IsShownBesideItems(FieldInfo field) =>
        (field.FieldType == typeof(string) || field.FieldType.IsValueType) && Array.Exists(
            field.DeclaringType!.GetProperties(BindingFlags.Instance | BindingFlags.Public),
            p => Plain(p.Name) == Plain(field.Name) && p.Name is not ("Count" or "Length" or "Capacity" or "IsReadOnly"));

    private static IEnumerable<FieldInfo> FieldsOf(Type? type) =>
        type is null ? [] : type.GetFields(Declared).Concat(FieldsOf(type.BaseType));

    private static bool IsIgnored(FieldInfo field) =>
        field.GetCustomAttribute<JsonIgnoreAttribute>() is { Condition: JsonIgnoreCondition.Always }
        || field.FieldType.IsAssignableTo(typeof(Delegate))
        || Array.Exists(
            field.DeclaringType!.GetProperties(Declared),
            p => Plain(p.Name) == Plain(field.Name)
                && p.GetCustomAttribute<JsonIgnoreAttribute>() is { Condition: JsonIgnoreCondition.Always });

    /// <summary>A reader uses a constructor with parameters only if the type has no other public one, or if an attribute chooses
    /// it.</summary>
    private static bool IsParameter(Type type, FieldInfo field) => type.GetConstructors(Declared)
        .Where(
            c => c.IsDefined(typeof(JsonConstructorAttribute)) || (c.IsPublic && !type.IsValueType && type.GetConstructors().Length == 1))
        .Any(c => Array.Exists(c.GetParameters(), p => Plain(p.Name!) == Plain(field.Name)));

    /// <summary>Removes from a name what conventions and the compiler add to a field, as in <c>_id</c>, <c>m_id</c> and
    /// <c>&lt;Id&gt;P</c>.</summary>
    private static string Plain(string name) =>
        (name[0] == '<' ? name[1..name.IndexOf('>')] : name.StartsWith("m_", StringComparison.Ordinal) ? name[2..] : name)
        .Trim('_').ToUpperInvariant();
}
