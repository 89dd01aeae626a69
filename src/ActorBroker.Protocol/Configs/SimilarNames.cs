namespace ActorBroker.Protocol.Configs;

/// <summary>Suggestions for a mistyped name.</summary>
internal static class SimilarNames
{
    /// <returns><c>Did you mean a or b?</c>, or null if no known name is similar.</returns>
    public static string? Suggest(string name, IEnumerable<string> known)
    {
        var near = known.Select(k => (Name: k, Distance: EditDistance(k, name)))
            .Where(k => k.Distance <= Math.Max(2, name.Length / 4))
            .OrderBy(k => k.Distance).Take(3).Select(k => k.Name).ToArray();
        return near.Length > 0 ? $"Did you mean {string.Join(" or ", near)}?" : null;
    }

    private static int EditDistance(string a, string b)
    {
        var row = Enumerable.Range(0, b.Length + 1).ToArray();
        for (var i = 1; i <= a.Length; i++)
        {
            var diagonal = row[0];
            row[0] = i;
            for (var j = 1; j <= b.Length; j++)
            {
                var above = row[j];
                row[j] = Math.Min(Math.Min(above, row[j - 1]) + 1, diagonal + (a[i - 1] == b[j - 1] ? 0 : 1));
                diagonal = above;
            }
        }
        return row[^1];
    }
}
