namespace ActorBroker.Tests.Support;

/// <summary>Compares a file of the repository with the text that the code generates for it.</summary>
internal static class Approved
{
    private const string Variable = "ACTORBROKER_APPROVE";

    /// <summary>With <c>ACTORBROKER_APPROVE=1</c> this method rewrites the file instead.</summary>
    /// <param name="file">The path from the root of the repository.</param>
    /// <exception cref="InvalidDataException">The file has another text; the message has the first lines that differ.</exception>
    public static void Verify(string file, string generated)
    {
        var path = Repository.PathOf(file);
        var text = generated.ReplaceLineEndings("\n");
        var approved = File.Exists(path) ? File.ReadAllText(path).ReplaceLineEndings("\n") : "";
        if (text == approved) return;
        if (Environment.GetEnvironmentVariable(Variable) == "1")
        {
            File.WriteAllText(path, text);
            return;
        }

        var old = approved.Split('\n');
        var now = text.Split('\n');
        var same = old.AsSpan().CommonPrefixLength(now);
        throw new InvalidDataException($"""
            {file} differs from the code, first in line {same + 1}.
            The file has: {old.ElementAtOrDefault(same)}
            The code has: {now.ElementAtOrDefault(same)}
            If the change is intended, run this test with {Variable}=1, which rewrites the file, and review the difference.
            """);
    }
}
