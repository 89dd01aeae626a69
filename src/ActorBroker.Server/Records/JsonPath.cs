using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Json;

namespace ActorBroker.Server.Records;

/// <summary>A JSONPath (RFC 9535) of names, indexes, wildcards and descendant segments, such as <c>$.lines[*].sku</c> or
/// <c>$..id</c>.</summary>
/// <remarks>It reads a document once and builds no tree, so its cost is linear whatever the path and the document are. A general JSONPath
/// library can't promise that, and its evaluation can't be canceled.</remarks>
internal sealed class JsonPath
{
    /// <summary>Each segment has a bit in a mask, and one more bit marks a complete match.</summary>
    private const int MaxSegments = 31;
    private const int MaxDepth = 64;

    private static readonly SearchValues<char> NotInName = SearchValues.Create("]*?()=' \"");

    private readonly Segment[] _segments;

    private JsonPath(Segment[] segments) => _segments = segments;

    /// <summary>Tests a selected value: the unescaped text of a string, or the JSON text of any other value.</summary>
    public delegate bool ValueTest(ReadOnlySpan<byte> value);

    /// <param name="text">The path. The leading <c>$.</c> is optional.</param>
    /// <exception cref="FormatException">The path is malformed, or uses filters, slices or unions.</exception>
    public static JsonPath Parse(string text)
    {
        var rest = (text.StartsWith('$') ? text[1..] : text.StartsWith('.') || text.StartsWith('[') ? text : "." + text).AsSpan();
        List<Segment> segments = [];
        while (!rest.IsEmpty && segments.Count < MaxSegments)
        {
            var isDescendant = rest.StartsWith("..");
            var hasDot = rest[0] == '.';
            rest = rest[(isDescendant ? 2 : hasDot ? 1 : 0)..];
            var segment = rest.StartsWith('[') ? Bracket(ref rest) : hasDot ? Member(ref rest) : null;
            segments.Add((segment ?? throw Malformed()) with { IsDescendant = isDescendant });
        }
        return rest.IsEmpty ? new([.. segments]) : throw Malformed();

        FormatException Malformed() => new(
            $"'{text}' is not a supported JSON path. Use up to {MaxSegments} names, indexes and wildcards, as in $.lines[*].sku or $..id.");
    }

    /// <summary>True if the path selects a value that passes the test. Bytes that are not JSON have no values.</summary>
    public bool Any(ReadOnlySpan<byte> json, ValueTest test)
    {
        // For each open object or array: the segments that may match its children, its start, and the index of its next element.
        Span<uint> states = stackalloc uint[MaxDepth];
        Span<int> starts = stackalloc int[MaxDepth];
        Span<int> indexes = stackalloc int[MaxDepth];
        var complete = 1u << _segments.Length;
        var current = 1u;
        if (json.StartsWith(Encoding.UTF8.Preamble)) json = json[Encoding.UTF8.Preamble.Length..]; // .NET writers often add it.
        var reader = new Utf8JsonReader(json, new JsonReaderOptions { MaxDepth = MaxDepth });
        // Most other formats are recognized here, because an exception for each record would be slow.
        if (json.TrimStart(" \t\r\n"u8) is not [(byte)'{' or (byte)'[', ..]) return false;
        try
        {
            while (reader.Read())
            {
                var depth = reader.CurrentDepth;
                if (reader.TokenType is JsonTokenType.PropertyName)
                {
                    current = Advance(states[depth - 1], ref reader, index: -1);
                    continue;
                }
                if (reader.TokenType is JsonTokenType.EndObject or JsonTokenType.EndArray)
                {
                    if ((states[depth] & complete) != 0 && test(json[starts[depth]..(int)reader.BytesConsumed])) return true;
                    continue;
                }
                if (depth > 0 && indexes[depth - 1] >= 0) current = Advance(states[depth - 1], ref reader, indexes[depth - 1]++);
                if (reader.TokenType is JsonTokenType.StartObject or JsonTokenType.StartArray)
                {
                    states[depth] = current;
                    starts[depth] = (int)reader.TokenStartIndex;
                    indexes[depth] = reader.TokenType is JsonTokenType.StartArray ? 0 : -1;
                }
                else if ((current & complete) != 0
                    && test(reader.ValueIsEscaped ? Encoding.UTF8.GetBytes(reader.GetString()!) : reader.ValueSpan)) return true;
            }
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            // The rest is not JSON, is nested too deeply, or has half of a surrogate pair. A topic may hold anything.
        }
        return false;
    }

    private static Segment? Member(ref ReadOnlySpan<char> rest)
    {
        var name = rest.IndexOfAny('.', '[') is >= 0 and var end ? rest[..end] : rest;
        rest = rest[name.Length..];
        return name is "*" ? new() : name.IsEmpty || name.ContainsAny(NotInName) ? null : new(Encoding.UTF8.GetBytes(name.ToString()));
    }

    private static Segment? Bracket(ref ReadOnlySpan<char> rest)
    {
        if (rest is ['[', '\'' or '"', ..])
        {
            var length = rest[2..].IndexOf(rest[1]);
            if (length < 0 || !rest[(length + 3)..].StartsWith(']') || rest.Slice(2, length).Contains('\\')) return null;
            var name = rest.Slice(2, length).ToString();
            rest = rest[(length + 4)..];
            return new(Encoding.UTF8.GetBytes(name));
        }
        var end = rest.IndexOf(']');
        if (end < 0) return null;
        var selector = rest[1..end];
        rest = rest[(end + 1)..];
        return selector is "*" ? new()
            : int.TryParse(selector, NumberStyles.None, CultureInfo.InvariantCulture, out var index) ? new(Index: index)
            : null;
    }

    /// <summary>Returns the states of a child. Bit N means that the first N segments have matched.</summary>
    /// <param name="index">The index of an element, or -1 if the reader is at the name of a property.</param>
    private uint Advance(uint parent, ref Utf8JsonReader reader, int index)
    {
        var child = 0u;
        for (var i = 0; i < _segments.Length; i++)
        {
            if ((parent & (1u << i)) == 0) continue;
            var segment = _segments[i];
            if (segment.IsDescendant) child |= 1u << i;
            var matches = segment.Name is { } name ? index < 0 && reader.ValueTextEquals(name) : (segment.Index ?? index) == index;
            if (matches) child |= 1u << (i + 1);
        }
        return child;
    }

    /// <summary>A segment with neither a name nor an index is a wildcard.</summary>
    private sealed record Segment(byte[]? Name = null, int? Index = null, bool IsDescendant = false);
}
