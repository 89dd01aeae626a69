using System.Buffers;
using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using System.Text.Json;
using ActorBroker.Core.Patterns;
using ActorBroker.Protocol.Records;
using ActorBroker.Server.Schemas;

namespace ActorBroker.Server.Records;

internal enum MatchMode
{
    Contains,
    Equals,

    /// <summary>A regular expression in RE2's syntax, which may match anywhere.</summary>
    Regex,
}

/// <summary>The parts of a record that a search looks at.</summary>
internal enum RecordPart
{
    Anywhere,
    Key,
    Value,

    /// <summary>The names and values of the headers.</summary>
    Headers,
}

/// <summary>Decides whether a record matches a search. The time for a record is linear in its size, whatever the search is. This
/// class is not thread-safe.</summary>
internal sealed class RecordFilter
{
    public const int MaxTextLength = 1_000;

    private readonly string _text;
    private readonly byte[] _bytes;
    private readonly MatchMode _mode;
    private readonly RecordPart _part;
    private readonly bool _ignoresCase;
    private readonly Pattern? _pattern;
    private readonly JsonPath? _path;
    private readonly JsonPath.ValueTest _matchesText;

    /// <summary>The text as a number, if it is one. It then also matches a big-endian integer, as Kafka's serializers write it.</summary>
    private readonly long? _number;

    /// <param name="text">The text to find. If it is empty, any record matches that has the part or the path.</param>
    /// <param name="jsonPath">Selects the values within a JSON document that the text applies to, or null for the whole part.</param>
    /// <exception cref="FormatException">The text is too long, or the expression or the path is invalid.</exception>
    public RecordFilter(
        string text, MatchMode mode = MatchMode.Contains, RecordPart part = RecordPart.Anywhere, string? jsonPath = null,
        bool ignoresCase = false)
    {
        if (Math.Max(text.Length, jsonPath?.Length ?? 0) > MaxTextLength)
            throw new FormatException($"The search text must not exceed {MaxTextLength} characters.");
        _text = text;
        _bytes = Encoding.UTF8.GetBytes(text);
        _mode = mode;
        _part = part;
        _ignoresCase = ignoresCase;
        _path = jsonPath is null ? null : JsonPath.Parse(jsonPath);
        _pattern = mode is MatchMode.Regex ? Compile(text, ignoresCase) : null;
        _matchesText = MatchesText;
        if (mode is not MatchMode.Regex && long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number))
            _number = number;
    }

    /// <summary>The only key that can match, so that a key index can find the records, or null if the log must be scanned.</summary>
    public byte[]? OnlyKey =>
        _mode is MatchMode.Equals && _part is RecordPart.Key && !_ignoresCase && _path is null && _number is null ? _bytes : null;

    /// <param name="schemas">Lets keys and values match in their decoded form as well.</param>
    /// <exception cref="FormatException">The regular expression needs too much time for this record.</exception>
    public bool Matches(in RecordView record, SchemaDecoder? schemas = null)
    {
        _pattern?.Reset();
        if (_part is RecordPart.Anywhere or RecordPart.Key && record.HasKey && MatchesField(record.Key)) return true;
        if (_part is RecordPart.Anywhere or RecordPart.Value && record.HasValue && MatchesField(record.Value)) return true;
        if (_part is RecordPart.Anywhere or RecordPart.Key && MatchesDecoded(schemas?.Decode(record, isKey: true))) return true;
        if (_part is RecordPart.Anywhere or RecordPart.Value && MatchesDecoded(schemas?.Decode(record, isKey: false))) return true;
        if (_part is RecordPart.Anywhere or RecordPart.Headers)
            foreach (var header in record.Headers)
                if (MatchesField(header.Key) || (header.HasValue && MatchesField(header.Value))) return true;
        // A search for nothing lists every record, even one without key, value and headers.
        return _text.Length == 0 && _mode is MatchMode.Contains && _part is RecordPart.Anywhere && _path is null;
    }

    private static Pattern Compile(string expression, bool ignoresCase)
    {
        try
        {
            return new(expression, flags: ignoresCase ? "i" : "");
        }
        catch (PatternException e)
        {
            throw new FormatException(e.Message, e);
        }
    }

    private bool MatchesField(ReadOnlySpan<byte> field) =>
        _path is null ? MatchesText(field) || MatchesNumber(field) : _path.Any(field, _matchesText);

    private bool MatchesDecoded(SchemaValue? value)
    {
        if (value is null) return false;
        if (_path is not null) return _path.Any(value.Json, _matchesText);
        if (MatchesText(value.Json)) return true;
        // A string, which is the most common type of key, also matches without its quotes and escapes.
        return value.Json is [(byte)'"', ..] && MatchesText(Encoding.UTF8.GetBytes(JsonElement.Parse(value.Json).GetString()!));
    }

    private bool MatchesNumber(ReadOnlySpan<byte> field) => _number is { } number && field.Length switch
    {
        sizeof(int) => BinaryPrimitives.ReadInt32BigEndian(field) == number,
        sizeof(long) => BinaryPrimitives.ReadInt64BigEndian(field) == number,
        _ => false,
    };

    private bool MatchesText(ReadOnlySpan<byte> bytes)
    {
        if (_pattern is null && !_ignoresCase) return _mode is MatchMode.Equals ? bytes.SequenceEqual(_bytes) : bytes.IndexOf(_bytes) >= 0;
        var buffer = ArrayPool<char>.Shared.Rent(bytes.Length);
        try
        {
            ReadOnlySpan<char> text = buffer.AsSpan(0, Encoding.UTF8.GetChars(bytes, buffer));
            return _pattern is not null ? _pattern.IsFoundIn(text)
                : _mode is MatchMode.Equals ? text.Equals(_text, StringComparison.OrdinalIgnoreCase)
                : text.Contains(_text, StringComparison.OrdinalIgnoreCase);
        }
        catch (PatternException e)
        {
            throw new FormatException(e.Message, e);
        }
        finally
        {
            ArrayPool<char>.Shared.Return(buffer);
        }
    }
}
