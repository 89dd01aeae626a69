using ActorBroker.Schemas;
using static ActorBroker.Tests.Schemas.Avro.AvroExamples;

namespace ActorBroker.Tests.Schemas.Avro;

public sealed class AvroPayloadTests
{
    private const string Decimal = "{'type':'bytes','logicalType':'decimal','precision':4,'scale':2}";
    private const string Timestamp = "{'type':'long','logicalType':'timestamp-millis'}";
    private const string Ints = "{'type':'array','items':'int'}";
    private const string Point =
        "{'type':'record','name':'a.P','fields':[{'name':'x','type':'int'},{'name':'y','type':'int','default':2}]}";

    [Theory]
    [InlineData("'long'", "FFFFFFFFFFFFFFFFFF01", "-9223372036854775808")]
    [InlineData("'float'", "CDCCCC3D", "0.1")]
    [InlineData("'double'", "000000000000F0FF", "'-Infinity'")]
    [InlineData("'bytes'", "0401FF", "'Af8='")]
    [InlineData("['null','string']", "020261", "'a'")]
    [InlineData("{'type':'map','values':'boolean'}", "0202610100", "{'a':true}")]
    [InlineData(Decimal, "02FB", "-0.05")]
    [InlineData("{'type':'fixed','name':'F','size':3,'logicalType':'decimal','precision':4}", "FFFF9C", "-100")]
    [InlineData("{'type':'fixed','name':'F','size':16,'logicalType':'uuid'}", "00112233445566778899AABBCCDDEEFF",
        "'00112233-4455-6677-8899-aabbccddeeff'")]
    [InlineData("{'type':'int','logicalType':'date'}", "01", "'1969-12-31'")]
    [InlineData("{'type':'int','logicalType':'date'}", "FEFFFFFF0F", "2147483647")]
    [InlineData("{'type':'int','logicalType':'time-millis'}", "D20F", "'00:00:01.001'")]
    [InlineData("{'type':'long','logicalType':'time-micros'}", "01", "'-1'")]
    [InlineData(Timestamp, "01", "'1969-12-31T23:59:59.999Z'")]
    [InlineData(Timestamp, "FEFFFFFFFFFFFFFFFF01", "9223372036854775807")]
    [InlineData("{'type':'long','logicalType':'timestamp-nanos'}", "FFFFFFFFFFFFFFFFFF01", "'1677-09-21T00:12:43.145224192Z'")]
    [InlineData("{'type':'long','logicalType':'local-timestamp-micros'}", "02", "'1970-01-01T00:00:00.000001'")]
    public void Values_convert_in_both_directions(string type, string hex, string json)
    {
        var schema = Parse(RecordOf(type));
        Assert.Equal(Quoted($"{{'f':{json}}}"), schema.DecodeText(Convert.FromHexString(hex)));
        Assert.Equal(hex, Convert.ToHexString(schema.EncodeText(Quoted($"{{'f':{json}}}"))));
    }

    [Fact]
    public void Top_level_bytes_have_no_length_prefix()
    {
        var schema = Parse("'bytes'");
        Assert.Null(schema.Validate([]));
        Assert.Equal("\"Af8=\"", schema.DecodeText([1, 255]));
        Assert.Equal([1, 255], schema.EncodeText("\"Af8=\""));
    }

    [Fact]
    public void Blocks_may_declare_their_size() => Assert.Equal("[1,2,3]", Parse(Ints).DecodeText(Convert.FromHexString("03040204020600")));

    [Theory]
    [InlineData("'boolean'", "02", "'R.f': a boolean must be 0 or 1.")]
    [InlineData("'int'", "FFFFFFFF1F", "'R.f': the integer has more than 32 bits.")]
    [InlineData("'long'", "FFFFFFFFFFFFFFFFFF02", "'R.f': the integer has more than 64 bits.")]
    [InlineData("'int'", "0000", "'R': the value is followed by 1 more byte.")]
    [InlineData("'string'", "06EDA080", "'R.f': the string is not valid UTF-8.")]
    [InlineData("'string'", "01", "'R.f': the length is negative.")]
    [InlineData("'bytes'", "FEFFFFFFFFFFFFFFFF01", "'R.f': the payload ends before the value does.")]
    [InlineData("['null','int']", "04", "'R.f': index 2 is out of range for union [null, int].")]
    [InlineData("{'type':'enum','name':'E','symbols':['A']}", "01", "'R.f': index -1 is out of range for enum 'E'.")]
    [InlineData(Point, "00", "'R.f.y': the payload ends before the value does.")]
    [InlineData(Ints, "FEFFFFFFFFFFFFFFFF0100", "'R.f[1]': the payload ends before the value does.")]
    [InlineData(Ints, "01040000", "'R.f': the declared size of a block doesn't match its items.")]
    [InlineData("{'type':'map','values':'boolean'}", "0202610700", "'R.f['a']': a boolean must be 0 or 1.")]
    public void Invalid_payloads_name_the_field(string type, string hex, string message)
    {
        var schema = Parse(RecordOf(type));
        var payload = Convert.FromHexString(hex);
        Assert.Equal($"Invalid value at {message}", schema.Validate(payload));
        Assert.Equal($"Invalid value at {message}", Assert.Throws<InvalidPayloadException>(() => schema.DecodeText(payload)).Message);
    }

    [Theory]
    [InlineData(Point, "{'x':1}", "0204")]
    [InlineData($"['null',{Point}]", "{'a.P':{'x':1}}", "020204")]
    [InlineData("['int','long']", "1", "0002")]
    [InlineData("['int','long']", "{'long':1}", "0202")]
    [InlineData("['float','double','int']", "1", "0402")]
    [InlineData("['float','double']", "0.5", "02000000000000E03F")]
    [InlineData("['bytes','string']", "'AAAA'", "020841414141")]
    [InlineData("['int',{'type':'map','values':'int'}]", "{'int':1}", "020206696E740200")]
    [InlineData(Timestamp, "'1970-01-01T01:00:00.001+01:00'", "02")]
    [InlineData(Timestamp, "1", "02")]
    [InlineData(Decimal, "1.2500e1", "04E2")]
    [InlineData(@"{'type':'record','name':'R','fields':[{'name':'f','type':'bytes','default':'\u00ff'}]}", "{}", "02FF")]
    public void Encoding_accepts_defaults_wrappers_and_equivalent_forms(string schema, string json, string hex) =>
        Assert.Equal(hex, Convert.ToHexString(Parse(schema).EncodeText(Quoted(json))));

    [Theory]
    [InlineData(Point, "{'x':1,'z':1}", "'P.z': record 'a.P' has no such field")]
    [InlineData(Point, "{}", "'P.x': the field is missing and has no default")]
    [InlineData($"['null',{Point}]", "{'x':true}", "'$.x': expected int, but found true")]
    [InlineData(Ints, "[1,2147483648]", "'$[1]': expected int")]
    [InlineData("'float'", "1e39", "expected float")]
    [InlineData("['null','bytes']", "'!'", "expected a Base64 string")]
    [InlineData("'string'", @"'\ud800'", "surrogate")]
    [InlineData(Decimal, "0.001", "expected a decimal with precision 4 and scale 2")]
    [InlineData(Decimal, "1e99999999999999999999", "expected a decimal")]
    [InlineData(Timestamp, "'2027-01-05T00:00:00'", "such as \"1970-01-01T00:00:00.000Z\"")]
    [InlineData(Timestamp, "'2027-01-05T00:00:00.0001Z'", "expected a timestamp-millis")]
    [InlineData("{'type':'record','name':'R','fields':[{'name':'f','type':'int','default':null}]}", "{}", "null is not a valid int")]
    public void Encoding_rejects_values_that_do_not_match(string schema, string json, string message) =>
        Assert.Contains(message, Assert.Throws<InvalidPayloadException>(() => Parse(schema).EncodeText(Quoted(json))).Message);
}
