using ActorBroker.Schemas;
using static ActorBroker.Tests.Schemas.Json.TestJson;

namespace ActorBroker.Tests.Schemas.Json;

public sealed class JsonCompatibilityTests
{
    private const string Closed = "'additionalProperties':false";
    private const string A = "'a':{'type':'string'}";
    private const string B = "'b':{'type':'integer'}";
    private const string Cat = "{'type':'object','required':['kind'],'properties':{'kind':{'const':'cat'}}}";
    private const string Dog = "{'type':'object','required':['kind'],'properties':{'kind':{'const':'dog'}}}";
    private const string Fox = "{'type':'object','required':['kind'],'properties':{'kind':{'const':'fox'}}}";

    [Theory]
    [InlineData("{'type':'integer'}", "{'type':'number'}", "#", "allows type number, but the new schema allows only integer")]
    [InlineData("{'type':'string'}", "{'type':['string','null']}", "#", "allows type null")]
    [InlineData("{'type':'string'}", "{'oneOf':[{'type':'null'},{'type':'string'}]}", "#", "allows type null")]
    [InlineData("false", "true", "#", "allows none")]
    [InlineData("{'enum':['a']}", "{'enum':['a','b']}", "#", "allows the value \"b\"")]
    [InlineData("{'const':1.0}", "{'type':'integer','minimum':1}", "#", "has no such list")]
    [InlineData("{'minimum':2}", "{'minimum':1}", "#", "the number to be at least 2")]
    [InlineData("{'exclusiveMaximum':2}", "{'maximum':2}", "#", "the number to be less than 2")]
    [InlineData("{" + Draft4 + ",'minimum':0,'exclusiveMinimum':true}", "{'minimum':0}", "#", "greater than 0")]
    [InlineData("{'multipleOf':0.2}", "{'multipleOf':0.1}", "#", "a multiple of 0.2")]
    [InlineData("{'maxLength':5}", "{'maxLength':6}", "#", "the length to be at most 5")]
    [InlineData("{'minLength':1}", "{}", "#", "the length to be at least 1")]
    [InlineData("{'pattern':'^a'}", "{}", "#", "can't be proven that every value of the old schema satisfies 'pattern'")]
    [InlineData("{'minItems':1}", "{}", "#", "the number of items to be at least 1")]
    [InlineData("{'uniqueItems':true}", "{}", "#", "the items to be unique")]
    [InlineData("{'items':{'type':'integer'}}", "{'items':{'type':'number'}}", "#/items", "allows type number")]
    [InlineData("{'items':[{},{'type':'null'}]}", "{'items':[{}]}", "#/items/1", "constrains items that can have any value")]
    [InlineData("{'items':[{}],'additionalItems':false}", "{'items':[{},{}],'additionalItems':false}", "#/additionalItems", "index 1")]
    [InlineData("{'contains':{'const':1}}", "{'contains':{'type':'integer'}}", "#", "satisfies 'contains'")]
    [InlineData("{'maxProperties':1}", "{'maxProperties':2}", "#", "the number of properties to be at most 1")]
    [InlineData("{'propertyNames':{'maxLength':1}}", "{'propertyNames':{'maxLength':2}}", "#", "satisfies 'propertyNames'")]
    [InlineData("{'properties':{'a':{'default':1}},'required':['a']}", "{}", "#/properties/a", "requires property 'a'")]
    [InlineData("{'properties':{" + A + "," + B + "}}", "{'properties':{" + A + "}}", "#/properties/b", "open content model")]
    [InlineData("{" + Closed + "}", "{'properties':{" + A + "}," + Closed + "}", "#/properties/a", "content model is closed")]
    [InlineData("{" + Closed + "}", "{}", "#/additionalProperties", "allows undeclared properties")]
    [InlineData("{'properties':{'a':{'const':1}},'additionalProperties':{'type':'integer'}}", "{'additionalProperties':{'type':'integer'}}",
        "#/properties/a", "the old schema has a partially open content model")]
    [InlineData("{'additionalProperties':{'type':'null'}}", "{'properties':{'a':{}},'additionalProperties':{'type':'null'}}",
        "#/properties/a", "the new schema has a partially open content model")]
    [InlineData("{'additionalProperties':{'type':'integer'}}", "{'additionalProperties':{'type':'number'}}",
        "#/additionalProperties", "allows type number")]
    [InlineData("{'patternProperties':{'^s':{'type':'string'}}," + Closed + "}",
        "{'patternProperties':{'^s':{'type':'string'},'^i':{'type':'integer'}}," + Closed + "}", "#/additionalProperties", "undeclared")]
    [InlineData("{'dependencies':{'a':['b','c']}}", "{'dependencies':{'a':['b']}}", "#/dependencies/a", "requires property 'c'")]
    [InlineData("{'allOf':[{'minimum':1},{'maximum':2}]}", "{'allOf':[{'minimum':1}]}", "#/allOf/1", "at most 2")]
    [InlineData("{'oneOf':[" + Cat + "," + Dog + "]}", "{'oneOf':[" + Fox + "," + Cat + "," + Dog + "]}", "#", "No alternative of 'oneOf'")]
    [InlineData("{'anyOf':[" + Cat + "," + Dog + "]}", "{'anyOf':[" + Fox + "," + Cat + "," + Dog + "]}", "#", "No alternative of 'anyOf'")]
    [InlineData("{'oneOf':[{'required':['a']},{'required':['b']}]}", "{'anyOf':[{'required':['a']},{'required':['b']}]}", "#", "both")]
    [InlineData("{'not':{'type':'number'}}", "{'not':{'type':'integer'}}", "#", "satisfies 'not'")]
    [InlineData("{'if':{'minimum':5},'then':{'multipleOf':4}}", "{'if':{'minimum':5},'then':{'multipleOf':2}}", "#/then", "multiple of 4")]
    [InlineData("{'properties':{'next':{'$ref':'#'},'n':{'type':'integer'}}}", "{'properties':{'next':{'$ref':'#'},'n':{'type':'number'}}}",
        "#/properties/n", "allows type number")]
    public void Loosening_is_compatible_and_tightening_is_not(string strict, string loose, string field, string reason)
    {
        Assert.Empty(Backward(strict, loose));
        Assert.Contains(Backward(loose, strict), problem => problem.Field == field && problem.Reason.Contains(reason));
    }

    [Theory]
    [InlineData("{'type':'string','title':'a','default':'x'}", "{'type':'string','description':'b','format':'email'}")]
    [InlineData("{'properties':{" + A + "}}", "{'properties':{" + A + ",'b':{}}}")]
    [InlineData("{'items':{'type':'string'}}", "{'items':{'$ref':'#/definitions/s'},'definitions':{'s':{'type':'string'}}}")]
    [InlineData("{'items':[{'type':'string'}]}", "{" + Draft2020 + ",'prefixItems':[{'type':'string'}]}")]
    [InlineData("{'properties':{" + A + "}," + Closed + "}", "{" + Draft2019 + ",'properties':{" + A + "},'unevaluatedProperties':false}")]
    [InlineData("{'type':'boolean'}", "{'enum':[true,false]}")]
    [InlineData("{'oneOf':[" + Cat + "," + Dog + "]}", "{'oneOf':[" + Dog + "," + Cat + "]}")]
    [InlineData("{'additionalProperties':{'type':'string'}}", "{'properties':{" + A + "},'additionalProperties':{'type':'string'}}")]
    public void Different_spellings_are_fully_compatible(string first, string second)
    {
        Assert.Empty(Backward(first, second));
        Assert.Empty(Backward(second, first));
    }

    [Fact]
    public void Adding_a_property_to_an_open_content_model_is_explained()
    {
        var problem = Assert.Single(Backward("{'type':'object'}", "{'type':'object','properties':{'email':{'type':'string'}}}"));
        Assert.Equal("#/properties/email: The new schema constrains property 'email', which the old schema doesn't declare. The old schema "
            + "has an open content model (it allows additional properties), so its data may contain 'email' with any value. Fix: Declare "
            + "the property with the schema {}, which accepts any value. To add typed properties safely, set \"additionalProperties\": "
            + "false from the first version on, or use the compatibility level FORWARD.", problem.ToString());
    }

    [Fact]
    public void A_forward_check_tells_the_author_to_tighten_the_new_schema()
    {
        var problem = Assert.Single(Parse("{'required':['id']}").CheckCanRead(Parse("{}"), SchemaRole.Writer));
        Assert.Equal("The old schema requires property 'id', but the new schema allows it to be missing.", problem.Reason);
        Assert.Equal("Keep 'id' in 'required'.", problem.Fix);
    }

    [Fact]
    public void A_new_alternative_of_oneOf_must_not_overlap_an_old_one()
    {
        var problem = Assert.Single(Backward($"{{'oneOf':[{Cat}]}}", $"{{'oneOf':[{Cat},{{'type':'object'}}]}}"));
        Assert.Contains("might match both '#/oneOf/0' and '#/oneOf/1'", problem.Reason);
    }

    [Fact]
    public void A_change_under_unevaluatedProperties_cannot_be_proven()
    {
        static string Schema(int max) => $"{{{Draft2020},'allOf':[{{'maxProperties':{max}}}],'unevaluatedProperties':false}}";
        Assert.Empty(Backward(Schema(1), Schema(1)));
        Assert.Contains("can't be proven", Assert.Single(Backward(Schema(1), Schema(2))).Reason);
    }

    [Fact]
    public void A_change_in_a_dependency_is_located_there()
    {
        const string Root = "{'items':{'$ref':'money.json'}}";
        var old = Parse(Root, ("money.json", "{'type':'number'}"));
        var proposed = Parse(Root, ("money.json", "{'type':'number','minimum':0}"));
        Assert.Equal("money.json#", Assert.Single(proposed.CheckCanRead(old, SchemaRole.Reader)).Field);
    }

    // While 'p' is compared, 'q' seems compatible on the assumption that 'p' is. The anyOf absorbs the failure of 'p', so only 'y', which
    // leads to the same 'q', reveals the change.
    [Fact]
    public void A_result_that_relied_on_a_failed_assumption_is_forgotten()
    {
        const string X = "{'properties':{'x':{'$ref':'#/definitions/p'}}}";
        const string Y = "{'properties':{'y':{'$ref':'#/definitions/q'}}}";
        static string Schema(string allOf, string type) => "{'type':'object','allOf':[" + allOf + "," + Y + "],'definitions':{"
            + "'p':{'properties':{'q':{'$ref':'#/definitions/q'},'n':{'type':'" + type + "'}}},'q':{'items':{'$ref':'#/definitions/p'}}}}";
        var old = Schema(X, "number");
        var proposed = Schema("{'anyOf':[" + X + ",{'properties':{'z':{}}}]}", "integer");
        Assert.Equal("#/definitions/p/properties/n", Assert.Single(Backward(old, proposed)).Field);
    }

    [Fact]
    public void The_number_of_reasons_is_limited() =>
        Assert.Equal(SchemaLimits.MaxIncompatibilities, Backward("{}", $"{{'required':[{Join(100, i => $"'p{i}'")}]}}").Count);
}
