using System.Text;
using System.Text.RegularExpressions;
using ActorBroker.Client.Producing;
using ActorBroker.Protocol.Records;

namespace ActorBroker.Server.Commands;

/// <summary>
/// Parses a line into a record: <c>[headers TAB] [key SEPARATOR] value</c>, by the properties of Kafka's console producer.
/// </summary>
internal sealed class LineParser
{
    private readonly bool _parseKey;
    private readonly bool _parseHeaders;
    private readonly bool _ignoreError;
    private readonly byte[] _keySeparator;
    private readonly byte[] _headersDelimiter;
    private readonly string _headersSeparator;
    private readonly string _headerKeySeparator;
    private readonly byte[]? _nullMarker;
    private long _line;

    /// <exception cref="UsageException">A value is not allowed.</exception>
    public LineParser(LineProperties properties, string? keySeparator)
    {
        _parseKey = properties.Flag("parse.key") ?? keySeparator is not null;
        _parseHeaders = properties.Flag("parse.headers") ?? false;
        _ignoreError = properties.Flag("ignore.error") ?? false;
        _keySeparator = Bytes(keySeparator ?? properties.Text("key.separator") ?? "\t");
        _headersDelimiter = Bytes(properties.Text("headers.delimiter") ?? "\t");
        _headersSeparator = Unescape(properties.Text("headers.separator") ?? ",");
        _headerKeySeparator = Unescape(properties.Text("headers.key.separator") ?? ":");
        _nullMarker = properties.Text("null.marker") is { } marker ? Bytes(marker) : null;
        if (_keySeparator.Length == 0) throw new UsageException("The key separator must not be empty");
    }

    public bool ParsesKey => _parseKey;

    /// <returns>A record without a topic. It refers to the bytes of the line, which are not copied.</returns>
    /// <exception cref="FormatException">A separator is missing, and ignore.error is not set.</exception>
    public ProducerRecord Parse(ReadOnlyMemory<byte> line)
    {
        _line++;
        var headers = _parseHeaders && TryTakeUntil(ref line, _headersDelimiter, "headers delimiter", out var text)
            ? HeadersOf(Encoding.UTF8.GetString(text.Span))
            : null;
        var key = _parseKey && TryTakeUntil(ref line, _keySeparator, "key separator", out var bytes) ? NullOr(bytes) : null;
        return new(Topic: "", key, NullOr(line), Headers: headers);
    }

    /// <summary>Replaces \t, \n, \r, \0, \\ and \u0001 in a separator, as the shell does not. Other backslashes stay.</summary>
    internal static string Unescape(string text) =>
        Regex.Replace(text, @"\\([tnr0\\]|u[0-9a-fA-F]{4})", escape => Regex.Unescape(escape.Value));

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(Unescape(text));

    private bool TryTakeUntil(ref ReadOnlyMemory<byte> line, byte[] separator, string name, out ReadOnlyMemory<byte> part)
    {
        var at = line.Span.IndexOf(separator);
        part = at < 0 ? default : line[..at];
        if (at < 0) return _ignoreError ? false : throw new FormatException($"Line {_line} is missing the {name}");
        line = line[(at + separator.Length)..];
        return true;
    }

    private ReadOnlyMemory<byte>? NullOr(ReadOnlyMemory<byte> bytes) =>
        _nullMarker is not null && bytes.Span.SequenceEqual(_nullMarker) ? default(ReadOnlyMemory<byte>?) : bytes;

    private RecordHeader[] HeadersOf(string text)
    {
        var headers = new List<RecordHeader>();
        foreach (var header in text.Split(_headersSeparator, StringSplitOptions.RemoveEmptyEntries))
        {
            var at = header.IndexOf(_headerKeySeparator, StringComparison.Ordinal);
            if (at < 0 && !_ignoreError)
                throw new FormatException($"Line {_line}: header '{header}' is missing the '{_headerKeySeparator}' separator");
            if (at < 0) headers.Add(new(header, null));
            else headers.Add(new(header[..at], NullOr(Encoding.UTF8.GetBytes(header[(at + _headerKeySeparator.Length)..]))?.ToArray()));
        }
        return [.. headers];
    }
}
