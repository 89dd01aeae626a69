extern alias ProtobufNet;

using System.Collections.Frozen;
using System.Reflection;
using Google.Protobuf;
using Google.Protobuf.Reflection;

namespace ActorBroker.Schemas.Protobuf;

/// <summary>The files that any schema can import without a reference. Each is linked on first use and never changes afterward.</summary>
internal static class BuiltInFiles
{
    private const string DescriptorPath = "google/protobuf/descriptor.proto";
    private const string MetaPath = "confluent/meta.proto";
    private const string ResourcePrefix = "ProtoBuf.";
    private const string Extension = ".proto";

    /// <summary>The files that protobuf-net doesn't embed, without their syntax statement.</summary>
    private static readonly Dictionary<string, string> Sources = new()
    {
        [MetaPath] = """
            package confluent;
            import "google/protobuf/descriptor.proto";
            message Meta { string doc = 1; map<string, string> params = 2; repeated string tags = 3; repeated Rule rules = 4; }
            message Rule { string name = 1; string doc = 2; string expr = 3; string sql = 4; }
            extend google.protobuf.FileOptions { Meta file_meta = 1088; }
            extend google.protobuf.MessageOptions { Meta message_meta = 1088; }
            extend google.protobuf.FieldOptions { Meta field_meta = 1088; }
            extend google.protobuf.EnumOptions { Meta enum_meta = 1088; }
            extend google.protobuf.EnumValueOptions { Meta enum_value_meta = 1088; }
            """,
        ["confluent/type/decimal.proto"] =
            "package confluent.type; message Decimal { bytes value = 1; uint32 precision = 2; int32 scale = 3; }",
        ["confluent/type/variant.proto"] = "package confluent.type; message Variant { bytes metadata = 1; bytes value = 2; }",
        ["google/type/decimal.proto"] = "package google.type; message Decimal { string value = 1; }",
        ["google/type/localized_text.proto"] = "package google.type; message LocalizedText { string text = 1; string language_code = 2; }",
        ["google/type/interval.proto"] = """
            package google.type;
            import "google/protobuf/timestamp.proto";
            message Interval { google.protobuf.Timestamp start_time = 1; google.protobuf.Timestamp end_time = 2; }
            """,
        ["google/type/phone_number.proto"] = """
            package google.type;
            message PhoneNumber {
              message ShortCode { string region_code = 1; string number = 2; }
              oneof kind { string e164_number = 1; ShortCode short_code = 2; }
              string extension = 3;
            }
            """,
    };

    private static readonly FrozenDictionary<string, Lazy<ProtoFile>> Files = ListFiles();

    public static IEnumerable<string> Paths => Files.Keys;

    public static ProtoFile ConfluentMeta => Files[MetaPath].Value;

    public static ProtoFile? Find(string path) => Files.GetValueOrDefault(path)?.Value;

    /// <summary>Returns the type of an options message, such as <c>google.protobuf.FieldOptions</c>.</summary>
    public static ProtoMessage TypeOf(IMessage options) => (ProtoMessage)Files[DescriptorPath].Value.Symbols[options.Descriptor.FullName];

    private static FrozenDictionary<string, Lazy<ProtoFile>> ListFiles()
    {
        var texts = new Dictionary<string, Func<string>>();
        var library = typeof(ProtobufNet::Google.Protobuf.Reflection.FileDescriptorSet).Assembly;
        foreach (var resource in library.GetManifestResourceNames().Where(name => name.EndsWith(Extension, StringComparison.Ordinal)))
        {
            var path = resource[ResourcePrefix.Length..^Extension.Length].Replace('.', '/').Replace("protobuf_net", "protobuf-net");
            texts[path + Extension] = () => ReadResource(library, resource);
        }
        foreach (var (path, source) in Sources) texts[path] = () => "syntax = \"proto3\";" + source;

        // The source of this file uses the options that it defines, so only its descriptor can be loaded first.
        texts[DescriptorPath] = () => DescriptorReflection.Descriptor.SerializedData.ToBase64();
        return texts.ToFrozenDictionary(
            file => file.Key,
            file => new Lazy<ProtoFile>(() => ProtoLoader.Load(file.Key, file.Value(), Find, new ParseBudget(), isBuiltIn: true)));
    }

    private static string ReadResource(Assembly assembly, string name)
    {
        using var reader = new StreamReader(assembly.GetManifestResourceStream(name)!);
        return reader.ReadToEnd();
    }
}
