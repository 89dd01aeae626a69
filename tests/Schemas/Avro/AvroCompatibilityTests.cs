using ActorBroker.Schemas;
using static ActorBroker.Tests.Schemas.Avro.AvroExamples;

namespace ActorBroker.Tests.Schemas.Avro;

public sealed class AvroCompatibilityTests
{
    private const string EnumA = "{'type':'enum','name':'E','symbols':['A']}";
    private const string EnumAB = "{'type':'enum','name':'E','symbols':['B','A']}";
    private const string Fixed = "{'type':'fixed','name':'F','size':1}";
    private const string Decimal = "{'type':'bytes','logicalType':'decimal','precision':9,'scale':2}";

    [Theory]
    [InlineData("'int'", "'long'", true, false)]
    [InlineData("'int'", "'float'", true, false)]
    [InlineData("'long'", "'double'", true, false)]
    [InlineData("'float'", "'double'", true, false)]
    [InlineData("'string'", "'bytes'", true, true)]
    [InlineData("'string'", "'int'", false, false)]
    [InlineData("'long'", "{'type':'long','logicalType':'timestamp-millis'}", true, true)]
    [InlineData("'int'", "['null','long']", true, false)]
    [InlineData("'int'", "['int']", true, true)]
    [InlineData("['int','string']", "['string','int']", true, true)]
    [InlineData("['int','long']", "'long'", true, true)]
    [InlineData("{'type':'array','items':'int'}", "{'type':'array','items':'long'}", true, false)]
    [InlineData("{'type':'array','items':'int'}", "{'type':'map','values':'int'}", false, false)]
    [InlineData(EnumA, EnumAB, true, false)]
    [InlineData(EnumAB, "{'type':'enum','name':'E','symbols':['A'],'default':'A'}", true, true)]
    [InlineData(EnumA, "'string'", false, false)]
    [InlineData(Fixed, "{'type':'fixed','name':'F','size':2}", false, false)]
    [InlineData(Fixed, "{'type':'fixed','name':'other.F','size':1}", true, true)]
    [InlineData(Fixed, "{'type':'fixed','name':'G','size':1,'aliases':['F']}", true, false)]
    [InlineData(Fixed, "['null',{'type':'fixed','name':'G','size':1,'aliases':['F']}]", true, false)]
    [InlineData(Fixed, $"[{{'type':'fixed','name':'other.F','size':2}},{Fixed}]", true, false)]
    [InlineData(Decimal, "{'type':'bytes','logicalType':'decimal','precision':12,'scale':2}", true, false)]
    [InlineData(Decimal, "{'type':'bytes','logicalType':'decimal','precision':9,'scale':3}", false, false)]
    public void Type_changes_follow_the_specification(string before, string after, bool isBackward, bool isForward) =>
        AssertResults(RecordOf(before), RecordOf(after), isBackward, isForward);

    [Theory]
    [InlineData("", "{'name':'a','type':'int'}", false, true)]
    [InlineData("", "{'name':'a','type':'int','default':0}", true, true)]
    [InlineData("", "{'name':'a','type':['null','int']}", false, true)]
    [InlineData("", "{'name':'a','type':['int','null'],'default':null}", true, true)]
    [InlineData("", "{'name':'a','type':'string','default':null}", false, true)]
    [InlineData("", "{'name':'a','type':'int','default':3000000000}", false, true)]
    [InlineData("", "{'name':'a','type':'R','default':{}}", false, true)]
    [InlineData("", $@"{{'name':'a','type':{Decimal},'default':'\u00ff'}}", true, true)]
    [InlineData("", $"{{'name':'a','type':{EnumA},'default':'B'}}", false, true)]
    [InlineData("{'name':'a','type':'string','default':null}", "{'name':'a','type':'string','default':null}", true, true)]
    [InlineData("{'name':'a','type':'int'}", "{'name':'b','type':'int','aliases':['a']}", true, false)]
    [InlineData("{'name':'a','type':'int'}", "{'name':'b','type':'string','aliases':['a'],'default':''}", false, false)]
    [InlineData("{'name':'a','type':'int'},{'name':'b','type':'int'}", "{'name':'b','type':'int'},{'name':'a','type':'int'}", true, true)]
    [InlineData("{'name':'next','type':['null','R']},{'name':'a','type':'int'}",
        "{'name':'next','type':['null','R']},{'name':'a','type':'long'}", true, false)]
    public void Field_changes_follow_the_specification(string before, string after, bool isBackward, bool isForward) =>
        AssertResults(Record(before), Record(after), isBackward, isForward);

    [Theory]
    [InlineData("'long'", "'int'", "R.f: The type changed from long to int, so the new schema can't read data written with the old " +
        "schema. Fix: Keep the type long, and add a new field with a default for the new type.")]
    [InlineData("['null','int']", "'int'", "R.f: The type changed from union [null, int] to int, so the new schema can't read data " +
        "written with the old schema if the value is of type null. Fix: Use a union that includes null.")]
    [InlineData(EnumAB, EnumA, "R.f: The new schema removes 'B' from enum 'E' and has no default symbol, so it can't read all old data. " +
        "Fix: Keep 'B', or add a \"default\" symbol to the enum.")]
    [InlineData(Fixed, "{'type':'fixed','name':'a.G','size':1}", "R.f: The fixed was renamed from 'F' to 'a.G', so the new schema can't " +
        "read data written with the old schema. Fix: Keep the old name, or add \"aliases\": [\".F\"] to the fixed.")]
    [InlineData(Fixed, "{'type':'fixed','name':'F','size':2}", "R.f: The size of fixed 'F' changed from 1 to 2 bytes, so the new schema " +
        "can't read data written with the old schema. Fix: Keep the size 1, and add a new field with a default for the new size.")]
    [InlineData(Decimal, "{'type':'bytes','logicalType':'decimal','precision':9}", "R.f: The decimal's scale changed from 2 to 0, so " +
        "values would be read as different numbers. Fix: Keep the scale 2, and add a new field with a default for the new scale.")]
    public void Backward_problems_give_the_field_the_reason_and_the_fix(string before, string after, string expected) =>
        Assert.Equal(expected, Assert.Single(Backward(RecordOf(before), RecordOf(after))).ToString());

    [Theory]
    [InlineData("'int'", "'long'", "R.f: The type changed from int to long, so the old schema can't read data written with the new " +
        "schema. Fix: Keep the type int, and add a new field with a default for the new type.")]
    [InlineData("'int'", "['null','int']", "R.f: The type changed from int to union [null, int], so the old schema can't read data " +
        "written with the new schema if the value is of type null. Fix: Remove null from the union.")]
    [InlineData(EnumA, EnumAB, "R.f: The new schema adds 'B' to enum 'E', and the old schema has no default symbol, so it can't read all " +
        "new data. Fix: Remove 'B'. To add symbols later, first register a version in which the enum has a \"default\" symbol.")]
    public void Forward_problems_give_the_field_the_reason_and_the_fix(string before, string after, string expected) =>
        Assert.Equal(expected, Assert.Single(Forward(RecordOf(before), RecordOf(after))).ToString());

    [Fact]
    public void A_missing_field_is_an_addition_or_a_removal_depending_on_the_new_side()
    {
        var without = RecordOf($"{{'type':'array','items':{Record("", "Line")}}}");
        var with = RecordOf($"{{'type':'array','items':{Record("{'name':'sku','type':'int'}", "Line")}}}");
        Assert.StartsWith("R.f[].sku: The new schema adds field 'sku' without", Assert.Single(Backward(without, with)).ToString());
        Assert.StartsWith("R.f[].sku: The new schema removes field 'sku', which", Assert.Single(Forward(with, without)).ToString());
    }

    [Fact]
    public void An_invalid_default_is_reported_when_a_reader_needs_it()
    {
        var problem = Assert.Single(Backward(Record(""), Record("{'name':'a','type':'string','default':null}")));
        Assert.Contains("default null is not a valid string", problem.Reason);
        Assert.Contains("a union that starts with \"null\"", problem.Fix);
    }

    [Fact]
    public void The_number_of_problems_is_limited() => Assert.Equal(
        SchemaLimits.MaxIncompatibilities, Backward(Record(""), Record(Join(50, index => $"{{'name':'f{index}','type':'int'}}"))).Count);

    private static void AssertResults(string before, string after, bool isBackward, bool isForward) =>
        Assert.Equal((isBackward, isForward), (Backward(before, after).Count == 0, Forward(before, after).Count == 0));

    private static IReadOnlyList<Incompatibility> Backward(string before, string after) =>
        Parse(after).CheckCanRead(Parse(before), SchemaRole.Reader);

    private static IReadOnlyList<Incompatibility> Forward(string before, string after) =>
        Parse(before).CheckCanRead(Parse(after), SchemaRole.Writer);
}
