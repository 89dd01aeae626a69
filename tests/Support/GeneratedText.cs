namespace ActorBroker.Tests.Support;

/// <summary>Checks the parts of a page in <c>docs</c> that a test generates from the source.</summary>
/// <remarks>Such a part begins after the line <c>&lt;!-- generated: NAME --&gt;</c>, and ends before <see cref="End"/>.</remarks>
internal static class GeneratedText
{
    private const string End = "<!-- end of generated text -->";

    /// <summary>Fails if a part of the page is stale. <see cref="Approved"/> says how to rewrite the page.</summary>
    /// <param name="page">The name of a file in <c>docs/reference</c>.</param>
    public static void Verify(string page, params (string Name, string Text)[] parts)
    {
        var file = $"docs/reference/{page}";
        var text = File.ReadAllText(Repository.PathOf(file)).ReplaceLineEndings("\n");
        foreach (var (name, generated) in parts)
        {
            var begin = $"<!-- generated: {name} -->\n";
            var from = text.IndexOf(begin, StringComparison.Ordinal);
            if (from < 0) throw new InvalidDataException($"{file} lacks the line {begin}");
            text = $"{text[..from]}{begin}\n{generated.Trim()}\n\n{text[text.IndexOf(End, from, StringComparison.Ordinal)..]}";
        }
        Approved.Verify(file, text);
    }

    /// <summary>Formats a table of Markdown, followed by an empty line.</summary>
    /// <exception cref="InvalidDataException">There are no rows, so the generator has not found its facts.</exception>
    public static string Table(string[] head, IEnumerable<string[]> rows)
    {
        var lines = rows.Select(Row).ToList();
        if (lines.Count == 0) throw new InvalidDataException($"The table {Row(head)} has no rows.");
        return $"{Row(head)}|{string.Concat(head.Select(_ => "---|"))}\n{string.Concat(lines)}\n";

        static string Row(string[] cells) => $"| {string.Join(" | ", cells.Select(cell => cell.Replace("|", "\\|")))} |\n";
    }

    /// <summary>Formats a name or a value as code. No value gives an empty cell.</summary>
    public static string Code(string? text) => string.IsNullOrEmpty(text) ? "" : $"`{text}`";

    /// <summary>Escapes the characters of a comment or a description that Markdown would interpret.</summary>
    public static string Plain(string? text) =>
        (text ?? "").Replace("\\", "\\\\").Replace("*", "\\*").Replace("__", "\\_\\_").Replace("<", "&lt;").Replace("$", "\\$");
}
