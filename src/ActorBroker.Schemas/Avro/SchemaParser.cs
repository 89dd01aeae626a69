using System.Text.Json;
using Attributes = System.Collections.Generic.OrderedDictionary<string, System.Text.Json.JsonElement>;

namespace ActorBroker.Schemas.Avro;

/// <summary>Builds the types of one schema and its references from their JSON. It recurses only as deep as the JSON is nested.</summary>
/// <remarks>Apache.Avro's parser can't provide a registry's model: it rejects schemas that Java clients register, and it changes or drops
/// attributes that are part of a schema's identity. <c>AvroParsingTests</c> has examples of both.</remarks>
internal sealed class SchemaParser
{
    private static readonly JsonDocumentOptions Options = new()
    {
        MaxDepth = SchemaLimits.MaxSchemaDepth,
        CommentHandling = JsonCommentHandling.Skip,
    };

    private static readonly string[] TypeKeys =
        ["type", "name", "namespace", "doc", "aliases", "fields", "symbols", "size", "items", "values"];

    private static readonly string[] EnumKeys = [.. TypeKeys, "default"];
    private static readonly string[] FieldKeys = ["name", "type", "doc", "default", "order", "aliases"];

    private readonly Dictionary<string, NamedType> _types = [];
    private readonly List<RecordType> _records = [];

    /// <summary>Types that an earlier document also defines, which is allowed if the definitions are the same.</summary>
    private readonly List<(NamedType Earlier, NamedType Later)> _redefinitions = [];

    /// <summary>The position of the text that is being parsed.</summary>
    private int _document;

    /// <summary>Counts toward <see cref="AvroLimits.MaxTotalNameLength"/>.</summary>
    private int _totalNameLength;

    /// <summary>The length of the text that is being parsed.</summary>
    private int _textLength;

    /// <summary>Counts toward <see cref="AvroLimits.MaxDeclaredNameLength"/> for the text that is being parsed.</summary>
    private int _declaredNameLength;

    /// <exception cref="InvalidSchemaException">The schema or one of its references is invalid.</exception>
    public static (AvroType Root, string Canonical, string Normalized) Parse(string text, IReadOnlyList<SchemaDependency> dependencies)
    {
        var parser = new SchemaParser();
        foreach (var dependency in dependencies.DistinctBy(dependency => dependency.Text))
            parser.ParseDependency(dependency);
        var root = parser.ParseDocument(text);
        RecordLayout.Assign(parser._records);
        var canonical = SchemaWriter.Write(root, parser._types, parser._document, normalize: false);
        var normalized = SchemaWriter.Write(root, parser._types, parser._document, normalize: true);

        // The registry stores the canonical text, which may be shorter. It must be within the limit when it is parsed again.
        parser.CheckDeclaredNames(canonical.Length);
        return (root, canonical, normalized);
    }

    private void ParseDependency(SchemaDependency dependency)
    {
        try
        {
            ParseDocument(dependency.Text);
        }
        catch (InvalidSchemaException error)
        {
            throw new InvalidSchemaException($"Referenced schema '{dependency.Name}' is invalid. {error.Message}", error);
        }
        _document++;
    }

    private AvroType ParseDocument(string text)
    {
        _textLength = text.Length;
        _declaredNameLength = 0;
        var root = ParseType(ParseJson(text), "", "the schema");
        foreach (var (earlier, later) in _redefinitions)
        {
            if (SchemaWriter.Definition(earlier) != SchemaWriter.Definition(later))
                throw new InvalidSchemaException($"Type '{later.Name.Full}' has a different definition in a referenced schema.");
        }
        _redefinitions.Clear();
        return root;
    }

    private static JsonElement ParseJson(string text)
    {
        try
        {
            var json = JsonElement.Parse(text, Options);
            ReadStrings(json);
            return json;
        }
        catch (JsonException error)
        {
            throw new InvalidSchemaException($"The schema is not valid JSON: {error.Message}", error);
        }
        catch (Exception error) when (error is ArgumentException or InvalidOperationException)
        {
            throw new InvalidSchemaException("The schema contains an unpaired UTF-16 surrogate.", error);
        }
    }

    /// <summary>An escaped unpaired surrogate fails only when its string is read. Reading all strings now keeps later code simple.
    /// </summary>
    private static void ReadStrings(JsonElement json)
    {
        switch (json.ValueKind)
        {
            case JsonValueKind.String:
                _ = json.GetString();
                break;
            case JsonValueKind.Array:
                foreach (var item in json.EnumerateArray()) ReadStrings(item);
                break;
            case JsonValueKind.Object:
                foreach (var value in json.Properties().Values) ReadStrings(value);
                break;
        }
    }

    /// <param name="space">The enclosing namespace.</param>
    /// <param name="owner">The enclosing field, for error messages.</param>
    private AvroType ParseType(JsonElement json, string space, string owner) => json.ValueKind switch
    {
        JsonValueKind.String => Find(json.GetString()!, space, owner),
        JsonValueKind.Array => ParseUnion(json, space, owner),
        JsonValueKind.Object => ParseObject(json.Properties(), space, owner),
        _ => throw new InvalidSchemaException($"Invalid type {json.Excerpt()} in {owner}. Expected a type name, an object or an array."),
    };

    private AvroType Find(string name, string space, string owner)
    {
        if (AvroType.PrimitiveKind(name) is { } kind) return new AvroType(kind);
        return _types.GetValueOrDefault(Resolve(name, space).Full) ?? _types.GetValueOrDefault(name) ?? throw new InvalidSchemaException(
            $"Unknown type '{name}' in {owner}. Define it before its first use, or add a reference to the schema that defines it.");
    }

    private UnionType ParseUnion(JsonElement json, string space, string owner)
    {
        var branches = json.EnumerateArray().Select(branch => ParseType(branch, space, owner)).ToArray();
        var indexes = new Dictionary<string, int>();
        foreach (var branch in branches)
        {
            if (branch is UnionType)
                throw new InvalidSchemaException($"The union in {owner} directly contains another union. Merge their branches.");
            if (!indexes.TryAdd(branch.BranchName, indexes.Count))
                throw new InvalidSchemaException($"The union in {owner} contains '{branch.BranchName}' more than once.");
        }
        return new UnionType(branches, indexes);
    }

    private AvroType ParseObject(Attributes json, string space, string owner)
    {
        var type = Required(json, "type", owner);
        if (type.ValueKind == JsonValueKind.Object) return ParseObject(Unwrap(json, type, owner), space, owner);
        var keyword = type.AsString();
        if (keyword is not null && AvroType.PrimitiveKind(keyword) is { } kind)
            return new AvroType(kind) { Attributes = Custom(json, TypeKeys), Logical = LogicalType.Of(kind, json) };
        return keyword switch
        {
            "record" or "error" => ParseRecord(json, Declare(json, space, owner), isError: keyword == "error"),
            "enum" => ParseEnum(json, Declare(json, space, owner)),
            "fixed" => ParseFixed(json, Declare(json, space, owner)),
            "array" => Collection(AvroKind.Array, "items"),
            "map" => Collection(AvroKind.Map, "values"),
            _ => ParseType(type, space, owner),
        };

        CollectionType Collection(AvroKind collection, string key) =>
            new(collection, ParseType(Required(json, key, owner), space, owner)) { Attributes = Custom(json, TypeKeys) };
    }

    /// <summary>Apache.Avro for .NET writes a logical type as a wrapper around its underlying type. Java's form is one object.</summary>
    private static Attributes Unwrap(Attributes wrapper, JsonElement type, string owner)
    {
        var inner = type.Properties();
        if (Required(inner, "type", owner).ValueKind == JsonValueKind.Object)
            throw new InvalidSchemaException($"Invalid type {type.Excerpt()} in {owner}. Its attribute 'type' must be a type name.");
        var merged = new Attributes(Custom(wrapper, TypeKeys));
        foreach (var (key, value) in inner) merged[key] = value;
        return merged;
    }

    private RecordType ParseRecord(Attributes json, TypeDeclaration declaration, bool isError)
    {
        var record = new RecordType(declaration, isError) { Attributes = Custom(json, TypeKeys) };
        Define(record);
        _records.Add(record);
        var owner = record.ToString();
        foreach (var item in Items(Required(json, "fields", owner), "fields", owner))
        {
            if (item.ValueKind != JsonValueKind.Object)
                throw new InvalidSchemaException($"Invalid field {item.Excerpt()} in {owner}. Expected an object with a name and a type.");
            var field = ParseField(item.Properties(), record.Name, owner);
            if (!record.Fields.TryAdd(field.Name, field)) throw new InvalidSchemaException($"Duplicate field '{field.Name}' in {owner}.");
        }
        return record;
    }

    private RecordField ParseField(Attributes json, AvroName record, string recordOwner)
    {
        var name = Identifier(Name(Required(json, "name", $"a field of {recordOwner}"), recordOwner), recordOwner);
        var owner = $"field '{record.Simple}.{name}'";
        return new RecordField(
            name,
            ParseType(Required(json, "type", owner), record.Namespace, owner),
            Doc: json.GetValueOrDefault("doc").AsString(),
            Default: json.TryGetValue("default", out var value) ? value : null,
            Order(json, owner),
            Aliases: [.. Aliases(json, owner).Distinct()],
            Custom(json, FieldKeys));
    }

    private static string? Order(Attributes json, string owner)
    {
        if (!json.TryGetValue("order", out var value)) return null;
        var order = value.AsString()?.ToLowerInvariant();
        return order switch
        {
            "ascending" => null,
            "descending" or "ignore" => order,
            _ => throw new InvalidSchemaException($"Invalid order {value.Excerpt()} in {owner}. Expected ascending, descending or ignore."),
        };
    }

    private EnumType ParseEnum(Attributes json, TypeDeclaration declaration)
    {
        var owner = $"enum '{declaration.Name.Full}'";
        var symbols = new OrderedDictionary<string, int>();
        foreach (var item in Items(Required(json, "symbols", owner), "symbols", owner))
        {
            var symbol = Identifier(Name(item, owner), owner);
            if (!symbols.TryAdd(symbol, symbols.Count)) throw new InvalidSchemaException($"Duplicate symbol '{symbol}' in {owner}.");
        }
        var defaultSymbol = json.GetValueOrDefault("default").AsString();
        if (defaultSymbol is not null && !symbols.ContainsKey(defaultSymbol))
            throw new InvalidSchemaException($"The default {json["default"].Excerpt()} of {owner} is not one of its symbols.");
        var type = new EnumType(declaration, symbols, defaultSymbol) { Attributes = Custom(json, EnumKeys) };
        Define(type);
        return type;
    }

    private FixedType ParseFixed(Attributes json, TypeDeclaration declaration)
    {
        var owner = $"fixed '{declaration.Name.Full}'";
        var size = Required(json, "size", owner);
        if (size.AsInt32() is not (>= 0 and var sizeBytes))
            throw new InvalidSchemaException($"Invalid size {size.Excerpt()} in {owner}. Expected a non-negative integer.");
        var logical = LogicalType.Of(AvroKind.Fixed, json, sizeBytes);
        var type = new FixedType(declaration, sizeBytes) { Attributes = Custom(json, TypeKeys), Logical = logical };
        Define(type);
        return type;
    }

    /// <summary>Namespaces aren't checked, because connectors derive them from host and topic names, which often contain hyphens.</summary>
    private TypeDeclaration Declare(Attributes json, string space, string owner)
    {
        var declaredSpace = json.GetValueOrDefault("namespace").AsString();
        var name = Resolve(Name(Required(json, "name", owner), owner), declaredSpace ?? space);
        Identifier(name.Simple, owner);
        if (AvroType.PrimitiveKind(name.Full) is not null)
            throw new InvalidSchemaException($"Invalid name '{name.Full}' in {owner}. A type can't be named after a primitive type.");
        var aliases = Aliases(json, owner).Select(alias => Resolve(alias, name.Namespace)).Distinct();
        return new TypeDeclaration(Retain(name), json.GetValueOrDefault("doc").AsString(), [.. aliases.Select(Retain)], _document);
    }

    private AvroName Retain(AvroName name)
    {
        _declaredNameLength += name.Full.Length;
        CheckDeclaredNames(_textLength);
        return name;
    }

    private void CheckDeclaredNames(int textLength)
    {
        if (_declaredNameLength <= AvroLimits.MaxDeclaredNameLength(textLength)) return;
        throw new InvalidSchemaException("The full names of the schema's types and aliases are too long in total. Shorten the namespace.");
    }

    private void Define(NamedType type)
    {
        if (_types.TryGetValue(type.Name.Full, out var earlier))
        {
            if (earlier.Declaration.Document == _document)
                throw new InvalidSchemaException($"Type '{type.Name.Full}' is defined twice. Refer to it by name after its definition.");
            _redefinitions.Add((earlier, type));
        }
        _types[type.Name.Full] = type;
    }

    private AvroName Resolve(string text, string space)
    {
        var name = AvroName.Resolve(text, space);
        CheckLength(name.Full);
        _totalNameLength += name.Full.Length;
        if (_totalNameLength > AvroLimits.MaxTotalNameLength)
            throw new InvalidSchemaException($"The schema's full type names exceed {AvroLimits.MaxTotalNameLength} characters in total.");
        return name;
    }

    private static IEnumerable<string> Aliases(Attributes json, string owner) =>
        json.TryGetValue("aliases", out var aliases) ? Items(aliases, "aliases", owner).Select(alias => Name(alias, owner)) : [];

    private static string Name(JsonElement json, string owner)
    {
        var name = json.AsString() ?? throw new InvalidSchemaException($"Invalid name {json.Excerpt()} in {owner}. Expected a string.");
        CheckLength(name);
        return name;
    }

    private static void CheckLength(string name)
    {
        if (name.Length > AvroLimits.MaxNameLength)
            throw new InvalidSchemaException($"Name '{JsonElements.Excerpt(name)}' is longer than {AvroLimits.MaxNameLength} characters.");
    }

    private static string Identifier(string name, string owner) => AvroName.IsIdentifier(name) ? name : throw new InvalidSchemaException(
        $"Invalid name '{name}' in {owner}. A name consists of letters, digits and underscores, and doesn't start with a digit.");

    private static JsonElement Required(Attributes json, string key, string owner) =>
        json.TryGetValue(key, out var value) ? value : throw new InvalidSchemaException($"Missing attribute '{key}' in {owner}.");

    private static JsonElement.ArrayEnumerator Items(JsonElement json, string key, string owner) => json.ValueKind == JsonValueKind.Array
        ? json.EnumerateArray()
        : throw new InvalidSchemaException($"Attribute '{key}' in {owner} must be an array.");

    private static KeyValuePair<string, JsonElement>[] Custom(Attributes json, string[] reserved) =>
        [.. json.Where(attribute => !reserved.Contains(attribute.Key))];
}
