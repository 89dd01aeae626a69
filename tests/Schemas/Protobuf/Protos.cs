using System.Buffers;
using System.Runtime.ExceptionServices;
using System.Text;
using System.Text.Json;
using ActorBroker.Schemas;
using ActorBroker.Schemas.Protobuf;

namespace ActorBroker.Tests.Schemas.Protobuf;

internal static class Protos
{
    public static ProtobufSchema Parse(string text, params SchemaDependency[] dependencies) =>
        (ProtobufSchema)ParsedSchema.Parse(SchemaType.Protobuf, text, dependencies);

    /// <summary>Parses declarations as proto3, unless they use a label that requires proto2.</summary>
    public static ProtobufSchema Declare(string declarations, params SchemaDependency[] dependencies) =>
        Parse($"syntax = \"proto{(declarations.Contains("required ") ? 2 : 3)}\"; {declarations}", dependencies);

    public static string ToJson(this ProtobufSchema schema, byte[] payload)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(buffer)) schema.Decode(payload, json);
        return Encoding.UTF8.GetString(buffer.WrittenSpan);
    }

    public static byte[] FromJson(this ProtobufSchema schema, string json, string? messageName = null)
    {
        using var document = JsonDocument.Parse(json, new JsonDocumentOptions { MaxDepth = 10_000 });
        return schema.Encode(document.RootElement, messageName);
    }

    public static byte[] Hex(string hex) => Convert.FromHexString(hex.Replace(" ", ""));

    public static string Repeat(int count, Func<int, string> item) => string.Concat(Enumerable.Range(1, count).Select(item));

    public static void OnSmallStack(Action action)
    {
        ExceptionDispatchInfo? failure = null;
        var thread = new Thread(Run, maxStackSize: 1 << 20);
        thread.Start();
        thread.Join();
        failure?.Throw();

        void Run()
        {
            try
            {
                action();
            }
            catch (Exception exception)
            {
                failure = ExceptionDispatchInfo.Capture(exception);
            }
        }
    }
}
