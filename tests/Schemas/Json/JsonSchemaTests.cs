using System.ComponentModel.DataAnnotations;
using System.Text.Json;
using ActorBroker.Schemas;
using static ActorBroker.Tests.Schemas.Json.TestJson;

namespace ActorBroker.Tests.Schemas.Json;

public sealed class JsonSchemaTests
{
    [Fact]
    public void The_canonical_form_is_compact_and_the_normalized_form_is_also_sorted()
    {
        var schema = Parse(@"{ 'title': 'Caf\u00e9 <\/>\n', 'x-b': [2, 1.50], 'default': { 'z': 1, 'a': null } }");
        Assert.Equal(Quoted(@"{'title':'Café </>\n','x-b':[2,1.50],'default':{'z':1,'a':null}}"), schema.Canonical);
        Assert.Equal(Quoted(@"{'default':{'a':null,'z':1},'title':'Café </>\n','x-b':[2,1.50]}"), schema.Normalized);
        Assert.Equal("Café </>\n", schema.RecordNameOf([]));
    }

    [Theory]
    [InlineData("", "not valid JSON")]
    [InlineData("{'type':'string','type':'null'}", "not valid JSON")]
    [InlineData(@"{'title':'\ud800'}", "unpaired surrogate")]
    [InlineData("[]", "Expected a schema")]
    [InlineData("{'properties':{'a':{'type':'text'}}}", "'#/properties/a/type'")]
    [InlineData("{'minimum':1,'exclusiveMinimum':true}", "Expected a number")]
    [InlineData("{'$ref':'http://localhost:1/a.json'}", "never fetched")]
    [InlineData("{'$ref':'file:///etc/passwd'}", "never fetched")]
    [InlineData(@"{'$id':'..|urn:','items':{'$id':'c://?','items':{'$ref':'//\u202e'}}}", "never fetched")]
    [InlineData("{'$ref':'#/definitions/a'}", "target does not exist")]
    [InlineData("{'$ref':'#a'}", "anchor does not exist")]
    [InlineData("{'$ref':'#'}", "refers to itself")]
    [InlineData("{'anyOf':[{'not':{'$ref':'#'}}]}", "refers to itself")]
    [InlineData("{'dependencies':{'a':{'$ref':'#'}}}", "refers to itself")]
    [InlineData("{" + Draft2020 + ",'$dynamicRef':'#a'}", "'#/$dynamicRef' is not supported")]
    [InlineData("{" + Draft2019 + ",'$recursiveRef':'#'}", "'#/$recursiveRef' is not supported")]
    [InlineData("{'pattern':'(a'}", "')' is missing")]
    [InlineData("{'maximum':1e9999999999}", "exponent")]
    public void An_invalid_schema_is_rejected_with_the_reason(string schema, string reason) =>
        Assert.Contains(reason, Assert.Throws<InvalidSchemaException>(() => Parse(schema)).Message);

    [Theory]
    [InlineData("{'properties':{'a/b':{'items':{'type':'string'}}}}", "{'a/b':['x']}", "{'a/b':['x',1]}",
        "The value at '/a~1b/1' has type integer, but the schema expects string.")]
    [InlineData("{'oneOf':[{'type':'null'},{'type':'object','required':['id']}]}", "null", "{}", "missing the required property 'id'")]
    [InlineData("{'additionalProperties':false}", "{}", "{'x':1}", "The value at '/x' is not allowed by the schema.")]
    [InlineData("{'enum':[{'a':1,'b':2}]}", "{'b':2.0,'a':10e-1}", "{'a':1}", "not one of the allowed values")]
    [InlineData("{'uniqueItems':true}", "[1,'1']", "[1,1.0]", "'/1' duplicates an earlier item")]
    [InlineData("{'maxLength':1}", @"'\ud83d\ude00'", "'ab'", "has length 2, but the schema expects at most 1")]
    [InlineData(@"{'pattern':'^(?!x)\\p{L}\\d$'}", "'é1'", @"'a1\n'", "does not match the pattern")]
    [InlineData("{'multipleOf':0.01}", "19.99", "19.991", "must be a multiple of 0.01")]
    [InlineData("{'multipleOf':1024,'type':'integer'}", "1e999999999", "1e-999999999", "has type number")]
    [InlineData("{'maximum':9007199254740992}", "-1e999999999", "9007199254740993", "must be at most 9007199254740992")]
    [InlineData("{" + Draft4 + ",'maximum':1,'exclusiveMaximum':true}", "0.9", "1", "must be less than 1")]
    [InlineData("{" + Draft4 + ",'items':{'$ref':'#a'},'definitions':{'x':{'id':'#a','type':'null'}}}", "[null]", "[1]", "expects null")]
    [InlineData("{'$ref':'#/definitions/a','maximum':1,'definitions':{'a':{'minimum':0}}}", "2", "-1", "at least 0")]
    [InlineData("{" + Draft2019 + ",'$ref':'#/$defs/a','maximum':1,'$defs':{'a':{}}}", "1", "2", "at most 1")]
    [InlineData("{" + Draft2020 + ",'allOf':[{'properties':{'a':{}}}],'unevaluatedProperties':false}", "{'a':1}", "{'b':1}", "'/b'")]
    [InlineData("{}", "{'a':1}", "{'a':1,'a':2}", "not valid JSON")]
    [InlineData("{'$schema':'http://example.com/mine','const':1}", "1", "2", "not one of the allowed values")]
    [InlineData("{}", " 1 ", "1 2", "not valid JSON")]
    [InlineData("{}", @"'\\ud800'", @"{'\ud800':1}", "unpaired surrogate")]
    public void Validation_names_the_field_and_the_reason(string text, string valid, string invalid, string message)
    {
        var schema = Parse(text);
        Assert.Null(schema.Validate(Utf8(valid)));
        Assert.Contains(message, schema.Validate(Utf8(invalid)));
    }

    [Theory]
    [InlineData("{'$ref':'money.json#/definitions/amount'}", "money.json")]
    [InlineData("{'$id':'http://example.com/a/b.json','allOf':[{'$ref':'money.json#/definitions/amount'}]}", "money.json")]
    [InlineData("{'$id':'http://example.com/a/b.json','allOf':[{'$ref':'../m.json#/definitions/amount'}]}", "http://example.com/m.json")]
    [InlineData("{'$ref':'urn:example:money#/definitions/amount'}", "anything")]
    public void A_dependency_is_found_by_its_name_or_its_ID(string text, string name)
    {
        const string Money = "{'$id':'urn:example:money','definitions':{'amount':{'$ref':'#/definitions/n'},'n':{'type':'number'}}}";
        var schema = Parse(text, (name, Money));
        Assert.Null(schema.Validate("1"u8));
        Assert.NotNull(schema.Validate("null"u8));
    }

    [Theory]
    [InlineData("{'const':'C#','title':'Country #'}", "'C#'", 250, 30)]
    [InlineData("{'const':#}", "#", 5000, 30)]
    [InlineData("{'properties':{'id':{'type':'integer'},'type':{'const':'e#'}},'required':['type']}", "{'id':#,'type':'e3'}", 150, 3000)]
    public void Many_values_can_be_validated_against_a_wide_union(string alternative, string item, int alternatives, int items)
    {
        var schema = Parse($"{{'items':{{'oneOf':[{Join(alternatives, i => alternative.Replace("#", $"{i}"))}]}}}}");
        var values = Join(items, i => item.Replace("#", $"{i}"));
        Assert.Null(schema.Validate(Utf8($"[{values}]")));
        Assert.Contains($"'/{items}'", schema.Validate(Utf8($"[{values},{{}}]")));
    }

    [Fact]
    public void Decode_checks_only_the_syntax_and_Encode_also_validates()
    {
        var schema = Parse("{'type':'array'}");
        Assert.Equal("{\"a\":1e400}", Decode(schema, Utf8("{ 'a': 1e400 }")));
        Assert.Throws<InvalidPayloadException>(() => Decode(schema, [(byte)'"', 0xFF, (byte)'"']));
        Assert.Equal(Utf8("[1,'é']"), schema.Encode(JsonElement.Parse(Utf8("[ 1, 'é' ]"))));
        Assert.Throws<InvalidPayloadException>(() => schema.Encode(JsonElement.Parse("1")));
        Assert.Throws<InvalidPayloadException>(() => schema.Encode(JsonElement.Parse("[]"), "Order"));
    }

    [Fact]
    public void The_draft_4_schema_that_NJsonSchema_generates_works()
    {
        var generated = NJsonSchema.JsonSchema.FromType<Order>();
        var schema = ParsedSchema.Parse(SchemaType.Json, generated.ToJson());
        Assert.Contains("draft-04", schema.Canonical);
        Assert.Equal("Order", schema.RecordNameOf([]));
        Assert.Equal(
            [FieldType.String, FieldType.Int64, FieldType.Double, FieldType.String, FieldType.Int64, FieldType.Json, FieldType.Json],
            schema.FieldsOf([]).Select(field => field.Type));

        var order = new Order { Quantity = 1, Parent = new Order { Quantity = 2, Note = "gift", Tags = new() { ["a"] = 1 } } };
        Assert.Empty(generated.Validate(JsonSerializer.Serialize(order)));
        Assert.Null(schema.Validate(JsonSerializer.SerializeToUtf8Bytes(order)));
        order.Parent.Quantity = 0;
        Assert.Equal("The value at '/Parent/Quantity' must be at least 1.", schema.Validate(JsonSerializer.SerializeToUtf8Bytes(order)));

        generated.Properties.Remove(nameof(Order.Note));
        var old = ParsedSchema.Parse(SchemaType.Json, generated.ToJson());
        Assert.Empty(schema.CheckCanRead(old, SchemaRole.Reader));
        Assert.Equal("#/properties/Note", Assert.Single(old.CheckCanRead(schema, SchemaRole.Writer)).Field);
    }

    private sealed class Order
    {
        public Guid Id { get; set; }

        [Range(1, 100)]
        public int Quantity { get; set; }

        public decimal Price { get; set; }
        public string? Note { get; set; }
        public DayOfWeek Day { get; set; }
        public Order? Parent { get; set; }
        public Dictionary<string, int>? Tags { get; set; }
    }
}
