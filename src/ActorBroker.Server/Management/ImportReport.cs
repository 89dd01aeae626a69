using System.Text.Json.Nodes;

namespace ActorBroker.Server.Management;

/// <summary>What an import of definitions has done, and what it could not represent.</summary>
internal sealed class ImportReport
{
    /// <summary>Further problems are only counted.</summary>
    public const int MaxProblems = 1000;

    private const int MaxNameLength = 600;

    private readonly List<Problem> _errors = [];
    private readonly List<Problem> _warnings = [];

    /// <param name="IsError">True if messages would be routed, kept or delivered differently than in RabbitMQ.</param>
    /// <param name="Section">The list in the definitions, such as <c>policies</c>.</param>
    public sealed record Problem(bool IsError, string Section, string? Host, string Name, string Reason)
    {
        public string Severity => IsError ? "error" : "warning";
    }

    /// <summary>The queues, exchanges, bindings and policies that the import has created.</summary>
    public int Created { get; set; }

    /// <summary>The queues, exchanges, bindings and policies that already existed.</summary>
    public int Unchanged { get; set; }

    public int Errors { get; private set; }

    public int Warnings { get; private set; }

    /// <summary>The first errors, and then the first warnings.</summary>
    public IEnumerable<Problem> Problems => _errors.Concat(_warnings).Take(MaxProblems);

    public string Summary => $"Created: {Created}, unchanged: {Unchanged}, errors: {Errors}, warnings: {Warnings}.";

    public void Add(bool isError, string section, string? host, string name, string reason)
    {
        if (isError) Errors++;
        else Warnings++;
        var list = isError ? _errors : _warnings;
        if (list.Count < MaxProblems) list.Add(new(isError, Shorten(section), host is null ? null : Shorten(host), Shorten(name), reason));
    }

    public JsonObject ToJson() => new()
    {
        ["created"] = Created,
        ["unchanged"] = Unchanged,
        ["errors"] = Errors,
        ["warnings"] = Warnings,
        ["not_imported"] = new JsonArray([.. Problems.Select(problem => new JsonObject
        {
            ["severity"] = problem.Severity,
            ["section"] = problem.Section,
            ["vhost"] = problem.Host,
            ["name"] = problem.Name,
            ["reason"] = problem.Reason,
        })]),
    };

    private static string Shorten(string text) => text[..Math.Min(text.Length, MaxNameLength)];
}
