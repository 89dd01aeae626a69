using System.Text;

namespace ActorBroker.Schemas.Protobuf;

/// <summary>Builds indented source text of a limited length.</summary>
internal sealed class SourceWriter(int maxLength)
{
    private readonly StringBuilder _text = new();

    /// <summary>The number of open blocks and lists.</summary>
    private int _depth;

    /// <summary>Whether nothing has been written to the innermost block yet.</summary>
    private bool _isBlockEmpty = true;

    /// <summary>The kind of the previous statement in the innermost block.</summary>
    private string? _section;

    public static InvalidSchemaException TooLarge() =>
        new($"The schema is larger than {SchemaLimits.MaxSchemaBytes} bytes in its canonical form. Split it into several files.");

    public void Write(string text)
    {
        if (text.Length > maxLength - _text.Length) throw TooLarge();
        _text.Append(text);
    }

    /// <summary>Starts a statement on a new line, with a blank line before it if the previous one was of another kind.</summary>
    public void Begin(string section, string text)
    {
        if (!_isBlockEmpty && section != _section) Write("\n");
        if (_text.Length > 0) NewLine();
        _isBlockEmpty = false;
        _section = section;
        Write(text);
    }

    public void WriteBlock(Action writeStatements)
    {
        var section = _section;
        Write(" {");
        _isBlockEmpty = true;
        _depth++;
        writeStatements();
        _depth--;
        if (!_isBlockEmpty) NewLine();
        Write("}");
        _isBlockEmpty = false;
        _section = section;
    }

    /// <summary>Writes one item per line, separated by commas.</summary>
    public void WriteList<T>(string opening, IReadOnlyList<T> items, Action<T> writeItem, string closing)
    {
        Write(opening);
        _depth++;
        for (var i = 0; i < items.Count; i++)
        {
            if (i > 0) Write(",");
            NewLine();
            writeItem(items[i]);
        }
        _depth--;
        if (items.Count > 0) NewLine();
        Write(closing);
    }

    public override string ToString() => _text + "\n";

    private void NewLine() => Write("\n" + new string(' ', 2 * _depth));
}
