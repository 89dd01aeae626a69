using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace ActorBroker.Generators;

/// <summary>A field of a structure: a parameter of its constructor, or a property with <c>init</c>.</summary>
internal sealed class Field(IPropertySymbol property, IParameterSymbol? parameter, Compilation compilation)
{
    public string Name => property.Name;

    /// <summary>The name of the variable that holds the field while the structure is read.</summary>
    public string Local => "_" + Name;

    public ITypeSymbol Type => property.Type;

    public ISymbol Symbol => parameter ?? (ISymbol)property;

    public IParameterSymbol? Parameter => parameter;

    public uint? Tag => (uint?)Attribute("Tag").Argument();

    public string Declaration(string value) => $"{Type.FullName()} {Local} = {value};";

    public AttributeData? Attribute(string name) => parameter.Attribute(name) ?? property.Attribute(name);

    /// <summary>The expression that is true in the versions of this attribute, or null if the field lacks the attribute.</summary>
    public string? Condition(string attribute) => Symbol.Condition(Attribute(attribute).Argument());

    /// <summary>The fields of a structure, in their order on the wire.</summary>
    public static List<Field> Of(INamedTypeSymbol type, Compilation compilation)
    {
        var constructor = type.InstanceConstructors.Where(each => !each.Parameters.Any(p => p.Type.Is(type)))
            .OrderByDescending(each => each.Parameters.Length).First();
        var fields = constructor.Parameters.Select(each => new Field(PropertyOf(type, each), each, compilation)).ToList();
        fields.AddRange(type.GetMembers().OfType<IPropertySymbol>()
            .Where(each => each is { IsStatic: false, SetMethod: not null } && fields.All(field => field.Name != each.Name))
            .Select(each => new Field(each, null, compilation)).ToList());

        foreach (var field in fields.Where(each => (each.Attribute("First") ?? each.Attribute("Before")) is not null).ToList())
        {
            fields.Remove(field);
            var index = field.Attribute("Before").Argument() is string next ? fields.FindIndex(each => each.Name == next) : 0;
            fields.Insert(index >= 0 ? index : throw new SchemaException(field.Symbol, "[Before] must name another field"), field);
        }

        return fields;
    }

    /// <summary>The expression for the field's value in a message that does not have the field.</summary>
    public string Default()
    {
        if (Attribute("Tag").Argument("Default") is { } given) return Constant(given);
        if (parameter is { HasExplicitDefaultValue: true })
            return parameter.ExplicitDefaultValue is { } value ? Constant(value) : "default";
        if (parameter is not null) return Empty();
        if (property.DeclaringSyntaxReferences.FirstOrDefault()?.GetSyntax() is not PropertyDeclarationSyntax declaration)
            throw new SchemaException(property, "the default of a property in another project is unknown. Use Tag's argument Default");
        // A property that is computed from others can't have an initializer.
        var isComputed = declaration.AccessorList?.Accessors.Any(accessor => accessor.ExpressionBody is not null) == true;
        if (declaration.Initializer?.Value is not { } initializer) return property.IsRequired || isComputed ? Empty() : "default";

        var model = compilation.GetSemanticModel(initializer.SyntaxTree);
        if (model.GetConstantValue(initializer).Value is { } constant) return Constant(constant);
        if (initializer is CollectionExpressionSyntax { Elements.Count: 0 }) return "[]";
        return model.GetSymbolInfo(initializer).Symbol is IFieldSymbol shared
            ? $"{shared.ContainingType.FullName()}.{shared.Name}"
            : throw new SchemaException(property, "a default must be a constant, a static field or []");
    }

    private string Constant(object value) =>
        $"({Type.FullName()})({SymbolDisplay.FormatPrimitive(value, quoteStrings: true, useHexadecimalNumbers: false)})";

    private string Empty() => Type switch
    {
        { NullableAnnotation: NullableAnnotation.Annotated } => "null",
        { SpecialType: SpecialType.System_String } => "\"\"",
        IArrayTypeSymbol or { Name: "ImmutableArray" } => "[]",
        _ => Type.GetMembers("None").OfType<IFieldSymbol>().Any() ? Type.FullName() + ".None" : "default",
    };

    private static IPropertySymbol PropertyOf(INamedTypeSymbol? type, IParameterSymbol parameter) =>
        type is null
            ? throw new SchemaException(parameter, "each parameter of the constructor needs a property of its name")
            : type.GetMembers().OfType<IPropertySymbol>()
                .FirstOrDefault(each => each.Name.Equals(parameter.Name, StringComparison.OrdinalIgnoreCase))
            ?? PropertyOf(type.BaseType, parameter);
}
