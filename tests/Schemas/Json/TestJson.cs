using System.Runtime.ExceptionServices;
using System.Text;
using System.Text.Json;
using ActorBroker.Schemas;
using Json.Schema;
using SchemaType = ActorBroker.Schemas.SchemaType;

namespace ActorBroker.Tests.Schemas.Json;

/// <summary>Helpers for the JSON Schema tests. In their arguments, a single quote stands for a double quote.</summary>
internal static class TestJson
{
    public const string Draft4 = "'$schema':'http://json-schema.org/draft-04/schema#'";
    public const string Draft2019 = "'$schema':'https://json-schema.org/draft/2019-09/schema'";
    public const string Draft2020 = "'$schema':'https://json-schema.org/draft/2020-12/schema'";

    public static string Quoted(string text) => text.Replace('\'', '"');

    public static byte[] Utf8(string text) => Encoding.UTF8.GetBytes(Quoted(text));

    public static ParsedSchema Parse(string text, params (string Name, string Text)[] dependencies) =>
        ParsedSchema.Parse(SchemaType.Json, Quoted(text), [.. dependencies.Select(d => new SchemaDependency(d.Name, Quoted(d.Text)))]);

    public static IReadOnlyList<Incompatibility> Backward(string old, string proposed) =>
        Parse(proposed).CheckCanRead(Parse(old), SchemaRole.Reader);

    public static string Decode(ParsedSchema schema, byte[] payload)
    {
        using var output = new MemoryStream();
        using (var json = new Utf8JsonWriter(output)) schema.Decode(payload, json);
        return Encoding.UTF8.GetString(output.ToArray());
    }

    /// <summary>Returns JsonSchema.Net's opinion of values.</summary>
    public static Func<string, bool> Library(string schema)
    {
        var dialect = schema.Contains("2020-12") ? Dialect.Draft202012 : Dialect.Draft07;
        var options = new BuildOptions { SchemaRegistry = new SchemaRegistry(), Dialect = dialect };
        var built = JsonSchema.FromText(Quoted(schema), options);
        return value => built.Evaluate(JsonElement.Parse(Quoted(value))).IsValid;
    }

    public static string Repeat(string text, int count) => string.Concat(Enumerable.Repeat(text, count));

    public static string Join(int count, Func<int, string> item) => string.Join(',', Enumerable.Range(0, count).Select(item));

    public static void OnSmallStack(Action test)
    {
        ExceptionDispatchInfo? failure = null;
        var thread = new Thread(Run, maxStackSize: 1 << 20);
        thread.Start();
        thread.Join();
        failure?.Throw();

        void Run()
        {
            if (Record.Exception(test) is { } exception) failure = ExceptionDispatchInfo.Capture(exception);
        }
    }
}
