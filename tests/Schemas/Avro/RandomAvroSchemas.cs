using System.Text.Json.Nodes;
using static ActorBroker.Tests.Schemas.Avro.AvroExamples;

namespace ActorBroker.Tests.Schemas.Avro;

/// <summary>Generates schemas, and the kinds of edits that their authors make, whether or not they are compatible.</summary>
/// <remarks>It avoids what the specification resolves, but Apache.Avro for .NET doesn't: a change between string and bytes, a changed
/// namespace, a union default that isn't of the first branch, an integer as a floating-point default, and a renamed field without a
/// default.</remarks>
internal sealed class RandomAvroSchemas(Random random)
{
    private static readonly string[] Numbers = ["int", "long", "float", "double"];

    /// <summary>The records declared so far, which later types may refer to.</summary>
    private readonly List<string> _records = [];

    /// <summary>Either "string" or "bytes", so that no edit changes one to the other.</summary>
    private readonly string _text = random.Next(2) == 0 ? "string" : "bytes";

    private int _nextName;

    public string Create()
    {
        var root = Node(NewRecord(depth: 3));
        root["namespace"] = "shop";
        return root.ToJsonString();
    }

    /// <summary>The result may be invalid, for example if a definition that is still in use was removed.</summary>
    public string Mutate(string schema)
    {
        var root = JsonNode.Parse(schema)!;
        for (var edits = random.Next(1, 4); edits > 0; edits--) Edit(Pick([.. Objects(root)]));

        // Inner fields come first, because making a field optional copies its type.
        var fields = Objects(root).SelectMany(node => node["fields"]?.AsArray() ?? []).Reverse().ToList();
        foreach (var renamed in fields.Where(field => field!["aliases"] is not null)) MakeOptional(renamed!);
        return root.ToJsonString();
    }

    private static void MakeOptional(JsonNode field)
    {
        JsonNode?[] branches = field["type"] is JsonArray union ? [.. union] : [field["type"]];
        var others = branches.Where(branch => !JsonNode.DeepEquals(branch, "null")).Select(branch => branch!.DeepClone());
        field["type"] = new JsonArray(["null", .. others]);
        field["default"] = null;
    }

    private void Edit(JsonObject node)
    {
        if (node["fields"] is JsonArray fields) EditNamed(node, fields, () => Node(NewField(depth: 1)));
        else if (node["symbols"] is JsonArray symbols) EditEnum(node, symbols);
        else if (node["size"] is not null) node["size"] = random.Next(1, 3);
        else if (node["items"] is not null) EditType(node, "items");
        else if (node["values"] is not null) EditType(node, "values");
        else if (random.Next(3) == 0) Rename(node);
        else EditType(node, "type");
    }

    private void EditEnum(JsonObject node, JsonArray symbols)
    {
        EditNamed(node, symbols, () => NewName());
        if (symbols.Count == 0) symbols.Add(NewName());
        if (random.Next(2) == 0) node["default"] = symbols[0]!.DeepClone();
        else node.Remove("default");
    }

    private void EditNamed(JsonObject node, JsonArray members, Func<JsonNode> create)
    {
        if (random.Next(5) == 0) Rename(node);
        else EditList(members, create);
    }

    private void EditList(JsonArray members, Func<JsonNode> create)
    {
        if (members.Count == 0 || random.Next(2) == 0)
        {
            members.Insert(random.Next(members.Count + 1), create());
            return;
        }
        var member = Pick([.. members]);
        members.Remove(member);
        if (random.Next(2) == 0) members.Add(member);
    }

    private void Rename(JsonObject node)
    {
        if (random.Next(4) > 0) node["aliases"] = new JsonArray(node["name"]!.DeepClone());
        node["name"] = NewName();
    }

    private void EditType(JsonObject node, string key)
    {
        node.Remove("default");
        if (node[key] is JsonArray branches) EditList(branches, () => Node(NewPrimitive()));
        else if (random.Next(2) == 0) node[key] = new JsonArray("null", node[key]!.DeepClone());
        else node[key] = Node(NewPrimitive());
    }

    private static IEnumerable<JsonObject> Objects(JsonNode? node) => node switch
    {
        JsonObject members => members.Where(member => member.Key != "default").SelectMany(member => Objects(member.Value)).Prepend(members),
        JsonArray items => items.SelectMany(Objects),
        _ => [],
    };

    private string NewType(int depth) => random.Next(depth > 0 ? 9 : 3) switch
    {
        0 or 1 => NewPrimitive(),
        2 => NewEnum(),
        3 => $"{{'type':'fixed','name':'{NewName()}','size':{random.Next(1, 3)}}}",
        4 => $"{{'type':'array','items':{NewType(depth - 1)}}}",
        5 => $"{{'type':'map','values':{NewType(depth - 1)}}}",
        6 => $"['null','{Pick([.. _records])}']",
        7 => $"['{Pick(Numbers)}','{_text}',{NewEnum()},{NewRecord(depth - 1)}]",
        _ => NewRecord(depth - 1),
    };

    private string NewPrimitive() => $"'{Pick([.. Numbers, "null", "boolean", _text])}'";

    private string NewEnum() => $"{{'type':'enum','name':'{NewName()}','symbols':[{Join(random.Next(1, 4), index => $"'S{index}'")}]}}";

    private string NewRecord(int depth)
    {
        var name = NewName();
        _records.Add(name);
        return Record(Join(random.Next(1, 5), _ => NewField(depth)), name);
    }

    private string NewField(int depth)
    {
        var type = NewType(depth);
        var value = type switch
        {
            _ when random.Next(10) == 0 && !type.StartsWith('[') => Pick(["1.5", "'S1'", "true", "[]", "{}"]),
            _ when random.Next(4) == 0 => null,
            "'int'" or "'long'" => "7",
            "'float'" or "'double'" => "0.5",
            "'string'" or "'bytes'" => "'text'",
            "'boolean'" => "true",
            _ when type.StartsWith("['null'", StringComparison.Ordinal) => "null",
            _ when type.StartsWith("{'type':'array'", StringComparison.Ordinal) => "[]",
            _ => null,
        };
        return $"{{'name':'{NewName()}','type':{type}{(value is null ? "" : $",'default':{value}")}}}";
    }

    private string NewName() => $"N{_nextName++}";

    private T Pick<T>(T[] choices) => choices[random.Next(choices.Length)];

    private static JsonNode Node(string json) => JsonNode.Parse(Quoted(json))!;
}
