using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;

namespace ActorBroker.Tests.Broker.Server.Web;

/// <summary>Reads the dashboard's streams of server-sent events without a browser.</summary>
internal static class ServerEvents
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    /// <param name="path">The path after <c>/api/dashboard/</c>.</param>
    public static async IAsyncEnumerable<JsonNode> EventsAsync(
        this HttpClient http, string path, [EnumeratorCancellation] CancellationToken cancellation = default)
    {
        using var events = new StreamReader(await http.GetStreamAsync($"/api/dashboard/{path}", cancellation));
        while (await events.ReadLineAsync(cancellation) is { } line)
            if (line.StartsWith("data:", StringComparison.Ordinal)) yield return JsonNode.Parse(line["data:".Length..])!;
    }

    /// <summary>Returns the first state of a live page that meets the condition.</summary>
    public static async Task<JsonNode> UntilPageAsync(this HttpClient http, string page, Func<JsonNode, bool> condition)
    {
        using var timeout = new CancellationTokenSource(Timeout);
        JsonNode? last = null;
        try
        {
            await foreach (var state in http.EventsAsync($"live/{page}", timeout.Token))
            {
                last = state;
                if (state["data"] is { } data && condition(data)) return data;
            }
        }
        catch (OperationCanceledException)
        {
            // The error below shows the last state.
        }
        throw new TimeoutException($"The page {page} never met the condition. Its last state: {last?.ToJsonString()}");
    }
}
