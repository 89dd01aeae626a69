using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;

namespace ActorBroker.Server.Schemas;

/// <param name="Change">A space for an unchanged line, <c>-</c> for a removed one, or <c>+</c> for an added one.</param>
internal sealed record DiffLine(char Change, string Text);

/// <summary>Formats and compares the texts of schemas.</summary>
internal static class SchemaText
{
    private const int MaxDepth = 256;

    /// <summary>Limits the time and memory of a comparison. Beyond it, the differing part is shown as removed and added again.</summary>
    private const long MaxComparedPairs = 4_000_000;

    /// <summary>Returns the lines of a schema. Registries store Avro and JSON schemas on one line, so those are indented first.</summary>
    public static string[] LinesOf(StoredSchema schema) =>
        (schema.SchemaType == "PROTOBUF" ? schema.Schema : Indent(schema.Schema)).ReplaceLineEndings("\n").TrimEnd('\n').Split('\n');

    /// <summary>Returns all lines of both texts, aligned by their longest common subsequence.</summary>
    public static List<DiffLine> Diff(string[] older, string[] newer)
    {
        var prefix = older.AsSpan().CommonPrefixLength(newer);
        var suffix = 0;
        while (prefix + suffix < Math.Min(older.Length, newer.Length) && older[^(suffix + 1)] == newer[^(suffix + 1)]) suffix++;
        var middle = Align(older[prefix..^suffix], newer[prefix..^suffix]);
        return [.. Marked(' ', older[..prefix]), .. middle, .. Marked(' ', older[^suffix..])];
    }

    private static IEnumerable<DiffLine> Marked(char change, string[] lines) => lines.Select(line => new DiffLine(change, line));

    private static List<DiffLine> Align(string[] older, string[] newer)
    {
        if ((long)older.Length * newer.Length > MaxComparedPairs) return [.. Marked('-', older), .. Marked('+', newer)];

        // common[i][j] is the length of the longest common subsequence of older[i..] and newer[j..].
        var common = Enumerable.Range(0, older.Length + 1).Select(_ => new int[newer.Length + 1]).ToArray();
        for (var i = older.Length - 1; i >= 0; i--)
            for (var j = newer.Length - 1; j >= 0; j--)
                common[i][j] = older[i] == newer[j] ? common[i + 1][j + 1] + 1 : Math.Max(common[i + 1][j], common[i][j + 1]);

        List<DiffLine> lines = [];
        var left = 0;
        var right = 0;
        while (left < older.Length && right < newer.Length)
        {
            var change = older[left] == newer[right] ? ' ' : common[left + 1][right] >= common[left][right + 1] ? '-' : '+';
            lines.Add(new(change, change == '+' ? newer[right] : older[left]));
            if (change != '+') left++;
            if (change != '-') right++;
        }
        return [.. lines, .. Marked('-', older[left..]), .. Marked('+', newer[right..])];
    }

    private static string Indent(string text)
    {
        try
        {
            using var document = JsonDocument.Parse(text, new() { MaxDepth = MaxDepth });
            var buffer = new ArrayBufferWriter<byte>();
            using (var json = new Utf8JsonWriter(buffer, new() { Indented = true, Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping }))
                document.WriteTo(json);
            return Encoding.UTF8.GetString(buffer.WrittenSpan);
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return text; // Other registries accept extensions such as comments, and the text is still worth showing.
        }
    }
}
