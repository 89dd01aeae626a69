using ActorBroker.Schemas;
using ActorBroker.Schemas.Protobuf;
using static ActorBroker.Tests.Schemas.Protobuf.Protos;

namespace ActorBroker.Tests.Schemas.Protobuf;

public sealed class ProtobufPayloadTests
{
    private static readonly ProtobufSchema Orders = Declare("""
        package shop;
        import "google/protobuf/timestamp.proto";
        import "google/protobuf/wrappers.proto";
        message Order {
          optional int64 order_id = 1;
          Line line = 2;
          google.protobuf.Timestamp at = 3;
          google.protobuf.UInt64Value total = 4;
          oneof pay { string card = 5; State state = 6; float ratio = 7; }
        }
        message Line { message First {} map<sint32, string> notes = 1; message Part {} repeated fixed32 sizes = 2; string sku = 3; }
        enum State { NEW = 0; DONE = 1; }
        """);

    private static readonly ProtobufSchema Legacy =
        Declare("message A { required string id = 1; optional group G = 2 { required bool b = 1; } }");

    [Theory]
    [InlineData("00", "{}")]
    [InlineData("00 0800", """{"order_id":0}""")]
    [InlineData("00 1200", """{"line":{"notes":{},"sizes":[],"sku":""}}""")]
    [InlineData("00 1A04 0801 1005", """{"at":"1970-01-01T00:00:01.000000005Z"}""")]
    [InlineData("00 1A0A 08FFFFFFFFFFFFFFFF7F", """{"at":{"seconds":9223372036854775807,"nanos":0}}""")]
    [InlineData("00 220B 08FFFFFFFFFFFFFFFFFF01", """{"total":18446744073709551615}""")]
    [InlineData("00 3001", """{"state":"DONE"}""")]
    [InlineData("00 3007", """{"state":"7"}""")]
    [InlineData("00 3D000080FF", """{"ratio":"-Infinity"}""")]
    public void A_payload_converts_to_JSON_and_back(string hex, string json)
    {
        Assert.Equal(json, Orders.ToJson(Hex(hex)));
        Assert.Equal(Hex(hex), Orders.FromJson(json));
    }

    [Theory]
    [InlineData("0200 0801 0802", """{"order_id":2}""")]
    [InlineData("00 2A0161 3001", """{"state":"DONE"}""")]
    [InlineData("00 7801 7B 0801 7C", "{}")]
    [InlineData("00 1205 1501000000 1206 120402000000", """{"line":{"notes":{},"sizes":[1,2],"sku":""}}""")]
    [InlineData("0202 0A05 0801 120161 0A02 0801 0A00", """{"notes":{"-1":"","0":""},"sizes":[],"sku":""}""")]
    public void Repeated_occurrences_and_unknown_fields_are_read_as_Protobuf_specifies(string hex, string json) =>
        Assert.Equal(json, Orders.ToJson(Hex(hex)));

    [Theory]
    [InlineData("00", "shop.Order")]
    [InlineData("0202", "shop.Line")]
    [InlineData("040200", "shop.Line.First")]
    [InlineData("040204", "shop.Line.Part")]
    public void Message_indexes_count_map_entries_as_descriptors_do(string hex, string name)
    {
        Assert.Equal(name, Orders.RecordNameOf(Hex(hex)));
        Assert.Equal(Hex(hex), Orders.FromJson("{}", name));
        Assert.Equal(Hex(hex), Orders.FromJson("{}", name["shop.".Length..]));
    }

    [Theory]
    [InlineData("", "message indexes")]
    [InlineData("01", "message indexes")]
    [InlineData("0204", "message indexes")]
    [InlineData("FEFFFFFFFFFFFFFFFF01 00 00", "message indexes")]
    [InlineData("00 00", "'Order' has an invalid or truncated field tag.")]
    [InlineData("00 0880", "'Order.order_id' is malformed or truncated.")]
    [InlineData("00 0A00", "'Order.order_id' has wire type 2, but its type 'int64' requires wire type 0.")]
    [InlineData("00 12FFFFFFFFFFFFFFFFFF01", "'Order.line' has a length that exceeds the remaining bytes.")]
    [InlineData("00 1203 1A01FF", "'Order.line.sku' is not valid UTF-8.")]
    [InlineData("00 1203 120100", "'Order.line.sizes' has a malformed or truncated packed value.")]
    [InlineData("00 7B 74", "unknown field 15")]
    public void An_invalid_payload_is_rejected_with_its_field(string hex, string reason) =>
        Assert.Contains(reason, Orders.Validate(Hex(hex)));

    [Fact]
    public void Proto2_has_required_fields_and_groups_and_allows_invalid_UTF8()
    {
        Assert.Equal("'A.id' is required, but missing.", Legacy.Validate(Hex("00")));
        Assert.Equal("'A.g.b' is required, but missing.", Legacy.Validate(Hex("00 0A00 13 14")));
        Assert.Equal("""{"id":"\uFFFD","g":{"b":true}}""", Legacy.ToJson(Hex("00 0A01FF 13 0801 14")));
        Assert.Equal(Hex("00 0A00 13 0801 14"), Legacy.FromJson("""{"id":"","g":{"b":true}}"""));
        Assert.Throws<InvalidPayloadException>(() => Legacy.FromJson("{}"));
    }

    [Theory]
    [InlineData("""{"orderId":"5","line":null}""", "00 0805")]
    [InlineData("""{"order_id":1e2,"state":1}""", "00 0864 3001")]
    [InlineData("""{"at":"1970-01-01T01:00:01+01:00"}""", "00 1A02 0801")]
    public void Encode_accepts_the_standard_JSON_mapping(string json, string hex) => Assert.Equal(Hex(hex), Orders.FromJson(json));

    [Theory]
    [InlineData("[]", "'Order' must be an object.")]
    [InlineData("""{"line":{"nope":1}}""", "'Order.line' has no field 'nope'.")]
    [InlineData("""{"order_id":1,"orderId":2}""", "more than once")]
    [InlineData("""{"card":"","state":"NEW"}""", "more than one field of oneof 'pay'")]
    [InlineData("""{"order_id":1.5}""", "'Order.order_id' must be a value of type 'int64', but is '1.5'.")]
    [InlineData("""{"order_id":9223372036854775808}""", "type 'int64'")]
    [InlineData("""{"order_id":1e999999999}""", "type 'int64'")]
    [InlineData("""{"ratio":1e39}""", "type 'float'")]
    [InlineData("""{"state":"LOST"}""", "type 'shop.State'")]
    [InlineData("""{"at":"yesterday"}""", "must be a time")]
    [InlineData("""{"card":"\ud800"}""", "not valid Unicode")]
    [InlineData("""{"line":{"notes":{"x":""}}}""", "invalid key 'x'")]
    public void Encode_rejects_a_mismatch_with_its_field(string json, string reason) =>
        Assert.Contains(reason, Assert.Throws<InvalidPayloadException>(() => Orders.FromJson(json)).Message);

    [Fact]
    public void Fields_describe_the_decoded_JSON_of_the_message_that_the_payload_selects()
    {
        Assert.Equal("order_id:Int64 line:Json at:Timestamp total:Decimal card:String state:String ratio:Float", Describe([0]));
        Assert.Equal("notes:Json sizes:Json sku:String", Describe([2, 2]));
        Assert.Equal("", Describe([2, 4]));

        static string Describe(byte[] payload) => string.Join(' ', Orders.FieldsOf(payload).Select(field => $"{field.Name}:{field.Type}"));
    }

    [Fact]
    public void Validation_of_a_valid_payload_does_not_allocate()
    {
        byte[] order = [.. Orders.FromJson("""{"line":{"notes":{"1":"é"},"sizes":[1]},"total":1}"""), .. Hex("7B 0801 7C")];
        var legacy = Hex("00 0A00 13 0801 14");
        Assert.True(IsValid());
        var before = GC.GetAllocatedBytesForCurrentThread();
        var isValid = IsValid();
        Assert.Equal(before, GC.GetAllocatedBytesForCurrentThread());
        Assert.True(isValid);

        bool IsValid() => Orders.Validate(order) is null && Legacy.Validate(legacy) is null && Orders.RecordNameOf(order) is not null;
    }
}
