using System.Globalization;
using System.Text.Json;
using ActorBroker.Core.Sinks;

namespace ActorBroker.Tests.Unit.Core.Sinks;

public sealed class TypedColumnsTests
{
    [Theory]
    [InlineData("Int32 Int64", "Int64")]
    [InlineData("Int64 Float", "Double")]
    [InlineData("Float Float", "Float")]
    [InlineData("String Bytes", "Json")]
    [InlineData("Int32 Date Int32", "Json")]
    public void A_column_has_a_type_that_suits_all_versions_of_its_field(string types, string merged)
    {
        var fields = types.Split(' ').Select(type => new ValueField("n", Enum.Parse<ColumnType>(type)));
        Assert.Equal(merged, $"{Assert.Single(TypedColumns.Of(fields)).Field.Type}");
    }

    [Fact]
    public void Decimals_widen_until_readers_would_reject_them()
    {
        var price = new ValueField("n", ColumnType.Decimal, Precision: 10, Scale: 2);
        Assert.Equal(price with { Precision = 12, Scale = 4 }, TypedColumns.Of([price, new("n", ColumnType.Decimal, 5, 4)])[0].Field);
        Assert.Equal(ColumnType.Json, TypedColumns.Of([price, new("n", ColumnType.Decimal, 38, 0)])[0].Field.Type);
    }

    [Fact]
    public void Names_are_unique_regardless_of_case()
    {
        string[] names = ["Key", "date", "value_date", "a.b", "a_b", "n", "N", "", "schema_id"];
        Assert.Equal(
            ["value_Key", "value_date_2", "value_date", "value_a_b", "a_b", "n", "value_N", "value_", "value_schema_id"],
            TypedColumns.Of(names.Select(name => new ValueField(name, ColumnType.Int32))).Select(column => column.Name));
    }

    [Fact]
    public void The_number_of_columns_is_limited() => Assert.Equal(
        TypedColumns.MaxColumns, TypedColumns.Of(Enumerable.Range(0, 1000).Select(i => new ValueField($"f{i}", ColumnType.Json))).Count);

    [Theory]
    [InlineData("1.0", 1L)]
    [InlineData("-12.50e1", -125L)]
    [InlineData("0e999999999999", 0L)]
    [InlineData("-9223372036854775808.0", long.MinValue)]
    [InlineData("9223372036854775808", null)]
    [InlineData("1.0000000000000000000000000000000001", null)]
    [InlineData("1e999999999999", null)]
    [InlineData("\"1\"", null)]
    public void An_integer_is_converted_exactly_or_not_at_all(string json, long? expected) =>
        Assert.Equal(expected, ColumnValues.Int64(JsonElement.Parse(json)));

    [Fact]
    public void Values_beyond_the_range_of_their_type_do_not_fit()
    {
        var number = JsonElement.Parse("2147483648");
        Assert.Null(ColumnValues.Int32(number));
        Assert.Null(ColumnValues.Date(number));
        Assert.Null(ColumnValues.Timestamp(number));
        Assert.Null(ColumnValues.Unscaled(number, precision: 11, scale: 2));
        Assert.Equal("214748364800", ColumnValues.Unscaled(number, precision: 12, scale: 2)?.ToString(CultureInfo.InvariantCulture));
        Assert.Null(ColumnValues.Float(JsonElement.Parse("1e39")));
        Assert.Null(ColumnValues.Double(JsonElement.Parse("1e999")));
    }
}
