using System.Globalization;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using ActorBroker.Core.Security;

namespace ActorBroker.Server.Commands;

/// <summary>Writes the result of a command: a table or lines for people, JSON for programs.</summary>
internal sealed class Output(CommandIo io, bool json)
{
    private static readonly JsonSerializerOptions JsonStyle = new(JsonSerializerDefaults.Web)
    {
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        MaxDepth = 1_000, // Decoded records can exceed the default of 64.
    };

    public bool IsJson { get; } = json;

    /// <summary>Writes one line. Its control characters are escaped, because clients choose the names in it.</summary>
    public void Line(string text) => Write(PrintableText.Of(text, kept: "\t"));

    /// <summary>Writes one line of JSON.</summary>
    public void Json(object value) => Line(JsonSerializer.Serialize(value, JsonStyle));

    /// <summary>Writes a result as JSON or as a line of text.</summary>
    public void Result(object json, string line)
    {
        if (IsJson) Json(json);
        else Line(line);
    }

    /// <summary>Writes names and values as <c>name: value name: value</c>, or as a JSON object.</summary>
    public void Fields(string prefix, params (string Name, object? Value)[] fields)
    {
        if (IsJson) Json(fields.Where(f => f.Value is not null).ToDictionary(f => f.Name, f => f.Value));
        else Line(prefix + string.Join(' ', fields.Where(f => f.Value is not null).Select(f => $"{f.Name}: {TextOf(f.Value!)}")));
    }

    /// <summary>Writes a table, or in JSON an object for each row. The column StartOffset becomes the field startOffset.</summary>
    public void Rows(string[] columns, IEnumerable<object?[]> rows)
    {
        if (IsJson) Json(rows.Select(
            row => columns.Zip(row).ToDictionary(cell => JsonNamingPolicy.CamelCase.ConvertName(cell.First), cell => cell.Second)));
        else Table(columns, rows);
    }

    /// <summary>Writes objects as JSON, or as a table with a column for each property, in the order of their declaration.</summary>
    public void Objects<T>(string[] columns, IEnumerable<T> rows)
    {
        var properties = typeof(T).GetProperties();
        if (IsJson) Json(rows);
        else Table(columns, rows.Select(row => Array.ConvertAll(properties, property => property.GetValue(row))));
    }

    /// <summary>Writes columns under their names. Long cells are never wrapped, so that scripts can split the lines.</summary>
    public void Table(string[] columns, IEnumerable<object?[]> rows)
    {
        List<string[]> all = [columns, .. rows.Select(row => Array.ConvertAll(row, CellOf))];
        var widths = columns.Select((_, i) => all.Max(row => row[i].Length)).ToArray();
        var lines = all.ConvertAll(row => string.Join(' ', row.Zip(widths, (cell, width) => cell.PadRight(width))).TrimEnd());
        if (io.OutHasColors) lines[0] = $"\e[1m{lines[0]}\e[0m";
        Write(string.Join('\n', lines));
    }

    private void Write(string lines) => io.Out.Write(Encoding.UTF8.GetBytes(lines + "\n"));

    private static string CellOf(object? value) => value is null || TextOf(value) is not [_, ..] text ? "-" : PrintableText.Of(text);

    private static string TextOf(object value) => value switch
    {
        bool flag => flag ? "true" : "false",
        IEnumerable<int> numbers => string.Join(',', numbers),
        IEnumerable<string> list => $"[{string.Join(',', list)}]",
        _ => Convert.ToString(value, CultureInfo.InvariantCulture) ?? "",
    };
}
