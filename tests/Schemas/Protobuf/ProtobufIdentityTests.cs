using ActorBroker.Schemas;
using ActorBroker.Schemas.Protobuf;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using static ActorBroker.Tests.Schemas.Protobuf.Protos;

namespace ActorBroker.Tests.Schemas.Protobuf;

public sealed class ProtobufIdentityTests
{
    internal const string AllFeatures = """
        syntax = "proto2";
        package shop;

        import "google/protobuf/descriptor.proto";
        import public "confluent/meta.proto";

        option java_package = "com.example";
        option (shop.level) = 0;

        message Order {
          reserved 20;
          reserved 30 to 40;
          reserved "old";

          option deprecated = true;

          required string id = 1 [(confluent.field_meta) = {
            doc: "The 😀 \"key\"",
            params: [
              {
                key: "a",
                value: "1"
              },
              {
                key: "b",
                value: "2"
              }
            ]
          }];
          optional double rate = 2 [
            default = 1.25E+100,
            json_name = "RATE"
          ];
          optional bytes raw = 3 [default = "\000\377"];
          repeated sint32 sizes = 4 [packed = true];

          message Line {}

          map<int32, .shop.Order.Line> lines = 5;
          optional group Note = 6 {
            optional .shop.State state = 1 [default = DONE];
          }

          oneof payment {
            string card = 7;
            int64 account = 8;
          }

          extensions 100;
          extensions 200 to max;
        }
        enum State {
          reserved -5 to -3;

          NEW = 1;
          DONE = -1 [deprecated = true];
        }

        extend .google.protobuf.FileOptions {
          optional int32 level = 50000;
        }

        service Orders {
          rpc Place (stream .shop.Order) returns (.shop.Order) {
            option idempotency_level = IDEMPOTENT;
          }
        }

        """;

    [Fact]
    public void An_option_that_Protobuf_has_removed_is_omitted() =>
        Assert.Equal(Declare("message A {}").Canonical, Declare("option php_generic_services = false; message A {}").Canonical);

    [Fact]
    public void The_canonical_text_keeps_every_feature_through_a_descriptor()
    {
        Assert.Equal(AllFeatures, Parse(AllFeatures).Canonical);
        Assert.Equal(AllFeatures, Parse(Parse(AllFeatures).Serialized).Canonical);
    }

    [Theory]
    [InlineData("message A { B b = 1; } message B {}", "/* c */ message A{.B b=0x1[json_name='b'];;} // d\n message B{}")]
    [InlineData("enum E { X = 0; } message A { int32 a = 8; }", "message A { int32 a = 010; } enum E { X = 0; }")]
    [InlineData("message a {} message A {} message B { A x = 1; }", "message a {} message A {} message B { .A x = 1; }")]
    [InlineData("message A { reserved 'a', 'b'; }", @"message A { reserved '\x61'; reserved '\142'; }")]
    [InlineData("package a.b; message M { b.M m = 1; }", "package a.b; message M { M m = 1; }")]
    [InlineData("option go_package = 'g'; option java_package = 'j';", "option java_package = 'j'; option go_package = '' 'g';")]
    [InlineData("option (confluent.file_meta).doc = 'd'; option (confluent.file_meta).tags = 't';",
        "option (.confluent.file_meta) = { tags: ['t'] doc: 'd' };")]
    [InlineData("message A { map<string, A> a_b = 1; }",
        "message A { repeated ABEntry a_b = 1; message ABEntry { option map_entry = true; string key = 1; A value = 2; } }")]
    public void Spellings_of_one_schema_have_the_same_canonical_text(string first, string second) =>
        Assert.Equal(Declare(first).Canonical, Declare(second).Canonical);

    [Fact]
    public void Normalization_ignores_the_order_of_fields_but_not_of_messages()
    {
        var schema = Declare("message A { int32 a = 1; int32 b = 2; } message B {}");
        var reordered = Declare("message A { int32 b = 2; int32 a = 1; } message B {}");
        Assert.NotEqual(schema.Canonical, reordered.Canonical);
        Assert.Equal(schema.Normalized, reordered.Normalized);
        Assert.NotEqual(schema.Normalized, Declare("message B {} message A { int32 a = 1; int32 b = 2; }").Normalized);
    }

    [Fact]
    public void Every_built_in_file_can_be_imported() =>
        Assert.All(BuiltInFiles.Paths, path => Declare($"import '{path}'; message A {{}}"));

    [Fact]
    public void Serializers_can_register_the_well_known_types_as_references()
    {
        FileDescriptor[] files = [DescriptorReflection.Descriptor, Google.Protobuf.WellKnownTypes.TimestampReflection.Descriptor];
        var references = Array.ConvertAll(files, file => new SchemaDependency(file.Name, Parse(file.SerializedData.ToBase64()).Canonical));
        var schema = Declare("import 'google/protobuf/timestamp.proto'; message A { google.protobuf.Timestamp at = 1; }", references);
        Assert.Equal("""{"at":"1970-01-01T00:00:00Z"}""", schema.ToJson(Hex("00 0A00")));
    }

    [Fact]
    public void References_may_be_source_or_descriptors_and_may_import_publicly()
    {
        var inner = new SchemaDependency("inner.proto", Declare("package p; message Inner { int32 n = 1; }").Serialized);
        var text = "import 'outer.proto'; message A { p.Inner inner = 1; }";
        var schema = Declare(text, inner, new("outer.proto", "import public 'inner.proto';"));
        Assert.Equal("""{"inner":{"n":0}}""", schema.ToJson(Hex("00 0A00")));
        Assert.Throws<InvalidSchemaException>(() => Declare(text, inner, new("outer.proto", "import 'inner.proto';")));
    }

    [Theory]
    [InlineData("", "The schema is empty.")]
    [InlineData("AAAA", "neither .proto source nor")]
    [InlineData("edition = '2023';", "editions are not supported")]
    [InlineData("syntax = 'proto3';\nmessage A {\n int32 a 1; }", "Line 3: ")]
    [InlineData("import '/etc/passwd';", "Import '/etc/passwd' was not found")]
    [InlineData("message A { optional B b = 1; }", "'A.b' refers to the unknown type 'B'")]
    [InlineData("message A { optional int32 a = 1; map<int32, int32> b = 1; }", "uses field number 1 more than once")]
    [InlineData("message A { optional int32 a = 1 [default = 1.5]; }", "not a valid default value for 'A.a'")]
    [InlineData("message A { extensions 9 to 5; }", "'A' has an invalid range of field numbers")]
    [InlineData("option (missing) = 1;", "Option 'missing' is not defined")]
    [InlineData("syntax = 'proto3'; enum E { X = 1; }", "must have 0 as its first value")]
    public void An_invalid_schema_is_rejected_with_the_reason(string text, string reason) =>
        Assert.Contains(reason, Assert.Throws<InvalidSchemaException>(() => Parse(text)).Message);

    [Fact]
    public void A_name_in_a_descriptor_cannot_inject_source()
    {
        var file = new FileDescriptorProto { MessageType = { new DescriptorProto { Name = "A {} message B" } } };
        Assert.Contains("is not a valid name", Assert.Throws<InvalidSchemaException>(() => Parse(file.ToByteString().ToBase64())).Message);
    }
}
