using System.Text.RegularExpressions;

namespace ActorBroker.Tests.Broker.Docs;

/// <summary>Reads the keys of a file in <c>hocon</c> with their comments, which a HOCON parser would drop.</summary>
internal static partial class ConfFile
{
    /// <param name="Section">The last line such as <c># ---- Topics ----</c>, or else the object that has the key.</param>
    /// <param name="Intro">The comment directly below the line of the section.</param>
    /// <param name="Comment">The comment directly above the key; empty if there is none.</param>
    public sealed record Key(string Section, string Intro, string Name, string Value, string Comment);

    /// <summary>Returns the keys of the file's first object in their order.</summary>
    public static List<Key> Read(string file)
    {
        var keys = new List<Key>();
        var comment = new List<string>();
        var section = "";
        var intro = "";
        var isBelowHeading = false;
        var lines = File.ReadLines(Repository.PathOf("hocon", file)).SkipWhile(line => !line.EndsWith('{')).Skip(1);
        foreach (var line in lines.TakeWhile(line => line != "}").Select(line => line.Trim()))
        {
            if (Heading().Match(line) is { Success: true } heading)
            {
                section = heading.Groups["name"].Value;
                intro = "";
                isBelowHeading = line.StartsWith('#');
                continue;
            }
            if (line.StartsWith('#'))
            {
                comment.Add(line[1..].Trim());
                continue;
            }

            var text = string.Join(' ', comment);
            if (line.Split(" = ", 2) is [var name, var value]) keys.Add(new(section, intro, name.Trim('"'), value, text));
            else if (isBelowHeading) intro = text;
            comment.Clear();
            isBelowHeading = false;
        }
        return keys;
    }

    [GeneratedRegex(@"^# ---- (?<name>[^:]+?)(:.*?)? -+$|^(?<name>[\w.-]+) \{$")]
    private static partial Regex Heading();
}
