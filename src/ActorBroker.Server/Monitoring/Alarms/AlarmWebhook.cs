using System.Text.Json;
using ActorBroker.Core.Configs;
using ActorBroker.Sinks;

namespace ActorBroker.Server.Monitoring;

/// <summary>Posts the starts and ends of alarms to the operator's URLs. Only the status of a response counts.</summary>
internal sealed class AlarmWebhook(Uri[] urls, string? authorizations, TimeProvider time) : IDisposable
{
    /// <summary>The other changes follow after the next reading, so a large incident can't flood a receiver.</summary>
    public const int MaxChanges = 200;

    private const int MaxLines = 20;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    private readonly HttpConnections _connections = new();

    /// <param name="Text">A summary for chat services such as Slack and Mattermost, which show only this field.</param>
    public sealed record Notification(string Cluster, int Broker, string Text, Change[] Alarms);

    /// <param name="Status"><c>firing</c> or <c>resolved</c>.</param>
    public sealed record Change(
        string Id, string Kind, string Subject, string Status, string Text, string Page, DateTimeOffset StartsAt, DateTimeOffset? EndsAt);

    /// <summary>The servers, without the paths, which may contain tokens.</summary>
    public string[] Origins => Array.ConvertAll(urls, HttpTargets.OriginOf);

    /// <returns>Null if the operator has set no URL.</returns>
    public static AlarmWebhook? Of(BrokerSettings settings, TimeProvider time) =>
        ConfigRule.Elements(BrokerConfigs.AlarmsWebhookUrl.Of(settings) ?? "") is [_, ..] urls
            ? new(Array.ConvertAll(urls, url => new Uri(url)), BrokerConfigs.AlarmsWebhookAuthorization.Of(settings), time)
            : null;

    public static Notification NotificationOf(string cluster, int broker, IEnumerable<Alarm> alarms)
    {
        Change[] changes = [.. alarms.Select(ChangeOf)];
        var lines = changes.Take(MaxLines).Select(change => $"[{change.Status.ToUpperInvariant()}] {Escape(change.Text)}");
        if (changes.Length > MaxLines) lines = lines.Append($"and {changes.Length - MaxLines} more");
        return new(cluster, broker, string.Join('\n', lines), changes);

        // Clients choose the names in the text. In Slack's markup, they could otherwise add links and notify a whole channel.
        static string Escape(string text) => text.Replace("&", "&amp;").Replace("<", "&lt;").Replace(">", "&gt;");
    }

    /// <summary>Posts to all URLs. One that accepts is enough, so a server that is down causes no repetitions at the others.</summary>
    /// <returns>Whether a server has accepted the notification, and why the others have not.</returns>
    public async Task<(bool IsDelivered, string[] Failures)> PostAsync(Notification notification, CancellationToken cancellation)
    {
        var body = JsonSerializer.SerializeToUtf8Bytes(notification, AlarmJson.Default.Notification);
        string[] failures = [.. (await Task.WhenAll(urls.Select(url => PostAsync(url, body, cancellation)))).OfType<string>()];
        return (failures.Length < urls.Length, failures);
    }

    public void Dispose() => _connections.Dispose();

    private static Change ChangeOf(Alarm alarm)
    {
        var problem = alarm.Problem;
        var isResolved = alarm.State is AlarmState.Resolved;
        return new(
            problem.Id, problem.Kind, problem.Subject, isResolved ? "resolved" : "firing", problem.Text, problem.Page,
            DateTimeOffset.FromUnixTimeMilliseconds(alarm.StartedMs),
            isResolved ? DateTimeOffset.FromUnixTimeMilliseconds(alarm.EndedMs!.Value) : null);
    }

    /// <returns>Why the server has not accepted the body, or null if it has.</returns>
    private async Task<string?> PostAsync(Uri url, byte[] body, CancellationToken cancellation)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, url)
        {
            Content = new ByteArrayContent(body) { Headers = { ContentType = new("application/json") } },
        };
        request.Headers.Add("User-Agent", "ActorBroker");
        if (HttpTargets.AuthorizationFor(url, authorizations) is { } authorization)
            request.Headers.TryAddWithoutValidation("Authorization", authorization);
        using var timeout = new CancellationTokenSource(Timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        var origin = HttpTargets.OriginOf(url);
        try
        {
            using var response = await _connections.SendAsync(request, either.Token);
            return response.IsSuccessStatusCode ? null : $"{origin} responded with status {(int)response.StatusCode}";
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return $"{origin} did not respond within {Timeout.TotalSeconds} seconds";
        }
        catch (HttpRequestException e)
        {
            return $"the request to {origin} failed ({e.HttpRequestError})";
        }
    }
}
