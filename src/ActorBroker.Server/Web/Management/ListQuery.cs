using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorBroker.Core.Patterns;

namespace ActorBroker.Server.Web.Management;

/// <summary>RabbitMQ's query parameters for lists: <c>sort</c>, <c>sort_reverse</c>, <c>columns</c>, and with <c>page</c> also
/// <c>page_size</c>, <c>name</c> and <c>use_regex</c>.</summary>
internal static class ListQuery
{
    private const int DefaultPageSize = 100;
    private const int MaxPageSize = 500;
    private const int MaxColumns = 100;

    public static Reply List(this ManagementRequest request, IEnumerable<JsonObject> items)
    {
        var all = Sort(request, items).ToList();
        if (request.Query("page") is null) return Reply.Ok(new JsonArray([.. all.Select(item => Columns(request, item))]));
        var page = NumberOf(request, "page", int.MaxValue) ?? 1;
        var size = NumberOf(request, "page_size", MaxPageSize) ?? DefaultPageSize;
        var filter = request.NameFilter();
        var matches = filter is null ? all : all.FindAll(item => filter($"{item["name"]}"));
        var pages = matches.Chunk(size).ToList();
        if (page > Math.Max(pages.Count, 1)) return Reply.BadRequest("page_out_of_range");
        var shown = pages.ElementAtOrDefault(page - 1) ?? [];
        return Reply.Ok(new JsonObject
        {
            ["total_count"] = all.Count,
            ["filtered_count"] = matches.Count,
            ["item_count"] = shown.Length,
            ["page"] = page,
            ["page_size"] = size,
            ["page_count"] = pages.Count,
            ["items"] = new JsonArray([.. shown.Select(item => Columns(request, item))]),
        });
    }

    public static Reply One(this ManagementRequest request, JsonObject? item) =>
        item is null ? Reply.NotFound() : Reply.Ok(Columns(request, item));

    /// <returns>Null if the request selects all names. As in RabbitMQ, only a request for a page can select some.</returns>
    public static Predicate<string>? NameFilter(this ManagementRequest request)
    {
        if (request.Query("page") is null || request.Query("name") is not { } wanted) return null;
        if (!request.IsSet("use_regex")) return name => name.Contains(wanted, StringComparison.OrdinalIgnoreCase);
        var pattern = new Pattern(wanted, flags: "is"); // RabbitMQ searches the name and ignores case.
        return name => pattern.IsFoundIn(name);
    }

    private static int? NumberOf(ManagementRequest request, string name, int max) => request.Query(name) is not { } text ? null
        : int.TryParse(text, CultureInfo.InvariantCulture, out var number) && number >= 1 && number <= max ? number
        : throw new FormatException($"'{name}' must be an integer from 1 to {max}.");

    private static IEnumerable<JsonObject> Sort(ManagementRequest request, IEnumerable<JsonObject> items)
    {
        if (request.Query("sort")?.Split('.') is { } path)
            items = items.OrderBy(item => NumberOf(Find(item, path))).ThenBy(item => $"{Find(item, path)}", StringComparer.Ordinal);
        return request.IsSet("sort_reverse") ? items.Reverse() : items;

        static double? NumberOf(JsonNode? node) =>
            node?.GetValueKind() is JsonValueKind.Number ? double.Parse(node.ToJsonString(), CultureInfo.InvariantCulture) : null;
    }

    private static JsonNode? Find(JsonObject item, string[] path) =>
        path.Aggregate((JsonNode?)item, (node, name) => (node as JsonObject)?[name]);

    private static JsonObject Columns(ManagementRequest request, JsonObject item)
    {
        if (request.Query("columns")?.Split(',') is not { } columns) return item;
        if (columns.Length > MaxColumns) throw new FormatException($"'columns' can contain at most {MaxColumns} names.");
        JsonObject selected = [];
        foreach (var path in columns.Select(column => column.Split('.')))
        {
            if (Find(item, path) is not { } value) continue;
            var parent = path[..^1].Aggregate(selected, (node, name) => (node[name] ??= new JsonObject()).AsObject());
            parent[path[^1]] = value.DeepClone();
        }

        return selected;
    }
}
