namespace ActorBroker.Core.Mirroring;

/// <summary>What one pass over a source could not copy. Not thread-safe.</summary>
internal sealed class Findings
{
    /// <summary>Keeps a status readable, and its response small.</summary>
    private const int MaxListed = 100;

    private readonly List<(string? Topic, string Text)> _problems = [];
    private readonly List<string> _warnings = [];

    public bool HasProblems => _problems.Count > 0;

    /// <summary>What should have been copied, but wasn't.</summary>
    public string[] Problems => Listed([.. _problems.Select(problem => problem.Text)]);

    /// <summary>What is never copied.</summary>
    public string[] Warnings => Listed(_warnings);

    /// <param name="topic">The only topic that the problem concerns, or null if it may concern any.</param>
    public void Add(string? topic, string problem) => _problems.Add((topic, problem));

    public void Warn(string warning) => _warnings.Add(warning);

    /// <summary>Returns the first problem that may concern one of the topics, or null if there is none.</summary>
    public string? FirstConcerning(Predicate<string> topics) =>
        _problems.Find(problem => problem.Topic is null || topics(problem.Topic)).Text;

    private static string[] Listed(List<string> all) =>
        all.Count <= MaxListed ? [.. all] : [.. all.Take(MaxListed), $"{all.Count - MaxListed} more are not listed."];
}
