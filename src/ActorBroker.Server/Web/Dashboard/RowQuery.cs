using System.Globalization;
using Microsoft.AspNetCore.Http;

namespace ActorBroker.Server.Web.Dashboard;

/// <summary>The rows of a list that a browser shows. The server sorts, filters and pages, so a page of 10,000 topics stays small.</summary>
/// <param name="SortBy">The column to sort by, or null for the worst rows first.</param>
/// <param name="Kind">The kind of consumers or topics to show, or null for all.</param>
internal sealed record RowQuery(
    string? SortBy = null, bool IsDescending = false, string? Filter = null, string? Kind = null, bool ShowsInternal = false, int Skip = 0,
    int Take = RowQuery.MaxRows)
{
    public const int MaxRows = 200;

    public static RowQuery Of(IQueryCollection query)
    {
        return new(
            query["sort"], query["order"] == "desc", query["filter"], query["kind"].ToString() is [_, ..] kind ? kind : null,
            query["internal"] == "true", Math.Max(0, NumberOf("skip") ?? 0), Math.Clamp(NumberOf("take") ?? 50, 1, MaxRows));

        int? NumberOf(string name) => int.TryParse(query[name], CultureInfo.InvariantCulture, out var number) ? number : null;
    }

    public bool Matches(params string?[] names) => string.IsNullOrEmpty(Filter)
        || Array.Exists(names, name => name?.Contains(Filter, StringComparison.OrdinalIgnoreCase) == true);

    public IEnumerable<T> Sort<T, TKey>(IEnumerable<T> rows, Func<T, TKey> key)
    {
        var order = typeof(TKey) == typeof(string) ? (IComparer<TKey>)StringComparer.OrdinalIgnoreCase : Comparer<TKey>.Default;
        return IsDescending ? rows.OrderByDescending(key, order) : rows.OrderBy(key, order);
    }

    public PageRows.List<TRow> Page<T, TRow>(IEnumerable<T> sorted, Func<T, TRow> row) =>
        new(sorted.Count(), [.. sorted.Skip(Skip).Take(Take).Select(row)]);
}
