using ActorBroker.Schemas;
using static ActorBroker.Tests.Schemas.Avro.AvroExamples;
using LibrarySchema = Avro.Schema;

namespace ActorBroker.Tests.Schemas.Avro;

public sealed class AvroParsingTests
{
    private const string Money = "{'type':'fixed','name':'Money','namespace':'shop','size':8}";

    [Theory]
    [InlineData("{ 'type': 'string' } /* comment */", "'string'")]
    [InlineData("{'type':'string','doc':'dropped','avro.java.string':'String'}", "{'type':'string','avro.java.string':'String'}")]
    [InlineData("{'x':1,'items':{'type':'int'},'type':'array','default':[]}", "{'type':'array','items':'int','x':1,'default':[]}")]
    [InlineData("{'aliases':['a.Old','b.Old','Old'],'z':1,'default':'A','symbols':['A'],'doc':'d','name':'a.E','type':'enum'}",
        "{'type':'enum','name':'E','namespace':'a','doc':'d','symbols':['A'],'default':'A','z':1,'aliases':['Old','b.Old']}")]
    [InlineData("{'size':0,'name':'F','namespace':'','type':'fixed','aliases':[]}", "{'type':'fixed','name':'F','size':0}")]
    [InlineData("{'type':'error','name':'E','namespace':'my-db.1','fields':[]}",
        "{'type':'error','name':'E','namespace':'my-db.1','fields':[]}")]
    [InlineData("{'type':'int','n':[1.50,1e3,1e7,0.00012,-0,-0.0,12345678901234567890,123456789.5,1e999]}",
        "{'type':'int','n':[1.5,1000.0,1.0E7,1.2E-4,0,-0.0,12345678901234567890,1.234567895E8,'Infinity']}")]
    [InlineData(@"{'type':'int','s':'\u00e9<\/\u001f\u000a😀','a':1,'b':2,'a':3}", @"{'type':'int','s':'é</\u001F\n😀','a':3,'b':2}")]
    public void Canonical_text_has_the_form_that_Java_writes(string schema, string canonical)
    {
        Assert.Equal(Quoted(canonical), Parse(schema).Canonical);
        Assert.Equal(Quoted(canonical), Parse(canonical).Canonical);
    }

    [Theory]
    [InlineData("{'x':1,'aliases':['g'],'order':'IGNORE','default':1,'doc':'d','type':'int','name':'f'}",
        "{'name':'f','type':'int','doc':'d','default':1,'order':'ignore','aliases':['g'],'x':1}")]
    [InlineData("{'name':'f','type':'double','default':'1','order':'ascending'}", "{'name':'f','type':'double','default':1.0}")]
    [InlineData("{'name':'f','type':['null',{'type':'a.R'}]}", "{'name':'f','type':['null','R']}")]
    [InlineData("{'name':'f','type':{'type':'fixed','name':'F','namespace':'a','size':1,'aliases':['.G']}}",
        "{'name':'f','type':{'type':'fixed','name':'F','size':1,'aliases':['.G']}}")]
    [InlineData("{'name':'f','type':[{'type':'fixed','name':'.R','size':1},'a.R']},{'name':'g','type':'.R'}",
        "{'name':'f','type':[{'type':'fixed','name':'R','namespace':'','size':1},'R']},{'name':'g','type':'.R'}")]
    [InlineData("{'name':'f','type':'string','default':null}", "{'name':'f','type':'string','default':null}")]
    public void Canonical_fields_have_the_form_that_Java_writes(string fields, string canonicalFields)
    {
        var canonical = Quoted($"{{'type':'record','name':'R','namespace':'a','fields':[{canonicalFields}]}}");
        Assert.Equal(canonical, Parse(Record(fields, "a.R")).Canonical);
        Assert.Equal(canonical, Parse(canonical).Canonical);
    }

    [Theory]
    [InlineData("'int'")]
    [InlineData("{'type':'string','avro.java.string':'String'}")]
    [InlineData("{'type':'record','name':'R','namespace':'a','doc':'d','aliases':['Q'],'fields':[" +
        "{'name':'f','type':{'type':'record','name':'S','fields':[{'name':'r','type':['null','R'],'default':null,'doc':'e'}]}}," +
        "{'name':'t','type':{'type':'long','logicalType':'timestamp-millis'},'aliases':['u']}," +
        "{'name':'m','type':{'type':'fixed','name':'M','size':8,'logicalType':'decimal','precision':9,'scale':2}}," +
        "{'name':'n','type':'M'}]}")]
    public void Text_from_the_dotnet_library_has_the_identity_of_its_source(string source) =>
        Assert.Equal(Parse(source).Canonical, Parse(LibrarySchema.Parse(Quoted(source)).ToString()).Canonical);

    [Theory]
    [InlineData("{'type':'string','logicalType':'date'}")]
    [InlineData("{'type':'bytes','logicalType':'decimal'}")]
    [InlineData("{'type':'fixed','name':'F','size':0}")]
    public void Valid_schemas_that_the_dotnet_library_rejects_are_accepted(string schema)
    {
        Assert.NotNull(Xunit.Record.Exception(() => LibrarySchema.Parse(Quoted(schema))));
        Assert.Equal(Quoted(schema), Parse(schema).Canonical);
    }

    [Theory]
    [InlineData("{'name':'f','type':'int','order':'descending'}")]
    [InlineData("{'name':'f','type':'int','logicalType':'date'}")]
    [InlineData("{'name':'f','type':{'type':'array','items':'int','logicalType':'map'}}")]
    public void Attributes_that_the_dotnet_library_drops_are_kept(string field)
    {
        var schema = Quoted(Record(field));
        Assert.NotEqual(schema, Parse(LibrarySchema.Parse(schema).ToString()).Canonical);
        Assert.Equal(schema, Parse(schema).Canonical);
    }

    [Fact]
    public void Normalization_sorts_attributes_and_aliases()
    {
        var schema = Parse("{'type':'fixed','name':'F','doc':'d','size':1,'aliases':['B','A'],'z':{'b':1,'a':2},'y':[2,1]}");
        var expected = "{'type':'fixed','name':'F','doc':'d','size':1,'y':[2,1],'z':{'a':2,'b':1},'aliases':['A','B']}";
        Assert.Equal(Quoted(expected), schema.Normalized);
    }

    [Fact]
    public void Referenced_types_remain_names()
    {
        var schema = Parse("['shop.Price','shop.Money']", Money, Record("{'name':'amount','type':'Money'}", "shop.Price"));
        Assert.Equal(Quoted("['shop.Price','shop.Money']"), schema.Canonical);
        Assert.Equal("shop.Price", schema.RecordNameOf([0]));
        Assert.Equal("shop.Money", schema.RecordNameOf([2]));
        Assert.Null(schema.RecordNameOf([4]));
        Assert.Null(schema.RecordNameOf([]));
    }

    [Fact]
    public void References_may_repeat_a_definition_but_not_change_it()
    {
        Assert.Equal(Quoted("'R'"), Parse("'R'", Money, RecordOf(Money)).Canonical);
        var error = Assert.Throws<InvalidSchemaException>(() => Parse("'R'", Money, RecordOf(Money.Replace('8', '9'))));
        Assert.StartsWith("Referenced schema 'ref1' is invalid. Type 'shop.Money' has a different definition", error.Message);
    }

    [Theory]
    [InlineData("", "not valid JSON")]
    [InlineData("string", "not valid JSON")]
    [InlineData("7", "Invalid type 7")]
    [InlineData("{}", "Missing attribute 'type'")]
    [InlineData(@"{'type':'int','x':['\ud800']}", "surrogate")]
    [InlineData("{'type':'record','name':'R','fields':[{'name':'f','type':'Nope'}]}", "Unknown type 'Nope' in field 'R.f'")]
    [InlineData("{'type':'record','name':'R','fields':[{'name':'f','type':'int'},{'name':'f','type':'int'}]}", "Duplicate field 'f'")]
    [InlineData("{'type':'record','name':'R','fields':[{'name':'f','type':'int','order':1}]}", "Invalid order")]
    [InlineData("{'type':'record','name':'R','fields':{}}", "must be an array")]
    [InlineData("{'type':'record','name':'a-b','fields':[]}", "Invalid name 'a-b'")]
    [InlineData("{'type':'record','name':'int','fields':[]}", "named after a primitive")]
    [InlineData("{'type':'enum','name':'E','symbols':['A','A']}", "Duplicate symbol 'A'")]
    [InlineData("{'type':'enum','name':'E','symbols':['A'],'default':'B'}", "not one of its symbols")]
    [InlineData("{'type':'fixed','name':'F','size':-1}", "Invalid size")]
    [InlineData("[{'type':'fixed','name':'F','size':1},{'type':'fixed','name':'F','size':1}]", "defined twice")]
    [InlineData("['int',{'type':'int','logicalType':'date'}]", "'int' more than once")]
    [InlineData("['int',['long']]", "another union")]
    public void Invalid_schemas_are_rejected_with_the_reason(string schema, string reason) =>
        Assert.Contains(reason, Assert.Throws<InvalidSchemaException>(() => Parse(schema)).Message);

    [Theory]
    [InlineData("['null','long']", "Int64")]
    [InlineData("['int','long']", "Json")]
    [InlineData("{'type':'map','values':'int'}", "Json")]
    [InlineData("{'type':'int','logicalType':'date'}", "Date")]
    [InlineData("{'type':'long','logicalType':'date'}", "Int64")]
    [InlineData("{'type':'long','logicalType':'timestamp-micros'}", "Timestamp")]
    [InlineData("{'type':'long','logicalType':'local-timestamp-micros'}", "String")]
    [InlineData("{'type':'fixed','name':'F','size':1,'logicalType':'decimal','precision':3}", "Bytes")]
    [InlineData("{'type':'bytes','logicalType':'decimal','precision':9,'scale':2}", "Decimal", 9, 2)]
    public void Fields_have_the_type_of_their_decoded_values(string type, string expected, int precision = 0, int scale = 0) =>
        Assert.Equal([new SchemaField("f", Enum.Parse<FieldType>(expected), precision, scale)], Parse(RecordOf(type)).FieldsOf([]));
}
